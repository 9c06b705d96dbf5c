package io.raftoral.workflow.internal.engine;

import static io.raftoral.workflow.internal.engine.RacingCluster.SECOND;
import static io.raftoral.workflow.internal.engine.RacingCluster.call;
import static io.raftoral.workflow.internal.engine.RacingCluster.type;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.internal.engine.RacingCluster.Rules;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Cancelled code starts only cleanup. */
class LastingCancellationTest {
  private final List<String> ledger = new ArrayList<>();

  private String payroll(WorkflowContext context, int employees) {
    int skipped = 0;
    for (int i = 0; i < employees; i++) {
      try {
        call(context, ledger, "pay");
        context.sleep(SECOND);
      } catch (RuntimeException _) {
        skipped++;
      }
    }
    return "skipped " + skipped;
  }

  @ParameterizedTest
  @EnumSource(names = {"EDITION_1", "EDITION_3"})
  void aCatchingLoopContinuesToPayOnlyInAStoredEdition1Run(Rules rules) {
    RacingCluster cluster = RacingCluster.running(rules.type((context, _) -> payroll(context, 3)));
    cluster.cancel();
    assertThat(cluster.finish().summary().status())
        .isEqualTo(rules.includeEdition2() ? RunStatus.CANCELLED : RunStatus.COMPLETED);
    assertThat(ledger).hasSize(rules.includeEdition2() ? 1 : 3);
    assertThat(cluster.warningKinds())
        .isEqualTo(rules.includeEdition2() ? List.of(RunWarning.STEP_REFUSED) : List.of());
  }

  @Test
  void anEndlessLoopEndsAndCompensates() {
    RacingCluster cluster =
        RacingCluster.running(
            type((context, _) ->
                context.saga(saga -> {
                  saga.compensateWith(() -> call(context, ledger, "undo"));
                  return payroll(context, Integer.MAX_VALUE);
                })));
    cluster.cancel();
    assertThat(cluster.finish().summary().status()).isEqualTo(RunStatus.CANCELLED);
    assertThat(ledger).containsExactly("pay", "undo");
  }

  @Test
  void aRaceAroundAnEndlessLoopEndsOnlyTheLoser() {
    RacingCluster cluster =
        RacingCluster.running(
            type((context, _) ->
                call(
                    context,
                    ledger,
                    context.race(
                        List.<Callable<String>>of(
                            () -> payroll(context, Integer.MAX_VALUE),
                            () -> context.receive("stop", String.class))))));
    cluster.signal("stop", "stopped");
    cluster.assertResult("stopped");
    assertThat(ledger).containsExactly("pay", "stopped");
  }

  @Test
  void shieldedCleanupRunsButAHandlerDuringItStartsNothing() {
    RacingCluster cluster =
        RacingCluster.running(
            type((context, _) -> {
              context.onSignal("add", String.class, each -> call(context, ledger, each));
              try {
                return context.receive("never", String.class);
              } finally {
                context.shielded(() -> context.sleep(SECOND));
                context.shielded(() ->
                    context.all(List.<Callable<String>>of(() -> call(context, ledger, "release"))));
              }
            }));
    cluster.cancel();
    cluster.signal("add", "a");
    cluster.nodes.elect(2);
    assertThat(cluster.finish().summary().status()).isEqualTo(RunStatus.CANCELLED);
    assertThat(ledger).containsExactly("release");
    assertThat(cluster.warningKinds()).containsExactly(RunWarning.UNHANDLED_MESSAGE);
  }

  @ParameterizedTest
  @EnumSource(names = {"THREADS", "EDITION_3"})
  void aCancellationDuringAShieldedRaceFollowsItAlsoInAStoredThreadsRun(Rules rules) {
    RacingCluster cluster =
        RacingCluster.running(
            rules.type((context, _) -> {
              context.shielded(
                  () -> context.race(List.<Callable<String>>of(() -> payroll(context, 2))));
              return call(context, ledger, "next");
            }));
    cluster.cancel();
    assertThat(cluster.finish().summary().status()).isEqualTo(RunStatus.CANCELLED);
    assertThat(ledger).containsExactly("pay", "pay");
  }

  @Test
  void continuingAsNewDoesNotEscape() {
    RacingCluster cluster =
        RacingCluster.running(type((context, _) -> context.continueAsNew(payroll(context, 1))));
    cluster.cancel();
    assertThat(cluster.finish().summary().status()).isEqualTo(RunStatus.CANCELLED);
    assertThat(ledger).containsExactly("pay");
  }

  @Test
  void branchesCannotHideTheCancellation() {
    RacingCluster cluster =
        RacingCluster.running(
            type((context, _) ->
                context.all(List.of(1, 2, 3), 1, _ -> payroll(context, 1)).toString()));
    cluster.cancel();
    assertThat(cluster.finish().summary().status()).isEqualTo(RunStatus.CANCELLED);
    assertThat(ledger).containsExactly("pay");
  }

  @Test
  void aSagaWithSkippedStepsCompensates() {
    RacingCluster cluster =
        RacingCluster.running(
            type((context, _) ->
                context.saga(saga -> {
                  saga.compensateWith(() -> call(context, ledger, "undo"));
                  return payroll(context, 2);
                })));
    cluster.cancel();
    assertThat(ledger).containsExactly("pay", "undo");
  }
}
