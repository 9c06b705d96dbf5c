package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.simulation.cluster.ClusterControl;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.WorkflowType;
import java.time.Duration;
import java.util.Arrays;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Measures workflows in virtual time while one node's log syncs take 300 ms. */
class SlowDiskOrdersTest {
  private static final WorkflowType<String, String> ORDER =
      WorkflowType.of(
          "order",
          1,
          String.class,
          String.class,
          (context, item) -> {
            for (int step = 0; step < 5; step++) {
              context
                  .sideEffect("step", String.class, _ -> item)
                  .withTimeout(Duration.ofHours(1))
                  .call();
            }
            return item;
          });

  private int orders;

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void ordersOfTheSlowNodeWaitForNoneOfItsSyncs(boolean everyNode) {
    try (SimulatedCluster cluster =
        SimulatedCluster.of(3)
            .owners(everyNode ? Owners.EVERY_NODE : Owners.LEADER)
            .register(ORDER)
            .build()) {
      cluster.open();
      ClusterControl control = cluster.session().control();
      for (int node = 1; node <= 3; node++) {
        String owner = everyNode ? "n" + node : cluster.leader();
        long healthyNanos = fastestNanos(cluster, owner);
        control.slowDisk(node, 300);

        // A slow leader waits for both followers instead of the faster one, which adds their
        // jitter.
        assertThat(fastestNanos(cluster, owner))
            .as("n%d is slow", node)
            .isLessThan(healthyNanos + Duration.ofMillis(10).toNanos());
        control.slowDisk(node, 0);
      }
    }
  }

  /** The simulator stalls the apply thread at random, which can delay most orders of a node. */
  private long fastestNanos(SimulatedCluster cluster, String owner) {
    long[] nanos = new long[11];
    for (int i = 0; i < nanos.length; i++) {
      cluster.session().runFor(Duration.ofMillis(300), () -> false);
      do {
        orders++;
      } while (!cluster.owner("order-" + orders).equals(owner));
      long startNanos = cluster.session().control().nowNanos();
      cluster.start(ORDER, "order-" + orders, "book").result();
      nanos[i] = cluster.session().control().nowNanos() - startNanos;
    }
    return Arrays.stream(nanos).min().orElseThrow();
  }
}
