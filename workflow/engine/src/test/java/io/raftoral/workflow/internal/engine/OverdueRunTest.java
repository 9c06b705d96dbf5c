package io.raftoral.workflow.internal.engine;

import static io.raftoral.workflow.internal.engine.RacingCluster.call;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.AesGcm;
import io.raftoral.workflow.EncryptionKeys;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.payload.Envelopes;
import io.raftoral.workflow.internal.wire.Request;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A run that recovers after its deadline compensates, and starts no new work. */
class OverdueRunTest {
  private static final long TIMEOUT_MS = 60_000;
  private static final EncryptionKeys KEYS = EncryptionKeys.NONE.withEncrypting("k", new byte[32]);

  private final List<String> ledger = new ArrayList<>();
  private String firstEffect = "charge";
  private EncryptionKeys keys = KEYS;

  enum Outage {
    WRONG_CODE,
    MISSING_KEY,
    ALL_NODES_DOWN
  }

  /** What the run does once its timer, which is due during the outage, has fired. */
  enum Next {
    EFFECT,
    EFFECTS_IN_BRANCHES,
    RETURN,
    CONTINUE_AS_NEW
  }

  record Scenario(OwnersMode owners, Outage outage, Next next, boolean inSaga) {}

  static List<Scenario> scenarios() {
    List<Scenario> scenarios = new ArrayList<>();

    for (OwnersMode owners : OwnersMode.values()) {
      for (Outage outage : Outage.values()) {
        for (Next next : Next.values()) {
          scenarios.add(new Scenario(owners, outage, next, false));
          scenarios.add(new Scenario(owners, outage, next, true));
        }
      }
    }
    return scenarios;
  }

  private String order(WorkflowContext context, Next next) throws Exception {
    call(context, ledger, firstEffect);
    Callable<String> rest =
        () -> {
          context.sleep(Duration.ofSeconds(50));
          return switch (next) {
            case EFFECT, EFFECTS_IN_BRANCHES -> call(context, ledger, "ship");
            case RETURN, CONTINUE_AS_NEW -> "done";
          };
        };
    return next == Next.EFFECTS_IN_BRANCHES
        ? context.all(List.of(rest, rest)).toString()
        : rest.call();
  }

  private WorkflowType<String, String> type(Scenario scenario) {
    return RacingCluster.type((context, input) -> {
      String result =
          scenario.inSaga()
              ? context.saga(saga -> {
                saga.compensateWith(() -> call(context, ledger, "refund"));
                return order(context, scenario.next());
              })
              : order(context, scenario.next());
      if (scenario.next() == Next.CONTINUE_AS_NEW) {
        return context.continueAsNew(input);
      }
      return result;
    });
  }

  @ParameterizedTest
  @ValueSource(ints = {2, 45, 2880})
  void aChildCompensatesBeforeItsParentAcrossAFailover(int outageMinutes) {
    var child =
        RacingCluster.type(
            "child",
            (context, input) ->
                context.saga(saga -> {
                  saga.compensateWith(() -> {
                    context.sleep(Duration.ofMinutes(20));
                    call(context, ledger, "release");
                  });
                  return context.receive("never", String.class);
                }));
    var parent =
        RacingCluster.type((context, input) ->
            context.saga(saga -> {
              saga.compensateWith(() -> call(context, ledger, "refund"));
              return context.startChild(child, "c", input).result();
            }));
    var cluster = new RacingCluster(parent, child);
    cluster.deployed.execute(
        new Request.Start("w", 0, "w", DeployedCluster.json("''"), TIMEOUT_MS));
    cluster.nodes.crash(1);
    cluster.nodes.runtime.pass(Duration.ofMinutes(outageMinutes).toMillis());
    cluster.nodes.elect(2);
    cluster.nodes.advance(5_000);

    cluster.nodes.elect(3);
    cluster.nodes.advance(Duration.ofMinutes(21).toMillis());

    assertThat(ledger).containsExactly("release", "refund");
    assertThat(cluster.run().summary().status()).isEqualTo(RunStatus.TIMED_OUT);
  }

  @Test
  void aSagaStepWhoseResultWasLostIsRepeatedAndCompensated() {
    var type =
        RacingCluster.type((context, input) ->
            context.saga(saga -> {
              context.sleep(Duration.ofSeconds(10));
              String receipt = call(context, ledger, "charge");
              saga.compensateWith(() -> call(context, ledger, "refund " + receipt));
              return call(context, ledger, "ship");
            }));
    var cluster = new RacingCluster(type);
    cluster.deployed.execute(
        new Request.Start("w", 0, "w", DeployedCluster.json("''"), TIMEOUT_MS));
    cluster.runAhead(10_000);
    cluster.commitOnce();
    cluster.runAhead(0);
    assertThat(ledger).containsExactly("charge");

    cluster.nodes.crash(1);
    cluster.nodes.runtime.pass(TIMEOUT_MS);
    cluster.nodes.elect(2);
    cluster.nodes.advance(5_000);

    assertThat(ledger).containsExactly("charge", "charge", "refund charge");
    assertThat(cluster.run().summary().status()).isEqualTo(RunStatus.TIMED_OUT);
  }

  @ParameterizedTest
  @MethodSource("scenarios")
  @Tag("long")
  void theTimeoutPrecedesEveryNewStep(Scenario scenario) {
    var type = type(scenario);
    var cluster = new DeployedCluster(scenario.owners(), type);
    TestCluster nodes = cluster.three;
    if (scenario.outage() == Outage.MISSING_KEY) {
      nodes.reconfigure(config -> config.withEnvelopes(Envelopes.of(AesGcm.of(() -> keys))));
      cluster.deploy(type);
    }
    cluster.execute(new Request.Start("w", 0, "w", DeployedCluster.json("''"), TIMEOUT_MS));

    switch (scenario.outage()) {
      case WRONG_CODE -> {
        firstEffect = "renamed";
        cluster.deploy(type);
        nodes.advance(TIMEOUT_MS);
        firstEffect = "charge";
        IntStream.rangeClosed(1, 3)
            .forEach(node -> nodes.engine(node).views().resolveBlocked("w", true));
      }
      case MISSING_KEY -> {
        keys = EncryptionKeys.NONE.withEncrypting("other", new byte[32]);
        cluster.deploy(type);
        nodes.advance(TIMEOUT_MS);
        assertThat(cluster.problems("w")).isNotEmpty();
        keys = KEYS;
      }
      case ALL_NODES_DOWN -> {
        IntStream.rangeClosed(1, 3).forEach(nodes::crash);
        nodes.runtime.pass(TIMEOUT_MS);
        IntStream.rangeClosed(1, 3).forEach(nodes::restart);
        nodes.elect(1);
        nodes.settle();
        nodes.announceAll();
      }
    }
    nodes.advance(30_000);

    assertThat(ledger)
        .isEqualTo(scenario.inSaga() ? List.of("charge", "refund") : List.of("charge"));
    assertThat(cluster.describe("w").summary().status()).isEqualTo(RunStatus.TIMED_OUT);
  }
}
