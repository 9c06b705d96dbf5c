package io.raftoral.workflow.engine.lifecycle;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.workflow.RunActivity;
import io.raftoral.workflow.engine.cluster.EngineConfig;
import io.raftoral.workflow.engine.limiter.EffectPermits;
import io.raftoral.workflow.engine.replica.Branch;
import io.raftoral.workflow.engine.replica.Incarnation;
import io.raftoral.workflow.engine.replica.Residency;
import io.raftoral.workflow.engine.replica.RunHost;
import io.raftoral.workflow.engine.replica.RunMemory;
import io.raftoral.workflow.engine.replica.RunServices;
import io.raftoral.workflow.engine.runtime.ShortLock;
import io.raftoral.workflow.engine.state.model.Command;
import io.raftoral.workflow.engine.state.model.RunHead;
import io.raftoral.workflow.engine.state.store.DueIndex;
import io.raftoral.workflow.wire.Format;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Lets runs sleep that wait for long, and wakes them in time. A run that sleeps has no thread on any node and nothing
 * in memory; it is an entry of an index in the store.
 *
 * <p>Both steps are commands: a run is laid to sleep by the process that acts for it, whose threads know how they wait, and woken by
 * the leader. So every replica lets its thread go at the same place in the
 * log and has it back at the same place, and a node that starts knows from the store which runs need a thread.
 * Something that is applied to a sleeping run wakes it as well.
 *
 * <p>The active node looks only when there is something to see: at threads some time after they began to wait, at the
 * index when the first of its times has come.
 */
public final class SleepingRuns {
  /** How long before its time a run is woken at most, so that every replica has gone through its journal by then. */
  static final long MAX_WAKE_AHEAD_MS = 1_000;

  /** How many runs are woken at a time. */
  static final int WAKE_BATCH_SIZE = 2_000;

  /** How soon the index is looked at again while there is something due in it. */
  static final long RECHECK_MS = 200;

  /** How many runs are laid to sleep at a time: those that work share the log and the processor with them. */
  static final int SLEEP_BATCH_SIZE = 200;

  /** Of how many branches is kept what they wait for while their run sleeps. */
  public static final int MAX_STORED_ACTIVITIES = 10;

  /** How many effects of a run that sleeps may wait for places. Each that gets its own wakes all branches, and rewrites the list of turns. */
  private static final int MAX_AWAITED_PERMITS = 100;

  /** How soon idle threads are looked at again at the earliest, and the next part of many. */
  private static final long MIN_SWEEP_MS = 20;

  private static final Logger LOG = QueuedLog.of(SleepingRuns.class);
  private static final long NANOS_PER_MS = 1_000_000;
  private final RunServices services;
  private final EngineConfig.Sleep settings;

  /** Less than what makes a run sleep, or it would fall asleep again at once. */
  private final long wakeAheadMs;

  private final Collection<RunHost> hosts;
  private final RunMemory memory;

  private final AtomicBoolean sweeping = new AtomicBoolean();
  private final AtomicBoolean checking = new AtomicBoolean();

  /** No sleeping run is to be woken before this. Any number of runs may be added, so it only ever moves back. */
  private volatile long earliestWakeMs = Long.MIN_VALUE;

  SleepingRuns(RunServices services, Collection<RunHost> hosts, RunMemory memory) {
    this.services = services;
    settings = services.config().sleep();
    wakeAheadMs = Math.min(MAX_WAKE_AHEAD_MS, settings.minSleepMs() / 2);
    this.hosts = hosts;
    this.memory = memory;
  }

  /** This node became active: whatever sleeps is its business now. */
  void activate() {
    earliestWakeMs = Long.MIN_VALUE;
    scheduleCheck(0);
    scheduleSweep();
  }

  // ---------------------------------------------------------------------------------------------- to sleep

  /** A thread begins to wait. Any thread, with a run's lock held. */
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
   * One part of a sweep.
   *
   * @param remaining who was not looked at yet
   * @param found whether another one waits
   */
  private void sweep(Iterator<RunHost> remaining, boolean found) {
    if (!services.ownership().ownsAnyWorkflows()) {
      return;
    }
    long nowMs = services.clock().nowMs();
    boolean again = found;
    int resting = 0;
    while (remaining.hasNext() && resting < SLEEP_BATCH_SIZE) {
      RunHost host = remaining.next();
      IdleState idle = idleState(host, settings.minSleepMs());
      if (idle == null) {
        continue;
      }
      again = true;
      if (idle.nanos() >= settings.idleMs() * NANOS_PER_MS) {
        proposeSleep(host, idle, nowMs);
        resting++;
      }
    }
    if (remaining.hasNext()) {
      boolean foundSoFar = again;
      services.runtime().schedulePoll(MIN_SWEEP_MS, () -> sweep(remaining, foundSoFar));
    } else if (again) {
      scheduleSweep();
    }
  }

  /** Proposes that a run sleeps now, because memory is short. Returns false if it cannot sleep. */
  public boolean tryProposeEarlySleep(RunHost host) {
    IdleState idle = idleState(host, Math.min(settings.minSleepMs(), 2 * MAX_WAKE_AHEAD_MS));
    if (idle != null) {
      proposeSleep(host, idle, services.clock().nowMs());
    }
    return idle != null;
  }

  /** If the proposal is refused, the next look finds the run as it was. */
  private void proposeSleep(RunHost host, IdleState idle, long nowMs) {
    services.propose(
        new Command.Sleep(
            nowMs, host.info().run(), host.info().slot(), idle.epoch(), idle.revision(), idle.untilMs(), activities(host),
            services.ownership().self(), idle.awaitedPermits()));
  }

