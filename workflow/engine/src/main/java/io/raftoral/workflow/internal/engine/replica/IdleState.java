package io.raftoral.workflow.internal.engine.replica;

import io.raftoral.workflow.internal.base.RecordedRule;
import io.raftoral.workflow.internal.engine.limiter.EffectPermits;
import io.raftoral.workflow.internal.engine.runtime.ShortLock;
import io.raftoral.workflow.internal.engine.state.model.Epoch;
import io.raftoral.workflow.internal.engine.state.model.RunHead;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * The wait state of an idle run.
 *
 * @param nanos how long the run has been idle
 * @param untilMs when its first timer is due; {@code RunHead.NEVER} if it has none
 * @param revision the run's revision; if it changes, the run's threads have something to process
 * @param epoch the epoch under which this process owns the run
 * @param awaitedPermits the permits that its effects are waiting for
 */
public record IdleState(
    long nanos, long untilMs, long revision, Epoch epoch, List<Long> awaitedPermits) {
  /**
   * The maximum number of effects of a sleeping run that may wait for permits. Each grant wakes all
   * branches and rewrites the list of queue positions.
   */
  private static final int MAX_AWAITED_PERMITS = 100;

  /**
   * Sends the deferred permit requests of a waiting run, and returns its wait state.
   *
   * @return null unless all its threads are waiting and no timer is due too soon.
   */
  public static @Nullable IdleState prepareToSleep(
      RunHost host, RunServices services, long minSleepMs) {
    try (ShortLock _ = host.hold()) {
      // Only a replica can withdraw the report of a bug.
      if (host.residency().hasEvictedSteps() || host.requests().steps().hasBug()) {
        return null;
      }
      IdleWait evicted = host.residency().idleWait();
      if (evicted != null) {
        return idleState(host, services, minSleepMs, evicted, List.of());
      }
      Incarnation incarnation = host.incarnation();
      if (!host.isActive()
          || incarnation == null
          || host.isClosed()
          || !incarnation.allConfirmed()) {
        return null;
      }
      if (incarnation.branches().stream()
              .filter(branch -> branch.effects().awaitedPermit() != null)
              .count()
          > MAX_AWAITED_PERMITS) {
        return null;
      }
      List<Long> awaitedPermits = new ArrayList<>();
      for (Branch branch : incarnation.branches()) {
        if (!branch.isFinished()) {
          // Neither the task board nor the step limiter can wake a sleeping run.
          if (branch.idleUntilMs() == Branch.NOT_IDLE
              || branch.effects().awaitedWorker() != null
              || branch.effects().stepPermit() != null) {
            return null;
          }
          EffectPermits.PermitRequest permitRequest = branch.effects().awaitedPermit();
          if (permitRequest != null) {
            permitRequest.prepareToSuspend();
            OptionalLong requestNumber = permitRequest.pendingNumber();
            if (requestNumber.isEmpty()) {
              return null;
            }
            awaitedPermits.add(requestNumber.getAsLong());
          }
        }
      }
      IdleWait waiting = incarnation.idleWait(RunHead.NEVER);
      return idleState(host, services, minSleepMs, waiting, awaitedPermits);
    }
  }

  private static @Nullable IdleState idleState(
      RunHost host,
      RunServices services,
      long minSleepMs,
      IdleWait waiting,
      List<Long> awaitedPermits) {
    // Even in a stored run, a timeout does not limit a compensation that is retrying.
    boolean isUnlimited =
        waiting.retriesCleanup() || host.info().has(RecordedRule.UNLIMITED_CLEANUP);
    long untilMs =
        host.isTimedOut() && isUnlimited
            ? Math.min(waiting.untilMs(), host.cleanupWarningDueMs())
            : Math.min(waiting.untilMs(), host.deadlineMs());
    long idleNanos = services.runtime().nanoTime() - waiting.sinceNanos();
    return untilMs - services.clock().nowMs() < minSleepMs
        ? null
        : new IdleState(idleNanos, untilMs, host.revision(), host.activeEpoch(), awaitedPermits);
  }
}
