package io.raftoral.workflow.engine;

import static io.raftoral.workflow.engine.Scenarios.type;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowType;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

/** Consecutive workflow steps are batched into one command when that adds no delay. */
class StepBatchingTest {
  private final AtomicReference<TestCluster> cluster = new AtomicReference<>();

  private TestCluster run(WorkflowType<String, String> type) {
    TestCluster three = TestCluster.of(3, type);
    cluster.set(three);
    three.elect(1);
    three.settle();
    return three;
  }

  private static int proposalsOf(TestCluster three) {
    int before = three.node(1).group.proposals();
    three.submit("w", "w", "\"in\"");
    three.advance(10);
    assertThat(three.describe(1, "w").summary().status()).isEqualTo(RunStatus.COMPLETED);
    return three.node(1).group.proposals() - before;
  }

  @Test
  void anEffectOutcomeIsBatchedWithTheNextStep() {
    int none = proposalsOf(run(type((context, input) -> input)));
    assertThat(
            proposalsOf(
                run(
                    type(
                        (context, input) ->
                            context.sideEffect("e", String.class, effect -> "paid").call()))))
        .as("the run's end brings it along")
        .isEqualTo(none);
    int atMostOnce =
        proposalsOf(
            run(
                type(
                    (context, input) ->
                        context
                            .sideEffect("e", String.class, effect -> "paid")
                            .withDelivery(Delivery.AT_MOST_ONCE)
                            .call())));
    assertThat(atMostOnce).as("an intent, and an outcome that does not wait").isEqualTo(none + 2);
  }

  @Test
  void anOutcomeWithoutANextStepIsProposedAfterAShortDelay() {
    TestCluster three =
        run(
            type(
                (context, input) -> {
                  String paid = context.sideEffect("e", String.class, effect -> "paid").call();
                  while (!paid.isEmpty()) {
                    // Simulate a long computation that does not call the engine.
                    cluster.get().runtime.block();
                  }
                  return paid;
                }));
    three.submit("w", "w", "\"in\"");
    three.advance(10);
    assertThat(three.describe(2, "w").summary().checkpoints()).isEqualTo(1);
  }
}
