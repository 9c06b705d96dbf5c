package io.raftoral.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftoral.workflow.HistoryEntry;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.Worker;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Retry;
import io.raftoral.workflow.annotation.SideEffect;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/** A response says what the request has done, not merely that it was accepted. */
@Timeout(120)
@ParameterizedClass
@ValueSource(booleans = {false, true})
class ReportedOutcomesTest {
  public record Receipt(String id, long cents) {}

  public interface Bank {
    Receipt book(String account);

    @SideEffect(timeout = "1m", retry = @Retry(attempts = 1, thenWait = true))
    default Receipt refund(String account) {
      return book(account);
    }

    @SideEffect(timeout = "1m", retry = @Retry(attempts = 1, thenWait = true))
    default <T> T find(Class<T> type) {
      return type.cast(book("unknown"));
    }
  }

  @DistributedWorkflow(name = "order")
  public static class Order {
    private final Bank bank;

    public Order(Bank bank) {
      this.bank = bank;
    }

    public String run(String account) {
      return switch (account) {
        case "free" -> "paid";
        case "refund" -> bank.refund(account).id();
        case "find" -> bank.find(Receipt.class).id();
        case "twice" -> charge("a").id() + charge("b").id();
        case "split" -> String.join("", Workflow.all(List.of("a", "b"), part -> charge(part).id()));
        default -> charge(account).id();
      };
    }

    @SideEffect(timeout = "1m", retry = @Retry(attempts = 1, thenWait = true))
    Receipt charge(String account) {
      return bank.book(account);
    }
  }

  private static final TaskType<String, Receipt> CHARGE =
      TaskType.of("charge", String.class, Receipt.class)
          .withTimeout(Duration.ofMinutes(1))
          .withRetry(RetryPolicy.exponential(2, Duration.ofHours(1)));

  private final Owners owners;
  private final Set<String> repaired = ConcurrentHashMap.newKeySet();
  private final CompletableFuture<Boolean> slowBank = new CompletableFuture<>();
  private TestConsole console;

  ReportedOutcomesTest(boolean everyNode) {
    owners = everyNode ? Owners.EVERY_NODE : Owners.LEADER;
  }

  private Receipt book(String account) {
    if (account.equals("slow")) {
      slowBank.join();
    }
    if (!repaired.contains(account)) {
      throw new IllegalStateException("504");
    }
    return new Receipt(account, 1);
  }

  private String plain(WorkflowContext context, String kind) {
    return switch (kind) {
      case "task" -> context.task(CHARGE, kind).call().id();
      case "mixed" ->
          String.join(
              "",
              context.all(
                  List.of(
                      () -> charge(context, Receipt.class).id(),
                      () -> charge(context, String.class))));
      default -> charge(context, Receipt.class).id();
    };
  }

  private <T> T charge(WorkflowContext context, Class<T> type) {
    return context
        .sideEffect("charge", type, _ -> type.cast(book("unknown")))
        .withTimeout(Duration.ofMinutes(1))
        .withRetry(RetryPolicy.NONE)
        .thenWait()
        .call();
  }

  @BeforeEach
  void startNode(@TempDir Path data) {
    RaftoralNode node =
        Raftoral.node("n1")
            .listen("127.0.0.1:0")
            .peers("n1=127.0.0.1:0")
            .dataDir(data)
            .owners(owners)
            .register(Order.class, (Bank) this::book)
            .register(WorkflowType.of("plain", 1, String.class, String.class, this::plain))
            .start();
    console = TestConsole.beside(node, node.client());
  }

  @AfterEach
  void stopNode() {
    slowBank.complete(true);
    console.close();
  }

  private JsonNode awaitJson(String path, Predicate<JsonNode> condition) {
    return await().atMost(Duration.ofMinutes(1)).until(() -> console.get(path).json(), condition);
  }

  private JsonNode awaitCalls(String id, int count) {
    return awaitJson("/runs/" + id + "/waiting-calls", all -> all.path("calls").size() == count)
        .get("calls");
  }

  private boolean start(String id, String account, String again) {
    String body =
        "{\"type\": \"order\", \"id\": \"%s\", \"input\": \"%s\", \"again\": \"%s\"}"
            .formatted(id, account, again);
    return console.post("/runs", body).json().get("started").asBoolean();
  }

  private String result(String id) {
    return console.client().handle(id, String.class).result();
  }

