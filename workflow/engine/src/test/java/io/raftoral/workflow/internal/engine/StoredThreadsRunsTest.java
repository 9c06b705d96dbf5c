package io.raftoral.workflow.internal.engine;

import static io.raftoral.workflow.internal.engine.HandlersTest.note;
import static io.raftoral.workflow.internal.engine.HandlersTest.notes;
import static io.raftoral.workflow.internal.engine.HandlersTest.unblock;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.Effect;
import io.raftoral.workflow.OutcomeUnknownException;
import io.raftoral.workflow.ReplicatedVar;
import io.raftoral.workflow.RunDescription;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowCancelledException;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.annotated.Registration;
import io.raftoral.workflow.internal.base.OldRules;
import io.raftoral.workflow.lint.LintPolicy;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Stored runs of the {@code THREADS} scheduler, whose branches have journals of their own, survive
 * node failures. {@link BranchesTest} and {@link HandlersTest} cover today's scheduler.
 */
class StoredThreadsRunsTest extends Scenarios {
  @Override
  TestCluster three(WorkflowType<?, ?>... types) {
    return elected(
        Stream.of(types)
            .map(type -> type.withOldRules(OldRules.THREADS))
            .toArray(WorkflowType<?, ?>[]::new));
  }

  @Test
  @Tag("long")
  void allJoinsItsBranchesInTheirOrderWhicheverEndsFirst() {
    everywhere(
        (context, input) -> {
          List<String> joined =
              context.all(
                  List.of(waitsFor(context, "a"), waitsFor(context, "b"), waitsFor(context, "c")));
          return String.join("", joined) + context.receive("d", String.class);
        },
        "a1b2c3d",
        signal("c", "r3", "3"),
        signal("a", "r1", "1"),
        signal("b", "r2", "2"),
        signal("d", "r4", "d"));
  }

  @Test
  void raceTakesTheFirstAndCancelsTheOthersWhichMayCompensate() {
    everywhere(
        (context, input) -> {
          List<String> undone = new ArrayList<>();
          String first =
              context.race(
                  List.of(
                      waitsFor(context, "a"),
                      () -> {
                        try {
                          return context.receive("never", String.class);
                        } catch (WorkflowCancelledException cancelled) {
                          context.sleep(Duration.ofSeconds(1));
                          undone.add("undone");
                          throw cancelled;
                        }
                      }));
          return first + undone + context.receive("z", String.class);
        },
        "a1[undone]z",
        signal("a", "r1", "1"),
        testCluster -> testCluster.advance(2_000),
        signal("z", "r2", "z"));
  }

  @Test
  void anyTakesTheFirstThatSucceeds() {
    everywhere(
        (context, input) ->
            context.<String>any(
                List.of(
                    () -> {
                      throw new IllegalStateException("at once");
                    },
                    waitsFor(context, "a"),
                    waitsFor(context, "b"))),
        "b1",
        signal("b", "r1", "1"));
  }

  @Test
  @Tag("long")
  void aBranchThatFailsCancelsItsSiblingsAndBranchesNest() {
    everywhere(
        (context, input) -> {
          try {
            context.<Object>all(
                List.of(
                    () -> context.all(List.of(waitsFor(context, "x"), waitsFor(context, "y"))),
                    () -> {
                      context.receive("a", String.class);
                      throw new IllegalStateException("failed");
                    }));
            return "no";
          } catch (IllegalStateException failed) {
            return String.valueOf(failed.getMessage());
          }
        },
        "failed",
        signal("x", "r1", "1"),
        signal("a", "r2", "1"));
  }

  @Test
  @Tag("long")
  void effectsOfBranchesRunConcurrentlyWithDistinctKeys() {
    TestCluster testCluster =
        started((context, input) -> {
          List<Callable<String>> tasks = new ArrayList<>();
          for (int i = 0; i < 3; i++) {
            tasks.add(() ->
                context
                    .sideEffect(
                        "e",
                        String.class,
                        effect -> {
                          cluster.get().world.call(effect);
                          return effect.idempotencyKey();
                        })
                    .call());
          }
          return String.join(" ", context.all(tasks));
        });
    long run = testCluster.describe(1, "w").summary().run();
    String prefix = "test-\\w+/w/" + run + "/";
    String keys = "1.0.1 1.1.1 1.2.1";
    assertThat(testCluster.describe(3, "w").result())
        .matches("\"" + prefix + keys.replace(" ", " " + prefix) + "\"");
  }

