package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.Effect;
import io.raftoral.workflow.EffectVerifier;
import io.raftoral.workflow.OutcomeUnknownException;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.SideEffectFailedException;
import io.raftoral.workflow.Verified;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.wire.Request;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

/** Verification of lost outcomes, and progress reports of long-running effects. */
class EffectOutcomeTest {
  private final AtomicReference<TestCluster> currentCluster = new AtomicReference<>();

  /** The executions so far and their nodes, in order. */
  private final List<String> executions = new ArrayList<>();

  /** Runs an effect that hangs on the first node, and returns the node's name on any other. */
  private TestCluster startWorkflow(int nodes, UnaryOperator<Effect<String>> options) {
    WorkflowType<String, String> type =
        WorkflowType.of(
            "t",
            1,
            String.class,
            String.class,
            (context, input) -> {
              Effect<String> effect =
                  context.sideEffect(
                      "e",
                      String.class,
                      call -> {
                        executions.add("run on " + call.node() + ", attempt " + call.attempt());
                        if (call.node().equals("n1") && call.attempt() == 1) {
                          currentCluster.get().runtime.block();
                        }
                        return call.node();
                      });
              try {
                return options.apply(effect.withHeartbeatTimeout(Duration.ofHours(1))).call();
              } catch (OutcomeUnknownException unknown) {
                return "unknown";
              } catch (SideEffectFailedException failed) {
                return failed.failureType();
              }
            });
    TestCluster cluster = TestCluster.of(nodes, type);
    currentCluster.set(cluster);
    cluster.elect(1);
    cluster.settle();
    cluster.submit("t", "w", "\"\"");
    cluster.settle();
    return cluster;
  }

  private static Effect<String> atMostOnce(Effect<String> effect) {
    return effect.withDelivery(Delivery.AT_MOST_ONCE);
  }

  private EffectVerifier<String> verifierReturning(Verified<String> answer) {
    return call -> {
      executions.add("verified on " + call.node() + " for " + call.idempotencyKey());
      return answer;
    };
  }

  private static void failOver(TestCluster cluster) {
    cluster.crash(1);
    cluster.elect(2);
    cluster.settle();
    cluster.advance(60_000);
  }

  private static String result(TestCluster cluster) {
    return String.valueOf(cluster.describe(cluster.leader(), "w").result());
  }

  @Test
  void aVerifierRecoversAnOutcomeLostInALeaderCrash() {
    TestCluster cluster =
        startWorkflow(
            3,
            effect -> atMostOnce(effect).withVerify(verifierReturning(Verified.happened("paid"))));
    long run = cluster.describe(1, "w").summary().run();
    failOver(cluster);
    assertThat(result(cluster)).isEqualTo("\"paid\"");
    assertThat(executions).hasSize(2).startsWith("run on n1, attempt 1");
    assertThat(executions.getLast()).matches("verified on n2 for test-\\w+/w/" + run + "/1");
    assertThat(cluster.describe(3, "w").result()).isEqualTo("\"paid\"");
  }

  @Test
  void anEffectThatWasRuledOutIsTriedAgainIfThePolicyHasAttemptsLeft() {
    RetryPolicy twoAttempts = RetryPolicy.exponential(2, Duration.ofSeconds(1));
    TestCluster cluster =
        startWorkflow(
            3,
            effect ->
                atMostOnce(effect)
                    .withRetry(twoAttempts)
                    .withVerify(verifierReturning(Verified.ruledOut())));
    failOver(cluster);
    assertThat(result(cluster)).isEqualTo("\"n2\"");
    assertThat(executions).hasSize(3).last().isEqualTo("run on n2, attempt 2");
  }

  @Test
  void aRuledOutEffectWithoutAttemptsLeftIsReportedAsNotExecuted() {
    TestCluster cluster =
        startWorkflow(
            3, effect -> atMostOnce(effect).withVerify(verifierReturning(Verified.ruledOut())));
    failOver(cluster);
    assertThat(result(cluster)).isEqualTo("\"io.raftoral.workflow.RuledOut\"");
    assertThat(executions).hasSize(2);
  }

