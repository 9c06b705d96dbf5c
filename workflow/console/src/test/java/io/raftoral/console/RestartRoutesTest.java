package io.raftoral.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.ScheduleOptions;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.SideEffect;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

@Timeout(60)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class RestartRoutesTest {
  @DistributedWorkflow(name = "order")
  public static class Order {
    public String run(boolean gift) {
      validate();
      return Workflow.saga(saga -> {
        saga.compensateWith(this::refund);
        charge();
        if (gift) {
          wrap();
        }
        return ship();
      });
    }

    @SideEffect(timeout = "1m")
    void validate() {}

    @SideEffect(timeout = "1m")
    void charge() {}

    @SideEffect(timeout = "1m")
    void refund() {}

    @SideEffect(timeout = "1m")
    void wrap() {}

    @SideEffect(timeout = "1m", notOn = IllegalStateException.class)
    String ship() {
      throw new IllegalStateException("no courier");
    }
  }

  private TestConsole console;
  private RaftoralNode node;

  @BeforeAll
  void startNode(@TempDir Path data) {
    node =
        Raftoral.node("n1")
            .listen("127.0.0.1:0")
            .peers("n1=127.0.0.1:0")
            .dataDir(data)
            .retention(Duration.ofDays(3))
            .register(Order.class)
            .start();
    console = TestConsole.beside(node, node.client());
  }

  @AfterAll
  void stopNode() {
    console.close();
  }

  private void failOrder(String id, boolean gift) {
    assertThatThrownBy(node.client().start(Order::run, id, gift)::result)
        .hasMessageContaining("no courier");
  }

  @Test
  void aRunWithoutASafePointCanBePreviewedButNeedsAPosition() {
    failOrder("a", true);
    JsonNode preview = console.post("/runs/a/restart?dryRun=true", null).json();
    assertThat(preview.get("warning").asString()).contains("wrap (position 3)");
    assertThat(preview.findValuesAsString("state"))
        .containsExactly("DONE", "UNDONE", "DONE", "FAILED", "COMPENSATION");
    assertThat(console.post("/runs/a/restart", null).status()).isEqualTo(400);
    assertThat(console.post("/runs/a/restart", "{\"position\": 1}").status()).isEqualTo(200);
  }

  @Test
  void aRepeatedRestartSucceedsEvenIfTheNewRunHasNoSafePoint() {
    failOrder("again", true);
    node.client().restart("again", 1, "key");
    assertThatThrownBy(node.client().handle("again")::result).hasMessageContaining("no courier");
    long run = node.client().describe("again").summary().run();

    assertThat(console.post("/runs/again/restart", null, "Idempotency-Key", "key").status())
        .isEqualTo(200);
    assertThat(console.post("/runs/again/restart", null, "Idempotency-Key", "other").body())
        .contains("no clearly safe");
    assertThat(node.client().describe("again").summary().run()).isEqualTo(run);
  }

  @Test
  void aRepeatedRestartAtTheSuggestedPointCreatesOneRun() {
    failOrder("twice", false);
    assertThat(console.post("/runs/twice/restart", null, "Idempotency-Key", "k").status())
        .isEqualTo(200);
    long run = node.client().describe("twice").summary().run();

    assertThat(console.post("/runs/twice/restart", null, "Idempotency-Key", "k").status())
        .isEqualTo(200);
    assertThat(node.client().describe("twice").summary().run()).isEqualTo(run);
  }

  @Test
  void aBatchRestartsOnlyRunsWithASafePoint() {
    failOrder("safe", false);
    failOrder("unsafe", true);
    String charge = chargeKey("safe");
    String batch =
        "/batches/"
            + console
                .post("/batches", "{\"action\": \"RESTART\", \"ids\": [\"safe\", \"unsafe\"]}")
                .json()
                .get("batch")
                .asString();
    await().until(() -> console.get(batch).json().get("state").asString().equals("FINISHED"));
    assertThatThrownBy(node.client().handle("safe")::result).hasMessageContaining("no courier");
    assertThat(chargeKey("safe")).isNotEqualTo(charge);
    assertThat(node.client().describe("unsafe").previous()).isZero();
    assertThat(console.get(batch + "/outcomes").body()).containsOnlyOnce("no clearly safe");
  }

  private String chargeKey(String id) {
    return node.client().history(id).toList().get(1).key();
  }

  @Test
  void aBackfillThatPredatesRetentionNeedsAConfirmation() {
    node.client()
        .schedules()
        .create(
            "daily",
            ScheduleTiming.every(Duration.ofDays(1)),
            "order",
            "false",
            ScheduleOptions.DEFAULT);
    String range = "{\"from\": \"2020-01-01T00:00:00Z\", \"before\": \"2020-01-03T00:00:00Z\"}";
    assertThat(
            console
                .post("/schedules/daily/backfill?dryRun=true", range)
                .json()
                .get("warning")
                .asString())
        .contains("may have expired");
    assertThat(console.post("/schedules/daily/backfill", range).status()).isEqualTo(400);
    String confirmed = range.replace("}", ", \"confirm\": true}");
    assertThat(console.post("/schedules/daily/backfill?revision=", confirmed).body())
        .contains("revision is empty");
    assertThat(console.post("/schedules/daily/backfill", confirmed).status()).isEqualTo(200);
  }
}
