package io.raftoral.workflow.internal.engine.lifecycle;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftoral.proto.log.QueuedLog;
import io.raftoral.workflow.RunActivity;
import io.raftoral.workflow.internal.engine.cluster.EngineConfig;
import io.raftoral.workflow.internal.engine.replica.IdleState;
import io.raftoral.workflow.internal.engine.replica.LiveRun;
import io.raftoral.workflow.internal.engine.replica.RunHost;
import io.raftoral.workflow.internal.engine.replica.RunMemory;
import io.raftoral.workflow.internal.engine.replica.RunServices;
import io.raftoral.workflow.internal.engine.replica.SleepScheduler;
import io.raftoral.workflow.internal.engine.runtime.EngineRuntime;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.engine.state.model.RunHead;
import io.raftoral.workflow.internal.engine.state.store.DueIndex;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Puts long-waiting runs to sleep and wakes them in time. A sleeping run has no threads or memory
 * on any node; it is only an entry of an index in the store.
 *
 * <p>Both steps are commands. The run's owner proposes sleep, because its threads know what they
 * wait for, and the leader proposes the wakeup. Every replica therefore drops and recreates its
 * threads at the same log position, and a starting node learns from the store which runs need
 * threads. Any command that is applied to a sleeping run also wakes it.
 *
 * <p>An idle node does not poll. The owner examines threads some time after they start waiting, and
 * the leader reads the index when its earliest entry is due.
 */
public final class SleepingRuns implements SleepScheduler {
  /**
   * The maximum time by which a run is woken early, so that every replica has replayed it when its
   * timer is due.
   */
  static final long MAX_WAKE_AHEAD_MS = 1_000;

  /** The maximum number of runs woken per batch. */
  static final int WAKE_BATCH_SIZE = 2_000;

  /** The delay between scans of the index while it has due entries. */
  static final long RECHECK_MS = 200;

  /** The delay before a failed scan is retried. */
  private static final long RETRY_MS = 1_000;

  /**
   * The maximum number of runs put to sleep per batch, because busy runs compete with them for the
   * log and CPU.
   */
  static final int SLEEP_BATCH_SIZE = 200;

  /** The maximum number of branches whose activities are stored while their run sleeps. */
  static final int MAX_STORED_ACTIVITIES = 10;

  /**
   * The minimum delay between sweeps for idle runs, and the delay between the batches of one sweep.
   */
  private static final long MIN_SWEEP_MS = 20;

  private static final Logger LOG = QueuedLog.of(SleepingRuns.class);
  private static final long NANOS_PER_MS = 1_000_000;
  private final RunServices services;
  private final EngineConfig.Sleep settings;

  /**
   * How early a run is woken. This is less than the minimum sleep time, so that a woken run does
   * not go back to sleep at once.
   */
  private final long wakeAheadMs;

  private final Collection<RunHost> hosts;
  private final RunMemory memory;
  private final Hold hold;

  private final AtomicBoolean sweeping = new AtomicBoolean();
  private final AtomicBoolean checking = new AtomicBoolean();

  /** No sleeping run is due before this time. A run that goes to sleep can only lower it. */
  private volatile long earliestWakeMs = Long.MIN_VALUE;

  /** The timer of the next check; null if none is scheduled, or the check has begun. */
  @GuardedBy("this")
  private EngineRuntime.@Nullable Cancellable checkTimer;

  /** Identifies the latest timer. An earlier one may fire although it was cancelled. */
  @GuardedBy("this")
  private long timerGeneration;

  SleepingRuns(RunServices services, Collection<RunHost> hosts, RunMemory memory, Hold hold) {
    this.hold = hold;
    this.services = services;
    settings = services.config().sleep();
    wakeAheadMs = Math.min(MAX_WAKE_AHEAD_MS, settings.minSleepMs() / 2);
    this.hosts = hosts;
    this.memory = memory;
  }

