package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.ContinueOptions;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.internal.base.OldRules;
import io.raftoral.workflow.internal.wire.Request;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class EarlierContinueArgumentsTest {
  @DistributedWorkflow
  static class Rounds {
    public int run(int round, int last) {
      try {
        return round == last
            ? round
            : Workflow.<Integer>continueAsNew(round + 1, last, ContinueOptions.DEFAULT);
      } catch (IndexOutOfBoundsException refused) {
        return -1;
      }
    }
  }

  @ParameterizedTest
  @CsvSource({"7,-1", "8,2"})
  void aStoredRunKeepsTheBehaviourOfItsFormat(int format, String result) {
    TestCluster cluster =
        TestCluster.of(
            1, WorkflowType.of(Rounds.class).withOldRules(OldRules.EDITION_2.inFormat(format)));
    cluster.elect(1);
    cluster.advance(3_000);

    var _ =
        cluster
            .engine(1)
            .requests()
            .execute(new Request.Start("Rounds", 0, "w", "[1,2]".getBytes(StandardCharsets.UTF_8)));
    cluster.settle();

    assertThat(cluster.describe(1, "w").result()).isEqualTo(result);
  }
}
