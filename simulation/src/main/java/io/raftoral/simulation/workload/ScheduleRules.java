package io.raftoral.simulation.workload;

import io.raftoral.simulation.check.Marks;
import io.raftoral.simulation.check.Marks.Mark;
import io.raftoral.simulation.workload.ReferenceState.Step;
import io.raftoral.workflow.internal.engine.state.model.Applied;
import io.raftoral.workflow.internal.engine.state.model.Applied.RequestStatus;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.engine.state.store.DueIndex;
import io.raftoral.workflow.internal.wire.Schedule;
import java.time.Instant;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Checks what each command does to schedules: due times, overlap policies, pausing and replacement.
 */
final class ScheduleRules {
  private final ReferenceState.Rule rule;
  private final Marks marks;
  private final RunRules runs;
  private final Map<String, Schedule> schedules = new TreeMap<>();

  /** The schedules whose latest run was open before the current command. */
  private final Set<String> schedulesWithOpenRun = new HashSet<>();

  ScheduleRules(ReferenceState.Rule rule, Marks marks, RunRules runs) {
    this.rule = rule;
    this.marks = marks;
    this.runs = runs;
  }

  Collection<Schedule> all() {
    return schedules.values();
  }

  void check(Step step) {
    switch (step.command()) {
      case Command.CreateSchedule create -> checkCreate(step, create);
      case Command.ChangeSchedule change -> checkChange(step, change);
      case Command.ScheduleDue due -> checkDue(step, due);
      default -> {}
    }
    if (step.events().stream().anyMatch(Applied.ScheduleChanged.class::isInstance)) {
      refresh(step);
    }
    schedulesWithOpenRun.clear();
    for (Schedule schedule : schedules.values()) {
      RunRules.Run last = runs.newest(schedule.progress().lastWorkflowId());
      if (last != null && last.isOpen()) {
        schedulesWithOpenRun.add(schedule.id());
      } else {
        rule.require(
            schedule.progress().waiting().isEmpty(),
            "a buffered time to start once the previous run has ended",
            schedule);
      }
    }
  }

  private void refresh(Step step) {
    schedules.clear();
    Set<DueIndex.DueSchedule> due = new HashSet<>();
    for (Schedule schedule : step.state().schedules()) {
      schedules.put(schedule.id(), schedule);
      Schedule.Progress progress = schedule.progress();
      rule.require(
          progress.paused() == (progress.nextMs() == Schedule.NEVER),
          "a schedule to have a due time unless it is paused",
          schedule);
      if (!progress.paused()) {
        due.add(new DueIndex.DueSchedule(schedule.id(), progress.nextMs()));
      }
    }
    List<DueIndex.DueSchedule> indexed = step.state().dueIndex().nextSchedules(Integer.MAX_VALUE);
    rule.require(
        due.equals(new HashSet<>(indexed)), "the index to list each schedule's due time", indexed);
  }

  private void checkCreate(Step step, Command.CreateSchedule create) {
    Schedule before = schedules.get(create.schedule().id());
    Schedule after = step.state().schedule(create.schedule().id());
    if (step.status() != RequestStatus.ACCEPTED) {
      rule.require(
          Objects.equals(before, after), "a refused or repeated request to change nothing", after);
      return;
    }
    rule.require(
        after != null && after.sameAs(create.schedule()),
        "a schedule to be stored as it was defined",
        after);
    if (before != null && after != null) {
      marks.hit(Mark.SCHEDULE_REPLACED);
      rule.require(
          create.replace() && before.isAs(create.expectedRevision(), false),
          "a schedule to be replaced only on request, and at the expected revision",
          before);
      rule.require(
          after.progress().paused() == before.progress().paused()
              && processedDueTimes(after) >= processedDueTimes(before)
              && (!before.timing().equals(after.timing())
                  || before.progress().nextMs() == after.progress().nextMs()),
          "a replaced schedule to keep its progress",
          after);
    }
  }

  private void checkChange(Step step, Command.ChangeSchedule change) {
    Schedule before = schedules.get(change.id());
    Schedule after = step.state().schedule(change.id());
    if (before == null || step.status() != RequestStatus.ACCEPTED) {
      rule.require(
          Objects.equals(before, after), "a refused or repeated request to change nothing", after);
      return;
    }
    Schedule.Progress old = before.progress();
    boolean applied =
        switch (change.action()) {
          case DELETE -> after == null;
          case PAUSE ->
              after != null
                  && after.progress().paused()
                  && processedDueTimes(after) == processedDueTimes(before);
          case RESUME ->
              after != null
                  && after.progress().nextMs() == (old.paused() ? change.nextMs() : old.nextMs());
          case BACKFILL ->
              after != null
                  && after.progress().nextMs() == old.nextMs()
                  && (before.queue() != null
                      || change.timesMs().stream()
                          .allMatch(timeMs ->
                              after.progress().waiting().contains(timeMs)
                                  || runOf(before, timeMs) != null));
        };
    rule.require(
        applied && before.isAs(change.expectedRevision(), false),
        "a change to take effect as requested, at the expected revision",
        after);
  }

  private void checkDue(Step step, Command.ScheduleDue due) {
    Schedule before = schedules.get(due.id());
    Schedule after = step.state().schedule(due.id());
    long lateMs = step.meta().clockMs() - due.dueMs();
    if (before == null
        || after == null
        || before.progress().nextMs() != due.dueMs()
        || lateMs < 0) {
      rule.require(Objects.equals(before, after), "an outdated due time to change nothing", after);
      return;
    }
    Schedule.Progress old = before.progress();
    Schedule.Progress now = after.progress();
    boolean started = now.started() > old.started();
    boolean exists = runOf(before, due.dueMs()) != null;
    boolean handled;
    if (lateMs > before.catchUpMs()) {
      marks.hit(Mark.SCHEDULE_TIME_MISSED);
      handled = !started && now.skipped() == old.skipped() + 1 + due.missedCount();
    } else if (!schedulesWithOpenRun.contains(due.id())) {
      handled = exists || before.queue() != null;
    } else {
      RunRules.Run other = Objects.requireNonNull(runs.newest(old.lastWorkflowId()));
      boolean startedEarly = exists && !started;
      handled =
          switch (before.overlap()) {
            case SKIP -> !started && now.skipped() == old.skipped() + 1;
            case ALLOW -> exists || before.queue() != null;
            case BUFFER_ONE ->
                !started
                    && now.waiting()
                        .equals(old.waiting().isEmpty() ? List.of(due.dueMs()) : old.waiting());
            case BUFFER_ALL -> !started && now.waiting().size() == old.waiting().size() + 1;
            case WAIT -> !started && !now.waiting().isEmpty() && now.skipped() == old.skipped();
            case CANCEL_OTHER ->
                (startedEarly
                    || !other.isOpen()
                    || other.head.requests().cancelReason() != null
                        && now.waiting().equals(List.of(due.dueMs())));
            case TERMINATE_OTHER ->
                startedEarly
                    ? other.isOpen()
                    : !other.isOpen() && (exists || before.queue() != null);
          };
    }
    rule.require(
        handled && now.nextMs() == due.nextMs(),
        "a due time to follow the catch-up window and the overlap policy",
        List.of(before, now));
  }

  private RunRules.@Nullable Run runOf(Schedule schedule, long timeMs) {
    return runs.newest(schedule.id() + "@" + Instant.ofEpochMilli(timeMs));
  }

  /** Returns how many due times were started, skipped or buffered. */
  private static long processedDueTimes(Schedule schedule) {
    Schedule.Progress progress = schedule.progress();
    return progress.started() + progress.skipped() + progress.waiting().size();
  }
}
