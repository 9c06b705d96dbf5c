package io.raftoral.cli.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.WorkflowType;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests update-with-start on the command line. */
@Timeout(120)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class StartCommandTest {
  private static final WorkflowType<Integer, String> SUM =
      WorkflowType.<Integer, String>of(
          "sum",
          1,
          Integer.class,
          String.class,
          (context, first) -> {
            var sum = context.replicated("sum", Integer.class, first);
            context.<Integer, Integer>onUpdate(
                "add",
                Integer.class,
                Integer.class,
                amount -> {
                  if (amount < 0) {
                    throw new IllegalArgumentException("negative");
                  }
                },
                amount -> {
                  sum.set(sum.get() + amount);
                  return sum.get();
                });
            return context.receive("end", String.class);
          });

  private RaftoralNode node;

  @BeforeAll
  void startNode(@TempDir Path data) {
    node =
        Raftoral.node("n1")
            .listen("127.0.0.1:0")
            .peers("n1=127.0.0.1:0")
            .dataDir(data)
            .register(SUM)
            .start();
  }

  @AfterAll
  void stopNode() {
    node.close();
  }

  private CommandResult workflow(String arguments) {
    return CommandResult.of(("workflow " + arguments + " --peers " + node.address()).split(" "));
  }

  @Test
  void eachRequestUpdatesTheNewOrExistingRunOnce() {
    String start = "start sum a --input 10 --update add=1";
    assertThat(workflow(start + " --request-id r").out()).isEqualToIgnoringNewLines("11");
    assertThat(workflow(start + " --json").out())
        .isEqualToIgnoringNewLines(
            "{\"workflow\":\"a\",\"type\":\"sum\",\"started\":true,\"answer\":12}");
    assertThat(workflow(start + " --request-id r").out()).isEqualToIgnoringNewLines("11");
    assertThat(workflow("start sum a --input 10 --update add=2 --request-id r").exitCode())
        .isEqualTo(ExitCode.REFUSED);
    node.client().terminate("a", "test");
    assertThat(workflow(start).exitCode()).isEqualTo(ExitCode.REFUSED);
    assertThat(workflow(start + " --again if-ended").out()).isEqualToIgnoringNewLines("11");
  }

  @Test
  void aRejectedUpdateFailsAndLeavesTheRunStarted() {
    CommandResult result = workflow("start sum b --input 10 --update add=-1");
    assertThat(result.exitCode()).isEqualTo(ExitCode.FAILED);
    assertThat(result.err()).contains("negative");
    assertThat(workflow("describe b").exitCode()).isZero();
  }

  @ParameterizedTest
  @CsvSource({
    "add, --update takes NAME=JSON",
    "add={, --update is not valid JSON",
    "add=1 --signal end=1, both a signal and an update"
  })
  void aUsageErrorStartsNothing(String update, String error) {
    CommandResult result = workflow("start sum c --input 10 --update " + update);
    assertThat(result.exitCode()).isEqualTo(ExitCode.USAGE);
    assertThat(result.err()).contains(error);
    assertThat(workflow("describe c").exitCode()).isEqualTo(ExitCode.REFUSED);
  }
}
