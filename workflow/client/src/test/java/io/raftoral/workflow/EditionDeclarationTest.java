package io.raftoral.workflow;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Query;
import io.raftoral.workflow.base.OldRules;
import java.util.List;
import org.junit.jupiter.api.Test;

class EditionDeclarationTest {
  private static final WorkflowType<String, String> PLAIN =
      WorkflowType.of("echo", 1, String.class, String.class, (context, input) -> input);

  @DistributedWorkflow(edition = 2)
  static class Second {
    public void run() {}

    @Query
    public int answer() {
      return 1;
    }
  }

  @DistributedWorkflow(edition = 2, scheduling = Scheduling.THREADS)
  static class WithScheduler {
    public void run() {}
  }

  @Test
  void theDefaultIsEditionOne() {
    assertThat(PLAIN.edition()).isEqualTo(1);
    assertThat(PLAIN.declaresEdition()).isFalse();
    assertThat(PLAIN.withOldRules(OldRules.EDITION_1).declaresEdition()).isTrue();
    assertThat(PLAIN.withOldRules(OldRules.THREADS).withOldRules(OldRules.EDITION_1).scheduling())
        .isEqualTo(Scheduling.THREADS);
  }

  @Test
  void copiesKeepTheEdition() {
    var copy =
        PLAIN
            .withOldRules(OldRules.EDITION_2)
            .withRunsOn("gpu")
            .withSearchable("a")
            .withStandby(Standby.HOT)
            .withSuspendOn(List.of())
            .withScheduling(Scheduling.AUTOMATIC);
    assertThat(copy.edition()).isEqualTo(2);
    assertThat(copy.scheduling()).isEqualTo(Scheduling.COOPERATIVE);
    assertThat(copy.code()).isSameAs(PLAIN.code());
    assertThat(WorkflowType.of(Second.class).edition()).isEqualTo(2);
  }

  @Test
  void editionTwoHasNoChoiceOfScheduler() {
    assertThatThrownBy(() -> PLAIN.withOldRules(OldRules.EDITION_2).withOldRules(OldRules.THREADS))
        .hasMessageContaining("always cooperative");
    assertThatThrownBy(() -> PLAIN.withOldRules(OldRules.THREADS).withOldRules(OldRules.EDITION_2))
        .hasMessageContaining("always cooperative");
    assertThatThrownBy(() -> WorkflowType.of(WithScheduler.class))
        .hasMessageContaining("remove \"scheduling\"");
  }

  @Test
  void anUnknownEditionIsRejected() {
    assertThatThrownBy(() -> PLAIN.withEdition(4)).hasMessageContaining("must be 1, 2 or 3");
  }
}
