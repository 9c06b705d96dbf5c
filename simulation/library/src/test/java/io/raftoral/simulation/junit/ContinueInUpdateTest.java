package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.AllowNondeterminism;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Update;
import org.junit.jupiter.api.Test;

class ContinueInUpdateTest {
  @DistributedWorkflow
  static class Account {
    private boolean isClosing;

    public int run(int year) {
      Workflow.await(() -> isClosing || year > 1);
      return isClosing ? Workflow.<Integer>continueAsNew(year + 1) : year;
    }

    @Update
    @AllowNondeterminism(reason = "the test needs the failure at run time", rules = "wait")
    void jump() {
      Workflow.continueAsNew(100);
    }

    @Update
    void close() {
      isClosing = true;
    }
  }

  @Test
  void theUpdateFailsWithAdviceThatWorks() {
    try (VirtualCluster cluster = VirtualCluster.of(3).register(Account.class).open()) {
      var run = cluster.client().start(Account::run, "a", 1);

      assertThatThrownBy(() -> run.update(Account::jump))
          .hasMessageContaining("the current run stays open");
      cluster.restartAll();
      run.update(Account::close);

      assertThat(run.result()).isEqualTo(2);
    }
  }
}
