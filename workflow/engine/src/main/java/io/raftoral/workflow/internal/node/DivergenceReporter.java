package io.raftoral.workflow.internal.node;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.workflow.internal.client.Deadline;
import io.raftoral.workflow.internal.support.Futures;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Answer.Refusal;
import io.raftoral.workflow.internal.wire.Request;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.slf4j.Logger;

/**
 * Sends this node's divergence reports to the leader, retrying while the leader is unavailable. A
 * divergence is a mismatch between workflow code and a run's journal. Thread-safe.
 */
final class DivergenceReporter {
  /** The limit on queued reports. */
  static final int MAX_QUEUED_REPORTS = 1_000;

  private static final Logger log = QueuedLog.of(DivergenceReporter.class);

  private final Function<Request.Diverged, CompletableFuture<Answer>> toLeader;
  private final RequestThreads threads;
  private final BlockingQueue<Request.Diverged> pendingReports =
      new ArrayBlockingQueue<>(MAX_QUEUED_REPORTS);
  private final AtomicBoolean sending = new AtomicBoolean();

  DivergenceReporter(
      Function<Request.Diverged, CompletableFuture<Answer>> toLeader, RequestThreads threads) {
    this.toLeader = toLeader;
    this.threads = threads;
  }

  /**
   * Queues a divergence report; reports are sent one at a time. A faulty release can make every
   * open run diverge at once. Reports that do not fit in the queue are dropped: those divergences
   * are still logged and counted locally, and are reported if they recur.
   */
  void enqueue(Request.Diverged report) {
    if (pendingReports.offer(report)) {
      startSending();
    } else {
      log.debug("The report queue is full; dropping {}", report.shown());
    }
  }

  private void startSending() {
    if (!pendingReports.isEmpty() && sending.compareAndSet(false, true)) {
      threads.schedule(0, () -> sendNext(0));
    }
  }

  private void sendNext(int retries) {
    Request.Diverged report = pendingReports.peek();
    if (report == null) {
      sending.set(false);
      startSending();
      return;
    }
    Futures.whenDone(
        send(report),
        response -> {
          if (response instanceof Answer.Refused refused && refused.refusal().retryable()) {
            threads.schedule(Deadline.pauseMs(retries), () -> sendNext(retries + 1));
            return;
          }
          if (response instanceof Answer.Refused refused
              && refused.refusal() != Refusal.UNKNOWN_WORKFLOW) {
            log.warn("The cluster rejected {}: {}", report.shown(), refused.message());
          }
          advance();
        },
        failure -> {
          // Not retried: an unavailable leader is a refusal, so this failure may be caused by the
          // report itself.
          log.warn("Cannot send {} to the leader", report.shown(), failure);
          advance();
        });
  }

  private CompletableFuture<Answer> send(Request.Diverged report) {
    try {
      return toLeader.apply(report);
    } catch (RuntimeException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  private void advance() {
    pendingReports.remove();
    threads.schedule(0, () -> sendNext(0));
  }
}
