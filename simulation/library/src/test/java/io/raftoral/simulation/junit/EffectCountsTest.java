package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.EffectCounts;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Counters that side effects report belong to the run and survive node failures. */
class EffectCountsTest {
  private static final String PAGES = "pages";

  /** Prints three pages per run, one of which needs a retry, and then continues as new. */
  private final WorkflowType<Integer, String> printer =
      WorkflowType.of(
          "printer",
          1,
          Integer.class,
          String.class,
          (context, remainingRuns) -> {
            print(context, 1);
            context.all(
                List.<Callable<Object>>of(() -> print(context, 1), () -> print(context, 2)));
            return remainingRuns > 0 ? context.continueAsNew(remainingRuns - 1) : sums(context);
          });

  @RegisterExtension
  final SimulatedCluster cluster = SimulatedCluster.of(3).register(printer).build();

  private static Integer print(WorkflowContext context, int attempts) {
    return context
        .<Integer>sideEffect(
            "print",
            Integer.class,
            effect -> {
              effect.counts().add(PAGES, 1);
              if (effect.attempt() < attempts) {
                throw new IllegalStateException("no paper");
              }
              return 0;
            })
        .withTimeout(Duration.ofHours(1))
        .withRetry(RetryPolicy.exponential(attempts, Duration.ofSeconds(1)))
        .call();
  }

  private static String sums(WorkflowContext context) {
    return context
        .<String>sideEffect(
            "look",
            String.class,
            effect -> {
              effect.counts().add("looks", 1);
              return effect.counts().sums().toString();
            })
        .withTimeout(Duration.ofHours(1))
        .call();
  }

  @Test
  @Tag("long")
  void countersSurviveCrashesAndCarryOverToTheNextRun() {
    cluster
        .everyStepOf(printer, "p", 1)
        .withCheck(run -> assertThat(run.result()).contains("{looks=1, pages=8}"))
        .survives(Disaster.LEADER_CRASH);
  }

  @Test
  void tooManyCountersAreRejected() {
    WorkflowType<String, String> tooManyCounters =
        WorkflowType.of(
            "careless",
            1,
            String.class,
            String.class,
            (context, input) ->
                context
                    .<String>sideEffect(
                        "count",
                        String.class,
                        effect -> {
                          for (int i = 0; i <= EffectCounts.MAX_NAMES; i++) {
                            Workflow.effect().counts().add("thing " + i, 1);
                          }
                          return "done";
                        })
                    .withTimeout(Duration.ofHours(1))
                    .withRetry(RetryPolicy.NONE)
                    .call());
    try (VirtualCluster singleNodeCluster =
        SimulatedCluster.of(1).register(tooManyCounters).open()) {
      assertThatThrownBy(() -> singleNodeCluster.start(tooManyCounters, "c", "").result())
          .hasMessageContaining(
              "a run can have at most 64 counters, so counter thing 64 cannot be added");
    }
  }
}
