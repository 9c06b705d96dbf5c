package io.raftoral.cli.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.WorkflowType;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

class PauseTypeCommandTest {
  private final AtomicInteger charges = new AtomicInteger();
  private final WorkflowType<String, Integer> order =
      WorkflowType.of(
          "order",
          1,
          String.class,
          Integer.class,
          (context, _) ->
              context
                  .sideEffect("charge", Integer.class, _ -> charges.incrementAndGet())
                  .withTimeout(Duration.ofMinutes(1))
                  .call());

  @Test
  void aPauseIsShownUntilItsHeldStepsHaveStarted(@TempDir Path data) {
    try (RaftoralNode node =
        Raftoral.node("n1")
            .listen("127.0.0.1:0")
            .peers("n1=127.0.0.1:0")
            .dataDir(data)
            .register(order)
            .start()) {
      assertThat(run(node, "workflow pause-type order"))
          .contains("order is paused", "Timers and run timeouts continue", "resume-type order");
      var runs = Stream.of("a", "b", "c").map(id -> node.client().start(order, id, "")).toList();
      awaitStatus(node, "with 3 held steps. To resume it: raftoral workflow resume-type order");
      assertThat(run(node, "workflow describe a")).contains("paused before step charge");
      JsonNode paused = JsonMapper.shared().readTree(run(node, "cluster status --json"));
      assertThat(paused.at("/pausedTypes/0/heldSteps").intValue()).isEqualTo(3);
      assertThat(charges).hasValue(0);

      assertThat(run(node, "workflow resume-type order --rate 1/1h"))
          .isEqualTo("order is resumed: 3 held steps will start at 1 per 1h, in about 3h.\n");
      awaitStatus(node, "Workflow type order is resuming: 2 held steps will start at 1 per 1h");
      assertThat(run(node, "workflow resume-type order"))
          .isEqualTo("order is resumed: 2 held steps will start now.\n");
      assertThat(runs.stream().map(run -> run.result(Duration.ofMinutes(1))))
          .containsExactlyInAnyOrderElementsOf(List.of(1, 2, 3));
      assertThat(run(node, "cluster status")).doesNotContain("Workflow type");
      assertThat(run(node, "workflow resume-type order")).isEqualTo("order was not paused.\n");
    }
  }

  private static void awaitStatus(RaftoralNode node, String expected) {
    await()
        .atMost(Duration.ofMinutes(1))
        .untilAsserted(() -> assertThat(run(node, "cluster status")).contains(expected));
  }

  private static String run(RaftoralNode node, String command) {
    CommandResult result = CommandResult.of((command + " --peers " + node.address()).split(" "));
    assertThat(result.exitCode()).as("%s: %s", command, result.err()).isZero();
    return result.out();
  }
}
