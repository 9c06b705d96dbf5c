package io.raftoral.workflow.metrics;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.raftoral.raft.RoleName;
import io.raftoral.raft.Status;
import io.raftoral.storage.log.LogStats;
import io.raftoral.transport.TransportStats;
import io.raftoral.workflow.QueueDescription;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.TaskStatus;
import io.raftoral.workflow.engine.HealthChecks;
import io.raftoral.workflow.engine.export.Exports;
import io.raftoral.workflow.node.Measurements;
import io.raftoral.workflow.node.MetricsSource;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.SortedMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;

/**
 * Binds a node's metrics to a Micrometer registry: {@code new
 * RaftoralMetrics(node).bindTo(registry)}. Every meter has the tags {@code cluster} and {@code
 * node}. Measurements are cached for half a second, so that the values of one scrape are
 * consistent.
 */
public final class RaftoralMetrics implements MeterBinder {
  private static final long MAX_AGE_NS = TimeUnit.SECONDS.toNanos(1) / 2;

  /** Quantiles cover the last one to two windows. */
  private static final long WINDOW_NS = TimeUnit.MINUTES.toNanos(1);

  private static final double MS_PER_SECOND = 1_000;

  private final MetricsSource node;
  private Measurements last;
  private long measuredNanos;

  /** Whether the node was responsive at the last measurement. */
  private boolean responsive = true;

  /** The divergence count at the last measurement. */
  private long divergences;

  private long lastDivergenceNanos;

  /** The baseline for quantiles, measured one to two windows ago. */
  private Measurements quantileBaseline;

  private Measurements nextBaseline;
  private long nextBaselineNanos;

  /**
   * Creates the metrics of one node.
   *
   * @throws IllegalArgumentException if the node was not created by {@code
   *     Raftoral.node(...).start()}
   */
  public RaftoralMetrics(RaftoralNode node) {
    if (!(node instanceof MetricsSource measured)) {
      throw new IllegalArgumentException("not a node that was started by Raftoral: " + node);
    }
    this.node = measured;
    this.last = measured.measurements();
    this.measuredNanos = System.nanoTime();
    this.nextBaseline = last;
    this.nextBaselineNanos = measuredNanos;
    this.quantileBaseline = last;
    trackDivergences();
  }

  private synchronized Measurements measurements() {
    long nowNs = System.nanoTime();
    if (nowNs - measuredNanos > MAX_AGE_NS) {
      last = node.measurements();
      responsive = node.isResponsive();
      measuredNanos = System.nanoTime();
      trackDivergences();
      if (measuredNanos - nextBaselineNanos > WINDOW_NS) {
        quantileBaseline = nextBaseline;
        nextBaseline = last;
        nextBaselineNanos = measuredNanos;
      }
    }
    return last;
  }

  private void trackDivergences() {
    if (last.engine().divergences() > divergences) {
      divergences = last.engine().divergences();
      lastDivergenceNanos = measuredNanos;
    }
  }

  /** Returns the seconds since the last divergence was observed; NaN if there was none. */
  private synchronized double secondsSinceDivergence() {
    Measurements now = measurements();
    return now.engine().divergences() == 0
        ? Double.NaN
        : (measuredNanos - lastDivergenceNanos) / 1e9;
  }

  /**
   * Returns the value, or 0 if the node is unresponsive. Otherwise a failed or hung node would
   * appear to lead forever.
   */
  private synchronized double valueIfResponsive(ToDoubleFunction<Measurements> value) {
    Measurements now = measurements();
    return responsive ? value.applyAsDouble(now) : 0;
  }

  /** Returns an upper bound of the quantile, in seconds; NaN if the window has no samples. */
  private synchronized double quantile(
      double part, Function<Measurements, LogStats.Histogram> micros) {
    LogStats.Histogram recent = micros.apply(measurements()).since(micros.apply(quantileBaseline));
    return recent.total() == 0 ? Double.NaN : recent.quantile(part) / 1e6;
  }

  @Override
  public void bindTo(MeterRegistry registry) {
    Binding binding =
        new Binding(registry, Tags.of("cluster", last.cluster(), "node", last.node()));
    bindRaft(binding);
    bindLog(binding);
    bindDisk(binding);
    bindClock(binding);
    bindCertificate(binding);
    bindTransport(binding);
    bindEngine(binding);
    bindMemory(binding);
    last.exports().keySet().forEach(name -> bindExporter(binding, name));
    last.healthChecks().forEach(check -> bindHealthCheck(binding, check));
    LatencyTimers timers =
        new LatencyTimers(
            registry,
            binding.common,
            queue -> bindQueue(binding, queue),
            task -> bindTask(binding, task));
    node.latencies().register(registry, timers);
    last.queues().keySet().forEach(timers::queueSeen);
    node.measurements().expiredLeases().keySet().forEach(timers::taskSeen);
  }

