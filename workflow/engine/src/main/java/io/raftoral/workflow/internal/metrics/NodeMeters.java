package io.raftoral.workflow.internal.metrics;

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
import io.raftoral.workflow.internal.engine.HealthChecks;
import io.raftoral.workflow.internal.engine.export.Exports;
import io.raftoral.workflow.internal.engine.owners.SlowNodes;
import io.raftoral.workflow.internal.engine.state.store.WaitingStepTable.Group;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.SortedMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;

/** Registers the meters that {@code docs/metrics.md} lists. */
public final class NodeMeters implements MeterBinder {
  private static final long MAX_AGE_NS = TimeUnit.SECONDS.toNanos(1) / 2;

  /** Quantiles cover the last one to two windows. */
  private static final long WINDOW_NS = TimeUnit.MINUTES.toNanos(1);

  private static final double MS_PER_SECOND = 1_000;

  private final MetricsSource node;
  private Measurements cachedMeasurements;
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

  /** With this return type, the JVM can verify a caller although Micrometer is absent. */
  public static MeterBinder of(RaftoralNode node) {
    return new NodeMeters(node);
  }

  private NodeMeters(RaftoralNode node) {
    if (!(node instanceof MetricsSource source)) {
      throw new IllegalArgumentException("not a node that was started by Raftoral: " + node);
    }
    this.node = source;
    this.cachedMeasurements = source.measurements();
    this.measuredNanos = System.nanoTime();
    this.nextBaseline = cachedMeasurements;
    this.nextBaselineNanos = measuredNanos;
    this.quantileBaseline = cachedMeasurements;
    trackDivergences();
  }

  private synchronized Measurements measurements() {
    long nowNs = System.nanoTime();
    if (nowNs - measuredNanos > MAX_AGE_NS) {
      cachedMeasurements = node.measurements();
      responsive = node.isResponsive();
      measuredNanos = System.nanoTime();
      trackDivergences();
      if (measuredNanos - nextBaselineNanos > WINDOW_NS) {
        quantileBaseline = nextBaseline;
        nextBaseline = cachedMeasurements;
        nextBaselineNanos = measuredNanos;
      }
    }
    return cachedMeasurements;
  }

  private void trackDivergences() {
    if (cachedMeasurements.engine().divergences() > divergences) {
      divergences = cachedMeasurements.engine().divergences();
      lastDivergenceNanos = measuredNanos;
    }
  }

  /** Returns the seconds since the last divergence was observed; NaN if there was none. */
  private synchronized double secondsSinceDivergence() {
    Measurements sample = measurements();
    return sample.engine().divergences() == 0
        ? Double.NaN
        : (measuredNanos - lastDivergenceNanos) / 1e9;
  }

  /**
   * Returns the value, or 0 if the node is unresponsive. Otherwise a failed or hung node would
   * appear to lead forever.
   */
  private synchronized double valueIfResponsive(ToDoubleFunction<Measurements> value) {
    Measurements sample = measurements();
    return responsive ? value.applyAsDouble(sample) : 0;
  }

  /** Returns an upper bound of the quantile, in seconds; NaN if the window has no samples. */
  private synchronized double quantile(
      double fraction, Function<Measurements, LogStats.Histogram> micros) {
    LogStats.Histogram recent = micros.apply(measurements()).since(micros.apply(quantileBaseline));
    return recent.total() == 0 ? Double.NaN : recent.quantile(fraction) / 1e6;
  }

  @Override
  public void bindTo(MeterRegistry registry) {
    Binding binding =
        new Binding(
            registry,
            Tags.of("cluster", cachedMeasurements.cluster(), "node", cachedMeasurements.node()));
    bindRaft(binding);
    bindLog(binding);
    bindDisk(binding);
    bindClock(binding);
    bindImpairment(binding);
    bindCertificate(binding);
    bindTransport(binding);
    bindEngine(binding);
    bindMemory(binding);
    cachedMeasurements.exports().keySet().forEach(name -> bindExporter(binding, name));
    cachedMeasurements.healthChecks().forEach(check -> bindHealthCheck(binding, check));
    LatencyTimers timers =
        new LatencyTimers(
            registry,
            binding.common,
            queue -> bindQueue(binding, queue),
            task -> bindTask(binding, task));
    timers.onNewFailingStep(tags -> bindFailingStep(binding, timers, tags));
    node.latencies().register(registry, timers);
    cachedMeasurements.queues().keySet().forEach(timers::queueSeen);
    Measurements current = node.measurements();
    current.expiredLeases().keySet().forEach(timers::taskSeen);
    current
        .failingSteps()
        .forEach(
            group -> timers.failingStepSeen(group.oldest().getType(), group.oldest().getEffect()));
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
        ToDoubleFunction<NodeMeters> value) {
      var _ =
          Gauge.builder(name, NodeMeters.this, value)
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
                  name, NodeMeters.this, metrics -> value.applyAsDouble(metrics.measurements()))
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
      for (double fraction : new double[] {0.5, 0.99}) {
        Tags tags = Tags.of("quantile", Double.toString(fraction));
        register(name, "seconds", description, tags, metrics -> metrics.quantile(fraction, micros));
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
            sample -> counts.apply(sample).getOrDefault(value, 0L));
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

