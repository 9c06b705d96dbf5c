package io.raftoral.workflow.engine.cluster;

import io.raftoral.workflow.RunLimits;
import io.raftoral.workflow.WorkflowInterceptor;
import io.raftoral.workflow.base.Discreet;
import io.raftoral.workflow.payload.Envelopes;
import io.raftoral.workflow.wire.Format;
import io.raftoral.workflow.wire.Holder;
import java.util.List;
import java.util.Set;

/**
 * Who and what an engine is.
 *
 * @param cluster the cluster's name; the keys of side effects begin with it
 * @param node this node's name, as listeners and effects are told
 * @param group the Raft group whose state this is
 * @param limits bounds of what workflows may use
 * @param leaseMarginMs how much of the lease must be left for an effect to start, and how long before its end effects
 *     in flight are interrupted; covers the drift of clocks and the time that interrupting takes
 * @param flushBytes the state is made durable after so many bytes of applied commands
 * @param sleep when a run that waits gives its threads up
 * @param stuckAfterMs a thread that is in workflow code for so long without asking the engine for anything is reported
 * @param retention how long finished runs are kept
 * @param format the newest {@link Format} that this node announces
 * @param interceptors of workflow code and side effects, the first one outermost
 * @param sharing this process's part in acting for workflows
 * @param shadowLagMs how long a shadow's thread may wait before it reads what is new in its journal; 0 wakes it for each outcome
 * @param envelopes in which values are stored
 * @param permitCacheThreshold so many side effects that want a place of one queue in a tenth of a second pass places on to one another
 */
