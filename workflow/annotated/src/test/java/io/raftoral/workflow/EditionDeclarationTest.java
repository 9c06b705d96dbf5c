package io.raftoral.workflow;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.annotation.DistributedWorkflow;
import java.util.List;
import org.junit.jupiter.api.Test;

class EditionDeclarationTest {
  private static final WorkflowType<String, String> PLAIN =
      WorkflowType.of("echo", 1, String.class, String.class, (context, input) -> input);

  @DistributedWorkflow
  static class Undeclared {
    public void run() {}
  }

  @DistributedWorkflow(edition = 2)
  static class Second {
    public void run() {}
  }

  @DistributedWorkflow(edition = 3)
  static class Third {
    public void run() {}
  }

  @Test
  void copiesKeepTheDeclaration() {
    var copy =
        PLAIN
            .withEdition(3)
            .withRunsOn("gpu")
            .withSearchable("a")
            .withStandby(Standby.HOT)
            .withSuspendOn(List.of());
    assertThat(copy.declaresEdition()).isTrue();
    assertThat(copy.code()).isSameAs(PLAIN.code());
    assertThat(PLAIN.declaresEdition()).isFalse();
    assertThat(WorkflowType.of(Third.class).declaresEdition()).isTrue();
    assertThat(WorkflowType.of(Undeclared.class).declaresEdition()).isFalse();
  }

  @Test
  void anyOtherEditionIsRejectedWithALinkToTheUpgradeSteps() {
    for (int edition : List.of(0, 1, 2, 4)) {
      assertThatThrownBy(() -> PLAIN.withEdition(edition))
          .hasMessageContaining("UPGRADING.md#remove-editions");
    }
    assertThatThrownBy(() -> WorkflowType.of(Second.class))
        .hasMessageContainingAll("declares edition 2", "UPGRADING.md#remove-editions");
  }
}
