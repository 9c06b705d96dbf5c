package io.raftoral.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftoral.console.TestConsole.Reply;
import io.raftoral.workflow.AesGcm;
import io.raftoral.workflow.Completion;
import io.raftoral.workflow.ConsoleOptions;
import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.EncryptionKeys;
import io.raftoral.workflow.HistoryEntry;
import io.raftoral.workflow.OutcomeUnknownException;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.SideEffectFailedException;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.WorkflowType;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/**
 * Tests the HTTP worker protocol against a real node. Each test uses its workflow ID as the name of
 * its task.
 */
@Timeout(120)
class HttpWorkerTest {
  private static final String WORKER_TOKEN = "0123456789abcdef-worker";
  private static final String READER_TOKEN = "0123456789abcdef-reader";
  private static final String OPERATOR_TOKEN = "0123456789abcdef-operator";
  private static final String[] WORKER = {"Authorization", "Bearer " + WORKER_TOKEN};
  private static final String[] READER = {"Authorization", "Bearer " + READER_TOKEN};
  private static final BlockingQueue<String> COMPLETION_TOKENS = new LinkedBlockingQueue<>();

  record Page(String text) {}

  private static final WorkflowType<String, String> RENDER =
      WorkflowType.of(
          "render",
          1,
          String.class,
          String.class,
          (context, task) -> {
            TaskType<String, Page> type =
                TaskType.of(task, String.class, Page.class)
                    .withTimeout(Duration.ofDays(1))
                    .withRetry(RetryPolicy.exponential(3, Duration.ofMillis(1)));
            try {
              Page page = context.task(type, "input of " + task).call();
              return page == null ? "no page" : page.text();
            } catch (SideEffectFailedException failed) {
              return "failed: " + failed.getMessage();
            }
          });

  private static final WorkflowType<String, String> SCAN =
      WorkflowType.of(
          "scan",
          1,
          String.class,
          String.class,
          (context, _) -> {
            Completion<Page> scan = context.completion("scan", Page.class);
            var _ =
                context
                    .sideEffect("submit", Boolean.class, _ -> COMPLETION_TOKENS.add(scan.token()))
                    .withTimeout(Duration.ofMinutes(1))
                    .call();
            return scan.await().text();
          });

  private static final WorkflowType<String, String> PAY =
      WorkflowType.of(
          "pay",
          1,
          String.class,
          String.class,
          (context, task) -> {
            TaskType<String, String> type =
                TaskType.of(task, String.class, String.class)
                    .withTimeout(Duration.ofDays(1))
                    .withRetry(RetryPolicy.NONE);
            try {
              return context
                  .task(type, "")
                  .withDelivery(Delivery.AT_MOST_ONCE)
                  .withCancellationWait(Duration.ofHours(1))
                  .call();
            } catch (OutcomeUnknownException unknown) {
              return "unknown";
            }
          });

  private static final WorkflowType<Object, Object> RELAY =
      WorkflowType.of(
          "relay",
          1,
          Object.class,
          Object.class,
          (context, input) ->
              context
                  .task(
                      TaskType.of(context.workflowId(), Object.class, Object.class)
                          .withTimeout(Duration.ofDays(1))
                          .withRetry(RetryPolicy.NONE),
                      input)
                  .call());

  @TempDir private static Path directory;
  private static TestConsole console;

  @BeforeAll
  static void open() throws IOException {
    Path tokens =
        Files.writeString(
            directory.resolve("tokens"),
            "worker token py "
                + WORKER_TOKEN
                + "\nreader token wall "
                + READER_TOKEN
                + "\noperator token ops "
                + OPERATOR_TOKEN);
    console = TestConsole.open(directory.resolve("n1"), List.of(RENDER, SCAN, PAY, RELAY), tokens);
  }

  @AfterAll
  static void close() {
    console.close();
  }

  private static String takeBody(String task, int leaseMs) {
    return "{\"worker\": \"w-"
        + task
        + "\", \"tasks\": [\""
        + task
        + "\"], \"leaseMs\": "
        + leaseMs
        + "}";
  }

  private static JsonNode take(String task, int leaseMs) {
    Reply reply = console.post("/tasks/take", takeBody(task, leaseMs), WORKER);
    assertThat(reply.json().path("executions")).as(reply.body()).hasSize(1);
    return reply.json().at("/executions/0");
  }

  private static JsonNode take(String task) {
    return take(task, 600_000);
  }

  private static void start(String task) {
    var _ = console.client().start(RENDER, task, task);
  }

