package io.raftoral.simulation.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.simulation.plan.SimPlan.Profile;
import io.raftoral.workflow.WorkflowType;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Counts the network round trips per step in virtual time, for a run that a follower owns. */
@SuppressWarnings("NullAway.Init")
class StepRoundTripsTest {
  /** Far longer than a sync or the network's jitter. */
  private static final long ROUND_TRIP_MICROS = 20_000;

  private static final int STEPS = 21;

  private final List<Long> stepStartNanos = new ArrayList<>();
  private RestorableCluster cluster;

  private final WorkflowType<String, String> order =
      WorkflowType.of(
          "order",
          1,
          String.class,
          String.class,
          (context, item) -> {
            for (int step = 0; step < STEPS; step++) {
              context
                  .sideEffect("step", String.class, _ -> recordStart())
                  .withTimeout(Duration.ofSeconds(10))
                  .call();
            }
            return item;
          });

  @Test
  void aStepOnAFollowerTakesOneRoundTrip() {
    cluster =
        new RestorableCluster(
                1, Profile.SLOW, RestorableCluster.knobs(ROUND_TRIP_MICROS / 2), true, order)
            .start();

    assertThat(roundTripsPerStep()).isBetween(1.0, 1.3);
  }

  private double roundTripsPerStep() {
    int follower = cluster.leader() % 3 + 1;
    String id =
        IntStream.range(0, 100)
            .mapToObj(i -> "order-" + i)
            .filter(each -> cluster.control.ownerOf(each) == follower)
            .findFirst()
            .orElseThrow();
    cluster.client.start(order, id, "book");
    cluster.await("the last step", () -> stepStartNanos.size() == STEPS);

    long nanos = stepStartNanos.getLast() - stepStartNanos.getFirst();
    return nanos / 1_000.0 / ROUND_TRIP_MICROS / (STEPS - 1);
  }

  private String recordStart() {
    stepStartNanos.add(cluster.control.nowNanos());
    return "done";
  }
}
