package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.Signal;
import io.raftoral.workflow.internal.annotated.Registration;
import io.raftoral.workflow.internal.engine.request.StrictJson;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.lint.LintPolicy;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/**
 * A signal whose value cannot be decoded is rejected, or recorded in the journal with the reason.
 * It is never dropped silently.
 */
class UnreadableSignalsTest extends Scenarios {
  /** Waits long enough to be suspended. */
  @DistributedWorkflow
  public static class Counter {
    @Replicated private int sum;

    public int run(String input) {
      Workflow.await(() -> sum > 0, Duration.ofDays(300));
      return sum;
    }

    @Signal
    public void add(int more) {
      sum += more;
    }
  }

  private TestCluster startRun(WorkflowType<?, ?> type) {
    TestCluster threeNodes = three(type);
    threeNodes.announceAll();
    threeNodes.submit(type.name(), "w", "\"in\"");
    threeNodes.settle();
    return threeNodes;
  }

  private TestCluster startRun(WorkflowCode<String, String> code) {
    return startRun(type(code));
  }

  private static void assertRefused(CompletableFuture<?> sent) {
    assertThat(sent).isCompletedExceptionally();
    assertThat(sent.exceptionNow())
        .isInstanceOfSatisfying(
            RefusedException.class,
            refused -> assertThat(refused.code()).isEqualTo(RefusedException.Code.BAD_REQUEST))
        .hasMessageContaining("many");
  }

  @Test
  void anUnreadableHandledOrAwaitedSignalIsRejectedOnArrival() {
    TestCluster threeNodes =
        startRun((context, input) -> {
          context.onSignal("handled", int.class, value -> {});
          return "got " + context.<Integer>receive("awaited", int.class);
        });
    assertRefused(sent(threeNodes, "handled", "r1", "many", false));
    assertRefused(sent(threeNodes, "awaited", "r2", "many", false));
    var _ =
        threeNodes
            .engine(1)
            .requests()
            .execute(new Request.Signal("w", "r2", "awaited", json("7"), false));
    threeNodes.settle();
    assertThat(threeNodes.describe(3, "w").result()).isEqualTo("\"got 7\"");
  }

  @Test
  void anUnreadableSignalToAWorkflowClassIsRejectedEvenWhileSuspended() {
    TestCluster threeNodes =
        startRun(Registration.of(Counter.class, true, LintPolicy.parse("warning")));
    assertRefused(sent(threeNodes, "add", "r1", "many", false));
    threeNodes.advance(3_600_000);
    assertThat(threeNodes.engine(1).status().asleepRuns()).isOne();
    assertRefused(sent(threeNodes, "add", "r2", "many", false));
  }

  @Test
  void anUpdateThatTheClassLacksIsRefusedAtOnce() {
    TestCluster threeNodes =
        startRun(Registration.of(Counter.class, true, LintPolicy.parse("warning")));
    CompletableFuture<?> sent = sent(threeNodes, "subtract", "u", "1", true);
    assertThat(sent).isCompletedExceptionally();
    assertThat(sent.exceptionNow())
        .hasMessage("workflow \"w\" has no update \"subtract\"; its updates are []");
  }

  @Test
  void aSignalForALaterReceiveIsNotValidatedAgainstTheCurrentOne() {
    TestCluster threeNodes =
        startRun((context, input) ->
            context.<Integer>receive("s", int.class) + context.<String>receive("s", String.class));
    CompletableFuture<?> first =
        threeNodes
            .engine(1)
            .requests()
            .execute(new Request.Signal("w", "r1", "s", json("1"), false));
    threeNodes.commit();
    threeNodes.deliver(1);
    // The run's thread has not consumed the first signal yet.
    CompletableFuture<?> second =
        threeNodes
            .engine(1)
            .requests()
            .execute(new Request.Signal("w", "r2", "s", json("\"many\""), false));
    threeNodes.settle();
    assertThat(first).isCompleted();
    assertThat(second).isCompleted();
    assertThat(threeNodes.describe(2, "w").result()).isEqualTo("\"1many\"");
  }

