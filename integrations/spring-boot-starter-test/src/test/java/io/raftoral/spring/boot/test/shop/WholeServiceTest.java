package io.raftoral.spring.boot.test.shop;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.simulation.junit.SimulatedCluster;
import io.raftoral.spring.boot.test.AutoConfigureRaftoral;
import io.raftoral.workflow.RaftoralClient;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;

/** Tests a full application context whose properties name three remote nodes that do not exist. */
@SpringBootTest(
    properties = {
      "raftoral.cluster=shop",
      "raftoral.node=n2",
      "raftoral.peers.n1=one.invalid:7101",
      "raftoral.peers.n2=two.invalid:7101",
      "raftoral.peers.n3=three.invalid:7101",
      "raftoral.ssl.bundle=shop"
    })
@AutoConfigureRaftoral
class WholeServiceTest {
  @Autowired private RaftoralClient client;

  @Test
  void aTestHasANodeOfItsOwn() {
    assertThat(client.start(Reminder::run, "r", "o-1", 0).result())
        .isEqualTo("real receipt of o-1");
    assertThat(client.clusterStatus().nodes()).hasSize(1);
  }

  @Test
  void taskHandlersServeTheNode() {
    assertThat(client.start(Refund::run, "refund", "o-1").result()).isEqualTo("refund of o-1");
  }

  @Test
  void theClientAndTheTaskHandlersServeASimulatedCluster(SimulatedCluster cluster) {
    assertThat(client.start(Refund::run, "refund", "o-2").result()).isEqualTo("refund of o-2");
    assertThat(cluster.describe("refund").result()).contains("o-2");
  }
}
