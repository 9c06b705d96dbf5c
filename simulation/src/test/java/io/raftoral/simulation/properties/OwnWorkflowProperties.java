package io.raftoral.simulation.properties;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.simulation.junit.SimulatedRun;
import io.raftoral.simulation.junit.VirtualCluster;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.SideEffect;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.lifecycle.AddLifecycleHook;

/** The manual's example of a property test for an application's workflow class. */
@AddLifecycleHook(Tries.class)
class OwnWorkflowProperties {
  /** Remembers charges by their key, as banks do. */
  static final class Bank {
    final Map<String, Integer> charges = new HashMap<>();

    void charge(String key, int cents) {
      charges.put(key, cents);
    }
  }

  /** Is paid by instalments, a month apart. */
  @DistributedWorkflow
  public static class Instalments {
    private final Bank bank;

    public Instalments(Bank bank) {
      this.bank = bank;
    }

    public int run(int cents, int months) {
      int paid = 0;
      for (int month = 0; month < months; month++) {
        Workflow.sleep(Duration.ofDays(30));
        paid += pay(cents / months);
      }
      return paid;
    }

    @SideEffect
    int pay(int cents) {
      bank.charge(Workflow.effect().operationKey(), cents);
      return cents;
    }
  }

  @Property(tries = 10)
  void everyInstalmentIsPaidOnceWhenTheLeaderDies(
      @ForAll @IntRange(min = 1, max = 12) int months, @ForAll @IntRange(max = 400) int day) {
    Bank bank = new Bank();
    try (VirtualCluster cluster = VirtualCluster.of(3).register(Instalments.class, bank).open()) {
      SimulatedRun<Integer> run =
          cluster.start(Instalments::run, "order-42", 1_200 * months, months);
      cluster.advance(Duration.ofDays(day));
      cluster.killLeader();
      assertThat(run.result()).isEqualTo(1_200 * months);
      assertThat(bank.charges).hasSize(months);
    }
  }
}