  private static String resultOf(String id) {
    return console.get("/runs/" + id + "/result", READER).json().path("result").asString();
  }

  private static Reply send(JsonNode execution, String action, String body) {
    return console.post("/tasks/" + execution.get("id").asString() + "/" + action, body, WORKER);
  }

  private static String page(String text) {
    return "{\"value\": {\"text\": \"" + text + "\"}}";
  }

  private static void assertProblem(Reply reply, int status, String code, String detail) {
    assertThat(reply.status()).as(reply.body()).isEqualTo(status);
    assertThat(reply.json().get("code").asString()).isEqualTo(code);
    assertThat(reply.json().get("detail").asString()).contains(detail);
  }

  private static JsonNode list(String task) {
    return console.get("/tasks?task=" + task, READER).json();
  }

  @Test
  void requestsThatWaitForAResultDoNotLockOutTheWorker() throws Exception {
    URI address = URI.create(console.console.url());
    String request =
        "GET /api/v1/runs/awaited/result?waitSeconds=60 HTTP/1.1\r\nHost: "
            + address.getAuthority()
            + "\r\nAuthorization: "
            + READER[1]
            + "\r\n\r\n";
    List<Socket> waitingSockets = new ArrayList<>();
    try {
      for (int i = 0; i <= WaitLimit.MAX_RESULTS; i++) {
        waitingSockets.add(console.connect());
      }
      start("awaited");
      JsonNode execution = take("awaited");
      for (Socket socket : waitingSockets) {
        socket.getOutputStream().write(request.getBytes(StandardCharsets.UTF_8));
      }
      List<Future<String>> statuses = waitingSockets.stream().map(TestConsole::readStatus).toList();
      int rejected =
          await()
              .atMost(Duration.ofMinutes(1))
              .until(
                  () -> statuses.stream().map(Future::isDone).toList().indexOf(true),
                  found -> found >= 0);
      assertThat(statuses.get(rejected).get()).isEqualTo("429");
      // Ends only if the server closes the connection.
      assertThat(waitingSockets.get(rejected).getInputStream().readAllBytes()).isNotEmpty();

      assertThat(send(execution, "heartbeat", "{}").status()).isEqualTo(200);
      assertThat(send(execution, "result", page("done")).status()).isEqualTo(200);
      for (int i = 0; i < statuses.size(); i++) {
        assertThat(statuses.get(i).get()).isEqualTo(i == rejected ? "429" : "200");
      }
    } finally {
      for (Socket socket : waitingSockets) {
        socket.close();
      }
    }
  }

  @Test
  void aTaskIsListedTakenAndCompleted() {
    start("plain");
    await().until(() -> list("plain").at("/tasks/0/waiting").asInt(0) == 1);
    assertThat(list("plain").at("/tasks/0/oldestWorkflow").asString()).isEqualTo("plain");
    assertThat(list("plain").get("workers")).isEmpty();
    assertThat(list("another").get("demand").asInt()).isZero();

    JsonNode execution = take("plain");
    assertThat(execution.get("input").asString()).isEqualTo("input of plain");
    assertThat(execution.get("attempt").asInt()).isEqualTo(1);
    JsonNode running = list("plain");
    assertThat(running.get("demand").asInt()).isEqualTo(1);
    assertThat(running.at("/tasks/0/running").asInt()).isEqualTo(1);
    assertThat(running.at("/workers/0/worker").asString()).isEqualTo("w-plain");

    assertThat(send(execution, "heartbeat", "").status()).isEqualTo(200);
    assertThat(send(execution, "result", page("first")).status()).isEqualTo(200);
    assertProblem(
        send(execution, "result", page("second")),
        409,
        "DUPLICATE_RESULT",
        execution.get("id").asString());
    assertThat(resultOf("plain")).isEqualTo("first");
  }

