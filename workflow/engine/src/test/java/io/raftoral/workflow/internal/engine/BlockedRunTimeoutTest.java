package io.raftoral.workflow.internal.engine;

import static io.raftoral.workflow.internal.engine.RacingCluster.call;
import static io.raftoral.workflow.internal.engine.RacingCluster.type;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.ObjectStore;
import io.raftoral.workflow.PayloadStore;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.engine.RacingCluster.Rules;
import io.raftoral.workflow.internal.payload.Envelopes;
import io.raftoral.workflow.internal.wire.Request;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** A run that is blocked at its deadline times out as soon as it can be replayed. */
class BlockedRunTimeoutTest {
  private static final long TIMEOUT_MS = 30_000;

  private final List<String> ledger = new ArrayList<>();
  private String firstEffect = "charge";

  private String order(WorkflowContext context, String input) {
    call(context, ledger, firstEffect);
    return call(context, ledger, context.receive("go", String.class));
  }

  private String orderInSaga(WorkflowContext context, String input) {
    return context.saga(saga -> {
      saga.compensateWith(() -> call(context, ledger, "refund"));
      return order(context, input);
    });
  }

  private static RacingCluster start(WorkflowType<?, ?> type) {
    RacingCluster cluster = new RacingCluster(type);
    cluster.deployed.execute(
        new Request.Start("w", 0, "w", DeployedCluster.json("''"), TIMEOUT_MS));
    return cluster;
  }

  /** Deploys code that cannot replay the run. Node 3 owns it afterwards. */
  private void block(RacingCluster cluster, WorkflowType<?, ?> type) {
    firstEffect = "renamed";
    cluster.deployed.deploy(type);
  }

  private void assertCompensated(RacingCluster cluster) {
    assertThat(cluster.run().summary().status()).isEqualTo(RunStatus.TIMED_OUT);
    assertThat(ledger).containsExactly("charge", "refund");
  }

  private static void rebuild(RacingCluster cluster) {
    IntStream.rangeClosed(1, 3)
        .forEach(node -> cluster.nodes.engine(node).views().resolveBlocked("w", true));
    cluster.nodes.advance(1_000);
  }

  /** The longer time exceeds the hour that a run has for its compensations. */
  @ParameterizedTest
  @CsvSource({"false, 30000", "false, 3690000", "true, 30000", "true, 3690000"})
  void aRecoveredRunTimesOutInsteadOfContinuing(boolean inSaga, long blockedMs) {
    var type = type(inSaga ? this::orderInSaga : this::order);
    RacingCluster cluster = start(type);
    block(cluster, type);
    cluster.nodes.advance(blockedMs);
    rebuild(cluster);
    assertThat(cluster.run().problem()).contains("renamed");
    assertThat(cluster.run().summary().status()).isEqualTo(RunStatus.RUNNING);

    cluster.signal("go", "ship");
    firstEffect = "charge";
    rebuild(cluster);

    assertThat(cluster.run().summary().status()).isEqualTo(RunStatus.TIMED_OUT);
    assertThat(ledger).isEqualTo(inSaga ? List.of("charge", "refund") : List.of("charge"));
  }

  @Test
  void aRunThatWasCancelledWhileBlockedCompensatesOnce() {
    var type = type(this::orderInSaga);
    RacingCluster cluster = start(type);
    block(cluster, type);
    cluster.cancel();
    cluster.nodes.advance(TIMEOUT_MS);

    firstEffect = "charge";
    rebuild(cluster);

    assertCompensated(cluster);
  }