  /** Registers meters with the common tags. */
  private final class Binding {
    private final MeterRegistry registry;
    private final Tags common;

    Binding(MeterRegistry registry, Tags common) {
      this.registry = registry;
      this.common = common;
    }

    /**
     * Removes any existing meter with this name and tags, and returns all tags. A registry keeps
     * the first meter that was registered, which would keep measuring the closed node after a
     * restart.
     */
    private Tags removeExisting(String name, Tags tags) {
      Tags all = common.and(tags);
      var _ = registry.removeByPreFilterId(new Meter.Id(name, all, null, null, Meter.Type.OTHER));
      return all;
    }

    private void register(
        String name,
        String unit,
        String description,
        Tags tags,
        ToDoubleFunction<RaftoralMetrics> value) {
      var _ =
          Gauge.builder(name, RaftoralMetrics.this, value)
              .baseUnit(unit.isEmpty() ? null : unit)
              .description(description)
              .tags(removeExisting(name, tags))
              .strongReference(true)
              .register(registry);
    }

    /** Registers a gauge that keeps its last value when the node stops. */
    void gauge(
        String name,
        String unit,
        String description,
        Tags tags,
        ToDoubleFunction<Measurements> value) {
      register(
          name, unit, description, tags, metrics -> value.applyAsDouble(metrics.measurements()));
    }

    void gauge(String name, String description, ToDoubleFunction<Measurements> value) {
      gauge(name, "", description, Tags.empty(), value);
    }

    /** Registers a gauge that reads 0 while the node is stopped or unresponsive. */
    void liveGauge(
        String name,
        String unit,
        String description,
        Tags tags,
        ToDoubleFunction<Measurements> value) {
      register(name, unit, description, tags, metrics -> metrics.valueIfResponsive(value));
    }

    void liveGauge(String name, String description, ToDoubleFunction<Measurements> value) {
      liveGauge(name, "", description, Tags.empty(), value);
    }

    void counter(
        String name,
        String unit,
        String description,
        Tags tags,
        ToDoubleFunction<Measurements> value) {
      var _ =
          FunctionCounter.builder(
                  name,
                  RaftoralMetrics.this,
                  metrics -> value.applyAsDouble(metrics.measurements()))
              .baseUnit(unit.isEmpty() ? null : unit)
              .description(description)
              .tags(removeExisting(name, tags))
              .register(registry);
    }

    void counter(String name, String description, ToDoubleFunction<Measurements> value) {
      counter(name, "", description, Tags.empty(), value);
    }

    void quantiles(
        String name, String description, Function<Measurements, LogStats.Histogram> micros) {
      for (double part : new double[] {0.5, 0.99}) {
        Tags tags = Tags.of("quantile", Double.toString(part));
        register(name, "seconds", description, tags, metrics -> metrics.quantile(part, micros));
      }
    }

    void counters(
        String name,
        String description,
        String tag,
        List<String> values,
        Function<Measurements, SortedMap<String, Long>> counts) {
      for (String value : values) {
        counter(
            name,
            "",
            description,
            Tags.of(tag, value),
            now -> counts.apply(now).getOrDefault(value, 0L));
      }
    }
  }

  /**
   * Whether a member is unresponsive. The activity flag alone is not enough, because it is reset in
   * every election timeout; a member that is really lost is also being probed.
   */
  private static boolean isUnresponsive(Status.Peer member) {
    return !member.recentlyActive() && member.replication() == Status.Replication.PROBE;
  }

