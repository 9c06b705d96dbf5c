package io.raftoral.workflow.internal.engine.runtime;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftoral.proto.log.QueuedLog;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;

/**
 * Keeps the scheduling of virtual threads fair while all carriers are busy.
 *
 * <p>The JDK's scheduler has a queue for each platform thread that starts or wakes virtual threads,
 * and a carrier stays with one queue until that is empty. Busy workflows keep the apply thread's
 * queue from ever becoming empty. Threads that a timer or the network has woken, such as shadows,
 * side effects and the host's own, would then never run.
 *
 * <p>So when the {@link CarrierCompensator}'s probe is late, the engine collects its wakeups and
 * submits them in rounds. A round starts when the previous one has left its queue, at which point
 * the carriers turn to the other queues. A short round ends this mode.
 *
 * <p>Carriers belong to the process, so there is one instance. Thread-safe.
 */
final class WakeupRounds {
  static final WakeupRounds INSTANCE = new WakeupRounds();

  private static final Logger LOG = QueuedLog.of(WakeupRounds.class);
  private static final long SHORT_ROUND_NANOS = 10_000_000;

  /** Written under the lock. */
  private volatile boolean collecting;

  /** Bounded by the number of threads, since a thread is woken once for each wait. */
  @GuardedBy("this")
  private List<Runnable> nextRound = new ArrayList<>();

  private WakeupRounds() {}

  /** Starts or wakes a virtual thread, now or in the next round. */
  void submit(Runnable wakeup) {
    // A virtual thread submits to its own carrier, and must not wait for a monitor.
    if (!collecting || Thread.currentThread().isVirtual() || !tryCollect(wakeup)) {
      wakeup.run();
    }
  }

  private synchronized boolean tryCollect(Runnable wakeup) {
    return collecting && nextRound.add(wakeup);
  }

  synchronized void begin() {
    if (!collecting) {
      Thread.ofPlatform().daemon().name("raftoral-carriers-rounds").start(this::run);
      collecting = true;
    }
  }

  private void run() {
    try {
      // The first round is empty, and only lets the existing queues drain.
      var _ = runRound();
      long roundNanos;
      do {
        roundNanos = runRound();
      } while (roundNanos >= SHORT_ROUND_NANOS);
    } finally {
      takeRound(false).forEach(WakeupRounds::deliver);
    }
  }

  private long runRound() {
    long startNanos = System.nanoTime();
    takeRound(true).forEach(WakeupRounds::deliver);
    CompletableFuture.runAsync(() -> {}, Thread::startVirtualThread).join();
    return System.nanoTime() - startNanos;
  }

  private synchronized List<Runnable> takeRound(boolean keepCollecting) {
    collecting = keepCollecting;
    List<Runnable> round = nextRound;
    nextRound = new ArrayList<>();
    return round;
  }

  private static void deliver(Runnable wakeup) {
    try {
      wakeup.run();
    } catch (RuntimeException | Error e) {
      // The rest of the round must not be lost.
      LOG.error(
          "A workflow thread could not be started, so its run is stalled: restart this node", e);
    }
  }
}
