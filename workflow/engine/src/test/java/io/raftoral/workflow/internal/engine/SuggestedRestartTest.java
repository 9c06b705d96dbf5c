package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.raft.ProposalResult;
import io.raftoral.workflow.ParentClosePolicy;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RestartPlan;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.Saga;
import io.raftoral.workflow.SideEffectFailedException;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowFailedException;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.base.OldRules;
import io.raftoral.workflow.internal.client.Deadline;
import io.raftoral.workflow.internal.client.ProtocolClient;
import io.raftoral.workflow.internal.client.Requester;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Format;
import io.raftoral.workflow.internal.wire.Request;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Restarts runs at the suggested point, and checks which calls that executes. */
@SuppressWarnings("NullAway.Init")
class SuggestedRestartTest {
  private static final Duration MONTH = Duration.ofSeconds(4);

  private final List<String> ledger = new ArrayList<>();
  private final Set<String> failing = new HashSet<>(Set.of("ship", "upgrade"));
  private RacingCluster cluster;

  private final RaftoralClient client =
      new ProtocolClient(
          new Requester() {
            @Override
            public Answer ask(Request request, Deadline deadline) {
              if (request instanceof Request.Command command) {
                var answer = cluster.propose(command);
                cluster.nodes.settle();
                return answer.resultNow();
              }
              return cluster
                  .nodes
                  .engine(cluster.nodes.leader())
                  .views()
                  .answer((Request.Read) request);
            }

            @Override
            public void close() {}
          },
          Duration.ofMinutes(1),
          List.of(),
          null);

  private String book(String name) {
    if (failing.contains(name)) {
      throw new IllegalStateException(name);
    }
    ledger.add(name);
    return name;
  }

  private String call(WorkflowContext context, String name) {
    return context
        .sideEffect(name, String.class, _ -> book(name))
        .notOn(List.of(IllegalStateException.class))
        .call();
  }

  private String undoable(WorkflowContext context, Saga saga, String name) {
    saga.compensateWith(() -> call(context, "undo " + name));
    return call(context, name);
  }

  private String order(WorkflowContext context, String input) {
    return call(context, "validate")
        + context.saga(saga -> undoable(context, saga, "charge") + call(context, "ship"));
  }

  private void run(WorkflowType<?, ?>... types) {
    cluster = new RacingCluster(types);
    cluster.start().finish();
  }

  private void assertRestartCalls(String... expected) {
    assertThat(client.restartPlan("w", 0).warning()).isEmpty();
    ledger.clear();
    failing.clear();
    client.restart("w", client.restartPoint("w"));
    cluster.finish();
    assertThat(ledger).containsExactly(expected);
  }

  private void assertRefused(String id, String... reason) {
    assertThatThrownBy(() -> client.restartPoint(id))
        .isInstanceOf(RefusedException.class)
        .hasMessageContainingAll(reason);
  }

  @Test
  void aRefundedOrderIsChargedAgainAfterEachRestart() {
    run(RacingCluster.type(this::order));
    assertThat(client.restartPlan("w", 0).steps())
        .map(step -> step.name() + " " + step.state())
        .containsExactly(
            "validate DONE", "charge UNDONE", "ship FAILED", "undo charge COMPENSATION");
    client.restart("w", 4);
    cluster.finish();
    client.restart("w", client.restartPoint("w"));
    cluster.finish();
    assertRestartCalls("charge", "ship");
  }

  @Test
  void nestedSagasInBranchesOfAContinuedRunAreRepeatedTogether() {
    run(
        RacingCluster.type((context, input) ->
            input.isEmpty()
                ? context.continueAsNew(call(context, "first run"))
                : context.saga(outer ->
                    undoable(context, outer, "reserve")
                        + context.all(
                            List.of("charge"),
                            name ->
                                context.saga(inner ->
                                    undoable(context, inner, name) + call(context, "ship"))))));
    assertRestartCalls("reserve", "charge", "ship");
  }

