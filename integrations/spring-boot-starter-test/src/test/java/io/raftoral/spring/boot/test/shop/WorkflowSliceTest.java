package io.raftoral.spring.boot.test.shop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.BDDMockito.given;
import static org.mockito.Mockito.verifyNoInteractions;

import io.raftoral.simulation.junit.SimulatedCluster;
import io.raftoral.spring.boot.test.WorkflowTest;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RunFilter;
import java.time.Duration;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.test.context.TestPropertySource;
import org.springframework.test.context.bean.override.mockito.MockitoBean;

@Tag("quick")
@TestPropertySource(
    properties = {
      "raftoral.payload-store.directory=only-in-production",
      "raftoral.access-file=only-in-production",
      "raftoral.queues.payments.running=2"
    })
@WorkflowTest
class WorkflowSliceTest {
  @MockitoBean private Bank bank;
  @Autowired private RaftoralClient client;

  @BeforeEach
  void stubBank() {
    given(bank.charge("o-1")).willReturn("receipt");
  }

  @Test
  void workflowsAreGivenMocks() {
    assertThat(client.start(Reminder::run, "r", "o-1", 0).result()).isEqualTo("receipt");
  }

  @Test
  void aMonthPassesInASimulatedClusterWhoseNodesAllRestart(SimulatedCluster cluster) {
    var run = cluster.client().start(Reminder::run, "r", "o-1", 30);
    cluster.advance(Duration.ofDays(29));
    cluster.restartAll();
    verifyNoInteractions(bank);
    assertThat(run.result(Duration.ofDays(2))).isEqualTo("receipt");
  }

  @Test
  void largeValuesGoToATemporaryStore(SimulatedCluster cluster) {
    given(bank.charge("o-2")).willReturn("x".repeat(1_100_000));
    assertThat(client.start(Reminder::run, "large", "o-2", 0).result()).hasSize(1_100_000);
    assertThat(cluster.start(Reminder::run, "large", "o-2", 0).result()).hasSize(1_100_000);
    String order = "o".repeat(1_100_000);
    given(bank.charge(order)).willReturn("receipt");
    assertThat(client.start(Reminder::run, "input", order, 0).result()).isEqualTo("receipt");
  }

  @Test
  void aSimulatedClusterHasTheConfiguredQueues(SimulatedCluster cluster) {
    assertThat(cluster.client().queues().describe("payments").limits())
        .isEqualTo(QueueLimits.atMost(2));
  }

  @Nested
  class WithAPreparedCluster {
    @BeforeEach
    void startRun(SimulatedCluster cluster) {
      assertThat(cluster.client().stream(RunFilter.ALL)).isEmpty();
      cluster.start(Reminder::run, "prepared", "o-1", 30);
    }

    @RepeatedTest(2)
    void theFirstParameterIsThatCluster(SimulatedCluster cluster, SimulatedCluster other) {
      assertThat(cluster.client().stream(RunFilter.ALL)).hasSize(1);
      assertThat(other.client().stream(RunFilter.ALL)).isEmpty();
    }
  }
}
