package io.raftoral.workflow.internal.engine.state.apply;

import io.raftoral.proto.v1.WorkflowProto.PendingBackfill;
import io.raftoral.workflow.OverlapPolicy;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.internal.engine.state.codec.RecordCodec;
import io.raftoral.workflow.internal.engine.state.model.Applied;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.engine.state.model.OldLogRule;
import io.raftoral.workflow.internal.engine.state.model.RunHead;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.state.queue.QueueState;
import io.raftoral.workflow.internal.engine.state.store.OpenRun;
import io.raftoral.workflow.internal.engine.state.store.StateWriter;
import io.raftoral.workflow.internal.wire.Format;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.internal.wire.Schedule;
import io.raftoral.workflow.internal.wire.ScheduleSkips;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Applies schedule commands to the replicated state. Each due time starts at most one run: a
 * schedule stores its next due time and advances it atomically with the start. A command for any
 * other time is stale and changes nothing.
 *
 * <p>The proposer computes due times and puts them in the command, because time zone rules depend
 * on the Java release, which may differ between nodes.
 */
final class ScheduleState {
  /**
   * The maximum number of schedules. Part of the state machine: it must be the same on every node.
   */
  static final int MAX_SCHEDULES = 10_000;

  static final int MAX_BUFFERED = Schedule.MAX_BUFFERED;

  private final StateWriter writer;
  private final Signals signals;
  private final QueueState queues;
  private final ScheduleTriggers triggers;
  private final ScheduleDeclarations declarations;

  /** The number of schedules. Counting them reads all their inputs, so no command does that. */
  private long count;

  ScheduleState(
      StateWriter writer, Signals signals, QueueState queues, DeploymentState deployments) {
    this.writer = writer;
    this.signals = signals;
    this.queues = queues;
    triggers = new ScheduleTriggers(writer);
    declarations = new ScheduleDeclarations(writer, deployments);
  }

  void load() {
    count = 0;
    writer.forEach(writer.keys.schedules(), (_, _) -> count++);
  }

  private void put(@Nullable Schedule before, Schedule after) {
    String id = after.id();
    if (before != null && before.progress().nextMs() != Schedule.NEVER) {
      writer.batch.delete(writer.keys.scheduleDue(before.progress().nextMs(), id));
    }
    if (after.progress().nextMs() != Schedule.NEVER) {
      writer.batch.put(writer.keys.scheduleDue(after.progress().nextMs(), id), new byte[0]);
    }
    // Before format 7 only the event has the skips, so that the leader can still log them.
    Schedule stored =
        OldLogRule.SCHEDULE_SUPERVISION.isIn(writer.meta.format())
            ? after
            : withSkips(after, ScheduleSkips.NONE);
    writer.put(writer.keys.schedule(id), stored.encode().toByteArray());
    long skipped = before == null ? 0 : after.progress().skipped() - before.progress().skipped();
    writer.events.add(
        new Applied.ScheduleChanged(id, after.withoutInput(), missingQueue(after), skipped));
  }

  private static Schedule withSkips(Schedule schedule, ScheduleSkips skips) {
    return schedule.with(schedule.progress().withSkips(skips));
  }

  /** The name of the schedule's queue if that does not exist, otherwise empty. */
  private String missingQueue(Schedule schedule) {
    QueueEntry entry = schedule.queue();
    return entry == null || queues.find(entry.queue()) != null ? "" : entry.queue();
  }

  private void remove(Schedule schedule) {
    if (schedule.progress().nextMs() != Schedule.NEVER) {
      writer.batch.delete(writer.keys.scheduleDue(schedule.progress().nextMs(), schedule.id()));
    }
    writer.delete(writer.keys.schedule(schedule.id()));
    triggers.clear(schedule.id());
    declarations.clear(schedule.id());
    count--;
    writer.events.add(new Applied.ScheduleChanged(schedule.id(), null, "", 0));
  }

