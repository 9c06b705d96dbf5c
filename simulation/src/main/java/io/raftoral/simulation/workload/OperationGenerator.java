package io.raftoral.simulation.workload;

import io.raftoral.simulation.workload.OperatedWorkflow.Action;
import io.raftoral.simulation.world.SimRandom;
import io.raftoral.workflow.IdReuse;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.internal.engine.WorkflowEngine;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.internal.wire.Schedule;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Generates the requests of {@link OperationsWorkload}. Each seed uses a random subset of the
 * operations and actions.
 */
final class OperationGenerator {
  static final String SCHEDULE = "schedule";

  private enum Kind {
    START,
    START_WITH_OPTIONS,
    SIGNAL,
    UPDATE,
    CANCEL,
    RESTART,
    DELETE,
    REPEAT,
    PUT_SCHEDULE,
    CHANGE_SCHEDULE,
    PUT_QUEUE,
    CHANGE_QUEUE,
    CHANGE_EXPORTER
  }

  private final SimRandom random;
  private final RunRules runs;
  private final ValueStorage values;
  private final int workflows;
  private final double queueChance;
  private final Action usualInput;
  private final List<Kind> kinds =
      new ArrayList<>(
          List.of(
              Kind.START_WITH_OPTIONS,
              Kind.START_WITH_OPTIONS,
              Kind.SIGNAL,
              Kind.SIGNAL,
              Kind.SIGNAL,
              Kind.SIGNAL,
              Kind.REPEAT));
  private final List<Action> actions = new ArrayList<>(List.of(Action.EFFECT));
  private final List<Request.Command> earlierRequests = new ArrayList<>();

  OperationGenerator(SimRandom random, RunRules runs, ValueStorage values, int workflows) {
    this.values = values;
    this.random = random;
    this.runs = runs;
    this.workflows = workflows;
    usualInput = random.pick(Action.WAIT, Action.WAIT, Action.WAIT, Action.COMPLETE);
    queueChance = random.pick(0.0, 0.3, 0.9);
    Stream.of(Kind.values()).filter(_ -> random.chance(0.65)).forEach(kinds::add);
    Stream.of(Action.values()).filter(_ -> random.chance(0.6)).forEach(actions::add);
  }

  /**
   * Returns the next request. It may depend on what {@code engine} has applied, which may be
   * outdated.
   */
  Request.Command next(WorkflowEngine engine) {
    String requestId = "r" + earlierRequests.size();
    Request.Command request =
        earlierRequests.size() < 2
            ? new Request.PutQueue(
                earlierRequests.isEmpty()
                    ? OperatedWorkflow.RUN_QUEUE
                    : OperatedWorkflow.EFFECT_QUEUE,
                limits(),
                true,
                requestId)
            : generate(engine, requestId);
    earlierRequests.add(request);
    return request;
  }

  private Request.Command generate(WorkflowEngine engine, String requestId) {
    Kind kind = pickRandom(kinds);
    List<RunRules.Run> candidateRuns =
        List.copyOf(
            random.chance(kind == Kind.DELETE || kind == Kind.CHANGE_EXPORTER ? 0.1 : 0.75)
                ? runs.open()
                : runs.stored());
    if (candidateRuns.isEmpty()) {
      return startWithOptions(anyId(), requestId);
    }
    RunRules.Run run = pickRandom(candidateRuns);
    String id = run.info.workflowId();
    long target = random.chance(0.3) ? run.info.run() : Request.Command.ANY_RUN;
    return switch (kind) {
      case START -> start(anyId(), 0);
      case START_WITH_OPTIONS ->
          startWithOptions(
              random.chance(0.2) && run.info.origin().schedule().isEmpty() ? id : anyId(),
              requestId);
      case SIGNAL ->
          new Request.Signal(
              id,
              requestId,
              OperatedWorkflow.SIGNAL,
              padded(pickRandom(actions)),
              false,
              target,
              false,
              random.pick("", "operator"));
      case UPDATE ->
          new Request.Signal(
              id, requestId, OperatedWorkflow.UPDATE, padded(requestId), true, target);
      case CANCEL -> new Request.Cancel(id, requestId, requestId, random.chance(0.4), target);
      case RESTART ->
          new Request.Restart(
              id,
              random.between(0, run.head.checkpoints()),
              0,
              requestId,
              target,
              "",
              random.chance(0.5));
      case DELETE -> new Request.Delete(id, run.info.run(), requestId);
      case REPEAT ->
          pickRandom(
              earlierRequests.subList(
                  Math.max(0, earlierRequests.size() - random.pick(2, 10, 60)),
                  earlierRequests.size()));
      case PUT_SCHEDULE ->
          new Request.CreateSchedule(
              schedule(), requestId, random.chance(0.4), scheduleRevision(engine));
      case CHANGE_SCHEDULE -> {
        long fromMs = engine.clock().appliedMs() - random.between(0, 3_000);
        yield new Request.ChangeSchedule(
            SCHEDULE,
            random.chance(0.4)
                ? Request.ChangeSchedule.Kind.RESUME
                : random.pick(Request.ChangeSchedule.Kind.values()),
            fromMs,
            fromMs + 2_000,
            requestId,
            scheduleRevision(engine));
      }
      case CHANGE_EXPORTER -> {
        Request.ChangeExporter.Kind change =
            random.chance(0.4)
                ? Request.ChangeExporter.Kind.ATTACH
                : random.pick(Request.ChangeExporter.Kind.values());
        boolean skips = change == Request.ChangeExporter.Kind.SKIP;
        yield new Request.ChangeExporter(
            ExportDestination.NAME, change, skips ? id : "", skips ? run.info.run() : 0, requestId);
      }
      case PUT_QUEUE -> {
        String queue = anyQueue();
        yield new Request.PutQueue(
            queue, limits(), random.chance(0.3), requestId, queueRevision(engine, queue));
      }
      case CHANGE_QUEUE -> {
        String queue = anyQueue();
        yield new Request.ChangeQueue(
            queue,
            random.chance(0.4)
                ? Request.ChangeQueue.Kind.RESUME
                : random.pick(Request.ChangeQueue.Kind.values()),
            requestId,
            queueRevision(engine, queue));
      }
    };
  }

