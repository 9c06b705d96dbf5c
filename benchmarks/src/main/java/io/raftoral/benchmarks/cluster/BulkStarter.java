package io.raftoral.benchmarks.cluster;

import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.WorkflowHandle;
import io.raftoral.workflow.WorkflowType;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/** Starts many workflows with bounded concurrency. Their IDs are {@code prefix-0} and so on. */
public final class BulkStarter<I, O extends @Nullable Object> {
  private static final int CONCURRENCY = 512;
  private static final int PROGRESS_INTERVAL = 1_000;

  private final RaftoralClient client;
  private final WorkflowType<I, O> type;
  private final IntConsumer progress;

  /** Creates a starter that periodically reports its count to {@code progress}. */
  public BulkStarter(RaftoralClient client, WorkflowType<I, O> type, IntConsumer progress) {
    this.client = client;
    this.type = type;
    this.progress = progress;
  }

  /** Starts the workflows without waiting for their results. */
  public void start(String prefix, int count, I input) throws InterruptedException {
    startAll(prefix, 0, count, input, started -> {});
  }

  /** Runs the workflows numbered {@code from} to {@code to}, exclusive, to completion. */
  public void run(String prefix, int from, int to, I input) throws InterruptedException {
    startAll(prefix, from, to, input, WorkflowHandle::result);
  }

  private void startAll(
      String prefix, int from, int to, I input, Consumer<WorkflowHandle<O>> afterStart)
      throws InterruptedException {
    Semaphore slots = new Semaphore(CONCURRENCY);
    AtomicReference<@Nullable RuntimeException> failure = new AtomicReference<>();
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (int i = from; i < to && failure.get() == null; i++) {
        if (i % PROGRESS_INTERVAL == 0) {
          progress.accept(i);
        }
        String id = prefix + "-" + i;
        slots.acquire();
        threads.execute(() -> {
          try {
            afterStart.accept(client.start(type, id, input));
          } catch (RuntimeException e) {
            failure.compareAndSet(null, e);
          } finally {
            slots.release();
          }
        });
      }
    }
    RuntimeException failed = failure.get();
    if (failed != null) {
      throw failed;
    }
  }
}