  private static void bindRaft(Binding binding) {
    binding.gauge("raftoral.raft.term", "Current term", sample -> sample.raft().term());
    for (RoleName role : RoleName.values()) {
      binding.liveGauge(
          "raftoral.raft.role",
          "",
          "1 for this node's current role",
          Tags.of("role", role.name().toLowerCase(Locale.ROOT)),
          sample -> sample.raft().role() == role ? 1 : 0);
    }
    binding.liveGauge(
        "raftoral.raft.members.silent",
        "Unresponsive members; 0 unless this node is the leader",
        sample -> sample.raft().peers().stream().filter(NodeMeters::isUnresponsive).count());
    binding.liveGauge(
        "raftoral.raft.leader.id",
        "ID of the known leader; 0 if none",
        sample -> sample.raft().leader());
    binding.counter(
        "raftoral.raft.leader.changes",
        "Leader changes observed by this node",
        sample -> sample.leaderChanges());
    binding.quantiles(
        "raftoral.raft.proposal",
        "Recent latency from proposing a command until it is applied, within a factor of two; NaN on followers",
        sample -> sample.proposalMicros());
    binding.gauge(
        "raftoral.raft.commit.index",
        "Index of the newest committed entry",
        sample -> sample.raft().commit());
    binding.gauge(
        "raftoral.raft.last.index",
        "Index of the newest entry of the log",
        sample -> sample.raft().lastIndex());
    binding.gauge(
        "raftoral.raft.first.index",
        "Index of the oldest entry of the log",
        sample -> sample.raft().firstIndex());
    binding.gauge(
        "raftoral.raft.applied.index",
        "Index of the newest applied entry",
        sample -> sample.engine().appliedIndex());
    binding.gauge(
        "raftoral.raft.apply.lag",
        "Committed entries that are not applied yet",
        sample -> Math.max(0, sample.raft().commit() - sample.engine().appliedIndex()));
    binding.gauge(
        "raftoral.raft.commit.lag",
        "Entries that are not committed yet",
        sample -> Math.max(0, sample.raft().lastIndex() - sample.raft().commit()));
    binding.liveGauge(
        "raftoral.raft.uncommitted",
        "bytes",
        "Size of this leader's proposals that are not applied yet",
        Tags.empty(),
        sample -> sample.raft().uncommittedBytes());
    binding.liveGauge(
        "raftoral.raft.inflight",
        "bytes",
        "Size of unacknowledged entries sent to followers; 0 unless this node is the leader",
        Tags.empty(),
        sample -> sample.raft().peers().stream().mapToLong(peer -> peer.inFlightBytes()).sum());
    binding.liveGauge(
        "raftoral.raft.snapshots.sending",
        "Followers that are being sent a snapshot",
        sample ->
            sample.raft().peers().stream().filter(peer -> peer.pendingSnapshot() > 0).count());
    binding.liveGauge(
        "raftoral.raft.log.held",
        "bytes",
        "Size of the log that is kept for followers that catch up from a snapshot",
        Tags.empty(),
        sample -> sample.transfers().heldLogBytes());
    binding.counter(
        "raftoral.raft.snapshots.abandoned",
        "Snapshot transfers that this node has abandoned",
        sample -> sample.transfers().abandoned());
    binding.counter(
        "raftoral.raft.snapshots.installed",
        "Snapshots received from a leader and installed",
        sample -> sample.snapshotsInstalled());
    binding.counter(
        "raftoral.raft.commands",
        "Commands that this leader appended",
        sample -> sample.driver().commands());
    binding.counter(
        "raftoral.raft.entries",
        "Log entries that this leader appended",
        sample -> sample.driver().entries());
    binding.counter(
        "raftoral.raft.proposals.refused",
        "Rejected proposals",
        sample -> sample.driver().refusedProposals());
    binding.counter(
        "raftoral.raft.messages.dropped",
        "Peer messages dropped because they were stale or a queue was full",
        sample -> sample.driver().droppedMessages());
    binding.counter(
        "raftoral.raft.messages.rejected",
        "Malformed peer messages",
        sample -> sample.raft().rejectedMessages());
  }

