package io.raftoral.workflow.internal.engine.cluster;

import io.raftoral.workflow.RunLimits;
import io.raftoral.workflow.WorkflowInterceptor;
import io.raftoral.workflow.internal.payload.Envelopes;
import io.raftoral.workflow.internal.spi.SpanRecorder;
import io.raftoral.workflow.internal.wire.Format;
import io.raftoral.workflow.internal.wire.Holder;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/**
 * The identity and settings of a workflow engine.
 *
 * @param cluster the cluster's name, which is the prefix of idempotency keys
 * @param node this node's name, as reported to listeners and side effects
 * @param group the Raft group that replicates the engine's state
 * @param limits the resource limits for workflows
 * @param leaseMarginMs how much of the lease must remain for an effect to start, and how long
 *     before its expiry effects in flight are interrupted; covers clock drift and the time an
 *     interrupt takes
 * @param flushBytes how many bytes of commands are applied between flushes of the state
 * @param sleep when a waiting run goes to sleep
 * @param stuckAfterMs how long a thread may stay in workflow code without calling the engine before
 *     it is reported
 * @param retention how long finished runs are kept
 * @param format the newest {@link Format} that this node announces
 * @param interceptors the interceptors for workflow code and side effects, outermost first
 * @param sharing how this process takes part in owning workflows
 * @param shadowLagMs how long a shadow may delay reading new outcomes; 0 wakes it for each outcome
 * @param envelopes how stored values are wrapped, for example encrypted
 * @param permitCacheThreshold how many side effects must request a permit of one queue within 100
 *     ms before the node reuses permits locally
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
  /** The retention period that keeps finished runs forever. */
  public static final long KEEP_FOREVER = -1;

  /** The default for {@code stuckAfterMs}. */
  private static final long STUCK_AFTER_MS = 10_000;

  private static final int PERMIT_CACHE_THRESHOLD = 20;

  /**
   * When a waiting run goes to sleep and releases its threads.
   *
   * @param idleMs how long the run must already have waited; 0 lets it sleep as soon as it waits
   * @param minSleepMs the minimum time until its first timer, if it has one
   */
  public record Sleep(long idleMs, long minSleepMs) {
    /** After ten seconds, if at least a minute is left. */
    public static final Sleep DEFAULT = new Sleep(10_000, 60_000);

    /** Checks the ranges. */
    public Sleep {
      if (idleMs < 0 || minSleepMs < 1) {
        throw new IllegalArgumentException(
            "idleMs must not be negative, and minSleepMs must be positive");
      }
    }
  }

  /**
   * How this process takes part in owning workflows.
   *
   * @param everyNode whether each node should own a share of the workflows; takes effect once all
   *     members agree
   * @param self this process's ID
   * @param electionMs the group's election timeout
   * @param labels this node's labels; see {@code NodeBuilder.label}
   */
  public record Sharing(boolean everyNode, Holder self, long electionMs, Set<String> labels) {
    /** The leader executes all workflows. */
    public static final Sharing LEADER = new Sharing(false, new Holder(0, 1), 1_000, Set.of());
  }

  /** Returns the default settings. */
  public static EngineConfig of(String cluster, String node, long group) {
    return new EngineConfig(
        cluster,
        node,
        group,
        RunLimits.DEFAULT,
        20,
        32 << 20,
        Sleep.DEFAULT,
        STUCK_AFTER_MS,
        RetentionPolicy.KEEP_ALL,
        Format.NEWEST,
        List.of(),
        Sharing.LEADER,
        0,
        Envelopes.NONE,
        PERMIT_CACHE_THRESHOLD);
  }

  /** Returns a copy with the given limits. */
  public EngineConfig withLimits(RunLimits changed) {
    return copyWith(draft -> draft.limits = changed);
  }

  /** Returns a copy with the given lease margin. */
  public EngineConfig withLeaseMarginMs(long changed) {
    return copyWith(draft -> draft.leaseMarginMs = changed);
  }

  /** Returns a copy with the given number of bytes between flushes. */
  public EngineConfig withFlushBytes(long changed) {
    return copyWith(draft -> draft.flushBytes = changed);
  }

  /** Returns a copy with the given sleep settings. */
  public EngineConfig withSleep(Sleep changed) {
    return copyWith(draft -> draft.sleep = changed);
  }

  /** Returns a copy with the given threshold for reporting stuck threads. */
  public EngineConfig withStuckAfterMs(long changed) {
    return copyWith(draft -> draft.stuckAfterMs = changed);
  }

  /**
   * Returns a copy with the given default retention period; {@link #KEEP_FOREVER} keeps finished
   * runs forever.
   */
  public EngineConfig withRetentionMs(long changed) {
    return withRetention(new RetentionPolicy(changed, retention.rules()));
  }

  /** Returns a copy with the given retention policy. */
  public EngineConfig withRetention(RetentionPolicy changed) {
    return copyWith(draft -> draft.retention = changed);
  }

  /** Returns a copy that announces the given format, as an older release would. */
  public EngineConfig withFormat(int changed) {
    return copyWith(draft -> draft.format = changed);
  }

  /** Returns a copy with the given interceptors. */
  public EngineConfig withInterceptors(List<WorkflowInterceptor> changed) {
    return copyWith(draft -> draft.interceptors = changed);
  }

  /** Returns a copy with the given ownership settings. */
  public EngineConfig withSharing(Sharing changed) {
    return copyWith(draft -> draft.sharing = changed);
  }

  /** Returns a copy with the given maximum shadow lag. */
  public EngineConfig withShadowLagMs(int changed) {
    return copyWith(draft -> draft.shadowLagMs = changed);
  }

  /** Returns a copy that stores values in the given envelopes. */
  public EngineConfig withEnvelopes(Envelopes changed) {
    if (changed.areSecret()) {
      SpanRecorder.makeDiscreet(interceptors);
    }
    return copyWith(draft -> draft.envelopes = changed);
  }

  /** Returns a copy with the given load threshold for reusing queue permits locally. */
  public EngineConfig withPermitCacheThreshold(int changed) {
    return copyWith(draft -> draft.permitCacheThreshold = changed);
  }

  /** Returns a copy with the given node name. */
  public EngineConfig withNode(String changed) {
    return copyWith(draft -> draft.node = changed);
  }

  private EngineConfig copyWith(Consumer<Draft> change) {
    Draft draft = new Draft();
    change.accept(draft);
    return new EngineConfig(
        draft.cluster,
        draft.node,
        draft.group,
        draft.limits,
        draft.leaseMarginMs,
        draft.flushBytes,
        draft.sleep,
        draft.stuckAfterMs,
        draft.retention,
        draft.format,
        draft.interceptors,
        draft.sharing,
        draft.shadowLagMs,
        draft.envelopes,
        draft.permitCacheThreshold);
  }

  /** A mutable copy of the components, so that a change names only those that differ. */
  private final class Draft {
    String cluster = EngineConfig.this.cluster;
    String node = EngineConfig.this.node;
    long group = EngineConfig.this.group;
    RunLimits limits = EngineConfig.this.limits;
    long leaseMarginMs = EngineConfig.this.leaseMarginMs;
    long flushBytes = EngineConfig.this.flushBytes;
    Sleep sleep = EngineConfig.this.sleep;
    long stuckAfterMs = EngineConfig.this.stuckAfterMs;
    RetentionPolicy retention = EngineConfig.this.retention;
    int format = EngineConfig.this.format;
    List<WorkflowInterceptor> interceptors = EngineConfig.this.interceptors;
    Sharing sharing = EngineConfig.this.sharing;
    int shadowLagMs = EngineConfig.this.shadowLagMs;
    Envelopes envelopes = EngineConfig.this.envelopes;
    int permitCacheThreshold = EngineConfig.this.permitCacheThreshold;
  }
}
