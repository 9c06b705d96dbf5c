package io.raftoral.simulation.junit;

import static java.time.Duration.ofHours;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.WorkflowCancelledException;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.base.OldRules;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A run's status agrees with its saga when a cancellation or a timeout reaches a handler first. */
class SagaCommitTest {
  private final List<String> calls = new ArrayList<>();
  private OldRules rules = OldRules.NONE;

  private void step(WorkflowContext context, String name) {
    context.sideEffect(name, Boolean.class, _ -> calls.add(name)).withTimeout(ofSeconds(9)).call();
  }

  private String pay(WorkflowContext context, Consumer<WorkflowContext> afterCharge) {
    return context.saga(saga -> {
      saga.compensateWith(() -> {
        context.sleep(ofMinutes(1));
        step(context, "refund");
      });
      step(context, "charge");
      afterCharge.accept(context);
      return "paid";
    });
  }

  /** The seed decides whether the handler or the main code receives the cancellation first. */
  private List<String> outcomes(WorkflowCode<String, String> code) {
    return IntStream.range(0, 6)
        .mapToObj(seed -> {
          calls.clear();
          return cancelDuringHandler(code, seed) + " " + calls;
        })
        .toList();
  }

  /** Sends a signal whose handler sleeps, and cancels the run while it does. */
  private RunStatus cancelDuringHandler(WorkflowCode<String, String> code, int seed) {
    var type =
        WorkflowType.<String, String>of(
            "w",
            1,
            String.class,
            String.class,
            (context, input) -> {
              context.onSignal("remind", String.class, _ -> context.sleep(ofHours(1)));
              context.sleep(ofSeconds(2));
              return code.run(context, input);
            });
    try (VirtualCluster cluster =
        VirtualCluster.of(1).seed(seed).register(type.withOldRules(rules)).open()) {
      var run = cluster.start(type, "w", "");
      run.signal("remind", "");
      cluster.advance(ofSeconds(5));
      run.cancel("stop");
      cluster.advance(ofSeconds(20));
      cluster.restartAll();
      cluster.advance(ofMinutes(5));
      return run.describe().summary().status();
    }
  }

  private static void awaitHandlers(WorkflowContext context) {
    context.await(context::handlersFinished);
  }

  private static void both(WorkflowContext context, Runnable first, Runnable second) {
    context.all(
        Stream.of(first, second)
            .<Callable<Integer>>map(task ->
                () -> {
                  task.run();
                  return 0;
                })
            .toList());
  }

  static Stream<Named<Consumer<WorkflowContext>>> waits() {
    return Stream.of(
        Named.of("await", SagaCommitTest::awaitHandlers),
        Named.of("with a timeout", context -> context.await(context::handlersFinished, ofHours(2))),
        Named.of("in a branch", context -> both(context, () -> awaitHandlers(context), () -> {})),
        Named.of(
            "in an inner saga without compensations",
            context -> context.saga(_ -> context.await(context::handlersFinished, ofHours(2)))),
        Named.of(
            "after the handler has ended",
            context -> {
              context.shielded(() -> context.sleep(ofSeconds(10)));
              awaitHandlers(context);
            }));
  }

  @ParameterizedTest
  @MethodSource("waits")
  void aConditionThatTheCancellationFulfilsDoesNotCommitASaga(Consumer<WorkflowContext> wait) {
    assertThat(outcomes((context, _) -> pay(context, wait)))
        .containsOnly("CANCELLED [charge, refund]");
  }

  @Test
  void aBranchOfAStoredEdition1RunMayCatchTheCancellationAndKeepTheSaga() {
    WorkflowCode<String, String> code =
        (context, _) ->
            pay(
                context,
                _ -> {
                  both(context, () -> sleepUnlessCancelled(context), () -> {});
                  awaitHandlers(context);
                });
    var type =
        WorkflowType.of("w", 1, String.class, String.class, code).withOldRules(OldRules.EDITION_1);
    try (VirtualCluster cluster = VirtualCluster.of(1).register(type).open()) {
      var run = cluster.start(type, "w", "");
      cluster.advance(ofSeconds(5));
      run.cancel("stop");
      assertThat(run.result()).isEqualTo("paid");
    }
  }

  private static void sleepUnlessCancelled(WorkflowContext context) {
    try {
      context.sleep(ofHours(1));
    } catch (WorkflowCancelledException _) {
      // The branch returns, and the run continues.
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"shielded", "no compensation", "after the saga", "no wait"})
  void otherCodeStillCompletes(String variant) {

    List<String> outcomes =
        outcomes((context, _) ->
            switch (variant) {
              case "shielded" ->
                  context.shielded(() -> pay(context, SagaCommitTest::awaitHandlers));
              case "no compensation" ->
                  context.saga(_ -> "" + context.await(context::handlersFinished, ofHours(2)));
              case "after the saga" ->
                  pay(context, _ -> {}) + context.await(context::handlersFinished, ofHours(2));
              default -> pay(context, _ -> context.shielded(() -> context.sleep(ofSeconds(10))));
            });

    assertThat(outcomes).containsAnyOf("COMPLETED [charge]", "COMPLETED []");
  }

  @Test
  void aStoredRunOfFormat9StillCompletes() {
    rules = OldRules.NONE.inFormat(9);

    assertThat(outcomes((context, _) -> pay(context, SagaCommitTest::awaitHandlers)))
        .contains("COMPLETED [charge]");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aHandlersCompensationAtTheDeadlineKeepsTheResult(boolean hasReturned) {
    var type =
        WorkflowType.<String, String>of(
            "w",
            1,
            String.class,
            String.class,
            (context, _) -> {
              context.onSignal(
                  "hold",
                  String.class,
                  _ ->
                      context.saga(saga -> {
                        saga.compensateWith(() -> step(context, "release"));
                        context.sleep(ofHours(1));
                        return 0;
                      }));
              return pay(
                  context,
                  _ -> context.shielded(() -> context.sleep(ofSeconds(hasReturned ? 5 : 90))));
            });
    try (VirtualCluster cluster = VirtualCluster.of(3).register(type).open()) {
      cluster.client().start("w", "w", "\"\"", StartOptions.DEFAULT.withTimeout(ofMinutes(1)));
      cluster.client().signal("w", "hold", "s", "\"\"");
      cluster.advance(ofMinutes(5));

      assertThat(calls).containsExactly("charge", "release");
      assertThat(cluster.describe("w").summary().status()).isEqualTo(RunStatus.COMPLETED);
    }
  }

  @Test
  void terminationCancelsAChildThatShieldedCodeStarted() {
    var child =
        WorkflowType.<String, String>of(
            "child",
            1,
            String.class,
            String.class,
            (context, _) -> pay(context, _ -> context.sleep(ofHours(1))));
    var parent =
        WorkflowType.<String, String>of(
            "parent",
            1,
            String.class,
            String.class,
            (context, _) ->
                context.startChild(child, "ordinary", "").id()
                    + context.shielded(() -> context.startChild(child, "shielded", "").result()));
    try (VirtualCluster cluster = VirtualCluster.of(1).register(parent, child).open()) {
      cluster.start(parent, "p", "");
      cluster.advance(ofSeconds(5));
      cluster.client().terminate("p", "stop");
      cluster.advance(ofMinutes(5));

      assertThat(cluster.describe("ordinary").summary().status()).isEqualTo(RunStatus.TERMINATED);
      assertThat(cluster.describe("shielded").summary().status()).isEqualTo(RunStatus.CANCELLED);
    }
  }
}