  /**
   * How a run waits.
   *
   * @param nanos for how long already
   * @param untilMs for which time; {@code RunHead.NEVER} if for none
   * @param revision of the run: if it changes, its threads have something to look at
   * @param epoch on whose behalf this process acts for it
   * @param awaitedPermits for which its effects wait
   */
  private record IdleState(long nanos, long untilMs, long revision, long epoch, List<Long> awaitedPermits) {}

  /** How all threads of a run wait; null if they do not, or not for long enough. */
  private @Nullable IdleState idleState(RunHost host, long minSleepMs) {
    try (ShortLock _ = host.hold()) {
      Residency.Suspension suspension = host.residency().suspension();
      if (suspension != null) {
        long wakeMs = Math.min(suspension.untilMs(), host.info().origin().deadlineMs());
        return idleState(host, minSleepMs, services.runtime().nanoTime() - suspension.sinceNanos(), wakeMs, List.of());
      }
      Incarnation incarnation = host.incarnation();
      if (!host.isActive() || incarnation == null || host.isClosed() || !incarnation.allConfirmed()) {
        return null;
      }
      long nowNanos = services.runtime().nanoTime();
      long untilMs = host.info().origin().deadlineMs();
      long idleNanos = Long.MAX_VALUE;
      if (incarnation.branches().stream().filter(branch -> branch.effects().awaitedPermit() != null).count() > MAX_AWAITED_PERMITS) {
        return null;
      }
      List<Long> awaitedPermits = new ArrayList<>();
      for (Branch branch : incarnation.branches()) {
        if (!branch.isFinished()) {
          if (branch.idleUntilMs() == Branch.NOT_IDLE) {
            return null;
          }
          EffectPermits.PermitRequest awaited = branch.effects().awaitedPermit();
          if (awaited != null && !awaited.prepareToSuspend(awaitedPermits)) {
            return null;
          }
          untilMs = Math.min(untilMs, branch.idleUntilMs());
          idleNanos = Math.min(idleNanos, nowNanos - branch.lastProgressNanos());
        }
      }
      return idleState(host, minSleepMs, idleNanos, untilMs, awaitedPermits);
    }
  }

  private @Nullable IdleState idleState(RunHost host, long minSleepMs, long idleNanos, long untilMs, List<Long> awaitedPermits) {
    return untilMs - services.clock().nowMs() < minSleepMs ? null : new IdleState(idleNanos, untilMs, host.revision(), host.activeEpoch(), awaitedPermits);
  }

  /** What a run waits for: that could not be told once its threads are gone. Release 0.1.0 would not keep it. */
  private List<RunActivity> activities(RunHost host) {
    if (services.capabilities().format() == Format.FIRST) {
      return List.of();
    }
    try (ShortLock _ = host.hold()) {
      return host.residency().suspension() != null ? host.residency().activities() : new LiveRun(host, services, "").activities(MAX_STORED_ACTIVITIES);
    }
  }

  // ---------------------------------------------------------------------------------------------- to wake

  /** A run sleeps from now on. */
  void onRunAsleep(long wakeMs) {
    if (wakeMs < earliestWakeMs) {
      earliestWakeMs = wakeMs;
    }
    if (wakeMs != RunHead.NEVER && services.proposer().isLeader()) {
      scheduleCheck(delayMs());
    }
  }

  private long delayMs() {
    long nowMs = services.clock().nowMs();
    long earliest = earliestWakeMs;
    return earliest <= nowMs ? 0 : Math.clamp(earliest - nowMs - wakeAheadMs, 0, services.runtime().longestWaitMs());
  }

  private void scheduleCheck(long delayMs) {
    if (checking.compareAndSet(false, true)) {
      services.runtime().schedule(delayMs, this::check);
    }
  }

  private void check() {
    if (!services.proposer().isLeader()) {
      checking.set(false);
    } else if (earliestWakeMs > services.clock().nowMs() + wakeAheadMs) {
      checking.set(false);
      scheduleCheck(delayMs());
    } else if (!memory.allowsWaking()) {
      checking.set(false);
      scheduleCheck(RECHECK_MS);
    } else {
      services.runtime().runInBackground(this::wakeDue);
    }
  }

  /** Reads the store, so it runs in the background. */
  private void wakeDue() {
    if (!services.proposer().isLeader()) {
      checking.set(false);
      return;
    }
    try {
      proposeWakeups();
    } catch (RuntimeException failed) {
      checking.set(false);
      if (services.proposer().isLeader()) {
        // The next write to the store fails too, and stops the node.
        LOG.warn("node {} could not look for sleeping runs", services.config().node(), failed);
      }
    }
  }

  private void proposeWakeups() {
    long untilMs = services.clock().nowMs() + wakeAheadMs + 1;
    // Set before reading: a run that is laid to sleep meanwhile moves it back.
    earliestWakeMs = RunHead.NEVER;
    List<DueIndex.SleepingRun> due = services.reader().dueIndex().runsToWake(untilMs, memory.limitWaking(WAKE_BATCH_SIZE));
    for (DueIndex.SleepingRun run : due) {
      services.proposer().propose(new Command.Wake(services.clock().nowMs(), run.run(), run.slot()));
    }
    boolean more = !due.isEmpty();
    long next = more ? Long.MIN_VALUE : services.reader().dueIndex().nextWakeMs();
    if (next < earliestWakeMs) {
      earliestWakeMs = next;
    }
    checking.set(false);
    if (services.proposer().isLeader() && earliestWakeMs != RunHead.NEVER) {
      scheduleCheck(more ? RECHECK_MS : delayMs());
    }
  }
}
