package io.raftoral.examples.manual;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.raftoral.examples.fulfilment.Fulfilment;
import io.raftoral.examples.samples.CardDeclinedException;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Retry;
import io.raftoral.workflow.annotation.SideEffect;
import java.util.UUID;

/** The examples of a short key and a waiting step in docs/side-effects.md. */
@DistributedWorkflow(edition = 3)
public class PatientCharge {
  private final Fulfilment.Shop shop;

  public PatientCharge(Fulfilment.Shop shop) {
    this.shop = shop;
  }

  public void run(Fulfilment.Order order) {
    charge(order);
  }

  @SideEffect(
      timeout = "10s",
      notOn = CardDeclinedException.class,
      retry = @Retry(attempts = 100, maxBackoff = "15m", thenWait = true))
  private void charge(Fulfilment.Order order) {
    String key = UUID.nameUUIDFromBytes(Workflow.idempotencyKey().getBytes(UTF_8)).toString();
    shop.charge(order.id(), order.cents(), order.card(), key);
  }
}
