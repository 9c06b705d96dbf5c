package io.raftoral.server;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftoral.proto.log.QueuedLog;
import io.raftoral.server.NotAppliedException.Reason;
import io.raftoral.server.internal.ReplicaHost;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/** Writes snapshots one at a time, on the host's snapshot thread. Thread-safe. */
final class SnapshotJobs {
  private static final Logger log = QueuedLog.of(SnapshotJobs.class);
  private static final int MAX_QUEUED = 16;

  final LongAdder failures = new LongAdder();

  private final String name;
  private final StateMachineAdapter state;
  private final ReplicaHost host;

  /** The first job is running. */
  @GuardedBy("this")
  private final Deque<SnapshotJob> queue = new ArrayDeque<>();

  @GuardedBy("this")
  private @Nullable String stopReason;

  private record SnapshotJob(boolean export, CompletableFuture<WrittenSnapshot> future) {}

  SnapshotJobs(String name, StateMachineAdapter state, ReplicaHost host) {
    this.name = name;
    this.state = state;
    this.host = host;
  }

  /** Durably stores a snapshot of everything that has been applied. */
  CompletableFuture<@Nullable Void> store() {
    CompletableFuture<@Nullable Void> stored = new CompletableFuture<>();
    var ignored =
        enqueue(false)
            .handle((written, failure) ->
                failure == null ? stored.complete(null) : stored.completeExceptionally(failure));
    return stored;
  }

  /**
   * Writes a temporary snapshot that includes the application's state, even if that is kept on
   * disk. The caller closes it.
   */
  CompletableFuture<WrittenSnapshot> export() {
    return enqueue(true);
  }

  private synchronized CompletableFuture<WrittenSnapshot> enqueue(boolean export) {
    if (stopReason != null) {
      return CompletableFuture.failedFuture(new NotAppliedException(Reason.STOPPED, stopReason));
    }
    if (!export && queue.size() > 1 && !queue.getLast().export()) {
      return queue.getLast().future();
    }
    if (queue.size() == MAX_QUEUED) {
      return CompletableFuture.failedFuture(
          new NotAppliedException(
              Reason.OVERLOADED,
              MAX_QUEUED + " snapshots are pending; retry after some have completed"));
    }
    SnapshotJob job = new SnapshotJob(export, new CompletableFuture<>());
    queue.add(job);
    if (queue.size() == 1) {
      host.runSnapshotTask(() -> capture(job));
    }
    return job.future();
  }

  private void capture(SnapshotJob job) {
    long startNanos = host.nanoTime();
    try {
      PendingSnapshot pending = state.capture(job.export());
      // A separate task, so that the simulator can apply commands in between.
      host.runSnapshotTask(() -> write(job, pending, startNanos));
    } catch (Exception | Error e) {
      failed(job, e);
    }
  }

  private void write(SnapshotJob job, PendingSnapshot pending, long startNanos) {
    WrittenSnapshot written;
    try {
      written = state.write(pending);
      if (!job.export()) {
        try (written) {
          state.commit(written.blob(), written.metadata().index());
        }
      }
    } catch (Exception | Error e) {
      failed(job, e);
      return;
    }
    log.info(
        "Server {} wrote a snapshot{} at log entry {}: {} bytes in {} ms",
        name,
        job.export() ? " for a follower or a backup" : "",
        written.metadata().index(),
        written.blob().size(),
        TimeUnit.NANOSECONDS.toMillis(host.nanoTime() - startNanos));
    startNext();
    if (!job.future().complete(written)) {
      written.close();
    }
  }

  private void failed(SnapshotJob job, Throwable cause) {
    if (!(cause instanceof CancellationException || cause instanceof NotAppliedException)) {
      failures.increment();
      host.snapshotFailed(cause instanceof Exception e ? e : new ExecutionException(cause));
      log.warn(
          "Server {} could not write a snapshot. Its log grows until a retry succeeds",
          name,
          cause);
    }
    startNext();
    job.future()
        .completeExceptionally(
            cause instanceof NotAppliedException
                ? cause
                : new RaftServerException(
                    "server " + name + " cannot write a snapshot: " + cause, cause));
  }

  private synchronized void startNext() {
    queue.poll();
    SnapshotJob next = queue.peek();
    if (next != null) {
      host.runSnapshotTask(() -> capture(next));
    }
  }

  /** Fails all jobs. No snapshot is stored after this method has returned. */
  void stop(String reason) {
    List<SnapshotJob> abandoned;
    synchronized (this) {
      stopReason = reason;
      abandoned = List.copyOf(queue);
      queue.clear();
    }
    state.close();
    host.runSnapshotTask(state::releaseSnapshot);
    abandoned.forEach(
        job -> job.future().completeExceptionally(new NotAppliedException(Reason.STOPPED, reason)));
  }
}