  @Test
  void aBranchCannotAssignAVariableOfAnotherBranch() {
    TestCluster testCluster =
        started((context, input) -> {
          ReplicatedVar<String> mainVariable = context.replicated("mine", String.class, "m");
          return String.join(
              "",
              context.<String>all(
                  List.of(
                      mainVariable::get,
                      () -> {
                        mainVariable.set("x");
                        return "assigned";
                      })));
        });

    assertThat(testCluster.describe(2, "w").failureMessage()).contains("belongs to another branch");
  }

  @Test
  @Tag("long")
  void theBranchConcurrencyLimitHoldsOnAnyNode() {
    everywhere(
        (context, input) -> {
          Instant startTime = context.now();
          List<Integer> slept =
              context.all(
                  List.of(1, 2, 3, 4, 5),
                  2,
                  i -> {
                    context.sleep(Duration.ofSeconds(10));
                    return i;
                  });
          return slept
              + (context.now().isBefore(startTime.plusSeconds(30))
                  ? " too soon"
                  : " in their turns");
        },
        "[1, 2, 3, 4, 5] in their turns",
        testCluster -> testCluster.advance(5_000),
        testCluster -> testCluster.advance(10_000));
  }

  @Test
  @Tag("long")
  void pendingBranchesKeepWaitingWhileTheRunIsSuspendedForDays() {
    for (Trouble trouble : Trouble.values()) {
      TestCluster testCluster =
          started((context, input) -> {
            Instant startTime = context.now();
            context.<Integer, Integer>all(
                List.of(1, 2, 3, 4, 5),
                2,
                i -> {
                  context.sleep(Duration.ofDays(i));
                  return i;
                });
            return String.valueOf(Duration.between(startTime, context.now()).toDays());
          });
      testCluster.advance(Duration.ofDays(2).toMillis());
      make(trouble, testCluster);
      testCluster.advance(Duration.ofDays(8).toMillis());
      // Two branches run at once: those of 1, 3 and 5 days in sequence, alongside those of 2 and 4.
      assertThat(testCluster.describe(2, "w").result()).as("%s", trouble).isEqualTo("\"9\"");
      assertThat(testCluster.digests()).containsOnly(testCluster.digests().getFirst());
    }
  }

  @Test
  @Tag("long")
  void branchesDoNotSeeAssignmentsOfHandlers() {
    everywhere(
        (context, input) -> {
          ReplicatedVar<String> notes = notes(context);
          notes.set("0");
          List<String> seen =
              context.all(
                  List.of(
                      () -> context.receive("x", String.class) + notes.get(),
                      () ->
                          context.receive("y", String.class)
                              + context.replicated("notes", String.class, "").get()));
          return String.join("", seen) + notes.get();
        },
        "10200ab",
        note("a", "0a"),
        signal("x", "r1", "1"),
        note("b", "0ab"),
        signal("y", "r2", "2"));
  }

  @Test
  void branchesOfAnAnnotatedWorkflowSeeTheFieldsOfTheirStart() {
    TestCluster testCluster =
        three(Registration.of(HandlersTest.Notebook.class, true, LintPolicy.DEFAULT));
    testCluster.submit("w", "w", "\"in\"");
    note("a", "0a").accept(testCluster);
    signal("x", "r1", "1").accept(testCluster);
    note("b", "0ab").accept(testCluster);
    make(Trouble.ALL_RESTART, testCluster);
    signal("y", "r2", "2").accept(testCluster);
    for (int node = 1; node <= 3; node++) {
      assertThat(testCluster.describe(node, "w").result())
          .isEqualTo("\"1000false" + "2000false" + "0ab22\"");
    }
  }

