package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.IdReuse;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** A request that names an expected run does not affect a run that has replaced it. */
class ExpectedRunTest {
  private static final byte[] JSON_NULL = "null".getBytes(StandardCharsets.UTF_8);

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
                    .withTimeout(Duration.ofHours(1))
                    .call();
            return switch (context.receive("word", String.class)) {
              case "fail" -> throw new IllegalStateException("a bug");
              case "continue" -> context.continueAsNew(input);
              default -> "done";
            };
          });

  private int requests;

  private TestCluster started() {
    TestCluster cluster = TestCluster.of(3, order);
    cluster.elect(1);
    cluster.settle();
    cluster.announceAll();
    cluster.submit("order", "w", "\"\"");
    cluster.settle();
    return cluster;
  }

  private static long currentRun(TestCluster cluster) {
    return cluster.describe(2, "w").summary().run();
  }

  private static CompletableFuture<Answer> execute(TestCluster cluster, Request.Command request) {
    CompletableFuture<Answer> answer = cluster.engine(cluster.leader()).requests().execute(request);
    cluster.settle();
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

  private Request.Restart restartRequest(long position, long run) {
    return new Request.Restart("w", position, 0, "restart " + ++requests, run, "", false);
  }

  private Request.Cancel terminateRequest(long run) {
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
    TestCluster cluster = started();
    assertThat(execute(cluster, signalRequest("fail", Request.Command.ANY_RUN))).isCompleted();
    long failedRun = currentRun(cluster);

    assertThat(execute(cluster, restartRequest(0, failedRun))).isCompleted();
    assertReplaced(execute(cluster, restartRequest(0, failedRun)));

    assertThat(charges).hasValue(2);
    assertThat(currentRun(cluster)).isEqualTo(failedRun + 1);
  }

  @Test
  void theApplierResolvesRacingRequests() {
    TestCluster cluster = started();
    assertThat(execute(cluster, signalRequest("fail", Request.Command.ANY_RUN))).isCompleted();
    long failedRun = currentRun(cluster);

    CompletableFuture<Answer> restarted =
        cluster.engine(1).requests().execute(restartRequest(0, failedRun));
    CompletableFuture<Answer> again =
        cluster.engine(1).requests().execute(restartRequest(0, failedRun));
    CompletableFuture<Answer> ended =
        cluster.engine(1).requests().execute(terminateRequest(failedRun));
    CompletableFuture<Answer> response =
        cluster.engine(1).requests().execute(signalRequest("fail", failedRun));
    assertThat(cluster.uncommitted()).as("uncommitted commands").isEqualTo(4);
    cluster.settle();

    assertThat(restarted).isCompleted();
    assertThat(again).isCompletedExceptionally();
    assertReplaced(ended);
    assertReplaced(response);
    assertThat(charges).hasValue(2);
    assertThat(currentRun(cluster)).isEqualTo(failedRun + 1);
    assertThat(cluster.digests().stream().distinct()).hasSize(1);
  }

  @Test
  void aContinuationStillMatchesTheExpectedRun() {
    TestCluster cluster = started();
    long firstRun = currentRun(cluster);
    for (int i = 0; i < 3; i++) {
      assertThat(execute(cluster, signalRequest("continue", firstRun))).isCompleted();
    }
    assertThat(currentRun(cluster)).isGreaterThan(firstRun + 2);
    assertThatThrownBy(execute(cluster, restartRequest(1, firstRun))::join)
        .hasMessageContaining("position 1 belongs to run " + firstRun);
    assertThat(execute(cluster, restartRequest(0, firstRun))).isCompleted();
    assertReplaced(execute(cluster, signalRequest("continue", firstRun)));

    long restarted = currentRun(cluster);
    assertThat(execute(cluster, signalRequest("continue", restarted))).isCompleted();
    assertReplaced(execute(cluster, terminateRequest(firstRun)));
    assertThat(execute(cluster, terminateRequest(restarted))).isCompleted();
    assertThat(cluster.describe(3, "w").summary().status()).isEqualTo(RunStatus.TERMINATED);
  }

  @Test
  void aNewStartReplacesAFinishedRun() {
    TestCluster cluster = started();
    long firstRun = currentRun(cluster);
    assertThat(execute(cluster, signalRequest("end", firstRun))).isCompleted();
    Request.Start start =
        new Request.Start("order", 0, "w", "\"\"".getBytes(StandardCharsets.UTF_8));
    assertThat(
            execute(
                cluster,
                new Request.StartAgain(
                    start, "again", IdReuse.IF_ENDED, "", JSON_NULL, false, null)))
        .isCompleted();

    assertReplaced(execute(cluster, signalRequest("fail", firstRun)));
    assertReplaced(execute(cluster, restartRequest(0, firstRun)));
    assertThat(execute(cluster, signalRequest("fail", currentRun(cluster)))).isCompleted();
  }

  @Test
  void aRetriedRequestSucceedsEvenIfItReplacedItsTargetRun() {
    TestCluster cluster = started();
    Request.Restart restart = restartRequest(0, currentRun(cluster));
    assertThat(execute(cluster, restart)).isCompleted();
    assertThat(execute(cluster, restart)).isCompleted();
    assertThat(charges).hasValue(2);
  }

  @Test
  void theExpectedRunIsStillCheckedAfterAClusterRestart() {
    TestCluster cluster = started();
    long firstRun = currentRun(cluster);
    assertThat(execute(cluster, signalRequest("continue", firstRun))).isCompleted();
    cluster.crashAll();
    for (int node = 1; node <= 3; node++) {
      cluster.restart(node);
    }
    cluster.elect(2);
    cluster.settle();
    assertThat(execute(cluster, signalRequest("continue", firstRun))).isCompleted();
    assertReplaced(execute(cluster, terminateRequest(currentRun(cluster) + 1)));
  }

  @Test
  void aDeposedLeaderDoesNotAnswerAStartWithADeletedRun() {
    TestCluster cluster = started();
    long deleted = currentRun(cluster);
    assertThat(execute(cluster, terminateRequest(deleted))).isCompleted();
    cluster.elect(2);
    cluster.commit();
    cluster.deliver(2);
    var deletion = cluster.engine(2).requests().execute(new Request.Delete("w", deleted, "d"));
    cluster.commit();
    cluster.deliver(2);
    assertThat(deletion).isCompletedWithValue(new Answer.Accepted());

    WorkflowEngine deposed = cluster.engine(1);
    Request.Start start = new Request.Start("order", 0, "w", new byte[] {'"', '"'});
    assertThat(deposed.requests().execute(start, false)).as("waits for a read barrier").isNull();
    cluster.settle();

    CompletableFuture<Answer> answer = deposed.requests().execute(start);
    assertThatThrownBy(() -> answer.getNow(null))
        .cause()
        .hasFieldOrPropertyWithValue("code", RefusedException.Code.NO_LEADER);
  }
}
