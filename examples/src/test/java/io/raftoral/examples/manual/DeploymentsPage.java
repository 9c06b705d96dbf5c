package io.raftoral.examples.manual;

import io.raftoral.examples.samples.Checkout;
import io.raftoral.workflow.Replayer;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.SideEffect;
import java.nio.file.Path;
import java.time.DateTimeException;

/** The examples of docs/deployments.md. */
abstract class DeploymentsPage {
  static final class StubBank {}

  abstract void checkFraud();

  void patch() {
    if (Workflow.changed("fraud-check")) {
      checkFraud();
    }
  }

  void replayExport() {
    Replayer.ofExport(Path.of("order-17.run"))
        .register(Checkout.class, new StubBank())
        .assertCompatible();
  }

  @DistributedWorkflow(suspendOn = DateTimeException.class)
  static class Screening {
    public void run() {
      if (!Workflow.nextEffectIs("charge")) {
        screen();
      }
      charge();
    }

    @SideEffect(timeout = "10s")
    void screen() {}

    @SideEffect(timeout = "10s")
    void charge() {}
  }
}
