package io.raftoral.raft.driver;

import java.time.Duration;
import java.util.function.Consumer;

/**
 * The configuration of a node's {@link RaftDriver}, which applies to all of its groups.
 *
 * @param node this node's ID; must be positive
 * @param tickNanos the duration of one {@link RaftDriver#tick()}; must be the same on every node of
 *     the cluster
 * @param readTimeoutTicks the number of ticks after which an unconfirmed read fails
 * @param readRetryTicks the interval at which an unconfirmed read is retried
 * @param transfer the settings for snapshot transfers
 * @param limits the driver's resource limits
 */
public record DriverConfig(
    long node,
    long tickNanos,
    int readTimeoutTicks,
    int readRetryTicks,
    SnapshotTransfer transfer,
    DriverLimits limits) {

  /**
   * Returns the default configuration, with a tick of 10 ms. Reads are retried every 200 ms and
   * time out after 3 s. A snapshot transfer times out after 10 s without progress.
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

  /** Validates the settings. */
  public DriverConfig {
    if (node <= 0) {
      throw new IllegalArgumentException("a node ID must be positive, but is " + node);
    }
    if (tickNanos <= 0 || readTimeoutTicks <= 0 || readRetryTicks <= 0) {
      throw new IllegalArgumentException("times must be positive");
    }
  }

  /** Returns a copy with the given tick duration. */
  public DriverConfig withTick(Duration tick) {
    return new DriverConfig(
        node, tick.toNanos(), readTimeoutTicks, readRetryTicks, transfer, limits);
  }

  /** Returns a copy with the given read timeout and retry interval. */
  public DriverConfig withReads(int readTimeoutTicks, int readRetryTicks) {
    return new DriverConfig(node, tickNanos, readTimeoutTicks, readRetryTicks, transfer, limits);
  }

  /** Returns a copy with the given snapshot transfer settings. */
  public DriverConfig withTransfer(SnapshotTransfer transfer) {
    return new DriverConfig(node, tickNanos, readTimeoutTicks, readRetryTicks, transfer, limits);
  }

  /** Returns a copy with the given resource limits. */
  public DriverConfig withLimits(DriverLimits limits) {
    return new DriverConfig(node, tickNanos, readTimeoutTicks, readRetryTicks, transfer, limits);
  }

  /**
   * The resource limits of a driver, which bound all of its queues. Over a limit, proposals and
   * reads are rejected, peer messages are dropped and counted (Raft resends them), and other work
   * waits. Completions from the disk and the state machine are never rejected, because each belongs
   * to a request that was already bounded.
   *
   * @param maxInputsPerPump the maximum number of inputs that one {@link RaftDriver#pump()} takes
   *     from the inbox; the rest wait for the next
   * @param maxPeerMessages the maximum number of peer messages in the inbox, across all groups
   * @param maxPeerBytes the maximum size of the entries and snapshots in those messages; a larger
   *     message is admitted if no other bytes are waiting
   * @param maxProposals the maximum number of proposals in the inbox, per group
   * @param maxProposalBytes the maximum size of the proposals in the inbox, per group
   * @param maxReads the maximum number of unconfirmed reads, per group
   * @param maxCommandBytes the maximum size of one command; proposing a larger one is a caller
   *     error
   * @param maxEntryBytes the size up to which commands are batched into one entry; a larger command
   *     gets its own entry
   * @param maxWritesInFlight the maximum number of outstanding {@link LogStore#write} calls
   * @param maxWriteBytes the maximum size of one group's entries in one such call; a larger entry
   *     is written by itself
   * @param maxApplyBatchBytes the maximum size of the committed entries in one {@link
   *     StateMachine#apply} call
   * @param maxApplyLagBytes the size of a group's committed but unapplied entries above which new
   *     proposals are rejected. Above twice this size, further committed entries stay in the log
   *     instead of being handed out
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

    /** The default limits, which suit a node with a few hundred megabytes of memory. */
    public static final DriverLimits DEFAULTS =
        new DriverLimits(
            4096, 8192, 64L * MIB, 65_536, 32L * MIB, 65_536, 4 * MIB, 64 * KIB, 2, 4L * MIB, MIB,
            16L * MIB);

    /** Validates that every limit allows some progress. */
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

    /** Returns a copy with the given limits on each group's proposals in the inbox. */
    public DriverLimits withProposals(int maxProposals, long maxProposalBytes) {
      return copyWith(draft -> {
        draft.maxProposals = maxProposals;
        draft.maxProposalBytes = maxProposalBytes;
        draft.maxCommandBytes = (int) Math.min(maxCommandBytes, maxProposalBytes);
      });
    }

    /** Returns a copy with the given limits on peer messages in the inbox. */
    public DriverLimits withPeers(int maxPeerMessages, long maxPeerBytes) {
      return copyWith(draft -> {
        draft.maxPeerMessages = maxPeerMessages;
        draft.maxPeerBytes = maxPeerBytes;
      });
    }

    /** Returns a copy with the given limit on unconfirmed reads. */
    public DriverLimits withReads(int maxReads) {
      return copyWith(draft -> draft.maxReads = maxReads);
    }

    /** Returns a copy with the given size up to which commands are batched into one entry. */
    public DriverLimits withEntryBytes(int maxEntryBytes) {
      return copyWith(draft -> draft.maxEntryBytes = maxEntryBytes);
    }

    /** Returns a copy with the given limits on the number and size of outstanding log writes. */
    public DriverLimits withWrites(int maxWritesInFlight, long maxWriteBytes) {
      return copyWith(draft -> {
        draft.maxWritesInFlight = maxWritesInFlight;
        draft.maxWriteBytes = maxWriteBytes;
      });
    }

    /** Returns a copy with the given limits on apply batch size and apply lag. */
    public DriverLimits withApply(long maxApplyBatchBytes, long maxApplyLagBytes) {
      return copyWith(draft -> {
        draft.maxApplyBatchBytes = maxApplyBatchBytes;
        draft.maxApplyLagBytes = maxApplyLagBytes;
      });
    }

    private static void positive(String name, long value) {
      if (value <= 0) {
        throw new IllegalArgumentException(name + " must be positive, but is " + value);
      }
    }

    private DriverLimits copyWith(Consumer<Draft> change) {
      Draft draft = new Draft();
      change.accept(draft);
      return new DriverLimits(
          draft.maxInputsPerPump,
          draft.maxPeerMessages,
          draft.maxPeerBytes,
          draft.maxProposals,
          draft.maxProposalBytes,
          draft.maxReads,
          draft.maxCommandBytes,
          draft.maxEntryBytes,
          draft.maxWritesInFlight,
          draft.maxWriteBytes,
          draft.maxApplyBatchBytes,
          draft.maxApplyLagBytes);
    }

    /** A mutable copy of the components, so that a change names only those that differ. */
    private final class Draft {
      int maxInputsPerPump = DriverLimits.this.maxInputsPerPump;
      int maxPeerMessages = DriverLimits.this.maxPeerMessages;
      long maxPeerBytes = DriverLimits.this.maxPeerBytes;
      int maxProposals = DriverLimits.this.maxProposals;
      long maxProposalBytes = DriverLimits.this.maxProposalBytes;
      int maxReads = DriverLimits.this.maxReads;
      int maxCommandBytes = DriverLimits.this.maxCommandBytes;
      int maxEntryBytes = DriverLimits.this.maxEntryBytes;
      int maxWritesInFlight = DriverLimits.this.maxWritesInFlight;
      long maxWriteBytes = DriverLimits.this.maxWriteBytes;
      long maxApplyBatchBytes = DriverLimits.this.maxApplyBatchBytes;
      long maxApplyLagBytes = DriverLimits.this.maxApplyLagBytes;
    }
  }

  /**
   * The chunk size, rate limit and timeouts of snapshot transfers.
   *
   * <p>The receiver requests the chunks in sequence, with at most {@link #WINDOW_PARTS} in flight
   * or not yet stored. Neither side holds more than that in memory, and the slower side determines
   * the rate. A chunk that does not arrive is requested again, so a transfer resumes where it
   * stopped after a reconnection.
   *
   * @param partBytes the approximate size of one chunk
   * @param bytesPerTick the rate limit for sending one group's snapshot, shared by all receivers;
   *     further requests wait. The first chunk in a tick is always sent
   * @param retryTicks the number of ticks after which a missing chunk is first requested again;
   *     retries back off to half of {@code timeoutTicks}
   * @param timeoutTicks the number of ticks after which the leader resends an unacknowledged
   *     snapshot and releases the log for an unresponsive follower, and a receiver abandons a
   *     transfer that makes no progress
   */
  public record SnapshotTransfer(
      int partBytes, long bytesPerTick, int retryTicks, int timeoutTicks) {
    /** The maximum number of chunks that a receiver has requested but not yet stored. */
    static final int WINDOW_PARTS = 2;

    /**
     * The default settings: chunks of 256 KiB and, with a 10 ms tick, a rate of about 64 MiB per
     * second, a retry after 500 ms and a timeout of 10 s.
     */
    public static final SnapshotTransfer DEFAULTS =
        new SnapshotTransfer(256 << 10, 640 << 10, 50, 1000);

    /** Validates that the settings allow a transfer to make progress. */
    public SnapshotTransfer {
      if (partBytes <= 0 || bytesPerTick <= 0 || retryTicks <= 0 || timeoutTicks <= 0) {
        throw new IllegalArgumentException("snapshot transfer limits must be positive");
      }
    }
  }
}