  private TestConsole.Reply complete(String id, JsonNode call, String result, boolean dryRun) {
    return console.post(
        "/runs/" + id + "/complete-step?dryRun=" + dryRun,
        "{\"step\": \"charge\", \"at\": %s, \"result\": %s}".formatted(call.get("at"), result));
  }

  @Test
  @Tag("long")
  void aStartSaysWhetherItHasCreatedARun() {
    assertThat(start("finished", "free", "NEVER")).isTrue();
    assertThat(result("finished")).isEqualTo("paid");
    assertThat(start("finished", "free", "NEVER")).isFalse();
    assertThat(start("finished", "free", "IF_FAILED")).isFalse();
    assertThat(start("finished", "free", "IF_ENDED")).isTrue();

    assertThat(start("open", "x", "IF_ENDED")).isTrue();
    assertThat(start("open", "x", "IF_ENDED")).isFalse();
  }

  @Test
  @Tag("long")
  void aTriggerAndABackfillCountTheRunsThatStartWaitOrExist() {
    for (String overlap : List.of("SKIP", "ALLOW")) {
      String path = "/schedules/" + overlap;
      String body =
          "{\"type\": \"order\", \"input\": \"x\", \"cron\": \"0 0 29 2 *\", \"overlap\": \"%s\"}"
              .formatted(overlap);
      assertThat(console.send("PUT", path, body).status()).isEqualTo(200);
      boolean waits = overlap.equals("SKIP");

      assertThat(summary(console.post(path + "/trigger", null, "Idempotency-Key", "k")))
          .isEqualTo("A run was started");
      assertThat(summary(console.post(path + "/trigger", null, "Idempotency-Key", "k")))
          .isEqualTo("No run was started");
      assertThat(summary(console.post(path + "/trigger", null)))
          .startsWith(waits ? "No run was started; 1 run waits for" : "A run was started");

      String range = "{\"from\": \"2015-01-01T00:00:00Z\", \"before\": \"2025-01-01T00:00:00Z\"}";
      assertThat(summary(console.post(path + "/backfill", range)))
          .startsWith(waits ? "No run was started; 3 runs wait for" : "3 runs were started");
      assertThat(summary(console.post(path + "/backfill", range)))
          .isEqualTo("No run was started; 3 due times already had a run");
    }
  }

  @Test
  void aBackfillThatTakesSeveralStepsCountsOnlyTheRunsThatItsQueueAccepts() {
    console.send("PUT", "/queues/small", "{\"running\": 1, \"waiting\": 40}");
    console.post("/queues/small/pause", null);
    String body =
        """
        {"type": "order", "input": "%s", "cron": "0 3 * * *", "overlap": "ALLOW",
         "queue": {"name": "small"}}\
        """
            .formatted("x".repeat(200_000));
    console.send("PUT", "/schedules/large", body);
    console.post("/schedules/large/pause", null);

    TestConsole.Reply reply =
        console.post(
            "/schedules/large/backfill",
            "{\"from\": \"2023-01-01T00:00:00Z\", \"before\": \"2024-01-01T00:00:00Z\"}");

    assertThat(summary(reply)).isEqualTo("40 runs were started");
    assertThat(reply.json().get("warning").asString()).contains("skipped 325 due times");
  }

  private static String summary(TestConsole.Reply reply) {
    return reply.json().at("/starts/summary").asString();
  }

  @Test
  void aBatchOfRetriesTellsRecoveredRunsFromThoseThatStillFail() {
    for (String id : List.of("broken", "fixed", "recovered")) {
      start(id, id, "NEVER");
      awaitCalls(id, 1);
    }
    repaired.addAll(List.of("fixed", "recovered"));
    console.client().retryStep("recovered", "charge", "by itself");
    assertThat(result("recovered")).isEqualTo("recovered");

    String batch = retry("\"ids\": [\"broken\", \"fixed\", \"recovered\"], \"ratePerSecond\": 100");

    assertThat(counts(batch)).containsExactly(2, 0, 1, 0);
    assertThat(result("fixed")).isEqualTo("fixed");
    awaitJson(batch + "?stillFailing=true", view -> view.path("stillFailing").asInt(0) == 1);
    assertThat(
            console.get(batch + "/outcomes?outcome=SKIPPED").json().findValuesAsString("workflow"))
        .containsExactly("recovered");
  }