  private static void bindLog(Binding binding) {
    binding.counter("raftoral.log.calls", "Write calls to the log", sample -> sample.log().calls());
    binding.counter(
        "raftoral.log.batches",
        "Batches written (group commits)",
        sample -> sample.log().batches());
    binding.counter("raftoral.log.syncs", "Batches synced", sample -> sample.log().syncs());
    binding.counter("raftoral.log.entries", "Entries written", sample -> sample.log().entries());
    binding.counter(
        "raftoral.log.written",
        "bytes",
        "Size of all batches",
        Tags.empty(),
        sample -> sample.log().bytes());
    binding.liveGauge(
        "raftoral.log.waiting", "Queued log writes", sample -> sample.log().waiting());
    binding.quantiles(
        "raftoral.log.sync",
        "Recent log sync latency, within a factor of two",
        sample -> sample.log().syncMicros());
    binding.gauge(
        "raftoral.log.size",
        "bytes",
        "Size of the log on disk",
        Tags.empty(),
        Measurements::logBytes);
    binding.gauge(
        "raftoral.state.size",
        "bytes",
        "Size of the state on disk and in memory",
        Tags.empty(),
        Measurements::stateBytes);
    binding.gauge(
        "raftoral.state.durable.index",
        "Index up to which the state is durable",
        sample -> sample.engine().durableIndex());
  }

  private static void bindDisk(Binding binding) {
    binding.gauge(
        "raftoral.disk.free",
        "bytes",
        "Free space on this node's data disk",
        Tags.empty(),
        sample ->
            sample.condition().freeDiskBytes() < 0
                ? Double.NaN
                : sample.condition().freeDiskBytes());
    binding.gauge(
        "raftoral.disk.low",
        "1 if free disk space is too low to lead",
        sample -> sample.condition().diskLow() ? 1 : 0);
  }

  private static void bindImpairment(Binding binding) {
    for (String cause : SlowNodes.CAUSES) {
      binding.gauge(
          "raftoral.node.impaired",
          "",
          "1 while this node is slow, failing or drained for this cause",
          Tags.of("cause", cause),
          sample ->
              sample.impairment() != null && sample.impairment().cause().equals(cause) ? 1 : 0);
    }
  }

  private static void bindClock(Binding binding) {
    binding.gauge(
        "raftoral.warnings", "Warnings shown by raftoral cluster status", Measurements::warnings);
    binding.liveGauge(
        "raftoral.clock.offset",
        "seconds",
        "How far this node's clock is ahead of the voters' median",
        Tags.empty(),
        Measurements::clockSkewSeconds);
    binding.gauge(
        "raftoral.clock.ahead",
        "seconds",
        "How far workflow time is ahead of real time",
        Tags.empty(),
        Measurements::timeAheadSeconds);
  }

  private static void bindExporter(Binding binding, String name) {
    Tags tags = Tags.of("exporter", name);
    Exports.Stats none = new Exports.Stats(0, 0);
    binding.gauge(
        "raftoral.export.lag",
        "seconds",
        "Time since the oldest unexported run ended; 0 on followers",
        tags,
        sample -> sample.exports().getOrDefault(name, none).lagMs() / 1_000.0);
    binding.counter(
        "raftoral.export.runs",
        "",
        "Finished runs that this node has exported",
        tags,
        sample -> sample.exports().getOrDefault(name, none).exportedRuns());
  }

  private static void bindHealthCheck(Binding binding, HealthChecks.CheckResult check) {
    binding.gauge(
        "raftoral.health.problem",
        "",
        "1 while the node has a problem of this kind",
        Tags.of("kind", check.kind(), "severity", check.severity().name().toLowerCase(Locale.ROOT)),
        sample ->
            sample.healthChecks().stream()
                    .anyMatch(
                        result -> result.kind().equals(check.kind()) && result.message() != null)
                ? 1
                : 0);
  }

