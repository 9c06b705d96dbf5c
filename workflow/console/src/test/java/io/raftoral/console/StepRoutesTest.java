package io.raftoral.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.Worker;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.WorkflowFailedException;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Retry;
import io.raftoral.workflow.annotation.SideEffect;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

@Timeout(120)
class StepRoutesTest {
  private static final TaskType<String, String> DEBIT =
      TaskType.of("debit", String.class, String.class)
          .withTimeout(Duration.ofDays(1))
          .withRetry(RetryPolicy.NONE);

  public interface Bank {
    String book(EffectContext call);
  }

  @DistributedWorkflow
  public static class Order {
    private final Bank bank;

    public Order(Bank bank) {
      this.bank = bank;
    }

    public String run(String kind) {
      return switch (kind) {
        case "waiting task" -> Workflow.task(DEBIT, "").thenWait().call();
        case "failing task" -> Workflow.task(DEBIT, "").call();
        case "free" -> "paid";
        case "batch" -> {
          var _ = Workflow.startChild(Order::run, "other", "free").result();
          try {
            yield Workflow.startChild(Order::run, "item", "failing task").result();
          } catch (WorkflowFailedException _) {
            yield "1 failed";
          }
        }
        default ->
            Workflow.saga(saga -> {
              saga.compensateWith(this::refund);
              return charge();
            });
      };
    }

    @SideEffect(timeout = "1m", retry = @Retry(attempts = 1, thenWait = true))
    String charge() {
      return bank.book(Workflow.effect());
    }

    @SideEffect(timeout = "1m", retry = @Retry(attempts = 1))
    void refund() {
      bank.book(Workflow.effect());
    }
  }

  @DistributedWorkflow
  public static class Reorder {
    public String run(String kind) {
      try {
        return Workflow.startChild(Order::run, "item", kind).result();
      } catch (WorkflowFailedException _) {
        Workflow.sleep(Duration.ofDays(1));
        return Workflow.startChild(Order::run, "again", kind).result();
      }
    }
  }

  private final Set<String> keys = ConcurrentHashMap.newKeySet();
  private volatile boolean down = true;
  private TestConsole console;
  private RaftoralNode node;

  private String book(EffectContext call) {
    keys.add(call.operationKey());
    if (down) {
      throw new IllegalStateException("504");
    }
    return "receipt";
  }

  @BeforeEach
  void startNode(@TempDir Path data) {
    node =
        Raftoral.node("n1")
            .listen("127.0.0.1:0")
            .peers("n1=127.0.0.1:0")
            .dataDir(data)
            .register(Order.class, (Bank) this::book)
            .register(Reorder.class)
            .start();
    console = TestConsole.beside(node, node.client());
  }

  @AfterEach
  void stopNode() {
    console.close();
  }

  private void awaitWaiting(String... steps) {
    await()
        .atMost(Duration.ofMinutes(1))
        .untilAsserted(() ->
            assertThat(AttentionView.of(node.client()).waiting())
                .map(AttentionView.Waiting::step)
                .containsExactlyInAnyOrder(steps));
  }

