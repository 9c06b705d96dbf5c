package io.raftoral.workflow.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.Effect;
import io.raftoral.workflow.EffectVerifier;
import io.raftoral.workflow.OutcomeUnknownException;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.SideEffectFailedException;
import io.raftoral.workflow.Verified;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.wire.Request;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

/** Verification of lost outcomes, and progress reports of long-running effects. */
class EffectOutcomeTest {
  private final AtomicReference<TestCluster> cluster = new AtomicReference<>();

  /** The executions so far and their nodes, in order. */
  private final List<String> seen = new ArrayList<>();

  /** Runs an effect that hangs on the first node, and returns the node's name on any other. */
  private TestCluster running(int nodes, UnaryOperator<Effect<String>> options) {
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
                        seen.add("run on " + call.node() + ", attempt " + call.attempt());
                        if (call.node().equals("n1") && call.attempt() == 1) {
                          cluster.get().runtime.block();
                        }
                        return call.node();
                      });
              try {
                return options.apply(effect).call();
              } catch (OutcomeUnknownException unknown) {
                return "unknown";
              } catch (SideEffectFailedException failed) {
                return failed.failureType();
              }
            });
    TestCluster all = TestCluster.of(nodes, type);
    cluster.set(all);
    all.elect(1);
    all.settle();
    all.submit("t", "w", "\"\"");
    all.settle();
    return all;
  }

  private static Effect<String> once(Effect<String> effect) {
    return effect.withDelivery(Delivery.AT_MOST_ONCE);
  }

  private EffectVerifier<String> saying(Verified<String> answer) {
    return call -> {
      seen.add("verified on " + call.node() + " for " + call.idempotencyKey());
      return answer;
    };
  }

  private static void failOver(TestCluster three) {
    three.crash(1);
    three.elect(2);
    three.settle();
    three.advance(60_000);
  }

  private static String result(TestCluster cluster) {
    return String.valueOf(cluster.describe(cluster.leader(), "w").result());
  }

  @Test
  void aVerifierRecoversAnOutcomeLostInALeaderCrash() {
    TestCluster three =
        running(3, effect -> once(effect).withVerify(saying(Verified.happened("paid"))));
    long run = three.describe(1, "w").summary().run();
    failOver(three);
    assertThat(result(three)).isEqualTo("\"paid\"");
    assertThat(seen)
        .containsExactly("run on n1, attempt 1", "verified on n2 for test/w/" + run + "/1");
    assertThat(three.describe(3, "w").result()).isEqualTo("\"paid\"");
  }

  @Test
  void anEffectThatWasRuledOutIsTriedAgainIfThePolicyHasAttemptsLeft() {
    RetryPolicy twice = RetryPolicy.exponential(2, Duration.ofSeconds(1));
    TestCluster three =
        running(3, effect -> once(effect).withRetry(twice).withVerify(saying(Verified.ruledOut())));
    failOver(three);
    assertThat(result(three)).isEqualTo("\"n2\"");
    assertThat(seen).hasSize(3).last().isEqualTo("run on n2, attempt 2");
  }

  @Test
  void aRuledOutEffectWithoutAttemptsLeftIsReportedAsNotExecuted() {
    TestCluster three = running(3, effect -> once(effect).withVerify(saying(Verified.ruledOut())));
    failOver(three);
    assertThat(result(three)).isEqualTo("\"io.raftoral.workflow.RuledOut\"");
    assertThat(seen).hasSize(2);
  }

  @Test
  void anInconclusiveVerifierPreventsRetries() {
    RetryPolicy often = RetryPolicy.exponential(9, Duration.ofSeconds(1));
    TestCluster three =
        running(3, effect -> once(effect).withRetry(often).withVerify(saying(Verified.unknown())));
    failOver(three);
    assertThat(result(three)).isEqualTo("\"unknown\"");
    assertThat(seen).hasSize(2);
  }

  @Test
  void aFailingVerifierIsRetriedButNotForever() {
    for (int failures : new int[] {2, 99}) {
      seen.clear();
      TestCluster three =
          running(
              3,
              effect ->
                  once(effect)
                      .withVerify(
                          call -> {
                            seen.add("verified");
                            if (seen.size() <= 1 + failures) {
                              throw new IllegalStateException("not reachable");
                            }
                            return Verified.happened("late");
                          }));
      failOver(three);
      assertThat(result(three)).isEqualTo(failures == 2 ? "\"late\"" : "\"unknown\"");
      assertThat(seen).hasSize(failures == 2 ? 4 : 6);
    }
  }

  @Test
  void aSingleNodeVerifiesAfterATimeOutAndAfterARestart() {
    for (boolean restart : new boolean[] {false, true}) {
      seen.clear();
      TestCluster one =
          running(
              1,
              effect ->
                  once(effect)
                      .withTimeout(Duration.ofSeconds(5))
                      .withVerify(saying(Verified.happened("paid"))));
      if (restart) {
        one.crash(1);
        one.restart(1);
        one.elect(1);
      }
      one.advance(10_000);
      assertThat(result(one)).isEqualTo("\"paid\"");
      assertThat(seen).hasSize(2);
    }
  }

  @Test
  void aCancelledWorkflowStillGetsTheOutcomeAndCanCompensate() {
    TestCluster three =
        running(3, effect -> once(effect).withVerify(saying(Verified.happened("paid"))));
    assertThat(
            three.engine(1).requests().execute(new Request.Cancel("w", "c", "not wanted", false)))
        .isNotNull();
    three.advance(10_000);
    assertThat(result(three)).isEqualTo("\"paid\"");
    assertThat(seen).hasSize(2);
  }

  @Test
  void aRetryResumesFromTheLastReportedProgress() {
    for (int nodes : new int[] {1, 3}) {
      seen.clear();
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
                            seen.add(call.node() + " from " + from);
                            for (int part = from + 1; part <= 5; part++) {
                              call.progress().report(part);
                              if (part == 3 && from == 0) {
                                cluster.get().runtime.block();
                              }
                            }
                            return call.progress().last(Integer.class).orElseThrow();
                          })
                      .call());
      TestCluster all = TestCluster.of(nodes, type);
      cluster.set(all);
      all.elect(1);
      all.settle();
      all.submit("t", "w", "\"\"");
      all.advance(1_000);
      all.crash(1);
      int next = nodes == 1 ? 1 : 2;
      if (nodes == 1) {
        all.restart(1);
      }
      all.elect(next);
      all.advance(1_000);
      assertThat(all.describe(next, "w").result()).isEqualTo("5");
      assertThat(seen).containsExactly("n1 from 0", "n" + next + " from 3");
    }
  }

  @Test
  void onlyAnAttemptWithoutHeartbeatsIsInterrupted() {
    RetryPolicy twice = RetryPolicy.exponential(2, Duration.ofSeconds(1));
    TestCluster three =
        running(3, effect -> effect.withRetry(twice).withHeartbeatTimeout(Duration.ofSeconds(5)));
    three.advance(4_000);
    assertThat(seen).hasSize(1);
    three.advance(4_000);
    assertThat(seen).containsExactly("run on n1, attempt 1", "run on n1, attempt 2");
    assertThat(result(three)).isEqualTo("\"n1\"");
  }
}