  private static void bindCertificate(Binding binding) {
    binding.gauge(
        "raftoral.certificate.left",
        "seconds",
        "Time until this node's certificate expires",
        Tags.empty(),
        Measurements::certificateRemainingSeconds);
  }

  private static void bindTransport(Binding binding) {
    binding.counters(
        "raftoral.transport.messages.sent",
        "Raft messages sent",
        "kind",
        TransportStats.messageKinds(),
        sample -> sample.transport().messagesSent());
    binding.counters(
        "raftoral.transport.messages.received",
        "Raft messages received",
        "kind",
        TransportStats.messageKinds(),
        sample -> sample.transport().messagesReceived());
    binding.counters(
        "raftoral.transport.messages.dropped",
        "Outgoing Raft messages dropped",
        "cause",
        TransportStats.dropCauses(),
        sample -> sample.transport().messagesDropped());
    binding.counters(
        "raftoral.transport.connections.refused",
        "Connections refused or dropped",
        "cause",
        TransportStats.connectionRefusals(),
        sample -> sample.transport().connectionsRefused());
    binding.counters(
        "raftoral.transport.requests.refused",
        "Requests rejected",
        "cause",
        TransportStats.requestRefusals(),
        sample -> sample.transport().requestsRefused());
    binding.counter(
        "raftoral.transport.requests.served",
        "Requests served",
        sample -> sample.transport().requestsServed());
    binding.liveGauge(
        "raftoral.transport.requests.outstanding",
        "Requests in flight",
        sample -> sample.transport().requestsOutstanding());
    binding.counter(
        "raftoral.transport.sent",
        "bytes",
        "Bytes sent",
        Tags.empty(),
        sample -> sample.transport().bytesSent());
    binding.counter(
        "raftoral.transport.received",
        "bytes",
        "Bytes received",
        Tags.empty(),
        sample -> sample.transport().bytesReceived());
    binding.counter(
        "raftoral.transport.frames.sent", "Frames sent", sample -> sample.transport().framesSent());
    binding.counter(
        "raftoral.transport.frames.received",
        "Frames received",
        sample -> sample.transport().framesReceived());
    binding.liveGauge(
        "raftoral.transport.queued",
        "bytes",
        "Size of messages queued for peers",
        Tags.empty(),
        sample -> sample.transport().queuedBytes());
    binding.liveGauge(
        "raftoral.transport.congested",
        "Peers with a congested connection",
        sample -> sample.transport().congestedPeers());
    String connections = "raftoral.transport.connections";
    binding.liveGauge(
        connections,
        "",
        "Open connections",
        Tags.of("kind", "to_peer"),
        sample -> sample.transport().outboundLinks());
    binding.liveGauge(
        connections,
        "",
        "Open connections",
        Tags.of("kind", "from_peer"),
        sample -> sample.transport().inboundPeers());
    binding.liveGauge(
        connections,
        "",
        "Open connections",
        Tags.of("kind", "client"),
        sample -> sample.transport().clients());
  }

