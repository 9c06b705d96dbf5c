package io.raftoral.workflow.internal.client;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.workflow.RaftoralException;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.ScheduleDescription;
import io.raftoral.workflow.ScheduleOptions;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.ScheduledRun;
import io.raftoral.workflow.Schedules;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.payload.Payloads;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.internal.wire.Request.ChangeSchedule.Kind;
import io.raftoral.workflow.internal.wire.Schedule;
import io.raftoral.workflow.internal.wire.ScheduleSkips;
import io.raftoral.workflow.internal.wire.ScheduleWindow;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Implements {@link Schedules} over the client protocol. */
public final class ProtocolSchedules implements Schedules {
  /** The cluster moves a trigger's time by about this much at most, to give its run a new ID. */
  private static final long MAX_TRIGGER_SHIFT_MS = 1_000;

  /** The maximum number of runs in a backfill. */
  private static final int MAX_BACKFILL = 1_000;

  private final Function<Request, Answer> sender;
  private final Payloads payloads;
  private final Consumer<ScheduleDeclaration> declarer;

  /** The revision that a schedule must have for a change to be accepted; empty for any. */
  private final String expectedRevision;

  ProtocolSchedules(
      Function<Request, Answer> sender, Payloads payloads, Consumer<ScheduleDeclaration> declarer) {
    this(sender, payloads, declarer, "");
  }

  private ProtocolSchedules(
      Function<Request, Answer> sender,
      Payloads payloads,
      Consumer<ScheduleDeclaration> declarer,
      String expectedRevision) {
    this.declarer = declarer;
    this.sender = sender;
    this.payloads = payloads;
    this.expectedRevision = expectedRevision;
  }

  @Override
  public Schedules ifUnchanged(String revision) {
    return new ProtocolSchedules(
        sender, payloads, declarer, ProtocolQueues.requireRevision(revision));
  }

  @Override
  public <I> void create(
      String id,
      ScheduleTiming timing,
      WorkflowType<I, ? extends @Nullable Object> type,
      I input,
      ScheduleOptions options) {
    send(id, timing, type.name(), json(id, type, input), options, false);
  }

  @Override
  public <I> void put(
      String id,
      ScheduleTiming timing,
      WorkflowType<I, ? extends @Nullable Object> type,
      I input,
      ScheduleOptions options) {
    send(id, timing, type.name(), json(id, type, input), options, true);
  }

  @Override
  public <I> void declare(
      String id,
      ScheduleTiming timing,
      WorkflowType<I, ? extends @Nullable Object> type,
      I input,
      ScheduleOptions options) {
    declarer.accept(
        declaration(id, timing, type.name(), Payloads.text(json(id, type, input)), options));
  }

  /** Returns a declaration that has not been sent yet. */
  public ScheduleDeclaration declaration(
      String id, ScheduleTiming timing, String type, String inputJson, ScheduleOptions options) {
    Schedules declaring = ifUnchanged(Request.CreateSchedule.DECLARED);
    return new ScheduleDeclaration(id, () -> declaring.put(id, timing, type, inputJson, options));
  }

  private <I> byte[] json(String id, WorkflowType<I, ? extends @Nullable Object> type, I input) {
    return payloads
        .rejectingLoss()
        .encode("the input of schedule \"" + id + "\"", type.inputType(), input);
  }

  @Override
  public void create(
      String id, ScheduleTiming timing, String type, String inputJson, ScheduleOptions options) {
    send(id, timing, type, inputJson.getBytes(StandardCharsets.UTF_8), options, false);
  }

  @Override
  public void put(
      String id, ScheduleTiming timing, String type, String inputJson, ScheduleOptions options) {
    send(id, timing, type, inputJson.getBytes(StandardCharsets.UTF_8), options, true);
  }