  private static void bindRaft(Binding to) {
    to.gauge("raftoral.raft.term", "Current term", now -> now.raft().term());
    for (RoleName role : RoleName.values()) {
      to.liveGauge(
          "raftoral.raft.role",
          "",
          "1 for this node's current role",
          Tags.of("role", role.name().toLowerCase(Locale.ROOT)),
          now -> now.raft().role() == role ? 1 : 0);
    }
    to.liveGauge(
        "raftoral.raft.members.silent",
        "Unresponsive members; 0 unless this node is the leader",
        now -> now.raft().peers().stream().filter(RaftoralMetrics::isUnresponsive).count());
    to.liveGauge(
        "raftoral.raft.leader.id", "ID of the known leader; 0 if none", now -> now.raft().leader());
    to.counter(
        "raftoral.raft.leader.changes",
        "Leader changes observed by this node",
        now -> now.leaderChanges());
    to.quantiles(
        "raftoral.raft.proposal",
        "Recent latency from proposing a command until it is applied, within a factor of two; NaN on followers",
        now -> now.proposalMicros());
    to.gauge(
        "raftoral.raft.commit.index",
        "Index of the newest committed entry",
        now -> now.raft().commit());
    to.gauge(
        "raftoral.raft.last.index",
        "Index of the newest entry of the log",
        now -> now.raft().lastIndex());
    to.gauge(
        "raftoral.raft.first.index",
        "Index of the oldest entry of the log",
        now -> now.raft().firstIndex());
    to.gauge(
        "raftoral.raft.applied.index",
        "Index of the newest applied entry",
        now -> now.engine().appliedIndex());
    to.gauge(
        "raftoral.raft.apply.lag",
        "Committed entries that are not applied yet",
        now -> Math.max(0, now.raft().commit() - now.engine().appliedIndex()));
    to.gauge(
        "raftoral.raft.commit.lag",
        "Entries that are not committed yet",
        now -> Math.max(0, now.raft().lastIndex() - now.raft().commit()));
    to.liveGauge(
        "raftoral.raft.uncommitted",
        "bytes",
        "Size of this leader's proposals that are not applied yet",
        Tags.empty(),
        now -> now.raft().uncommittedBytes());
    to.liveGauge(
        "raftoral.raft.inflight",
        "bytes",
        "Size of unacknowledged entries sent to followers; 0 unless this node is the leader",
        Tags.empty(),
        now -> now.raft().peers().stream().mapToLong(peer -> peer.inFlightBytes()).sum());
    to.liveGauge(
        "raftoral.raft.snapshots.sending",
        "Followers that are being sent a snapshot",
        now -> now.raft().peers().stream().filter(peer -> peer.pendingSnapshot() > 0).count());
    to.liveGauge(
        "raftoral.raft.log.held",
        "bytes",
        "Size of the log that is kept for followers that catch up from a snapshot",
        Tags.empty(),
        now -> now.transfers().heldLogBytes());
    to.counter(
        "raftoral.raft.snapshots.abandoned",
        "Snapshot transfers that this node has abandoned",
        now -> now.transfers().abandoned());
    to.counter(
        "raftoral.raft.snapshots.installed",
        "Snapshots received from a leader and installed",
        now -> now.snapshotsInstalled());
    to.counter(
        "raftoral.raft.commands",
        "Commands that this leader appended",
        now -> now.driver().commands());
    to.counter(
        "raftoral.raft.entries",
        "Log entries that this leader appended",
        now -> now.driver().entries());
    to.counter(
        "raftoral.raft.proposals.refused",
        "Rejected proposals",
        now -> now.driver().refusedProposals());
    to.counter(
        "raftoral.raft.messages.dropped",
        "Peer messages dropped because they were stale or a queue was full",
        now -> now.driver().droppedMessages());
    to.counter(
        "raftoral.raft.messages.rejected",
        "Malformed peer messages",
        now -> now.raft().rejectedMessages());
  }

  private static void bindLog(Binding to) {
    to.counter("raftoral.log.calls", "Write calls to the log", now -> now.log().calls());
    to.counter(
        "raftoral.log.batches", "Batches written (group commits)", now -> now.log().batches());
    to.counter("raftoral.log.syncs", "Batches synced", now -> now.log().syncs());
    to.counter("raftoral.log.entries", "Entries written", now -> now.log().entries());
    to.counter(
        "raftoral.log.written",
        "bytes",
        "Size of all batches",
        Tags.empty(),
        now -> now.log().bytes());
    to.liveGauge("raftoral.log.waiting", "Queued log writes", now -> now.log().waiting());
    to.quantiles(
        "raftoral.log.sync",
        "Recent log sync latency, within a factor of two",
        now -> now.log().syncMicros());
    to.gauge(
        "raftoral.log.size",
        "bytes",
        "Size of the log on disk",
        Tags.empty(),
        Measurements::logBytes);
    to.gauge(
        "raftoral.state.size",
        "bytes",
        "Size of the state on disk and in memory",
        Tags.empty(),
        Measurements::stateBytes);
    to.gauge(
        "raftoral.state.durable.index",
        "Index up to which the state is durable",
        now -> now.engine().durableIndex());
  }

