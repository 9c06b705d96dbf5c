package io.raftoral.simulation.workload;

import static io.raftoral.simulation.workload.QueuedWork.EFFECT_QUEUE;
import static io.raftoral.simulation.workload.QueuedWork.QUEUE;

import io.raftoral.simulation.workload.RandomWorkflows.WorkloadContext;
import io.raftoral.simulation.world.SimRandom;
import io.raftoral.workflow.OverlapPolicy;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.internal.engine.state.queue.ConcurrencyKeyState;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.internal.wire.Request.ChangeQueue.Kind;
import io.raftoral.workflow.internal.wire.Schedule;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the queues of the {@code queues} profile busy until the cluster is healed. Then every
 * workflow must end and every permit must be released. {@link QueueObserver} and {@link
 * ServiceLoad} check the steps in between.
 *
 * <p>In half of the seeds, runs are queued: they sleep, start children and continue as new, a
 * schedule starts some, and an operator restarts and cancels them. In the other half, parallel side
 * effects are queued, with keys and priorities, so that every node has waiters when one fails. Some
 * of those start with a backlog that is longer than a key stores inline.
 */
final class MixedQueueClient implements QueueWorkload {
  private static final double THINK_NANOS = 40_000_000;
  private static final Duration SECOND = Duration.ofSeconds(1);

  /**
   * How long an unresponsive process retains its permits. This is the minimum, so that a dead
   * node's permits expire before the recovery deadline.
   */
  private static final Duration PERMIT_RETENTION = Duration.ofSeconds(QueueLimits.MIN_KEPT_SECONDS);

  /**
   * The {@link Program}s of queued runs. They cover short and long sleeps, continue-as-new, and
   * children that are still open when their parent ends, under each parent-close policy.
   */
  private static final List<String> PROGRAMS =
      List.of("l", "ml", "aaaaatl", "lT", "l~l", "~l~m", "*l;l", "l*m;*l;", "a*l;*l;l");

  /**
   * The number of recent workflows that an operator may restart or cancel. They include queued,
   * running and finished ones.
   */
  private static final int RECENT_WORKFLOWS = 12;

  private final SimRandom random;
  private final EffectLedger ledger;
  private final QueueObserver observer;
  private final QueueRequests requests;
  private final int targetOpenWorkflows;
  private final boolean queuesEffects;

  /** Whether side effects have keys and priorities. Without them, permits are cached for longer. */
  private final boolean usesKeys;

  private final boolean startsWithBacklog;
  private final QueueLimits runLimits;
  private final QueueLimits effectLimits;
  private final @Nullable Schedule schedule;
  private final List<String> ids = new ArrayList<>();
  private boolean created;
  private boolean healed;
  private boolean limitsLifted;

  /** Creates a client that keeps {@code targetOpenWorkflows} workflows open. */
  MixedQueueClient(WorkloadContext shared, int targetOpenWorkflows, QueueObserver observer) {
    this.random = shared.world().random("queue.mixed");
    this.ledger = shared.ledger();
    this.observer = observer;
    this.requests = new QueueRequests(shared, random, observer.model(QUEUE), true);
    this.targetOpenWorkflows = targetOpenWorkflows;
    this.queuesEffects = random.chance(0.5);
    this.usesKeys = random.chance(0.7);
    this.runLimits = queuesEffects ? QueueLimits.NONE : drawLimitsOfRuns(random);
    this.effectLimits = drawLimitsOfEffects(random, queuesEffects);
    this.schedule = queuesEffects ? null : drawSchedule(random);
    this.startsWithBacklog =
        queuesEffects
            && usesKeys
            && effectLimits.rate() == 0
            && effectLimits.waiting() == QueueLimits.DEFAULT_WAITING
            && shared.world().random("queue.backlog").chance(0.4);
  }

  private static QueueLimits drawLimitsOfRuns(SimRandom random) {
    return QueueLimits.atMost(random.pick(2, 3))
        .withRunningPerKey(1)
        .withWaiting(random.pick(2L, 3L, QueueLimits.DEFAULT_WAITING))
        .withLongSleep(random.pick(Duration.ZERO, SECOND, SECOND));
  }

  private static QueueLimits drawLimitsOfEffects(SimRandom random, boolean queuesEffects) {
    QueueLimits limits =
        QueueLimits.atMost(queuesEffects ? random.pick(2, 3, 4) : random.pick(1, 2, 2, 3))
            .withRunningPerKey(1)
            .withKeptFor(PERMIT_RETENTION);
    if (queuesEffects && random.chance(0.3)) {
      limits = limits.withRate(random.pick(7, 15), SECOND).withBurst(random.pick(1, 3));
    }
    return queuesEffects && random.chance(0.15) ? limits.withWaiting(6) : limits;
  }

  private static Schedule drawSchedule(SimRandom random) {
    OverlapPolicy overlap =
        random.chance(0.4) ? OverlapPolicy.ALLOW : ScheduleModel.randomPolicy(random);
    // No due time falls outside the catch-up window.
    long catchUpMs = Duration.ofHours(1).toMillis();
    return new Schedule(
            "qs",
            Program.TYPE,
            QueueRequests.json("l"),
            ScheduleTiming.every(SECOND),
            overlap,
            catchUpMs,
            Map.of(),
            0,
            Schedule.Progress.NONE)
        .withQueue(QueueEntry.in(QUEUE).withKey(random.pick("", "a")));
  }

