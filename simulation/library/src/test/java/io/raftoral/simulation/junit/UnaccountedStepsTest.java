package io.raftoral.simulation.junit;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.Effect;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.SideEffectFailedException;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A run warns about a step that may have taken effect although the code acts as if not. */
class UnaccountedStepsTest {
  private final List<String> calls = new ArrayList<>();

  private Effect<String> step(WorkflowContext context, String name, Runnable afterwards) {
    return context
        .sideEffect(
            name,
            String.class,
            _ -> {
              SimulatedCall.taking(ofSeconds(2)).run(() -> calls.add(name));
              afterwards.run();
              return name;
            })
        .withTimeout(ofSeconds(10));
  }

  private Effect<String> step(WorkflowContext context, String name) {
    return step(context, name, () -> {});
  }

  /** Runs the code to its end, and returns the messages of its warnings. */
  private static List<String> warnings(int cancelAfterSeconds, WorkflowCode<String, String> code) {
    var type = WorkflowType.of("w", 1, String.class, String.class, code);
    try (VirtualCluster cluster = VirtualCluster.of(1).register(type).open()) {
      var run = cluster.start(type, "w", "");
      if (cancelAfterSeconds > 0) {
        cluster.advance(ofSeconds(cancelAfterSeconds));
        cluster.client().cancel("w", "stop");
      }
      cluster.advance(ofSeconds(30));
      assertThat(run.describe().summary().status().ended()).isTrue();
      return cluster.client().warnings("w", run.describe().summary().run()).stream()
          .map(RunWarning::message)
          .toList();
    }
  }

  @ParameterizedTest
  @CsvSource({"lost, lost, 0", "lost, 503, 0", "503, 503, 0", "lost, declined, 1"})
  void aFallbackIsReportedOnlyIfARefusalHidesALostReply(String first, String last, int count) {
    Runnable failure =
        () -> {
          switch (calls.size() == 1 ? first : last) {
            case "lost" -> SimulatedCall.taking(ofSeconds(1)).withLostReply().run(() -> {});
            case "503" -> throw new IllegalStateException("503");
            default -> throw new IllegalArgumentException("declined");
          }
        };
    List<String> warnings =
        warnings(
            0,
            (context, _) -> {
              try {
                return step(context, "primary", failure)
                    .withRetry(RetryPolicy.exponential(2, ofSeconds(1)))
                    .notOn(List.of(IllegalArgumentException.class))
                    .call();
              } catch (SideEffectFailedException _) {
                return step(context, "secondary").call();
              }
            });

    assertThat(calls).containsExactly("primary", "primary", "secondary");
    assertThat(warnings).hasSize(count).allMatch(each -> each.contains("step primary"));
  }

  @ParameterizedTest
  @CsvSource({"bare, true", "nested, true", "in a saga, false", "interruptible, false"})
  void aStepThatSucceedsAfterLosingARaceIsReportedUnlessItIsUndone(String form, boolean warns) {
    List<String> warnings =
        warnings(
            0,
            (context, _) -> {
              Callable<String> book = step(context, "book")::call;
              Callable<String> loser =
                  switch (form) {
                    case "bare" -> book;
                    case "nested" -> () -> context.all(List.of(book)).getFirst();
                    case "interruptible" -> step(context, "book").withFinishOnCancel(false)::call;
                    default ->
                        () ->
                            context.saga(saga -> {
                              saga.compensateWith(step(context, "release")::call);
                              return book.call();
                            });
                  };
              Callable<String> winner =
                  () -> {
                    context.sleep(ofSeconds(1));
                    return context
                        .sideEffect("other", String.class, _ -> "booked elsewhere")
                        .withTimeout(ofSeconds(10))
                        .call();
                  };
              return context.race(List.of(loser, winner));
            });

    assertThat(calls).startsWith("book");
    assertThat(warnings).hasSize(warns ? 1 : 0).allMatch(each -> each.contains("step book"));
  }

  @ParameterizedTest
  @CsvSource({"false, true", "true, false"})
  void aLateStepWithoutACompensationIsReportedIfItsSagaIsCancelled(
      boolean undoesCredit, boolean warns) {
    List<String> warnings =
        warnings(
            3,
            (context, _) ->
                context.saga(saga -> {
                  saga.compensateWith(step(context, "undoDebit")::call);
                  var _ = step(context, "debit").call();
                  if (undoesCredit) {
                    saga.compensateWith(step(context, "undoCredit")::call);
                  }
                  return step(context, "credit").call() + step(context, "notify").call();
                }));

    assertThat(calls).startsWith("debit", "credit").endsWith("undoDebit");
    assertThat(warnings).hasSize(warns ? 1 : 0).allMatch(each -> each.contains("step credit"));
  }
}
