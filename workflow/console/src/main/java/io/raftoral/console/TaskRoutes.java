package io.raftoral.console;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.raftoral.console.web.Call;
import io.raftoral.console.web.Json;
import io.raftoral.console.web.Problem.ProblemException;
import io.raftoral.console.web.Route;
import io.raftoral.proto.log.QueuedLog;
import io.raftoral.transport.http.HttpAnswer;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralException;
import io.raftoral.workflow.TaskStatus;
import io.raftoral.workflow.Tasks;
import io.raftoral.workflow.Worker;
import io.raftoral.workflow.internal.access.AccessRole;
import io.raftoral.workflow.internal.access.Permission;
import io.raftoral.workflow.internal.payload.Envelopes;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import tools.jackson.databind.JsonNode;

/**
 * The worker protocol over HTTP, and the list of open tasks. The console keeps no state about
 * executions (attempts of tasks): an execution ID names its node, so a worker may send each request
 * to a different console.
 */
final class TaskRoutes {
  /**
   * Limits long polls to a fraction of the server's connections, so that idle workers cannot lock
   * out heartbeats, results and operators.
   */
  static final int MAX_POLLS = 128;

  private static final long DEFAULT_WAIT_MS = 20_000;
  private static final long MAX_WAIT_MS = 30_000;
  private static final long MAX_RETRY_AFTER_MS = Duration.ofDays(365).toMillis();
  private static final int MAX_EXECUTIONS = 1_000;
  private static final Logger LOG = QueuedLog.of(TaskRoutes.class);

  private final RaftoralClient client;
  private final RaftoralClient workerClient;
  private final boolean hidesValues;
  private final Semaphore polls = new Semaphore(MAX_POLLS);

  /**
   * Creates the routes.
   *
   * @param workerClient decrypts values, for callers with the worker role
   * @param hidesValues whether the cluster encrypts values and {@code client} cannot decrypt them
   */
  TaskRoutes(RaftoralClient client, RaftoralClient workerClient, boolean hidesValues) {
    this.client = client;
    this.workerClient = workerClient;
    this.hidesValues = hidesValues;
  }

  List<Route> routes() {
    return List.of(
        Route.get("/tasks", this::list, "task").requiring(Permission.READ_TASKS),
        workerRoute("/tasks/take", this::take).with("values").asLongPoll(),
        workerRoute("/tasks/{execution}/heartbeat", this::heartbeat).with("values"),
        workerRoute("/tasks/{execution}/result", this::result).with("values"),
        workerRoute("/tasks/{execution}/release", this::releaseOrDecline),
        new Route("POST", "/completions/{token}", Permission.COMPLETE, this::complete, Set.of())
            .with("values"));
  }

  /**
   * Reports an outage of the value codec as retryable, so that the worker neither exits nor drops a
   * result.
   */
  private static Route workerRoute(String template, Route.Action action) {
    return Route.worker(
        template,
        call -> {
          try {
            return action.answer(call);
          } catch (PayloadException failed) {
            throw Envelopes.isCodecOutage(failed)
                ? new ProblemException(503, "UNAVAILABLE", String.valueOf(failed.getMessage()))
                : failed;
          }
        });
  }

  private Tasks tasks(Call call) {
    if (call.caller().roles().contains(AccessRole.WORKER)) {
      return workerClient.tasks();
    }
    if (hidesValues) {
      throw new ProblemException(
          403,
          "FORBIDDEN",
          "the cluster encrypts values, and this console decrypts them only for workers: use a token with the"
              + " worker role, or show values to all users with --console-values");
    }
    return client.tasks();
  }

  private HttpAnswer list(Call call) {
    String only = call.text("task");
    TaskStatus status = client.tasks().status();
    List<TaskView> tasks =
        status.tasks().stream()
            .filter(task -> only == null || task.name().equals(only))
            .map(TaskView::of)
            .toList();
    List<WorkerView> workers =
        status.workers().stream()
            .filter(worker -> only == null || worker.tasks().contains(only))
            .map(worker ->
                new WorkerView(
                    worker.name(), worker.tasks(), worker.running(), worker.lastSeen().toMillis()))
            .toList();
    long demand = tasks.stream().mapToLong(TaskView::demand).sum();
    return Json.ok(new TaskListView(demand, tasks, workers, status.unresponsiveNodes()));
  }

  private record TakeBody(
      @Nullable String worker,
      @Nullable List<@Nullable String> tasks,
      @Nullable Long max,
      @Nullable Long abandoned,
      @Nullable Boolean hung,
      @Nullable Long leaseMs,
      @Nullable Long waitMs) {}

