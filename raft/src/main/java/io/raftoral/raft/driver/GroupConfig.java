package io.raftoral.raft.driver;

import io.raftoral.raft.RaftConfig;
import io.raftoral.raft.trace.Tracer;
import java.util.List;
import java.util.random.RandomGenerator;

/**
 * How one group of this node behaves.
 *
 * @param raft the core's knobs. The driver itself sets {@code appliedIndex} from the state machine
 *     and switches the forwarding of proposals off
 * @param bootstrapVoters the voters of a group that has neither log nor state yet; the same list on
 *     every node. Ignored once there is a log or a state
 * @param random for election time-outs; every node and every group needs a stream of its own, or
 *     nodes that start together campaign together
 * @param snapshotEntries the state is made durable, and the log compacted, once so many entries
 *     were applied since it was last
 * @param snapshotBytes or once their sizes add up to so many bytes
 * @param keepEntries how many entries before that stay in the log, for followers that are a little
 *     behind, as long as they have not more than {@code snapshotBytes}
 * @param tracer told of every transition of the core, on the loop's thread; {@link Tracer#NONE}
 *     costs nothing
 * @param mayHaveLostData whether this node may have taken part before if it has neither log nor
 *     state. Then it neither votes nor counts before a leader has brought it up to date, unless a
 *     majority has no data, which founds the group. To be true for every node that may have voted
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
   * The appends that suit a network, in bytes: each fits a frame of the transport, where larger
   * ones are cut up, copied and put together again, and the first of a burst is on its way while
   * the last is still being packed.
   */
  public static final long MESSAGE_BYTES = 96 << 10;

  /**
   * An election after 500 to 1000 ms and a heartbeat every 50 ms, if a tick is 10 ms; leaders have
   * a lease.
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
   * Compacts after 100 000 entries or 64 MiB and keeps 10 000 entries; the bootstrap voters may
   * have lost data.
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

  /** The same with other thresholds of compaction. */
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

  /** The same with another {@code mayHaveLostData}. */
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

  /** The same with a {@code tracer}. */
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