  void create(Command.CreateSchedule c) {
    Schedule definition = c.schedule();
    Schedule existing = writer.schedule(definition.id());
    Applied.RequestStatus status;
    boolean isDeclared =
        writer.meta.format() >= Format.ELEVENTH
            && c.expectedRevision().equals(Request.CreateSchedule.DECLARED);
    boolean isLatest = isDeclared && declarations.isLatest(definition);
    if (existing != null && (isLatest || existing.sameAs(definition))) {
      status = Applied.RequestStatus.KNOWN;
    } else if (isDeclared
        ? declarations.mayUndoRollout(definition)
        : !c.expectedRevision().isEmpty()
            && (existing == null || !existing.isAs(c.expectedRevision(), false))) {
      status = Applied.RequestStatus.SCHEDULE_CHANGED;
    } else if (OldLogRule.SCHEDULE_QUEUE_CHECKS.isIn(writer.meta.format())
        && !missingQueue(definition).isEmpty()) {
      status = Applied.RequestStatus.QUEUE_GONE;
    } else if (c.replace() && isBackfilling(definition.id())) {
      status = Applied.RequestStatus.BUSY;
    } else if (existing != null && c.replace()) {
      put(existing, redefine(existing, definition));
      status = Applied.RequestStatus.ACCEPTED;
    } else if (existing != null) {
      status = Applied.RequestStatus.SCHEDULE_TAKEN;
    } else if (count >= MAX_SCHEDULES) {
      status = Applied.RequestStatus.TOO_MANY_SCHEDULES;
    } else {
      count++;
      // The first due time after a start may have passed already.
      long nextMs = definition.progress().nextMs();
      long passedMs =
          definition.window().isLimited() && nextMs != Schedule.NEVER
              ? Math.min(c.timeMs(), nextMs - 1)
              : c.timeMs();
      put(null, definition.with(withLastDueTime(definition.progress(), passedMs)));
      status = Applied.RequestStatus.ACCEPTED;
    }
    if (isDeclared
        && !isLatest
        && (status == Applied.RequestStatus.ACCEPTED || status == Applied.RequestStatus.KNOWN)) {
      declarations.add(definition);
    }
    writer.events.add(new Applied.RequestHandled(definition.id(), c.requestId(), status));
  }

  /** Returns the schedule with its new definition and its existing progress. */
  private Schedule redefine(Schedule existing, Schedule definition) {
    Schedule.Progress before = existing.progress();
    Schedule.Progress after = before.versioned(definition.progress().version());
    boolean keepsTimes =
        before.paused()
            || existing.timing().equals(definition.timing())
                && existing.window().equals(definition.window())
                && existing.type().equals(definition.type());
    if (!keepsTimes) {
      after = after.due(definition.progress().nextMs()).passed(definition.progress().passedMs());
    }
    Schedule changed =
        new Schedule(
                definition.id(),
                definition.type(),
                definition.input(),
                definition.timing(),
                definition.overlap(),
                definition.catchUpMs(),
                definition.headers(),
                existing.createdMs(),
                after)
            .withQueue(definition.queue())
            .withWindow(definition.window())
            .withRunTimeoutMs(definition.runTimeoutMs())
            .withInputWrites(definition.inputWrites());
    long dueMs = before.nextMs();
    if (keepsTimes || dueMs == Schedule.NEVER || dueMs > writer.clockMs()) {
      return changed;
    }
    // The schedule is due under its old timing. A proposal for that time is now stale, so handle it
    // here.
    boolean missed = writer.clockMs() - dueMs > changed.catchUpMs();
    return missed
        ? skipMissed(changed, 1, dueMs, dueMs)
        : fireOrCountBlocked(changed, dueMs, before.passedMs(), false);
  }

