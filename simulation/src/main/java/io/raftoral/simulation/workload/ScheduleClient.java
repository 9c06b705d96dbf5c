package io.raftoral.simulation.workload;

import io.raftoral.simulation.check.Invariant;
import io.raftoral.simulation.check.Marks;
import io.raftoral.simulation.check.Marks.Mark;
import io.raftoral.simulation.workflow.WorkflowCluster;
import io.raftoral.simulation.workload.RandomWorkflows.WorkloadContext;
import io.raftoral.simulation.world.SimRandom;
import io.raftoral.simulation.world.World;
import io.raftoral.workflow.OverlapPolicy;
import io.raftoral.workflow.RunSummary;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.internal.engine.WorkflowEngine;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.internal.wire.Request.ChangeSchedule;
import io.raftoral.workflow.internal.wire.Request.ChangeSchedule.Kind;
import io.raftoral.workflow.internal.wire.Schedule;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * An operator who creates a schedule, and pauses, resumes, triggers and backfills it. After
 * healing, it lets the schedule run for a few periods and deletes it. {@link ScheduleCheck} then
 * validates its runs.
 */
final class ScheduleClient {
  private static final long ATTEMPT_NANOS = 500_000_000L;
  private static final double RETRY_NANOS = 40_000_000;
  private static final double THINK_NANOS = 5_000_000_000.0;

  /** Long enough for elections that the faults have caused to end. */
  private static final long SETTLING_NANOS = 5_000_000_000L;

  private static final int WATCHED_PERIODS = 4;
  private static final int MAX_STEPS = 4;

  /** Receives the runs of a deleted schedule. */
  interface Runs {
    void found(String id, String program, OverlapPolicy overlap);
  }

  private final World world;
  private final WorkflowCluster cluster;
  private final Marks marks;
  private final FinishedRunLedger finishedRuns;
  private final ScheduleModel scheduleModel;
  private final Runs runs;
  private final SimRandom random;
  private final Schedule schedule;
  private final String program;
  private final long periodMs;
  private final SortedSet<Long> manualDueTimes = new TreeSet<>();
  private int attempt;
  private int requests;
  private boolean begun;
  private boolean healed;
  private boolean verified;
  private long createdMs;
  private long watchedFromMs;
  private long watchedToMs;
  private long deletionIndex;

  ScheduleClient(WorkloadContext shared, int number, Runs runs) {
    this.world = shared.world();
    this.cluster = shared.cluster();
    this.marks = shared.marks();
    this.finishedRuns = shared.finishedRuns();
    this.scheduleModel = shared.scheduleModel();
    this.runs = runs;
    this.random = world.random("schedule." + number);
    this.program = Program.drawPlain(random, 5);
    this.periodMs = random.pick(1_000L, 1_500L, 4_000L);
    this.schedule =
        new Schedule(
            "s" + number,
            Program.TYPE,
            ("\"" + program + "\"").getBytes(StandardCharsets.UTF_8),
            ScheduleTiming.every(Duration.ofMillis(periodMs)),
            ScheduleModel.randomPolicy(random),
            random.pick(5_000L, 15_000L),
            Map.of(),
            0,
            Schedule.Progress.NONE);
  }

  void start(long withinNanos) {
    world.later(
        random.between(0, withinNanos),
        () -> {
          if (!healed) {
            begun = true;
            create(() -> scheduleNextStep(MAX_STEPS));
          }
        });
  }

  /** Abandons the current operation, and starts the final observation period. */
  void heal() {
    healed = true;
    attempt++;
    if (begun && !verified) {
      world.later(SETTLING_NANOS, () -> create(this::pauseAndWatch));
    }
  }

  /** Describes the unfinished work, or returns null. */
  @Nullable String waitsFor() {
    return begun && !verified
        ? "schedule " + schedule.id() + " and what it has started; program " + program
        : null;
  }

  /**
   * Retries a request on random nodes until it succeeds, and passes that node's engine to {@code
   * done}.
   */
  private void sendWithRetries(
      Function<WorkflowEngine, CompletableFuture<Answer>> request, Consumer<WorkflowEngine> done) {
    int thisAttempt = ++attempt;
    world.later(
        ATTEMPT_NANOS,
        () -> {
          if (thisAttempt == attempt) {
            sendWithRetries(request, done);
          }
        });
    cluster.onAnyNode(
        random,
        engine -> {
          var _ =
              request
                  .apply(engine)
                  .whenComplete((response, refused) -> {
                    if (thisAttempt == attempt) {
                      attempt++;
                      if (refused == null) {
                        done.accept(engine);
                      } else {
                        marks.hit(Mark.COMMAND_REFUSED);
                        int next = attempt;
                        later(
                            (long) RETRY_NANOS,
                            () -> {
                              if (next == attempt) {
                                sendWithRetries(request, done);
                              }
                            });
                      }
                    }
                  });
        });
  }

  private void later(long nanos, Runnable action) {
    world.later(random.exponential((double) nanos), action);
  }

  /** Creates the schedule, unless it exists. */
  private void create(Runnable next) {
    sendWithRetries(
        engine -> engine.requests().execute(new Request.CreateSchedule(schedule, "create")),
        engine -> {
          createdMs = storedSchedule(engine).createdMs();
          next.run();
        });
  }

  private Schedule storedSchedule(WorkflowEngine engine) {
    Schedule stored = engine.views().schedule(schedule.id());
    if (stored == null) {
      throw new IllegalStateException(
          "schedule " + schedule.id() + " is missing although it was not deleted");
    }
    return stored;
  }

