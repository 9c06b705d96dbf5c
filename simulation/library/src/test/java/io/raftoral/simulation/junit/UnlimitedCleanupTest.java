package io.raftoral.simulation.junit;

import static java.time.Duration.ofHours;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.Owners;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A run's timeout is a cancellation, and no clock cuts off what follows a cancellation. */
class UnlimitedCleanupTest {
  private final List<String> steps = new ArrayList<>();

  /** Takes three hours to stop, and ships meanwhile. */
  private final WorkflowType<String, String> shipment =
      type(
          "shipment",
          (context, _) -> {
            var _ = context.shielded(() -> stepAfter(context, ofHours(3), "ship"));
            return stepAfter(context, ofHours(1), "notify");
          });

  @SuppressWarnings("NullAway.Init")
  private VirtualCluster cluster;

  @AfterEach
  void closeCluster() {
    cluster.close();
  }

  private static WorkflowType<String, String> type(String name, WorkflowCode<String, String> code) {
    return WorkflowType.of(name, 1, String.class, String.class, code);
  }

  private String step(WorkflowContext context, String name) {
    return context
        .sideEffect(
            name,
            String.class,
            _ -> {
              steps.add(name);
              return name;
            })
        .withTimeout(ofSeconds(10))
        .call();
  }

  private String stepAfter(WorkflowContext context, Duration delay, String name) {
    context.sleep(delay);
    return step(context, name);
  }

  private void start(Owners owners, Duration timeout, WorkflowCode<String, String> code) {
    WorkflowType<String, String> order = type("order", code);
    cluster = VirtualCluster.of(3).owners(owners).register(order, shipment).open();
    var _ = cluster.client().with(StartOptions.DEFAULT.withTimeout(timeout)).start(order, "w", "");
  }

  private RunStatus status() {
    return cluster.describe("w").summary().status();
  }

  private List<String> warnings() {
    return cluster.client().warnings("w", cluster.describe("w").summary().run()).stream()
        .map(RunWarning::kind)
        .toList();
  }

  @ParameterizedTest
  @ValueSource(strings = {"LEADER", "EVERY_NODE"})
  void aTimeoutBetweenADebitAndItsCreditLetsBothHappen(Owners owners) {
    start(
        owners,
        ofMinutes(1),
        (context, _) -> {
          var _ =
              context.shielded(() -> {
                var _ = step(context, "debit");
                return stepAfter(context, ofHours(3), "credit");
              });
          return step(context, "confirm");
        });

    cluster.advance(ofMinutes(50));
    assertThat(warnings()).isEmpty();
    cluster.restart(cluster.killOwner("w"));
    cluster.advance(ofMinutes(15));
    assertThat(warnings()).containsExactly(RunWarning.CLEANUP_OVERDUE);
    cluster.advance(ofHours(2));

    assertThat(steps).containsExactly("debit", "credit");
    assertThat(status()).isEqualTo(RunStatus.TIMED_OUT);
    assertThat(warnings()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"LEADER", "EVERY_NODE"})
  void aTimeoutOutsideASagaRunsTheCleanup(Owners owners) {
    start(
        owners,
        ofMinutes(1),
        (context, _) -> {
          try {
            return context.receive("never", String.class);
          } finally {
            var _ = context.shielded(() -> step(context, "release"));
          }
        });
    cluster.advance(ofMinutes(2));

    assertThat(steps).containsExactly("release");
    assertThat(status()).isEqualTo(RunStatus.TIMED_OUT);
  }

  @ParameterizedTest
  @CsvSource({
    "awaits, LEADER, TIMED_OUT",
    "awaits, EVERY_NODE, TIMED_OUT",
    "sleeps, EVERY_NODE, TIMED_OUT",
    "fails, LEADER, FAILED",
    "races, EVERY_NODE, FAILED"
  })
  void aSagaWaitsForAChildThatTakesHoursToStop(String parent, Owners owners, RunStatus status) {
    start(
        owners,
        status == RunStatus.TIMED_OUT ? ofMinutes(1) : ofHours(24),
        (context, _) ->
            context.saga(saga -> {
              saga.compensateWith(() -> step(context, "refund"));
              Callable<String> ship = () -> context.startChild(shipment, "c", "").result();
              Callable<String> timer =
                  () -> {
                    context.sleep(ofMinutes(parent.equals("sleeps") ? 600 : 1));
                    return "late";
                  };
              switch (parent) {
                case "awaits" -> ship.call();
                case "races" -> context.race(List.of(ship, timer));
                default -> {
                  var _ = context.startChild(shipment, "c", "");
                  timer.call();
                }
              }
              throw new IllegalStateException("not shipped");
            }));

    cluster.advance(ofHours(2));
    cluster.restart(cluster.killOwner("w"));
    assertThat(steps).isEmpty();
    cluster.advance(ofHours(2));

    assertThat(steps).containsExactly("ship", "refund");
    assertThat(status()).isEqualTo(status);
  }
}
