package io.raftoral.workflow.internal.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.RunDivergence;
import io.raftoral.workflow.RunProblem;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import java.time.Instant;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class DivergenceReporterTest {
  private final RequestThreads threads = new RequestThreads("n1", 100);
  private final BlockingQueue<String> accepted = new LinkedBlockingQueue<>();

  @AfterEach
  void closeThreads() {
    threads.close();
  }

  @Test
  void aReportWhoseFutureFailsDoesNotBlockLaterOnes() throws InterruptedException {
    reportTwo(
        () -> CompletableFuture.failedFuture(new IllegalStateException("broken by the test")));
    assertThat(accepted.poll(60, TimeUnit.SECONDS)).isEqualTo("second");
  }

  @Test
  void aReportWhoseSendingThrowsDoesNotBlockLaterOnes() throws InterruptedException {
    reportTwo(() -> {
      throw new IllegalStateException("broken by the test");
    });
    assertThat(accepted.poll(60, TimeUnit.SECONDS)).isEqualTo("second");
  }

  @Test
  void aReportIsRetriedWhileThereIsNoLeader() throws InterruptedException {
    reportTwo(() ->
        CompletableFuture.completedFuture(
            new Answer.Refused(Answer.Refusal.NO_LEADER, "no leader")));
    assertThat(accepted.poll(60, TimeUnit.SECONDS)).isEqualTo("first");
    assertThat(accepted.poll(60, TimeUnit.SECONDS)).isEqualTo("second");
  }

  private void reportTwo(Supplier<CompletableFuture<Answer>> firstAttempt) {
    AtomicBoolean first = new AtomicBoolean(true);
    DivergenceReporter reporter =
        new DivergenceReporter(
            report -> {
              if (first.getAndSet(false)) {
                return firstAttempt.get();
              }
              accepted.add(report.workflowId());
              return CompletableFuture.completedFuture(new Answer.Accepted());
            },
            threads);
    RunProblem problem = RunProblem.of(RunProblem.Kind.ENGINE_FAILURE, "a problem");
    RunDivergence divergence = new RunDivergence("n1", Instant.EPOCH, problem);
    reporter.enqueue(new Request.Diverged("first", 1, divergence, "a"));
    reporter.enqueue(new Request.Diverged("second", 2, divergence, "b"));
  }
}