  void start() {
    ledger.limits(effectLimits);
    requests.put(
        EFFECT_QUEUE,
        effectLimits,
        () ->
            requests.put(
                QUEUE,
                runLimits,
                () -> {
                  created = true;
                  if (startsWithBacklog) {
                    requests.change(EFFECT_QUEUE, Kind.PAUSE, this::buildBacklog);
                  } else {
                    createSchedule(this::next);
                  }
                }));
  }

  /** These runs fall asleep and wake at different times, which rewrites their waiters' records. */
  private void buildBacklog() {
    // Five waiters per run on one key, which has to refill its inline tickets twice.
    if (ids.size() == ConcurrencyKeyState.MAX_INLINE_TICKETS / 2) {
      requests.later(
          10 * THINK_NANOS,
          () -> step(() -> requests.change(EFFECT_QUEUE, Kind.RESUME, this::next)));
      return;
    }
    ids.add("qk" + (ids.size() + 1));
    requests.start(
        QueueRequests.startOf(ids.getLast(), "(l|l|l|l|l|m)", QueueEntry.in(QUEUE)),
        _ -> buildBacklog());
  }

  private void createSchedule(Runnable next) {
    if (schedule == null) {
      next.run();
    } else {
      requests.ask(new Request.CreateSchedule(schedule, "create"), next);
    }
  }

  private void next() {
    step(() -> {
      // Interfere less often with queued side effects, so that there is a backlog when a node
      // fails.
      if (random.chance(queuesEffects ? 0.015 : 0.06)) {
        interfere(
            queuesEffects ? EFFECT_QUEUE : QUEUE, random.pick(Kind.PAUSE, Kind.DRAIN, Kind.PURGE));
      } else {
        next();
      }
    });
  }

  private void interfere(String queue, Kind kind) {
    requests.change(
        queue, kind, () -> step(() -> step(() -> requests.change(queue, Kind.RESUME, this::next))));
  }

  private void step(Runnable next) {
    requests.later(
        THINK_NANOS,
        () -> {
          if (healed) {
            return;
          }
          if (!queuesEffects && !ids.isEmpty() && random.chance(0.15)) {
            String id =
                ids.get(ids.size() - 1 - random.nextInt(Math.min(RECENT_WORKFLOWS, ids.size())));
            String request = requests.nextId();
            requests.sendOnce(
                random.chance(0.7)
                    ? new Request.Restart(id, 0, 0, request)
                    : new Request.Cancel(id, request, "not needed", random.chance(0.5)));
          }
          if (observer.model(QUEUE).open() < targetOpenWorkflows) {
            enqueueWorkflow(next);
          } else {
            next.run();
          }
        });
  }

  private void enqueueWorkflow(Runnable next) {
    String id =
        (usesKeys ? random.pick("q", "q", "qk") : "q")
            + (ids.size() + 1)
            + (usesKeys ? random.pick("", "", QueuedWork.FIRST, QueuedWork.LAST) : "");
    QueueEntry entry =
        QueueEntry.in(QUEUE)
            .withKey(random.pick("", "", "a", "b"))
            .withPriority(
                random.pick(
                    QueueEntry.FIRST, QueueEntry.DEFAULT_PRIORITY, QueueEntry.DEFAULT_PRIORITY))
            .withDeduplicationKey(random.pick("", "", "", "x"));
    requests.start(
        QueueRequests.startOf(id, program(), entry),
        started -> {
          if (started != null) {
            ids.add(id);
          }
          next.run();
        });
  }

  private String program() {
    if (queuesEffects) {
      return "("
          + Program.drawBusy(random, 2, 5)
          + "|"
          + Program.drawBusy(random, 2, 5)
          + "|"
          + Program.drawBusy(random, 2, 5)
          + ")";
    }
    // Parents that hold permits while awaiting their children would soon deadlock the queue.
    return !runLimits.longSleep().isZero() && random.chance(0.1)
        ? "+l;l"
        : PROGRAMS.get(random.nextInt(PROGRAMS.size()));
  }

  @Override
  public void heal() {
    healed = true;
    requests.giveUp();
    if (created) {
      ledger.limits(QueueLimits.NONE);
      requests.put(
          EFFECT_QUEUE,
          QueueLimits.NONE.withKeptFor(PERMIT_RETENTION),
          () -> requests.put(QUEUE, QueueLimits.NONE.withRunningPerKey(1), this::deleteSchedule));
    }
  }

  private void deleteSchedule() {
    if (schedule == null) {
      resume();
    } else {
      Request.Command delete =
          new Request.ChangeSchedule(schedule.id(), Request.ChangeSchedule.Kind.DELETE, "delete");
      // Its creation may still be in flight.
      createSchedule(() -> requests.ask(delete, this::resume));
    }
  }

  /** Resumes the queues repeatedly, because a delayed pause may be applied after a resume. */
  private void resume() {
    limitsLifted = true;
    for (String queue : List.of(QUEUE, EFFECT_QUEUE)) {
      if (observer.model(queue).isPausedOrDraining()) {
        requests.change(queue, Kind.RESUME, this::resume);
        return;
      }
    }
    if (waitsFor() != null) {
      requests.later(QueueRequests.ATTEMPT_NANOS, this::resume);
    }
  }

  @Override
  public @Nullable String waitsFor() {
    if (!created
        || limitsLifted
            && observer.model(QUEUE).open() + observer.model(EFFECT_QUEUE).open() == 0) {
      return null;
    }
    return "the queues: of workflows "
        + observer.model(QUEUE)
        + "; of side effects "
        + observer.model(EFFECT_QUEUE);
  }
}
