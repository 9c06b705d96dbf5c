package io.raftoral.workflow.internal.engine;

import static io.raftoral.workflow.internal.engine.RacingCluster.SECOND;
import static io.raftoral.workflow.internal.engine.RacingCluster.call;
import static io.raftoral.workflow.internal.engine.RacingCluster.type;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.internal.base.OldRules;
import io.raftoral.workflow.internal.engine.RacingCluster.Rules;
import io.raftoral.workflow.internal.wire.Request;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A run handles the messages that arrive while it ends, or reports them. */
class EndOfRunMessagesTest {
  private final List<String> ledger = new ArrayList<>();

  private static Queue<String> work(WorkflowContext context) {
    Queue<String> work = new ArrayDeque<>();
    context.onSignal("add", String.class, work::add);
    return work;
  }

  private String idleLoop(WorkflowContext context, String input) {
    Queue<String> work = work(context);
    while (context.await(() -> !work.isEmpty(), SECOND)) {
      call(context, ledger, work.remove());
    }
    context.replicated("status", String.class, "").set("idle");
    return "done";
  }

  @Test
  void aSignalThatOvertakesTheIdleTimeoutIsProcessed() {
    RacingCluster cluster = RacingCluster.running(type(this::idleLoop));
    cluster.proposeSignal("add", "a");
    cluster.runAhead(1_000);
    cluster.assertResult("done");
    assertThat(ledger).containsExactly("a");
    assertThat(cluster.warningKinds()).isEmpty();
  }

  @ParameterizedTest
  @EnumSource(names = {"THREADS", "EDITION_3"})
  void theNextOwnerProcessesTheSignalAlsoInAStoredThreadsRun(Rules rules) {
    RacingCluster cluster = RacingCluster.running(rules.type(this::idleLoop));
    cluster.proposeSignal("add", "a");
    cluster.runAhead(1_000);
    cluster.commitOnce();
    cluster.nodes.elect(2);
    cluster.assertResult("done");
    assertThat(ledger).containsExactly("a");
  }

  @Test
  void aContinuationThatOvertakesTheLastStepOfASagaCompensatesIt() {
    WorkflowCode<String, String> code =
        (context, input) -> {
          context.onSignal("roll", String.class, _ -> context.continueAsNew("rolled"));
          if (!input.isEmpty()) {
            return input;
          }
          return context.saga(saga -> {
            context.receive("go", String.class);
            String receipt = timedCall(context, "charge");
            saga.compensateWith(() -> timedCall(context, "refund"));
            return receipt;
          });
        };
    RacingCluster cluster = RacingCluster.running(type(code));
    cluster.proposeSignal("go", "");
    cluster.commitOnce();
    cluster.runAhead(0);
    cluster.commitOnce();
    cluster.proposeSignal("roll", "");
    cluster.runAhead(0);
    assertThat(ledger).containsExactly("charge");

    cluster.assertResult("rolled");
    assertThat(ledger).containsExactly("charge", "refund");
  }

  private String timedCall(WorkflowContext context, String name) {
    return context
        .sideEffect(
            name,
            String.class,
            _ -> {
              ledger.add(name);
              return name;
            })
        .withTimeout(SECOND)
        .call();
  }

  @Test
  void aStoredFormat5RunMissesASignalThatOvertakesTheIdleTimeout() {
    RacingCluster cluster =
        RacingCluster.running(type(this::idleLoop).withOldRules(OldRules.EDITION_1.inFormat(5)));
    cluster.proposeSignal("add", "a");
    cluster.runAhead(1_000);
    cluster.assertResult("done");
    assertThat(ledger).isEmpty();
  }

  @Test
  void aSignalThatOvertakesTheLastEffectDoesNotRepeatIt() {
    RacingCluster cluster =
        RacingCluster.running(
            type((context, _) -> {
              Queue<String> work = work(context);
              context.await(() -> !work.isEmpty());
              while (!work.isEmpty()) {
                call(context, ledger, work.remove());
              }
              return "done";
            }));
    cluster.proposeSignal("add", "a");
    cluster.commitOnce();
    cluster.runAhead(0);
    cluster.commitOnce();
    cluster.proposeSignal("add", "b");
    cluster.runAhead(0);
    assertThat(ledger).containsExactly("a");
    cluster.assertResult("done");
    assertThat(ledger).containsExactly("a", "b");
    assertThat(cluster.warningKinds()).isEmpty();
  }

