package io.raftoral.workflow.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.ReplicatedVar;
import io.raftoral.workflow.WorkflowCancelledException;
import io.raftoral.workflow.wire.Request;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Parallel branches under node failures. */
class BranchesTest extends SchedulerScenarios {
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
        three -> three.advance(2_000),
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
    TestCluster three =
        started(
            (context, input) -> {
              List<Callable<String>> tasks = new ArrayList<>();
              for (int i = 0; i < 3; i++) {
                tasks.add(
                    () ->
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
    long run = three.describe(1, "w").summary().run();
    String prefix = (cooperative ? "test-\\w+/w/" : "test/w/") + run + "/";
    String keys = cooperative ? "1.0.2 1.1.2 1.2.2" : "1.0.1 1.1.1 1.2.1";
    assertThat(three.describe(3, "w").result())
        .matches("\"" + prefix + keys.replace(" ", " " + prefix) + "\"");
  }

  @Test
  void onlyCooperativeBranchesCanAssignAVariableOfAnotherBranch() {
    TestCluster three =
        started(
            (context, input) -> {
              ReplicatedVar<String> mine = context.replicated("mine", String.class, "m");
              return String.join(
                  "",
                  context.<String>all(
                      List.of(
                          mine::get,
                          () -> {
                            mine.set("x");
                            return "assigned";
                          })));
            });
    if (cooperative) {
      assertThat(three.describe(2, "w").variables()).containsEntry("mine", "\"x\"");
    } else {
      assertThat(three.describe(2, "w").failureMessage()).contains("belongs to another branch");
    }
  }

  @Test
  void aBranchIsWokenByTheChildThatItWaitsForAndNoOther() {
    int many = 200;
    TestCluster three =
        started(
            (context, input) ->
                context
                    .<Integer, String>all(
                        IntStream.range(0, many).boxed().toList(),
                        i -> context.startChild(CHILD, "w-" + i, "wait").result())
                    .toString());
    long before = three.runtime.turns();
    var gone =
        three
            .engine(1)
            .requests()
            .execute(new Request.Signal("w-7", "r", "go", json("\"!\""), false));
    three.settle();
    assertThat(gone).isCompleted();
    assertThat(three.describe(2, "w-7").result()).isEqualTo("\"wait!\"");
    assertThat(three.runtime.turns() - before).isLessThan(many / 4);
  }

  @Test
  void theBranchConcurrencyLimitHoldsOnAnyNode() {
    everywhere(
        (context, input) -> {
          Instant began = context.now();
          List<Integer> slept =
              context.all(
                  List.of(1, 2, 3, 4, 5),
                  2,
                  i -> {
                    context.sleep(Duration.ofSeconds(10));
                    return i;
                  });
          return slept
              + (context.now().isBefore(began.plusSeconds(30)) ? " too soon" : " in their turns");
        },
        "[1, 2, 3, 4, 5] in their turns",
        three -> three.advance(5_000),
        three -> three.advance(10_000));
  }

  @Test
  void pendingBranchesKeepWaitingWhileTheRunIsSuspendedForDays() {
    for (Trouble trouble : Trouble.values()) {
      TestCluster three =
          started(
              (context, input) -> {
                Instant began = context.now();
                context.<Integer, Integer>all(
                    List.of(1, 2, 3, 4, 5),
                    2,
                    i -> {
                      context.sleep(Duration.ofDays(i));
                      return i;
                    });
                return String.valueOf(Duration.between(began, context.now()).toDays());
              });
      three.advance(Duration.ofDays(2).toMillis());
      make(trouble, three);
      three.advance(Duration.ofDays(8).toMillis());
      // One slot sleeps for 1 + 3 + 5 days, and the other for 2 + 4.
      assertThat(three.describe(2, "w").result()).as("%s", trouble).isEqualTo("\"9\"");
      assertThat(three.digests()).containsOnly(three.digests().getFirst());
    }
  }

  @Test
  void theBranchConcurrencyLimitHoldsAfterAFailover() {
    AtomicInteger begun = new AtomicInteger();
    TestCluster three =
        started(
            (context, input) ->
                context
                    .<Integer, Integer>all(
                        IntStream.range(0, 100).boxed().toList(),
                        3,
                        i -> {
                          context.sleep(Duration.ofSeconds(1));
                          int one =
                              context
                                  .sideEffect("e", Integer.class, effect -> begun.incrementAndGet())
                                  .call();
                          context.sleep(Duration.ofSeconds(1));
                          return one;
                        })
                    .toString());
    assertThat(begun).hasValue(0);
    three.advance(1_500);
    assertThat(begun).hasValue(3);
    make(Trouble.LEADER_CRASHES, three);
    assertThat(begun).hasValue(3);
    three.advance(2_000);
    assertThat(begun).hasValue(6);
  }

  @Test
  void aFailureAlsoEndsPendingBranches() {
    List<String> effects = new ArrayList<>();
    TestCluster three =
        started(
            (context, input) ->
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
    assertThat(three.describe(2, "w").failureMessage()).contains("part 0");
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
    TestCluster three = started((context, input) -> context.all(List.of(() -> "a"), 0).toString());
    assertThat(three.describe(2, "w").failureMessage())
        .contains("at least 1 branch has to run at once, not 0");
  }
}
