package shop.woven;

import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.EffectBody;
import io.raftoral.workflow.Verified;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.SideEffect;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;

/** An edition 2 class with a step in flight, whose later steps rely on that edition's defaults. */
@DistributedWorkflow(edition = 2)
public class Checkout {
  private final EffectBody<String> bank;

  public Checkout(EffectBody<String> bank) {
    this.bank = bank;
  }

  public List<String> run(String item) throws Exception {
    List<String> steps = new ArrayList<>();
    steps.add(charge());
    Workflow.receive("finish", String.class);
    try {
      reserve(item);
    } catch (IllegalStateException failed) {
      steps.add(failed.getMessage());
    }
    try {
      steps.add(ship());
    } catch (IllegalStateException failed) {
      steps.add(failed.getMessage());
    }
    steps.add(Workflow.race(List.<Callable<String>>of(this::quote, this::giveUp)));
    return steps;
  }

  /** It needs no time limit. */
  @SideEffect
  String charge() throws Exception {
    return bank.run(Workflow.effect());
  }

  /** It is not retried. */
  @SideEffect(timeout = "1m")
  void reserve(String item) {
    throw new IllegalStateException("no " + item + " in attempt " + Workflow.attempt());
  }

  /** Its failure is definite, so the verifier is not called. */
  @SideEffect(delivery = Delivery.AT_MOST_ONCE, verify = "findShipment", timeout = "1m")
  String ship() {
    throw new IllegalStateException("no such address");
  }

  Verified<String> findShipment() {
    return Verified.happened("found");
  }

  /** It is interrupted when its branch loses. */
  @SideEffect(timeout = "2h")
  String quote() throws InterruptedException {
    Thread.sleep(Duration.ofHours(1));
    return "quoted";
  }

  private String giveUp() {
    Workflow.sleep(Duration.ofMillis(100));
    return "no quote";
  }
}
