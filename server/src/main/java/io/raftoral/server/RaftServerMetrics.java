package io.raftoral.server;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.FunctionTimer;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.raftoral.storage.disk.DiskLogStore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;

/**
 * Publishes a server's metrics: {@code new RaftServerMetrics(server).bindTo(registry)}. Requires
 * {@code micrometer-core}. Every meter has the tags {@code cluster} and {@code node}, and replaces
 * the meter of an earlier server with the same tags.
 */
public final class RaftServerMetrics implements MeterBinder {
  private static final String PREFIX = "raftoral.server.";

  private final ServerProcess process;

  /** Creates the binder for {@code server}. */
  public RaftServerMetrics(RaftServer server) {
    process = server.process;
  }

  @Override
  public void bindTo(MeterRegistry registry) {
    Binding meters =
        new Binding(
            registry,
            Tags.of("cluster", process.settings.cluster(), "node", process.settings.name()));
    ServerReplica replica = process.replica;
    meters.gauge(
        "running",
        "1 until the server is closed, fails or is removed",
        () -> replica.status().running() ? 1 : 0);
    meters.gauge(
        "leader", "1 if this server is the leader", () -> replica.status().isLeader() ? 1 : 0);
    meters.gauge(
        "leader.known",
        "1 if this server knows a leader",
        () -> replica.status().leader().isPresent() ? 1 : 0);
    meters.gauge("term", "Current Raft term", () -> replica.role().term());
    meters.gauge(
        "applied.index",
        "Index of the last applied log entry",
        () -> replica.state.applied().index());
    meters.gauge(
        "snapshot.index",
        "Index of the last entry in the stored snapshot",
        replica.state::durableIndex);
    meters.gauge("snapshot.bytes", "Size of the stored snapshot", replica.state::snapshotBytes);
    meters.gauge(
        "log.bytes", "Size of the Raft log", () -> process.measureLog(DiskLogStore::sizeBytes));
    meters.gauge(
        "commands.pending",
        "Commands submitted here that have no result yet",
        replica.commands::size);
    meters.gauge("reads.pending", "Reads that have no result yet", replica.reads::size);
    meters.counter(
        "leader.changes",
        "New leaders that this server has seen",
        Tags.empty(),
        replica.leaderChanges);
    meters.requests("commands", replica.commands.counters);
    meters.requests("reads", replica.reads.counters);
    meters.gauge(
        "stalled",
        "1 while the state machine makes no progress",
        () -> replica.isStalled() ? 1 : 0);
    meters.gauge(
        "snapshot.stalled",
        "1 while the writing of a snapshot makes no progress",
        () -> replica.isSnapshotStalled() ? 1 : 0);
    meters.gauge(
        "client.sessions", "Open sessions of remote clients", replica.state::clientSessions);
    meters.gauge(
        "format", "Format of the replicated state", () -> replica.state.settings().format());
    meters.gauge(
        "request.ids.bytes", "Size of the request ID table", replica.state::requestIdBytes);
    meters.counter(
        "snapshots.failed",
        "Snapshots that could not be written",
        Tags.empty(),
        replica.snapshots.failures);
    meters.gauge(
        "snapshots.sending",
        "Followers that are catching up from a snapshot of this server",
        () -> process.transfers().followers().size());
    meters.gauge(
        "log.held.bytes",
        "Size of the log that is kept for followers that catch up from a snapshot",
        () -> process.transfers().heldLogBytes());
    FunctionCounter.builder(
            meters.replace("snapshots.abandoned", meters.common()),
            process,
            server -> server.transfers().abandoned())
        .description("Snapshot transfers that this server has abandoned")
        .tags(meters.common())
        .register(registry);
    process.memberObservers.add(() -> bindMembers(meters));
    bindMembers(meters);
  }

  private synchronized void bindMembers(Binding meters) {
    meters
        .registry()
        .find(PREFIX + "member.lag")
        .tags(meters.common())
        .meters()
        .forEach(meters.registry()::remove);
    meters
        .registry()
        .find(PREFIX + "member.last.contact.seconds")
        .tags(meters.common())
        .meters()
        .forEach(meters.registry()::remove);
    for (RaftMemberStatus member : process.replica.members()) {
      Binding tagged = new Binding(meters.registry(), meters.common().and("member", member.name()));
      tagged.gauge(
          "member.lag",
          "Committed log entries that the member is not known to have applied",
          () ->
              measure(
                  member.name(),
                  now -> now.lag().isPresent() ? (double) now.lag().getAsLong() : Double.NaN));
      tagged.gauge(
          "member.last.contact.seconds",
          "Time since the member last responded",
          () -> measure(member.name(), now -> now.sinceLastContact().toMillis() / 1e3));
    }
  }

  private double measure(String name, ToDoubleFunction<RaftMemberStatus> value) {
    return process.replica.members().stream()
        .filter(member -> member.name().equals(name))
        .mapToDouble(value)
        .findFirst()
        .orElse(Double.NaN);
  }

  private record Binding(MeterRegistry registry, Tags common) {
    void gauge(String name, String description, Supplier<Number> value) {
      Gauge.builder(replace(name, common), value)
          .description(description)
          .tags(common)
          .register(registry);
    }

    void counter(String name, String description, Tags extra, LongAdder count) {
      Tags tags = common.and(extra);
      FunctionCounter.builder(replace(name, tags), count, LongAdder::sum)
          .description(description)
          .tags(tags)
          .register(registry);
    }

    void requests(String name, RequestCounters counters) {
      FunctionTimer.builder(
              replace(name, common),
              counters,
              all -> all.succeeded.sum(),
              all -> all.succeededNanos.sum(),
              TimeUnit.NANOSECONDS)
          .description("Latency of successful " + name)
          .tags(common)
          .register(registry);
      counter(
          name + ".failed",
          "Failed " + name,
          Tags.of("outcome", "not_applied"),
          counters.notApplied);
      counter(name + ".failed", "Failed " + name, Tags.of("outcome", "unknown"), counters.unknown);
    }

    /**
     * Removes any existing meter with this name and these tags, and returns the full name. A
     * registry would otherwise keep the old meter, which measures the server instance from before a
     * restart.
     */
    private String replace(String name, Tags tags) {
      var ignored =
          registry.removeByPreFilterId(
              new Meter.Id(PREFIX + name, tags, null, null, Meter.Type.OTHER));
      return PREFIX + name;
    }
  }
}