  @Test
  void aCancelledSagaIsRepeated() {
    run(
        RacingCluster.type((context, _) ->
            context.saga(
                saga -> undoable(context, saga, "charge") + context.receive("go", String.class))));
    cluster.cancel();
    assertRestartCalls("charge");
  }

  @Test
  void aFailedCompensationIsRetriedAlone() {
    failing.add("undo charge");
    run(RacingCluster.type(this::order));
    assertRestartCalls("undo charge");
  }

  @Test
  void aPartlyUndoneSagaHasNoSafePoint() {
    failing.add("undo charge");
    run(
        RacingCluster.type((context, _) ->
            context.saga(saga ->
                undoable(context, saga, "reserve")
                    + undoable(context, saga, "charge")
                    + call(context, "ship"))));
    assertRefused("w", "charge (position 2) would run again");
  }

  @Test
  void aSagaStepWithoutACompensationIsNotRepeated() {
    run(
        RacingCluster.type((context, _) ->
            context.saga(saga ->
                undoable(context, saga, "reserve")
                    + call(context, "charge")
                    + undoable(context, saga, "ship"))));
    assertRefused("w", "charge (position 2) would run again");
  }

  @ParameterizedTest
  @ValueSource(ints = {Format.FIRST, 3, 5})
  void aStoredSagaWithoutCompensationMarksHasNoSafePoint(int format) {
    cluster =
        RacingCluster.running(
            RacingCluster.type(this::order).withOldRules(OldRules.THREADS.inFormat(format)));
    assertRefused("w", "undo charge (position 4) ran after the failure", "charge (position 2)");
  }

  @Test
  void cleanupOutsideASagaHasNoSafePoint() {
    run(
        RacingCluster.type((context, _) -> {
          try {
            return call(context, "charge") + call(context, "ship");
          } finally {
            call(context, "notify");
          }
        }));

    assertDoubt("w", "may have undone");
    assertRefused("w", "notify");
  }

  @Test
  void aTerminatedSubscriptionIsNotRewoundToACaughtFailure() {
    assertSubscriptionResumes(OldRules.NONE);
  }

  @ParameterizedTest
  @ValueSource(ints = {3, 6})
  void aStoredThreadsSubscriptionIsNotRewoundToACaughtFailure(int format) {
    assertSubscriptionResumes(OldRules.THREADS.inFormat(format));
  }

  private void assertSubscriptionResumes(OldRules rules) {
    run(
        RacingCluster.type(
                (context, _) -> {
                  String plan;
                  try {
                    plan = call(context, "upgrade");
                  } catch (SideEffectFailedException declined) {
                    plan = "basic";
                  }
                  for (int month = 2; month <= 4; month++) {
                    context.sleep(MONTH);
                    call(context, plan + month);
                  }
                  return plan;
                })
            .withOldRules(rules));
    client.terminate("w", "by mistake");
    assertRestartCalls("basic4");
  }

  @ParameterizedTest
  @ValueSource(strings = {"upgrade", "charge"})
  void anUpdateAtTheEndOfTheJournalIsNotRepeated(String effect) {
    assertUpdateIsNotRepeated(OldRules.NONE, effect);
  }

  @Test
  void anUpdateAtTheEndOfAStoredJournalWithoutHandlerMarksIsNotRepeated() {
    assertUpdateIsNotRepeated(OldRules.EDITION_1.inFormat(5), "upgrade");
  }

  private void assertUpdateIsNotRepeated(OldRules rules, String effect) {
    cluster =
        RacingCluster.running(
            RacingCluster.type(
                    (context, _) -> {
                      context.onUpdate(
                          "buy", String.class, String.class, (String name) -> call(context, name));
                      return context.receive("go", String.class);
                    })
                .withOldRules(rules));
    cluster.propose(
        new Request.Signal("w", "u", "buy", DeployedCluster.json("'" + effect + "'"), true));
    cluster.finish();
    client.terminate("w", "by mistake");
    assertThat(client.restartPlan("w", 0).steps()).hasSize(1);
    assertRestartCalls();
  }

