package io.raftoral.workflow.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.ChildWorkflow;
import io.raftoral.workflow.LimitExceededException;
import io.raftoral.workflow.ParentClosePolicy;
import io.raftoral.workflow.ReplicatedVar;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.RunLimits;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.SideEffectFailedException;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.WorkflowCancelledException;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowFailedException;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.engine.read.RunEnd;
import io.raftoral.workflow.wire.Answer;
import io.raftoral.workflow.wire.Request;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** Cancellation, sagas, children, continue-as-new, versions and time under node failures. */
class ModelTest extends Scenarios {
  private static Consumer<TestCluster> cancel(boolean terminate) {
    return three -> {
      CompletableFuture<?> done =
          three
              .engine(three.leader())
              .requests()
              .execute(new Request.Cancel("w", "c", "not wanted", terminate));
      three.settle();
      if (done.isCompletedExceptionally()) {
        throw new AssertionError(done.exceptionNow());
      }
    };
  }

  @Test
  void cancellationIsDeliveredOnceAndDoesNotInterruptCompensation() {
    everywhere(
        (context, input) -> {
          try {
            context.receive("never", String.class);
            return "no";
          } catch (WorkflowCancelledException cancelled) {
            context.sleep(Duration.ofSeconds(1));
            return cancelled.getMessage() + context.receive("after", String.class);
          }
        },
        "not wanted!",
        cancel(false),
        three -> three.advance(2_000),
        signal("after", "r", "!"));
  }

  @Test
  void cancellationInterruptsAnEffectInFlight() {
    TestCluster three =
        started(
            (context, input) ->
                context
                    .sideEffect(
                        "e",
                        String.class,
                        effect -> {
                          cluster.get().world.block();
                          cluster.get().world.call(effect);
                          return "done";
                        })
                    .call());
    cancel(false).accept(three);
    assertThat(three.world.interruptions()).isEqualTo(1);
    assertThat(three.describe(2, "w").summary().status()).isEqualTo(RunStatus.CANCELLED);
    assertThat(three.engine(3).waits().awaitEnd("w").join().status())
        .isEqualTo(RunStatus.CANCELLED);
  }

  @Test
  void cancellationReachesEveryBranchAndEndsTheRun() {
    TestCluster three =
        started(
            (context, input) ->
                context.all(List.of(waitsFor(context, "a"), waitsFor(context, "b"))).toString());
    cancel(false).accept(three);
    for (int node = 1; node <= 3; node++) {
      assertThat(three.describe(node, "w").summary().status()).isEqualTo(RunStatus.CANCELLED);
      assertThat(three.node(node).blocked).isEmpty();
    }
  }

  @Test
  void terminationEndsARunWithoutItsCode() {
    TestCluster three =
        started(
            (context, input) -> {
              try {
                return context.receive("never", String.class);
              } finally {
                context.replicated("cleaned", String.class, "").set("x");
              }
            });
    cancel(true).accept(three);
    for (int node = 1; node <= 3; node++) {
      assertThat(three.describe(node, "w").summary().status()).isEqualTo(RunStatus.TERMINATED);
      assertThat(three.describe(node, "w").failureMessage()).isEqualTo("not wanted");
      assertThat(three.variables(node, "w")).isEmpty();
    }
    assertThat(three.digests()).containsOnly(three.digests().getFirst());
  }

  @Test
  void aRunThatIsTerminatedBeforeItsThreadHasBegunHasNoEffect() {
    TestCluster three =
        three(
            type(
                (context, input) ->
                    context
                        .sideEffect(
                            "e",
                            String.class,
                            effect -> {
                              cluster.get().world.call(effect);
                              return "done";
                            })
                        .call()));
    three.submit("w", "w", "\"in\"");
    cancel(true).accept(three);
    assertThat(three.describe(2, "w").summary().status()).isEqualTo(RunStatus.TERMINATED);
    assertThat(three.world.calls()).isEmpty();
  }

  @Test
  void aRunTimesOutEvenAfterAFailover() {
    TestCluster three = three(type((context, input) -> context.receive("never", String.class)));
    CompletableFuture<Answer> start =
        three.engine(1).requests().execute(new Request.Start("w", 0, "w", json("\"in\""), 10_000));
    three.settle();
    assertThat(start).isCompleted();
    three.advance(5_000);
    make(Trouble.LEADER_CRASHES, three);
    assertThat(three.describe(2, "w").summary().status()).isEqualTo(RunStatus.RUNNING);
    three.advance(6_000);
    RunEnd end = three.engine(3).waits().awaitEnd("w").join();
    assertThat(end.status()).isEqualTo(RunStatus.TIMED_OUT);
    assertThat(end.failureType()).isEqualTo(TimeoutException.class.getName());
  }