  private static void bindEngine(Binding binding) {
    binding.gauge(
        "raftoral.standby.lag",
        "seconds",
        "Age of the oldest commit that a standby lacks; 0 on followers",
        Tags.empty(),
        Measurements::standbyLagSeconds);
    binding.liveGauge(
        "raftoral.engine.active",
        "1 if this node is the leader and is ready",
        sample -> sample.engine().active() ? 1 : 0);
    binding.liveGauge(
        "raftoral.owners.share",
        "Fraction of all slots that this node owns, from 0 to 1",
        sample -> sample.engine().share());
    binding.counter(
        "raftoral.owners.moves",
        "Slots received from other nodes",
        sample -> sample.engine().receivedSlots());
    binding.gauge(
        "raftoral.engine.runs.open",
        "Runs that have not ended",
        sample -> sample.engine().openRuns());
    binding.gauge(
        "raftoral.engine.runs.ended",
        "Ended runs that are retained",
        sample -> sample.engine().endedRuns());
    binding.liveGauge(
        "raftoral.engine.runs.blocked",
        "Runs that are blocked on this node",
        sample -> sample.engine().blockedRuns());
    binding.liveGauge(
        "raftoral.engine.runs.blocked.longest",
        "seconds",
        "Longest time a run has been blocked here",
        Tags.empty(),
        sample -> sample.engine().longestBlockedMs() / MS_PER_SECOND);
    binding.liveGauge(
        "raftoral.engine.runs.stuck",
        "Runs that loop or block in workflow code on this node",
        sample -> sample.engine().stuckRuns());
    binding.liveGauge(
        "raftoral.engine.runs.quarantined",
        "Runs that this node does not execute because they killed its process",
        sample -> sample.engine().quarantinedRuns());
    binding.liveGauge(
        "raftoral.replay.gated",
        "1 while the replay check keeps work away from this node",
        sample -> sample.build().gated() ? 1 : 0);
    binding.liveGauge(
        "raftoral.replay.regressions",
        "Runs that this build cannot replay although another member's can",
        sample -> sample.build().regressions());
    binding.liveGauge(
        "raftoral.replay.blocked",
        "Runs that the replay check could not replay, including regressions",
        sample -> sample.build().blockedRuns());
    binding.liveGauge(
        "raftoral.replay.unchecked",
        "Open runs that the replay check has not reached, or whose replay was inconclusive",
        sample ->
            sample.build().totalRuns()
                - sample.build().checkedRuns()
                + sample.build().inconclusiveRuns());
    binding.counter(
        "raftoral.engine.divergences",
        "Mismatches between workflow code and the journal on this node",
        sample -> sample.engine().divergences());
    binding.counter(
        "raftoral.engine.differences.tolerated",
        "Harmless differences from journal entries that another build wrote",
        sample -> sample.engine().toleratedDifferences());
    binding.register(
        "raftoral.engine.divergences.last",
        "seconds",
        "Time since the last divergence",
        Tags.empty(),
        NodeMeters::secondsSinceDivergence);
    binding.liveGauge(
        "raftoral.schedules.failing",
        "Schedules whose last two runs failed or whose queue does not exist, reported by the leader",
        sample -> sample.engine().failingSchedules());
    binding.liveGauge(
        "raftoral.schedules.skipping",
        "Schedules that have missed due times or are held up by a run, reported by the leader",
        sample -> sample.engine().skippingSchedules());
    binding.counter(
        "raftoral.schedules.skipped",
        "Due times that schedules skipped while this node was the leader",
        sample -> sample.engine().skippedDueTimes());
    binding.gauge(
        "raftoral.engine.runs.limit",
        "Open runs above which starts are rejected",
        sample -> sample.engine().maxOpenRuns());
    binding.liveGauge(
        "raftoral.engine.overloaded",
        "1 while starts are rejected because the node is overloaded",
        sample -> sample.engine().overloaded() ? 1 : 0);
    binding.counters(
        "raftoral.engine.starts.refused",
        "Rejected starts of this node's clients",
        "cause",
        Measurements.refusalCauses(),
        sample -> sample.refusedStarts());
    binding.liveGauge(
        "raftoral.engine.effects",
        "Side effects running on this node",
        sample -> sample.engine().effectsInFlight());
    binding.liveGauge(
        "raftoral.engine.effects.oldest",
        "seconds",
        "Age of the oldest running side effect",
        Tags.empty(),
        sample -> sample.engine().oldestEffectMs() / MS_PER_SECOND);
    binding.liveGauge(
        "raftoral.engine.effects.left",
        "Side effects still running after their timeout or cancellation",
        sample -> sample.engine().leftEffects());
  }

  private static void bindMemory(Binding binding) {
    binding.gauge(
        "raftoral.engine.memory.limit",
        "bytes",
        "Heap budget for runs",
        Tags.empty(),
        sample -> sample.engine().memory().budgetBytes());
    binding.liveGauge(
        "raftoral.engine.memory.used",
        "bytes",
        "Estimated heap use of runs",
        Tags.empty(),
        sample -> sample.engine().memory().usedBytes());
    binding.counter(
        "raftoral.engine.memory.evictions",
        "Runs and shadows evicted from memory",
        sample -> sample.engine().memory().evictions());
    String runs = "raftoral.engine.memory.runs";
    String what = "Awake runs by their state in this node's memory";
    binding.liveGauge(
        runs,
        "",
        what,
        Tags.of("state", "loaded"),
        sample -> sample.engine().memory().loadedRuns());
    binding.liveGauge(
        runs,
        "",
        what,
        Tags.of("state", "evicted_shadow"),
        sample -> sample.engine().memory().evictedShadows());
    binding.liveGauge(
        runs,
        "",
        what,
        Tags.of("state", "suspended"),
        sample -> sample.engine().memory().suspendedRuns());
    binding.liveGauge(
        runs,
        "",
        what,
        Tags.of("state", "queued"),
        sample -> sample.engine().memory().queuedRuns());
  }

