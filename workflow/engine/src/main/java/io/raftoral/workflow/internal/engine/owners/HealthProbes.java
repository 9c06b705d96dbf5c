package io.raftoral.workflow.internal.engine.owners;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftoral.proto.v1.ClientProto.HealthReport;
import io.raftoral.raft.driver.Group;
import io.raftoral.raft.message.Message;
import io.raftoral.workflow.internal.engine.runtime.EngineRuntime;
import io.raftoral.workflow.internal.support.Futures;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Measures this node and the round trips to its peers, and exchanges the results with them as
 * {@link HealthReport}s. Probes bypass the log and the apply thread, so they work while either
 * hangs. Confined to the timer of {@link SlowNodes}, apart from the responses.
 */
final class HealthProbes {
  /** A new process is slow until its code is compiled, and it has caught up. */
  private static final long WARM_UP_MS = 60_000;

  private static final long REPORT_LIFETIME_MS = 3_000;
  private static final long RETRY_MS = 1_000;
  private static final long BASELINE_PERIOD_MS = TimeUnit.HOURS.toMillis(12);

  private final EngineRuntime timers;
  private final Group group;
  private final PeerChannel channel;
  private final Ownership ownership;
  private final long startMs;
  private final Map<Long, Link> links = new TreeMap<>();
  private final MovingMean syncMs = new MovingMean();

  /** The highest index that a peer had applied at {@link #targetSinceMs}. */
  private long targetIndex;

  private long targetSinceMs;
  private long appliedIndex;
  private long progressMs;
  private long connectedMs;

  /** The mean of about one second's samples. */
  private static final class MovingMean {
    private final long[] samples = new long[5];
    private int next;

    long add(long sample) {
      samples[next] = sample;
      next = (next + 1) % samples.length;
      return Math.ceilDiv(Arrays.stream(samples).sum(), samples.length);
    }
  }

  /** The probes of one peer, of which one is in flight at a time. */
  private final class Link {
    private final MovingMean delayMs = new MovingMean();

    @GuardedBy("this")
    private @Nullable HealthReport report;

    @GuardedBy("this")
    private boolean inFlight;

    @GuardedBy("this")
    private long sentMs = nowMs() - RETRY_MS;

    @GuardedBy("this")
    private long receivedMs;

    @GuardedBy("this")
    private long roundTripMs;

    // The shortest round trips of this period and the previous one, to one process.
    @GuardedBy("this")
    private long shortestMs;

    @GuardedBy("this")
    private long previousShortestMs;

    @GuardedBy("this")
    private long periodStartMs;

    @GuardedBy("this")
    private long generation = -1;

    synchronized boolean tryBeginProbe() {
      if (inFlight || report == null && nowMs() - sentMs < RETRY_MS) {
        return false;
      }
      inFlight = true;
      sentMs = nowMs();
      return true;
    }

    synchronized void onResponse(@Nullable HealthReport response) {
      inFlight = false;
      report = response;
      if (response == null) {
        return;
      }
      receivedMs = nowMs();
      roundTripMs = receivedMs - sentMs;
      // A restarted peer may be in another region.
      boolean restarted = generation != response.getHolder().getLife();
      if (restarted || receivedMs - periodStartMs > BASELINE_PERIOD_MS) {
        generation = response.getHolder().getLife();
        previousShortestMs = restarted ? roundTripMs : shortestMs;
        shortestMs = roundTripMs;
        periodStartMs = receivedMs;
      }
      shortestMs = Math.min(shortestMs, roundTripMs);
    }

    synchronized @Nullable HealthReport recentReport() {
      return nowMs() - receivedMs <= REPORT_LIFETIME_MS ? report : null;
    }

    /** Samples the part of the round trip that distance does not explain, and returns its mean. */
    synchronized long sampleDelayMs() {
      long latestMs = Math.max(roundTripMs, inFlight ? nowMs() - sentMs : 0);
      return delayMs.add(Math.max(0, latestMs - 2 * Math.min(shortestMs, previousShortestMs)));
    }
  }

  HealthProbes(EngineRuntime timers, Group group, PeerChannel channel, Ownership ownership) {
    this.timers = timers;
    this.group = group;
    this.channel = channel;
    this.ownership = ownership;
    startMs = nowMs();
  }

  /**
   * Probes the peers, and returns the recent reports by node, including a new one of this node.
   *
   * @param leader the leader that this node knows
   */
  Map<Long, HealthReport> exchange(List<Long> peers, long leader) {
    for (long former : List.copyOf(links.keySet())) {
      if (!peers.contains(former)) {
        links.remove(former);
        ownership.effectStats().onPeerReports(former, List.of());
      }
    }
    Map<Long, HealthReport> reports = new TreeMap<>();
    HealthReport.Builder own = HealthReport.newBuilder();
    for (long peer : peers) {
      Link link = links.computeIfAbsent(peer, _ -> new Link());
      HealthReport report = link.recentReport();
      if (report != null) {
        reports.put(peer, report);
        own.putDelayMs(peer, link.sampleDelayMs());
      }
      ownership
          .effectStats()
          .onPeerReports(peer, report == null ? List.of() : report.getEffectsList());
      if (link.tryBeginProbe()) {
        probe(peer, link);
      }
    }
    measureReplication(own.setLeader(leader), reports.values());
    own.setHolder(ownership.self().encode())
        .setWarm(nowMs() - startMs >= WARM_UP_MS)
        .setLeaving(ownership.lease().isLeaving())
        .setSyncMs(syncMs.add(Math.ceilDiv(group.logSyncNanos(), 1_000_000)))
        .addAllEffects(ownership.effectStats().reports())
        .setFailingEffect(Objects.toString(ownership.effectStats().failingOnlyHere(), ""));
    reports.put(ownership.self().node(), own.build());
    return reports;
  }

  private void probe(long peer, Link link) {
    try {
      Futures.whenDone(
          channel.send(peer, new Request.Probe(ownership.self())),
          answer ->
              link.onResponse(answer instanceof Answer.Probed probed ? probed.report() : null),
          _ -> link.onResponse(null));
    } catch (RuntimeException unknownAddress) {
      // The transport learns of a new member later than Raft does.
      link.onResponse(null);
    }
  }

  private void measureReplication(HealthReport.Builder own, Collection<HealthReport> peers) {
    long nowMs = nowMs();
    long applied = ownership.appliedIndex();
    if (applied >= targetIndex || applied > appliedIndex) {
      progressMs = nowMs;
    }
    if (applied >= targetIndex) {
      targetIndex = peers.stream().mapToLong(HealthReport::getAppliedIndex).max().orElse(0);
      targetSinceMs = nowMs;
    }
    if (own.getLeader() != Message.NOBODY || !anyHasLeader(peers)) {
      connectedMs = nowMs;
    }
    appliedIndex = applied;
    own.setAppliedIndex(applied)
        .setApplyLagMs(nowMs - targetSinceMs)
        .setStalledMs(nowMs - progressMs)
        .setCutOffMs(nowMs - connectedMs);
  }

  private static boolean anyHasLeader(Collection<HealthReport> peers) {
    return peers.stream().anyMatch(peer -> peer.getLeader() != Message.NOBODY);
  }

  long nowMs() {
    return TimeUnit.NANOSECONDS.toMillis(timers.nanoTime());
  }
}