  @Test
  void aSagaCompensatesInReverseOrder() {
    everywhere(
        (context, input) -> {
          ReplicatedVar<String> log = context.replicated("log", String.class, "");
          try {
            return context.saga(
                saga -> {
                  saga.compensateWith(() -> log.update(before -> before + "-hotel"));
                  log.update(before -> before + "hotel");
                  context.receive("a", String.class);
                  saga.compensateWith(
                      () -> {
                        context.sleep(Duration.ofSeconds(1));
                        log.update(before -> before + "-flight");
                      });
                  log.update(before -> before + "+flight");
                  throw new IllegalStateException("no car");
                });
          } catch (IllegalStateException failed) {
            return log.get();
          }
        },
        "hotel+flight-flight-hotel",
        signal("a", "r", "x"),
        three -> three.advance(2_000));
  }

  @Test
  void childrenRunOnTheirOwnAndTheirResultsAndFailuresComeBack() {
    everywhere(
        (context, input) -> {
          ChildWorkflow<String> good = context.startChild(CHILD, "w-1", "wait");
          ChildWorkflow<String> bad = context.startChild(CHILD, "w-2", "fail");
          try {
            return bad.result();
          } catch (WorkflowFailedException failed) {
            return good.result() + failed.failureMessage();
          }
        },
        "waitgothe child fails",
        three -> {
          three
              .engine(three.leader())
              .requests()
              .execute(new Request.Signal("w-1", "r", "go", json("\"go\""), false))
              .isDone();
          three.settle();
        });
  }

  @Test
  void aChildWhoseIdIsInUseIsNotStartedAndItsParentIsTold() {
    everywhere(
        (context, input) -> {
          ChildWorkflow<String> taken = context.startChild(CHILD, context.workflowId(), "x");
          try {
            return taken.result();
          } catch (WorkflowFailedException failed) {
            return failed.failureMessage();
          }
        },
        "it was not started: its id belongs to a run that this one has not started");
  }

  @Test
  void resultsOfManyFinishedChildrenAreBatchedIntoFewLogEntries() {
    int many = 300;
    TestCluster three =
        started(
            (context, input) -> {
              List<ChildWorkflow<String>> children = new ArrayList<>();
              for (int i = 0; i < many; i++) {
                children.add(context.startChild(CHILD, "w-" + i, "c"));
              }
              context.receive("go", String.class);
              return String.valueOf(
                  children.stream().map(ChildWorkflow::result).filter("c"::equals).count());
            });
    long before = three.engine(1).applied().index();
    signal("go", "r", "x").accept(three);
    assertThat(three.describe(2, "w").result()).isEqualTo("\"" + many + "\"");
    assertThat(three.engine(1).applied().index() - before).isLessThan(many / 10);
    assertThat(three.digests()).containsOnly(three.digests().getFirst());
  }

  @Test
  void anOpenChildFollowsItsParentClosePolicy() {
    TestCluster three =
        started(
            (context, input) -> {
              context.startChild(CHILD, "t", "wait", ParentClosePolicy.TERMINATE);
              context.startChild(CHILD, "c", "wait", ParentClosePolicy.REQUEST_CANCEL);
              context.startChild(CHILD, "a", "wait", ParentClosePolicy.ABANDON);
              return "";
            });
    three.settle();
    assertThat(three.describe(2, "t").summary().status()).isEqualTo(RunStatus.TERMINATED);
    assertThat(three.describe(2, "c").summary().status()).isEqualTo(RunStatus.CANCELLED);
    assertThat(three.describe(2, "a").summary().status()).isEqualTo(RunStatus.RUNNING);
  }

  @Test
  void continueAsNewKeepsTheIdAndPendingSignals() {
    everywhere(
        (context, input) -> {
          String value = context.receive("s", String.class);
          return value.equals("end") ? input + "." : context.continueAsNew(input + value);
        },
        "inabc.",
        three -> {
          send(three, "s", "1", "a", false);
          send(three, "s", "2", "b", false);
        },
        signal("s", "3", "c"),
        signal("s", "3", "c"),
        signal("s", "4", "end"));
  }

  @Test
  void aVersionIsRecordedOnFirstUse() {
    everywhere(
        (context, input) -> {
          int version = context.version("change", 3);
          context.receive("a", String.class);
          return version + "" + context.version("change", 7) + context.changed("other");
        },
        "33true",
        signal("a", "r", "x"));
  }

