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
import io.raftoral.workflow.engine.HealthChecks;
import io.raftoral.workflow.node.Measured;
import io.raftoral.workflow.node.Measurements;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.SortedMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;

/**
 * Binds what a node counts to a registry: {@code new RaftoralMetrics(node).bindTo(registry)}. Every meter has the tags
 * {@code cluster} and {@code node}. The node is asked once for all meters that are read within a second, so that the
 * values of one scrape belong together.
 */
public final class RaftoralMetrics implements MeterBinder {
  private static final long MAX_AGE_NS = TimeUnit.SECONDS.toNanos(1) / 2;

  /** Quantiles speak of the last minute or two. */
  private static final long WINDOW_NS = TimeUnit.MINUTES.toNanos(1);

  private static final double MS_PER_SECOND = 1_000;

  private final Measured node;
  private Measurements last;
  private long lastNs;

  /** Whether the node answered then. */
  private boolean answers = true;

  /** How often code had done something else than was recorded, and when that was noticed last. */
  private long divergences;

  private long divergedNs;

  /** Quantiles are of what came after {@code old}, which was taken one to two windows ago. */
  private Measurements old;

  private Measurements newer;
  private long newerNs;

  /**
   * Metrics of one node.
   *
   * @throws IllegalArgumentException if the node is none of {@code Raftoral.node(...).start()}
   */
  public RaftoralMetrics(RaftoralNode node) {
    if (!(node instanceof Measured measured)) {
      throw new IllegalArgumentException("not a node that was started by Raftoral: " + node);
    }
    this.node = measured;
    this.last = measured.measurements();
    this.lastNs = System.nanoTime();
    this.newer = last;
    this.newerNs = lastNs;
    this.old = last;
    noticeDivergences();
  }

  private synchronized Measurements now() {
    long nowNs = System.nanoTime();
    if (nowNs - lastNs > MAX_AGE_NS) {
      last = node.measurements();
      answers = node.answers();
      lastNs = System.nanoTime();
      noticeDivergences();
      if (lastNs - newerNs > WINDOW_NS) {
        old = newer;
        newer = last;
        newerNs = lastNs;
      }
    }
    return last;
  }

  private void noticeDivergences() {
    if (last.engine().divergences() > divergences) {
      divergences = last.engine().divergences();
      divergedNs = lastNs;
    }
  }

  /** In seconds; not a number if there was none. */
  private synchronized double sinceDivergence() {
    Measurements now = now();
    return now.engine().divergences() == 0 ? Double.NaN : (lastNs - divergedNs) / 1e9;
  }

  /** What a node does now, if it does anything: one that has failed or hangs would otherwise lead for ever. */
  private synchronized double current(ToDoubleFunction<Measurements> value) {
    Measurements now = now();
    return answers ? value.applyAsDouble(now) : 0;
  }

  /** An upper bound, in seconds; not a number if there was nothing in the window. */
  private synchronized double quantile(double part, Function<Measurements, LogStats.Histogram> micros) {
    LogStats.Histogram recent = micros.apply(now()).since(micros.apply(old));
    return recent.total() == 0 ? Double.NaN : recent.quantile(part) / 1e6;
  }

  @Override
  public void bindTo(MeterRegistry registry) {
    Binding binding = new Binding(registry, Tags.of("cluster", last.cluster(), "node", last.node()));
    raft(binding);
    log(binding);
    disk(binding);
    clock(binding);
    certificate(binding);
    transport(binding);
    engine(binding);
    memory(binding);
    last.healthChecks().forEach(check -> healthCheck(binding, check));
    Timers timers = new Timers(registry, binding.common, queue -> queue(binding, queue));
    node.latencies().tell(registry, timers);
    last.queues().keySet().forEach(timers::queueSeen);
  }

  /** Registers meters with the tags that all have. */
  private final class Binding {
    private final MeterRegistry registry;
    private final Tags common;