  @Test
  void anEffectThatIsStillRetryingStartsAgainOnlyFromAGivenPosition() {
    run(
        RacingCluster.type((context, _) ->
            call(context, "charge")
                + context
                    .sideEffect("ship", String.class, _ -> book("ship"))
                    .withRetry(RetryPolicy.exponential(9, MONTH))
                    .call()));
    assertThat(client.restartPlan("w", 0).position()).isEqualTo(1);
    assertRefused("w", "effect ship", "new operation key");
    cluster.cancel();
    assertRefused("w", "effect ship", "new operation key");
    ledger.clear();
    failing.clear();
    client.restart("w", client.restartPlan("w", 0).position());
    cluster.finish();
    assertThat(ledger).containsExactly("ship");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aLaterFailureWithTheSameMessageDoesNotRepeatACharge(boolean inChild) {
    var child = RacingCluster.type("child", (context, _) -> call(context, "upgrade"));
    run(
        child,
        RacingCluster.type((context, _) -> {
          try {
            return call(context, "upgrade");
          } catch (SideEffectFailedException _) {
            call(context, "charge");
          }
          if (inChild) {
            return context.startChild(child, "c", "").result();
          }
          throw new IllegalStateException("upgrade");
        }));
    if (inChild) {
      assertRefused("w", "charge (position 2) would run again");
    } else {
      assertRestartCalls();
    }
  }

  @Test
  void theSuccessfulBranchesOfAFailedForkAreNotRepeated() {
    run(
        RacingCluster.type((context, _) ->
            context.all(List.of("charge", "ship"), 1, name -> call(context, name)).toString()));
    assertRefused("w", "charge (position 2) would run again");
  }

  @Test
  void anEffectThatIsInFlightOrTimedOutIsNotRepeated() {
    run(
        RacingCluster.type((context, _) ->
            context
                .sideEffect(
                    "charge",
                    String.class,
                    _ -> {
                      while (true) {
                        cluster.nodes.runtime.block();
                      }
                    })
                .withTimeout(Duration.ofSeconds(15))
                .call()));
    assertRefused("w", "charge is in flight");
    cluster.finish();
    assertRefused("w", "charge", "may have succeeded");
  }

  private String sleepInBranch(WorkflowContext context, String input) {
    return context.all(List.of("validate"), name -> call(context, name)).toString()
        + context.all(
            List.of("charge"),
            name -> {
              call(context, name);
              context.sleep(Duration.ofDays(1));
              return name;
            });
  }

  @Test
  void aRestartAcceptsThePlannedPositionOfARunWithOpenBranches() {
    run(RacingCluster.type(this::sleepInBranch));

    assertRestartCalls();
  }

  @Test
  void aStoredThreadsRunWithOpenBranchesRestartsBeforeTheirFork() {
    run(RacingCluster.type(this::sleepInBranch).withOldRules(OldRules.THREADS));

    assertRefused("w", "forked at position 3 were not joined");
    client.restart("w", client.restartPlan("w", 0).position());
    cluster.finish();
    assertThat(ledger).containsExactly("validate", "charge", "charge");
  }

  private void assertDoubt(String id, String reason) {
    assertThat(client.restartPlan(id, 0).warning()).contains(reason);
    assertRefused(id, reason);
  }

  @Test
  void aStepBeforeItsSagaIsNotSilentlyKept() {
    var child = RacingCluster.type("child", (context, _) -> call(context, "ship"));
    for (String failure : List.of("effect", "later effect", "child", "code")) {
      run(
          child,
          RacingCluster.type((context, _) ->
              call(context, "charge")
                  + context.saga(saga -> {
                    saga.compensateWith(() -> call(context, "refund"));
                    return switch (failure) {
                      case "effect" -> call(context, "ship");
                      case "later effect" ->
                          undoable(context, saga, "reserve") + call(context, "ship");
                      case "child" -> context.startChild(child, "c", "").result();
                      default -> throw new IllegalStateException();
                    };
                  })));
      assertDoubt("w", "may have undone effect charge");
    }
  }

  @Test
  void theCompensationOfALaterFailedStepRaisesNoDoubt() {
    run(
        RacingCluster.type((context, _) ->
            call(context, "validate")
                + context.saga(
                    saga -> undoable(context, saga, "charge") + undoable(context, saga, "ship"))));
    assertRestartCalls("charge", "ship");
  }

  private String hang(WorkflowContext context, String input) {
    return context
        .sideEffect(
            "charge",
            String.class,
            _ -> {
              while (true) {
                cluster.nodes.runtime.block();
              }
            })
        .call();
  }

  @Test
  void anEffectInFlightAtATerminationIsNotSilentlyRepeated() {
    run(RacingCluster.type(this::hang));
    client.terminate("w", "stuck");
    assertThat(cluster.finish().failureMessage()).isEqualTo("stuck");
    assertDoubt("w", "in flight");

    var child = RacingCluster.type("child", this::hang);
    run(child, RacingCluster.type((context, _) -> context.startChild(child, "c", "").result()));
    client.terminate("w", "stuck");
    assertDoubt("c", "in flight");
    assertDoubt("w", "that child was terminated");
  }

  @Test
  void aTimeoutRaisesADoubtOnlyDuringAnEffect() {
    var type =
        RacingCluster.type((context, input) ->
            input.equals("busy") ? hang(context, input) : context.receive("go", String.class));
    run(type);
    for (String id : List.of("busy", "idle")) {
      client.start(type, id, id, StartOptions.DEFAULT.withTimeout(Duration.ofSeconds(50)));
    }
    cluster.nodes.advance(60_000);
    client.terminate("w", "asleep");
    assertDoubt("busy", "was interrupted at position 1");
    assertThat(client.restartPlan("idle", 0).warning()).isEmpty();
    assertThat(client.restartPlan("w", 0).warning()).isEmpty();
  }

  @Test
  void aRunThatTimedOutRestartsBeforeItsTimeout() {
    var type =
        RacingCluster.type(
            (context, _) -> call(context, "charge") + context.receive("go", String.class));
    cluster = new RacingCluster(type);
    client.start(type, "w", "", StartOptions.DEFAULT.withTimeout(Duration.ofSeconds(50)));
    cluster.nodes.advance(60_000);
    assertThat(cluster.run().summary().status()).isEqualTo(RunStatus.TIMED_OUT);

    RestartPlan plan = client.restartPlan("w", 0);
    client.restart("w", plan.position());
    cluster.signal("go", "d");

    assertThat(plan.warning()).isEmpty();
    cluster.assertResult("charged");
    assertThat(ledger).containsExactly("charge");
  }

  @Test
  void aStoredRunsTimeoutThatOvertakesARefusedOutcomeRaisesADoubt() {
    var type =
        RacingCluster.type((context, _) ->
            context
                    .sideEffect(
                        "charge",
                        String.class,
                        _ -> {
                          cluster.nodes.node(1).group.refuse(ProposalResult.Reason.OVERLOADED);
                          return book("charge");
                        })
                    .call()
                + context.receive("go", String.class));
    cluster = new RacingCluster(RacingCluster.storedBy010(type));
    client.start(type, "w", "", StartOptions.DEFAULT.withTimeout(Duration.ofSeconds(5)));
    cluster.nodes.advance(4_999);
    cluster.nodes.node(1).group.mode(TestGroup.Mode.APPEND);
    cluster.finish();

    assertThat(ledger).containsExactly("charge");
    assertThat(client.restartPlan("w", 0).steps()).isEmpty();
    assertDoubt("w", "in flight when the run ended");
  }

  @Test
  void aChildsFailureIsKeptSilentlyOnlyIfItWasHandled() {
    var child = RacingCluster.type("child", (context, name) -> call(context, name));
    run(child, RacingCluster.type((context, _) -> context.startChild(child, "c", "ship").result()));
    assertThat(client.restartPlan("w", 0).steps())
        .map(step -> step.state().name())
        .containsExactly("FAILED");
    assertDoubt("w", "would end it again");

    run(
        child,
        RacingCluster.type((context, _) -> {
          try {
            return context
                .all(
                    List.of("charge", "ship"),
                    name -> context.startChild(child, name, name).result())
                .toString();
          } finally {
            call(context, "notify");
          }
        }));
    assertThat(client.restartPlan("w", 0).warning()).contains("child-start ship");

    run(
        child,
        RacingCluster.type((context, _) -> {
          try {
            return context.startChild(child, "c", "upgrade").result();
          } catch (WorkflowFailedException _) {
            return call(context, "ship");
          }
        }));
    assertRestartCalls("ship");
  }

  @Test
  void aCancellationIsNotSilentlyKept() {
    run(
        RacingCluster.type(
            (context, _) -> call(context, "charge") + context.receive("go", String.class)));
    cluster.cancel();
    assertRefused("w", "the cancellation at position 2");
  }

  @Test
  void aFailureThatTheCodeOnlyTranslatesIsRetried() {
    run(
        RacingCluster.type((context, _) -> {
          try {
            return call(context, "charge") + call(context, "ship");
          } catch (SideEffectFailedException _) {
            throw new IllegalArgumentException("undeliverable");
          }
        }));
    assertRestartCalls("ship");
  }

  @Test
  void aChildThatFailedASagaIsRestartedThroughItsParent() {
    var child = RacingCluster.type("child", (context, _) -> call(context, "ship"));
    run(
        child,
        RacingCluster.type((context, _) ->
            context.saga(saga ->
                undoable(context, saga, "charge") + context.startChild(child, "c", "").result())));
    assertRefused("c", "its parent \"w\" has continued with effect undo charge");
    assertRestartCalls("charge", "ship");
  }

  @Test
  void aChildThatWasCompensatedWithItsParentIsNotKept() {
    var child =
        RacingCluster.type(
            "child",
            (context, _) ->
                context.saga(saga ->
                    undoable(context, saga, "charge") + context.receive("go", String.class)));
    run(
        child,
        RacingCluster.type((context, _) -> {
          var payment = context.startChild(child, "c", "");
          context.sleep(MONTH);
          return call(context, "ship") + payment.result();
        }));
    assertThat(ledger).containsExactly("charge", "undo charge");
    assertRefused("w", "child-start c", "was cancelled");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aChargeIsUndoneOnlyOnceItsRefundingChildHasCompleted(boolean awaited) {
    failing.add("refund");
    var child = RacingCluster.type("child", (context, _) -> call(context, "refund"));
    run(
        child,
        RacingCluster.type((context, _) ->
            context.saga(saga -> {
              saga.compensateWith(() -> {
                var refund = context.startChild(child, "c", "", ParentClosePolicy.ABANDON);
                if (awaited) {
                  refund.result();
                }
              });
              return call(context, "charge") + call(context, "ship");
            })));
    assertRefused("w", "the compensation child-start c", "has not completed");
    assertThat(client.restartPlan("w", 0).steps().getFirst().state().name()).isEqualTo("DONE");

    failing.remove("refund");
    client.restart("c", 0);
    cluster.finish();
    assertThat(ledger).containsExactly("charge", "refund");
    assertThat(client.restartPlan("w", 0).steps().getFirst().state().name()).isEqualTo("UNDONE");
    if (awaited) {
      // The run has kept its warning, which an operator has to check.
      assertRefused("w", "compensation-incomplete");
    } else {
      assertRestartCalls("charge", "ship");
    }
  }

  @Test
  void aChildWhoseEffectTimedOutIsNotRepeated() {
    var child =
        RacingCluster.type(
            "child",
            (context, _) ->
                context
                    .sideEffect(
                        "charge",
                        String.class,
                        _ -> {
                          while (true) {
                            cluster.nodes.runtime.block();
                          }
                        })
                    .withTimeout(MONTH)
                    .call());
    run(
        child,
        RacingCluster.type((context, _) ->
            context.saga(saga ->
                undoable(context, saga, "reserve") + context.startChild(child, "c", "").result())));
    assertRefused("w", "child-start c (position 2) would run again");
  }

  @Test
  void aChildThatEndedWithItsParentsTimeoutIsNotSilentlyKept() {
    var child = RacingCluster.type("child", (context, _) -> context.receive("go", String.class));
    var parent =
        RacingCluster.type((context, name) ->
            name.isEmpty() ? name : context.startChild(child, name, "").result());
    run(child, parent);
    client.start(parent, "p", "c", StartOptions.DEFAULT.withTimeout(MONTH));
    cluster.finish();
    assertDoubt("p", "would be kept, although that child was");
  }

  @Test
  void aChildIsLeftToItsRestartedParent() {
    var child = RacingCluster.type("child", (context, _) -> call(context, "ship"));
    run(
        child,
        RacingCluster.type((context, _) ->
            context.saga(saga -> {
              undoable(context, saga, "charge");
              context.sleep(MONTH);
              return context.startChild(child, "c", "").result();
            })));
    failing.clear();
    client.restart("w", client.restartPoint("w"));
    assertRefused("c", "its parent \"w\" was restarted");
    cluster.finish();
    assertThat(ledger).containsExactly("charge", "undo charge", "charge", "ship");
  }

  @Test
  void anAbandonedChildOfAContinuedParentRaisesNoDoubt() {
    var child = RacingCluster.type("child", (context, _) -> call(context, "ship"));
    run(
        child,
        RacingCluster.type((context, input) -> {
          if (input.isEmpty()) {
            var _ = context.startChild(child, "c", "", ParentClosePolicy.ABANDON);
            return context.continueAsNew("next");
          }
          return call(context, "charge");
        }));
    assertThat(client.restartPlan("c", 0).warning()).isEmpty();
  }

  @Test
  void anEffectThatAFailedBranchInterruptedIsNotSilentlyRepeated() {
    run(
        RacingCluster.type((context, _) ->
            context
                .all(
                    List.of("charge", "ship"),
                    name -> name.equals("ship") ? call(context, name) : hang(context, name))
                .toString()));
    assertDoubt("w", "interrupted");
  }

  @Test
  void anInterruptedSagaStepIsInDoubtEvenIfItWasCompensated() {
    for (boolean compensated : List.of(false, true)) {
      run(
          RacingCluster.type((context, input) ->
              context.saga(saga -> {
                undoable(context, saga, "reserve");
                if (compensated) {
                  saga.compensateWith(() -> call(context, "refund"));
                }
                return hang(context, input);
              })));
      cluster.cancel();
      cluster.finish();
      if (compensated) {
        assertThat(client.restartPlan("w", 0).warning())
            .contains("after its compensation")
            .doesNotContain("interrupted");
      } else {
        assertDoubt("w", "interrupted");
      }
    }
  }

  @Test
  void aChildWhoseEffectWasInterruptedIsNotRepeated() {
    var child = RacingCluster.type("child", this::hang);
    run(
        child,
        RacingCluster.type((context, _) ->
            context.saga(saga -> {
              undoable(context, saga, "reserve");
              var payment = context.startChild(child, "c", "");
              context.sleep(MONTH);
              return call(context, "ship") + payment.result();
            })));
    assertRefused("w", "child-start c (position 2) would run again");
  }
}