  @ParameterizedTest
  @EnumSource(names = {"THREADS", "EDITION_3"})
  void aBranchThatIsAboutToBlockKeepsItsSagaAlsoInAStoredThreadsRun(Rules rules) {
    var type =
        rules.type((context, input) -> {
          Callable<String> other = () -> context.receive("other", String.class);
          Callable<String> order =
              () -> {
                call(context, new ArrayList<>(), firstEffect);
                return orderInSaga(context, input);
              };
          return context.all(List.of(other, order)).toString();
        });
    RacingCluster cluster = start(type);
    block(cluster, type);
    cluster.signal("other", "a");
    cluster.nodes.advance(TIMEOUT_MS);

    // The diverged branch waits for the other branch's outcome to commit.
    cluster.nodes.engine(3).views().resolveBlocked("w", true);
    cluster.runAhead(0);
    cluster.runAhead(100);
    cluster.nodes.advance(1_000);
    firstEffect = "charge";
    rebuild(cluster);

    assertCompensated(cluster);
  }

  @Test
  void aFormerOwnerCompensatesHoursAfterItWasBlocked() {
    var type = type(this::orderInSaga);
    RacingCluster cluster = start(type);
    block(cluster, type);
    cluster.nodes.advance(TIMEOUT_MS);
    cluster.nodes.elect(1);
    cluster.nodes.advance(1_000);
    firstEffect = "charge";
    cluster.nodes.engine(3).views().resolveBlocked("w", true);
    cluster.nodes.advance(Duration.ofHours(2).toMillis());

    cluster.nodes.elect(3);
    cluster.nodes.advance(5_000);

    assertCompensated(cluster);
  }

  @Test
  void aCompensationThatWasBlockedGetsAWholeHour() {
    var type =
        type((context, input) ->
            context.saga(saga -> {
              saga.compensateWith(
                  () -> call(context, ledger, context.receive("undo", String.class)));
              return order(context, input);
            }));
    RacingCluster cluster = start(type);
    cluster.nodes.advance(TIMEOUT_MS);
    block(cluster, type);
    cluster.nodes.advance(Duration.ofSeconds(40).toMillis());
    firstEffect = "charge";
    rebuild(cluster);

    cluster.nodes.advance(Duration.ofHours(1).minusSeconds(5).toMillis());
    cluster.signal("undo", "refund");
    cluster.nodes.advance(1_000);

    assertCompensated(cluster);
  }

  @ParameterizedTest
  @CsvSource({"true, false, 1", "false, true, 1", "true, true, 2", "false, false, 0"})
  void anOutageOfThePayloadStoreLosesNoSagaOfAStoredThreadsRun(
      boolean inActiveBranch, boolean inStalledBranch, int refunds, @TempDir Path directory)
      throws IOException {
    var type =
        Rules.THREADS.type((context, input) -> {
          Callable<String> active =
              () -> {
                context.sleep(Duration.ofSeconds(10));
                return inActiveBranch
                    ? orderInSaga(context, input)
                    : call(context, ledger, context.receive("late", String.class));
              };
          Callable<String> stalled =
              () -> {
                var _ = context.sideEffect("load", String.class, _ -> "x".repeat(2_000)).call();
                return inStalledBranch ? orderInSaga(context, input) : "";
              };
          return context.all(List.of(active, stalled)).toString();
        });
    Path objects = Files.createDirectory(directory.resolve("objects"));
    var store = PayloadStore.of(ObjectStore.directory(objects)).withThresholdBytes(1024);
    RacingCluster cluster = new RacingCluster(type);
    cluster.nodes.reconfigure(config -> config.withEnvelopes(Envelopes.NONE.withStore(store)));
    cluster.deployed.deploy(type);
    cluster.deployed.execute(
        new Request.Start("w", 0, "w", DeployedCluster.json("''"), TIMEOUT_MS));
    Path hidden = Files.move(objects.resolve("values"), directory.resolve("hidden"));
    cluster.nodes.crash(3);
    cluster.nodes.advance(11_000);
    cluster.nodes.elect(1);

    cluster.nodes.advance(Duration.ofMinutes(70).toMillis());
    cluster.signal("late", "ship");
    Files.move(hidden, objects.resolve("values"));
    cluster.nodes.advance(30_000);

    assertThat(cluster.run().summary().status()).isEqualTo(RunStatus.TIMED_OUT);
    assertThat(ledger).hasSize(2 * refunds).filteredOn("refund"::equals).hasSize(refunds);
  }
}
