package io.raftoral.simulation.workload;

import io.raftoral.simulation.check.Invariant;
import io.raftoral.simulation.check.Invariant.Report;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * An independent model of when an unresponsive process loses its permits and queue positions, as
 * specified in {@code docs/schedules.md#queues}.
 *
 * <p>A permit is <i>late</i> if it was granted more than 100 ms after the process's last heartbeat.
 * Two seconds after the first late permit, the process loses its late permits and all queue
 * positions. It keeps the other permits until it has sent no heartbeat for 1.5 times the queue's
 * permit retention ({@code keptFor}).
 */
final class PermitHolderModel {
  private static final long LATE_THRESHOLD_MS = 100;
  private static final long LATE_PERMIT_TIMEOUT_MS = 2_000;

  /**
   * How late a leader may act on a deadline. It is longer than an isolated leader takes to step
   * down.
   */
  private static final long TOLERANCE_MS = 1_500;

  /**
   * The time of an event.
   *
   * @param groupMs the cluster time, which determines what is allowed
   * @param appliedMs the true time at which a node first applied it; no leader can react earlier
   */
  record Moment(long groupMs, long appliedMs) {}

  private final Report report;
  private final String name;

  /** The grant time of each request, by number; null while it waits. */
  private final Map<Long, @Nullable Moment> grantsByRequest = new LinkedHashMap<>();

  private Moment lastHeartbeat = new Moment(0, 0);

  PermitHolderModel(Report report, String name) {
    this.report = report;
    this.name = name;
  }

  /** Returns the number of permits that side effects may use, which excludes late ones. */
  long usable() {
    return grantsByRequest.values().stream().filter(this::mayBeInUse).count();
  }

  void onHeartbeat(Moment when) {
    if (when.groupMs() > lastHeartbeat.groupMs()) {
      lastHeartbeat = when;
    }
  }

  void onRequested(long number) {
    grantsByRequest.put(number, null);
  }

  void onGranted(long number, Moment when) {
    grantsByRequest.put(number, when);
  }

  /** Removes a request that was released, purged or moved to a suspended run. */
  void onReleased(long number) {
    grantsByRequest.remove(number);
  }

  /** Checks a revocation of permits and queue positions. */
  void onRevoked(List<Long> numbers, long nowMs, long keptForMs) {
    Moment firstLateGrant = firstLate();
    boolean latePermitExpired =
        firstLateGrant != null && nowMs - firstLateGrant.groupMs() >= LATE_PERMIT_TIMEOUT_MS;
    boolean unresponsive = nowMs - lastHeartbeat.groupMs() >= heartbeatTimeoutMs(keptForMs);
    for (long number : numbers) {
      if (!unresponsive && !latePermitExpired) {
        violated(
            "a process to lose nothing until two seconds after a late permit",
            number + " is lost at " + nowMs);
      } else if (!unresponsive && mayBeInUse(grantsByRequest.get(number))) {
        violated("a permit that may be in use to be kept", number + " is lost at " + nowMs);
      }
      grantsByRequest.remove(number);
    }
    if (latePermitExpired && !grantsByRequest.values().stream().allMatch(this::mayBeInUse)) {
      violated(
          "an unresponsive process to lose its late permits and queue positions",
          "it loses " + numbers + " at " + nowMs);
    }
  }

  /**
   * Checks that no revocation is overdue under a leader that has led since {@code leaderSinceMs}.
   * Valid only without clock faults and pauses.
   */
  void checkOverdue(long nowMs, long leaderSinceMs, long keptForMs) {
    Moment firstLateGrant = firstLate();
    long heartbeatTimeoutMs = heartbeatTimeoutMs(keptForMs);
    if (firstLateGrant != null
        && nowMs
            > Math.max(firstLateGrant.appliedMs(), leaderSinceMs)
                + LATE_PERMIT_TIMEOUT_MS
                + TOLERANCE_MS) {
      violated("a late permit to be free after two seconds", "it is still held at " + nowMs);
    } else if (!grantsByRequest.isEmpty()
        && nowMs
            > Math.max(
                    lastHeartbeat.appliedMs() + heartbeatTimeoutMs,
                    leaderSinceMs + heartbeatTimeoutMs / 2)
                + TOLERANCE_MS) {
      violated(
          "the permits of an unresponsive process to be free after " + heartbeatTimeoutMs + " ms",
          "they are still held at " + nowMs);
    }
  }

  private static long heartbeatTimeoutMs(long keptForMs) {
    return keptForMs * 3 / 2;
  }

  private boolean mayBeInUse(@Nullable Moment granted) {
    return granted != null && granted.groupMs() - lastHeartbeat.groupMs() <= LATE_THRESHOLD_MS;
  }

  private @Nullable Moment firstLate() {
    Moment first = null;
    for (Moment granted : grantsByRequest.values()) {
      if (granted != null
          && !mayBeInUse(granted)
          && (first == null || granted.groupMs() < first.groupMs())) {
        first = granted;
      }
    }
    return first;
  }

  private void violated(String expected, String actual) {
    report.violated(
        Invariant.QUEUES,
        0,
        expected,
        actual
            + "; "
            + name
            + " sent its last heartbeat at "
            + lastHeartbeat.groupMs()
            + " and has "
            + grantsByRequest);
  }
}
