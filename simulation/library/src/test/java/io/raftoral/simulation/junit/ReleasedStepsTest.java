package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.SideEffectFailedException;
import io.raftoral.workflow.Verified;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.base.OldRules;
import java.io.IOException;
import java.net.ConnectException;
import java.net.http.HttpTimeoutException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.core.JsonParser;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.annotation.JsonDeserialize;

/** Correct programs that resemble a corrected wrong result. They also pass on release 0.7.0. */
class ReleasedStepsTest {
  private final List<String> calls = new ArrayList<>();

  private static String run(WorkflowCode<String, String> code) {
    var type =
        WorkflowType.of("order", 1, String.class, String.class, code)
            .withOldRules(OldRules.EDITION_2);
    try (VirtualCluster cluster = VirtualCluster.of(1).register(type).open()) {
      return cluster.start(type, "order", "").result();
    }
  }

  private String charge(Exception failure, Verified<String> verified) {
    return run(
        (context, _) -> {
          try {
            return context
                .<String>sideEffect(
                    "charge",
                    String.class,
                    _ -> {
                      throw failure;
                    })
                .withDelivery(Delivery.AT_MOST_ONCE)
                .withVerify(_ -> verified)
                .call();
          } catch (SideEffectFailedException failed) {
            return failed.failureMessage();
          }
        });
  }

  @Test
  void aClientsTimeoutIsStillThrownIfTheVerifierFindsNoResult() {
    assertThat(charge(new HttpTimeoutException("slow"), Verified.unknown())).isEqualTo("slow");
    assertThat(charge(new HttpTimeoutException("slow"), Verified.ruledOut())).isEqualTo("slow");
  }

  @Test
  void aResponseOrARefusedConnectionIsNotVerified() {
    assertThat(charge(new IOException("402"), Verified.happened("old"))).isEqualTo("402");
    assertThat(charge(new ConnectException("down"), Verified.happened("old"))).isEqualTo("down");
  }

  @Test
  void aLosingSagaThatEndsWithAShieldedStepIsNotCompensated() {
    String winner =
        run(
            (context, _) -> {
              Callable<String> booking =
                  () ->
                      context.saga(
                          saga -> {
                            saga.compensateWith(() -> call(context, "undo", 0));
                            return context.shielded(() -> call(context, "confirm", 2));
                          });
              return context.race(List.of(booking, () -> call(context, "quick", 1)));
            });

    assertThat(winner).isEqualTo("quick");
    assertThat(calls).containsExactly("quick", "confirm");
  }

  @ParameterizedTest
  @CsvSource({"false, false", "false, true", "true, false"})
  void theLoserOfARaceNeedsAttentionOnlyInASaga(boolean inSaga, boolean betweenAttempts) {
    WorkflowCode<String, String> code =
        (context, _) -> {
          List<Callable<String>> reads =
              List.of(
                  () -> betweenAttempts ? timeOut(context) : call(context, "slow", 5),
                  () -> call(context, "quick", 1));
          return inSaga ? context.saga(_ -> context.race(reads)) : context.race(reads);
        };
    var type =
        WorkflowType.of("quote", 1, String.class, String.class, code)
            .withOldRules(OldRules.EDITION_2);
    try (VirtualCluster cluster = VirtualCluster.of(1).register(type).open()) {
      assertThat(cluster.start(type, "quote", "").result()).isEqualTo("quick");
      long run = cluster.client().describe("quote").summary().run();
      assertThat(cluster.client().warnings("quote", run))
          .filteredOn(warning -> warning.kind().equals(RunWarning.OUTCOME_UNKNOWN))
          .hasSize(inSaga ? 1 : 0);
    }
  }

  private static String timeOut(WorkflowContext context) {
    return context
        .<String>sideEffect(
            "slow",
            String.class,
            _ -> {
              throw new HttpTimeoutException("slow");
            })
        .withRetry(RetryPolicy.exponential(3, Duration.ofSeconds(10)))
        .call();
  }

  private String call(WorkflowContext context, String name, int seconds) {
    return context
        .sideEffect(
            name,
            String.class,
            _ -> {
              SimulatedCall.taking(Duration.ofSeconds(seconds)).run(() -> calls.add(name));
              return name;
            })
        .call();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3_600})
  void anItemOfAFinishedOrOpenBatchIsRetriedWithItsKey(int otherSeconds) {
    var item =
        WorkflowType.of(
                "item",
                1,
                Integer.class,
                String.class,
                (context, seconds) -> {
                  context.sleep(Duration.ofSeconds(seconds));
                  return seconds > 0
                      ? ""
                      : context
                          .sideEffect(
                              "charge",
                              String.class,
                              effect -> {
                                calls.add(effect.operationKey());
                                if (calls.size() == 1) {
                                  throw new IOException("no reply");
                                }
                                return "paid";
                              })
                          .call();
                })
            .withOldRules(OldRules.EDITION_2);
    var batch =
        WorkflowType.of(
                "batch",
                1,
                String.class,
                String.class,
                (context, _) ->
                    context
                        .all(
                            List.of(0, otherSeconds),
                            seconds -> {
                              try {
                                return context
                                    .startChild(item, "item-" + seconds, seconds)
                                    .result();
                              } catch (RuntimeException _) {
                                return "failed";
                              }
                            })
                        .toString())
            .withOldRules(OldRules.EDITION_2);
    try (VirtualCluster cluster = VirtualCluster.of(1).register(item, batch).open()) {
      var _ = cluster.start(batch, "batch", "");
      cluster.advance(Duration.ofMinutes(1));
      cluster.client().retryStep("item-0", "");
      cluster.advance(Duration.ofMinutes(1));
      assertThat(cluster.describe("item-0").summary().status()).isEqualTo(RunStatus.COMPLETED);
      assertThat(calls).hasSize(2).containsOnly(calls.getFirst());
    }
  }

  sealed interface Event {}

  record Seen(@JsonDeserialize(using = WholeSeconds.class) long at) implements Event {}

  static final class WholeSeconds extends ValueDeserializer<Long> {
    @Override
    public Long deserialize(JsonParser parser, DeserializationContext context) {
      return parser.getLongValue();
    }
  }

  @Test
  void anApplicationsDeserializerMayStillDropAFraction() {
    var type =
        WorkflowType.of("event", 1, Event.class, String.class, (_, event) -> event.toString())
            .withOldRules(OldRules.EDITION_2);
    try (VirtualCluster cluster = VirtualCluster.of(1).register(type).open()) {
      cluster.client().start("event", "e", "{\"at\":19.99,\"@type\":\"Seen\"}");
      cluster.advance(Duration.ofSeconds(1));
      assertThat(cluster.describe("e").result()).isEqualTo("\"Seen[at=19]\"");
    }
  }
}
