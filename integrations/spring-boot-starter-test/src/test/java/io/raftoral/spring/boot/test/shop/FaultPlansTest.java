package io.raftoral.spring.boot.test.shop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.BDDMockito.given;
import static org.mockito.Mockito.verifyNoInteractions;

import io.raftoral.simulation.junit.FaultPlan;
import io.raftoral.simulation.junit.SimulatedCall;
import io.raftoral.simulation.junit.SimulatedCluster;
import io.raftoral.spring.boot.test.WorkflowTest;
import io.raftoral.workflow.QueueLimits;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.ShrinkingMode;
import net.jqwik.api.lifecycle.BeforeTry;
import org.junit.jupiter.api.Test;
import org.springframework.test.context.bean.override.mockito.MockitoBean;

/** The manual's recipe for fault plans in a Spring test. */
@WorkflowTest(injectBuilder = true, properties = "raftoral.queues.payments.running=2")
class FaultPlansTest {
  @MockitoBean private Bank bank;

  @BeforeTry
  void theMockIsInjectedAndReset() {
    verifyNoInteractions(bank);
  }

  @Property(tries = 10, shrinking = ShrinkingMode.FULL)
  void anOrderIsRefunded(@ForAll FaultPlan faults, SimulatedCluster.Builder builder) {
    Set<String> refunds = new HashSet<>();
    given(bank.refund("o-1"))
        .will(call -> SimulatedCall.taking(Duration.ofMillis(80)).call(() -> refund(refunds)));
    builder
        .faults(faults.with("worker"))
        .run(cluster -> {
          assertThat(cluster.start(Repayment::run, "r", "o-1").result()).isEqualTo("refunded");
          assertThat(refunds).containsExactly("o-1");
          assertThat(cluster.reliableClient().queues().describe("payments").limits())
              .isEqualTo(QueueLimits.atMost(2));
        });
  }

  private static String refund(Set<String> refunds) {
    refunds.add("o-1");
    return "refunded";
  }

  @Test
  void aSavedPlanRunsUnderJUnit(SimulatedCluster.Builder builder) {
    anOrderIsRefunded(FaultPlan.parse("seed 1; lose-reply at call refund"), builder);
  }
}
