package shop.woven;

import io.raftoral.workflow.EffectBody;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.SideEffectDefaults;

/** A saga with a step in flight, and a business failure that is not retried. */
@DistributedWorkflow
@SideEffectDefaults(timeout = "2h", notOn = IllegalArgumentException.class)
public class Purchase {
  private final EffectBody<String> bank;
  @Replicated private String status = "NEW";

  public Purchase(EffectBody<String> bank) {
    this.bank = bank;
  }

  public String run(String item) throws Exception {
    return Workflow.saga(saga -> {
      saga.compensateWith(() -> status = refund());
      String receipt = charge();
      Workflow.receive("finish", String.class);
      status = ship(item);
      return receipt;
    });
  }

  @SideEffect
  String charge() throws Exception {
    return bank.run(Workflow.effect());
  }

  @SideEffect
  String ship(String item) {
    if (item.equals("yacht")) {
      throw new IllegalArgumentException("cannot ship a " + item);
    }
    return "SHIPPED";
  }

  @SideEffect
  String refund() {
    return "REFUNDED under " + Workflow.idempotencyKey();
  }
}