  void change(Command.ChangeSchedule c) {
    Schedule schedule = writer.schedule(c.id());
    if (schedule == null) {
      // Deleting a schedule twice succeeds twice.
      boolean isDelete = c.action() == Command.ScheduleAction.DELETE;
      writer.events.add(
          new Applied.RequestHandled(
              c.id(),
              c.requestId(),
              isDelete ? Applied.RequestStatus.KNOWN : Applied.RequestStatus.NO_SCHEDULE));
      return;
    }
    if (isBackfilling(c.id()) && c.action() != Command.ScheduleAction.PAUSE) {
      writer.events.add(
          new Applied.RequestHandled(c.id(), c.requestId(), Applied.RequestStatus.BUSY));
      return;
    }
    Schedule.Progress progress = schedule.progress();
    boolean isExact = OldLogRule.EXACT_BACKFILLS.isIn(writer.meta.format());
    boolean isTrigger = isExact && c.isTrigger() && !c.requestId().isEmpty();
    if (isTrigger && triggers.contains(c.id(), c.requestId())) {
      writer.events.add(
          new Applied.RequestHandled(c.id(), c.requestId(), Applied.RequestStatus.KNOWN));
      return;
    }
    List<Long> timesMs = isTrigger ? List.of(triggerTimeMs(schedule, c.nextMs())) : c.timesMs();
    if (!schedule.isAs(c.expectedRevision(), c.action() == Command.ScheduleAction.BACKFILL)) {
      Applied.RequestStatus status =
          isAlreadyApplied(c.action(), timesMs, schedule)
              ? Applied.RequestStatus.KNOWN
              : Applied.RequestStatus.SCHEDULE_CHANGED;
      writer.events.add(new Applied.RequestHandled(c.id(), c.requestId(), status));
      return;
    }
    switch (c.action()) {
      case PAUSE -> {
        long backlog = waits(schedule) ? progress.waiting().size() : 0;
        ScheduleSkips skips =
            ScheduleSkips.NONE.withBlocked(
                progress.paused() ? progress.skips().blocked() : backlog);
        put(schedule, schedule.with(progress.pause(true).due(Schedule.NEVER).withSkips(skips)));
      }
      case RESUME -> {
        if (progress.paused()) {
          Schedule.Progress resumed = progress.pause(false).due(c.nextMs()).versioned(c.version());
          Schedule updated = schedule.with(withLastDueTime(resumed, c.timeMs()));
          if (schedule.holdsBacklog()) {
            updated = startBuffered(withSkips(updated, resumed.skips().withBlocked(0)));
          }
          put(schedule, updated);
        }
      }
      case DELETE -> remove(schedule);
      case BACKFILL -> {
        if (isExact
            && schedule.overlap() != OverlapPolicy.ALLOW
            && progress.waiting().size()
                    + timesMs.stream().filter(timeMs -> !isHandled(schedule, timeMs)).count()
                > MAX_BUFFERED) {
          writer.events.add(
              new Applied.RequestHandled(
                  c.id(), c.requestId(), Applied.RequestStatus.SCHEDULE_FULL));
          return;
        }
        boolean isNewTrigger = isTrigger && !isHandled(schedule, timesMs.getFirst());
        backfillAll(schedule.with(progress.versioned(c.version())), timesMs, c.isTrigger());
        // A trigger that its queue has rejected may be repeated.
        if (isNewTrigger
            && Objects.requireNonNull(writer.schedule(c.id())).progress().skipped()
                == progress.skipped()) {
          triggers.add(c.id(), c.requestId(), timesMs.getFirst());
        }
      }
    }
    writer.events.add(
        new Applied.RequestHandled(c.id(), c.requestId(), Applied.RequestStatus.ACCEPTED));
  }

  /**
   * The time names the run, so a trigger avoids those of other triggers and the next due time. Any
   * other time that has a run stays: this may be the retry of a forgotten trigger.
   */
  private long triggerTimeMs(Schedule schedule, long requestedMs) {
    List<Long> taken = triggers.timesMs(schedule.id());
    long timeMs = requestedMs;
    while (taken.contains(timeMs)
        || timeMs == schedule.progress().nextMs()
        || timeMs > requestedMs
            && timeMs - requestedMs < MAX_BUFFERED
            && isHandled(schedule, timeMs)) {
      timeMs++;
    }
    return timeMs;
  }

  /** Every run copies the schedule's input, so the times beyond the budget are deferred. */
  private void backfillAll(Schedule schedule, List<Long> timesMs, boolean isTrigger) {
    Schedule updated = schedule;
    int done = 0;
    while (done < timesMs.size() && writer.deferred.hasBudget()) {
      updated = backfill(updated, timesMs.get(done++));
    }
    if (done < timesMs.size()) {
      writer.deferred.put(
          writer.keys.backfill(schedule.id()),
          PendingBackfill.newBuilder()
              .setSchedule(schedule.id())
              .addAllTimesMs(timesMs.subList(done, timesMs.size()))
              .build()
              .toByteArray());
    }
    boolean isRejected = updated.progress().skipped() > schedule.progress().skipped();
    if (!(isTrigger && isRejected && deduplicatesTriggers(schedule))) {
      updated = recordDropped(schedule, updated, timesMs.subList(0, done));
    }
    ScheduleSkips skips = updated.progress().skips();
    boolean isCaughtUp = timesMs.subList(0, done).contains(skips.lastMissedMs()) && !isRejected;
    put(schedule, isCaughtUp ? withSkips(updated, skips.withoutMissed()) : updated);
  }

