package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.RunDescription;
import io.raftoral.workflow.WorkflowType;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicContainer;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;

/**
 * Runs each engine feature on one node and on three, with a fault ({@link Disaster}) at every step.
 * The result must be unchanged, all journals must match, and each effect must happen in order and
 * once per operation key. By default, each {@link Feature} gets one of four combinations of fault
 * and cluster size; {@code -Dall} runs all four for each.
 */
@Order(1)
class EveryFeatureTest {
  /** The number of disasters per feature. */
  private static final int DISASTERS = Integer.getInteger("raftoral.disasters", 1);

  private final Ledger ledger = new Ledger();
  private final Features features = new Features(ledger);

  @TestFactory
  @Tag("long")
  Stream<DynamicContainer> everyFeatureSurvivesADisasterAtEveryStep() {
    List<Feature> all = features.all();
    return IntStream.range(0, all.size())
        .mapToObj(i -> {
          Feature feature = all.get(i);
          List<DynamicTest> disasters =
              List.of(
                  test(feature, 1, Disaster.COLD_RESTART),
                  test(feature, 3, Disaster.LEADER_CRASH),
                  test(feature, 3, Disaster.COLD_RESTART),
                  test(feature, 3, Disaster.SNAPSHOT_CATCH_UP));
          return DynamicContainer.dynamicContainer(
              feature.toString(),
              IntStream.range(0, DISASTERS)
                  .mapToObj(offset -> disasters.get((i + offset) % disasters.size())));
        });
  }

  private DynamicTest test(Feature feature, int nodes, Disaster disaster) {
    return DynamicTest.dynamicTest(
        disaster + " of " + nodes,
        () -> {
          SimulatedCluster cluster =
              SimulatedCluster.of(nodes)
                  .register(features.children().toArray(WorkflowType<?, ?>[]::new))
                  .register(feature.type())
                  .reset(ledger::clear)
                  .build();
          cluster
              .everyStepOf(feature.type(), Feature.ID, "")
              .withOptions(feature.options())
              .withRequests(feature.requests())
              .withCheck(run -> check(feature, cluster, run))
              .survives(disaster);
          cluster.close();
        });
  }

  private void check(Feature feature, SimulatedCluster cluster, RunDescription run) {
    assertThat(run.summary().status()).isEqualTo(feature.status());
    assertThat(Objects.requireNonNullElse(run.result(), '"' + run.failureMessage() + '"'))
        .isEqualTo('"' + feature.result() + '"');
    feature.afterwards().accept(cluster);
    if (feature.once()) {
      assertThat(feature.effects()).containsAll(ledger.effects());
      assertThat(ledger.mostRepeated()).isLessThanOrEqualTo(1);
    } else {
      assertThat(ledger.effects()).containsExactlyElementsOf(feature.effects());
    }
  }
}