  private void send(
      String id,
      ScheduleTiming timing,
      String type,
      byte[] json,
      ScheduleOptions options,
      boolean replace) {
    Schedule schedule =
        new Schedule(
                id,
                type,
                json,
                timing,
                options.overlap(),
                TimeUnit.MILLISECONDS.convert(options.catchUp()),
                options.headers(),
                0,
                Schedule.Progress.NONE)
            .withQueue(options.queue())
            .withWindow(ScheduleWindow.of(options))
            .withRunTimeoutMs(
                TimeUnit.MILLISECONDS.convert(
                    Objects.requireNonNullElse(options.runTimeout(), Duration.ZERO)));
    sendCommand(
        new Request.CreateSchedule(
            schedule, ProtocolClient.requestId(), replace, expectedRevision));
  }

  @Override
  public void pause(String id) {
    change(id, Kind.PAUSE, 0, 0);
  }

  @Override
  public void resume(String id) {
    change(id, Kind.RESUME, 0, 0);
  }

  @Override
  public void backfill(String id, Instant from, Instant to, boolean confirmed) {
    log(backfillWithWarning(id, from, to, confirmed, () -> {}));
  }

  /**
   * Backfills a schedule, and returns the warning for the caller, or an empty string.
   *
   * @param onAccepted runs before the skipped times are read
   */
  String backfillWithWarning(
      String id, Instant from, Instant to, boolean confirmed, Runnable onAccepted) {
    Optional<String> expired = backfillWarning(id, from);
    expired.filter(_ -> !confirmed).ifPresent(RunTargets::refuseUnconfirmed);
    change(id, Kind.BACKFILL, from.toEpochMilli(), to.toEpochMilli());
    onAccepted.run();
    return Stream.of(expired, droppedWarning(id, from.toEpochMilli(), to.toEpochMilli()))
        .flatMap(Optional::stream)
        .collect(Collectors.joining("; "));
  }

  /** Returns the due times that a backfill of this range covers. */
  public List<Instant> backfillTimes(String id, Instant from, Instant to) {
    ScheduleDescription schedule = describe(id);
    Instant now = Instant.now();
    List<Instant> times = new ArrayList<>();
    Instant time = schedule.timing().next(from.minusMillis(1), schedule.options());
    while (time != null
        && time.isBefore(to)
        && (from.isAfter(now) || !time.isAfter(now))
        && times.size() <= MAX_BACKFILL) {
      times.add(time);
      time = schedule.timing().next(time, schedule.options());
    }
    if (times.size() > MAX_BACKFILL) {
      throw new RefusedException(
          RefusedException.Code.BAD_REQUEST,
          "there are more than " + MAX_BACKFILL + " times in this range: choose a shorter one");
    }
    return times;
  }

  Schedule.Progress progress(String id) {
    return fetch(id).getFirst().progress();
  }

  /** Reads which times of a committed backfill or trigger the schedule's queue has rejected. */
  private Optional<String> droppedWarning(String id, long fromMs, long toMs) {
    try {
      return ScheduleSkips.droppedWarning(fetch(id).getFirst(), fromMs, toMs)
          .map(warning -> "schedule \"" + id + "\" " + warning);
    } catch (RaftoralException unreadable) {
      // Throwing would make the caller repeat a change that has taken effect.
      return Optional.of(
          "could not check whether schedule \""
              + id
              + "\" skipped runs: "
              + unreadable.getMessage());
    }
  }

  private static void log(String warning) {
    if (!warning.isEmpty()) {
      QueuedLog.of(Schedules.class).warn(warning);
    }
  }

  @Override
  public Optional<String> backfillWarning(String id, Instant from) {
    Answer.Schedules found =
        ProtocolClient.expected(Answer.Schedules.class, sender.apply(new Request.AskSchedules(id)));
    Instant since = Instant.ofEpochMilli(found.retainedSinceMs());
    String warning =
        "runs of schedule \""
            + id
            + "\" that were due before "
            + since.truncatedTo(ChronoUnit.SECONDS)
            + " may have expired; a backfill executes them again, with new idempotency keys";
    ScheduleDescription schedule = toDescription(found.schedules().getFirst());
    return found.retainedSinceMs() == 0
        ? Optional.empty()
        : Optional.ofNullable(schedule.timing().next(from.minusMillis(1), schedule.options()))
            .filter(since::isAfter)
            .map(any -> warning);
  }