  @ParameterizedTest
  @EnumSource(names = {"THREADS", "EDITION_3"})
  void aTimedReceiveGetsASignalThatOvertakesTheFailureAlsoInAStoredThreadsRun(Rules rules) {
    RacingCluster cluster =
        RacingCluster.running(
            rules.type((context, _) -> context.receive("add", String.class, SECOND).orElseThrow()));
    cluster.proposeSignal("add", "a");
    cluster.runAhead(1_000);
    cluster.assertResult("a");
  }

  @Test
  void anEmptyPollIsRepeated() {
    RacingCluster cluster =
        RacingCluster.running(
            type((context, _) -> {
              context.sleep(SECOND);
              return context.poll("add", String.class).orElse("none");
            }));
    cluster.proposeSignal("add", "a");
    cluster.runAhead(1_000);
    cluster.assertResult("a");
  }

  @Test
  void aFailingRunRepeatsItsPollWhileAHandlersMessageIsPending() {
    RacingCluster cluster =
        RacingCluster.running(
            type((context, _) -> {
              context.sleep(SECOND);
              var _ = work(context);
              return context.poll("other", String.class).orElseThrow();
            }));
    cluster.signal("add", "a");
    cluster.proposeSignal("other", "b");
    cluster.runAhead(1_000);
    cluster.assertResult("b");
  }

  @Test
  void aSignalBehindTheAwaitedOneIsHandled() {
    RacingCluster cluster =
        RacingCluster.running(
            type((context, _) -> {
              Queue<String> work = work(context);
              context.await(() -> work.poll() != null);
              return "left " + work;
            }));
    cluster.proposeSignal("add", "a");
    cluster.proposeSignal("add", "b");
    cluster.assertResult("left [b]");
    assertThat(cluster.warningKinds()).isEmpty();
  }

  @Test
  void aSteadyStreamDoesNotKeepTheRunOpen() {
    RacingCluster cluster =
        RacingCluster.running(
            type((context, _) -> {
              var _ = work(context);
              context.sleep(SECOND);
              return "done";
            }));
    cluster.runAhead(950);
    for (int round = 0; round < 30; round++) {
      cluster.proposeSignal("add", "a");
      cluster.runAhead(50);
      cluster.commitOnce();
    }
    assertThat(cluster.run().summary().status()).isEqualTo(RunStatus.COMPLETED);
    assertThat(cluster.warningKinds()).isEmpty();
  }

  @Test
  void aSignalThatNothingReceivesIsReported() {
    RacingCluster cluster = RacingCluster.running(type(this::idleLoop));
    cluster.proposeSignal("other", "a");
    cluster.runAhead(1_000);
    cluster.assertResult("done");
    assertThat(cluster.warningKinds()).containsExactly(RunWarning.UNHANDLED_MESSAGE);
  }

  @ParameterizedTest
  @EnumSource(names = {"EDITION_1", "EDITION_3"})
  void handlersAreNotFinishedWhileSignalsAreQueuedAlsoInAStoredEdition1Run(Rules rules) {
    RacingCluster cluster =
        RacingCluster.running(
            rules.type((context, _) -> {
              List<String> deposits = new ArrayList<>();
              context.onSignal(
                  "add", String.class, each -> deposits.add(call(context, ledger, each)));
              context.await(() -> !deposits.isEmpty());
              context.await(context::handlersFinished);
              return call(context, ledger, "close " + deposits);
            }));
    List.of("a", "b", "c").forEach(each -> cluster.proposeSignal("add", each));
    cluster.assertResult("close [a, b, c]");
  }

  @ParameterizedTest
  @EnumSource(names = {"EDITION_1", "EDITION_3"})
  void aRunWaitsForASleepingHandlerUnlessItIsAStoredEdition1Run(Rules rules) {
    RacingCluster cluster =
        RacingCluster.running(
            rules.type((context, _) -> {
              context.onSignal(
                  "add",
                  String.class,
                  each -> {
                    context.sleep(SECOND.multipliedBy(2));
                    call(context, ledger, each);
                  });
              context.sleep(SECOND);
              return "done";
            }));
    cluster.signal("add", "a");
    cluster.assertResult("done");
    assertThat(ledger).hasSize(rules.includeEdition2() ? 1 : 0);
    assertThat(cluster.warningKinds()).hasSize(rules.includeEdition2() ? 0 : 1);
  }

