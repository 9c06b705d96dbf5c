package io.raftoral.cli.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftoral.transport.testing.FreePorts;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.ReplayCheck;
import io.raftoral.workflow.Replayer;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests how an operator diagnoses and accepts an incompatible canary build, on real nodes. */
@Timeout(120)
class DeploymentCommandsIT {
  private static final WorkflowType<String, String> OLD = order(new Old());
  private static final WorkflowType<String, String> INCOMPATIBLE = order(new Incompatible());

  private final List<String> addresses =
      FreePorts.find(2).stream().map(port -> "127.0.0.1:" + port).toList();

  @TempDir Path directory;

  private static final class Old implements WorkflowCode<String, String> {
    @Override
    public String run(WorkflowContext context, String input) {
      context.sideEffect("charge", String.class, _ -> "").withTimeout(Duration.ofMinutes(1)).call();
      return context.receive("ship", String.class);
    }
  }

  private static final class Incompatible implements WorkflowCode<String, String> {
    @Override
    public String run(WorkflowContext context, String input) {
      context.sideEffect("debit", String.class, _ -> "").withTimeout(Duration.ofMinutes(1)).call();
      return context.changed("express") ? "sent" : context.receive("ship", String.class);
    }
  }

  private static WorkflowType<String, String> order(WorkflowCode<String, String> code) {
    return WorkflowType.of("order", 1, String.class, String.class, code);
  }

  private RaftoralNode start(int node, WorkflowType<?, ?> type) {
    return Raftoral.node("n" + node)
        .listen(addresses.get(node - 1))
        .peers(Map.of("n1", addresses.get(0), "n2", addresses.get(1)))
        .dataDir(directory.resolve("n" + node))
        .replayCheck(ReplayCheck.ENFORCE)
        .register(type)
        .start();
  }

  private String run(String... args) {
    return CommandResult.of(
            Stream.concat(Stream.of(args), Stream.of("--peers", String.join(",", addresses)))
                .toArray(String[]::new))
        .out();
  }

  private static void eventually(ThrowingRunnable assertion) {
    await().atMost(Duration.ofSeconds(60)).untilAsserted(assertion);
  }

  @Test
  void statusReportsTheCanaryExportReproducesItsFailureAndAcceptBuildOpensItsGate() {
    try (RaftoralNode first = start(1, OLD)) {
      try (RaftoralNode _ = start(2, OLD)) {
        first.client().start(OLD, "order-17", "");
        eventually(() -> assertThat(first.client().describe("order-17").journal()).isNotEmpty());
        eventually(() -> assertThat(run("cluster", "status")).containsPattern("Build .*: n1, n2"));
      }
      try (RaftoralNode canary = start(2, INCOMPATIBLE)) {
        eventually(() ->
            assertThat(run("cluster", "status"))
                .contains(
                    "Replay check of n2: failed, accepts no work; 1 of 1 runs checked, 1 blocked, 1 regressions",
                    "Marker \"express\" of order version 1 waits for n1"));
        assertThat(run("cluster", "status", "--json"))
            .containsPattern("\"replayCheck\" *: *\"failed\"");
        assertThat(canary.health().gated()).isTrue();

        Path export = directory.resolve("order-17.run");
        run("workflow", "export", "order-17", "--out", export.toString());
        assertThat(Replayer.ofExport(export).register(OLD).replay().replayedRuns()).isEqualTo(1);
        assertThat(Replayer.ofExport(export).register(INCOMPATIBLE).replay().failedRuns())
            .isEqualTo(1);

        assertThat(run("cluster", "accept-build", "n2")).contains("The build of n2 is accepted");
        eventually(() -> assertThat(canary.health().gated()).isFalse());
        assertThat(run("cluster", "status")).contains("Replay check of n2: accepted;");
      }
    }
  }
}
