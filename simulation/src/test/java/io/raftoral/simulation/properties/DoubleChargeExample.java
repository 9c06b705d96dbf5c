package io.raftoral.simulation.properties;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.simulation.junit.FaultPlan;
import io.raftoral.simulation.junit.VirtualCluster;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.SideEffectDefaults;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.ShrinkingMode;

/**
 * A property that fails on purpose, because the workflow charges without an idempotency key. The
 * build does not run it, unless it is named:
 *
 * <pre>./mvnw -q -Pproperties -pl simulation -am -Dtest=DoubleChargeExample</pre>
 */
class DoubleChargeExample {
  static final class Bank {
    final List<Integer> charges = new ArrayList<>();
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
      // The bug: without Workflow.idempotencyKey(), the bank cannot recognize a repeated request.
      bank.charges.add(cents);
    }
  }

  @Property(tries = 100, shrinking = ShrinkingMode.FULL)
  void anOrderIsChargedOnce(@ForAll FaultPlan faults) {
    Bank bank = new Bank();
    VirtualCluster.of(3)
        .register(Checkout.class, bank)
        .faults(faults)
        .run(cluster -> {
          cluster.start(Checkout::run, "order-42", 1999).result();
          assertThat(bank.charges).hasSize(1);
        });
  }
}