  private HttpAnswer take(Call call) {
    Tasks tasks = tasks(call);
    TakeBody body = call.body(TakeBody.class);
    if (body.worker() == null) {
      throw ProblemException.badRequest(
          "the body needs \"worker\": a name for this process, which operators see");
    }
    if (body.tasks() == null || body.tasks().contains(null)) {
      throw ProblemException.badRequest(
          "the body needs \"tasks\": a list of task names, such as [\"render\"]");
    }
    String worker = body.worker();
    List<String> names = body.tasks().stream().map(Objects::requireNonNull).toList();
    String denial = call.caller().taskDenial(names);
    if (denial != null) {
      throw new ProblemException(403, "FORBIDDEN", denial);
    }
    Values values = Values.whole(call);
    int max = (int) inRange("max", body.max(), body.abandoned() == null ? 1 : 0, MAX_EXECUTIONS, 1);
    if (body.abandoned() != null) {
      tasks.reportAbandoned(
          worker,
          names,
          (int) inRange("abandoned", body.abandoned(), 0, Integer.MAX_VALUE, 0),
          Boolean.TRUE.equals(body.hung()));
    }
    if (max == 0) {
      return Json.ok(new TakenView(List.of()));
    }
    Duration wait =
        Duration.ofMillis(inRange("waitMs", body.waitMs(), 0, MAX_WAIT_MS, DEFAULT_WAIT_MS));
    Duration lease =
        body.leaseMs() == null ? Worker.DEFAULT_LEASE : Duration.ofMillis(body.leaseMs());
    List<Tasks.Execution> taken =
        whileConnected(connected -> tasks.take(worker, names, max, lease, wait, connected));
    return Json.ok(
        new TakenView(taken.stream().map(each -> ExecutionView.of(each, values)).toList()));
  }

  /**
   * Polls for tasks on a separate thread, because the server interrupts the request's thread when
   * the worker disconnects. An aborted poll would leave tasks leased to no worker, and cost each an
   * attempt.
   */
  private List<Tasks.Execution> whileConnected(
      Function<BooleanSupplier, List<Tasks.Execution>> take) {
    if (!polls.tryAcquire()) {
      throw new ProblemException(
          429,
          "OVERLOADED",
          "this console already serves "
              + MAX_POLLS
              + " take requests: retry, or spread the workers over more consoles");
    }
    AtomicBoolean connected = new AtomicBoolean(true);
    CompletableFuture<List<Tasks.Execution>> taken =
        CompletableFuture.supplyAsync(
            () -> {
              try {
                return take.apply(connected::get);
              } finally {
                polls.release();
              }
            },
            Thread.ofVirtual().name("raftoral-http-take")::start);
    try {
      List<Tasks.Execution> executions = taken.get();
      if (Thread.interrupted()) {
        // get() prefers a result to an interrupt.
        throw new InterruptedException();
      }
      return executions;
    } catch (InterruptedException disconnected) {
      connected.set(false);
      var _ =
          taken.thenAcceptAsync(
              executions -> executions.forEach(this::release), Thread::startVirtualThread);
      Thread.currentThread().interrupt();
      return List.of();
    } catch (ExecutionException failed) {
      throw failed.getCause() instanceof RuntimeException cause
          ? cause
          : new IllegalStateException(failed.getCause());
    }
  }

  private void release(Tasks.Execution execution) {
    try {
      var _ = client.tasks().release(execution.id());
    } catch (RaftoralException failed) {
      LOG.warn(
          "Execution {} of a disconnected worker was not released, and will time out: {}",
          execution.id(),
          failed.getMessage());
    }
  }

  private record HeartbeatBody(@Nullable JsonNode progress) {}

  private HttpAnswer heartbeat(Call call) {
    JsonNode progress = call.body(HeartbeatBody.class).progress();
    String json = progress == null || progress.isNull() ? null : call.value("/progress");
    return answer(tasks(call).heartbeat(call.path("execution"), json));
  }

  private record FailureBody(
      @Nullable String type,
      @Nullable String message,
      @Nullable Boolean retryable,
      @Nullable Long retryAfterMs,
      @Nullable Boolean timedOut,
      @Nullable List<@Nullable String> stack,
      @Nullable Map<String, JsonNode> fields) {

    List<String> frames() {
      return stack == null
          ? List.of()
          : stack.stream().map(frame -> Objects.requireNonNullElse(frame, "")).toList();
    }

    Tasks.TaskFailure toFailure() {
      if (type == null || type.isBlank()) {
        throw ProblemException.badRequest(
            "the body needs \"failure.type\", such as the name of the exception class");
      }
      Map<String, String> json = new TreeMap<>();
      if (fields != null) {
        fields.forEach((name, value) -> json.put(name, String.valueOf(value)));
      }
      String text = Objects.requireNonNullElse(message, "");
      // The engine recognizes by the Java type that the called service may still be processing the
      // call.
      boolean isTimeout = Objects.requireNonNullElse(timedOut, false);
      if (isTimeout && retryAfterMs != null) {
        throw ProblemException.badRequest(
            "a failure cannot have both \"timedOut\" and \"retryAfterMs\"");
      }
      return new Tasks.TaskFailure(
          isTimeout ? TimeoutException.class.getName() : type,
          isTimeout ? type + ": " + text : text,
          Objects.requireNonNullElse(retryable, true),
          Duration.ofMillis(
              inRange("failure.retryAfterMs", retryAfterMs, 0, MAX_RETRY_AFTER_MS, 0)),
          json);
    }
  }

