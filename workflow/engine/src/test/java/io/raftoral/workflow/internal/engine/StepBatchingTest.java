package io.raftoral.workflow.internal.engine;

import static io.raftoral.workflow.internal.engine.Scenarios.type;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.ReplicatedVar;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowType;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Consecutive workflow steps are batched into one command when that adds no delay. */
class StepBatchingTest {
  private final AtomicReference<TestCluster> currentCluster = new AtomicReference<>();

  private TestCluster startCluster(WorkflowType<String, String> type) {
    TestCluster cluster = TestCluster.of(3, type);
    currentCluster.set(cluster);
    cluster.elect(1);
    cluster.settle();
    return cluster;
  }

  private static int countProposalsOfOneRun(TestCluster cluster) {
    int before = cluster.node(1).group.proposals();
    cluster.submit("w", "w", "\"in\"");
    cluster.advance(10);
    assertThat(cluster.describe(1, "w").summary().status()).isEqualTo(RunStatus.COMPLETED);
    return cluster.node(1).group.proposals() - before;
  }

  @Test
  void anEffectOutcomeIsBatchedWithTheNextStep() {
    int withoutEffect = countProposalsOfOneRun(startCluster(type((context, input) -> input)));
    assertThat(
            countProposalsOfOneRun(
                startCluster(
                    type((context, input) ->
                        context
                            .sideEffect("e", String.class, effect -> "paid")
                            .withTimeout(Duration.ofMinutes(10))
                            .call()))))
        .as("the outcome is batched with the run's completion")
        .isEqualTo(withoutEffect);
    int atMostOnce =
        countProposalsOfOneRun(
            startCluster(
                type((context, input) ->
                    context
                        .sideEffect("e", String.class, effect -> "paid")
                        .withTimeout(Duration.ofMinutes(10))
                        .withDelivery(Delivery.AT_MOST_ONCE)
                        .call())));
    assertThat(atMostOnce)
        .as("the intent and the outcome are proposed separately")
        .isEqualTo(withoutEffect + 2);
  }

  @Test
  void anOutcomeWithoutANextStepIsProposedAfterAShortDelay() {
    TestCluster cluster =
        startCluster(
            type((context, input) -> {
              String paid =
                  context
                      .sideEffect("e", String.class, effect -> "paid")
                      .withTimeout(Duration.ofMinutes(10))
                      .call();
              while (!paid.isEmpty()) {
                // Simulate a long computation that does not call the engine.
                currentCluster.get().runtime.block();
              }
              return paid;
            }));
    cluster.submit("w", "w", "\"in\"");
    cluster.advance(10);
    assertThat(cluster.describe(2, "w").summary().checkpoints()).isEqualTo(1);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void fiveEffectsWithAssignmentsTakeSixCommands(boolean hasHandler) {
    WorkflowType<String, String> type =
        type((context, input) -> {
          ReplicatedVar<String> last = context.replicated("last", String.class, "");
          ReplicatedVar<Integer> status = context.replicated("status", Integer.class, 0);
          if (hasHandler) {
            context.onSignal("note", String.class, last::set);
          }
          for (int step = 1; step <= 5; step++) {
            last.set(
                context
                    .sideEffect("e", String.class, _ -> "paid")
                    .withTimeout(Duration.ofMinutes(10))
                    .call());
            status.set(step);
          }
          return input;
        });
    TestCluster cluster = startCluster(type);

    cluster.advance(1_000);

    assertThat(countProposalsOfOneRun(cluster)).isEqualTo(6);
  }

  @Test
  void assignmentsBeforeALongComputationAreProposedAfterAShortDelay() {
    TestCluster cluster =
        startCluster(
            type((context, input) -> {
              ReplicatedVar<Integer> status = context.replicated("status", Integer.class, 0);
              status.set(1);
              status.set(2);
              while (!input.isEmpty()) {
                currentCluster.get().runtime.block();
              }
              return input;
            }));
    cluster.submit("w", "w", "\"in\"");
    cluster.advance(10);
    assertThat(cluster.variables(2, "w")).containsEntry("status", "2");
  }
}
