package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.SideEffect;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class EveryStepArgumentsTest {
  @DistributedWorkflow
  public static class Payment {
    private final List<String> authorizations;

    public Payment(List<String> authorizations) {
      this.authorizations = authorizations;
    }

    public void run(boolean idempotent) {
      Workflow.all(List.of(-1, -2), this::capture);
      capture(authorize(idempotent));
      audit(Workflow.now());
    }

    @SideEffect(timeout = "1h")
    int authorize(boolean idempotent) {
      authorizations.add(Workflow.operationKey());
      return idempotent ? authorizations.indexOf(Workflow.operationKey()) : authorizations.size();
    }

    @SideEffect(timeout = "1h")
    int capture(int authorization) {
      return authorization;
    }

    @SideEffect(timeout = "1h")
    void audit(Instant time) {}
  }

  private final List<String> authorizations = new ArrayList<>();

  @RegisterExtension
  final SimulatedCluster cluster =
      SimulatedCluster.of(3)
          .register(Payment.class, authorizations)
          .reset(authorizations::clear)
          .build();

  @Test
  void findsAnArgumentThatAFailoverChanges() {
    EveryStep<?, ?> steps =
        cluster.everyStepOf(Payment::run, "p", false).ignoringArgumentsOf("audit");

    assertThatThrownBy(() -> steps.survives(Disaster.LEADER_CRASH))
        .hasMessageContainingAll("when the leader dies", "side effect capture at position");
  }

  @Test
  void argumentsThatDependOnTimeCanBeExcluded() {
    EveryStep<?, ?> steps = cluster.everyStepOf(Payment::run, "p", true);

    assertThatThrownBy(() -> steps.survives(Disaster.LEADER_CRASH))
        .hasMessageContaining("ignoringArgumentsOf(\"audit\")");
    steps.ignoringArgumentsOf("audit").survives(Disaster.LEADER_CRASH);
  }
}