  private void failOrder(String id) {
    var order = node.client().start(Order::run, id, "");
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() ->
            console.post("/runs/" + id + "/fail-step", "{\"step\": \"charge\"}").status() == 200);
    assertThatThrownBy(order::result).hasMessageContaining("504");
  }

  @Test
  void aTaskIsCompletedOnceAndWithoutAWorker() {
    try (Worker _ = node.client().worker().handle(DEBIT, (_, call) -> book(call)).start()) {
      var _ = node.client().start(Order::run, "a", "waiting task");
      awaitWaiting("debit");
    }
    String path = "/runs/a/complete-step";
    JsonNode preview =
        await()
            .atMost(Duration.ofMinutes(1))
            .until(
                () ->
                    console.post(path + "?dryRun=true", "{\"step\": \"debit\", \"result\": \"r\"}"),
                reply -> reply.status() == 200)
            .json();
    assertThat(preview.get("command").asString()).endsWith("--result='\"r\"' --at=1 a debit");
    assertThat(console.post(path, "{\"step\": \"debit\", \"result\": {}}").status()).isEqualTo(400);

    for (int repeated = 0; repeated < 2; repeated++) {
      String body = "{\"step\": \"debit\", \"at\": \"1\", \"result\": \"r\"}";
      assertThat(console.post(path, body, "Idempotency-Key", "k").json().get("warning").asString())
          .contains("may have taken effect");
      assertThat(node.client().handle("a", String.class).result()).isEqualTo("r");
    }
  }

  @Test
  void effectsAndTasksKeepTheirKeysWhetherTheyWaitOrHaveFailed() {
    try (Worker _ = node.client().worker().handle(DEBIT, (_, call) -> book(call)).start()) {
      var _ = node.client().start(Order::run, "a", "");
      awaitWaiting("charge");
      var _ = node.client().start(Order::run, "b", "waiting task");
      assertThatThrownBy(node.client().start(Order::run, "c", "failing task")::result)
          .hasMessageContaining("504");
      awaitWaiting("charge", "debit");
      assertThat(console.post("/runs/c/restart?dryRun=true", null).json().get("warning").asString())
          .contains("retryStep");
      down = false;

      assertThat(
              console
                  .post(
                      "/batches",
                      "{\"action\": \"RETRY_STEP\", \"filter\": {\"where\": [\"#waiting!=\"]}}")
                  .json()
                  .get("total")
                  .asInt())
          .isEqualTo(2);
      assertThat(console.post("/runs/c/retry-step", null).json().get("command").asString())
          .endsWith("workflow retry-step c");

      for (String id : List.of("a", "b", "c")) {
        assertThat(node.client().handle(id, String.class).result()).isEqualTo("receipt");
      }
      assertThat(keys).hasSize(3);
      awaitWaiting();
    }
  }

  @Test
  void everyRetryOfAChildWhoseOpenParentHasReceivedTheFailureIsRefused() {
    String advice = "To finish the work, terminate";
    try (Worker _ = node.client().worker().handle(DEBIT, (_, call) -> book(call)).start()) {
      var _ = node.client().start(Reorder::run, "order", "failing task");
      await()
          .atMost(Duration.ofMinutes(1))
          .until(() ->
              node.client().describe("order").activities().stream()
                  .anyMatch(activity -> activity.kind().equals("timer")));

      for (String query : List.of("?dryRun=true", "")) {
        assertThat(console.post("/runs/item/retry-step" + query, null).json().toString())
            .contains("BAD_REQUEST", advice);
      }
      assertThat(retryInBatch(true, "REFUSED")).contains(advice);
    }
  }

  @Test
  void everyRetryOfAChildWhoseParentHasContinuedNeedsAConfirmation() {
    String warning = "its parent \"batch\" has continued";
    try (Worker _ = node.client().worker().handle(DEBIT, (_, call) -> book(call)).start()) {
      assertThat(node.client().start(Order::run, "batch", "batch").result()).isEqualTo("1 failed");
      long run = node.client().describe("item").summary().run();

      assertThat(keyWarning("/runs/item/retry-step?dryRun=true", null)).contains(warning);
      assertThat(retryInBatch(false, "REFUSED")).contains(warning);
      assertThat(console.post("/runs/item/retry-step", null).body())
          .contains("BAD_REQUEST", "confirm");
      assertThat(console.post("/runs/item/retry-step?run=", null).body()).contains("run is empty");
      assertThat(node.client().describe("item").summary().run()).isEqualTo(run);

      assertThat(keyWarning("/runs/item/retry-step", "{\"confirm\": true}")).contains(warning);
      assertThatThrownBy(node.client().handle("item")::result).hasMessageContaining("504");
      down = false;
      assertThat(retryInBatch(true, "DONE")).contains(warning);
      assertThat(node.client().handle("item", String.class).result()).isEqualTo("receipt");
      assertThat(keys).hasSize(1);
    }
  }

  private String keyWarning(String path, @Nullable String body) {
    return console.post(path, body).json().path("keyWarning").asString("");
  }

  /** Returns the detail of the outcome. */
  private String retryInBatch(boolean confirmed, String expected) {
    String body =
        "{\"action\": \"RETRY_STEP\", \"ids\": [\"item\"], \"%s\": false}"
            .formatted(confirmed ? "skipWarned" : "onlyIfSafe");
    assertThat(console.post("/batches?dryRun=true", body).json().get("command").asString())
        .matches(command -> command.contains("--confirm") == confirmed);
    String batch = "/batches/" + console.post("/batches", body).json().get("batch").asString();
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> console.get(batch).body().contains("FINISHED"));
    JsonNode outcome = console.get(batch + "/outcomes").json().get("outcomes").get(0);
    assertThat(outcome.get("outcome").asString()).isEqualTo(expected);
    return outcome.get("detail").asString();
  }

  @Test
  void finishedRunsWithAFailedCompensationNeedAttention() {
    failOrder("before-the-index");
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> AttentionView.of(node.client()).unsettled() == 1);
    failOrder("after");

    assertThat(console.get("/statistics").json().get("attention").findValuesAsString("workflow"))
        .containsExactly("after", "before-the-index");
    assertThat(console.get("/runs?text=compensation").json().get("runs")).isEmpty();
    assertThat(console.post("/runs/after/retry-step?dryRun=true", "{\"step\": \"charge\"}").body())
        .contains("it ended with effect refund");
    assertThat(console.post("/runs/after/fail-step", null).status()).isEqualTo(400);
  }
}