  private void change(Kind kind, long fromMs, long toMs, Consumer<WorkflowEngine> done) {
    ChangeSchedule change =
        new ChangeSchedule(schedule.id(), kind, fromMs, toMs, "r" + ++requests, "");
    sendWithRetries(engine -> engine.requests().execute(change), done);
  }

  private void scheduleNextStep(int stepsLeft) {
    later(
        (long) THINK_NANOS,
        () -> {
          if (!healed && stepsLeft > 0) {
            step(() -> scheduleNextStep(stepsLeft - 1));
          }
        });
  }

  private void step(Runnable next) {
    switch (random.nextInt(3)) {
      case 0 -> {
        // Choose a time that is not a multiple of any period, so that it differs from all due
        // times.
        long triggerTimeMs = createdMs / 1_000 * 1_000 + 1 + requests;
        manualDueTimes.add(triggerTimeMs);
        change(Kind.TRIGGER, triggerTimeMs, 0, engine -> next.run());
      }
      case 1 -> {
        long last = createdMs / periodMs * periodMs;
        for (int i = 0; i < 3; i++) {
          manualDueTimes.add(last - i * periodMs);
        }
        change(Kind.BACKFILL, last - 2 * periodMs, last + 1, engine -> next.run());
      }
      default ->
          change(
              Kind.PAUSE,
              0,
              0,
              paused ->
                  later(
                      2 * periodMs * 1_000_000,
                      () -> {
                        if (!healed) {
                          change(Kind.RESUME, 0, 0, engine -> next.run());
                        }
                      }));
    }
  }

  /**
   * Checks that no due time is processed during a pause, and then resumes and observes the
   * schedule.
   */
  private void pauseAndWatch() {
    change(
        Kind.PAUSE,
        0,
        0,
        paused -> {
          long processedAtPause = processedDueTimes(storedSchedule(paused));
          world.later(
              2 * periodMs * 1_000_000,
              () -> {
                cluster.onEachNode((node, engine) -> {
                  Schedule currentSchedule = engine.views().schedule(schedule.id());
                  if (currentSchedule != null
                      && currentSchedule.progress().paused()
                      && processedDueTimes(currentSchedule) > processedAtPause) {
                    cluster.violated(
                        Invariant.I9_JOURNAL,
                        node,
                        "a paused schedule to process no due time",
                        "" + currentSchedule.progress());
                  }
                });
                change(
                    Kind.RESUME,
                    0,
                    0,
                    engine -> {
                      watchedFromMs = storedSchedule(engine).progress().nextMs();
                      world.later(WATCHED_PERIODS * periodMs * 1_000_000, this::delete);
                    });
              });
        });
  }

  /** Returns how many due times were started, skipped or buffered. */
  private static long processedDueTimes(Schedule currentSchedule) {
    return currentSchedule.progress().started()
        + currentSchedule.progress().skipped()
        + currentSchedule.progress().waiting().size();
  }

  private void delete() {
    ChangeSchedule change = new ChangeSchedule(schedule.id(), Kind.DELETE, "delete");
    sendWithRetries(
        engine -> {
          Schedule currentSchedule = engine.views().schedule(schedule.id());
          watchedToMs =
              currentSchedule == null
                  ? watchedToMs
                  : Math.max(watchedToMs, currentSchedule.progress().nextMs());
          return engine.requests().execute(change);
        },
        engine -> {
          deletionIndex = engine.status().appliedIndex();
          poll();
        });
  }

  /** Polls until all of the schedule's runs have ended, and checks them. */
  private void poll() {
    int node = 1 + random.nextInt(cluster.nodes());
    cluster.onNode(
        node,
        engine -> {
          // The client may learn of the deletion before the model does.
          boolean deleted = scheduleModel.of(schedule.id()).deletedMs() != ScheduleModel.NEVER;
          if (!verified && deleted && engine.status().appliedIndex() >= deletionIndex) {
            List<RunSummary> started = startedRuns(engine);
            if (started.stream().allMatch(run -> run.status().ended())) {
              verify(node, started);
            }
          }
        });
    world.later(
        ATTEMPT_NANOS,
        () -> {
          if (!verified) {
            poll();
          }
        });
  }

  /** Returns all runs of the schedule, including deleted ones. An ID may have had several. */
  private List<RunSummary> startedRuns(WorkflowEngine engine) {
    String prefix = schedule.id() + "@";
    Map<Long, RunSummary> started = new TreeMap<>();
    for (RunSummary run : EngineAudit.list(engine, null)) {
      if (run.workflowId().startsWith(prefix)) {
        started.put(run.run(), run);
      }
    }
    if (finishedRuns.hasRetention()) {
      finishedRuns
          .beginningWith(prefix)
          .forEach(end -> started.put(end.end().run(), end.run().summary()));
    }
    return List.copyOf(started.values());
  }

  private void verify(int node, List<RunSummary> started) {
    verified = true;
    marks.hit(Mark.SCHEDULE_FINISHED);
    world.note(started.size());
    String violation =
        ScheduleCheck.check(
            new ScheduleCheck.Expectations(
                schedule.id(),
                periodMs,
                schedule.overlap(),
                schedule.catchUpMs(),
                createdMs,
                manualDueTimes,
                watchedFromMs,
                watchedToMs,
                scheduleModel.of(schedule.id())),
            started);
    if (violation != null) {
      cluster.violated(
          Invariant.I9_JOURNAL,
          node,
          "the runs that schedule " + schedule.id() + " has to start",
          violation);
    }
    started.stream()
        .map(RunSummary::workflowId)
        .distinct()
        .forEach(id -> runs.found(id, program, schedule.overlap()));
  }
}