  private static void bindDisk(Binding to) {
    to.gauge(
        "raftoral.disk.free",
        "bytes",
        "Free space on this node's data disk",
        Tags.empty(),
        now -> now.condition().freeDiskBytes() < 0 ? Double.NaN : now.condition().freeDiskBytes());
    to.gauge(
        "raftoral.disk.low",
        "1 if free disk space is too low to lead",
        now -> now.condition().diskLow() ? 1 : 0);
  }

  private static void bindClock(Binding to) {
    to.gauge(
        "raftoral.warnings", "Warnings shown by raftoral cluster status", Measurements::warnings);
    to.liveGauge(
        "raftoral.clock.offset",
        "seconds",
        "How far this node's clock is ahead of the voters' median",
        Tags.empty(),
        Measurements::clockSkewSeconds);
    to.gauge(
        "raftoral.clock.ahead",
        "seconds",
        "How far workflow time is ahead of real time",
        Tags.empty(),
        Measurements::timeAheadSeconds);
  }

  private static void bindExporter(Binding to, String name) {
    Tags tags = Tags.of("exporter", name);
    Exports.Stats none = new Exports.Stats(0, 0);
    to.gauge(
        "raftoral.export.lag",
        "seconds",
        "Time since the oldest unexported run ended; 0 on followers",
        tags,
        now -> now.exports().getOrDefault(name, none).lagMs() / 1_000.0);
    to.counter(
        "raftoral.export.runs",
        "",
        "Finished runs that this node has exported",
        tags,
        now -> now.exports().getOrDefault(name, none).exportedRuns());
  }

  private static void bindHealthCheck(Binding to, HealthChecks.CheckResult check) {
    to.gauge(
        "raftoral.health.problem",
        "",
        "1 while the node has a problem of this kind",
        Tags.of("kind", check.kind(), "severity", check.severity().name().toLowerCase(Locale.ROOT)),
        now ->
            now.healthChecks().stream()
                    .anyMatch(
                        result -> result.kind().equals(check.kind()) && result.message() != null)
                ? 1
                : 0);
  }

  private static void bindCertificate(Binding to) {
    to.gauge(
        "raftoral.certificate.left",
        "seconds",
        "Time until this node's certificate expires",
        Tags.empty(),
        Measurements::certificateRemainingSeconds);
  }

  private static void bindTransport(Binding to) {
    to.counters(
        "raftoral.transport.messages.sent",
        "Raft messages sent",
        "kind",
        TransportStats.messageKinds(),
        now -> now.transport().messagesSent());
    to.counters(
        "raftoral.transport.messages.received",
        "Raft messages received",
        "kind",
        TransportStats.messageKinds(),
        now -> now.transport().messagesReceived());
    to.counters(
        "raftoral.transport.messages.dropped",
        "Outgoing Raft messages dropped",
        "cause",
        TransportStats.dropCauses(),
        now -> now.transport().messagesDropped());
    to.counters(
        "raftoral.transport.connections.refused",
        "Connections refused or dropped",
        "cause",
        TransportStats.connectionRefusals(),
        now -> now.transport().connectionsRefused());
    to.counters(
        "raftoral.transport.requests.refused",
        "Requests rejected",
        "cause",
        TransportStats.requestRefusals(),
        now -> now.transport().requestsRefused());
    to.counter(
        "raftoral.transport.requests.served",
        "Requests served",
        now -> now.transport().requestsServed());
    to.liveGauge(
        "raftoral.transport.requests.outstanding",
        "Requests in flight",
        now -> now.transport().requestsOutstanding());
    to.counter(
        "raftoral.transport.sent",
        "bytes",
        "Bytes sent",
        Tags.empty(),
        now -> now.transport().bytesSent());
    to.counter(
        "raftoral.transport.received",
        "bytes",
        "Bytes received",
        Tags.empty(),
        now -> now.transport().bytesReceived());
    to.counter(
        "raftoral.transport.frames.sent", "Frames sent", now -> now.transport().framesSent());
    to.counter(
        "raftoral.transport.frames.received",
        "Frames received",
        now -> now.transport().framesReceived());
    to.liveGauge(
        "raftoral.transport.queued",
        "bytes",
        "Size of messages queued for peers",
        Tags.empty(),
        now -> now.transport().queuedBytes());
    to.liveGauge(
        "raftoral.transport.congested",
        "Peers with a congested connection",
        now -> now.transport().congestedPeers());
    String connections = "raftoral.transport.connections";
    to.liveGauge(
        connections,
        "",
        "Open connections",
        Tags.of("kind", "to_peer"),
        now -> now.transport().outboundLinks());
    to.liveGauge(
        connections,
        "",
        "Open connections",
        Tags.of("kind", "from_peer"),
        now -> now.transport().inboundPeers());
    to.liveGauge(
        connections,
        "",
        "Open connections",
        Tags.of("kind", "client"),
        now -> now.transport().clients());
  }