  @Test
  void aRunAlreadyPastANewMarkerKeepsTheOldPath() {
    WorkflowType<String, String> old =
        type(
            (context, input) -> {
              context.replicated("a", String.class, "").set("old");
              return context.receive("s", String.class);
            });
    WorkflowType<String, String> changed =
        type(
            (context, input) -> {
              int version = context.version("v", 1);
              context.replicated("a", String.class, "").set(version == 0 ? "old" : "new");
              return context.receive("s", String.class) + version;
            });
    TestCluster three = three(old);
    three.submit("w", "w", "\"in\"");
    three.settle();
    three.crashAll();
    for (int node = 1; node <= 3; node++) {
      three.node(node).registered = List.of(changed);
      three.restart(node);
    }
    three.elect(1);
    three.settle();
    three.submit("w", "w2", "\"in\"");
    three.settle();
    for (String id : List.of("w", "w2")) {
      three
          .engine(1)
          .requests()
          .execute(new Request.Signal(id, "r" + id, "s", json("\"v\""), false))
          .isDone();
    }
    three.settle();
    assertThat(three.describe(2, "w").result()).isEqualTo("\"v0\"");
    assertThat(three.describe(2, "w2").result()).isEqualTo("\"v1\"");
  }

  @Test
  void aSleepOverrunsByAtMostTenPercentAfterALeaderWhoseClockWasAhead() {
    TestCluster three =
        started(
            (context, input) -> {
              context.now();
              context.receive("a", String.class);
              context.sleep(Duration.ofSeconds(10));
              return "slept";
            });
    three.runtime.jump(3_600_000);
    three.submit("w", "other", "\"in\"");
    three.settle();
    three.runtime.jump(-3_600_000);
    make(Trouble.LEADER_CRASHES, three);
    send(three, "a", "r", "x", false);
    three.advance(9_000);
    assertThat(three.describe(1, "w").summary().status()).isEqualTo(RunStatus.RUNNING);
    three.advance(2_500);
    assertThat(three.describe(1, "w").summary().status()).isEqualTo(RunStatus.COMPLETED);
  }

  private WorkflowCode<String, String> failing(RetryPolicy retry, Duration total) {
    return (context, input) -> {
      try {
        return context
            .sideEffect(
                "e",
                String.class,
                effect -> {
                  cluster.get().world.call(effect);
                  throw new IllegalStateException("no");
                })
            .withRetry(retry)
            .withTotalTimeout(total)
            .call();
      } catch (SideEffectFailedException failed) {
        return failed.failureMessage();
      }
    };
  }

  @Test
  void attemptsShareOneOperationKeyAndEndWithTheTotalTimeout() {
    TestCluster three =
        started(
            failing(
                RetryPolicy.exponential(10, Duration.ofSeconds(4)).withJitter(0.5),
                Duration.ofSeconds(30)));
    three.advance(5_000);
    make(Trouble.LEADER_CRASHES, three);
    three.advance(60_000);
    assertThat(three.describe(2, "w").result()).isEqualTo("\"no\"");
    List<World.Call> calls = three.world.calls("e");
    assertThat(calls.size())
        .as("4 to 6 and 8 to 12 seconds pass in between, 16 to 24 do not")
        .isBetween(3, 4);
    assertThat(calls.stream().map(call -> call.context().operationKey()).distinct()).hasSize(1);
    assertThat(calls.stream().map(call -> call.context().idempotencyKey()).distinct())
        .hasSize(calls.size());
    assertThat(three.digests()).containsOnly(three.digests().getFirst());
  }

  @Test
  void staticMethodsApplyToTheCallingBranch() {
    everywhere(
        (context, input) ->
            String.join(
                "",
                Workflow.all(
                    List.of(() -> Workflow.receive("a", String.class), () -> Workflow.id()))),
        "1w",
        signal("a", "r", "1"));
  }

  @Test
  void randomNumbersAreTheSameEverywhere() {
    everywhere(
        (context, input) -> {
          int first = context.random().nextInt(1_000_000);
          context.receive("a", String.class);
          return String.valueOf(first >= 0);
        },
        "true",
        signal("a", "r", "x"));
  }

  @Test
  void theJournalsLimitCountsAllBranches() {
    TestCluster three =
        TestCluster.of(
            3,
            config -> config.withLimits(new RunLimits(1 << 20, 20, 1000, 1000)),
            type(
                (context, input) -> {
                  Callable<String> assigns =
                      () -> {
                        ReplicatedVar<Integer> own = context.replicated("n", Integer.class, 0);
                        for (int i = 0; i < 15; i++) {
                          own.set(i);
                        }
                        return "";
                      };
                  return context.all(List.of(assigns, assigns)).toString();
                }));
    three.elect(1);
    three.settle();
    three.submit("w", "w", "\"in\"");
    three.settle();
    assertThat(three.describe(2, "w").failureType())
        .isEqualTo(LimitExceededException.class.getName());
  }
}
