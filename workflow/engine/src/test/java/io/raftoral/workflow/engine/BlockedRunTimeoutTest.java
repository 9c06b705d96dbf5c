package io.raftoral.workflow.engine;

import static io.raftoral.workflow.engine.RacingCluster.call;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.engine.RacingCluster.Rules;
import io.raftoral.workflow.wire.Format;
import io.raftoral.workflow.wire.Request;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A run that is blocked at its deadline times out as soon as it can be replayed. */
class BlockedRunTimeoutTest {
  private static final long TIMEOUT_MS = 30_000;

  private final List<String> ledger = new ArrayList<>();
  private String firstEffect = "charge";

  record Scenario(Rules rules, int format, boolean inSaga, long blockedMs) {}

  static List<Scenario> scenarios() {
    List<Scenario> scenarios = new ArrayList<>();
    for (boolean inSaga : List.of(false, true)) {
      // The second time exceeds the hour that a run has for its compensations.
      for (long blockedMs : List.of(TIMEOUT_MS, 3_690_000L)) {
        scenarios.add(new Scenario(Rules.EDITION_1, Format.FIFTH, inSaga, blockedMs));
        for (Rules rules : Rules.values()) {
          scenarios.add(new Scenario(rules, Format.NEWEST, inSaga, blockedMs));
        }
      }
    }
    return scenarios;
  }

  private String order(WorkflowContext context, String input) {
    call(context, ledger, firstEffect);
    return call(context, ledger, context.receive("go", String.class));
  }

  private String orderInSaga(WorkflowContext context, String input) {
    return context.saga(
        saga -> {
          saga.compensateWith(() -> call(context, ledger, "refund"));
          return order(context, input);
        });
  }

  private static void rebuild(RacingCluster cluster) {
    IntStream.rangeClosed(1, 3)
        .forEach(node -> cluster.nodes.engine(node).views().resolveBlocked("w", true));
    cluster.nodes.advance(1_000);
  }

  @ParameterizedTest
  @MethodSource("scenarios")
  void aRecoveredRunTimesOutInsteadOfContinuing(Scenario scenario) {
    var type = scenario.rules().type(scenario.inSaga() ? this::orderInSaga : this::order);
    RacingCluster cluster = new RacingCluster(scenario.format(), type);
    cluster.deployed.execute(
        new Request.Start("w", 0, "w", DeployedCluster.json("''"), TIMEOUT_MS));
    firstEffect = "renamed";
    cluster.deployed.deploy(type);
    cluster.nodes.advance(scenario.blockedMs());
    rebuild(cluster);
    assertThat(cluster.run().problem()).contains("renamed");
    assertThat(cluster.run().summary().status()).isEqualTo(RunStatus.RUNNING);

    firstEffect = "charge";
    rebuild(cluster);
    cluster.signal("go", "ship");

    assertThat(cluster.run().summary().status()).isEqualTo(RunStatus.TIMED_OUT);
    assertThat(ledger)
        .isEqualTo(scenario.inSaga() ? List.of("charge", "refund") : List.of("charge"));
  }
}
