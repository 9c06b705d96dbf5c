package io.raftoral.cli.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.base.OldRules;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
class DescribeCommandTest {
  private static WorkflowType<String, String> echo(String name) {
    return WorkflowType.of(name, 1, String.class, String.class, (_, input) -> input);
  }

  private static String describe(RaftoralNode node, String type) {
    node.client().start(type, "a-" + type, "\"\"").result();
    return CommandResult.of("workflow", "describe", "a-" + type, "--peers", node.address()).out();
  }

  @Test
  void onlyAStoredRunWithOlderRulesShowsThem(@TempDir Path data) {
    try (RaftoralNode node =
        Raftoral.node("n1")
            .listen("127.0.0.1:0")
            .peers("n1=127.0.0.1:0")
            .dataDir(data)
            .register(echo("new"))
            .register(echo("older").withOldRules(OldRules.EDITION_2))
            .register(echo("oldest").withOldRules(OldRules.THREADS))
            .start()) {
      assertThat(describe(node, "new")).contains("a-new").doesNotContain("edition", "scheduler");
      assertThat(describe(node, "older")).containsPattern("edition +2").doesNotContain("scheduler");
      assertThat(describe(node, "oldest"))
          .containsPattern("edition +1")
          .containsPattern("scheduler +threads");
    }
  }
}
