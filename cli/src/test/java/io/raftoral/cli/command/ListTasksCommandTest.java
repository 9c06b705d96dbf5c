package io.raftoral.cli.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.Worker;
import io.raftoral.workflow.WorkflowType;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

@Timeout(120)
class ListTasksCommandTest {
  private static final TaskType<String, String> RENDER =
      TaskType.of("render", String.class, String.class)
          .withTimeout(Duration.ofDays(1))
          .withRetry(RetryPolicy.NONE);
  private static final WorkflowType<String, String> INVOICE =
      WorkflowType.of(
          "invoice",
          1,
          String.class,
          String.class,
          (context, order) -> context.task(RENDER, order).call());

  private static String list(RaftoralNode node) {
    CommandResult result = CommandResult.of("task", "list", "--peers", node.address());
    assertThat(result.exitCode()).as(result.err()).isZero();
    return result.out();
  }

  @Test
  void aWaitingTaskIsListedWithAWarningUntilAWorkerConnects(@TempDir Path data)
      throws InterruptedException {
    try (RaftoralNode node =
        Raftoral.node("n1")
            .listen("127.0.0.1:0")
            .peers("n1=127.0.0.1:0")
            .dataDir(data)
            .register(INVOICE)
            .start()) {
      await()
          .atMost(Duration.ofSeconds(60))
          .untilAsserted(
              () -> assertThat(list(node)).isEqualTo("no open tasks\n\nno connected workers\n"));
      var run = node.client().start(INVOICE, "invoice-1", "o-1");
      await()
          .atMost(Duration.ofSeconds(60))
          .until(() -> !node.client().tasks().status().tasks().isEmpty());
      assertThat(list(node))
          .containsPattern("render +1 +0 +0 .* invoice-1")
          .contains("no worker handles task render");
      await()
          .atMost(Duration.ofSeconds(60))
          .untilAsserted(() -> {
            node.client().tasks().reportAbandoned("w2", List.of("render"), 8, true);
            assertThat(list(node)).contains("all workers for task render hang");
          });

      CountDownLatch started = new CountDownLatch(1);
      CountDownLatch mayFinish = new CountDownLatch(1);
      Worker.Builder worker =
          node.client()
              .worker()
              .name("w1")
              .handle(
                  RENDER,
                  (order, _) -> {
                    started.countDown();
                    mayFinish.await();
                    return order;
                  });
      try (Worker _ = worker.start()) {
        started.await();
        assertThat(list(node))
            .containsPattern("render +0 +1 +1")
            .containsPattern("w1 +1 .* render")
            .doesNotContain("warning");
        JsonNode json =
            JsonMapper.shared()
                .readTree(
                    CommandResult.of("task", "list", "--json", "--peers", node.address()).out());
        assertThat(json.get("demand").asInt()).isEqualTo(1);
        assertThat(json.at("/workers/0/tasks/0").asString()).isEqualTo("render");
        mayFinish.countDown();
        assertThat(run.result()).isEqualTo("o-1");
      }
    }
  }
}
