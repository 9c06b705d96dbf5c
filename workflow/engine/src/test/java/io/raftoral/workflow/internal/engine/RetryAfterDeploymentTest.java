package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.base.OldRules;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A marker is deployed before a failed charge, which is then retried. */
class RetryAfterDeploymentTest {
  private final OutageCluster cluster = new OutageCluster();

  private String call(WorkflowContext context, String name) {
    return cluster.step(context, name).call();
  }

  private WorkflowType<?, ?> type(CodePosition position, Function<WorkflowContext, String> code) {
    return RacingCluster.type(
        (context, _) -> CodePosition.runAt(List.of(position), context, () -> code.apply(context)));
  }

  private void retryWith(
      OldRules rules, CodePosition position, Function<WorkflowContext, String> changed) {
    cluster.run(type(position, context -> call(context, "charge")).withOldRules(rules));
    var next =
        type(
            position,
            context ->
                context.changed("change") ? changed.apply(context) : call(context, "charge"));
    cluster.racing.deployed.deploy(next);
    cluster.down.remove("charge");
    cluster.client.retryStep("w", "");
    cluster.racing.deployed.deploy(next);
  }

  @ParameterizedTest
  @EnumSource(names = {"MAIN", "BOUNDED_ITEM", "SAGA", "SHIELDED"})
  void theChargeKeepsItsKeyAfterInsertedSteps(CodePosition position) {
    assertKeyIsKept(OldRules.NONE, position);
  }

  @ParameterizedTest
  @EnumSource(names = {"MAIN", "BRANCH"})
  void theChargeOfAStoredThreadsRunKeepsItsKey(CodePosition position) {
    assertKeyIsKept(OldRules.THREADS, position);
  }

  @Test
  void theChargeOfAStoredEdition2RunKeepsItsKey() {
    assertKeyIsKept(OldRules.EDITION_2, CodePosition.MAIN);
  }

  private void assertKeyIsKept(OldRules rules, CodePosition position) {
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

  @Test
  void aChargeThatIsReplacedIsReported() {
    retryWith(OldRules.NONE, CodePosition.BOUNDED_ITEM, context -> call(context, "debit"));

    cluster.assertBooked("charge", "debit");
    assertKeyIsReported();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aChargeThatMayHaveBeenRefundedGetsANewKey(boolean inSaga) {
    retryWith(
        OldRules.NONE,
        CodePosition.MAIN,
        context -> {
          try {
            return !inSaga
                ? RacingCluster.call(context, new ArrayList<>(), "fail")
                : context.<String, RuntimeException>saga(saga -> {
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