  /**
   * Called when this node becomes the active leader, which is responsible for waking all sleeping
   * runs.
   */
  void activate() {
    earliestWakeMs = Long.MIN_VALUE;
    cancelCheck();
    scheduleCheck(0);
    scheduleSweep();
  }

  @Override
  public void scheduleSweep() {
    if (services.ownership().ownsAnyWorkflows() && sweeping.compareAndSet(false, true)) {
      services.runtime().schedulePoll(Math.max(MIN_SWEEP_MS, settings.idleMs()), this::sweep);
    }
  }

  private void sweep() {
    sweeping.set(false);
    sweep(hosts.iterator(), false);
  }

  /**
   * Processes one batch of a sweep.
   *
   * @param remaining the hosts that have not been examined yet
   * @param found whether an earlier batch found an idle run
   */
  private void sweep(Iterator<RunHost> remaining, boolean found) {
    if (!services.ownership().ownsAnyWorkflows()) {
      return;
    }
    long nowMs = services.clock().nowMs();
    boolean needsAnotherSweep = found;
    int sleepProposals = 0;
    while (remaining.hasNext() && sleepProposals < SLEEP_BATCH_SIZE) {
      RunHost host = remaining.next();
      IdleState idle = IdleState.prepareToSleep(host, services, settings.minSleepMs());
      if (idle == null) {
        continue;
      }
      needsAnotherSweep = true;
      if (idle.nanos() < settings.idleMs() * NANOS_PER_MS) {
        continue;
      }
      // Only a sleeping run keeps its queue positions through a failover.
      if (!idle.awaitedPermits().isEmpty() || !host.residency().tryKeepIdle()) {
        proposeSleep(host, idle, nowMs);
        sleepProposals++;
      } else if (host.info().origin().queued() != null) {
        services.runtime().runInBackground(() -> sleepIfThatReleasesPermit(host, idle, nowMs));
        sleepProposals++;
      }
    }
    if (remaining.hasNext()) {
      boolean foundSoFar = needsAnotherSweep;
      services.runtime().schedulePoll(MIN_SWEEP_MS, () -> sweep(remaining, foundSoFar));
    } else if (needsAnotherSweep) {
      scheduleSweep();
    }
  }

  /**
   * A run releases its queue permit only by sleeping, however costly its replay is. Reads the
   * store.
   */
  private void sleepIfThatReleasesPermit(RunHost host, IdleState idle, long nowMs) {
    long longSleepMs = services.reader().longSleepMs(host.info());
    long sinceMs =
        summarizeWaits(host).stream()
            .mapToLong(wait -> wait.since().toEpochMilli())
            .max()
            .orElse(nowMs);
    if (longSleepMs > 0 && idle.untilMs() - longSleepMs >= sinceMs) {
      proposeSleep(host, idle, nowMs);
    }
  }

  @Override
  public boolean tryProposeEarlySleep(RunHost host) {
    IdleState idle =
        IdleState.prepareToSleep(
            host, services, Math.min(settings.minSleepMs(), 2 * MAX_WAKE_AHEAD_MS));
    if (idle != null) {
      proposeSleep(host, idle, services.clock().nowMs());
    }
    return idle != null;
  }

  /**
   * Proposes that a run goes to sleep. If the proposal is refused, the next sweep finds the run
   * again.
   */
  private void proposeSleep(RunHost host, IdleState idle, long nowMs) {
    services.propose(
        new Command.Sleep(
            nowMs,
            host.info().run(),
            host.info().slot(),
            idle.epoch(),
            idle.revision(),
            idle.untilMs(),
            summarizeWaits(host),
            services.ownership().self(),
            idle.awaitedPermits()));
  }

  /** Called when a run has gone to sleep until {@code wakeMs}. */
  void onRunAsleep(long wakeMs) {
    if (lowerEarliestWake(wakeMs)) {
      // The scheduled check is for a later run.
      cancelCheck();
    }
    if (wakeMs != RunHead.NEVER && services.proposer().isLeader()) {
      scheduleCheck(0);
    }
  }

