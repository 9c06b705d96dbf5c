package io.raftoral.workflow.internal.engine;

import static io.raftoral.workflow.internal.engine.RacingCluster.SECOND;
import static io.raftoral.workflow.internal.engine.RacingCluster.call;
import static io.raftoral.workflow.internal.engine.RacingCluster.type;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.SideEffectFailedException;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Retry;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.internal.engine.RacingCluster.Rules;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A handler's exception neither abandons a compensation nor passes for another step's failure. */
class HandlerFailuresTest {
  private final List<String> ledger = new ArrayList<>();

  @ParameterizedTest
  @EnumSource(names = {"THREADS", "EDITION_1", "EDITION_3"})
  void aCompensationFinishesAlsoInAStoredEdition1Run(Rules rules) {
    RacingCluster cluster =
        RacingCluster.running(
            rules.type((context, _) -> {
              context.onSignal(
                  "mail",
                  String.class,
                  each -> {
                    if (each.equals("throw")) {
                      throw new IllegalArgumentException();
                    }
                    call(context, ledger, each);
                  });
              return context.saga(saga -> {
                saga.compensateWith(() -> {
                  context.sleep(SECOND);
                  call(context, ledger, "refund");
                });
                return call(context, ledger, "fail to ship");
              });
            }));
    cluster.signal("mail", "fail to mail");
    cluster.signal("mail", "throw");
    assertThat(cluster.finish().failureMessage()).contains("fail to ship");
    assertThat(ledger).endsWith("refund");
    assertThat(cluster.warningKinds()).containsOnly(RunWarning.HANDLER_FAILED);
  }

  @ParameterizedTest
  @EnumSource(names = {"EDITION_1", "EDITION_3"})
  void aCallDoesNotThrowTheFailureOfAHandlerEvenInAStoredEdition1Run(Rules rules) {
    RacingCluster cluster =
        RacingCluster.running(
            rules.type((context, _) -> {
              context.onSignal("mail", String.class, each -> call(context, ledger, each));
              context.receive("go", String.class);
              try {
                return call(context, ledger, "card");
              } catch (SideEffectFailedException _) {
                return call(context, ledger, "backup");
              }
            }));
    cluster.proposeSignal("go", "");
    cluster.signal("mail", "fail to mail");
    assertThat(cluster.finish().summary().status())
        .isEqualTo(rules.includeEdition2() ? RunStatus.COMPLETED : RunStatus.FAILED);
    assertThat(ledger).containsExactlyInAnyOrder("card", "fail to mail");
    assertThat(cluster.warningKinds()).containsExactly(RunWarning.HANDLER_FAILED);
  }

  @ParameterizedTest
  @EnumSource(names = {"THREADS", "EDITION_1", "EDITION_3"})
  void aHandlersOwnExceptionInterruptsOnlyAStoredEdition1Run(Rules rules) {
    RacingCluster cluster =
        RacingCluster.running(
            rules.type((context, _) -> {
              context.onSignal(
                  "abort",
                  String.class,
                  _ -> {
                    throw new IllegalArgumentException();
                  });
              try {
                context.sleep(SECOND);
                return "slept";
              } catch (IllegalArgumentException _) {
                return "aborted";
              }
            }));
    cluster.signal("abort", "");
    cluster.assertResult(rules.includeEdition2() ? "slept" : "aborted");
    assertThat(cluster.warningKinds()).hasSize(rules.includeEdition2() ? 1 : 0);
  }

  @DistributedWorkflow(name = "w")
  static class Batch {
    public String run(String input) {
      try {
        pay();
        return "paid";
      } catch (IllegalStateException failed) {
        return Workflow.isStepFailure(failed)
            + " "
            + Workflow.isStepFailure(new IllegalStateException());
      }
    }

    @SideEffect(timeout = "1h", retry = @Retry(attempts = 1))
    void pay() {
      throw new IllegalStateException();
    }
  }

  @Test
  void aStepFailureIsRecognizedWhateverItsClass() {
    RacingCluster.running(DeployedCluster.build(Batch.class)).assertResult("true false");
  }

  @Test
  void aFailedStepOfAHandlerDoesNotEndAWaitForAChild() {
    var child =
        type(
            "child",
            (context, _) -> {
              context.sleep(SECOND);
              return "";
            });
    RacingCluster cluster =
        RacingCluster.running(
            child,
            type((context, _) -> {
              context.onSignal("mail", String.class, each -> call(context, ledger, each));
              context.startChild(child, "c", "").result();
              return call(context, ledger, "pay");
            }));
    cluster.signal("mail", "fail to mail");
    cluster.assertResult("pay");
    assertThat(ledger).containsExactly("fail to mail", "pay");
  }
}