  private static void bindEngine(Binding to) {
    to.liveGauge(
        "raftoral.engine.active",
        "1 if this node is the leader and is ready",
        now -> now.engine().active() ? 1 : 0);
    to.liveGauge(
        "raftoral.owners.share",
        "Fraction of all slots that this node owns, from 0 to 1",
        now -> now.engine().share());
    to.counter(
        "raftoral.owners.moves",
        "Slots received from other nodes",
        now -> now.engine().receivedSlots());
    to.gauge(
        "raftoral.engine.runs.open", "Runs that have not ended", now -> now.engine().openRuns());
    to.gauge(
        "raftoral.engine.runs.ended",
        "Ended runs that are retained",
        now -> now.engine().endedRuns());
    to.liveGauge(
        "raftoral.engine.runs.blocked",
        "Runs that are blocked on this node",
        now -> now.engine().blockedRuns());
    to.liveGauge(
        "raftoral.engine.runs.blocked.longest",
        "seconds",
        "Longest time a run has been blocked here",
        Tags.empty(),
        now -> now.engine().longestBlockedMs() / MS_PER_SECOND);
    to.liveGauge(
        "raftoral.engine.runs.stuck",
        "Runs that loop or block in workflow code on this node",
        now -> now.engine().stuckRuns());
    to.liveGauge(
        "raftoral.engine.runs.quarantined",
        "Runs that this node does not execute because they killed its process",
        now -> now.engine().quarantinedRuns());
    to.liveGauge(
        "raftoral.replay.gated",
        "1 while the replay check keeps work away from this node",
        now -> now.build().gated() ? 1 : 0);
    to.liveGauge(
        "raftoral.replay.regressions",
        "Runs that this build cannot replay although another member's can",
        now -> now.build().regressions());
    to.liveGauge(
        "raftoral.replay.blocked",
        "Runs that the replay check could not replay, including regressions",
        now -> now.build().blockedRuns());
    to.liveGauge(
        "raftoral.replay.unchecked",
        "Open runs that the replay check has not reached, or whose replay was inconclusive",
        now ->
            now.build().totalRuns() - now.build().checkedRuns() + now.build().inconclusiveRuns());
    to.counter(
        "raftoral.engine.divergences",
        "Mismatches between workflow code and the journal on this node",
        now -> now.engine().divergences());
    to.counter(
        "raftoral.engine.differences.tolerated",
        "Harmless differences from journal entries that another build wrote",
        now -> now.engine().toleratedDifferences());
    to.register(
        "raftoral.engine.divergences.last",
        "seconds",
        "Time since the last divergence",
        Tags.empty(),
        RaftoralMetrics::secondsSinceDivergence);
    to.liveGauge(
        "raftoral.schedules.failing",
        "Schedules whose last two runs failed or whose queue does not exist, reported by the leader",
        now -> now.engine().failingSchedules());
    to.gauge(
        "raftoral.engine.runs.limit",
        "Open runs above which starts are rejected",
        now -> now.engine().maxOpenRuns());
    to.liveGauge(
        "raftoral.engine.overloaded",
        "1 while starts are rejected because the node is overloaded",
        now -> now.engine().overloaded() ? 1 : 0);
    to.counters(
        "raftoral.engine.starts.refused",
        "Rejected starts of this node's clients",
        "cause",
        Measurements.refusalCauses(),
        now -> now.refusedStarts());
    to.liveGauge(
        "raftoral.engine.effects",
        "Side effects running on this node",
        now -> now.engine().effectsInFlight());
    to.liveGauge(
        "raftoral.engine.effects.oldest",
        "seconds",
        "Age of the oldest running side effect",
        Tags.empty(),
        now -> now.engine().oldestEffectMs() / MS_PER_SECOND);
    to.liveGauge(
        "raftoral.engine.effects.left",
        "Side effects still running after their timeout or cancellation",
        now -> now.engine().leftEffects());
  }