  @Test
  void aBatchOfRetriesIsRefusedDuringAPauseAndCanBeResumedAfterIt() {
    start("a", "a", "NEVER");
    awaitCalls("a", 1);
    console.client().pauseType("order");
    repaired.add("a");

    assertThat(
            console
                .post(
                    "/batches?dryRun=true",
                    "{\"action\": \"RETRY_STEP\", \"filter\": {\"type\": \"order\"}}")
                .body())
        .contains("workflow type order is paused");
    String batch = retry("\"ids\": [\"a\"]");
    assertThat(counts(batch)).containsExactly(0, 1, 0, 1);
    assertThat(console.client().describe("a").activities())
        .allMatch(activity -> activity.kind().equals("retry"));

    console.client().resumeType("order");
    assertThat(console.post(batch + "/continue", null).status()).isEqualTo(202);
    assertThat(result("a")).isEqualTo("a");
  }

  @Test
  @Tag("long")
  void aBatchDoesNotReportARunAsRecoveredThatStillWaitsOrStillAttemptsTheStep() {
    start("waiting", "x", "NEVER");
    start("slow", "slow", "NEVER");
    awaitCalls("waiting", 1);
    awaitJson("/runs/slow", run -> run.at("/doing/0/kind").asString("").equals("effect"));

    assertThat(counts(batch("FAIL_STEP", "\"ids\": [\"slow\"], \"step\": \"charge\"")))
        .containsExactly(0, 1, 0, 0);
    for (String action : List.of("FAIL_STEP", "RETRY_STEP")) {
      assertThat(counts(batch(action, "\"ids\": [\"waiting\"], \"step\": \"misspelt\"")))
          .containsExactly(0, 1, 0, 0);
    }
  }

  private String retry(String selection) {
    return batch("RETRY_STEP", selection);
  }

  private String batch(String action, String selection) {
    String body = "{\"action\": \"" + action + "\", " + selection + "}";
    return "/batches/" + console.post("/batches", body).json().get("batch").asString();
  }

  /** Returns the finished batch's done, refused, skipped and remaining runs. */
  private List<Integer> counts(String batch) {
    JsonNode view = awaitJson(batch, each -> each.get("state").asString().equals("FINISHED"));
    return List.of("done", "refused", "skipped", "left").stream()
        .map(name -> view.get(name).asInt())
        .toList();
  }

  @Test
  @Tag("long")
  void aPreviewRefusesTheResultsThatTheRunWouldRefuse() {
    try (Worker _ =
        console.client().worker().handle(CHARGE, (account, _) -> book(account)).start()) {
      for (String id : startEachKindOfStep()) {
        assertPreviews(id, awaitCalls(id, 1).get(0));
      }
    }
  }

  @Test
  @Tag("long")
  void aPreviewChecksAStepThatAPauseHolds() {
    console.client().pauseType("order");
    console.client().pauseType("plain");
    for (String id : startEachKindOfStep()) {
      awaitHold(id);
      assertPreviews(id, awaitCalls(id, 1).get(0));
    }
  }

  private List<String> startEachKindOfStep() {
    start("method", "x", "NEVER");
    startPlain("effect");
    startPlain("task");
    return List.of("method", "effect", "task");
  }

  private void startPlain(String kind) {
    String body = "{\"type\": \"plain\", \"id\": \"%s\", \"input\": \"%s\"}".formatted(kind, kind);
    console.post("/runs", body);
  }

  private void assertPreviews(String id, JsonNode call) {
    List<HistoryEntry> before = console.client().history(id, "").entries();
    assertThat(resultType(id, call)).isEqualTo(Receipt.class.getTypeName());
    for (String wrong :
        List.of(
            "null",
            "7",
            "{\"id\": \"r\"}",
            "{\"id\": \"r\", \"cents\": \"many\"}",
            "{\"id\": \"r\", \"cents\": 1, \"tip\": 1}")) {
      TestConsole.Reply preview = complete(id, call, wrong, true);
      assertThat(preview.status()).as(wrong).isEqualTo(400);
      assertThat(complete(id, call, wrong, false).json().get("detail").asString())
          .endsWith(preview.json().get("detail").asString());
    }
    JsonNode valid = complete(id, call, "{\"id\": \"previewed\", \"cents\": 1}", true).json();
    assertThat(valid.get("checkedAs").asString()).isEqualTo(Receipt.class.getTypeName());
    assertThat(awaitCalls(id, 1).get(0)).isEqualTo(call);
    assertThat(console.client().history(id, "").entries()).isEqualTo(before);
    assertThat(console.client().describe(id).actions())
        .noneMatch(action -> action.kind().equals("complete-step"));

    complete(id, call, "{\"id\": \"confirmed\", \"cents\": 1}", false);
    assertThat(result(id)).isEqualTo("confirmed");
  }

