package io.raftoral.simulation.differential;

import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Query;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.Signal;
import io.raftoral.workflow.annotation.Update;
import java.time.Duration;
import java.util.List;

/**
 * Annotated equivalents of some scenarios' workflows; see {@link Scenario#annotatedAs}. They use
 * default settings, and cover behaviour that depends on bytecode weaving and on the static analysis
 * of workflow code.
 */
final class AnnotatedWorkflows {
  private AnnotatedWorkflows() {}

  @DistributedWorkflow
  static class Trial {
    private final ExternalService service;
    @Replicated boolean converted;

    Trial(ExternalService service) {
      this.service = service;
    }

    public String run(String input) {
      return mail(
          Workflow.race(
              List.of(
                  () -> {
                    Workflow.await(() -> converted);
                    return "converted";
                  },
                  () -> {
                    Workflow.sleep(Duration.ofDays(14));
                    return "expired";
                  })));
    }

    @Signal
    public void append(String text) {
      converted = true;
    }

    @SideEffect(timeout = "10m")
    String mail(String text) {
      return service.call(text, 1);
    }
  }

  @DistributedWorkflow
  static class Subscription {
    private final ExternalService service;
    private String plan = "";

    Subscription(ExternalService service) {
      this.service = service;
    }

    public String run(String input) {
      Workflow.sleep(Duration.ofHours(9));
      return plan;
    }

    @Update
    public String upgrade(String changed) {
      plan += changed;
      return charge(plan);
    }

    @Signal
    public void append(String text) {
      plan += text;
    }

    @Query
    public String state() {
      return plan;
    }

    @SideEffect(timeout = "10m")
    String charge(String amount) {
      return service.call(amount, 1);
    }
  }
}