  private static void bindQueue(Binding binding, String name) {
    Tags tags = Tags.of("queue", name);
    binding.gauge(
        "raftoral.queue.waiting",
        "",
        "Runs and side effects waiting in the queue",
        tags,
        sample -> queueValue(sample, name, QueueDescription::waiting));
    binding.gauge(
        "raftoral.queue.capacity",
        "",
        "Maximum number of waiting entries",
        tags,
        sample -> queueValue(sample, name, queue -> queue.limits().waiting()));
    binding.gauge(
        "raftoral.queue.running",
        "",
        "Runs and side effects that hold a permit of the queue",
        tags,
        sample -> queueValue(sample, name, QueueDescription::running));
    binding.counter(
        "raftoral.queue.begun",
        "",
        "Runs and side effects dispatched",
        tags,
        sample -> queueValue(sample, name, QueueDescription::begun));
    binding.gauge(
        "raftoral.queue.oldest",
        "seconds",
        "Age of the oldest waiting entry",
        tags,
        sample -> queueValue(sample, name, NodeMeters::oldestSeconds));
  }

  private static void bindFailingStep(Binding binding, LatencyTimers timers, Tags tags) {
    Function<Measurements, Stream<Group>> groups =
        sample ->
            sample.failingSteps().stream()
                .filter(group ->
                    timers
                        .effectTags(group.oldest().getType(), group.oldest().getEffect())
                        .equals(tags));
    binding.liveGauge(
        "raftoral.engine.steps.waiting",
        "",
        "Steps in the cluster that have used their attempts and wait for an operator",
        tags,
        sample -> groups.apply(sample).mapToDouble(Group::waiting).sum());
    binding.liveGauge(
        "raftoral.engine.steps.failing",
        "",
        "Steps in the cluster that are being retried or wait for an operator",
        tags,
        sample -> groups.apply(sample).mapToDouble(Group::count).sum());
    binding.liveGauge(
        "raftoral.engine.steps.failing.age",
        "seconds",
        "How long the oldest failing step has failed, except steps that poll with RetryLaterException",
        tags,
        sample ->
            groups
                .apply(sample)
                .mapToDouble(
                    group -> (System.currentTimeMillis() - group.errorSinceMs()) / MS_PER_SECOND)
                .reduce(0, Math::max));
  }

  private static void bindTask(Binding binding, String name) {
    Tags tags = Tags.of("task", name);
    binding.liveGauge(
        "raftoral.tasks.demand",
        "",
        "Tasks of this node that are waiting for a worker or running on one",
        tags,
        sample -> taskValue(sample, name, task -> task.waiting() + task.running()));
    binding.liveGauge(
        "raftoral.tasks.waiting",
        "",
        "Tasks of this node that are waiting for a worker",
        tags,
        sample -> taskValue(sample, name, TaskStatus.Demand::waiting));
    binding.liveGauge(
        "raftoral.tasks.workers",
        "",
        "Workers for the task that are connected to this node",
        tags,
        sample -> taskValue(sample, name, TaskStatus.Demand::workers));
    binding.liveGauge(
        "raftoral.tasks.oldest.age",
        "seconds",
        "Age of the oldest task that is waiting for a worker",
        tags,
        sample -> taskValue(sample, name, task -> task.oldestAge().toMillis() / MS_PER_SECOND));
    binding.counter(
        "raftoral.tasks.leases.expired",
        "",
        "Attempts that timed out because their worker sent no heartbeat",
        tags,
        sample -> sample.expiredLeases().getOrDefault(name, 0L));
  }

  private static double taskValue(
      Measurements sample, String name, ToDoubleFunction<TaskStatus.Demand> value) {
    return sample.tasks().tasks().stream()
        .filter(task -> task.name().equals(name))
        .mapToDouble(value)
        .sum();
  }

  /** Reads a value of a queue; returns 0 if the queue was deleted. */
  private static double queueValue(
      Measurements sample, String queue, ToDoubleFunction<QueueDescription> value) {
    QueueDescription found = sample.queues().get(queue);
    return found == null ? 0 : value.applyAsDouble(found);
  }

  private static double oldestSeconds(QueueDescription queue) {
    Instant oldest = queue.oldest();
    return oldest == null
        ? 0
        : Math.max(0, Duration.between(oldest, Instant.now()).toMillis() / MS_PER_SECOND);
  }
}