  /**
   * Updates the warning about times that a caller expects to run.
   *
   * @param timesMs the times that were started, buffered or skipped between the two states
   */
  private Schedule recordDropped(Schedule before, Schedule after, List<Long> timesMs) {
    if (timesMs.isEmpty() || !OldLogRule.DROPPED_DUE_TIMES.isIn(writer.meta.format())) {
      return after;
    }
    List<Long> dropped =
        after.progress().skipped() == before.progress().skipped()
            ? List.of()
            : timesMs.stream().filter(timeMs -> !isHandled(after, timeMs)).toList();
    ScheduleSkips skips = after.progress().skips().withoutDropped(timesMs);
    return withSkips(
        after, dropped.isEmpty() ? skips : skips.plusDropped(dropped, writer.clockMs()));
  }

  /** Whether a run in the queue already stands for a trigger, so that dropping one is no loss. */
  private boolean deduplicatesTriggers(Schedule schedule) {
    return OldLogRule.DEDUPLICATED_TRIGGERS.isIn(writer.meta.format())
        && queues.deduplicationKeyHolder(schedule.queue()) != null;
  }

  private boolean isBackfilling(String id) {
    return writer.deferred.get(writer.keys.backfill(id)) != null;
  }

  /** Continues a deferred backfill. */
  void step() {
    byte[] stored = writer.deferred.first(writer.keys.backfills());
    if (stored != null) {
      PendingBackfill pending = RecordCodec.parse(PendingBackfill.parser(), stored);
      writer.delete(writer.keys.backfill(pending.getSchedule()));
      backfillAll(
          Objects.requireNonNull(writer.schedule(pending.getSchedule())),
          pending.getTimesMsList(),
          false);
    }
  }

  /** Whether the change is already in effect, as when a client retries after a lost response. */
  private boolean isAlreadyApplied(
      Command.ScheduleAction action, List<Long> timesMs, Schedule schedule) {
    return switch (action) {
      case PAUSE -> schedule.progress().paused();
      case RESUME -> !schedule.progress().paused();
      case DELETE -> false;
      case BACKFILL -> timesMs.stream().allMatch(timeMs -> isHandled(schedule, timeMs));
    };
  }

  /** Whether a due time is buffered or has a run. */
  private boolean isHandled(Schedule schedule, long timeMs) {
    return schedule.progress().waiting().contains(timeMs) || hasRun(schedule, timeMs);
  }

  private boolean hasRun(Schedule schedule, long timeMs) {
    return writer.info(RunInfo.scheduledWorkflowId(schedule.id(), Instant.ofEpochMilli(timeMs)))
        != null;
  }

  /**
   * Advances a due schedule and starts a run, subject to its catch-up window and overlap policy.
   */
  void applyDue(Command.ScheduleDue d) {
    Schedule schedule = writer.schedule(d.id());
    if (schedule == null
        || schedule.progress().nextMs() != d.dueMs()
        || writer.clockMs() < d.dueMs()
        || schedule.hasFullBacklog()) {
      return;
    }
    Schedule advancedSchedule =
        schedule.with(
            withLastDueTime(
                schedule.progress().due(d.nextMs()).versioned(d.version()), d.passedMs()));
    if (OldLogRule.SCHEDULE_RERUNS.isIn(writer.meta.format())) {
      // An older format may have missed the end of the run that these were waiting for.
      advancedSchedule = startBuffered(advancedSchedule);
    }
    long atMs = d.coalesces() ? d.passedMs() : d.dueMs();
    boolean missed = writer.clockMs() - atMs > schedule.catchUpMs();
    put(
        schedule,
        missed
            ? skipMissed(
                advancedSchedule, 1 + d.missedCount(), d.dueMs(), Math.max(d.dueMs(), d.passedMs()))
            : fireOrCountBlocked(
                advancedSchedule, atMs, schedule.progress().passedMs(), d.coalesces()));
  }

  /**
   * Records the last elapsed due time, except in format 1: it has no such field, and all nodes must
   * store the same.
   */
  private Schedule.Progress withLastDueTime(Schedule.Progress progress, long passedMs) {
    return !OldLogRule.LAST_DUE_TIME.isIn(writer.meta.format())
        ? progress
        : progress.passed(passedMs);
  }

