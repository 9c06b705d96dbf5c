package io.raftoral.simulation.junit;

import static java.time.Duration.ofHours;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.simulation.workflow.SimRuntime;
import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.base.OldRules;
import io.raftoral.workflow.internal.wire.Format;
import java.io.IOException;
import java.net.ConnectException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Tasks and jobs have the keys, limits, retries and cancellation of any other step. */
class TaskDefaultsTest {
  private static final TaskType<String, String> UNLIMITED =
      TaskType.of("charge", String.class, String.class);
  private static final TaskType<String, String> CHARGE = UNLIMITED.withTimeout(ofMinutes(1));

  private final List<String> keys = new ArrayList<>();
  private final List<String> attemptKeys = new ArrayList<>();
  private IOException failure = new SocketTimeoutException("the reply was lost");
  private int failures;
  private Duration callTime = Duration.ZERO;

  @SuppressWarnings("NullAway.Init")
  private VirtualCluster cluster;

  enum Kind {
    TASK,
    JOB,
    JOB_ON_WORKER
  }

  @AfterEach
  void closeCluster() {
    cluster.close();
  }

  private String charge(String order, EffectContext effect)
      throws IOException, InterruptedException {
    keys.add(effect.idempotencyKey());
    attemptKeys.add(effect.attemptKey());
    Objects.requireNonNull(SimRuntime.ofEffect()).sleep(callTime.toNanos());
    if (failures-- > 0) {
      throw failure;
    }
    return "paid " + order;
  }

  private static WorkflowType<String, String> type(WorkflowCode<String, String> code) {
    return WorkflowType.of("order", 1, String.class, String.class, code);
  }

  private WorkflowType<String, String> type(Kind kind) {
    return switch (kind) {
      case TASK -> type((context, order) -> context.task(CHARGE, order).call());
      case JOB -> CHARGE.asJob(this::charge);
      case JOB_ON_WORKER -> CHARGE.asJob();
    };
  }

  private SimulatedRun<String> start(WorkflowType<String, String> type, Owners owners) {
    cluster =
        VirtualCluster.of(3)
            .owners(owners)
            .register(type)
            .worker(worker -> worker.handle(CHARGE, this::charge))
            .open();
    return cluster.start(type, "w", "a");
  }

  private static WorkflowType<String, String> storedBy010(WorkflowType<String, String> type) {
    return type.withOldRules(OldRules.NONE.inFormat(Format.TENTH));
  }

  @ParameterizedTest
  @CsvSource({
    "TASK, LEADER, false",
    "TASK, EVERY_NODE, false",
    "TASK, EVERY_NODE, true",
    "JOB, LEADER, false",
    "JOB, EVERY_NODE, true",
    "JOB_ON_WORKER, EVERY_NODE, false"
  })
  void lostRepliesAreRetriedUnderOneKeyThroughAFailover(
      Kind kind, Owners owners, boolean isStoredRun) {
    failures = 4;
    var run = start(isStoredRun ? storedBy010(type(kind)) : type(kind), owners);
    cluster.advance(ofSeconds(2));
    cluster.killOwner("w");

    assertThat(run.result()).isEqualTo("paid a");
    assertThat(keys).hasSize(5).containsOnly(attemptKeys.getFirst());
    assertThat(attemptKeys).doesNotHaveDuplicates();
  }

  @Test
  void theAttemptsOfAnAtMostOnceTaskKeepTheirOwnKeys() {
    failures = 1;
    failure = new ConnectException();
    var run =
        start(
            type((context, order) ->
                context
                    .task(CHARGE.withRetry(RetryPolicy.exponential(2, ofSeconds(1))), order)
                    .withDelivery(Delivery.AT_MOST_ONCE)
                    .notExecutedOn(List.of(ConnectException.class))
                    .call()),
            Owners.LEADER);

    assertThat(run.result()).isEqualTo("paid a");
    assertThat(keys).hasSize(2).doesNotHaveDuplicates().isEqualTo(attemptKeys);
  }

  @ParameterizedTest
  @EnumSource
  void afterThirtyAttemptsItWaitsForAnOperator(Kind kind) {
    failures = 30;
    var run = start(type(kind), Owners.LEADER);
    cluster.advance(ofHours(5));

    assertThat(keys).hasSize(30);
    cluster.client().retryStep("w", "charge");
    assertThat(run.result()).isEqualTo("paid a");
  }

  @ParameterizedTest
  @EnumSource
  void aCancellationLetsTheAttemptFinish(Kind kind) {
    callTime = ofSeconds(30);
    var run = start(type(kind), Owners.EVERY_NODE);
    var _ = cluster.session().runFor(ofSeconds(5), () -> false);
    cluster.client().cancel("w", "changed my mind");

    assertThat(run.result()).isEqualTo("paid a");
  }

  @Test
  void aStoredRunNeedsNoTimeLimitForItsTask() {
    var type = type((context, order) -> context.task(UNLIMITED, order).call());

    assertThat(start(storedBy010(type), Owners.LEADER).result()).isEqualTo("paid a");
  }
}
