package io.raftoral.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftoral.workflow.FailingStepGroup;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowType;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/** Batches that retry steps at a rate. */
@Timeout(120)
class BatchRateTest {
  private static final Duration MINUTE = Duration.ofMinutes(1);
  private static final String GROUP =
      "\"filter\": {\"type\": \"order\", \"where\": [\"#failing=charge: java.io.IOException\"]}";

  private volatile boolean down = true;
  private TestConsole console;
  private RaftoralNode node;

  @BeforeEach
  void startThreeWaitingOrders(@TempDir Path data) {
    WorkflowType<String, String> order =
        WorkflowType.of(
            "order",
            1,
            String.class,
            String.class,
            (context, _) ->
                context
                    .sideEffect(
                        "charge",
                        String.class,
                        _ -> {
                          if (down) {
                            throw new IOException("504");
                          }
                          return "receipt";
                        })
                    .withTimeout(MINUTE)
                    .withRetry(RetryPolicy.exponential(2, Duration.ofDays(1)))
                    .call());
    node =
        Raftoral.node("n1")
            .listen("127.0.0.1:0")
            .peers("n1=127.0.0.1:0")
            .dataDir(data)
            .register(order)
            .start();
    console = TestConsole.beside(node, node.client());
    for (String id : List.of("a", "b", "c")) {
      var _ = node.client().start(order, id, "");
      await()
          .atMost(MINUTE)
          .until(() ->
              node.client().history(id, "").entries().stream()
                  .anyMatch(entry -> entry.kind().equals("timer-set")));
    }
    assertThat(node.client().failingSteps()).map(FailingStepGroup::count).containsExactly(3L);
    down = false;
  }

  @AfterEach
  void stopNode() {
    console.close();
  }

  private static String retry(String selection, double rate) {
    return "{\"action\": \"RETRY_STEP\", \"step\": \"charge\", %s, \"ratePerSecond\": %s}"
        .formatted(selection, rate);
  }

  private JsonNode awaitBatch(String batch, String field, String value) {
    return await()
        .atMost(MINUTE)
        .until(
            () -> console.get("/batches/" + batch).json(),
            view -> view.get(field).asString().equals(value));
  }

  private RunStatus status(String id) {
    return node.client().describe(id).summary().status();
  }

  @Test
  void theRateHoldsBackLaterRunsUntilTheBatchIsStopped() {
    JsonNode started = console.post("/batches", retry(GROUP, 0.001)).json();
    String batch = started.get("batch").asString();
    assertThat(started.get("command").asString())
        .isEqualTo(
            "raftoral workflow retry-steps --type=order --failing='charge: java.io.IOException' --rate=1/1000s");
    assertThat(node.client().handle("a", String.class).result()).isEqualTo("receipt");
    assertThat(awaitBatch(batch, "done", "1").get("ratePerSecond").asDouble()).isEqualTo(0.001);

    console.send("DELETE", "/batches/" + batch, null);

    assertThat(awaitBatch(batch, "state", "STOPPED").get("left").asInt()).isEqualTo(2);
    assertThat(List.of(status("b"), status("c"))).containsOnly(RunStatus.RUNNING);
  }

  @ParameterizedTest
  @ValueSource(strings = {GROUP, "\"ids\": [\"a\", \"b\", \"c\"]"})
  void aRunThatAColleagueHasFailedSinceItsSelectionIsNotRestarted(String selection) {
    String batch = console.post("/batches", retry(selection, 0.001)).json().get("batch").asString();
    awaitBatch(batch, "done", "1");
    node.client().failStep("b", "charge");
    assertThatThrownBy(node.client().handle("b", String.class)::result).hasMessageContaining("504");

    // Resuming starts the next action at once.
    console.send("DELETE", "/batches/" + batch, null);
    awaitBatch(batch, "state", "STOPPED");
    console.post("/batches/" + batch + "/continue", null);

    awaitBatch(batch, "refused", "1");
    assertThat(status("b")).isEqualTo(RunStatus.FAILED);
  }

  @Test
  void aRunThatHadFailedBeforeItsSelectionIsRestarted() {
    node.client().failStep("b", "charge");
    assertThatThrownBy(node.client().handle("b", String.class)::result).hasMessageContaining("504");

    JsonNode started = console.post("/batches", retry("\"ids\": [\"a\", \"b\"]", 100)).json();

    awaitBatch(started.get("batch").asString(), "done", "2");
    assertThat(started.get("command").asString()).contains("has no rate limit");
    assertThat(node.client().handle("b", String.class).result()).isEqualTo("receipt");
  }

  @Test
  void slowBatchesLeaveCapacityForAnUrgentOne() {
    for (int i = 0; i < 10; i++) {
      assertThat(console.post("/batches", retry("\"ids\": [\"x\", \"y\"]", 0.001)).status())
          .isEqualTo(202);
    }
    assertThat(console.post("/batches", retry(GROUP, 1)).status()).isEqualTo(429);
    assertThat(console.post("/batches", "{\"action\": \"CANCEL\", \"ids\": [\"a\"]}").status())
        .isEqualTo(202);
  }

  @ParameterizedTest
  @ValueSource(doubles = {0, -1})
  void aRateMustBePositive(double rate) {
    assertThat(console.post("/batches", retry(GROUP, rate)).status()).isEqualTo(400);
  }
}