  /** Moves the next due time after a change of time zone rules, and retries a delayed run. */
  void retime(Command.RetimeSchedule r) {
    Schedule schedule = writer.schedule(r.id());
    if (schedule != null && schedule.progress().nextMs() == r.dueMs()) {
      Schedule retimed = schedule.with(schedule.progress().due(r.nextMs()));
      Schedule updated = waits(schedule) ? startBuffered(retimed) : retimed;
      if (!waits(schedule) || !updated.equals(schedule)) {
        put(schedule, updated);
      }
    }
  }

  private Schedule skipMissed(Schedule schedule, long count, long firstMs, long lastMs) {
    Schedule.Progress progress = schedule.progress().skipped(count);
    return schedule.with(
        progress.withSkips(progress.skips().plusMissed(count, firstMs, lastMs, writer.clockMs())));
  }

  private static boolean waits(Schedule schedule) {
    return schedule.overlap() == OverlapPolicy.WAIT;
  }

  /** Whether a new run would neither overlap the previous one, nor have to wait for its queue. */
  private boolean isFree(Schedule schedule) {
    QueueEntry queue = waits(schedule) ? schedule.queue() : null;
    boolean hasOpenRun = openRun(schedule) != null;
    if (hasOpenRun || queue == null) {
      return !hasOpenRun;
    }
    queues.releaseEndedRuns();
    return queues.rejectionReason(queue) == null;
  }

  /** A due time is blocked if it is skipped or delayed, or if an earlier one is still buffered. */
  private Schedule fireOrCountBlocked(
      Schedule schedule, long atMs, long previousDueMs, boolean coalesces) {
    boolean isCovered = coalesces && waits(schedule) && !schedule.progress().waiting().isEmpty();
    Schedule fired = isCovered ? schedule : fire(schedule, atMs);
    Schedule.Progress before = schedule.progress();
    if (schedule.overlap() == OverlapPolicy.CANCEL_OTHER) {
      // Replacing the previous due time is this policy's purpose. Other times were requested.
      fired =
          recordDropped(
              schedule,
              fired,
              before.waiting().stream().filter(timeMs -> timeMs != previousDueMs).toList());
    }
    Schedule.Progress after = fired.progress();
    boolean isBlocked =
        after.started() == before.started()
            && (after.skipped() > before.skipped()
                || !(waits(schedule) ? after : before).waiting().isEmpty());
    return isBlocked
        ? withSkips(fired, after.skips().withBlocked(after.skips().blocked() + 1))
        : fired;
  }

  private Schedule fire(Schedule schedule, long atMs) {
    OpenRun running = openRun(schedule);
    Schedule.Progress progress = schedule.progress();
    if (progress.waiting().isEmpty() && isFree(schedule)) {
      return startRun(schedule, atMs);
    }
    boolean endsOther =
        schedule.overlap() == OverlapPolicy.CANCEL_OTHER
            || schedule.overlap() == OverlapPolicy.TERMINATE_OTHER;
    if (endsOther
        && OldLogRule.EXACT_BACKFILLS.isIn(writer.meta.format())
        && hasRun(schedule, atMs)) {
      // A backfill has started this time's run early, so nothing would replace the open run.
      return schedule;
    }
    return switch (schedule.overlap()) {
      case SKIP -> schedule.with(progress.skipped(1));
      case ALLOW -> startRun(schedule, atMs);
      case BUFFER_ONE ->
          schedule.with(progress.waiting().isEmpty() ? progress.waits(atMs) : progress.skipped(1));
      case BUFFER_ALL -> buffer(schedule, atMs);
      case WAIT -> isHandled(schedule, atMs) ? schedule : schedule.with(progress.waits(atMs));
      case CANCEL_OTHER -> {
        if (running != null) {
          signals.requestCancel(running, "schedule " + schedule.id() + " starts the next run");
        }
        yield schedule.with(progress.skipped(progress.waiting().size()).waiting(List.of(atMs)));
      }
      case TERMINATE_OTHER -> {
        if (running != null) {
          signals.endAndCloseChildren(
              running, RunStatus.TERMINATED, "schedule " + schedule.id() + " starts the next run");
        }
        yield startRun(schedule, atMs);
      }
    };
  }

  private Schedule backfill(Schedule schedule, long atMs) {
    if (OldLogRule.EXACT_BACKFILLS.isIn(writer.meta.format()) && isHandled(schedule, atMs)) {
      return schedule;
    }
    boolean free = schedule.progress().waiting().isEmpty() && isFree(schedule);
    return free || schedule.overlap() == OverlapPolicy.ALLOW
        ? startRun(schedule, atMs)
        : buffer(schedule, atMs);
  }

