package io.raftoral.simulation.junit;

import static java.time.Duration.ofHours;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.Effect;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.RunActivity;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.WorkflowType;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A restart warns if a waiting step may have begun before a failover, and only then. */
class UnrecordedAttemptTest {
  private static final TaskType<String, String> CHARGE =
      TaskType.of("charge", String.class, String.class)
          .withTimeout(Duration.ofDays(1))
          .withRetry(RetryPolicy.NONE);

  private static final WorkflowType<String, String> PAYMENT =
      WorkflowType.<String, String>of(
          "payment",
          1,
          String.class,
          String.class,
          (context, variant) -> {
            Effect<String> charge =
                context
                    .sideEffect(
                        "charge",
                        String.class,
                        _ -> SimulatedCall.taking(ofSeconds(5)).call(() -> "paid"))
                    .withTimeout(ofSeconds(10))
                    .withLimit("bank");
            return switch (variant) {
              case "task" -> context.task(CHARGE, "").call();
              case "at most once" -> charge.withDelivery(Delivery.AT_MOST_ONCE).call();
              case "branches" ->
                  context.all(Collections.<Callable<String>>nCopies(8, charge::call)).getFirst();
              case "read" -> charge.readOnly().call();
              default -> charge.call();
            };
          });

  @ParameterizedTest
  @CsvSource({
    "permit, true, true",
    "at most once, true, true",
    "task, true, true",
    "branches, true, true",
    "read, true, false",
    "permit, false, false",
    "at most once, false, false",
    "task, false, false"
  })
  void aRestartWarnsOfAnAttemptThatMayHaveBegun(String variant, boolean crashes, boolean warns) {
    try (VirtualCluster cluster =
        VirtualCluster.of(3).register(PAYMENT).queue("bank", QueueLimits.atMost(1)).open()) {
      RaftoralClient client = cluster.client();
      if (!crashes) {
        client.queues().pause("bank");
      }
      var run = cluster.start(PAYMENT, "p", variant);
      cluster.advance(ofSeconds(1));
      if (crashes) {
        client.queues().pause("bank");
        cluster.killOwner("p");
      }
      // Neither falling asleep nor waking up may change the answer.
      cluster.advance(ofHours(1));
      run.signal("wake", "");
      cluster.advance(ofMinutes(10));

      assertThat(client.restartPlan("p", 0).positionRequired()).isEqualTo(warns);
      String beforehand = client.restartPlan("p", 0).warning();
      client.restart("p", client.restartPlan("p", 0).position());
      List<RunWarning> warnings = client.warnings("p", cluster.describe("p").summary().run());
      if (warns) {
        assertThat(beforehand).contains("step charge", "new operation key");
        assertThat(warnings).extracting(RunWarning::kind).containsExactly(RunWarning.OPERATION_KEY);
        assertThat(warnings.getFirst().message()).contains("step charge");
      } else {
        assertThat(beforehand).isEmpty();
        assertThat(warnings).isEmpty();
      }
    }
  }

  @Test
  void anUnrecordedAttemptFollowsTheActivitiesOfAllBranches() {
    try (VirtualCluster cluster =
        VirtualCluster.of(3).register(PAYMENT).queue("bank", QueueLimits.atMost(1)).open()) {
      cluster.start(PAYMENT, "p", "branches");
      cluster.advance(ofSeconds(1));
      cluster.client().queues().pause("bank");
      cluster.killOwner("p");
      cluster.advance(ofHours(1));

      List<String> kinds =
          cluster.describe("p").activities().stream().map(RunActivity::kind).toList();
      assertThat(kinds.subList(1, 9)).containsOnly("queue");
      assertThat(kinds).hasSize(10).startsWith("branches").endsWith("unrecorded");
    }
  }
}
