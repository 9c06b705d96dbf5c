package io.raftoral.simulation.workload;

import io.raftoral.simulation.check.Invariant;
import io.raftoral.simulation.check.Invariant.Report;
import io.raftoral.simulation.workload.EffectLedger.Call;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.QueueLimits;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Checks a queue's concurrency, per-key and rate limits as the called service observes them. The
 * service keeps working on a call whose caller has disconnected, but finishes within the queue's
 * permit retention.
 */
final class ServiceLoad {
  /** How long the service keeps working after its caller has disconnected. */
  private static final long WORK_AFTER_DISCONNECT_NANOS = 5_000_000_000L;

  /**
   * The tolerance of time comparisons. A queue grants a permit shortly before the call arrives, and
   * measures time in whole milliseconds.
   */
  private static final long MARGIN_NANOS = 100_000_000;

  private final Report report;

  /** The calls in progress, with their end times. */
  private final Map<Call, Long> untilNanos = new LinkedHashMap<>();

  /** The arrival times of calls while a rate limit applied. */
  private final List<Long> arrivedNanos = new ArrayList<>();

  private QueueLimits limits = QueueLimits.NONE;

  ServiceLoad(Report report) {
    this.report = report;
  }

  /** Sets the limits. After the first call, they may only be relaxed. */
  void limits(QueueLimits newLimits) {
    limits = newLimits;
  }

  void begins(Call call) {
    untilNanos.values().removeIf(until -> until <= call.beganNanos());
    untilNanos.put(call, call.beganNanos() + limits.keptFor().toNanos() - MARGIN_NANOS);
    if (limits.running() > 0 && untilNanos.size() > limits.running()) {
      report.violated(
          Invariant.QUEUES,
          call.node(),
          limits.running() + " effects at a time",
          "" + untilNanos.keySet());
    }
    if (limits.runningPerKey() > 0
        && QueuedWork.hasKeys(call.context().workflowId())
        && callsWithSameKey(call.context()) > limits.runningPerKey()) {
      report.violated(
          Invariant.QUEUES,
          call.node(),
          limits.runningPerKey() + " effects of a key at a time",
          "" + untilNanos.keySet());
    }
    if (limits.rate() > 0) {
      checkRate(call);
    }
  }

  private long callsWithSameKey(EffectContext effect) {
    return untilNanos.keySet().stream()
        .map(Call::context)
        .filter(other ->
            QueuedWork.hasKeys(other.workflowId()) && other.effect().equals(effect.effect()))
        .count();
  }

  /**
   * Checks the rate limit. It applies to permit grants, so the calls of all current permit holders
   * may arrive on top of it.
   */
  private void checkRate(Call call) {
    arrivedNanos.add(call.beganNanos());
    for (int first = 0; first < arrivedNanos.size(); first++) {
      int count = arrivedNanos.size() - first;
      long withinNanos = call.beganNanos() - arrivedNanos.get(first);
      if ((count - limits.burst() - limits.running()) * limits.period().toNanos()
          > limits.rate() * (withinNanos + MARGIN_NANOS)) {
        report.violated(
            Invariant.QUEUES,
            call.node(),
            "a service to see the rate of " + limits,
            count + " effects within " + withinNanos / 1_000_000 + " ms, the last " + call);
        return;
      }
    }
  }

  void ends(Call call) {
    untilNanos.remove(call);
  }

  /** The caller was interrupted, or has died. */
  void onDisconnect(Call call, long nowNanos) {
    untilNanos.computeIfPresent(
        call, (_, until) -> Math.min(until, nowNanos + WORK_AFTER_DISCONNECT_NANOS));
  }
}
