package io.raftoral.workflow.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.IdReuse;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.wire.Answer;
import io.raftoral.workflow.wire.Format;
import io.raftoral.workflow.wire.Request;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A request that names an expected run does not affect a run that has replaced it. */
class ExpectedRunTest {
  private static final byte[] NOTHING = "null".getBytes(StandardCharsets.UTF_8);

  private final AtomicInteger charges = new AtomicInteger();

  /** Charges, then waits for a signal that tells it to fail, complete or continue as new. */
  private final WorkflowType<String, String> order =
      WorkflowType.of(
          "order",
          1,
          String.class,
          String.class,
          (context, input) -> {
            var _ =
                context
                    .sideEffect("charge", Integer.class, effect -> charges.incrementAndGet())
                    .call();
            return switch (context.receive("word", String.class)) {
              case "fail" -> throw new IllegalStateException("a bug");
              case "continue" -> context.continueAsNew(input);
              default -> "done";
            };
          });

  private int requests;

  private TestCluster started() {
    TestCluster three = TestCluster.of(3, order);
    three.elect(1);
    three.settle();
    three.announceAll();
    three.submit("order", "w", "\"\"");
    three.settle();
    return three;
  }

  private static long run(TestCluster three) {
    return three.describe(2, "w").summary().run();
  }

  private static CompletableFuture<Answer> ask(TestCluster three, Request.Command request) {
    CompletableFuture<Answer> answer = three.engine(three.leader()).requests().execute(request);
    three.settle();
    return answer;
  }

  private Request.Signal signalRequest(String word, long run) {
    return new Request.Signal(
        "w",
        "word " + ++requests,
        "word",
        ('"' + word + '"').getBytes(StandardCharsets.UTF_8),
        false,
        run);
  }

  private Request.Restart restart(long position, long run) {
    return new Request.Restart("w", position, 0, "restart " + ++requests, run);
  }

  private Request.Cancel end(long run) {
    return new Request.Cancel("w", "end " + ++requests, "not wanted", true, run);
  }

  private static void assertReplaced(CompletableFuture<Answer> answer) {
    assertThatThrownBy(answer::join)
        .isInstanceOf(CompletionException.class)
        .cause()
        .isInstanceOfSatisfying(
            RefusedException.class,
            refused -> assertThat(refused.code()).isEqualTo(RefusedException.Code.RUN_ENDED))
        .hasMessageContaining("\"w\": the targeted run has been replaced by a newer run");
  }

  @Test
  void twoRestartsOfTheSameFailedRunTakeEffectOnce() {
    TestCluster three = started();
    assertThat(ask(three, signalRequest("fail", Request.Command.ANY_RUN))).isCompleted();
    long failed = run(three);

    assertThat(ask(three, restart(0, failed))).isCompleted();
    assertReplaced(ask(three, restart(0, failed)));

    assertThat(charges).hasValue(2);
    assertThat(run(three)).isEqualTo(failed + 1);
  }

  @Test
  void theApplierResolvesRacingRequests() {
    TestCluster three = started();
    assertThat(ask(three, signalRequest("fail", Request.Command.ANY_RUN))).isCompleted();
    long failed = run(three);

    CompletableFuture<Answer> restarted = three.engine(1).requests().execute(restart(0, failed));
    CompletableFuture<Answer> again = three.engine(1).requests().execute(restart(0, failed));
    CompletableFuture<Answer> ended = three.engine(1).requests().execute(end(failed));
    CompletableFuture<Answer> response =
        three.engine(1).requests().execute(signalRequest("fail", failed));
    assertThat(three.uncommitted()).as("commands that nobody has applied").isEqualTo(4);
    three.settle();

    assertThat(restarted).isCompleted();
    assertThat(again).isCompletedExceptionally();
    assertReplaced(ended);
    assertReplaced(response);
    assertThat(charges).hasValue(2);
    assertThat(run(three)).isEqualTo(failed + 1);
    assertThat(three.digests().stream().distinct()).hasSize(1);
  }

  @Test
  void aContinuationStillMatchesTheExpectedRun() {
    TestCluster three = started();
    long first = run(three);
    for (int i = 0; i < 3; i++) {
      assertThat(ask(three, signalRequest("continue", first))).isCompleted();
    }
    assertThat(run(three)).isGreaterThan(first + 2);
    assertThatThrownBy(ask(three, restart(1, first))::join)
        .hasMessageContaining("position 1 belongs to run " + first);
    assertThat(ask(three, restart(0, first))).isCompleted();
    assertReplaced(ask(three, signalRequest("continue", first)));

    long restarted = run(three);
    assertThat(ask(three, signalRequest("continue", restarted))).isCompleted();
    assertReplaced(ask(three, end(first)));
    assertThat(ask(three, end(restarted))).isCompleted();
    assertThat(three.describe(3, "w").summary().status()).isEqualTo(RunStatus.TERMINATED);
  }

  @Test
  void aNewStartReplacesAFinishedRun() {
    TestCluster three = started();
    long first = run(three);
    assertThat(ask(three, signalRequest("end", first))).isCompleted();
    Request.Start start =
        new Request.Start("order", 0, "w", "\"\"".getBytes(StandardCharsets.UTF_8));
    assertThat(ask(three, new Request.StartAgain(start, "again", IdReuse.IF_ENDED, "", NOTHING)))
        .isCompleted();

    assertReplaced(ask(three, signalRequest("fail", first)));
    assertReplaced(ask(three, restart(0, first)));
    assertThat(ask(three, signalRequest("fail", run(three)))).isCompleted();
  }

  @Test
  void aRetriedRequestSucceedsEvenIfItReplacedItsTargetRun() {
    TestCluster three = started();
    Request.Restart restart = restart(0, run(three));
    assertThat(ask(three, restart)).isCompleted();
    assertThat(ask(three, restart)).isCompleted();
    assertThat(charges).hasValue(2);
  }

  @Test
  void theExpectedRunIsStillCheckedAfterAClusterRestart() {
    TestCluster three = started();
    long first = run(three);
    assertThat(ask(three, signalRequest("continue", first))).isCompleted();
    three.crashAll();
    for (int node = 1; node <= 3; node++) {
      three.restart(node);
    }
    three.elect(2);
    three.settle();
    assertThat(ask(three, signalRequest("continue", first))).isCompleted();
    assertReplaced(ask(three, end(run(three) + 1)));
  }

  @ParameterizedTest
  @ValueSource(ints = {Format.FIRST, Format.SECOND})
  void anExpectedRunIsRejectedWhileAMemberLacksSupport(int format) {
    TestCluster three = TestCluster.unopened(3, config -> config, order);
    three.node(3).format = format;
    three.open();
    three.elect(1);
    three.settle();
    three.announceAll();
    three.submit("order", "w", "\"\"");
    three.settle();

    assertThatThrownBy(ask(three, end(run(three)))::join)
        .cause()
        .isInstanceOfSatisfying(
            RefusedException.class, refused -> assertThat(refused.retryable()).isFalse())
        .hasMessageContaining(
            "for a specific run (1) needs every member of the cluster to run a newer release, which is missing on n3");
    assertThat(ask(three, end(Request.Command.ANY_RUN))).isCompleted();
  }
}
