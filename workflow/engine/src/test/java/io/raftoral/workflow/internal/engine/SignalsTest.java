package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.ReplicatedVar;
import io.raftoral.workflow.RunActivity;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.base.OldRules;
import io.raftoral.workflow.internal.wire.Result;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Signals, updates and queries under node failures.
 *
 * <p>{@link Scenarios#everywhere} repeats a scenario with each kind of fault at each step.
 */
@Tag("quick")
class SignalsTest extends Scenarios {
  @Test
  void signalsAreReceivedOnceAndInOrderDespiteFailures() {
    everywhere(
        (context, input) ->
            context.receive("a", String.class)
                + context.receive("b", String.class)
                + context.receive("a", String.class),
        "123",
        signal("a", "r1", "1"),
        signal("a", "r2", "3"),
        signal("a", "r1", "1"),
        signal("b", "r3", "2"));
  }

  @Test
  void anUnconsumedSignalStaysWhileManyLaterOnesAreReceived() {
    TestCluster testCluster =
        started((context, input) -> {
          StringBuilder seen = new StringBuilder();
          for (int i = 0; i < 8; i++) {
            seen.append(context.receive("often", String.class));
          }
          return seen
              + context.receive("early", String.class)
              + context.poll("early", String.class).orElse("-");
        });
    send(testCluster, "early", "e", "x", false);
    for (int i = 0; i < 8; i++) {
      send(testCluster, "often", "r" + i, "" + i, false);
    }
    assertThat(testCluster.describe(2, "w").result()).isEqualTo("\"01234567x-\"");
  }

  @Test
  void aContinuationSeesInheritedSignalsImmediately() {
    TestCluster testCluster =
        started((context, input) -> {
          if ("again".equals(input)) {
            return context.poll("left", String.class).orElse("nothing");
          }
          context.receive("go", String.class);
          return context.continueAsNew("again");
        });
    send(testCluster, "left", "r1", "over", false);
    send(testCluster, "go", "r2", "", false);
    assertThat(testCluster.describe(2, "w").result()).isEqualTo("\"over\"");
  }

  @Test
  void timedReceiveAndPollReturnEmptyWithoutASignal() {
    everywhere(
        (context, input) -> {
          Optional<String> polled = context.poll("a", String.class);
          Optional<String> late = context.receive("a", String.class, Duration.ofSeconds(5));
          String received = context.receive("a", String.class);
          context.receive("b", String.class);
          Optional<String> second = context.poll("a", String.class);
          return polled.orElse("-") + late.orElse("-") + received + second.orElse("-");
        },
        "--xy",
        testCluster -> testCluster.advance(6_000),
        signal("a", "r2", "x"),
        signal("a", "r3", "y"),
        signal("b", "r4", "other"));
  }

  @Test
  void aHandlerRunsDuringAWaitAndAwaitRechecksItsCondition() {
    everywhere(
        (context, input) -> {
          ReplicatedVar<String> seen = context.replicated("seen", String.class, "");
          context.<String>onSignal(
              "add", String.class, value -> seen.update(before -> before + value));
          context.sleep(Duration.ofSeconds(10));
          String early = seen.get();
          boolean enough = context.await(() -> seen.get().length() >= 3, Duration.ofSeconds(60));
          return early + "," + seen.get() + "," + enough;
        },
        "a,abc,true",
        signal("add", "1", "a"),
        testCluster -> testCluster.advance(11_000),
        signal("add", "2", "b"),
        signal("add", "3", "c"));
  }

  @Test
  void awaitWithATimeoutGivesUp() {
    everywhere(
        (context, input) -> String.valueOf(context.await(() -> false, Duration.ofSeconds(5))),
        "false",
        testCluster -> testCluster.advance(2_000),
        testCluster -> testCluster.advance(4_000));
  }

  @Test
  void aSignalToAnUnknownWorkflowIsRejected() {
    CompletableFuture<?> response = sent(three(CHILD), "a", "r", "x", false);

    assertThat(response.exceptionNow())
        .isInstanceOf(RefusedException.class)
        .hasMessageContaining("no workflow");
  }

  private static String sleepInHandler(WorkflowContext context, String input) {
    context.onSignal("nap", String.class, _ -> context.sleep(Duration.ofSeconds(1)));
    context.await(() -> false);
    return "";
  }

  @Test
  void aHandlerMayWait() {
    TestCluster testCluster = started(SignalsTest::sleepInHandler);

    send(testCluster, "nap", "r", "x", false);

    assertThat(testCluster.describe(2, "w").activities())
        .extracting(RunActivity::kind)
        .containsExactly("condition", "timer");
  }

  @Test
  void aHandlerThatWaitsFailsAStoredThreadsRun() {
    TestCluster testCluster =
        three(type(SignalsTest::sleepInHandler).withOldRules(OldRules.THREADS));
    testCluster.submit("w", "w", "\"in\"");
    testCluster.settle();

    send(testCluster, "nap", "r", "x", false);

    assertThat(testCluster.describe(2, "w").failureMessage()).contains("handler of \"nap\"");
    CompletableFuture<?> late = sent(testCluster, "nap", "r2", "x", false);
    assertThat(((RefusedException) late.exceptionNow()).code())
        .isEqualTo(RefusedException.Code.RUN_ENDED);
  }

  private static final WorkflowCode<String, String> BASKET =
      (context, input) -> {
        ReplicatedVar<Integer> sum = context.replicated("sum", Integer.class, 0);
        context.<String, Integer>onUpdate(
            "add",
            String.class,
            Integer.class,
            value -> {
              if (value.isEmpty()) {
                throw new IllegalArgumentException("nothing to add");
              }
            },
            value -> sum.update(before -> before + value.length()));
        context.await(() -> sum.get() >= 3);
        return "sum " + sum.get();
      };

  @Test
  void anUpdateIsAnsweredOnEveryNodeOnceAndARefusedOneChangesNothing() {
    TestCluster testCluster = started(BASKET);
    send(testCluster, "add", "r1", "x", true);
    send(testCluster, "add", "r2", "", true);
    send(testCluster, "add", "r1", "x", true);
    for (int node = 1; node <= 3; node++) {
      assertThat(text(testCluster.engine(node).waits().awaitUpdate("w", "r1").join()))
          .isEqualTo("1");
      assertThat(text(testCluster.engine(node).waits().awaitUpdate("w", "r2").join()))
          .isEqualTo(IllegalArgumentException.class.getName());
      assertThat(
              new String(
                  testCluster.engine(node).views().query("w", "sum", json("null")),
                  StandardCharsets.UTF_8))
          .isEqualTo("1");
    }
    CompletableFuture<Result> waiting = testCluster.engine(3).waits().awaitUpdate("w", "r3");
    send(testCluster, "add", "r3", "yz", true);
    assertThat(text(waiting.join())).isEqualTo("3");
    assertThat(testCluster.describe(1, "w").result()).isEqualTo("\"sum 3\"");
    assertThat(testCluster.engine(2).waits().awaitUpdate("w", "never").exceptionNow())
        .isInstanceOf(RefusedException.class);
  }

  @Test
  void updatesSurviveNodeFailures() {
    everywhere(
        BASKET,
        "sum 3",
        testCluster -> send(testCluster, "add", "r1", "x", true),
        testCluster -> send(testCluster, "add", "r2", "", true),
        testCluster -> send(testCluster, "add", "r1", "x", true),
        testCluster -> send(testCluster, "add", "r3", "yz", true));
  }

  @Test
  void aDeclaredQueryIsAnsweredFromCommittedVariablesOfARunThatHasEndedToo() {
    WorkflowType<String, String> type =
        type(
                (context, input) -> {
                  context.replicated("n", Integer.class, 0).set(20);
                  return "";
                })
            .withQuery(
                "twice", Integer.class, (run, none) -> 2 * run.variable("n", Integer.class, 0))
            .withQuery(
                "plus",
                Integer.class,
                Integer.class,
                (run, more) -> more + run.variable("n", Integer.class, 0));
    TestCluster testCluster = three(type);
    testCluster.submit("w", "w", "\"in\"");
    testCluster.settle();
    assertThat(testCluster.engine(3).views().query("w", "twice", json("null")))
        .isEqualTo(json("40"));
    assertThat(testCluster.engine(2).views().query("w", "plus", json("3"))).isEqualTo(json("23"));
    assertThat(testCluster.engine(2).views().query("nobody", "plus", json("3"))).isNull();
  }
}
