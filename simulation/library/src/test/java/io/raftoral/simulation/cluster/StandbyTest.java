package io.raftoral.simulation.cluster;

import static io.raftoral.simulation.cluster.RestorableCluster.SPARE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.raftoral.workflow.WorkflowHandle;
import io.raftoral.workflow.WorkflowType;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A standby replicates, but executes nothing and delays no deployment. */
class StandbyTest {
  private final Set<Integer> executingNodes = new TreeSet<>();

  private WorkflowType<String, String> type(String name, int node) {
    return WorkflowType.of(
        name,
        1,
        String.class,
        String.class,
        (context, _) -> {
          executingNodes.add(node);
          return context.receive("go", String.class);
        });
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4})
  void aStandbyGetsNoSlotEvenIfNoOtherNodeHasTheType(long seed) {
    Random random = new Random(seed);
    RestorableCluster cluster = new RestorableCluster(seed, true);
    cluster.types =
        node ->
            node < 3
                ? List.of(type("common", node))
                : List.of(
                    type("common", node), type("rare", node).withRunsOn(WorkflowType.SOME_NODES));

    cluster.start().addStandby();
    for (int round = 0; round < 4; round++) {
      WorkflowHandle<String> run =
          cluster.client.start(round % 2 == 0 ? "rare" : "common", "w" + round, "\"\"");
      int victim = round == 0 ? 3 : 1 + random.nextInt(SPARE);
      cluster.control.kill(victim);
      cluster.run(4_000);
      assertThat(cluster.engine(cluster.leader()).ownership().owners().owners())
          .as("the owners")
          .noneMatch(owner -> owner.node() == SPARE);
      cluster.control.restart(victim);
      cluster.run(3_000);
      run.signal("go", "done");
      assertThat(run.result()).contains("done");
    }
    cluster.await(
        "the standby has everything",
        () -> cluster.engine(SPARE).stateDigest().equals(cluster.engine(1).stateDigest()));
    assertThat(executingNodes).containsExactly(1, 2, 3);
  }

  @Test
  void aStandbyThatIsDownDelaysNoNewTypeOrMarker() {
    RestorableCluster cluster = new RestorableCluster(1, true, type("old", 0)).start();
    cluster.addStandby();
    cluster.control.kill(SPARE);
    WorkflowType<String, String> changed =
        WorkflowType.of(
            "old",
            1,
            String.class,
            String.class,
            (context, _) -> context.changed("fee") ? "new" : "old");
    cluster.types = _ -> List.of(changed, type("added", 0));
    for (int node = 1; node <= 3; node++) {
      cluster.control.kill(node);
      cluster.control.restart(node);
      cluster.announce(node);
      cluster.run(2_000);
    }

    assertThatCode(() -> cluster.client.start("added", "a", "\"\"")).doesNotThrowAnyException();
    assertThat(cluster.client.start(changed, "b", "").result()).isEqualTo("new");
  }
}
