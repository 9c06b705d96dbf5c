package io.raftoral.raft.driver;

import io.raftoral.raft.RaftConfig;
import io.raftoral.raft.trace.Tracer;
import java.util.List;
import java.util.random.RandomGenerator;

/**
 * The configuration of one Raft group on this node.
 *
 * @param raft the core's configuration. The driver sets {@code appliedIndex} from the state
 *     machine, and disables proposal forwarding
 * @param bootstrapVoters the initial voters of a new group, which must be the same on every node;
 *     ignored once this node has a log or state
 * @param random the source of election timeouts; each node and group needs an independent sequence,
 *     or nodes that start together campaign together
 * @param snapshotEntries the number of applied entries after which the state is made durable and
 *     the log is compacted
 * @param snapshotBytes the size of applied entries after which the same happens, if it is reached
 *     first
 * @param keepEntries the number of entries that compaction retains for slightly lagging followers,
 *     up to a size of {@code snapshotBytes}
 * @param tracer receives every state transition of the core, on the loop thread; {@link
 *     Tracer#NONE} has no overhead
 * @param mayHaveLostData whether this node may have participated before, even though it has no log
 *     or state. Such a node neither votes nor counts towards a quorum until a leader has brought it
 *     up to date, unless a majority has no data and bootstraps the group. Must be true for every
 *     node that may have voted
 */
public record GroupConfig(
    RaftConfig raft,
    List<Long> bootstrapVoters,
    RandomGenerator random,
    long snapshotEntries,
    long snapshotBytes,
    long keepEntries,
    Tracer tracer,
    boolean mayHaveLostData) {

  /**
   * The recommended maximum size of an append message, 96 KiB. Such a message fits in one transport
   * frame, whereas a larger one is split, copied and reassembled. The first message of a burst can
   * also be sent while the last is still being encoded.
   */
  public static final long MESSAGE_BYTES = 96 << 10;

  /**
   * Returns the default configuration, with leader leases enabled. With a 10 ms tick, the election
   * timeout is 500 to 1000 ms and the heartbeat interval is 50 ms.
   */
  public static GroupConfig defaults(
      long node, List<Long> bootstrapVoters, RandomGenerator random) {
    RaftConfig raft =
        RaftConfig.defaults(node)
            .withTicks(50, 5)
            .withLeaderLease(true)
            .withMaxSizePerMessageBytes(MESSAGE_BYTES);
    return of(raft, bootstrapVoters, random);
  }

  /**
   * Returns a configuration that compacts the log after 100,000 entries or 64 MiB, and retains
   * 10,000 entries. It assumes that the bootstrap voters may have lost their data.
   */
  public static GroupConfig of(
      RaftConfig raft, List<Long> bootstrapVoters, RandomGenerator random) {
    return new GroupConfig(
        raft,
        bootstrapVoters,
        random,
        100_000,
        64L << 20,
        10_000,
        Tracer.NONE,
        bootstrapVoters.contains(raft.node()));
  }

  /** Copies {@code bootstrapVoters}, and checks that the thresholds are positive. */
  public GroupConfig {
    bootstrapVoters = List.copyOf(bootstrapVoters);
    if (snapshotEntries <= 0 || snapshotBytes <= 0 || keepEntries < 0) {
      throw new IllegalArgumentException("compaction thresholds must be positive");
    }
  }

  /** Returns a copy with the given log compaction thresholds. */
  public GroupConfig withCompaction(long snapshotEntries, long snapshotBytes, long keepEntries) {
    return new GroupConfig(
        raft,
        bootstrapVoters,
        random,
        snapshotEntries,
        snapshotBytes,
        keepEntries,
        tracer,
        mayHaveLostData);
  }

  /** Returns a copy that sets whether this node may have lost its data. */
  public GroupConfig withMayHaveLostData(boolean mayHaveLostData) {
    return new GroupConfig(
        raft,
        bootstrapVoters,
        random,
        snapshotEntries,
        snapshotBytes,
        keepEntries,
        tracer,
        mayHaveLostData);
  }

  /** Returns a copy with the given tracer. */
  public GroupConfig withTracer(Tracer tracer) {
    return new GroupConfig(
        raft,
        bootstrapVoters,
        random,
        snapshotEntries,
        snapshotBytes,
        keepEntries,
        tracer,
        mayHaveLostData);
  }
}