  @Override
  public void trigger(String id) {
    log(trigger(id, ProtocolClient.requestId()));
  }

  /** Triggers a schedule once per request ID, and returns a warning or an empty string. */
  public String trigger(String id, String requestId) {
    long nowMs = System.currentTimeMillis();
    sendCommand(
        new Request.ChangeSchedule(id, Kind.TRIGGER, nowMs, nowMs, requestId, expectedRevision));
    return droppedWarning(id, nowMs, nowMs + MAX_TRIGGER_SHIFT_MS).orElse("");
  }

  @Override
  public void delete(String id) {
    // Detects a mistyped ID. The deletion is idempotent, so it accepts unknown IDs.
    describe(id);
    change(id, Kind.DELETE, 0, 0);
  }

  private void change(String id, Kind kind, long fromMs, long toMs) {
    sendCommand(
        new Request.ChangeSchedule(
            id, kind, fromMs, toMs, ProtocolClient.requestId(), expectedRevision));
  }

  private void sendCommand(Request.Command command) {
    var ignored = ProtocolClient.expected(Answer.Accepted.class, sender.apply(command));
  }

  @Override
  public ScheduleDescription describe(String id) {
    return toDescription(fetch(id).getFirst());
  }

  @Override
  public List<ScheduleDescription> list() {
    return fetch("").stream().map(ProtocolSchedules::toDescription).toList();
  }

  @Override
  public Map<String, List<String>> warnings() {
    Map<String, List<String>> warnings = new TreeMap<>();
    fetch("")
        .forEach(each -> warnings.put(each.id(), ScheduleSkips.warnings(each, this::failingStep)));
    warnings.values().removeIf(List::isEmpty);
    return warnings;
  }

  private Optional<String> failingStep(String workflowId) {
    try {
      return sender.apply(new Request.AskFailingSteps(workflowId))
              instanceof Answer.FailingSteps steps
          ? steps.page().getGroupsList().stream().map(group -> group.getStep()).findFirst()
          : Optional.empty();
    } catch (RefusedException olderNodeOrDeletedRun) {
      return Optional.empty();
    }
  }

  private List<Schedule> fetch(String id) {
    Answer answer = sender.apply(new Request.AskSchedules(id));
    return ProtocolClient.expected(Answer.Schedules.class, answer).schedules();
  }

  private static ScheduleDescription toDescription(Schedule schedule) {
    Schedule.Progress progress = schedule.progress();
    return new ScheduleDescription(
        schedule.id(),
        schedule.type(),
        Payloads.text(schedule.input()),
        schedule.timing(),
        new ScheduleOptions(
            schedule.overlap(),
            Duration.ofMillis(schedule.catchUpMs()),
            schedule.headers(),
            schedule.queue(),
            schedule.runTimeoutMs() > 0 ? Duration.ofMillis(schedule.runTimeoutMs()) : null,
            schedule.window().start(),
            schedule.window().end()),
        Instant.ofEpochMilli(schedule.createdMs()),
        progress.paused(),
        time(progress.nextMs()),
        time(progress.lastMs()),
        progress.lastWorkflowId(),
        progress.started(),
        progress.skipped(),
        progress.waiting().size(),
        progress.ends().stream().map(end -> toScheduledRun(schedule.id(), end)).toList(),
        schedule.revision());
  }

  private static ScheduledRun toScheduledRun(String schedule, Schedule.End end) {
    Instant due = Instant.ofEpochMilli(end.dueMs());
    return new ScheduledRun(
        due, schedule + "@" + due, end.status(), Instant.ofEpochMilli(end.endedMs()));
  }

  private static @Nullable Instant time(long ms) {
    return ms == Schedule.NEVER ? null : Instant.ofEpochMilli(ms);
  }
}