  @Test
  void theJournalRecordsWhyAnUnvalidatedSignalWasIgnored() {
    TestCluster threeNodes =
        startRun((context, input) -> {
          context.sleep(Duration.ofSeconds(5));
          int polled = context.poll("s", Integer.class).orElse(0);
          return polled + "," + context.<Integer>receive("s", int.class);
        });
    assertThat(sent(threeNodes, "s", "r1", "many", false)).isCompleted();
    threeNodes.advance(6_000);
    threeNodes.crash(1);
    threeNodes.elect(2);
    threeNodes.settle();
    for (int node = 2; node <= 3; node++) {
      assertThat(threeNodes.describe(node, "w").journal())
          .anySatisfy(entry -> {
            assertThat(entry.kind()).isEqualTo("signal");
            assertThat(entry.value()).startsWith("\"many\" (ignored: ").contains("cannot be read");
          });
    }
    var _ =
        threeNodes
            .engine(2)
            .requests()
            .execute(new Request.Signal("w", "r2", "s", json("7"), false));
    threeNodes.settle();
    assertThat(threeNodes.describe(3, "w").result()).isEqualTo("\"0,7\"");
    assertThat(threeNodes.node(3).blocked).isEmpty();
  }

  record Decision(boolean approved) {}

  /** Handles a note and an update, and waits for a decision, however long that takes. */
  private static String purchase(WorkflowContext context, String input) {
    context.onSignal("note", Decision.class, note -> {});
    context.onUpdate("change", Decision.class, Decision.class, changed -> {}, changed -> changed);
    return context.receive("decision", Decision.class).approved() ? "bought" : "refused";
  }

  private static Request.Signal strictSignal(
      String name, String requestId, String json, boolean update) {
    return new Request.Signal("w", requestId, name, json(json), update).strictly();
  }

  @Test
  void aMisspeltFieldIsRefusedByEveryNodeAlsoWhileTheRunSleeps() {
    TestCluster threeNodes = startRun(UnreadableSignalsTest::purchase);
    for (long laterMs : new long[] {0, 3_600_000}) {
      threeNodes.advance(laterMs);
      for (int node = 1; node <= 3; node++) {
        StrictJson strict = threeNodes.engine(node).views().strictJson();
        for (String name : List.of("decision", "note", "change")) {
          assertThatThrownBy(() ->
                  strict.check(
                      strictSignal(name, "r", "{\"aproved\":true}", name.equals("change"))))
              .as("%s on n%s", name, node)
              .isInstanceOfSatisfying(
                  RefusedException.class,
                  refused ->
                      assertThat(refused.code()).isEqualTo(RefusedException.Code.BAD_REQUEST))
              .hasMessageContaining("\"aproved\"")
              .hasMessageContaining("[approved]");
          strict.check(strictSignal(name, "r", "{\"approved\":true}", name.equals("change")));
        }
      }
    }
    assertThat(threeNodes.engine(1).status().asleepRuns()).isOne();
  }

  @Test
  void aSignalWithAMisspeltFieldIsIgnoredIfNoNodeCouldValidateIt() {
    TestCluster threeNodes = startRun(UnreadableSignalsTest::purchase);
    threeNodes.advance(3_600_000);
    for (int node = 1; node <= 3; node++) {
      // Flush first, or the restarted node would replay the code up to the suspension.
      threeNodes.engine(node).makeDurable();
      threeNodes.crash(node);
    }
    for (int node = 1; node <= 3; node++) {
      threeNodes.restart(node);
    }
    threeNodes.elect(2);
    threeNodes.settle();
    Request.Signal misspelt = strictSignal("decision", "r1", "{\"aproved\":true}", false);
    threeNodes.engine(2).views().strictJson().check(misspelt);

    assertThat(threeNodes.engine(2).requests().execute(misspelt)).isNotNull();
    threeNodes.settle();
    assertThat(threeNodes.describe(1, "w").summary().status()).isEqualTo(RunStatus.RUNNING);
    assertThat(threeNodes.describe(1, "w").journal().getLast().value())
        .startsWith("{\"aproved\":true} (ignored: ")
        .contains("does not have");

    var _ = threeNodes.engine(2).requests().execute(new Request.Restart("w", 0, 0, "anew"));
    threeNodes.settle();
    assertThat(threeNodes.describe(1, "w").summary().status())
        .as("after it was delivered again")
        .isEqualTo(RunStatus.RUNNING);
    var _ =
        threeNodes
            .engine(2)
            .requests()
            .execute(strictSignal("change", "u", "{\"aproved\":true}", true));
    var _ =
        threeNodes
            .engine(2)
            .requests()
            .execute(strictSignal("decision", "r2", "{\"approved\":true}", false));
    threeNodes.settle();
    assertThat(threeNodes.describe(3, "w").result()).isEqualTo("\"bought\"");
    assertThat(threeNodes.describe(3, "w").journal())
        .anySatisfy(
            entry -> assertThat(entry.value()).contains("the value of signal change has a field"));
    assertThat(threeNodes.digests().stream().distinct()).hasSize(1);
  }
}
