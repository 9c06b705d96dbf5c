package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.OutcomeUnknownException;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowFailedException;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.wire.Request;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("quick")
class SimulatedClusterTest {
  /** The idempotency keys of the charges that the external service has received. */
  private final List<String> charges = new ArrayList<>();

  private final WorkflowType<String, String> reminder =
      WorkflowType.of(
          "reminder",
          1,
          String.class,
          String.class,
          (context, text) -> {
            context.sleep(Duration.ofDays(30));
            return "remember: " + text;
          });

  private final WorkflowType<Integer, Integer> charging =
      WorkflowType.of(
          "charging",
          1,
          Integer.class,
          Integer.class,
          (context, amount) -> {
            var paid = context.replicated("paid", Integer.class, 0);
            for (int part = 0; part < 3; part++) {
              context
                  .sideEffect(
                      "charge",
                      Void.class,
                      effect -> {
                        charges.add(effect.idempotencyKey());
                        return null;
                      })
                  .withTimeout(Duration.ofHours(1))
                  .call();
              paid.set(paid.get() + amount);
              context.sleep(Duration.ofHours(1));
            }
            return paid.get();
          });

  private final WorkflowType<String, String> failsOnUnknownOutcome =
      WorkflowType.of(
          "careless",
          1,
          String.class,
          String.class,
          (context, text) ->
              context
                  .<String>sideEffect("post", String.class, effect -> "posted " + text)
                  .withTimeout(Duration.ofHours(1))
                  .withDelivery(Delivery.AT_MOST_ONCE)
                  .call());

  private final WorkflowType<String, String> handlesUnknownOutcome =
      WorkflowType.of(
          "careful",
          1,
          String.class,
          String.class,
          (context, text) -> {
            try {
              context
                  .<String>sideEffect("post", String.class, effect -> "posted " + text)
                  .withTimeout(Duration.ofHours(1))
                  .withDelivery(Delivery.AT_MOST_ONCE)
                  .call();
            } catch (OutcomeUnknownException unknown) {
              // The workflow continues whether or not the post was made.
            }
            return "done";
          });

  private final WorkflowType<String, String> failing =
      WorkflowType.of(
          "failing",
          1,
          String.class,
          String.class,
          (context, text) -> {
            throw new IllegalArgumentException("never " + text);
          });

  private final WorkflowType<String, String> flaky =
      WorkflowType.of(
          "flaky",
          1,
          String.class,
          String.class,
          (context, text) ->
              context
                  .<String>sideEffect(
                      "call",
                      String.class,
                      effect -> {
                        if (effect.attempt() < 4) {
                          throw new IllegalStateException("not yet");
                        }
                        return "at attempt " + effect.attempt();
                      })
                  .withTimeout(Duration.ofHours(1))
                  .withRetry(RetryPolicy.exponential(5, Duration.ofSeconds(20)))
                  .call());

  /**
   * Calls a service that sends a callback, and repeats the call until the callback must have
   * arrived.
   */
  private void call(WorkflowContext context, String workflowId, String request) {
    context
        .<@Nullable Void>sideEffect(
            "call",
            Void.class,
            effect -> {
              int active = cluster.session().control().active();
              if (active != 0) {
                byte[] json = ('"' + request + '"').getBytes(StandardCharsets.UTF_8);
                var _ =
                    cluster
                        .engine(active)
                        .requests()
                        .execute(new Request.Signal(workflowId, request, "heard", json, false));
              }
              if (effect.attempt() < 4) {
                throw new IllegalStateException("not sure");
              }
              return null;
            })
        .withTimeout(Duration.ofHours(1))
        .withRetry(RetryPolicy.exponential(4, Duration.ofSeconds(10)))
        .call();
  }

  private final WorkflowType<String, String> caller =
      WorkflowType.of(
          "caller",
          1,
          String.class,
          String.class,
          (context, parent) -> {
            call(context, parent, "child");
            return "";
          });

  private final WorkflowType<String, String> callbackReceiver =
      WorkflowType.of(
          "listening",
          1,
          String.class,
          String.class,
          (context, text) -> {
            var received = context.replicated("heard", String.class, "");
            context.<String>onSignal(
                "heard", String.class, more -> received.update(before -> before + " " + more));
            String whileBranchesRan =
                context
                        .all(
                            List.of(() -> {
                              call(context, context.workflowId(), "branch");
                              return received.get();
                            }))
                        .getFirst()
                    + received.get();
            context
                .startChild(caller, context.workflowId() + "-child", context.workflowId())
                .result();
            return whileBranchesRan + "," + received.get();
          });

  @RegisterExtension
  final SimulatedCluster cluster =
      SimulatedCluster.of(3)
          .register(
              reminder,
              charging,
              failsOnUnknownOutcome,
              handlesUnknownOutcome,
              failing,
              flaky,
              caller,
              callbackReceiver)
          .reset(charges::clear)
          .build();

  @Test
  void virtualTimeSkipsAThirtyDaySleep() {
    Instant before = cluster.now();
    SimulatedRun<String> run = cluster.start(reminder, "r", "milk");
    assertThat(run.isDone()).isFalse();
    assertThat(run.result()).isEqualTo("remember: milk");
    assertThat(Duration.between(before, cluster.now()))
        .isBetween(Duration.ofDays(30), Duration.ofDays(31));
  }

