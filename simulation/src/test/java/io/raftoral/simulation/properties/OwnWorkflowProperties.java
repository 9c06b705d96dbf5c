package io.raftoral.simulation.properties;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.simulation.junit.FaultPlan;
import io.raftoral.simulation.junit.SimulatedCall;
import io.raftoral.simulation.junit.VirtualCluster;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.SideEffectDefaults;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.ShrinkingMode;
import net.jqwik.api.lifecycle.PerProperty;
import net.jqwik.api.lifecycle.PropertyExecutionResult;

/** The manual's examples of property tests for an application's workflow class. */
class OwnWorkflowProperties {
  /** Books one charge for each key, as banks do. */
  static final class Bank {
    final Map<String, Integer> charges = new HashMap<>();

    void charge(int cents, String key) {
      SimulatedCall.taking(Duration.ofMillis(80)).run(() -> charges.putIfAbsent(key, cents));
    }
  }

  @DistributedWorkflow
  @SideEffectDefaults(timeout = "10s")
  public static class Checkout {
    private final Bank bank;

    public Checkout(Bank bank) {
      this.bank = bank;
    }

    public void run(int cents) {
      Workflow.sleep(Duration.ofDays(30));
      charge(cents);
    }

    @SideEffect
    void charge(int cents) {
      bank.charge(cents, Workflow.idempotencyKey());
    }
  }

  @Property(tries = 100, shrinking = ShrinkingMode.FULL)
  void anOrderIsChargedOnce(@ForAll FaultPlan faults) {
    Bank bank = new Bank();
    VirtualCluster.of(3)
        .register(Checkout.class, bank)
        .faults(faults.with("outage"))
        .run(cluster -> {
          cluster.start(Checkout::run, "order-42", 1999).result();
          assertThat(bank.charges).hasSize(1);
        });
  }

  @Example
  void aCrashAfterTheChargeDoesNotRepeatIt() {
    anOrderIsChargedOnce(FaultPlan.parse("seed 7; crash 1000ms after step charge"));
  }

  @Property(seed = "1", tries = 100, shrinking = ShrinkingMode.FULL)
  @PerProperty(ExpectOneFault.class)
  void theDoubleChargeIsFoundAndShrunk(@ForAll FaultPlan faults) {
    new DoubleChargeExample().anOrderIsChargedOnce(faults);
  }

  static final class ExpectOneFault implements PerProperty.Lifecycle {
    @Override
    public void onSuccess() {
      throw new AssertionError("the double charge was not found");
    }

    @Override
    public PropertyExecutionResult onFailure(PropertyExecutionResult result) {
      String plan = result.falsifiedParameters().orElseThrow().getFirst().toString();
      assertThat(plan).containsOnlyOnce(";");
      assertThat(result.throwable().orElseThrow())
          .hasMessageContainingAll(
              "after step charge\")", "charge executes again", "Timeline: file:");
      return result.mapToSuccessful();
    }
  }
}
