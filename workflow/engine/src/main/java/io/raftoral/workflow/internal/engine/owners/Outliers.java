package io.raftoral.workflow.internal.engine.owners;

import io.raftoral.proto.v1.ClientProto.HealthReport;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Finds the nodes that are much worse than all other voters, as a pure function of the sequence of
 * {@link HealthReport}s. Comparing with peers means that overload, or an outage for all, blames no
 * node. A node that sends no report is neither a suspect nor healthy.
 */
final class Outliers {
  static final String DISK = "disk";
  static final String LATENCY = "latency";
  static final String EFFECTS = "effects";
  static final String REPLICATION = "replication";

  /** Shorter syncs and delays are never suspicious. */
  static final long MIN_SLOW_MS = 25;

  /** For how long a node must be cut off or stalled before it is reported. */
  static final long OUT_OF_DATE_MS = 5_000;

  private static final int PEER_FACTOR = 4;

  /** Early apply masks a sync of this length only until its limit or the next election. */
  private static final long HUNG_SYNC_MS = 1_000;

  /** A history outlasts a minute without reports, so that repeated long pauses add up. */
  private static final int MAX_MISSED_SAMPLES = 300;

  private final Map<Long, History> nodes = new TreeMap<>();

  /**
   * Why a node is suspected.
   *
   * @param ejectable whether setting the node aside would help
   */
  record Finding(String cause, String message, boolean ejectable) {}

  /** A condition that is raised if it held for five of the last ten seconds, and cleared at two. */
  private static final class Condition {
    private static final int SAMPLES = 50;
    private long samples;
    boolean raised;

    void add(boolean holds) {
      samples = (samples << 1 | (holds ? 1 : 0)) & ((1L << SAMPLES) - 1);
      raised = Long.bitCount(samples) >= SAMPLES / (raised ? 5 : 2);
    }
  }

  /** What is known about one process. */
  private static final class History {
    final Condition slowDisk = new Condition();
    final Condition unmaskedDisk = new Condition();
    final Condition slowResponses = new Condition();
    HealthReport report = HealthReport.getDefaultInstance();
    int missedSamples;

    /** The latest measured sync time, which an idle node keeps; negative if there is none. */
    long syncMs = -1;

    /** The delay on the node's best link, as its peers measure it; negative if none does. */
    long delayMs;

    // The latest values that stood out.
    long slowSyncMs;
    long slowDelayMs;
  }

  /** Adds one sample. Call this five times per second. */
  void add(Map<Long, HealthReport> reports, List<Long> voters) {
    nodes.values().removeIf(history -> ++history.missedSamples > MAX_MISSED_SAMPLES);
    reports.forEach((node, report) -> {
      History history = nodes.get(node);
      if (history == null || !history.report.getHolder().equals(report.getHolder())) {
        history = new History();
        nodes.put(node, history);
      }
      history.missedSamples = 0;
      history.report = report;
      history.syncMs = report.getSyncMs() > 0 ? report.getSyncMs() : history.syncMs;
      long[] delaysMs =
          reports.values().stream()
              .filter(peer -> peer.containsDelayMs(node))
              .mapToLong(peer -> peer.getDelayMsOrThrow(node))
              .sorted()
              .toArray();
      // A single link does not show which of its ends is slow.
      history.delayMs = delaysMs.length < 2 ? -1 : delaysMs[0];
    });
    reports.forEach((node, report) -> {
      History history = Objects.requireNonNull(nodes.get(node));
      boolean slowDisk =
          report.getWarm()
              && standsOut(report.getSyncMs(), worstOfOthers(node, voters, each -> each.syncMs));
      boolean slowResponses =
          report.getWarm()
              && standsOut(history.delayMs, worstOfOthers(node, voters, each -> each.delayMs));
      history.slowDisk.add(slowDisk);
      history.unmaskedDisk.add(
          slowDisk && (report.getApplyLagMs() > 0 || report.getSyncMs() > HUNG_SYNC_MS));
      history.slowResponses.add(slowResponses);
      history.slowSyncMs = slowDisk ? report.getSyncMs() : history.slowSyncMs;
      history.slowDelayMs = slowResponses ? history.delayMs : history.slowDelayMs;
    });
  }

  private @Nullable History reporting(long node) {
    History history = nodes.get(node);
    return history == null || history.missedSamples > 0 ? null : history;
  }

  private static boolean standsOut(long ms, long othersMs) {
    return othersMs >= 0 && ms > Math.max(MIN_SLOW_MS, PEER_FACTOR * othersMs);
  }

  private long worstOfOthers(long node, List<Long> voters, ToLongFunction<History> measure) {
    return voters.stream()
        .filter(voter -> voter != node)
        .map(this::reporting)
        .filter(Objects::nonNull)
        .mapToLong(measure)
        .max()
        .orElse(-1);
  }

  /** Returns why a node is suspected; null if it is not. */
  @Nullable Finding finding(long node) {
    History history = reporting(node);
    if (history == null) {
      return null;
    }
    HealthReport report = history.report;
    if (history.unmaskedDisk.raised) {
      return slowDisk(history);
    }
    if (history.slowResponses.raised) {
      return new Finding(
          LATENCY,
          "it responds at least "
              + roughly(history.slowDelayMs)
              + " ms later than usual, unlike its peers: check its network, CPU limit and GC pauses",
          true);
    }
    if (report.getWarm() && !report.getFailingEffect().isEmpty()) {
      return new Finding(
          EFFECTS,
          "side effect "
              + report.getFailingEffect()
              + " fails or hangs only on this node: check its access to the service that the effect calls",
          true);
    }
    // A node stalls before it notices that it has lost the leader.
    if (report.getCutOffMs() > 0
        && Math.max(report.getCutOffMs(), report.getStalledMs()) >= OUT_OF_DATE_MS) {
      return new Finding(
          REPLICATION,
          "it cannot reach the leader, although its peers can: check the network between them",
          false);
    }
    if (history.slowDisk.raised) {
      return slowDisk(history);
    }
    return report.getWarm() && report.getStalledMs() >= OUT_OF_DATE_MS
        ? new Finding(
            REPLICATION,
            "it has stopped applying the log, unlike its peers: check its disk and its apply thread",
            false)
        : null;
  }

  /** Rounds down to one significant digit, so that all nodes usually report the same message. */
  private static long roughly(long ms) {
    return ms < 10 ? ms : 10 * roughly(ms / 10);
  }

  private static Finding slowDisk(History history) {
    return new Finding(
        DISK,
        "its log syncs take "
            + roughly(history.slowSyncMs)
            + " ms or more, over four times as long as on its peers: check its disk",
        history.unmaskedDisk.raised);
  }

  /** Whether setting a node aside would help. */
  boolean isEjectable(long node) {
    Finding finding = finding(node);
    return finding != null && finding.ejectable;
  }

  /** Whether a node is known to be able to take more work. */
  boolean isHealthy(long node) {
    History history = reporting(node);
    return history != null
        && !history.report.getLeaving()
        && Math.max(history.report.getCutOffMs(), history.report.getStalledMs()) < OUT_OF_DATE_MS
        && !isEjectable(node);
  }

  /** Returns the longer of a node's sync time and response delay; 0 if it sends no report. */
  long timeMs(long node) {
    History history = reporting(node);
    return history == null ? 0 : Math.max(history.report.getSyncMs(), history.delayMs);
  }
}