  private String resultType(String id, JsonNode call) {
    return String.join(
        ", ",
        console
            .get("/runs/" + id + "/waiting-calls?typeOf=" + call.get("call").asString())
            .json()
            .findValuesAsString("resultType"));
  }

  @Test
  @Tag("long")
  void eachCallHasItsOwnResultType() {
    for (String service : List.of("refund", "find")) {
      start(service, service, "NEVER");
      assertThat(resultType(service, awaitCalls(service, 1).get(0)))
          .isEqualTo(Receipt.class.getTypeName());
    }
    startPlain("mixed");
    assertThat(awaitCalls("mixed", 2).valueStream().map(call -> resultType("mixed", call)))
        .containsExactly(Receipt.class.getTypeName(), String.class.getTypeName());
  }

  @Test
  @Tag("long")
  void aHeldStepThatIsCompletedOrFailedShowsOnlyItsExecutedAttempts() {
    List<String> retried = List.of("completed-retry", "failed-retry");
    for (String id : retried) {
      start(id, "x", "NEVER");
      awaitCalls(id, 1);
    }
    console.client().pauseType("order");
    repaired.add("x");
    retried.forEach(id -> console.client().retryStep(id, "charge", "again"));
    start("completed", "x", "NEVER");
    start("failed", "x", "NEVER");

    for (String id : List.of("completed", "completed-retry")) {
      awaitHold(id);
      complete(id, awaitCalls(id, 1).get(0), "{\"id\": \"r\", \"cents\": 1}", false);
      assertThat(result(id)).isEqualTo("r");
    }
    for (String id : List.of("failed", "failed-retry")) {
      awaitHold(id);
      console.post("/runs/" + id + "/fail-step", "{\"step\": \"charge\"}");
      awaitJson("/runs/" + id, run -> run.get("status").asString().equals("FAILED"));
    }

    assertThat(bars("completed")).containsExactly("effect 0 done supplied");
    assertThat(bars("completed-retry"))
        .containsExactlyInAnyOrder("effect 1 done supplied", "attempt 1 failed");
    assertThat(bars("failed")).containsExactly("effect 0 failed");
    assertThat(bars("failed-retry"))
        .containsExactlyInAnyOrder("effect 1 failed", "attempt 1 failed");
  }

  private void awaitHold(String id) {
    awaitJson("/runs/" + id, run -> run.at("/doing/0/kind").asString("").equals("paused"));
  }

  private List<String> bars(String id) {
    return console
        .get("/runs/" + id + "/timeline?find=charge")
        .json()
        .get("bars")
        .valueStream()
        .map(bar ->
            bar.get("kind").asString()
                + " "
                + bar.get("attempt")
                + " "
                + bar.get("state").asString()
                + (bar.has("supplied") ? " supplied" : ""))
        .toList();
  }

  @Test
  void aCallKeepsItsIdentityThroughAttemptsAndItsSuppliedResultIsNoAttempt() {
    start("a", "twice", "NEVER");
    JsonNode first = awaitCalls("a", 1).get(0);
    console.client().retryStep("a", "charge", "again");
    JsonNode retried = awaitCallAfter(first);
    assertThat(retried.get("call")).isEqualTo(first.get("call"));
    assertThat(retried.get("key")).isEqualTo(first.get("key"));

    assertThat(complete("a", retried, "{\"id\": \"r\", \"cents\": 1}", false).status())
        .isEqualTo(200);

    assertThat(awaitCallAfter(retried).get("call")).isNotEqualTo(first.get("call"));
    assertThat(bars("a"))
        .containsExactlyInAnyOrder(
            "effect 2 done supplied", "attempt 1 failed", "attempt 2 failed", "effect 1 failed");
  }

  private JsonNode awaitCallAfter(JsonNode earlier) {
    return awaitJson(
            "/runs/a/waiting-calls",
            all ->
                all.at("/calls/0/at").isString()
                    && !all.at("/calls/0/at").equals(earlier.get("at")))
        .at("/calls/0");
  }

  @Test
  void eachListedCallOfOneStepCanBeCompleted() {
    start("a", "split", "NEVER");
    JsonNode calls = awaitCalls("a", 2);
    for (int i = 0; i < 2; i++) {
      String result = "{\"id\": \"" + i + "\", \"cents\": 1}";
      assertThat(complete("a", calls.get(i), result, false).status()).isEqualTo(200);
    }
    assertThat(result("a")).isEqualTo("01");
  }
}