  @Test
  void aCancelledWorkflowWaitsForTheResultOfAStoppedTask() {
    var run = console.client().start(PAY, "stopped", "stopped");
    JsonNode execution = take("stopped");
    run.cancel("not needed");

    await()
        .atMost(Duration.ofMinutes(1))
        .untilAsserted(() ->
            assertProblem(send(execution, "heartbeat", ""), 410, "STOP_REQUESTED", "cancelled"));
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> send(execution, "result", json("{'value': 'paid'}")).status() != 503);
    assertThat(run.result()).isEqualTo("paid");
  }

  @Test
  void anInputThatTheOnlyWorkerDeclinesFailsWithItsReason() {
    var run = console.client().start(PAY, "declined", "declined");
    String failure = json("{'failure': {'type': 'ValueError', 'message': 'unknown currency'}}");

    assertThat(send(take("declined"), "release", failure).status()).isEqualTo(200);
    assertThatThrownBy(run::result).hasMessageContaining("unknown currency");
  }

  private static String json(String singleQuoted) {
    return singleQuoted.replace('\'', '"');
  }

  @Test
  void aMisspelledPropertyIsRejectedWithBothNames() {
    start("misspelled");
    assertProblem(
        send(take("misspelled"), "result", json("{'value': {'Text': 'a'}}")),
        422,
        "RESULT_MALFORMED",
        json("has 'Text', but Page declares 'text'"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"json", "text"})
  void numbersKeepTheirDigitsAndTheHistoryNamesTheWorker(String form) {
    String numbers = "[9007199254740993,0.10000000000000000001e0,-0.0]";
    String value =
        form.equals("json")
            ? numbers
            : json("{'text':'" + numbers + "','length':" + numbers.length() + "}");
    String query = "?values=" + form;
    String start = json("{'type': 'relay', 'id': '" + form + "', 'input': " + value + "}");
    assertThat(
            console
                .post("/runs" + query, start, "Authorization", "Bearer " + OPERATOR_TOKEN)
                .status())
        .isEqualTo(200);

    Reply taken = console.post("/tasks/take" + query, takeBody(form, 600_000), WORKER);
    assertThat(taken.body()).contains("\"input\":" + value);
    JsonNode execution = taken.json().at("/executions/0");
    for (String invalid : List.of("1", "{'text': '[1'}", "{'text': '1', 'page': 2}")) {
      assertProblem(
          send(execution, "result?values=text", json("{'value': " + invalid + "}")),
          400,
          "BAD_REQUEST",
          "string of JSON");
    }
    assertThat(send(execution, "result" + query, "{\"value\": " + value + "}").status())
        .isEqualTo(200);

    assertThat(console.get("/runs/" + form + "/result" + query, READER).body()).contains(value);
    assertThat(
            console
                .get("/runs/" + form + "/journal", READER)
                .json()
                .at("/entries/0/worker")
                .asString())
        .isEqualTo("w-" + form);
  }

  @Test
  void aFailureWithARetryDelayKeepsItsTypeAndStack() {
    String failure =
        json(
            "{'failure': {'type': 'Busy', 'message': 'later', 'retryAfterMs': 3600000, 'stack': ['jobs.pay(jobs.py:7)']}}");
    var run = console.client().start(RELAY, "busy-once", 1);
    assertThat(send(take("busy-once"), "result", failure).status()).isEqualTo(200);
    assertThatThrownBy(run::result)
        .hasMessageContaining("Busy: later")
        .hasMessageNotContaining("RetryLater")
        .hasStackTraceContaining("jobs.pay(jobs.py:7)");

    start("delayed");
    assertThat(send(take("delayed"), "result", failure).status()).isEqualTo(200);
    HistoryEntry timer =
        await()
            .until(
                () -> console.client().history("delayed").toList(), entries -> entries.size() > 1)
            .get(1);
    assertThat(Instant.parse(timer.value())).isAfter(timer.time().plus(Duration.ofMinutes(50)));
  }

  @Test
  void aTaskReceivesTheHeadersAndTheTraceContextOfTheFirstStart() {
    String start =
        json("{'type': 'relay', 'id': 'traced', 'input': 1, 'headers': {'tenant': 'a'}}");
    String trace = "00-" + "a".repeat(32) + "-" + "b".repeat(16) + "-01";
    for (String parent : List.of(trace, trace.replace('b', 'c'), "invalid")) {
      assertThat(
              console
                  .post(
                      "/runs",
                      start,
                      "Authorization",
                      "Bearer " + OPERATOR_TOKEN,
                      "traceparent",
                      parent,
                      "tracestate",
                      "v=1")
                  .status())
          .isEqualTo(200);
    }
    assertThat(take("traced").get("headers").toString())
        .isEqualTo(json("{'tenant':'a','traceparent':'" + trace + "','tracestate':'v=1'}"));
  }

  @Test
  void abandonedHandlersAreListedAsRunning() {
    for (int count : new int[] {3, 0}) {
      String report =
          json("{'worker': 'hung', 'tasks': ['hang'], 'max': 0, 'abandoned': " + count + "}");
      assertThat(console.post("/tasks/take", report, WORKER).status()).isEqualTo(200);
      await().until(() -> list("hang").at("/workers/0/running").asInt(-1) == count);
    }
  }

  @Test
  void onlyAFullyHungWorkerDoesNotCountForItsTasks() {
    for (boolean hung : new boolean[] {true, false}) {
      String report =
          json(
              "{'worker': 'full', 'tasks': ['fill'], 'max': 0, 'abandoned': 2, 'hung': "
                  + hung
                  + "}");
      assertThat(console.post("/tasks/take", report, WORKER).status()).isEqualTo(200);
      await().until(() -> list("fill").at("/tasks/0/workers").asInt(-1) == (hung ? 0 : 1));
    }
  }

  @Test
  void aLateResultDoesNotCompleteTheNextAttempt() {
    start("late");
    JsonNode first = take("late", 1_000);
    JsonNode second = take("late");
    assertThat(second.get("attempt").asInt()).isEqualTo(2);
    assertThat(second.get("operationKey")).isEqualTo(first.get("operationKey"));
    assertProblem(
        send(first, "heartbeat", "{}"), 410, "EXECUTION_GONE", first.get("id").asString());
    assertProblem(
        send(first, "result", page("late")), 410, "EXECUTION_GONE", first.get("id").asString());
    assertThat(send(second, "result", page("in time")).status()).isEqualTo(200);
    assertThat(resultOf("late")).isEqualTo("in time");
  }

  @Test
  void aRetryReceivesTheProgressAndAFinalFailureEndsTheTask() {
    start("failing");
    JsonNode first = take("failing");
    assertThat(first.has("progress")).isFalse();
    assertThat(
            send(first, "heartbeat", "{\"progress\": {\"page\": 12345678901234567890}}").status())
        .isEqualTo(200);
    assertThat(
            send(first, "result", "{\"failure\": {\"type\": \"OSError\", \"retryAfterMs\": 1}}")
                .status())
        .isEqualTo(200);
    JsonNode second = take("failing");
    assertThat(second.get("progress").toString()).isEqualTo("{\"page\":12345678901234567890}");
    String failure =
        "{\"failure\": {\"type\": \"ValueError\", \"message\": \"no font\", \"retryable\": false, \"fields\": {\"a\": null}}}";
    assertThat(send(second, "result", failure).status()).isEqualTo(200);
    assertThat(resultOf("failing")).contains("failed", "ValueError", "no font");
  }

  @Test
  void aTimeoutLeavesTheOutcomeOfAnAtMostOnceTaskUnknown() {
    var run = console.client().start(PAY, "pay", "pay");
    assertThat(
            send(
                    take("pay"),
                    "result",
                    "{\"failure\": {\"type\": \"ReadTimeout\", \"timedOut\": true}}")
                .status())
        .isEqualTo(200);
    assertThat(run.result()).isEqualTo("unknown");
  }

  @Test
  void aMalformedRequestRecordsNothing() {
    start("malformed");
    JsonNode execution = take("malformed");
    List<String> bodies =
        List.of(
            "",
            "{}",
            "null",
            "[1]",
            "{\"value\": ",
            "{\"value\": 1} 2",
            "{\"result\": 1}",
            "{\"failure\": null}",
            "{\"failure\": {}}",
            "{\"failure\": \"oops\"}",
            "{\"value\": 1, \"failure\": {\"type\": \"E\"}}",
            "{\"failure\": {\"type\": \"E\", \"retryAfterMs\": -1}}",
            "{\"value\": " + "[".repeat(2_000));
    for (String body : bodies) {
      assertProblem(send(execution, "result", body), 400, "BAD_REQUEST", "");
    }
    assertProblem(
        send(execution, "result", page("x".repeat(5 << 20))), 413, "BAD_REQUEST", "4 MiB");
    String id = execution.get("id").asString();
    assertProblem(
        console.post("/tasks/nonsense/result", page("x"), WORKER),
        400,
        "BAD_REQUEST",
        "not an execution ID");
    for (String other :
        List.of(id + "0", id.replaceFirst("\\.\\p{XDigit}+\\.", ".0."), id.replace("n1", "n2"))) {
      assertProblem(
          console.post("/tasks/" + other + "/result", page("x"), WORKER),
          410,
          "EXECUTION_GONE",
          other);
    }
    assertThat(send(execution, "result", "{\"value\": null}").status()).isEqualTo(200);
    assertThat(resultOf("malformed")).isEqualTo("no page");
  }

  @Test
  void aMistypedResultBlocksItsRunAndAnOversizedOneFailsItsTask() {
    start("mistyped");
    assertProblem(
        send(take("mistyped"), "result", "{\"value\": [1, 2]}"),
        422,
        "RESULT_MALFORMED",
        "mistyped");
    await()
        .atMost(Duration.ofMinutes(1))
        .untilAsserted(() ->
            assertThat(console.get("/runs/mistyped", READER).body())
                .contains("the run has not failed"));
    for (int kilobytes : new int[] {1_100, 3_500}) {
      String task = "large-" + kilobytes;
      start(task);
      assertProblem(
          send(take(task), "result", page("x".repeat(kilobytes << 10))),
          413,
          "RESULT_TOO_LARGE",
          "bytes");
      assertThat(console.get("/runs/" + task + "/result", READER).body())
          .contains("FAILED", "LimitExceededException");
    }
  }

  @Test
  void anInvalidPollRequestNamesTheInvalidField() {
    String valid = "\"worker\": \"w\", \"tasks\": [\"t\"]";
    assertProblem(
        console.post("/tasks/take", "{\"tasks\": [\"t\"]}", WORKER), 400, "BAD_REQUEST", "worker");
    for (String tasks : List.of("null", "[]", "[null]", "[\"a b\"]", "\"t\"")) {
      assertProblem(
          console.post("/tasks/take", "{\"worker\": \"w\", \"tasks\": " + tasks + "}", WORKER),
          400,
          "BAD_REQUEST",
          "task");
    }
    assertProblem(
        console.post("/tasks/take", "{" + valid + ", \"max\": 0}", WORKER),
        400,
        "BAD_REQUEST",
        "max");
    assertProblem(
        console.post("/tasks/take", "{" + valid + ", \"waitMs\": 30001}", WORKER),
        400,
        "BAD_REQUEST",
        "waitMs");
    assertProblem(
        console.post("/tasks/take", "{" + valid + ", \"leaseMs\": 5}", WORKER),
        400,
        "BAD_REQUEST",
        "lease");
    assertThat(console.post("/tasks/take", "{" + valid + ", \"waitMs\": 0}", WORKER).body())
        .isEqualTo("{\"executions\":[]}");
  }

  @Test
  void aReleasedTaskKeepsItsAttemptAndATerminatedOneIsGone() {
    start("released");
    assertThat(send(take("released"), "release", "").status()).isEqualTo(200);
    JsonNode again = take("released");
    assertThat(again.get("attempt").asInt()).isEqualTo(1);
    console.client().terminate("released", "test");
    await().until(() -> send(again, "heartbeat", "{}").status() == 410);
  }

  private static Socket openPoll(Socket socket, String task) throws IOException {
    String body = takeBody(task, 600_000);
    String request =
        "POST /api/v1/tasks/take HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer "
            + WORKER_TOKEN
            + "\r\nContent-Type: application/json\r\nContent-Length: "
            + body.length()
            + "\r\n\r\n"
            + body;
    socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
    return socket;
  }

  @Test
  void aDisconnectedWorkersPollLosesNoTask() throws IOException {
    try (Socket socket = openPoll(console.connect(), "abandoned")) {
      await().until(() -> list("abandoned").get("workers").size() == 1);
      socket.shutdownOutput();
      // The server closes its side when it notices.
      assertThat(new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8))
          .doesNotContain("input");
    }
    // The server cancels the poll after closing its socket, but before it reads another request.
    assertThat(list("abandoned").get("demand").asInt()).isZero();
    start("abandoned");
    await().until(() -> list("abandoned").get("demand").asInt() == 1);
    assertThat(take("abandoned").get("attempt").asInt()).isEqualTo(1);
  }

  @Test
  void tooManyPollsAreRejectedAndResultsStillPass(@TempDir Path data) throws IOException {
    List<Socket> polls = new ArrayList<>();
    try (TestConsole busy = TestConsole.open(data, List.of(RENDER))) {
      // Connect first: TLS handshakes could outlast the first polls.
      for (int i = 0; i < TaskRoutes.MAX_POLLS; i++) {
        polls.add(busy.connect());
      }
      var run = busy.client().start(RENDER, "busy", "busy");
      String id =
          busy.post("/tasks/take", takeBody("busy", 600_000))
              .json()
              .at("/executions/0/id")
              .asString();
      for (int i = 0; i < TaskRoutes.MAX_POLLS; i++) {
        openPoll(polls.get(i), "idle-" + i);
      }
      await()
          .until(() -> busy.get("/tasks").json().get("workers").size() == TaskRoutes.MAX_POLLS + 1);
      assertProblem(busy.post("/tasks/take", takeBody("busy", 600_000)), 429, "OVERLOADED", "128");
      assertThat(busy.post("/tasks/" + id + "/result", page("done")).status()).isEqualTo(200);
      assertThat(run.result()).isEqualTo("done");
    } finally {
      for (Socket poll : polls) {
        poll.close();
      }
    }
  }

  @Test
  void aCompletionAcceptsOnlyItsFirstValidResponse() throws InterruptedException {
    var run = console.client().start(SCAN, "scan", "");
    String path = "/completions/" + COMPLETION_TOKENS.take();
    assertProblem(console.post(path, "", WORKER), 400, "BAD_REQUEST", "exactly one");
    assertProblem(
        console.post(path, "{\"failure\": {}}", WORKER), 400, "BAD_REQUEST", "failure.message");
    assertProblem(console.post(path + "x", page("clean"), WORKER), 400, "BAD_REQUEST", "token");
    assertThat(console.post(path, page("clean"), WORKER).status()).isEqualTo(200);
    assertThat(run.result()).isEqualTo("clean");
    assertThat(console.post(path, page("clean"), WORKER).status()).isEqualTo(200);
    assertThat(console.post(path, page("infected"), WORKER).status()).isEqualTo(409);

    var _ = console.client().start(SCAN, "failed-scan", "");
    path = "/completions/" + COMPLETION_TOKENS.take();
    assertThat(console.post(path, "{\"failure\": {\"message\": \"unreadable\"}}", WORKER).status())
        .isEqualTo(200);
    assertThat(console.get("/runs/failed-scan/result", READER).body())
        .contains("FAILED", "unreadable");
  }

  @Test
  void aWorkerTokenIsValidForTheWorkerProtocolAndNothingElse() {
    Set<String> protocol =
        Set.of(
            "POST /tasks/take",
            "POST /tasks/{execution}/heartbeat",
            "POST /tasks/{execution}/result",
            "POST /tasks/{execution}/release",
            "POST /completions/{token}");
    Set<String> operations = Document.read().operations().keySet();
    assertThat(operations).containsAll(protocol).hasSizeGreaterThan(40);
    for (String operation : operations) {
      String[] parts = operation.replaceAll("\\{\\w+}", "x").split(" ", 2);
      for (String path : List.of(parts[1], parts[1] + "?dryRun=true")) {
        int status = console.send(parts[0], path, null, WORKER).status();
        if (protocol.contains(operation)) {
          assertThat(status).as(path).isEqualTo(400);
          assertThat(console.send(parts[0], path, null, READER).status()).as(path).isEqualTo(403);
          assertThat(console.send(parts[0], path, null).status()).as(path).isEqualTo(401);
        } else if (!operation.equals("GET /tasks")) {
          assertThat(status).as("%s %s", parts[0], path).isEqualTo(403);
        }
      }
    }
    assertThat(console.get("/tasks", WORKER).status()).isEqualTo(200);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anEncryptedInputNeedsAConsoleThatMayDecrypt(boolean mayDecrypt, @TempDir Path data)
      throws Exception {
    ConsoleOptions options = ConsoleTransport.options();
    try (RaftoralNode node =
            Raftoral.node("n1")
                .cluster("test")
                .listen("127.0.0.1:0")
                .peers("n1=127.0.0.1:0")
                .dataDir(data)
                .register(RENDER)
                .valueCodec(AesGcm.of(EncryptionKeys.NONE.withEncrypting("k1", new byte[16])))
                .console(mayDecrypt ? options.withValues() : options)
                .start();
        HttpClient http = ConsoleTransport.client(false)) {
      var _ = node.client().start(RENDER, "secret", "secret");
      HttpRequest request =
          HttpRequest.newBuilder(
                  URI.create(
                      node.client().clusterStatus().nodes().getFirst().console()
                          + "/api/v1/tasks/take"))
              .header("Content-Type", "application/json")
              .POST(HttpRequest.BodyPublishers.ofString(takeBody("secret", 10_000)))
              .build();
      HttpResponse<String> response = http.send(request, HttpResponse.BodyHandlers.ofString());
      assertThat(response.statusCode()).isEqualTo(mayDecrypt ? 200 : 403);
      assertThat(response.body()).contains(mayDecrypt ? "input of secret" : "--console-values");
    }
  }
}
