package io.raftoral.workflow.internal.engine;

import static io.raftoral.workflow.internal.engine.RacingCluster.SECOND;
import static io.raftoral.workflow.internal.engine.RacingCluster.call;
import static io.raftoral.workflow.internal.engine.RacingCluster.type;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.ChildWorkflow;
import io.raftoral.workflow.ParentClosePolicy;
import io.raftoral.workflow.RunDescription;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.SideEffectFailedException;
import io.raftoral.workflow.WorkflowCancelledException;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.engine.RacingCluster.Rules;
import io.raftoral.workflow.internal.wire.Request;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A start of a child starts a run, or says that it did not. */
class ChildStartsTest {
  private final List<String> ledger = new ArrayList<>();

  private final WorkflowType<String, String> child =
      type(
          "child",
          (context, input) ->
              context.saga(saga -> {
                saga.compensateWith(() -> {
                  context.sleep(SECOND);
                  call(context, ledger, "undo");
                });
                call(context, ledger, "book" + input);
                context.sleep(SECOND);
                return "booked";
              }));

  private void assertSecondStartIsVisible(Rules rules, RacingCluster cluster) {
    RunDescription run = cluster.finish();
    assertThat(ledger).containsExactly("book");
    if (rules.includeEdition2()) {
      assertThat(run.failureMessage()).contains("its id is in use");
    }
    assertThat(cluster.warningKinds()).containsExactly(RunWarning.CHILD_NOT_STARTED);
  }

  @ParameterizedTest
  @EnumSource(names = {"EDITION_1", "EDITION_3"})
  void aRepeatedIdIsRefusedOrReportedInAStoredEdition1Run(Rules rules) {
    RacingCluster cluster =
        RacingCluster.running(
            rules.type((context, _) ->
                context.startChild(child, "c", "").result()
                    + context.startChild(child, "c", "").result()),
            child);
    assertSecondStartIsVisible(rules, cluster);
  }

  @ParameterizedTest
  @EnumSource(names = {"EDITION_1", "EDITION_3"})
  void anIdFromBeforeContinueAsNewIsRefusedOrReportedInAStoredEdition1Run(Rules rules) {
    RacingCluster cluster =
        RacingCluster.running(
            rules.type((context, input) -> {
              ChildWorkflow<String> started = context.startChild(child, "c", input);
              return input.isEmpty() ? context.continueAsNew(started.result()) : "done";
            }),
            child);
    assertSecondStartIsVisible(rules, cluster);
  }

  @ParameterizedTest
  @EnumSource(names = {"EDITION_1", "EDITION_3"})
  void aRestartedParentReplacesItsChildAfterTheCompensationAlsoInAStoredRun(Rules rules) {
    RacingCluster cluster =
        RacingCluster.running(
            rules.type((context, _) -> {
              ChildWorkflow<String> started = context.startChild(child, "c", "");
              if (context.receive("go", String.class).equals("fail")) {
                throw new IllegalStateException();
              }
              return started.result();
            }),
            child);
    cluster.signal("go", "fail");
    for (int i = 0; i < (rules.includeEdition2() ? 2 : 1); i++) {
      cluster.propose(
          new Request.Restart("w", 0, 0, "restart" + i, Request.Command.ANY_RUN, "", true));
      cluster.nodes.settle();
    }
    cluster.signal("go", "");
    cluster.assertResult("booked");
    assertThat(ledger).containsExactly("book", "undo", "book");
    assertThat(cluster.warningKinds()).isEmpty();
  }

  /** Lets {@code loser} lose a race, then outlives its children, with a failover in between. */
  private void loseRace(Rules rules, Consumer<WorkflowContext> loser) {
    RacingCluster cluster =
        RacingCluster.running(
            rules.type((context, _) -> {
              String winner =
                  context.race(
                      List.<Callable<String>>of(
                          () -> {
                            loser.accept(context);
                            return "finished";
                          },
                          () -> context.receive("stop", String.class)));
              context.sleep(SECOND.multipliedBy(5));
              return winner;
            }),
            child);
    cluster.signal("stop", "stopped");
    cluster.nodes.elect(2);
    cluster.assertResult("stopped");
  }

