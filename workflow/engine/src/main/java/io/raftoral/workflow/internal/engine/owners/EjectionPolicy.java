package io.raftoral.workflow.internal.engine.owners;

import io.raftoral.proto.v1.ClientProto.Ejection;
import io.raftoral.proto.v1.ClientProto.Ejection.State;
import io.raftoral.proto.v1.ClientProto.HealthReport;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Decides which process is set aside, and when it returns. There is at most one.
 *
 * <p>The leader decides, and its {@link Ejection} spreads with the probes, so that it survives
 * elections without depending on a slow node's log. Every node keeps the timers, in case it becomes
 * the leader. An ejection is only a preference, so nodes may safely disagree for a moment. Uses no
 * clock; not thread-safe.
 */
final class EjectionPolicy {
  private static final long FIRST_RECOVERY_MS = 30_000;
  private static final long MAX_RECOVERY_MS = 30 * 60_000;

  /** An ejection within this time after the previous one ended is a relapse. */
  private static final long RELAPSE_MS = 60 * 60_000;

  /** For how long after an ejection slower peers are blamed on it. */
  private static final long TRIAL_MS = 60_000;

  /** Outlasts one failed probe of a peer. The ejected process is the last resort meanwhile. */
  private static final long NEEDED_MS = 2_000;

  private static final long HARM_MS = 3_000;
  private static final long PAUSE_AFTER_HARM_MS = 10 * 60_000;

  private final Outliers outliers;
  private Ejection current = Ejection.getDefaultInstance();
  private long changedMs;
  private long healthySinceMs;
  private long harmfulSinceMs;
  private long neededSinceMs;

  /** The cluster, as one node sees it. */
  record View(
      long nowMs,
      Map<Long, HealthReport> reports,
      List<Long> voters,
      Set<Long> drained,
      boolean enabled) {}

  EjectionPolicy(Outliers outliers) {
    this.outliers = outliers;
  }

  /**
   * Returns the newest decision. Call this after each sample.
   *
   * @param leaderTerm the term that this node leads, or {@link Ownership#NO_TERM}
   */
  Ejection update(View view, long leaderTerm) {
    adoptFromPeers(view);
    long node = current.getHolder().getNode();
    if (!hasRecovered(node)) {
      healthySinceMs = view.nowMs;
    }
    if (!hasSlownessMoved(view, node)) {
      harmfulSinceMs = view.nowMs;
    }
    if (canSpare(view, node)) {
      neededSinceMs = view.nowMs;
    }
    if (leaderTerm != Ownership.NO_TERM) {
      Ejection.Builder next =
          current.getState() == State.STATE_NONE ? chooseNode(view) : review(view, node);
      if (next != null) {
        adopt(next.setTerm(leaderTerm).setSequence(current.getSequence() + 1).build(), view.nowMs);
      }
    }
    return current;
  }

  private void adoptFromPeers(View view) {
    view.reports.values().forEach(report -> adopt(report.getEjection(), view.nowMs));
  }

  private void adopt(Ejection other, long nowMs) {
    if (other.getTerm() > current.getTerm()
        || other.getTerm() == current.getTerm() && other.getSequence() > current.getSequence()) {
      current = other;
      changedMs = nowMs;
      healthySinceMs = nowMs;
      harmfulSinceMs = nowMs;
      neededSinceMs = nowMs;
    }
  }

  private Ejection.@Nullable Builder chooseNode(View view) {
    if (!view.enabled
        || current.getPauseMs() > 0 && view.nowMs - changedMs < current.getPauseMs()) {
      return null;
    }
    for (HealthReport report : view.reports.values()) {
      long node = report.getHolder().getNode();
      if (outliers.isEjectable(node) && !view.drained.contains(node) && canSpare(view, node)) {
        return eject(view, report);
      }
    }
    return null;
  }

  private Ejection.Builder eject(View view, HealthReport report) {
    long node = report.getHolder().getNode();
    Outliers.Finding finding = Objects.requireNonNull(outliers.finding(node));
    boolean relapse =
        report.getHolder().equals(current.getHolder()) && view.nowMs - changedMs < RELAPSE_MS;
    return Ejection.newBuilder()
        .setState(State.STATE_ASIDE)
        .setHolder(report.getHolder())
        .setCause(finding.cause())
        .setMessage(finding.message())
        .setRecoveryMs(
            relapse ? Math.min(MAX_RECOVERY_MS, 2 * current.getRecoveryMs()) : FIRST_RECOVERY_MS)
        .setOthersMs(worstOfOthers(view, node));
  }

  private Ejection.@Nullable Builder review(View view, long node) {
    HealthReport report = view.reports.get(node);
    if (!view.enabled || view.drained.contains(node)) {
      return readmit("an operator has taken over", 0);
    }
    if (report != null && !report.getHolder().equals(current.getHolder())) {
      return readmit("it has restarted", 0);
    }
    if (view.nowMs - harmfulSinceMs >= HARM_MS && view.nowMs - changedMs < TRIAL_MS) {
      return readmit("the slowness has moved with its work", PAUSE_AFTER_HARM_MS);
    }
    if (view.nowMs - neededSinceMs >= NEEDED_MS) {
      return readmit("the other nodes are not a healthy majority", FIRST_RECOVERY_MS);
    }
    boolean onProbation = current.getState() == State.STATE_PROBATION;
    if (onProbation && report != null && outliers.isEjectable(node)) {
      return eject(view, report);
    }
    if (view.nowMs - healthySinceMs < current.getRecoveryMs()) {
      return null;
    }
    // Only work can show whether side effects succeed again.
    return !onProbation && current.getCause().equals(Outliers.EFFECTS)
        ? current.toBuilder().setState(State.STATE_PROBATION)
        : readmit(report == null ? "it is down" : "it has recovered", 0);
  }

  private Ejection.Builder readmit(String reason, long pauseMs) {
    return current.toBuilder().setState(State.STATE_NONE).setMessage(reason).setPauseMs(pauseMs);
  }

  /**
   * True for a node that is down too: it gets no work anyway, and must not keep others from being
   * set aside.
   */
  private boolean hasRecovered(long node) {
    return !outliers.isEjectable(node);
  }

  private boolean canSpare(View view, long node) {
    long healthy =
        view.voters.stream()
            .filter(voter ->
                voter != node && !view.drained.contains(voter) && outliers.isHealthy(voter))
            .count();
    return view.voters.size() > 2 && healthy > view.voters.size() / 2;
  }

  /** Whether the node was only slow because of its load, which now slows down another node. */
  private boolean hasSlownessMoved(View view, long node) {
    long othersMs = worstOfOthers(view, node);
    return !current.getCause().equals(Outliers.EFFECTS)
        && view.reports.containsKey(node)
        && othersMs > Math.max(Outliers.MIN_SLOW_MS, 2 * current.getOthersMs())
        && othersMs > outliers.timeMs(node);
  }

  private long worstOfOthers(View view, long node) {
    return view.voters.stream()
        .filter(voter -> voter != node)
        .mapToLong(outliers::timeMs)
        .max()
        .orElse(0);
  }
}