  private static Schedule buffer(Schedule schedule, long atMs) {
    Schedule.Progress progress = schedule.progress();
    return schedule.with(
        progress.waiting().size() < MAX_BUFFERED ? progress.waits(atMs) : progress.skipped(1));
  }

  private @Nullable OpenRun openRun(Schedule schedule) {
    RunInfo last =
        schedule.progress().lastWorkflowId().isEmpty()
            ? null
            : writer.info(schedule.progress().lastWorkflowId());
    return last == null ? null : writer.openRun(last);
  }

  /** Starts the run for a due time, unless it already exists. */
  private Schedule startRun(Schedule schedule, long atMs) {
    String id = RunInfo.scheduledWorkflowId(schedule.id(), Instant.ofEpochMilli(atMs));
    writer.deferred.charge(schedule.input().length);
    if (writer.info(id) != null) {
      return schedule;
    }
    long timeoutMs =
        schedule.runTimeoutMs() > 0 ? schedule.runTimeoutMs() : RunInfo.Origin.NO_DEADLINE;
    RunInfo.Origin origin =
        RunInfo.Origin.CLIENT
            .withSchedule(schedule.id())
            .withHeaders(schedule.headers())
            .withTimeoutMs(timeoutMs);
    QueueEntry queue = schedule.queue();
    // First remove runs that just ended from their queues, so that they do not cause this one to be
    // rejected.
    queues.releaseEndedRuns();
    if (queue == null) {
      writer.startRun(
          id,
          schedule.type(),
          schedule.progress().version(),
          schedule.input(),
          origin.withDeadlineMs(writer.deadlineMs(timeoutMs, 0)));
    } else if (queues.rejectionReason(queue) == null) {
      RunInfo.Queued queued = queues.allocateTicket(queue, timeoutMs);
      queues.enqueue(
          writer.createRun(
              id,
              schedule.type(),
              schedule.progress().version(),
              schedule.input(),
              origin.withQueued(queued)),
          queued);
    } else {
      return schedule.with(schedule.progress().skipped(1));
    }
    return schedule.with(schedule.progress().started(atMs, id));
  }

  /** Records how a scheduled run ended. Formats before 3 have no field for this. */
  private Schedule recordEnd(Schedule schedule, RunInfo run) {
    RunHead head = writer.headOrNull(run.slot(), run.run());
    Instant due = run.dueTime().orElse(null);
    return !OldLogRule.SCHEDULE_RESULTS.isIn(writer.meta.format()) || head == null || due == null
        ? schedule
        : schedule.with(
            schedule
                .progress()
                .ended(new Schedule.End(due.toEpochMilli(), head.endedMs(), head.status())));
  }

  /** Records the ends of scheduled runs and starts buffered runs. */
  void onRunsEnded(List<RunInfo> runs) {
    for (RunInfo run : runs) {
      Schedule schedule = writer.schedule(run.scheduleOfId());
      if (schedule == null) {
        continue;
      }
      Schedule updated = startBuffered(recordEnd(schedule, run));
      if (!updated.equals(schedule)) {
        put(schedule, updated);
      }
    }
  }

  private Schedule startBuffered(Schedule schedule) {
    if (schedule.holdsBacklog()) {
      return schedule;
    }
    Schedule updated = schedule;
    // A due time whose workflow ID is in use starts nothing, and must not block later ones.
    while (!updated.progress().waiting().isEmpty() && isFree(updated)) {
      List<Long> waiting = new ArrayList<>(updated.progress().waiting());
      long atMs = waiting.removeFirst();
      updated = startRun(updated.with(updated.progress().waiting(waiting)), atMs);
    }
    if (waits(schedule)) {
      // The warning lasts as long as the backlog.
      long blocked =
          updated.progress().waiting().isEmpty() ? 0 : schedule.progress().skips().blocked();
      updated = withSkips(updated, updated.progress().skips().withBlocked(blocked));
    }
    List<Long> buffered = schedule.progress().waiting();
    List<Long> taken =
        new ArrayList<>(buffered.subList(0, buffered.size() - updated.progress().waiting().size()));
    if (updated.progress().skipped() > schedule.progress().skipped()
        && deduplicatesTriggers(schedule)) {
      taken.removeAll(triggers.timesMs(schedule.id()));
    }
    return recordDropped(schedule, updated, taken);
  }
}
