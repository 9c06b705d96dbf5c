package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.ChildWorkflow;
import io.raftoral.workflow.LimitExceededException;
import io.raftoral.workflow.ParentClosePolicy;
import io.raftoral.workflow.RefusedException;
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
import io.raftoral.workflow.internal.engine.read.RunEnd;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests the programming model: cancellation, sagas, children, continue-as-new, versions and time
 * under node failures.
 *
 * <p>{@link Scenarios#everywhere} repeats a scenario with each kind of fault at each step.
 */
@Tag("quick")
class ProgrammingModelTest extends Scenarios {
  private static Consumer<TestCluster> cancel(boolean terminate) {
    return testCluster -> {
      CompletableFuture<?> done =
          testCluster
              .engine(testCluster.leader())
              .requests()
              .execute(new Request.Cancel("w", "c", "not wanted", terminate));
      testCluster.settle();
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
            return context.shielded(() -> {
              context.sleep(Duration.ofSeconds(1));
              return cancelled.getMessage() + context.receive("after", String.class);
            });
          }
        },
        "not wanted!",
        cancel(false),
        testCluster -> testCluster.advance(2_000),
        signal("after", "r", "!"));
  }

  @Test
  void cancellationInterruptsAnEffectInFlight() {
    TestCluster testCluster =
        started((context, input) ->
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
    cancel(false).accept(testCluster);
    assertThat(testCluster.world.interruptions()).isEqualTo(1);
    assertThat(testCluster.describe(2, "w").summary().status()).isEqualTo(RunStatus.CANCELLED);
    assertThat(testCluster.engine(3).waits().awaitEnd("w").join().status())
        .isEqualTo(RunStatus.CANCELLED);
  }

  @Test
  void cancellationReachesEveryBranchAndEndsTheRun() {
    TestCluster testCluster =
        started((context, input) ->
            context.all(List.of(waitsFor(context, "a"), waitsFor(context, "b"))).toString());
    cancel(false).accept(testCluster);
    for (int node = 1; node <= 3; node++) {
      assertThat(testCluster.describe(node, "w").summary().status()).isEqualTo(RunStatus.CANCELLED);
      assertThat(testCluster.node(node).blocked).isEmpty();
    }
  }

  @Test
  void terminationEndsARunWithoutItsCode() {
    TestCluster testCluster =
        started((context, input) -> {
          try {
            return context.receive("never", String.class);
          } finally {
            context.replicated("cleaned", String.class, "").set("x");
          }
        });
    cancel(true).accept(testCluster);
    for (int node = 1; node <= 3; node++) {
      assertThat(testCluster.describe(node, "w").summary().status())
          .isEqualTo(RunStatus.TERMINATED);
      assertThat(testCluster.describe(node, "w").failureMessage()).isEqualTo("not wanted");
      assertThat(testCluster.variables(node, "w")).isEmpty();
    }
    assertThat(testCluster.digests()).containsOnly(testCluster.digests().getFirst());
  }

  @Test
  void aRunThatIsTerminatedBeforeItsThreadHasBegunHasNoEffect() {
    TestCluster testCluster =
        three(
            type((context, input) ->
                context
                    .sideEffect(
                        "e",
                        String.class,
                        effect -> {
                          cluster.get().world.call(effect);
                          return "done";
                        })
                    .call()));
    testCluster.submit("w", "w", "\"in\"");
    cancel(true).accept(testCluster);
    assertThat(testCluster.describe(2, "w").summary().status()).isEqualTo(RunStatus.TERMINATED);
    assertThat(testCluster.world.calls()).isEmpty();
  }

  @Test
  void aRunTimesOutEvenAfterAFailover() {
    TestCluster testCluster =
        three(type((context, input) -> context.receive("never", String.class)));
    CompletableFuture<Answer> start =
        testCluster
            .engine(1)
            .requests()
            .execute(new Request.Start("w", 0, "w", json("\"in\""), 10_000));
    testCluster.settle();
    assertThat(start).isCompleted();
    testCluster.advance(5_000);
    make(Trouble.LEADER_CRASHES, testCluster);
    assertThat(testCluster.describe(2, "w").summary().status()).isEqualTo(RunStatus.RUNNING);
    testCluster.advance(6_000);
    RunEnd end = testCluster.engine(3).waits().awaitEnd("w").join();
    assertThat(end.status()).isEqualTo(RunStatus.TIMED_OUT);
    assertThat(end.failureType()).isEqualTo(TimeoutException.class.getName());
  }

  @Test
  void aSagaCompensatesInReverseOrder() {
    everywhere(
        (context, input) -> {
          ReplicatedVar<String> log = context.replicated("log", String.class, "");
          try {
            return context.saga(saga -> {
              saga.compensateWith(() -> log.update(before -> before + "-hotel"));
              log.update(before -> before + "hotel");
              context.receive("a", String.class);
              saga.compensateWith(() -> {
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
        testCluster -> testCluster.advance(2_000));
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
        testCluster -> {
          testCluster
              .engine(testCluster.leader())
              .requests()
              .execute(new Request.Signal("w-1", "r", "go", json("\"go\""), false))
              .isDone();
          testCluster.settle();
        });
  }

  @Test
  void aChildWhoseIdIsInUseIsNotStartedAndItsParentIsTold() {
    everywhere(
        (context, input) -> {
          try {
            return context.startChild(CHILD, context.workflowId(), "x").id();
          } catch (RefusedException refused) {
            return refused.code().name();
          }
        },
        "ID_IN_USE");
  }

  @Test
  void resultsOfManyFinishedChildrenAreBatchedIntoFewLogEntries() {
    int childCount = 300;
    TestCluster testCluster =
        started((context, input) -> {
          List<ChildWorkflow<String>> children = new ArrayList<>();
          for (int i = 0; i < childCount; i++) {
            children.add(context.startChild(CHILD, "w-" + i, "c"));
          }
          context.receive("go", String.class);
          return String.valueOf(
              children.stream().map(ChildWorkflow::result).filter("c"::equals).count());
        });
    long before = testCluster.engine(1).applied().index();
    signal("go", "r", "x").accept(testCluster);
    assertThat(testCluster.describe(2, "w").result()).isEqualTo("\"" + childCount + "\"");
    assertThat(testCluster.engine(1).applied().index() - before).isLessThan(childCount / 10);
    assertThat(testCluster.digests()).containsOnly(testCluster.digests().getFirst());
  }

  @Test
  void anOpenChildFollowsItsParentClosePolicy() {
    TestCluster testCluster =
        started((context, input) -> {
          context.startChild(CHILD, "t", "wait", ParentClosePolicy.TERMINATE);
          context.startChild(CHILD, "c", "wait", ParentClosePolicy.REQUEST_CANCEL);
          context.startChild(CHILD, "a", "wait", ParentClosePolicy.ABANDON);
          return "";
        });
    testCluster.settle();
    assertThat(testCluster.describe(2, "t").summary().status()).isEqualTo(RunStatus.TERMINATED);
    assertThat(testCluster.describe(2, "c").summary().status()).isEqualTo(RunStatus.CANCELLED);
    assertThat(testCluster.describe(2, "a").summary().status()).isEqualTo(RunStatus.RUNNING);
  }

  @Test
  void continueAsNewKeepsTheIdAndPendingSignals() {
    everywhere(
        (context, input) -> {
          String value = context.receive("s", String.class);
          return value.equals("end") ? input + "." : context.continueAsNew(input + value);
        },
        "inabc.",
        testCluster -> {
          send(testCluster, "s", "1", "a", false);
          send(testCluster, "s", "2", "b", false);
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
        type((context, input) -> {
          context.replicated("a", String.class, "").set("old");
          return context.receive("s", String.class);
        });
    WorkflowType<String, String> changed =
        type((context, input) -> {
          int version = context.version("v", 1);
          context.replicated("a", String.class, "").set(version == 0 ? "old" : "new");
          return context.receive("s", String.class) + version;
        });
    TestCluster testCluster = three(old);
    testCluster.submit("w", "w", "\"in\"");
    testCluster.settle();
    testCluster.crashAll();
    for (int node = 1; node <= 3; node++) {
      testCluster.node(node).registered = List.of(SingleAttempts.of(changed));
      testCluster.restart(node);
    }
    testCluster.elect(1);
    testCluster.settle();
    // A marker takes its new path only once all members have announced the code.
    testCluster.announceAll();
    testCluster.submit("w", "w2", "\"in\"");
    testCluster.settle();
    for (String id : List.of("w", "w2")) {
      testCluster
          .engine(1)
          .requests()
          .execute(new Request.Signal(id, "r" + id, "s", json("\"v\""), false))
          .isDone();
    }
    testCluster.settle();
    assertThat(testCluster.describe(2, "w").result()).isEqualTo("\"v0\"");
    assertThat(testCluster.describe(2, "w2").result()).isEqualTo("\"v1\"");
  }

  @Test
  void aSleepOverrunsByAtMostTenPercentAfterALeaderWhoseClockWasAhead() {
    TestCluster testCluster =
        started((context, input) -> {
          context.now();
          context.receive("a", String.class);
          context.sleep(Duration.ofSeconds(10));
          return "slept";
        });
    testCluster.runtime.jump(3_600_000);
    testCluster.submit("w", "other", "\"in\"");
    testCluster.settle();
    testCluster.runtime.jump(-3_600_000);
    make(Trouble.LEADER_CRASHES, testCluster);
    send(testCluster, "a", "r", "x", false);
    testCluster.advance(9_000);
    assertThat(testCluster.describe(1, "w").summary().status()).isEqualTo(RunStatus.RUNNING);
    testCluster.advance(2_500);
    assertThat(testCluster.describe(1, "w").summary().status()).isEqualTo(RunStatus.COMPLETED);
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
    TestCluster testCluster =
        started(
            failing(
                RetryPolicy.exponential(10, Duration.ofSeconds(4)).withJitter(0.5),
                Duration.ofSeconds(30)));
    testCluster.advance(5_000);
    make(Trouble.LEADER_CRASHES, testCluster);
    testCluster.advance(60_000);
    assertThat(testCluster.describe(2, "w").result()).isEqualTo("\"no\"");
    List<World.Call> calls = testCluster.world.calls("e");
    assertThat(calls.size())
        .as("attempts within 30 s, with backoffs of 4-6 s, 8-12 s and 16-24 s")
        .isBetween(3, 4);
    assertThat(calls.stream().map(call -> call.context().operationKey()).distinct()).hasSize(1);
    assertThat(calls.stream().map(call -> call.context().idempotencyKey()).distinct()).hasSize(1);
    assertThat(testCluster.digests()).containsOnly(testCluster.digests().getFirst());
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
    for (Trouble trouble : Trouble.values()) {
      List<String> drawn = new CopyOnWriteArrayList<>();
      TestCluster testCluster =
          started((context, input) -> {
            long first = context.random().nextLong();
            drawn.add(first + " ");
            context.receive("a", String.class);
            String both = first + " " + context.random().nextLong();
            drawn.add(both);
            return both;
          });
      make(trouble, testCluster);
      signal("a", "r", "x").accept(testCluster);
      testCluster.advance(1_000);

      String result = drawn.getLast();
      assertThat(result.split(" ", -1)).hasSize(2).doesNotHaveDuplicates();
      assertThat(drawn)
          .as("%s", trouble)
          .hasSizeGreaterThan(3)
          .containsOnly(drawn.getFirst(), result);
      for (int node = 1; node <= 3; node++) {
        assertThat(testCluster.describe(node, "w").result()).isEqualTo("\"" + result + "\"");
      }
    }
  }

  @Test
  void theJournalsLimitCountsAllBranches() {
    TestCluster testCluster =
        TestCluster.of(
            3,
            config ->
                config.withLimits(
                    RunLimits.DEFAULT
                        .withMaxJournal(20)
                        .withMaxOpenRuns(1000)
                        .withMaxOutstandingStarts(1000)),
            type((context, input) -> {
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
    testCluster.elect(1);
    testCluster.settle();
    testCluster.submit("w", "w", "\"in\"");
    testCluster.settle();
    assertThat(testCluster.describe(2, "w").failureType())
        .isEqualTo(LimitExceededException.class.getName());
  }
}