  @ParameterizedTest
  @EnumSource(names = {"EDITION_1", "EDITION_2", "EDITION_3"})
  void aLosingBranchCancelsItsChildBeforeItCompensatesExceptInAStoredEdition1Run(Rules rules) {
    loseRace(
        rules,
        context ->
            context.saga(saga -> {
              saga.compensateWith(() -> {
                context.sleep(SECOND.multipliedBy(3));
                call(context, ledger, "refund");
              });
              return context.startChild(child, "c", "").result();
            }));
    assertThat(ledger)
        .isEqualTo(
            rules.includeEdition2()
                ? List.of("book", "undo", "refund")
                : List.of("book", "refund"));
  }

  @Test
  void aLosingBranchCancelsUnawaitedChildrenUnlessTheyHaveAPolicy() {
    loseRace(
        Rules.EDITION_3,
        context -> {
          var _ = context.all(List.of("a", "b"), 2, id -> context.startChild(child, id, "").id());
          var _ = context.startChild(child, "c", "", ParentClosePolicy.TERMINATE);
          context.sleep(SECOND);
        });
    assertThat(ledger).containsExactly("book", "book", "book", "undo", "undo");
  }

  @Test
  void aFailedBranchCancelsTheChildOfItsSibling() {
    RacingCluster cluster =
        RacingCluster.running(
            type((context, _) -> {
              try {
                return context
                    .all(
                        List.<Callable<String>>of(
                            () -> context.startChild(child, "c", "").result(),
                            () -> call(context, ledger, context.receive("do", String.class))))
                    .toString();
              } catch (SideEffectFailedException _) {
                context.sleep(SECOND.multipliedBy(5));
                return "failed";
              }
            }),
            child);
    cluster.signal("do", "fail");
    cluster.assertResult("failed");
    assertThat(ledger).containsExactly("book", "fail", "undo");
  }

  @Test
  void aChildThatALosingBranchOnlyAwaitsKeepsRunning() {
    RacingCluster cluster =
        RacingCluster.running(
            type((context, _) -> {
              ChildWorkflow<String> started = context.startChild(child, "c", "");
              return context.race(
                      List.<Callable<String>>of(
                          started::result, () -> context.receive("stop", String.class)))
                  + started.result();
            }),
            child);
    cluster.signal("stop", "late, ");
    cluster.assertResult("late, booked");
  }

  private static String awaitDespiteCancellation(ChildWorkflow<String> started) {
    try {
      return started.result();
    } catch (WorkflowCancelledException _) {
      return started.result();
    }
  }

  @Test
  void aStoredEdition1ParentThatAwaitsItsCancelledChildIsWarned() {
    RacingCluster cluster =
        RacingCluster.running(
            Rules.EDITION_1.type(
                (context, _) -> awaitDespiteCancellation(context.startChild(child, "c", ""))),
            child);
    cluster.cancel();
    assertThat(cluster.finish().summary().status()).isEqualTo(RunStatus.FAILED);
    assertThat(cluster.warningKinds()).containsExactly(RunWarning.CHILD_CANCELLED);
  }

  @Test
  void theRemedyLetsTheChildOfAStoredEdition1ParentFinish() {
    RacingCluster cluster =
        RacingCluster.running(
            Rules.EDITION_1.type((context, _) ->
                awaitDespiteCancellation(
                    context.startChild(child, "c", "", ParentClosePolicy.TERMINATE))),
            child);
    cluster.cancel();
    cluster.assertResult("booked");
  }

  @Test
  void aStoredEdition1ChildThatSwallowsItsCancellationIsListedAsStuck() {
    WorkflowType<String, String> stubborn =
        Rules.EDITION_1.type(
            "child",
            (context, _) -> {
              try {
                return context.receive("a", String.class);
              } catch (WorkflowCancelledException _) {
                return context.receive("b", String.class);
              }
            });
    RacingCluster cluster =
        RacingCluster.running(
            Rules.EDITION_1.type((context, _) -> context.startChild(stubborn, "c", "").result()),
            stubborn);
    RunFilter stuck = RunFilter.ALL.withStuckFor(Duration.ofMinutes(1));
    cluster.cancel();
    cluster.nodes.advance(Duration.ofMinutes(59).toMillis());
    assertThat(cluster.nodes.engine(1).views().list(stuck).runs()).isEmpty();
    cluster.nodes.advance(Duration.ofMinutes(2).toMillis());
    assertThat(cluster.nodes.engine(1).views().list(stuck).runs())
        .singleElement()
        .asString()
        .contains("workflowId=c", "ParentClosePolicy.TERMINATE");
  }
}
