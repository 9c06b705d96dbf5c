package io.raftoral.workflow.engine.lifecycle;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.workflow.RunActivity;
import io.raftoral.workflow.engine.cluster.EngineConfig;
import io.raftoral.workflow.engine.limiter.Places;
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
  static final int MAX_WAKING = 2_000;

  /** How soon the index is looked at again while there is something due in it. */
  static final long AGAIN_MS = 200;

  /** How many runs are laid to sleep at a time: those that work share the log and the processor with them. */
  static final int MAX_RESTING = 200;

  /** Of how many branches is kept what they wait for while their run sleeps. */
  public static final int MAX_KEPT = 10;

  /** How many effects of a run that sleeps may wait for places. Each that gets its own wakes all branches, and rewrites the list of turns. */
  private static final int MAX_TURNS = 100;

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
  private volatile long earliestMs = Long.MIN_VALUE;

  SleepingRuns(RunServices services, Collection<RunHost> hosts, RunMemory memory) {
    this.services = services;
    settings = services.config().sleep();
    wakeAheadMs = Math.min(MAX_WAKE_AHEAD_MS, settings.minSleepMs() / 2);
    this.hosts = hosts;
    this.memory = memory;
  }

  /** This node became active: whatever sleeps is its business now. */
  void activate() {
    earliestMs = Long.MIN_VALUE;
    scheduleCheck(0);
    waits();
  }

  // ---------------------------------------------------------------------------------------------- to sleep

  /** A thread begins to wait. Any thread, with a run's lock held. */
  public void waits() {
    if (services.ownership().acts() && sweeping.compareAndSet(false, true)) {
      services.runtime().pulse(Math.max(MIN_SWEEP_MS, settings.idleMs()), this::sweep);
    }
  }

  private void sweep() {
    sweeping.set(false);
    sweep(hosts.iterator(), false);
  }

  /**
   * One part of a sweep.
   *
   * @param left who was not looked at yet
   * @param found whether another one waits
   */
  private void sweep(Iterator<RunHost> left, boolean found) {
    if (!services.ownership().acts()) {
      return;
    }
    long nowMs = services.clock().nowMs();
    boolean again = found;
    int resting = 0;
    while (left.hasNext() && resting < MAX_RESTING) {
      RunHost host = left.next();
      Idle idle = idle(host, settings.minSleepMs());
      if (idle == null) {
        continue;
      }
      again = true;
      if (idle.nanos() >= settings.idleMs() * NANOS_PER_MS) {
        propose(host, idle, nowMs);
        resting++;
      }
    }
    if (left.hasNext()) {
      boolean foundSoFar = again;
      services.runtime().pulse(MIN_SWEEP_MS, () -> sweep(left, foundSoFar));
    } else if (again) {
      waits();
    }
  }

  /** Proposes that a run sleeps now, because memory is short. Returns false if it cannot sleep. */
  public boolean proposeEarly(RunHost host) {
    Idle idle = idle(host, Math.min(settings.minSleepMs(), 2 * MAX_WAKE_AHEAD_MS));
    if (idle != null) {
      propose(host, idle, services.clock().nowMs());
    }
    return idle != null;
  }

  /** If the proposal is refused, the next look finds the run as it was. */
  private void propose(RunHost host, Idle idle, long nowMs) {
    services.propose(
        new Command.Rest(
            nowMs, host.info().run(), host.info().slot(), idle.epoch(), idle.revision(), idle.untilMs(), activities(host),
            services.ownership().self(), idle.places()));
  }

  /**
   * How a run waits.
   *
   * @param nanos for how long already
   * @param untilMs for which time; {@code RunHead.NEVER} if for none
   * @param revision of the run: if it changes, its threads have something to look at
   * @param epoch on whose behalf this process acts for it
   * @param places for which its effects wait
   */
  private record Idle(long nanos, long untilMs, long revision, long epoch, List<Long> places) {}

  /** How all threads of a run wait; null if they do not, or not for long enough. */
  private @Nullable Idle idle(RunHost host, long minSleepMs) {
    try (ShortLock _ = host.hold()) {
      Residency.Suspension suspension = host.residency().suspension();
      if (suspension != null) {
        long wakeMs = Math.min(suspension.untilMs(), host.info().origin().deadlineMs());
        return idle(host, minSleepMs, services.runtime().nanoTime() - suspension.sinceNanos(), wakeMs, List.of());
      }
      Incarnation incarnation = host.incarnation();
      if (!host.isActive() || incarnation == null || host.isOver() || !incarnation.allConfirmed()) {
        return null;
      }
      long nowNanos = services.runtime().nanoTime();
      long untilMs = host.info().origin().deadlineMs();
      long idleNanos = Long.MAX_VALUE;
      if (incarnation.branches().stream().filter(branch -> branch.effects().awaited() != null).count() > MAX_TURNS) {
        return null;
      }
      List<Long> places = new ArrayList<>();
      for (Branch branch : incarnation.branches()) {
        if (!branch.isFinished()) {
          if (branch.idleUntilMs() == Branch.NOT_IDLE) {
            return null;
          }
          Places.Asked awaited = branch.effects().awaited();
          if (awaited != null && !awaited.isToCome(places)) {
            return null;
          }
          untilMs = Math.min(untilMs, branch.idleUntilMs());
          idleNanos = Math.min(idleNanos, nowNanos - branch.movedNanos());
        }
      }
      return idle(host, minSleepMs, idleNanos, untilMs, places);
    }
  }

  private @Nullable Idle idle(RunHost host, long minSleepMs, long idleNanos, long untilMs, List<Long> places) {
    return untilMs - services.clock().nowMs() < minSleepMs ? null : new Idle(idleNanos, untilMs, host.revision(), host.activeEpoch(), places);
  }

  /** What a run waits for: that could not be told once its threads are gone. Release 0.1.0 would not keep it. */
  private List<RunActivity> activities(RunHost host) {
    if (services.capabilities().format() == Format.FIRST) {
      return List.of();
    }
    try (ShortLock _ = host.hold()) {
      return host.residency().suspension() != null ? host.residency().activities() : new LiveRun(host, services, "").activities(MAX_KEPT);
    }
  }

  // ---------------------------------------------------------------------------------------------- to wake

  /** A run sleeps from now on. */
  void rested(long wakeMs) {
    if (wakeMs < earliestMs) {
      earliestMs = wakeMs;
    }
    if (wakeMs != RunHead.NEVER && services.proposer().leads()) {
      scheduleCheck(delayMs());
    }
  }

  private long delayMs() {
    long nowMs = services.clock().nowMs();
    long earliest = earliestMs;
    return earliest <= nowMs ? 0 : Math.clamp(earliest - nowMs - wakeAheadMs, 0, services.runtime().longestWaitMs());
  }

  private void scheduleCheck(long delayMs) {
    if (checking.compareAndSet(false, true)) {
      services.runtime().schedule(delayMs, this::check);
    }
  }

  private void check() {
    if (!services.proposer().leads()) {
      checking.set(false);
    } else if (earliestMs > services.clock().nowMs() + wakeAheadMs) {
      checking.set(false);
      scheduleCheck(delayMs());
    } else if (!memory.allowsWaking()) {
      checking.set(false);
      scheduleCheck(AGAIN_MS);
    } else {
      services.runtime().background(this::wakeDue);
    }
  }

  /** Reads the store, so it runs in the background. */
  private void wakeDue() {
    if (!services.proposer().leads()) {
      checking.set(false);
      return;
    }
    try {
      wake();
    } catch (RuntimeException failed) {
      checking.set(false);
      if (services.proposer().leads()) {
        // The next write to the store fails too, and stops the node.
        LOG.warn("node {} could not look for sleeping runs", services.config().node(), failed);
      }
    }
  }

  private void wake() {
    long untilMs = services.clock().nowMs() + wakeAheadMs + 1;
    // Set before reading: a run that is laid to sleep meanwhile moves it back.
    earliestMs = RunHead.NEVER;
    List<DueIndex.Sleeping> due = services.reader().dueIndex().asleep(untilMs, memory.limitWaking(MAX_WAKING));
    for (DueIndex.Sleeping run : due) {
      services.proposer().propose(new Command.Wake(services.clock().nowMs(), run.run(), run.slot()));
    }
    boolean more = !due.isEmpty();
    long next = more ? Long.MIN_VALUE : services.reader().dueIndex().nextWakeMs();
    if (next < earliestMs) {
      earliestMs = next;
    }
    checking.set(false);
    if (services.proposer().leads() && earliestMs != RunHead.NEVER) {
      scheduleCheck(more ? AGAIN_MS : delayMs());
    }
  }
}
