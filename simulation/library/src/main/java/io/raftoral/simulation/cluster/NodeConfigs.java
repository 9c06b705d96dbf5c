package io.raftoral.simulation.cluster;

import io.raftoral.raft.RaftConfig;
import io.raftoral.raft.RaftConfig.ReadMode;
import io.raftoral.raft.driver.DriverConfig;
import io.raftoral.raft.driver.DriverConfig.DriverLimits;
import io.raftoral.raft.driver.DriverConfig.SnapshotTransfer;
import io.raftoral.raft.driver.GroupConfig;
import io.raftoral.raft.driver.StateMachine.Committed;
import io.raftoral.raft.message.Entry;
import io.raftoral.raft.message.Message;
import io.raftoral.simulation.check.Invariant;
import io.raftoral.simulation.plan.Fault;
import io.raftoral.simulation.plan.SimPlan.Knobs;
import io.raftoral.simulation.plan.SimPlan.Profile;
import io.raftoral.simulation.world.SimRandom;
import io.raftoral.simulation.world.World;
import java.time.Duration;
import java.util.List;

/**
 * Configures Raft drivers and groups from the simulation plan's settings ({@link Knobs}) and from
 * random limits. Also checks the externally visible bounds of {@link Invariant#I12_BOUNDS}: pending
 * requests and batch sizes.
 */
final class NodeConfigs {
  /** The timeout of an idle snapshot transfer, in election timeouts. */
  static final int SNAPSHOT_ELECTION_TIMEOUTS = 10;

  /** Small, so that snapshots travel in several parts which can be lost one by one. */
  private static final int SNAPSHOT_PART_BYTES = 256;

  private final SimCluster cluster;
  private final Knobs knobs;
  private final List<Long> bootstrap;
  private final DriverLimits limits;
  private final long maxUncommittedBytes;
  private final long logBytes;

  /**
   * Configures a run.
   *
   * @param usesDefaultLimits whether to use the default limits instead of random ones
   */
  NodeConfigs(
      SimCluster cluster,
      World world,
      Knobs knobs,
      List<Long> bootstrap,
      boolean usesDefaultLimits) {
    this.cluster = cluster;
    this.knobs = knobs;
    this.bootstrap = bootstrap;
    this.logBytes = usesDefaultLimits ? 1L << 30 : 1024L * knobs.snapshotEntries();
    DriverLimits baseLimits =
        usesDefaultLimits
            ? DriverLimits.DEFAULTS
            : drawLimits(world.random("limits"), cluster.plan().workload().workflows() > 0);
    // The driver admits a server's forwarded batch as a whole, so the largest one must fit.
    this.limits =
        cluster.plan().profile() == Profile.SERVER
            ? baseLimits.withProposals(4_096, 1L << 20)
            : baseLimits;
    this.maxUncommittedBytes =
        usesDefaultLimits
            ? RaftConfig.defaults(1).maxUncommittedSizeBytes()
            : world.random("limits.uncommitted").pick(2_048L, 16_384L, 1L << 20);
  }

  private static DriverLimits drawLimits(SimRandom random, boolean hasWorkflows) {
    // The engine closes a batch of outcomes at 64 KiB, and sends it as one command.
    long proposalBytes = hasWorkflows ? 1L << 17 : 1L << 14;
    return DriverLimits.DEFAULTS
        .withWrites((int) random.between(1, 4), random.pick(512L, 4096L, 1L << 20))
        .withApply(random.pick(256L, 4096L, 1L << 20), random.pick(4096L, 1L << 20))
        .withEntryBytes(random.pick(64, 1024, 65536))
        .withPeers((int) random.between(32, 4096), random.pick(1L << 14, 1L << 20))
        .withProposals(random.pick(4, 64, 65_536), proposalBytes)
        .withReads(random.pick(4, 64, 65_536));
  }

  DriverLimits limits() {
    return limits;
  }

  long tickNanos() {
    return knobs.tickMs() * 1_000_000;
  }

  DriverConfig driver(int node) {
    return DriverConfig.defaults(node)
        .withTick(Duration.ofNanos(tickNanos()))
        .withReads(4 * knobs.electionTicks(), 2 * knobs.heartbeatTicks())
        .withTransfer(
            new SnapshotTransfer(
                SNAPSHOT_PART_BYTES,
                10 * SNAPSHOT_PART_BYTES,
                2 * knobs.heartbeatTicks(),
                SNAPSHOT_ELECTION_TIMEOUTS * knobs.electionTicks()))
        .withLimits(limits);
  }

  GroupConfig group(SimNode node, SimRandom stream) {
    Fault.Reconfigure flags = node.flags;
    RaftConfig raft =
        RaftConfig.defaults(node.id)
            .withTicks(knobs.electionTicks(), knobs.heartbeatTicks())
            .withPreVote(flags == null ? knobs.preVote() : flags.preVote())
            .withCheckQuorum(flags == null ? knobs.checkQuorum() : flags.checkQuorum())
            .withLeaderLease(knobs.leaderLease())
            .withReadMode(knobs.leaseReads() ? ReadMode.LEASE : ReadMode.QUORUM)
            .withMaxUncommittedSizeBytes(maxUncommittedBytes)
            .withMaxSizePerMessageBytes(knobs.maxBytesPerMessage())
            .withMaxInFlight(
                flags == null ? knobs.maxInFlightMessages() : flags.maxInFlightMessages(),
                16 * knobs.maxBytesPerMessage());
    return GroupConfig.of(raft, bootstrap, stream)
        .withMayHaveLostData(node.lostData || bootstrap.contains((long) node.id))
        .withCompaction(knobs.snapshotEntries(), logBytes, knobs.snapshotEntries() / 4);
  }

  /** Checks the number of pending proposals and reads, right after a submission. */
  void waiting(int node, int proposals, int reads) {
    checkBound(node, "pending proposals", proposals, limits.maxProposals());
    checkBound(node, "pending reads", reads, limits.maxReads());
  }

  /** Checks the size of an append. A single entry may exceed the limit. */
  void sending(int node, Message message) {
    if (message instanceof Message.AppendRequest append && append.entries().size() > 1) {
      checkBound(
          node,
          "bytes in a message",
          append.entries().stream().mapToLong(Entry::sizeBytes).sum(),
          knobs.maxBytesPerMessage());
    }
  }

  /** Checks the size of an apply batch. A single entry may exceed the limit. */
  void applying(int node, List<Committed> batch) {
    if (batch.size() > 1) {
      long bytes = 0;
      for (Committed entry : batch) {
        if (entry instanceof Committed.Commands commands) {
          bytes += commands.commands().stream().mapToLong(command -> command.length).sum();
        }
      }
      checkBound(node, "bytes to apply at once", bytes, limits.maxApplyBatchBytes());
    }
  }

  private void checkBound(int node, String what, long actual, long max) {
    if (actual > max) {
      cluster.violated(Invariant.I12_BOUNDS, node, max + " " + what + " at most", "" + actual);
    }
  }
}
