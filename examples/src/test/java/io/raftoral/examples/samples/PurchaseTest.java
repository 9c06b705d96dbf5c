package io.raftoral.examples.samples;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.examples.samples.Purchase.Answer;
import io.raftoral.examples.samples.Purchase.Decision;
import io.raftoral.examples.samples.Purchase.Request;
import io.raftoral.simulation.junit.SimulatedCluster;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.UpdateFailedException;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class PurchaseTest {
  private static final Request LAPTOP = new Request("laptop", 2_000, 3);

  @RegisterExtension
  final SimulatedCluster cluster = SimulatedCluster.of(3).register(Purchase.type()).build();

  @Test
  void theAmountCannotChangeAfterTheApprovalThoughTheOwnerDies() {
    var run = cluster.start(Purchase.type(), "p", LAPTOP);
    cluster.advance(Duration.ofMinutes(1));
    run.signal("decision", new Decision(true, "Mia", null));
    cluster.killOwner("p");

    assertThatThrownBy(() -> run.update("change-amount", Integer.class, 999_900))
        .isInstanceOfAny(UpdateFailedException.class, RefusedException.class);
    assertThat(run.result()).isEqualTo(new Answer(true, 2_000, "Mia"));
  }

  @Test
  void anApprovalOfAnotherAmountDoesNotApproveThePurchase() {
    var run = cluster.start(Purchase.type(), "p", LAPTOP);
    run.update("change-amount", Integer.class, 999_900);
    run.signal("decision", new Decision(true, "Mia", 2_000));

    assertThat(run.result()).isEqualTo(new Answer(false, 999_900, "Mia"));
  }

  @Test
  void theChangedAmountCanBeApproved() {
    var run = cluster.start(Purchase.type(), "p", LAPTOP);
    run.update("change-amount", Integer.class, 1_500);
    run.signal("decision", new Decision(true, "Mia", 1_500));

    assertThat(run.result()).isEqualTo(new Answer(true, 1_500, "Mia"));
  }

  @Test
  void aPurchaseWithoutADecisionIsRejected() {
    assertThat(cluster.start(Purchase.type(), "p", LAPTOP).result())
        .isEqualTo(new Answer(false, 2_000, null));
  }
}
