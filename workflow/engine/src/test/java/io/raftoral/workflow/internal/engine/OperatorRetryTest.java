package io.raftoral.workflow.internal.engine;

import static io.raftoral.workflow.internal.engine.RacingCluster.type;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.Effect;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.SideEffectFailedException;
import io.raftoral.workflow.internal.engine.RacingCluster.Rules;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What {@code retryStep} carries over from a step's earlier attempts. */
class OperatorRetryTest {
  private final OutageCluster cluster = new OutageCluster();

  @ParameterizedTest
  @CsvSource({"true, 23", "true, 25", "false, 23", "false, 25"})
  void aRunOfFormat10IsWarnedIfItsKeyGrowsOldBehindAPausedQueue(boolean waits, int hours) {
    cluster.run(
        RacingCluster.storedBy010(
            type((context, _) -> {
              Effect<String> charge = cluster.step(context, "charge").withLimit("bank");
              return (waits ? charge.thenWait() : charge).call();
            })));
    // The wait before the first request does not count.
    passHours(30);
    cluster.client.queues().put("bank", QueueLimits.NONE);
    cluster.racing.finish();
    cluster.client.queues().pause("bank");
    cluster.down.clear();
    cluster.client.retryStep("w", "charge");

    passHours(hours);
    cluster.client.queues().resume("bank");

    cluster.racing.assertResult("charge");
    assertThat(cluster.racing.warningKinds())
        .isEqualTo(hours > 24 ? List.of(RunWarning.OUTCOME_UNKNOWN) : List.of());
  }

  private void passHours(int hours) {
    cluster.racing.nodes.runtime.pass(Duration.ofHours(hours).toMillis());
    cluster.racing.finish();
  }

  @ParameterizedTest
  @CsvSource({
    "THREADS, BRANCH, 7",
    "EDITION_3, MAIN, 0",
    "EDITION_3, MAIN, 7",
    "EDITION_3, BRANCH, 7"
  })
  void aStepResumesFromItsOwnProgressAlsoInAStoredThreadsRun(
      Rules rules, CodePosition position, int page) {
    cluster.run(
        rules.type((context, _) -> {
          context
              .sideEffect(
                  "other",
                  String.class,
                  effect -> {
                    effect.progress().report(99);
                    return "";
                  })
              .call();
          return CodePosition.runAt(
              List.of(position),
              context,
              () ->
                  context
                      .sideEffect(
                          "charge",
                          String.class,
                          effect -> {
                            if (cluster.calls.isEmpty() && page > 0) {
                              effect.progress().report(page);
                            }
                            return cluster.book(effect)
                                + effect.progress().last(Integer.class).orElse(0);
                          })
                      .call());
        }));
    cluster.client.retryStep("w", "charge");
    cluster.racing.finish();
    cluster.down.clear();

    cluster.client.retryStep("w", "charge");

    cluster.racing.assertResult("charge" + page);
  }

  @Test
  void aSleepAfterATotalTimeoutIsNotABackoff() {
    cluster.run(
        type((context, _) -> {
          try {
            return cluster.step(context, "charge").withTotalTimeout(Duration.ofMillis(500)).call();
          } catch (SideEffectFailedException _) {
            context.sleep(Duration.ofDays(1));
            return "gave up";
          }
        }));

    assertThatThrownBy(() -> cluster.client.retryStep("w", "charge"))
        .hasMessageContaining("has no step charge that waits");
  }
}