    Binding(MeterRegistry registry, Tags common) {
      this.registry = registry;
      this.common = common;
    }

    /** A registry keeps the first meter of a name, which would go on measuring a node that was closed and opened again. */
    private Tags free(String name, Tags tags) {
      Tags all = common.and(tags);
      var _ = registry.removeByPreFilterId(new Meter.Id(name, all, null, null, Meter.Type.OTHER));
      return all;
    }

    private void register(
        String name, String unit, String description, Tags tags, ToDoubleFunction<RaftoralMetrics> value) {
      var _ =
          Gauge.builder(name, RaftoralMetrics.this, value)
              .baseUnit(unit.isEmpty() ? null : unit)
              .description(description)
              .tags(free(name, tags))
              .strongReference(true)
              .register(registry);
    }

    /** What a node has: also true of one that does not run any more. */
    void gauge(String name, String unit, String description, Tags tags, ToDoubleFunction<Measurements> value) {
      register(name, unit, description, tags, metrics -> value.applyAsDouble(metrics.now()));
    }

    void gauge(String name, String description, ToDoubleFunction<Measurements> value) {
      gauge(name, "", description, Tags.empty(), value);
    }

    /** What a node does: 0 if it does not run, or does not answer. */
    void current(String name, String unit, String description, Tags tags, ToDoubleFunction<Measurements> value) {
      register(name, unit, description, tags, metrics -> metrics.current(value));
    }

    void current(String name, String description, ToDoubleFunction<Measurements> value) {
      current(name, "", description, Tags.empty(), value);
    }

    void counter(String name, String unit, String description, Tags tags, ToDoubleFunction<Measurements> value) {
      var _ =
          FunctionCounter.builder(name, RaftoralMetrics.this, metrics -> value.applyAsDouble(metrics.now()))
              .baseUnit(unit.isEmpty() ? null : unit)
              .description(description)
              .tags(free(name, tags))
              .register(registry);
    }

    void counter(String name, String description, ToDoubleFunction<Measurements> value) {
      counter(name, "", description, Tags.empty(), value);
    }

