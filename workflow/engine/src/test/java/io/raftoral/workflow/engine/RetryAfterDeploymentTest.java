package io.raftoral.workflow.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.engine.RacingCluster.Rules;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A marker is deployed before a failed charge, which is then retried. */
class RetryAfterDeploymentTest {
  private final OutageCluster cluster = new OutageCluster();

  private String call(WorkflowContext context, String name) {
    return cluster.step(context, name).call();
  }

  private WorkflowType<?, ?> type(
      Rules rules, CodePosition position, Function<WorkflowContext, String> code) {
    return rules.type(
        (context, _) -> CodePosition.runAt(List.of(position), context, () -> code.apply(context)));
  }

  private void retryWith(
      Rules rules, CodePosition position, Function<WorkflowContext, String> changed) {
    cluster.run(type(rules, position, context -> call(context, "charge")));
    var next =
        type(
            rules,
            position,
            context ->
                context.changed("change") ? changed.apply(context) : call(context, "charge"));
    cluster.racing.deployed.deploy(next);
    cluster.down.remove("charge");
    cluster.client.retryStep("w", "");
    cluster.racing.deployed.deploy(next);
  }

  @ParameterizedTest
  @CsvSource({
    "THREADS, MAIN",
    "THREADS, BRANCH",
    "EDITION_1, MAIN",
    "EDITION_2, MAIN",
    "EDITION_2, BOUNDED_ITEM",
    "EDITION_2, SAGA",
    "EDITION_2, SHIELDED"
  })
  void theChargeKeepsItsKeyAfterInsertedSteps(Rules rules, CodePosition position) {
    retryWith(
        rules,
        position,
        context -> {
          call(context, "check");
          context.sleep(Duration.ofSeconds(7));
          return call(context, "log")
              + call(context, "charge")
              + call(context, "ship")
              + call(context, "charge");
        });

    cluster.assertBooked("charge", "check", "log", "ship", "charge");
    assertThat(cluster.warnings()).isEmpty();
  }

  @ParameterizedTest
  @EnumSource
  void aChargeThatIsReplacedIsReported(Rules rules) {
    retryWith(rules, CodePosition.BOUNDED_ITEM, context -> call(context, "debit"));

    cluster.assertBooked("charge", "debit");
    assertKeyIsReported();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aChargeThatMayHaveBeenRefundedGetsANewKey(boolean inSaga) {
    retryWith(
        Rules.EDITION_2,
        CodePosition.MAIN,
        context -> {
          try {
            return !inSaga
                ? RacingCluster.call(context, new ArrayList<>(), "fail")
                : context.<String, RuntimeException>saga(
                    saga -> {
                      saga.compensateWith(() -> call(context, "refund"));
                      throw new IllegalStateException("suspicious");
                    });
          } catch (RuntimeException _) {
            return (inSaga ? "" : call(context, "refund")) + call(context, "charge");
          }
        });

    cluster.assertBooked("charge", "refund", "charge");
    assertKeyIsReported();
  }

  private void assertKeyIsReported() {
    assertThat(cluster.warnings())
        .singleElement()
        .asString()
        .contains(cluster.calls.getFirst().operationKey());
  }
}