  @Test
  void sleepSurvivesAFullClusterCrashAndKeepsItsDeadline() {
    Instant before = cluster.now();
    SimulatedRun<String> run = cluster.start(reminder, "r", "milk");
    cluster.advance(Duration.ofDays(29));
    assertThat(run.isDone()).isFalse();
    cluster.restartAll();
    assertThat(run.result()).isEqualTo("remember: milk");
    assertThat(Duration.between(before, cluster.now()))
        .isBetween(Duration.ofDays(30), Duration.ofDays(31));
  }

  @Test
  void anotherNodeTakesOverWhenTheLeaderIsKilled() {
    SimulatedRun<Integer> run = cluster.start(charging, "c", 5);
    cluster.advance(Duration.ofMinutes(90));
    assertThat(run.describe().variables()).containsEntry("paid", "10");
    String killed = cluster.killLeader();
    assertThat(cluster.leader()).isNotEqualTo(killed);
    assertThat(run.result()).isEqualTo(15);
    assertThat(charges).hasSize(3).doesNotHaveDuplicates();
  }

  @Test
  void minorityThatIsCutOffDoesNothingAndCatchesUpWhenHealed() {
    SimulatedRun<Integer> run = cluster.start(charging, "c", 1);
    String oldLeader = cluster.leader();
    cluster.partition(oldLeader);
    assertThat(run.result()).isEqualTo(3);
    assertThat(cluster.leader()).isNotEqualTo(oldLeader);
    cluster.heal();
    cluster.advance(Duration.ofSeconds(5));
    cluster.kill(cluster.leader());
    assertThat(run.describe().summary().status()).isEqualTo(RunStatus.COMPLETED);
  }

  @Test
  void retriesWaitInVirtualTime() {
    assertThat(cluster.start(flaky, "f", "x").result()).isEqualTo("at attempt 4");
  }

  @Test
  void failureOfAWorkflowIsThrown() {
    assertThatThrownBy(() -> cluster.start(failing, "f", "mind").result())
        .isInstanceOf(WorkflowFailedException.class)
        .hasMessageContaining("never mind");
  }

  @Test
  void sameIdFindsTheSameRunAndAnotherInputIsRefused() {
    SimulatedRun<String> run = cluster.start(reminder, "r", "milk");
    assertThat(cluster.start(reminder, "r", "milk").describe().summary().run())
        .isEqualTo(run.describe().summary().run());
    assertThatThrownBy(() -> cluster.start(reminder, "r", "bread"))
        .isInstanceOf(RefusedException.class);
  }

  @Test
  void effectsThatRepeatUnderOneKeySurviveACrashAtEveryStep() {
    cluster
        .everyStepOf(charging, "crash-replay", 7)
        .withCheck(run ->
            assertThat((Set<String>) new TreeSet<>(charges))
                .as("charged under three keys")
                .hasSize(3))
        .survives(Disaster.LEADER_CRASH);
  }

  @Test
  void anUnhandledUnknownOutcomeIsReportedWithItsPosition() {
    assertThatThrownBy(() ->
            cluster
                .everyStepOf(failsOnUnknownOutcome, "crash-replay", "news")
                .survives(Disaster.LEADER_CRASH))
        .isInstanceOf(AssertionError.class)
        .hasMessageContaining("workflow careless misbehaves when the leader dies at position")
        .hasMessageContaining("expected: COMPLETED \"posted news\"")
        .hasMessageContaining("OutcomeUnknownException");
  }

  @Test
  void anUnhandledUnknownOutcomeIsDetectedByAFullClusterCrash() {
    assertThatThrownBy(() ->
            cluster.everyStepOf(failsOnUnknownOutcome, "news", "x").survives(Disaster.COLD_RESTART))
        .isInstanceOf(AssertionError.class)
        .hasMessageContaining(
            "workflow careless misbehaves when all nodes die at once at position 0 (its start)")
        .hasMessageContaining("OutcomeUnknownException");
  }

  @Test
  void aFaultThatNeedsMoreNodesIsRejected() {
    SimulatedCluster singleNodeCluster = SimulatedCluster.of(1).register(reminder).build();
    assertThatThrownBy(() ->
            singleNodeCluster.everyStepOf(reminder, "r", "milk").survives(Disaster.LEADER_CRASH))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessage("the failure in which the leader dies requires 3 nodes, but the cluster has 1");
  }

  @Test
  void workflowThatHandlesTheUnknownOutcomeSurvivesACrashAtEveryStep() {
    cluster
        .everyStepOf(handlesUnknownOutcome, "crash-replay", "news")
        .survives(Disaster.LEADER_CRASH);
  }

  @Test
  void messagesHandledWhileAwaitingBranchesAndChildrenSurviveACrashAtEveryStep() {
    cluster
        .everyStepOf(callbackReceiver, "crash-replay", "")
        .withCheck(run -> assertThat(run.result()).isEqualTo("\" branch branch, branch child\""))
        .survives(Disaster.LEADER_CRASH);
  }
}