  /**
   * {@code value} is a null node if the body says {@code "value": null}, and null if it has no such
   * field.
   */
  private record ResultBody(@Nullable JsonNode value, @Nullable FailureBody failure) {}

  private HttpAnswer result(Call call) {
    ResultBody body = call.body(ResultBody.class);
    requireValueOrFailure(body.value(), body.failure());
    String execution = call.path("execution");
    return answer(
        body.failure() == null
            ? tasks(call).complete(execution, call.value("/value"))
            : tasks(call).fail(execution, body.failure().toFailure(), body.failure().frames()));
  }

  private record ReleaseBody(@Nullable FailureBody failure) {}

  private HttpAnswer releaseOrDecline(Call call) {
    FailureBody failure = call.body(ReleaseBody.class).failure();
    String execution = call.path("execution");
    return answer(
        failure == null
            ? tasks(call).release(execution)
            : tasks(call).decline(execution, failure.toFailure()));
  }

  private record CompletionBody(@Nullable JsonNode value, @Nullable Reason failure) {
    record Reason(@Nullable String message) {}
  }

  private HttpAnswer complete(Call call) {
    CompletionBody body = call.body(CompletionBody.class);
    requireValueOrFailure(body.value(), body.failure());
    RaftoralClient acting = client.strict().actingFor(call.caller().user());
    if (body.failure() == null) {
      acting.completeJson(call.path("token"), call.value("/value"));
    } else if (body.failure().message() == null) {
      throw ProblemException.badRequest("the body needs \"failure.message\"");
    } else {
      acting.fail(call.path("token"), body.failure().message());
    }
    return Json.ok(AcceptedView.ACCEPTED);
  }

  /**
   * An empty body, for example from a worker that forgot to send one, must not complete a task with
   * null.
   */
  private static void requireValueOrFailure(@Nullable JsonNode value, @Nullable Object failure) {
    if ((value == null) == (failure == null)) {
      throw ProblemException.badRequest(
          "the body needs exactly one of \"value\" and \"failure\"; nothing was recorded, so send it again");
    }
  }

  private static long inRange(
      String field, @Nullable Long value, long min, long max, long otherwise) {
    if (value != null && (value < min || value > max)) {
      throw ProblemException.badRequest(
          "\"" + field + "\" must be from " + min + " to " + max + ", but is " + value);
    }
    return value == null ? otherwise : value;
  }

  private static HttpAnswer answer(Tasks.Receipt receipt) {
    return switch (receipt.verdict()) {
      case ACCEPTED -> Json.ok(AcceptedView.ACCEPTED);
      case GONE ->
          throw new ProblemException(
              410,
              receipt.equals(Tasks.STOP_REQUESTED) ? "STOP_REQUESTED" : "EXECUTION_GONE",
              receipt.message());
      case DUPLICATE -> throw new ProblemException(409, "DUPLICATE_RESULT", receipt.message());
      case TOO_LARGE -> throw new ProblemException(413, "RESULT_TOO_LARGE", receipt.message());
      case MALFORMED -> throw new ProblemException(422, "RESULT_MALFORMED", receipt.message());
    };
  }

  record AcceptedView(boolean accepted) {
    static final AcceptedView ACCEPTED = new AcceptedView(true);
  }

  record TaskListView(
      long demand,
      List<TaskView> tasks,
      List<WorkerView> workers,
      List<String> unresponsiveNodes) {}

  record TaskView(
      String task,
      int waiting,
      int running,
      long demand,
      int workers,
      long oldestAgeMs,
      @Nullable String oldestWorkflow) {
    static TaskView of(TaskStatus.Demand task) {
      return new TaskView(
          task.name(),
          task.waiting(),
          task.running(),
          (long) task.waiting() + task.running(),
          task.workers(),
          task.oldestAge().toMillis(),
          task.waiting() == 0 ? null : task.oldestWorkflowId());
    }
  }

  record WorkerView(String worker, List<String> tasks, int running, long lastSeenMs) {}

  record TakenView(List<ExecutionView> executions) {}

  record ExecutionView(
      String id,
      String task,
      Values.Payload input,
      @JsonInclude(JsonInclude.Include.NON_NULL) Values.@Nullable Payload progress,
      String workflow,
      String workflowType,
      int attempt,
      String idempotencyKey,
      String operationKey,
      long fencingToken,
      Map<String, String> headers,
      long leaseMs) {
    static ExecutionView of(Tasks.Execution execution, Values values) {
      EffectContext effect = execution.effect();
      return new ExecutionView(
          execution.id(),
          effect.effect(),
          values.verbatim(execution.inputJson()),
          execution.progressJson() == null ? null : values.verbatim(execution.progressJson()),
          effect.workflowId(),
          effect.workflowType(),
          effect.attempt(),
          effect.idempotencyKey(),
          effect.operationKey(),
          effect.fencingToken(),
          effect.headers(),
          execution.lease().toMillis());
    }
  }
}