  @Test
  void aHandlerThatAwaitsTheMainCodeDoesNotKeepTheRunOpen() {
    RacingCluster cluster =
        RacingCluster.running(
            type((context, _) -> {
              context.onSignal(
                  "add",
                  String.class,
                  _ -> {
                    context.sleep(SECOND.multipliedBy(2));
                    context.await(() -> false);
                  });
              context.sleep(SECOND);
              return "done";
            }));
    cluster.signal("add", "a");
    cluster.assertResult("done");
    assertThat(cluster.warningKinds()).containsExactly(RunWarning.UNHANDLED_MESSAGE);
  }

  @Test
  void aSignalDoesNotBypassTheValidatorOfAnUpdate() {
    RacingCluster cluster =
        RacingCluster.running(
            type((context, _) -> {
              List<String> accepted = new ArrayList<>();
              context.<String, Boolean>onUpdate(
                  "add",
                  String.class,
                  Boolean.class,
                  each -> {
                    if (each.equals("bad")) {
                      throw new IllegalArgumentException();
                    }
                  },
                  accepted::add);
              context.sleep(SECOND);
              return accepted.toString();
            }));
    cluster.signal("add", "bad");
    cluster.signal("add", "good");
    cluster.assertResult("[good]");
    assertThat(cluster.warningKinds()).containsExactly(RunWarning.UNHANDLED_MESSAGE);
  }

  @ParameterizedTest
  @EnumSource(names = {"EDITION_1", "EDITION_3"})
  void aSenderLearnsThatItsTargetHasJustEndedOrIsWarnedInAStoredEdition1Run(Rules rules) {
    RacingCluster cluster =
        RacingCluster.running(
            rules.type((context, _) -> {
              context.sleep(SECOND);
              try {
                context.signal("target", "add", "a");
                return "sent";
              } catch (RefusedException refused) {
                return refused.code().name();
              }
            }),
            rules.type("target", (context, _) -> context.receive("add", String.class)));
    cluster.nodes.submit("target", "target", "\"\"");
    cluster.runAhead(1_000);
    cluster.commitOnce();
    cluster.propose(new Request.Cancel("target", "end", "", true));
    cluster.runAhead(0);
    cluster.assertResult(rules.includeEdition2() ? "RUN_ENDED" : "sent");
    assertThat(cluster.warningKinds())
        .isEqualTo(rules.includeEdition2() ? List.of() : List.of(RunWarning.UNDELIVERED_MESSAGE));
  }

  @Test
  void aLoopInABranchProcessesTheSignalToo() {
    RacingCluster cluster =
        RacingCluster.running(
            type((context, _) -> {
              Queue<String> work = work(context);
              Callable<String> loop =
                  () -> {
                    while (context.await(() -> !work.isEmpty(), SECOND)) {
                      call(context, ledger, work.remove());
                    }
                    return "done";
                  };
              return context.all(List.of(loop)).getFirst();
            }));
    cluster.proposeSignal("add", "a");
    cluster.runAhead(1_000);
    cluster.assertResult("done");
    assertThat(ledger).containsExactly("a");
  }

  @Test
  void checksOfTheInboxDoNotCountAsJournalLength() {
    RacingCluster cluster =
        RacingCluster.running(
            type((context, _) -> {
              Queue<String> work = work(context);
              context.await(() -> context.handlersFinished() && work.size() == 3);
              return "length " + context.journalLength();
            }));
    List.of("a", "b", "c").forEach(each -> cluster.signal("add", each));
    cluster.assertResult("length 3");
  }

  @Test
  void aRunThatOnlyPollsStillRunsItsHandlers() {
    RacingCluster cluster =
        new RacingCluster(
            type((context, _) -> {
              context.onSignal("add", String.class, each -> call(context, ledger, each));
              return context.poll("other", String.class).orElse("none");
            }));
    cluster.nodes.submit("w", "w", "\"\"");
    cluster.signal("add", "a");
    cluster.assertResult("none");
    assertThat(ledger).containsExactly("a");
  }

  @Test
  void anOuterLoopCatchesASignalDuringAClosingEffect() {
    RacingCluster cluster =
        RacingCluster.running(
            type((context, _) -> {
              Queue<String> work = work(context);
              do {
                while (context.await(() -> !work.isEmpty(), SECOND)) {
                  call(context, ledger, work.remove());
                }
                call(context, ledger, "flush");
              } while (!work.isEmpty());
              return "done";
            }));
    cluster.runAhead(1_000);
    cluster.commitOnce();
    cluster.proposeSignal("add", "a");
    cluster.runAhead(0);
    cluster.assertResult("done");
    assertThat(ledger).containsExactly("flush", "a", "flush");
  }
}