  @Test
  void anInconclusiveVerifierPreventsRetries() {
    RetryPolicy nineAttempts = RetryPolicy.exponential(9, Duration.ofSeconds(1));
    TestCluster cluster =
        startWorkflow(
            3,
            effect ->
                atMostOnce(effect)
                    .withRetry(nineAttempts)
                    .withVerify(verifierReturning(Verified.unknown())));
    failOver(cluster);
    assertThat(result(cluster)).isEqualTo("\"unknown\"");
    assertThat(executions).hasSize(2);
  }

  @Test
  void aFailingVerifierIsRetriedButNotForever() {
    for (int failures : new int[] {2, 99}) {
      executions.clear();
      TestCluster cluster =
          startWorkflow(
              3,
              effect ->
                  atMostOnce(effect)
                      .withVerify(call -> {
                        executions.add("verified");
                        if (executions.size() <= 1 + failures) {
                          throw new IllegalStateException("not reachable");
                        }
                        return Verified.happened("late");
                      }));
      failOver(cluster);
      assertThat(result(cluster)).isEqualTo(failures == 2 ? "\"late\"" : "\"unknown\"");
      assertThat(executions).hasSize(failures == 2 ? 4 : 6);
    }
  }

  @Test
  void aSingleNodeVerifiesAfterATimeOutAndAfterARestart() {
    for (boolean restart : new boolean[] {false, true}) {
      executions.clear();
      TestCluster singleNode =
          startWorkflow(
              1,
              effect ->
                  atMostOnce(effect)
                      .withTimeout(Duration.ofSeconds(5))
                      .withVerify(verifierReturning(Verified.happened("paid"))));
      if (restart) {
        singleNode.crash(1);
        singleNode.restart(1);
        singleNode.elect(1);
      }
      singleNode.advance(10_000);
      assertThat(result(singleNode)).isEqualTo("\"paid\"");
      assertThat(executions).hasSize(2);
    }
  }

  @Test
  void aCancelledWorkflowStillGetsTheOutcomeAndCanCompensate() {
    TestCluster cluster =
        startWorkflow(
            3,
            effect -> atMostOnce(effect).withVerify(verifierReturning(Verified.happened("paid"))));
    assertThat(
            cluster.engine(1).requests().execute(new Request.Cancel("w", "c", "not wanted", false)))
        .isNotNull();
    cluster.advance(10_000);
    assertThat(result(cluster)).isEqualTo("\"paid\"");
    assertThat(executions).hasSize(2);
  }

  @Test
  void aRetryResumesFromTheLastReportedProgress() {
    for (int nodes : new int[] {1, 3}) {
      executions.clear();
      WorkflowType<String, Integer> type =
          WorkflowType.of(
              "t",
              1,
              String.class,
              Integer.class,
              (context, input) ->
                  context
                      .<Integer>sideEffect(
                          "copy",
                          Integer.class,
                          call -> {
                            int from = call.progress().last(Integer.class).orElse(0);
                            executions.add(call.node() + " from " + from);
                            for (int part = from + 1; part <= 5; part++) {
                              call.progress().report(part);
                              if (part == 3 && from == 0) {
                                currentCluster.get().runtime.block();
                              }
                            }
                            return call.progress().last(Integer.class).orElseThrow();
                          })
                      .withTimeout(Duration.ofHours(1))
                      .call());
      TestCluster cluster = TestCluster.of(nodes, type);
      currentCluster.set(cluster);
      cluster.elect(1);
      cluster.settle();
      cluster.submit("t", "w", "\"\"");
      cluster.advance(1_000);
      cluster.crash(1);
      int next = nodes == 1 ? 1 : 2;
      if (nodes == 1) {
        cluster.restart(1);
      }
      cluster.elect(next);
      cluster.advance(1_000);
      assertThat(cluster.describe(next, "w").result()).isEqualTo("5");
      assertThat(executions).containsExactly("n1 from 0", "n" + next + " from 3");
    }
  }

  @Test
  void onlyAnAttemptWithoutHeartbeatsIsInterrupted() {
    RetryPolicy twoAttempts = RetryPolicy.exponential(2, Duration.ofSeconds(1));
    TestCluster cluster =
        startWorkflow(
            3, effect -> effect.withRetry(twoAttempts).withHeartbeatTimeout(Duration.ofSeconds(5)));
    cluster.advance(4_000);
    assertThat(executions).hasSize(1);
    cluster.advance(4_000);
    assertThat(executions).containsExactly("run on n1, attempt 1", "run on n1, attempt 2");
    assertThat(result(cluster)).isEqualTo("\"n1\"");
  }
}
