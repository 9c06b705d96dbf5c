package io.raftoral.workflow.internal.engine.runtime;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.LinkedHashSet;
import java.util.SequencedSet;

/**
 * A fair, non-blocking semaphore that limits the side effects on platform threads. Without a limit,
 * a backlog of CPU-bound effects would leave the node's own threads too little CPU time to keep
 * their lease. Thread-safe.
 */
final class PlatformPermits {
  private final ShortLock lock = ShortLock.inner();

  @GuardedBy("lock")
  private final SequencedSet<Ticket> waiting = new LinkedHashSet<>();

  @GuardedBy("lock")
  private int available;

  PlatformPermits(int permits) {
    available = permits;
  }

  /**
   * Requests a permit. If it is granted later, {@code onGranted} runs on the thread that released
   * one.
   */
  EngineRuntime.PlatformPermit request(Runnable onGranted) {
    Ticket ticket = new Ticket(onGranted);
    lock.lock();
    try {
      if (available > 0) {
        available--;
        ticket.granted = true;
      } else {
        waiting.add(ticket);
      }
    } finally {
      lock.unlock();
    }
    return ticket;
  }

  private final class Ticket implements EngineRuntime.PlatformPermit {
    private final Runnable onGranted;
    private volatile boolean granted;

    Ticket(Runnable onGranted) {
      this.onGranted = onGranted;
    }

    @Override
    public boolean isGranted() {
      return granted;
    }

    @Override
    public void close() {
      Ticket next;
      lock.lock();
      try {
        if (!granted) {
          waiting.remove(this);
          return;
        }
        granted = false;
        if (waiting.isEmpty()) {
          available++;
          return;
        }
        next = waiting.removeFirst();
        next.granted = true;
      } finally {
        lock.unlock();
      }
      next.onGranted.run();
    }
  }
}
