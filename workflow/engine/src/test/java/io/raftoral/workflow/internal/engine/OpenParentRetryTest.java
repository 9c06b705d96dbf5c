package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.raftoral.workflow.ChildWorkflow;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.client.RunTargets;
import io.raftoral.workflow.internal.wire.Request;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** An open ancestor that has received a failure prevents the retry of its step. */
class OpenParentRetryTest {
  private static final Pattern ACTION =
      Pattern.compile(
          "terminate \"(?<terminate>\\w+)\"|retryStep on child \"(?<retry>\\w+)\""
              + "|restart (?:it|\"(?<restart>\\w+)\")(?: from position (?<position>\\d+))?");
  private static final String STILL_OPEN = "has received the failure and is still open";

  private final OutageCluster cluster = new OutageCluster();
  private final WorkflowType<String, String> child = child();

  /** The input is a duration to sleep, or the number of generations down to "c0", which charges. */
  private WorkflowType<String, String> child() {
    return type(
        "child",
        (context, input) -> {
          if (input.startsWith("PT")) {
            context.sleep(Duration.parse(input));
            return "";
          }
          return switch (input) {
            case "0" -> call(context, "charge");
            case "order" -> order(context, 0, false);
            default -> pay(context, Integer.parseInt(input) - 1).result();
          };
        });
  }

  private static WorkflowType<String, String> type(String name, WorkflowCode<String, String> code) {
    return WorkflowType.of(name, 1, String.class, String.class, code);
  }

  private String call(WorkflowContext context, String name) {
    return cluster.step(context, name).withTimeout(Duration.ofSeconds(10)).call();
  }

  private ChildWorkflow<String> pay(WorkflowContext context, int depth) {
    return context.startChild(child, "c" + depth, String.valueOf(depth));
  }

  /** Charges again after a failure, which is what a retry of the child must not add to. */
  private String order(WorkflowContext context, int depth, boolean sleeps) {
    call(context, "reserve");
    try {
      pay(context, depth).result();
    } catch (RuntimeException _) {
      if (sleeps) {
        context.sleep(Duration.ofDays(1));
      } else {
        context.receive("card", String.class);
      }
      context.startChild(child, "again", "0").result();
    }
    return call(context, "ship");
  }

  private String batch(WorkflowContext context) {
    return String.valueOf(
        context.all(
            List.of("0", "PT1M"), item -> outcome(context.startChild(child, "c" + item, item))));
  }

  private static String outcome(ChildWorkflow<String> item) {
    try {
      return item.result();
    } catch (RuntimeException _) {
      return "failed";
    }
  }

  /** Runs "w" during an outage, which then ends. */
  private void run(Function<WorkflowContext, String> code) {
    cluster.run(
        child,
        type(
            "w",
            (context, input) ->
                input.isEmpty() ? code.apply(context) : context.receive("next", String.class)));
    cluster.down.clear();
  }

  private String refusal() {
    return String.valueOf(
        catchThrowableOfType(RefusedException.class, () -> cluster.client.retryStep("c0", ""))
            .getMessage());
  }

  private void retry(String id) {
    try {
      cluster.client.retryStep(id, "");
    } catch (RefusedException refused) {
      follow(id, String.valueOf(refused.getMessage()));
    }
  }

  private void follow(String id, String advice) {
    assertThat(advice).containsPattern(ACTION);
    for (Matcher action = ACTION.matcher(advice); action.find(); cluster.racing.finish()) {
      String terminated = action.group("terminate");
      String restarted = action.group("restart") == null ? id : action.group("restart");
      if (terminated != null) {
        if (!status(terminated).ended()) {
          cluster.client.terminate(terminated, "retry");
        }
      } else if (action.group("retry") != null) {
        retry(action.group("retry"));
      } else if (action.group("position") != null) {
        cluster.client.restart(restarted, Long.parseLong(action.group("position")));
      } else {
        cluster.client.restart(restarted, cluster.client.restartPoint(restarted));
      }
    }
  }

  private RunStatus status(String id) {
    return cluster.client.describe(id).summary().status();
  }

  @ParameterizedTest
  @CsvSource({"0, true", "0, false", "1, true", "2, false"})
  void theAdviceFinishesTheOrderWithOneCharge(int depth, boolean sleeps) {
    run(context -> order(context, depth, sleeps));
    assertThat(refusal()).contains("\"w\" " + STILL_OPEN);

    retry("c0");
    cluster.assertBooked("reserve", "charge", "ship");
    assertThat(status("w")).isEqualTo(RunStatus.COMPLETED);
  }

  @Test
  void theAdviceHidesTheTerminationFromTheOrdersOwnParent() {
    run(context ->
        context.saga(saga -> {
          saga.compensateWith(() -> call(context, "apologize"));
          return context.startChild(child, "order", "order").result();
        }));

    retry("c0");
    cluster.assertBooked("reserve", "charge", "ship");
    assertThat(status("w")).isEqualTo(RunStatus.COMPLETED);
  }

  @Test
  void theAdviceFinishesACompensationThatAwaitsAFallback() {
    run(context ->
        context.saga(saga -> {
          saga.compensateWith(() -> call(context, "release"));
          saga.compensateWith(() -> {
            if (outcome(pay(context, 0)).equals("failed")) {
              context.receive("fallback", String.class);
              call(context, "invoice");
            }
          });
          throw new IllegalStateException("sold out");
        }));
    assertThat(refusal()).contains(STILL_OPEN);

    retry("c0");
    cluster.assertBooked("charge", "release");
    assertThat(status("w")).isEqualTo(RunStatus.FAILED);
  }

  @Test
  void anItemIsRetriedOnceItsBatchHasFinished() {
    run(this::batch);
    assertThat(refusal()).contains(STILL_OPEN, "Let it finish");
    assertThatThrownBy(() -> RunTargets.previewRetry(cluster.client, "c0", ""))
        .hasMessageContaining(STILL_OPEN);

    cluster.racing.nodes.advance(60_000);
    cluster.client.retryStep("c0", "", "retry", true);
    cluster.assertBooked("charge");
    assertThat(List.of(status("w"), status("c0"), status("cPT1M")))
        .containsOnly(RunStatus.COMPLETED);
  }

  @Test
  void aBatchThatHasContinuedAsNewIsStillOpen() {
    run(context -> context.continueAsNew(batch(context)));
    cluster.racing.nodes.advance(60_000);
    assertThat(refusal()).contains(STILL_OPEN, "Let it finish");
  }

  @Test
  void aParentThatWasPaidOtherwiseIsNotRewound() {
    run(context ->
        context.any(
                List.<Callable<String>>of(
                    () -> pay(context, 0).result(),
                    () -> context.startChild(child, "other", "PT5S").result()))
            + context.receive("delivered", String.class));
    assertThat(refusal()).contains("Let it finish");
  }

  @Test
  void theNodeRefusesAClientThatDoesNotCheck() {
    run(this::batch);
    long failed = cluster.client.describe("c0").summary().run();
    var response =
        cluster.racing.propose(
            new Request.DecideStep("c0", "retry", "", false, failed, "", 0, false));
    cluster.racing.nodes.settle();
    assertThat(response.exceptionNow()).hasMessageContaining(STILL_OPEN);
  }

  @Test
  void aFailureThatTheParentHasNotReceivedIsRetried() {
    run(context -> {
      var payment = pay(context, 0);
      context.sleep(Duration.ofSeconds(15));
      return payment.result() + call(context, "ship");
    });
    cluster.client.retryStep("c0", "");
    cluster.assertBooked("charge", "ship");
  }
}
