package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.Workflow;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class TestEffectTest {
  private final Map<String, Integer> charges = new TreeMap<>();
  private final Payments payments = new Payments();

  private final class Payments {
    void charge(int cents) {
      charges.putIfAbsent(Workflow.operationKey(), cents);
    }
  }

  @Test
  void aRetryHasTheSameOperationKeyAndAnotherEffectDoesNot() {
    TestEffect effect = TestEffect.of("order-42");
    effect.run(() -> payments.charge(100));
    effect.nextAttempt().run(() -> payments.charge(100));
    assertThat(charges).containsOnlyKeys(effect.context().operationKey());

    TestEffect.of("order-42").run(() -> payments.charge(100));
    assertThat(charges).hasSize(2);
  }

  @Test
  void aRepeatedCallKeepsTheIdempotencyKeyAndTheProgress() {
    TestEffect effect = TestEffect.of("w");
    String key = effect.call(Workflow::idempotencyKey);
    effect.run(() -> Workflow.progress().report(7));

    assertThat(effect.call(Workflow::idempotencyKey)).isEqualTo(key);
    assertThat(effect.call(() -> Workflow.progress().last(Long.class))).contains(7L);
  }

  @Test
  void aRetryHasANewIdempotencyKeyAndKeepsProgressAndCounters() {
    TestEffect first = TestEffect.of("w");
    first.run(() -> Workflow.progress().report(7));
    first.run(() -> Workflow.effect().counts().add("pages", 2));
    TestEffect retry = first.nextAttempt();
    retry.run(() -> Workflow.effect().counts().add("pages", 3));

    assertThat(retry.call(Workflow::attempt)).isEqualTo(2);
    assertThat(retry.call(Workflow::idempotencyKey)).isNotEqualTo(first.context().idempotencyKey());
    assertThat(retry.context().progress().last(Long.class)).contains(7L);
    assertThat(retry.context().counts().sums()).containsEntry("pages", 5L);
  }

  @Test
  void theBodySeesItsRunButCannotStartOperations() {
    TestEffect effect = TestEffect.of("w", Map.of("tenant", "acme"));

    assertThat(effect.call(() -> Workflow.id() + Workflow.headers())).isEqualTo("w{tenant=acme}");
    assertThatThrownBy(() -> effect.run(() -> Workflow.sleep(Duration.ZERO)))
        .hasMessageContaining("sleep cannot be called inside a side effect");
  }

  @Test
  void exceptionsPropagateAndEndTheScope() {
    IOException failure = new IOException("down");

    assertThatThrownBy(() ->
            TestEffect.of("w")
                .run(() -> {
                  throw failure;
                }))
        .isSameAs(failure);
    assertThat(Workflow.isEffect()).isFalse();
  }
}