  private long delayMs() {
    long nowMs = services.clock().nowMs();
    long earliest = earliestWakeMs;
    return earliest <= nowMs
        ? 0
        : Math.clamp(earliest - nowMs - wakeAheadMs, 0, services.runtime().longestWaitMs());
  }

  private synchronized boolean lowerEarliestWake(long wakeMs) {
    boolean lower = wakeMs < earliestWakeMs;
    if (lower) {
      earliestWakeMs = wakeMs;
    }
    return lower;
  }

  /** Schedules a check for when the earliest run is due, unless one is scheduled or running. */
  private synchronized void scheduleCheck(long minDelayMs) {
    if (checking.compareAndSet(false, true)) {
      long generation = ++timerGeneration;
      checkTimer =
          services
              .runtime()
              .schedule(
                  Math.max(minDelayMs, delayMs()),
                  () -> {
                    if (claimTimer(generation)) {
                      check();
                    }
                  });
    }
  }

  private synchronized boolean claimTimer(long generation) {
    boolean current = generation == timerGeneration && checkTimer != null;
    if (current) {
      checkTimer = null;
    }
    return current;
  }

  /** Cancels the scheduled check. A check that has begun schedules the next one itself. */
  private synchronized void cancelCheck() {
    if (checkTimer != null) {
      checkTimer.cancel();
      checkTimer = null;
      checking.set(false);
    }
  }

  private void check() {
    if (!services.proposer().isLeader()) {
      stopChecking();
    } else if (earliestWakeMs > services.clock().nowMs() + wakeAheadMs) {
      checking.set(false);
      scheduleCheck(0);
    } else if (!memory.allowsWaking() || hold.coversAll()) {
      checking.set(false);
      scheduleCheck(RECHECK_MS);
    } else {
      services.runtime().runInBackground(this::wakeDue);
    }
  }

  private void stopChecking() {
    checking.set(false);
    // If this node has just become the leader, its activation has left the next check to this one.
    if (services.proposer().isLeader()) {
      scheduleCheck(0);
    }
  }

  /** Wakes the runs that are due. This reads the store, so it runs in the background. */
  private void wakeDue() {
    if (!services.proposer().isLeader()) {
      stopChecking();
      return;
    }
    try {
      proposeWakeups();
    } catch (RuntimeException failed) {
      // The scan has reset the earliest wake time, which is now unknown.
      lowerEarliestWake(Long.MIN_VALUE);
      checking.set(false);
      if (services.proposer().isLeader()) {
        LOG.warn(
            "node {} could not scan for sleeping runs that are due; it tries again in a second",
            services.config().node(),
            failed);
        scheduleCheck(RETRY_MS);
      }
    }
  }

  private void proposeWakeups() {
    long untilMs = services.clock().nowMs() + wakeAheadMs + 1;
    // Reset before reading, so that a run that goes to sleep concurrently can lower the wake time.
    earliestWakeMs = RunHead.NEVER;
    List<DueIndex.SleepingRun> due =
        services.reader().dueIndex().runsToWake(untilMs, memory.limitWaking(WAKE_BATCH_SIZE));
    for (DueIndex.SleepingRun run : due) {
      services
          .proposer()
          .propose(new Command.Wake(services.clock().nowMs(), run.run(), run.slot()));
    }
    boolean anyDue = !due.isEmpty();
    long next = anyDue ? Long.MIN_VALUE : services.reader().dueIndex().nextWakeMs();
    lowerEarliestWake(next);
    checking.set(false);
    if (services.proposer().isLeader() && earliestWakeMs != RunHead.NEVER) {
      scheduleCheck(anyDue ? RECHECK_MS : 0);
    }
  }

  @Override
  public List<RunActivity> summarizeWaits(RunHost host) {
    return new LiveRun(host, services, "").activities(MAX_STORED_ACTIVITIES);
  }
}