    void quantiles(String name, String description, Function<Measurements, LogStats.Histogram> micros) {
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

  /** A member is counted as heard of anew in each election timeout, so for a moment none is; but only one that is lost is probed. */
  private static boolean isSilent(Status.Peer member) {
    return !member.recentlyActive() && member.replication() == Status.Replication.PROBE;
  }

  private static void raft(Binding to) {
    to.gauge("raftoral.raft.term", "Current term", now -> now.raft().term());
    for (RoleName role : RoleName.values()) {
      to.current(
          "raftoral.raft.role",
          "",
          "1 for the role that this node has",
          Tags.of("role", role.name().toLowerCase(Locale.ROOT)),
          now -> now.raft().role() == role ? 1 : 0);
    }
    to.current(
        "raftoral.raft.members.silent", "Members that this leader has not heard of lately; 0 unless this node leads",
        now -> now.raft().peers().stream().filter(RaftoralMetrics::isSilent).count());
    to.current("raftoral.raft.leader.id", "Id of the leader that this node knows, 0 if none", now -> now.raft().leader());
    to.counter(
        "raftoral.raft.leader.changes", "Leaders that followed another one", now -> now.leaderChanges());
    to.quantiles(
        "raftoral.raft.proposal",
        "How long commands took lately from proposal to being applied, within a factor of two; unless this node leads, none",
        now -> now.proposalMicros());
    to.gauge("raftoral.raft.commit.index", "Index of the newest committed entry", now -> now.raft().commit());
    to.gauge("raftoral.raft.last.index", "Index of the newest entry of the log", now -> now.raft().lastIndex());
    to.gauge("raftoral.raft.first.index", "Index of the oldest entry of the log", now -> now.raft().firstIndex());
    to.gauge("raftoral.raft.applied.index", "Index of the newest applied entry", now -> now.engine().appliedIndex());
    to.gauge(
        "raftoral.raft.apply.lag",
        "Committed entries that are not applied",
        now -> Math.max(0, now.raft().commit() - now.engine().appliedIndex()));
    to.gauge(
        "raftoral.raft.commit.lag",
        "Entries that are not committed",
        now -> Math.max(0, now.raft().lastIndex() - now.raft().commit()));
    to.current(
        "raftoral.raft.uncommitted",
        "bytes",
        "Proposals of this leader that are not applied",
        Tags.empty(),
        now -> now.raft().uncommittedBytes());
    to.current(
        "raftoral.raft.inflight",
        "bytes",
        "Entries sent to followers and not answered yet; 0 unless this node leads",
        Tags.empty(),
        now -> now.raft().peers().stream().mapToLong(peer -> peer.inFlightBytes()).sum());
    to.current(
        "raftoral.raft.snapshots.sending",
        "Followers that are being sent a snapshot",
        now -> now.raft().peers().stream().filter(peer -> peer.pendingSnapshot() > 0).count());
    to.counter(
        "raftoral.raft.snapshots.installed",
        "States received from a leader and installed",
        now -> now.snapshotsInstalled());
    to.counter("raftoral.raft.commands", "Commands that this leader appended", now -> now.driver().commands());
    to.counter("raftoral.raft.entries", "Entries that this leader appended them in", now -> now.driver().entries());
    to.counter("raftoral.raft.proposals.refused", "Commands that were refused", now -> now.driver().refusedProposals());
    to.counter(
        "raftoral.raft.messages.dropped", "Messages of peers not taken", now -> now.driver().droppedMessages());
    to.counter(
        "raftoral.raft.messages.rejected", "Malformed messages of peers", now -> now.raft().rejectedMessages());
  }

  private static void log(Binding to) {
    to.counter("raftoral.log.calls", "Writes asked for", now -> now.log().calls());
    to.counter("raftoral.log.batches", "Batches written; each holds what was waiting", now -> now.log().batches());
    to.counter("raftoral.log.syncs", "Batches synced", now -> now.log().syncs());
    to.counter("raftoral.log.entries", "Entries written", now -> now.log().entries());
    to.counter("raftoral.log.written", "bytes", "Size of all batches", Tags.empty(), now -> now.log().bytes());
    to.current("raftoral.log.waiting", "Writes that wait", now -> now.log().waiting());
    to.quantiles(
        "raftoral.log.sync", "How long syncs took lately, within a factor of two", now -> now.log().syncMicros());
    to.gauge("raftoral.log.size", "bytes", "The log on disk", Tags.empty(), Measurements::logBytes);
    to.gauge("raftoral.state.size", "bytes", "The state on disk and in memory", Tags.empty(), Measurements::stateBytes);
    to.gauge(
        "raftoral.state.durable.index", "Index up to which the state is durable", now -> now.engine().durableIndex());
  }

  private static void disk(Binding to) {
    to.gauge(
        "raftoral.disk.free", "bytes", "Room on the disk of this node's data", Tags.empty(),
        now -> now.condition().freeDiskBytes() < 0 ? Double.NaN : now.condition().freeDiskBytes());
    to.gauge("raftoral.disk.low", "1 if that is too little to lead", now -> now.condition().diskLow() ? 1 : 0);
  }

  private static void clock(Binding to) {
    to.gauge("raftoral.warnings", "Things to see to, as raftoral cluster status names them", Measurements::warnings);
    to.current(
        "raftoral.clock.offset", "seconds", "How far this node's clock is ahead of the median of the voters'", Tags.empty(),
        Measurements::clockOffSeconds);
    to.gauge(
        "raftoral.clock.ahead", "seconds", "How far the time of workflows is ahead of real time", Tags.empty(),
        Measurements::timeAheadSeconds);
  }

  private static void healthCheck(Binding to, HealthChecks.CheckResult check) {
    to.gauge(
        "raftoral.health.problem", "", "1 while the node has a problem of this kind",
        Tags.of("kind", check.kind(), "severity", check.severity().name().toLowerCase(Locale.ROOT)),
        now -> now.healthChecks().stream().anyMatch(result -> result.kind().equals(check.kind()) && result.message() != null) ? 1 : 0);
  }

  private static void certificate(Binding to) {
    to.gauge(
        "raftoral.certificate.left", "seconds", "How long this node's certificate is valid", Tags.empty(),
        Measurements::certificateSeconds);
  }

  private static void transport(Binding to) {
    to.counters(
        "raftoral.transport.messages.sent", "Raft messages sent", "kind", TransportStats.messageKinds(),
        now -> now.transport().messagesSent());
    to.counters(
        "raftoral.transport.messages.received", "Raft messages received", "kind", TransportStats.messageKinds(),
        now -> now.transport().messagesReceived());
    to.counters(
        "raftoral.transport.messages.dropped", "Raft messages not sent", "cause", TransportStats.dropCauses(),
        now -> now.transport().messagesDropped());
    to.counters(
        "raftoral.transport.connections.refused", "Connections refused or cut", "cause",
        TransportStats.connectionRefusals(), now -> now.transport().connectionsRefused());
    to.counters(
        "raftoral.transport.requests.refused", "Requests not served", "cause", TransportStats.requestRefusals(),
        now -> now.transport().requestsRefused());
    to.counter("raftoral.transport.requests.served", "Requests answered", now -> now.transport().requestsServed());
    to.current("raftoral.transport.requests.outstanding", "Unanswered", now -> now.transport().requestsOutstanding());
    to.counter("raftoral.transport.sent", "bytes", "Frames", Tags.empty(), now -> now.transport().bytesSent());
    to.counter("raftoral.transport.received", "bytes", "Frames", Tags.empty(), now -> now.transport().bytesReceived());
    to.counter("raftoral.transport.frames.sent", "Frames sent", now -> now.transport().framesSent());
    to.counter("raftoral.transport.frames.received", "Frames received", now -> now.transport().framesReceived());
    to.current(
        "raftoral.transport.queued", "bytes", "Messages that wait", Tags.empty(), now -> now.transport().queuedBytes());
    to.current("raftoral.transport.congested", "Peers that take too little", now -> now.transport().congestedPeers());
    String connections = "raftoral.transport.connections";
    to.current(connections, "", "Open", Tags.of("kind", "to_peer"), now -> now.transport().outboundLinks());
    to.current(connections, "", "Open", Tags.of("kind", "from_peer"), now -> now.transport().inboundPeers());
    to.current(connections, "", "Open", Tags.of("kind", "client"), now -> now.transport().clients());
  }

  private static void engine(Binding to) {
    to.current("raftoral.engine.active", "1 if this node leads, and is ready for that", now -> now.engine().active() ? 1 : 0);
    to.current("raftoral.owners.share", "For which part of the workflows this node acts, from 0 to 1", now -> now.engine().share());
    to.counter("raftoral.owners.moves", "Slots of workflows that this node has got from others", now -> now.engine().receivedSlots());
    to.gauge("raftoral.engine.runs.open", "Runs that have not ended", now -> now.engine().openRuns());
    to.gauge("raftoral.engine.runs.ended", "Runs that have ended and are kept", now -> now.engine().endedRuns());
    to.current("raftoral.engine.runs.blocked", "Runs whose replica here cannot go on", now -> now.engine().blockedRuns());
    to.current(
        "raftoral.engine.runs.blocked.longest", "seconds", "How long the first of them has not gone on", Tags.empty(),
        now -> now.engine().longestBlockedMs() / MS_PER_SECOND);
    to.current(
        "raftoral.engine.runs.stuck", "Runs whose thread here does not come out of the workflow's code",
        now -> now.engine().stuckRuns());
    to.current(
        "raftoral.engine.runs.quarantined", "Runs that this node does not execute because they killed its process",
        now -> now.engine().quarantinedRuns());
    to.counter(
        "raftoral.engine.divergences", "Times that code did something else here than was recorded",
        now -> now.engine().divergences());
    to.register(
        "raftoral.engine.divergences.last", "seconds", "How long ago that was noticed last", Tags.empty(),
        RaftoralMetrics::sinceDivergence);
    to.current(
        "raftoral.schedules.failing", "Schedules whose last two runs failed or whose queue does not exist, reported by the leader", now -> now.engine().failingSchedules());
    to.gauge(
        "raftoral.engine.runs.limit", "Open runs past which starts are refused", now -> now.engine().maxOpenRuns());
    to.current(
        "raftoral.engine.overloaded",
        "1 if starts are refused so that running workflows go first",
        now -> now.engine().overloaded() ? 1 : 0);
    to.counters(
        "raftoral.engine.starts.refused", "Starts refused to whom asked this node", "cause", Measurements.refusals(),
        now -> now.refusedStarts());
    to.current("raftoral.engine.effects", "Side effects that run here", now -> now.engine().effectsInFlight());
    to.current(
        "raftoral.engine.effects.oldest", "seconds", "How long the oldest of them runs", Tags.empty(),
        now -> now.engine().oldestEffectMs() / MS_PER_SECOND);
    to.current(
        "raftoral.engine.effects.left", "Side effects that run on here though nobody waits for them",
        now -> now.engine().leftEffects());
  }

  private static void memory(Binding to) {
    to.gauge("raftoral.engine.memory.limit", "bytes", "Heap budget for runs", Tags.empty(), now -> now.engine().memory().budgetBytes());
    to.current("raftoral.engine.memory.used", "bytes", "Estimated heap use of runs", Tags.empty(), now -> now.engine().memory().usedBytes());
    to.counter("raftoral.engine.memory.evictions", "Runs and shadows evicted from memory", now -> now.engine().memory().evictions());
    String runs = "raftoral.engine.memory.runs";
    String what = "Awake runs by their state in this node's memory";
    to.current(runs, "", what, Tags.of("state", "loaded"), now -> now.engine().memory().loadedRuns());
    to.current(runs, "", what, Tags.of("state", "evicted_shadow"), now -> now.engine().memory().evictedShadows());
    to.current(runs, "", what, Tags.of("state", "suspended"), now -> now.engine().memory().suspendedRuns());
    to.current(runs, "", what, Tags.of("state", "queued"), now -> now.engine().memory().queuedRuns());
  }

  private static void queue(Binding to, String name) {
    Tags tags = Tags.of("queue", name);
    to.gauge(
        "raftoral.queue.waiting", "", "Runs and side effects that wait in a queue", tags, now -> of(now, name, QueueDescription::waiting));
    to.gauge("raftoral.queue.capacity", "", "How many may wait in a queue", tags, now -> of(now, name, queue -> queue.limits().waiting()));
    to.gauge(
        "raftoral.queue.running", "", "Runs and side effects that have a place of a queue", tags,
        now -> of(now, name, QueueDescription::running));
    to.counter("raftoral.queue.begun", "", "Runs and side effects that have begun", tags, now -> of(now, name, QueueDescription::begun));
    to.gauge(
        "raftoral.queue.oldest", "seconds", "How long the first of those that wait has waited", tags,
        now -> of(now, name, RaftoralMetrics::oldestSeconds));
  }

  /** 0 of a queue that was deleted. */
  private static double of(Measurements now, String queue, ToDoubleFunction<QueueDescription> value) {
    QueueDescription found = now.queues().get(queue);
    return found == null ? 0 : value.applyAsDouble(found);
  }

  private static double oldestSeconds(QueueDescription queue) {
    Instant oldest = queue.oldest();
    return oldest == null ? 0 : Math.max(0, Duration.between(oldest, Instant.now()).toMillis() / MS_PER_SECOND);
  }
}
