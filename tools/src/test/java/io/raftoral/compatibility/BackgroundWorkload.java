package io.raftoral.compatibility;

import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.awaitility.Awaitility;

/**
 * Keeps a cluster under load during an upgrade test. It runs small workflows sequentially, and
 * records each unexpected outcome.
 */
final class BackgroundWorkload implements AutoCloseable {
  /** Limits the number of runs, because the tests list all of them repeatedly. */
  private static final Duration INTERVAL = Duration.ofMillis(200);

  private final RaftoralClient client;
  private final Semaphore pauseLock = new Semaphore(1);
  private final List<String> faults = new ArrayList<>();
  private final Thread thread = new Thread(this::run, "load");
  private volatile boolean stopped;
  private final AtomicInteger successCount = new AtomicInteger();

  BackgroundWorkload(RaftoralClient client) {
    this.client = client;
    thread.start();
  }

  /** Pauses the workload while an action runs. */
  void runPaused(Runnable action) {
    pauseLock.acquireUninterruptibly();
    try {
      action.run();
    } finally {
      pauseLock.release();
    }
  }

  /** Returns the number of successful workflows. */
  int done() {
    return successCount.get();
  }

  /** Waits until {@code count} more workflows have succeeded. */
  void awaitMore(int count) {
    int target = done() + count;
    Awaitility.await("more workflows to succeed")
        .atMost(Duration.ofMinutes(1))
        .until(() -> done() >= target);
  }

  private void run() {
    for (int i = 0; !stopped; i++) {
      LockSupport.parkNanos(INTERVAL.toNanos());
      pauseLock.acquireUninterruptibly();
      String id = "load-" + i;
      try {
        client.start("part", id, "7");
        client.handle(id, String.class).signal("finish", id, "done ");
        String result = client.handle(id, String.class).result();
        if (result.equals("done 7")) {
          successCount.incrementAndGet();
        } else {
          faults.add(id + " returned " + result);
        }
      } catch (RaftoralException e) {
        faults.add(id + ": " + e);
      } finally {
        pauseLock.release();
      }
    }
  }

  /** Stops the workload, and returns the unexpected outcomes. */
  List<String> end() throws InterruptedException {
    stopped = true;
    thread.join();
    return faults;
  }

  @Override
  public void close() {
    stopped = true;
  }
}