public record EngineConfig(
    String cluster,
    String node,
    long group,
    RunLimits limits,
    long leaseMarginMs,
    long flushBytes,
    Sleep sleep,
    long stuckAfterMs,
    RetentionPolicy retention,
    int format,
    List<WorkflowInterceptor> interceptors,
    Sharing sharing,
    int shadowLagMs,
    Envelopes envelopes,
    int permitCacheThreshold) {
  /** Keeps runs that are over for ever. */
  public static final long KEEP_FOREVER = -1;

  /** When a thread counts as stuck, unless said otherwise. */
  private static final long STUCK_AFTER_MS = 10_000;

  private static final int PERMIT_CACHE_THRESHOLD = 20;

  /**
   * When a run that waits gives its threads up.
   *
   * @param idleMs how long it must have waited already; 0 lets it go as soon as it waits
   * @param minSleepMs how long it must still have to wait, if it waits for a time
   */
  public record Sleep(long idleMs, long minSleepMs) {
    /** After ten seconds, if at least a minute is left. */
    public static final Sleep DEFAULT = new Sleep(10_000, 60_000);

    /** Checks the ranges. */
    public Sleep {
      if (idleMs < 0 || minSleepMs < 1) {
        throw new IllegalArgumentException("idleMs must not be negative, and minSleepMs must be positive");
      }
    }
  }

  /**
   * This process's part in acting for workflows.
   *
   * @param everyNode whether each node is to act for a share of them, as soon as all members want that
   * @param self this process
   * @param electionMs the group's election timeout
   * @param labels of this node, see {@code NodeBuilder.label}
   */
  public record Sharing(boolean everyNode, Holder self, long electionMs, Set<String> labels) {
    /** The leader acts for all. */
    public static final Sharing LEADER = new Sharing(false, new Holder(0, 1), 1_000, Set.of());
  }

  /** The usual settings. */
  public static EngineConfig of(String cluster, String node, long group) {
    return new EngineConfig(
        cluster, node, group, RunLimits.DEFAULT, 20, 32 << 20, Sleep.DEFAULT, STUCK_AFTER_MS, RetentionPolicy.KEEP_ALL, Format.NEWEST,
        List.of(), Sharing.LEADER, 0, Envelopes.NONE, PERMIT_CACHE_THRESHOLD);
  }

  /** The same with other limits. */
  public EngineConfig withLimits(RunLimits changed) {
    return new EngineConfig(
        cluster, node, group, changed, leaseMarginMs, flushBytes, sleep, stuckAfterMs, retention, format,
        interceptors, sharing, shadowLagMs, envelopes, permitCacheThreshold);
  }

  /** The same with another margin. */
  public EngineConfig withLeaseMarginMs(long changed) {
    return new EngineConfig(
        cluster, node, group, limits, changed, flushBytes, sleep, stuckAfterMs, retention, format,
        interceptors, sharing, shadowLagMs, envelopes, permitCacheThreshold);
  }

  /** The same with another distance between flushes. */
  public EngineConfig withFlushBytes(long changed) {
    return new EngineConfig(
        cluster, node, group, limits, leaseMarginMs, changed, sleep, stuckAfterMs, retention, format,
        interceptors, sharing, shadowLagMs, envelopes, permitCacheThreshold);
  }

  /** The same with other rules for runs that wait. */
  public EngineConfig withSleep(Sleep changed) {
    return new EngineConfig(
        cluster, node, group, limits, leaseMarginMs, flushBytes, changed, stuckAfterMs, retention, format,
        interceptors, sharing, shadowLagMs, envelopes, permitCacheThreshold);
  }

  /** The same with another time after which a thread is reported as stuck. */
  public EngineConfig withStuckAfterMs(long changed) {
    return new EngineConfig(
        cluster, node, group, limits, leaseMarginMs, flushBytes, sleep, changed, retention, format,
        interceptors, sharing, shadowLagMs, envelopes, permitCacheThreshold);
  }

  /** The same with another time for which runs that are over are kept; {@link #KEEP_FOREVER} for ever. */
  public EngineConfig withRetentionMs(long changed) {
    return withRetention(new RetentionPolicy(changed, retention.rules()));
  }

  /** The same with another retention policy. */
  public EngineConfig withRetention(RetentionPolicy changed) {
    return new EngineConfig(
        cluster, node, group, limits, leaseMarginMs, flushBytes, sleep, stuckAfterMs, changed, format,
        interceptors, sharing, shadowLagMs, envelopes, permitCacheThreshold);
  }

  /** The same, but announcing an older format, as an older release does. */
  public EngineConfig withFormat(int changed) {
    return new EngineConfig(
        cluster, node, group, limits, leaseMarginMs, flushBytes, sleep, stuckAfterMs, retention, changed,
        interceptors, sharing, shadowLagMs, envelopes, permitCacheThreshold);
  }

  /** The same with other interceptors. */
  public EngineConfig withInterceptors(List<WorkflowInterceptor> changed) {
    return new EngineConfig(
        cluster, node, group, limits, leaseMarginMs, flushBytes, sleep, stuckAfterMs, retention, format,
        changed, sharing, shadowLagMs, envelopes, permitCacheThreshold);
  }

  /** The same with another part in acting for workflows. */
  public EngineConfig withSharing(Sharing changed) {
    return new EngineConfig(
        cluster, node, group, limits, leaseMarginMs, flushBytes, sleep, stuckAfterMs, retention, format,
        interceptors, changed, shadowLagMs, envelopes, permitCacheThreshold);
  }

  /** The same with shadows that may lag behind their journals for longer, or not. */
  public EngineConfig withShadowLagMs(int changed) {
    return new EngineConfig(
        cluster, node, group, limits, leaseMarginMs, flushBytes, sleep, stuckAfterMs, retention, format,
        interceptors, sharing, changed, envelopes, permitCacheThreshold);
  }

  /** The same, storing values in other envelopes. */
  public EngineConfig withEnvelopes(Envelopes changed) {
    if (changed.areSecret()) {
      Discreet.tell(interceptors);
    }
    return new EngineConfig(
        cluster, node, group, limits, leaseMarginMs, flushBytes, sleep, stuckAfterMs, retention, format,
        interceptors, sharing, shadowLagMs, changed, permitCacheThreshold);
  }

  /** The same, passing places of queues on from another load on. */
  public EngineConfig withPermitCacheThreshold(int changed) {
    return new EngineConfig(
        cluster, node, group, limits, leaseMarginMs, flushBytes, sleep, stuckAfterMs, retention, format,
        interceptors, sharing, shadowLagMs, envelopes, changed);
  }

  /** The same for another node. */
  public EngineConfig withNode(String changed) {
    return new EngineConfig(
        cluster, changed, group, limits, leaseMarginMs, flushBytes, sleep, stuckAfterMs, retention, format,
        interceptors, sharing, shadowLagMs, envelopes, permitCacheThreshold);
  }
}
