package io.raftoral.simulation.junit;

import static io.raftoral.simulation.junit.KeyedService.Fault.LOST_REPLY;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.Effect;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.RetryLaterException;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A step in doubt is not repeated under a key that its service may have forgotten. */
class ExpiredKeyTest {
  private final KeyedService service = new KeyedService();

  private VirtualCluster start(Function<WorkflowContext, Effect<String>> step) {
    var type =
        WorkflowType.<String, String>of(
            "w", 1, String.class, String.class, (context, _) -> step.apply(context).call());
    VirtualCluster cluster = VirtualCluster.of(1).register(type).open();
    service.clock = cluster::now;
    cluster.start(type, "w", "");
    return cluster;
  }

  private static RunStatus statusAfter(VirtualCluster cluster, Duration time) {
    cluster.advance(time);
    return cluster.describe("w").summary().status();
  }

  @ParameterizedTest
  @CsvSource({
    "outage, 23",
    "outage, 25",
    "outage during the attempt, 23",
    "outage during the attempt, 25",
    "pause, 23",
    "pause, 25",
    "operator, 23",
    "operator, 25",
    "failed run, 23",
    "failed run, 25"
  })
  @Tag("long")
  void aStepWaitsForAConfirmationOnceItsRequestIsADayOld(String delay, int hours) {
    service.inject("charge", LOST_REPLY);
    boolean isOperators = delay.equals("operator") || delay.equals("failed run");
    try (VirtualCluster cluster =
        start(context -> {
          Effect<String> charge = service.step(context, "charge");
          Effect<String> once = charge.withRetry(RetryPolicy.NONE);
          return !isOperators ? charge : delay.equals("operator") ? once.thenWait() : once;
        })) {
      cluster.advance(ofMillis(delay.endsWith("attempt") ? 500 : 1_500));
      if (delay.startsWith("outage")) {
        new ClusterStepper(cluster).blackOut(ofHours(hours));
      } else if (delay.equals("pause")) {
        cluster.client().pauseType("w");
        cluster.advance(ofHours(hours));
        cluster.client().resumeType("w");
      } else {
        cluster.advance(ofHours(hours));
      }

      if (hours > 24) {
        assertThat(statusAfter(cluster, ofMinutes(5))).isNotEqualTo(RunStatus.COMPLETED);
        assertThatThrownBy(() -> cluster.client().retryStep("w", "charge"))
            .hasMessageContaining("may take effect twice");
        assertThat(service.requests).isEqualTo(1);
        cluster.client().retryStep("w", "charge", "again", true);
      } else if (isOperators) {
        cluster.client().retryStep("w", "charge");
      }

      assertThat(statusAfter(cluster, ofMinutes(5))).isEqualTo(RunStatus.COMPLETED);
      assertThat(service.requests).isEqualTo(2);
      assertThat(cluster.client().warnings("w", cluster.describe("w").summary().run())).isEmpty();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"queue", "long timeout"})
  void anAttemptThatALostOwnerBeganIsHeldWhateverItsOptions(String option) {
    try (VirtualCluster cluster =
        start(context -> {
          Effect<String> charge = service.step(context, "charge");
          return option.equals("queue") ? charge.withLimit("bank") : charge.withTimeout(ofHours(1));
        })) {
      cluster.client().queues().put("bank", QueueLimits.NONE);
      cluster.advance(ofMillis(500));
      new ClusterStepper(cluster).blackOut(Duration.ofDays(2));

      assertThat(statusAfter(cluster, ofHours(1))).isEqualTo(RunStatus.RUNNING);
      assertThat(service.ledger).containsExactly("charge");
    }
  }

  @ParameterizedTest
  @CsvSource({"23, 1, COMPLETED", "25, 1, RUNNING", "25, 24, COMPLETED"})
  void aTaskIsHeldAfterADayUnlessItsTimeoutAllowsOne(
      int hours, int timeoutHours, RunStatus status) {
    TaskType<String, String> task =
        TaskType.of("charge", String.class, String.class).withTimeout(ofHours(timeoutHours));
    AtomicInteger requests = new AtomicInteger();
    try (VirtualCluster cluster = start(context -> context.task(task, ""))) {
      var _ =
          cluster
              .client()
              .worker()
              .handle(
                  task,
                  (_, _) -> {
                    if (requests.incrementAndGet() == 1) {
                      throw new IOException("reset");
                    }
                    return "charged";
                  })
              .start();
      cluster.advance(ofMillis(200));
      assertThat(requests).hasValue(1);
      cluster.client().pauseType("w");
      cluster.advance(ofHours(hours));
      cluster.client().resumeType("w");

      assertThat(statusAfter(cluster, ofMinutes(5))).isEqualTo(status);
      assertThat(requests).hasValue(status == RunStatus.COMPLETED ? 2 : 1);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"polling", "no key", "long policy", "read only"})
  void exemptStepsContinueAfterADay(String kind) {
    try (VirtualCluster cluster =
        start(context -> {
          Effect<String> step =
              context
                  .sideEffect(
                      "charge",
                      String.class,
                      effect -> {
                        String key = kind.equals("no key") ? "" : effect.idempotencyKey();
                        if (effect.attempt() == 1) {
                          IOException lost = new IOException("reset");
                          throw kind.equals("polling")
                              ? new RetryLaterException(ofMinutes(1), lost)
                              : lost;
                        }
                        return key;
                      })
                  .withTimeout(KeyedService.TIMEOUT);
          return switch (kind) {
            case "long policy" -> step.withRetry(RetryPolicy.exponential(30, ofHours(2)));
            case "read only" -> step.readOnly();
            default -> step;
          };
        })) {
      cluster.advance(ofMillis(500));
      new ClusterStepper(cluster).blackOut(ofHours(25));

      assertThat(statusAfter(cluster, ofMinutes(5))).isEqualTo(RunStatus.COMPLETED);
    }
  }
}