  private static void bindMemory(Binding to) {
    to.gauge(
        "raftoral.engine.memory.limit",
        "bytes",
        "Heap budget for runs",
        Tags.empty(),
        now -> now.engine().memory().budgetBytes());
    to.liveGauge(
        "raftoral.engine.memory.used",
        "bytes",
        "Estimated heap use of runs",
        Tags.empty(),
        now -> now.engine().memory().usedBytes());
    to.counter(
        "raftoral.engine.memory.evictions",
        "Runs and shadows evicted from memory",
        now -> now.engine().memory().evictions());
    String runs = "raftoral.engine.memory.runs";
    String what = "Awake runs by their state in this node's memory";
    to.liveGauge(
        runs, "", what, Tags.of("state", "loaded"), now -> now.engine().memory().loadedRuns());
    to.liveGauge(
        runs,
        "",
        what,
        Tags.of("state", "evicted_shadow"),
        now -> now.engine().memory().evictedShadows());
    to.liveGauge(
        runs,
        "",
        what,
        Tags.of("state", "suspended"),
        now -> now.engine().memory().suspendedRuns());
    to.liveGauge(
        runs, "", what, Tags.of("state", "queued"), now -> now.engine().memory().queuedRuns());
  }

  private static void bindQueue(Binding to, String name) {
    Tags tags = Tags.of("queue", name);
    to.gauge(
        "raftoral.queue.waiting",
        "",
        "Runs and side effects waiting in the queue",
        tags,
        now -> queueValue(now, name, QueueDescription::waiting));
    to.gauge(
        "raftoral.queue.capacity",
        "",
        "Maximum number of waiting entries",
        tags,
        now -> queueValue(now, name, queue -> queue.limits().waiting()));
    to.gauge(
        "raftoral.queue.running",
        "",
        "Runs and side effects that hold a permit of the queue",
        tags,
        now -> queueValue(now, name, QueueDescription::running));
    to.counter(
        "raftoral.queue.begun",
        "",
        "Runs and side effects dispatched",
        tags,
        now -> queueValue(now, name, QueueDescription::begun));
    to.gauge(
        "raftoral.queue.oldest",
        "seconds",
        "Age of the oldest waiting entry",
        tags,
        now -> queueValue(now, name, RaftoralMetrics::oldestSeconds));
  }

  private static void bindTask(Binding to, String name) {
    Tags tags = Tags.of("task", name);
    to.liveGauge(
        "raftoral.tasks.demand",
        "",
        "Tasks of this node that are waiting for a worker or running on one",
        tags,
        now -> taskValue(now, name, task -> task.waiting() + task.running()));
    to.liveGauge(
        "raftoral.tasks.waiting",
        "",
        "Tasks of this node that are waiting for a worker",
        tags,
        now -> taskValue(now, name, TaskStatus.Demand::waiting));
    to.liveGauge(
        "raftoral.tasks.workers",
        "",
        "Workers for the task that are connected to this node",
        tags,
        now -> taskValue(now, name, TaskStatus.Demand::workers));
    to.liveGauge(
        "raftoral.tasks.oldest.age",
        "seconds",
        "Age of the oldest task that is waiting for a worker",
        tags,
        now -> taskValue(now, name, task -> task.oldestAge().toMillis() / MS_PER_SECOND));
    to.counter(
        "raftoral.tasks.leases.expired",
        "",
        "Attempts that timed out because their worker sent no heartbeat",
        tags,
        now -> now.expiredLeases().getOrDefault(name, 0L));
  }

  private static double taskValue(
      Measurements now, String name, ToDoubleFunction<TaskStatus.Demand> value) {
    return now.tasks().tasks().stream()
        .filter(task -> task.name().equals(name))
        .mapToDouble(value)
        .sum();
  }

  /** Reads a value of a queue; returns 0 if the queue was deleted. */
  private static double queueValue(
      Measurements now, String queue, ToDoubleFunction<QueueDescription> value) {
    QueueDescription found = now.queues().get(queue);
    return found == null ? 0 : value.applyAsDouble(found);
  }

  private static double oldestSeconds(QueueDescription queue) {
    Instant oldest = queue.oldest();
    return oldest == null
        ? 0
        : Math.max(0, Duration.between(oldest, Instant.now()).toMillis() / MS_PER_SECOND);
  }
}