  @Test
  void handlersRunWhileTheLosersOfARaceFinish() {
    everywhere(
        (context, input) -> {
          ReplicatedVar<String> notes = notes(context);
          String first =
              context.race(
                  List.of(
                      () -> context.receive("x", String.class),
                      () -> {
                        try {
                          return context.receive("never", String.class);
                        } catch (WorkflowCancelledException lost) {
                          context.sleep(Duration.ofSeconds(10));
                          throw lost;
                        }
                      }));
          return first + notes.get();
        },
        "1ab",
        note("a", "a"),
        signal("x", "r1", "1"),
        note("b", "ab"),
        testCluster -> testCluster.advance(11_000));
  }

  @Test
  @Tag("long")
  void anEffectKeepsItsKeyAcrossAFailoverEvenIfAHandlerRan() {
    TestCluster testCluster =
        started((context, input) -> {
          ReplicatedVar<String> notes = notes(context);
          return blockingEffect(context).call() + notes.get();
        });
    note("a", "a").accept(testCluster);
    make(Trouble.LEADER_CRASHES, testCluster);
    note("b", "ab").accept(testCluster);
    unblock(testCluster);
    assertThat(testCluster.describe(2, "w").result()).isEqualTo("\"doneab\"");
    assertThat(
            testCluster.world.calls("slow").stream()
                .map(call -> call.context().idempotencyKey())
                .distinct())
        .hasSize(1);
    assertThat(testCluster.world.calls("slow")).hasSize(2);
  }

  @Test
  @Tag("long")
  void handlersRunDuringAnAtMostOnceEffectWithoutRepeatingIt() {
    TestCluster testCluster =
        started((context, input) -> {
          ReplicatedVar<String> notes = notes(context);
          try {
            return blockingEffect(context).withDelivery(Delivery.AT_MOST_ONCE).call() + notes.get();
          } catch (OutcomeUnknownException unknown) {
            return "unknown" + notes.get();
          }
        });
    note("a", "a").accept(testCluster);
    make(Trouble.LEADER_CRASHES, testCluster);
    assertThat(testCluster.describe(2, "w").result()).isEqualTo("\"unknowna\"");
    assertThat(testCluster.world.calls("slow")).hasSize(1);
  }

  @Test
  @Tag("long")
  void aHandlerThatFailsWaitsForTheOutcomeOfTheEffectAndFailsTheRun() {
    TestCluster testCluster =
        started((context, input) -> {
          notes(context);
          return blockingEffect(context).call();
        });
    send(testCluster, "fail", "f", "broken", false);
    assertThat(testCluster.describe(1, "w").summary().status()).isEqualTo(RunStatus.RUNNING);
    unblock(testCluster);
    for (int node = 1; node <= 3; node++) {
      RunDescription run = testCluster.describe(node, "w");
      assertThat(run.failureMessage()).isEqualTo("broken");
      assertThat(run.journal().stream().map(RunDescription.Checkpoint::kind))
          .isEqualTo(List.of("signal", "effect", "failed"));
      assertThat(testCluster.node(node).blocked).isEmpty();
    }
  }

  @Test
  void aHandlerThatFailsEndsTheAwaitedBranches() {
    TestCluster testCluster =
        started((context, input) -> {
          notes(context);
          return context.all(List.of(waitsFor(context, "x"), waitsFor(context, "y"))).toString();
        });
    send(testCluster, "fail", "f", "broken", false);
    for (int node = 1; node <= 3; node++) {
      RunDescription run = testCluster.describe(node, "w");
      assertThat(run.summary().status()).isEqualTo(RunStatus.FAILED);
      assertThat(run.failureMessage()).isEqualTo("broken");
      assertThat(testCluster.node(node).blocked).isEmpty();
    }
  }

  private Effect<String> blockingEffect(WorkflowContext context) {
    return context.sideEffect(
        "slow",
        String.class,
        effect -> {
          cluster.get().world.blockAtFirst();
          cluster.get().world.call(effect);
          return "done";
        });
  }
}
