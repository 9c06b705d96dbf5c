package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.ReplicatedVar;
import io.raftoral.workflow.WorkflowCancelledException;
import io.raftoral.workflow.internal.wire.Request;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Parallel branches under node failures.
 *
 * <p>{@link Scenarios#everywhere} repeats a scenario with each kind of fault at each step.
 */
class BranchesTest extends Scenarios {
  @Test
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
  @Tag("long")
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
                          context.shielded(() -> context.sleep(Duration.ofSeconds(1)));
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
    String keys = "1.0.2 1.1.2 1.2.2";
    assertThat(testCluster.describe(3, "w").result())
        .matches("\"" + prefix + keys.replace(" ", " " + prefix) + "\"");
  }

  @Test
  void aBranchCanAssignAVariableOfAnotherBranch() {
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

    assertThat(testCluster.describe(2, "w").variables()).containsEntry("mine", "\"x\"");
  }

  @Test
  void aBranchIsWokenByTheChildThatItWaitsForAndNoOther() {
    int childCount = 200;
    TestCluster testCluster =
        started((context, input) ->
            context
                .<Integer, String>all(
                    IntStream.range(0, childCount).boxed().toList(),
                    i -> context.startChild(CHILD, "w-" + i, "wait").result())
                .toString());
    long before = testCluster.runtime.turns();
    var signalResponse =
        testCluster
            .engine(1)
            .requests()
            .execute(new Request.Signal("w-7", "r", "go", json("\"!\""), false));
    testCluster.settle();
    assertThat(signalResponse).isCompleted();
    assertThat(testCluster.describe(2, "w-7").result()).isEqualTo("\"wait!\"");
    assertThat(testCluster.runtime.turns() - before).isLessThan(childCount / 4);
  }

  @Test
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
  void theBranchConcurrencyLimitHoldsAfterAFailover() {
    AtomicInteger startedEffects = new AtomicInteger();
    TestCluster testCluster =
        started((context, input) ->
            context
                .<Integer, Integer>all(
                    IntStream.range(0, 100).boxed().toList(),
                    3,
                    i -> {
                      context.sleep(Duration.ofSeconds(1));
                      int one =
                          context
                              .sideEffect(
                                  "e", Integer.class, effect -> startedEffects.incrementAndGet())
                              .call();
                      context.sleep(Duration.ofSeconds(1));
                      return one;
                    })
                .toString());
    assertThat(startedEffects).hasValue(0);
    testCluster.advance(1_500);
    assertThat(startedEffects).hasValue(3);
    make(Trouble.LEADER_CRASHES, testCluster);
    assertThat(startedEffects).hasValue(3);
    testCluster.advance(2_000);
    assertThat(startedEffects).hasValue(6);
  }

  @Test
  void aFailureAlsoEndsPendingBranches() {
    List<String> effects = new ArrayList<>();
    TestCluster testCluster =
        started((context, input) ->
            context
                .<Integer, String>all(
                    IntStream.range(0, 50).boxed().toList(),
                    1,
                    i -> {
                      context
                          .sideEffect(
                              "e" + i,
                              Void.class,
                              effect -> {
                                effects.add(effect.effect());
                                return null;
                              })
                          .call();
                      throw new IllegalStateException("part " + i);
                    })
                .toString());
    assertThat(testCluster.describe(2, "w").failureMessage()).contains("part 0");
    assertThat(effects).containsExactly("e0");
  }

  @Test
  void theLimitMustBePositiveAndMayExceedTheBranchCount() {
    everywhere(
        (context, input) ->
            context.all(List.of(() -> "a", () -> "b"), Integer.MAX_VALUE)
                + ""
                + context.all(List.of(), 1),
        "[a, b][]");
    TestCluster testCluster =
        started((context, input) -> context.all(List.of(() -> "a"), 0).toString());
    assertThat(testCluster.describe(2, "w").failureMessage())
        .contains("at least 1 branch has to run at once, not 0");
  }
}
