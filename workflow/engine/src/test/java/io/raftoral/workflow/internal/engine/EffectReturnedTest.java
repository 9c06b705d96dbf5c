package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.Effect;
import io.raftoral.workflow.LimitExceededException;
import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.RaftoralException;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.SideEffectFailedException;
import io.raftoral.workflow.Verified;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.base.OldRules;
import io.raftoral.workflow.internal.wire.Format;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** An effect whose body has returned is never retried, even if its result cannot be stored. */
class EffectReturnedTest {
  private static final RetryPolicy FIVE_ATTEMPTS =
      RetryPolicy.exponential(5, Duration.ofSeconds(1));

  /** Returned by an effect that takes too long. */
  private static final String LATE = "late";

  private final AtomicReference<TestCluster> currentCluster = new AtomicReference<>();

  /** Throws an exception when it is serialized. */
  record Receipt(String number) {
    @Override
    public String number() {
      throw new IllegalStateException("no number");
    }
  }

  /** Throws an {@link Error} when it is serialized. */
  record Broken(String number) {
    @Override
    public String number() {
      throw new AssertionError("no number");
    }
  }

  private <T> TestCluster runWithFailover(
      OldRules rules, T value, UnaryOperator<Effect<T>> options) {
    WorkflowType<String, String> type =
        WorkflowType.of(
            "t",
            1,
            String.class,
            String.class,
            (context, input) -> {
              @SuppressWarnings("unchecked")
              Class<T> outcome = (Class<T>) value.getClass();
              try {
                return options
                    .apply(
                        context
                            .<T>sideEffect(
                                "charge",
                                outcome,
                                call -> {
                                  currentCluster.get().world.call(call);
                                  return value;
                                })
                            .withTimeout(Duration.ofHours(1)))
                    .call()
                    .toString();
              } catch (RaftoralException failed) {
                return failed.getClass().getSimpleName()
                    + (String.valueOf(failed.getMessage()).contains("was carried out")
                        ? ", carried out"
                        : "");
              }
            });
    TestCluster cluster = TestCluster.of(3, type.withOldRules(rules));
    currentCluster.set(cluster);
    cluster.elect(1);
    cluster.settle();

    if (value.equals(LATE)) {
      cluster.world.block();
    }
    cluster.submit("t", "w", "\"\"");
    cluster.advance(1_500);
    // The next leader must not retry the effect either.
    cluster.crash(1);
    cluster.elect(2);
    cluster.advance(600_000);
    return cluster;
  }

  private static void assertExecutedOnceAndBlocked(TestCluster cluster) {
    assertThat(cluster.world.calls()).hasSize(1);
    for (int node = 2; node <= 3; node++) {
      assertThat(cluster.describe(node, "w").problem())
          .contains("what effect charge returned does not survive a JSON round trip");
    }
  }

  private static void assertExecutedOnce(TestCluster cluster, Class<?> thrown) {
    assertThat(cluster.world.calls()).hasSize(1);
    for (int node = 2; node <= 3; node++) {
      assertThat(cluster.describe(node, "w").result())
          .isEqualTo("\"" + thrown.getSimpleName() + ", carried out\"");
      assertThat(cluster.node(node).blocked).isEmpty();
    }
  }

  @Test
  void anOversizedResultIsNotRetried() {
    assertExecutedOnce(
        runWithFailover(
            OldRules.NONE, "x".repeat(2 << 20), effect -> effect.withRetry(FIVE_ATTEMPTS)),
        LimitExceededException.class);
  }

  @Test
  void anOversizedResultOfAStoredFormat1RunIsNotRetried() {
    assertExecutedOnce(
        runWithFailover(
            OldRules.THREADS.inFormat(Format.FIRST),
            "x".repeat(2 << 20),
            effect -> effect.withRetry(FIVE_ATTEMPTS)),
        LimitExceededException.class);
  }

  @Test
  void aNonSerializableResultBlocksTheRun() {
    for (Object value : List.of(new Receipt("7"), new Broken("7"))) {
      assertExecutedOnceAndBlocked(
          runWithFailover(OldRules.NONE, value, effect -> effect.withRetry(FIVE_ATTEMPTS)));
    }
  }

  @Test
  @Tag("long")
  void aNonSerializableResultIsThrownInAStoredEdition1Run() {
    assertExecutedOnce(
        runWithFailover(
            OldRules.EDITION_1, new Receipt("7"), effect -> effect.withRetry(FIVE_ATTEMPTS)),
        PayloadException.class);
    assertExecutedOnce(
        runWithFailover(
            OldRules.EDITION_1, new Broken("7"), effect -> effect.withRetry(FIVE_ATTEMPTS)),
        SideEffectFailedException.class);
  }

  @Test
  @Tag("long")
  void aSerializationFailureNeverCountsAsNotExecuted() {
    RetryPolicy retryAnyException = FIVE_ATTEMPTS.notExecutedOn(List.of(RuntimeException.class));
    assertExecutedOnceAndBlocked(
        runWithFailover(
            OldRules.NONE,
            new Receipt("7"),
            effect -> effect.withRetry(retryAnyException).withDelivery(Delivery.AT_MOST_ONCE)));
  }

  @Test
  void aVerifiedResultThatCannotBeStoredIsNotRetried() {
    RetryPolicy retryAnyException = FIVE_ATTEMPTS.notExecutedOn(List.of(RuntimeException.class));
    TestCluster cluster =
        runWithFailover(
            OldRules.NONE,
            LATE,
            effect ->
                effect
                    .withRetry(retryAnyException)
                    .withDelivery(Delivery.AT_MOST_ONCE)
                    .withTimeout(Duration.ofSeconds(1))
                    .withVerify(call -> Verified.happened("x".repeat(2 << 20))));
    assertExecutedOnce(cluster, LimitExceededException.class);
  }
}
