package io.raftoral.examples.manual;

import io.raftoral.examples.manual.CompareApiPage.Checkout;
import io.raftoral.workflow.AesGcm;
import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.ReplayCheck;
import io.raftoral.workflow.Replayer;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.SideEffect;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

/** The examples of docs/deployments.md. */
abstract class DeploymentsPage {
  static final class StubBank {}

  abstract void checkFraud();

  void patch() {
    if (Workflow.changed("fraud-check")) {
      checkFraud();
    }
  }

  NodeBuilder enforceReplayCheck(String name) {
    return Raftoral.node(name).replayCheck(ReplayCheck.REPORT);
  }

  @Test
  void openOrdersSurviveThisBuild() {
    Replayer.ofBackup(Path.of("production.backup"))
        .valueCodec(AesGcm.withKeysIn(Path.of("keys")))
        .register(Checkout.class, new StubBank())
        .assertCompatible();
  }

  void replayExport() {
    Replayer.ofExport(Path.of("order-17.run"))
        .register(Checkout.class, new StubBank())
        .assertCompatible();
  }

  @DistributedWorkflow(
      edition = 2,
      suspendOn = {NullPointerException.class, ClassCastException.class})
  static class Screening {
    public void run() {
      if (!Workflow.nextEffectIs("charge")) {
        screen();
      }
      charge();
    }

    @SideEffect
    void screen() {}

    @SideEffect
    void charge() {}
  }
}
