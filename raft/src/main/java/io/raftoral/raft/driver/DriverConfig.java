package io.raftoral.raft.driver;

import java.time.Duration;

/**
 * How the driver of one node behaves, over all its groups.
 *
 * @param node this node's id, positive
 * @param tickNanos what one {@link RaftDriver#tick()} stands for; the same on every node of the
 *     cluster
 * @param readTimeoutTicks a read that is not confirmed after this many ticks has failed
 * @param readRetryTicks a read that is not confirmed is asked for again every so many ticks
 * @param transfer how snapshots travel
 * @param limits every bound
 */
public record DriverConfig(
    long node,
    long tickNanos,
    int readTimeoutTicks,
    int readRetryTicks,
    SnapshotTransfer transfer,
    DriverLimits limits) {

  /**
   * A tick of 10 ms; reads time out after 3 s and are repeated every 200 ms; snapshots may stand
   * still for 10 s.
   */
  public static DriverConfig defaults(long node) {
    return new DriverConfig(
        node,
        Duration.ofMillis(10).toNanos(),
        300,
        20,
        SnapshotTransfer.DEFAULTS,
        DriverLimits.DEFAULTS);
  }

  /** Refuses what makes no sense. */
  public DriverConfig {
    if (node <= 0) {
      throw new IllegalArgumentException("a node ID must be positive, but is " + node);
    }
    if (tickNanos <= 0 || readTimeoutTicks <= 0 || readRetryTicks <= 0) {
      throw new IllegalArgumentException("times must be positive");
    }
  }

  /** The same with another length of a tick. */
  public DriverConfig withTick(Duration tick) {
    return new DriverConfig(
        node, tick.toNanos(), readTimeoutTicks, readRetryTicks, transfer, limits);
  }

  /** The same with other times for reads. */
  public DriverConfig withReads(int readTimeoutTicks, int readRetryTicks) {
    return new DriverConfig(node, tickNanos, readTimeoutTicks, readRetryTicks, transfer, limits);
  }

  /** The same with another way for snapshots to travel. */
  public DriverConfig withTransfer(SnapshotTransfer transfer) {
    return new DriverConfig(node, tickNanos, readTimeoutTicks, readRetryTicks, transfer, limits);
  }

  /** The same with other {@code limits}. */
  public DriverConfig withLimits(DriverLimits limits) {
    return new DriverConfig(node, tickNanos, readTimeoutTicks, readRetryTicks, transfer, limits);
  }

  /**
   * Every bound of the driver. Whatever would exceed one is refused (proposals, reads), dropped and
   * counted (messages of peers, which Raft sends again), or waits for its turn; nothing grows
   * without end. Acknowledgements of the disk and of the state machine are never refused: each
   * answers a request that was bounded already.
   *
   * @param maxInputsPerPump inputs that one {@link RaftDriver#pump()} takes from the inbox; the
   *     rest follows in the next
   * @param maxPeerMessages messages of peers in the inbox, over all groups
   * @param maxPeerBytes entries and snapshots inside those messages, in bytes; a message larger
   *     than that is let in when no other bytes wait
   * @param maxProposals proposals of one group in the inbox
   * @param maxProposalBytes the same in bytes
   * @param maxReads reads of one group which wait for their confirmation
   * @param maxCommandBytes the size of one command; proposing a larger one is an error of the
   *     caller
   * @param maxEntryBytes commands are packed into one entry up to this size, in bytes; a single
   *     larger command has an entry of its own
   * @param maxWritesInFlight calls of {@link LogStore#write} whose answer is outstanding
   * @param maxWriteBytes entries of one group in one such call, in bytes; a single larger entry
   *     goes alone
   * @param maxApplyBatchBytes committed entries of one {@link StateMachine#apply} call, in bytes
   * @param maxApplyLagBytes committed entries of one group which wait to be applied, in bytes.
   *     Beyond it new proposals are refused; beyond twice as much the core keeps what else is
   *     committed to itself, in the log
   */
  public record DriverLimits(
      int maxInputsPerPump,
      int maxPeerMessages,
      long maxPeerBytes,
      int maxProposals,
      long maxProposalBytes,
      int maxReads,
      int maxCommandBytes,
      int maxEntryBytes,
      int maxWritesInFlight,
      long maxWriteBytes,
      long maxApplyBatchBytes,
      long maxApplyLagBytes) {

    private static final int KIB = 1024;
    private static final int MIB = 1024 * KIB;

    /** Bounds that suit a service which gives a few hundred megabytes to its node. */
    public static final DriverLimits DEFAULTS =
        new DriverLimits(
            4096, 8192, 64L * MIB, 65_536, 32L * MIB, 65_536, 4 * MIB, 64 * KIB, 2, 4L * MIB, MIB,
            16L * MIB);

    /** Refuses bounds that let nothing through. */
    public DriverLimits {
      positive("maxInputsPerPump", maxInputsPerPump);
      positive("maxPeerMessages", maxPeerMessages);
      positive("maxPeerBytes", maxPeerBytes);
      positive("maxProposals", maxProposals);
      positive("maxProposalBytes", maxProposalBytes);
      positive("maxReads", maxReads);
      positive("maxCommandBytes", maxCommandBytes);
      positive("maxEntryBytes", maxEntryBytes);
      positive("maxWritesInFlight", maxWritesInFlight);
      positive("maxWriteBytes", maxWriteBytes);
      positive("maxApplyBatchBytes", maxApplyBatchBytes);
      positive("maxApplyLagBytes", maxApplyLagBytes);
      if (maxCommandBytes > maxProposalBytes) {
        throw new IllegalArgumentException(
            "a command of maxCommandBytes="
                + maxCommandBytes
                + " does not fit in maxProposalBytes="
                + maxProposalBytes);
      }
    }

    /** The same with other bounds on the proposals of one group in the inbox. */
    public DriverLimits withProposals(int maxProposals, long maxProposalBytes) {
      return new DriverLimits(
          maxInputsPerPump,
          maxPeerMessages,
          maxPeerBytes,
          maxProposals,
          maxProposalBytes,
          maxReads,
          (int) Math.min(maxCommandBytes, maxProposalBytes),
          maxEntryBytes,
          maxWritesInFlight,
          maxWriteBytes,
          maxApplyBatchBytes,
          maxApplyLagBytes);
    }

    /** The same with other bounds on the messages of peers in the inbox. */
    public DriverLimits withPeers(int maxPeerMessages, long maxPeerBytes) {
      return new DriverLimits(
          maxInputsPerPump,
          maxPeerMessages,
          maxPeerBytes,
          maxProposals,
          maxProposalBytes,
          maxReads,
          maxCommandBytes,
          maxEntryBytes,
          maxWritesInFlight,
          maxWriteBytes,
          maxApplyBatchBytes,
          maxApplyLagBytes);
    }

    /** The same with another bound on reads. */
    public DriverLimits withReads(int maxReads) {
      return new DriverLimits(
          maxInputsPerPump,
          maxPeerMessages,
          maxPeerBytes,
          maxProposals,
          maxProposalBytes,
          maxReads,
          maxCommandBytes,
          maxEntryBytes,
          maxWritesInFlight,
          maxWriteBytes,
          maxApplyBatchBytes,
          maxApplyLagBytes);
    }

    /** The same with another packing of commands into entries. */
    public DriverLimits withEntryBytes(int maxEntryBytes) {
      return new DriverLimits(
          maxInputsPerPump,
          maxPeerMessages,
          maxPeerBytes,
          maxProposals,
          maxProposalBytes,
          maxReads,
          maxCommandBytes,
          maxEntryBytes,
          maxWritesInFlight,
          maxWriteBytes,
          maxApplyBatchBytes,
          maxApplyLagBytes);
    }

    /** The same with another pipeline of log writes. */
    public DriverLimits withWrites(int maxWritesInFlight, long maxWriteBytes) {
      return new DriverLimits(
          maxInputsPerPump,
          maxPeerMessages,
          maxPeerBytes,
          maxProposals,
          maxProposalBytes,
          maxReads,
          maxCommandBytes,
          maxEntryBytes,
          maxWritesInFlight,
          maxWriteBytes,
          maxApplyBatchBytes,
          maxApplyLagBytes);
    }

    /** The same with other bounds on applying. */
    public DriverLimits withApply(long maxApplyBatchBytes, long maxApplyLagBytes) {
      return new DriverLimits(
          maxInputsPerPump,
          maxPeerMessages,
          maxPeerBytes,
          maxProposals,
          maxProposalBytes,
          maxReads,
          maxCommandBytes,
          maxEntryBytes,
          maxWritesInFlight,
          maxWriteBytes,
          maxApplyBatchBytes,
          maxApplyLagBytes);
    }

    private static void positive(String name, long value) {
      if (value <= 0) {
        throw new IllegalArgumentException(name + " must be positive, but is " + value);
      }
    }
  }

  /**
   * How snapshots travel.
   *
   * <p>The receiver asks for one part after the other, with at most {@link #WINDOW_PARTS} under way
   * or not yet stored, so both sides hold no more than that of it in memory, and the slower one
   * sets the pace. A part that does not come is asked for again, so a transfer goes on where it
   * stood when a connection is there again.
   *
   * @param partBytes about how large one part is
   * @param bytesPerTick what a node sends of one group's snapshot in a tick, to all receivers
   *     together; what they ask for beyond it waits. One part always goes when nothing went before
   *     it in that tick
   * @param retryTicks a part that was asked for and did not come for so long is asked for again
   * @param timeoutTicks a snapshot that a follower does not acknowledge within so many ticks is
   *     sent again; one that makes no progress for so long is given up by its receiver
   */
  public record SnapshotTransfer(
      int partBytes, long bytesPerTick, int retryTicks, int timeoutTicks) {
    /** Parts which a receiver has asked for or is about to store. */
    static final int WINDOW_PARTS = 2;

    /**
     * Parts of 256 KiB, 64 MiB a second if a tick is 10 ms, asked for again after half a second;
     * given up after 10.
     */
    public static final SnapshotTransfer DEFAULTS =
        new SnapshotTransfer(256 << 10, 640 << 10, 50, 1000);

    /** Refuses what lets nothing through. */
    public SnapshotTransfer {
      if (partBytes <= 0 || bytesPerTick <= 0 || retryTicks <= 0 || timeoutTicks <= 0) {
        throw new IllegalArgumentException("snapshot transfer limits must be positive");
      }
    }
  }
}