  private Request.Start start(String id, long delayMs) {
    return new Request.Start(
        OperatedWorkflow.TYPE,
        0,
        id,
        padded(random.chance(0.9) ? usualInput : Action.EFFECT),
        random.chance(0.3) ? random.between(100, 4_000) : Request.Start.NO_TIMEOUT,
        Map.of("id", id),
        delayMs);
  }

  private Request.StartAgain startWithOptions(String id, String requestId) {
    QueueEntry queue = queueEntry();
    boolean signals = random.chance(0.4);
    boolean updates = !signals && random.chance(0.25);
    return new Request.StartAgain(
        start(id, queue == null && random.chance(0.2) ? random.between(1, 1_000) : 0),
        requestId,
        random.pick(IdReuse.NEVER, IdReuse.IF_FAILED, IdReuse.IF_ENDED, IdReuse.IF_ENDED),
        signals ? OperatedWorkflow.SIGNAL : updates ? OperatedWorkflow.UPDATE : "",
        signals ? padded(pickRandom(actions)) : updates ? padded(requestId) : new byte[0],
        false,
        queue,
        updates);
  }

  private @Nullable QueueEntry queueEntry() {
    return random.chance(queueChance)
        ? new QueueEntry(
            OperatedWorkflow.RUN_QUEUE,
            random.pick("", "a", "b"),
            random.pick(1, 5, 5),
            random.pick("", "", "unique"))
        : null;
  }

  private QueueLimits limits() {
    QueueLimits limits =
        QueueLimits.atMost(random.nextInt(4))
            .withRunningPerKey(random.nextInt(3))
            .withWaiting(random.pick(3L, 100L))
            .withLongSleep(Duration.ofMillis(random.pick(0L, 500L)))
            .withKeptFor(Duration.ofSeconds(QueueLimits.MIN_KEPT_SECONDS));
    return random.chance(0.4)
        ? limits.withRate(random.pick(1, 1, 4), Duration.ofSeconds(1))
        : limits;
  }

  private Schedule schedule() {
    Action input = random.pick(Action.WAIT, Action.WAIT, Action.CONTINUE, Action.FAIL);
    ScheduleTiming timing =
        random.chance(0.1)
            ? ScheduleTiming.cron("* * * * *", ZoneOffset.UTC)
            : ScheduleTiming.every(Duration.ofMillis(random.pick(1_000L, 1_000L, 1_300L)));
    return new Schedule(
            SCHEDULE,
            OperatedWorkflow.TYPE,
            // The input of a schedule is never offloaded.
            values.isEncrypted() ? padded(input) : json(input),
            timing,
            ScheduleModel.randomPolicy(random),
            random.pick(500L, 10_000L),
            Map.of(),
            0,
            Schedule.Progress.NONE)
        .withQueue(queueEntry());
  }

  private String scheduleRevision(WorkflowEngine engine) {
    return random.chance(0.3)
            && engine.views().answer(new Request.AskSchedules(SCHEDULE))
                instanceof Answer.Schedules found
        ? found.schedules().getFirst().revision()
        : "";
  }

  private String queueRevision(WorkflowEngine engine, String queue) {
    return random.chance(0.3)
            && engine.views().answer(new Request.AskQueues(queue)) instanceof Answer.Queues found
        ? found.queues().getFirst().revision()
        : "";
  }

  private String anyQueue() {
    return random.chance(0.7) ? OperatedWorkflow.RUN_QUEUE : OperatedWorkflow.EFFECT_QUEUE;
  }

  private String anyId() {
    return "w" + random.nextInt(workflows);
  }

  private <T> T pickRandom(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  private byte[] padded(Object value) {
    return json(values.pad(value.toString()));
  }

  static byte[] json(Object text) {
    return ("\"" + text + "\"").getBytes(StandardCharsets.UTF_8);
  }
}
