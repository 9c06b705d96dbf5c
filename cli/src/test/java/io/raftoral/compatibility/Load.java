package io.raftoral.compatibility;

import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import org.awaitility.Awaitility;

/** Runs small workflows sequentially, and records each unexpected outcome. */
final class Load implements AutoCloseable {
  private final RaftoralClient client;
  private final Semaphore turn = new Semaphore(1);
  private final List<String> faults = new ArrayList<>();
  private final Thread thread = new Thread(this::run, "load");
  private volatile boolean over;
  private final AtomicInteger done = new AtomicInteger();

  Load(RaftoralClient client) {
    this.client = client;
    thread.start();
  }

  /** Pauses the workload while an action runs. */
  void pausedWhile(Runnable look) {
    turn.acquireUninterruptibly();
    try {
      look.run();
    } finally {
      turn.release();
    }
  }

  /** Returns the number of successful workflows. */
  int done() {
    return done.get();
  }

  /** Waits until {@code count} more workflows have succeeded. */
  void awaitMore(int count) {
    int enough = done() + count;
    Awaitility.await("the load to go on")
        .atMost(Duration.ofMinutes(1))
        .until(() -> done() >= enough);
  }

  private void run() {
    for (int i = 0; !over; i++) {
      turn.acquireUninterruptibly();
      String id = "load-" + i;
      try {
        client.start("part", id, "7");
        client.handle(id, String.class).signal("finish", id, "done ");
        String result = client.handle(id, String.class).result();
        if (result.equals("done 7")) {
          done.incrementAndGet();
        } else {
          faults.add(id + " returned " + result);
        }
      } catch (RaftoralException e) {
        faults.add(id + ": " + e);
      } finally {
        turn.release();
      }
    }
  }

  /** Stops the workload, and returns the unexpected outcomes. */
  List<String> end() throws InterruptedException {
    over = true;
    thread.join();
    return faults;
  }

  @Override
  public void close() {
    over = true;
  }
}
