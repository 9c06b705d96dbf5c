package io.raftoral.simulation.workflow;

import io.raftoral.workflow.internal.engine.runtime.EngineRuntime;
import java.util.Arrays;
import java.util.Objects;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs virtual threads on the JDK's scheduler, one at a time, using only public APIs. The simulator
 * hands a semaphore (the baton) to a thread, and waits until the thread returns it.
 *
 * <p>Parking behaves as in {@link ScheduledThreads}: waking a running or paused thread gives it a
 * permit for its next {@link #park}.
 */
final class HandedOverThreads implements EngineThreads {
  private static final Logger LOG = LoggerFactory.getLogger(HandedOverThreads.class);

  /** Generous, because side effects may be allowed to block. */
  private static final long WARN_AFTER_MS = 10_000;

  private final Turns turns;
  private final long warnAfterMs;
  private final Consumer<String> onWarning;
  private @Nullable BatonThread runningThread;

  /**
   * The failure message if the test stopped waiting for a thread. That thread keeps the baton, so
   * no other can run.
   */
  private @Nullable String stuckThreadMessage;

  HandedOverThreads(Turns turns) {
    this(turns, WARN_AFTER_MS, LOG::warn);
  }

  /** Creates a scheduler that warns of threads that keep the baton for this long, in real time. */
  HandedOverThreads(Turns turns, long warnAfterMs, Consumer<String> onWarning) {
    this.turns = turns;
    this.warnAfterMs = warnAfterMs;
    this.onWarning = onWarning;
  }

  @Override
  public EngineRuntime.EngineThread spawn(String name, Runnable body) {
    BatonThread thread = new BatonThread();
    // The JDK retains a thread that is started directly until it ends, which those of a dead
    // process never do. It holds an executor, and thereby its threads, only weakly.
    Executors.newThreadPerTaskExecutor(
            task -> thread.thread = Thread.ofVirtual().name(name).unstarted(task))
        .execute(() -> thread.runBody(body));
    turns.soon(thread);
    return thread;
  }

  @Override
  public EngineRuntime.EngineThread current() {
    return self();
  }

  @Override
  public void park() {
    self().park();
  }

  @Override
  public void pause() {
    self().pause();
  }

  private BatonThread self() {
    BatonThread caller = runningThread;
    if (caller == null || caller.thread != Thread.currentThread()) {
      throw new IllegalStateException("not a thread of this runtime: " + Thread.currentThread());
    }
    return caller;
  }

  private final class BatonThread implements EngineRuntime.EngineThread, Runnable {
    private final Semaphore baton = new Semaphore(0);
    private final Semaphore batonReturned = new Semaphore(0);
    private @Nullable Thread thread;
    private boolean parked;
    private boolean permit;
    private boolean ended;

    private void runBody(Runnable body) {
      baton.acquireUninterruptibly();
      try {
        body.run();
      } finally {
        ended = true;
        batonReturned.release();
      }
    }

    /** Hands the baton to this thread, and waits until the thread gives it back. */
    @Override
    public void run() {
      if (stuckThreadMessage != null) {
        throw new AssertionError(stuckThreadMessage);
      }
      if (!ended) {
        runningThread = this;
        baton.release();
        boolean warned = false;
        while (!hasReturned()) {
          String location = warned ? "" : location();
          if (!location.isEmpty()) {
            warned = true;
            onWarning.accept(waitingAt(location));
          }
        }
        runningThread = null;
      }
    }

    private String waitingAt(String location) {
      return "the simulated cluster waits for "
          + Objects.requireNonNull(thread).getName()
          + ", which loops or blocks at "
          + location;
    }

    /** Returns the topmost stack frame outside the JDK, or an empty string. */
    private String location() {
      return Arrays.stream(stackTrace())
          .filter(each -> !each.getClassName().startsWith("java."))
          .map(StackTraceElement::toString)
          .findFirst()
          .orElse("");
    }

    /**
     * Waits for the baton, and returns false when it is time to warn.
     *
     * @throws AssertionError if the test is interrupted, for example by its timeout
     */
    private boolean hasReturned() {
      try {
        return batonReturned.tryAcquire(warnAfterMs, TimeUnit.MILLISECONDS);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        stuckThreadMessage = waitingAt(location());
        throw new AssertionError(stuckThreadMessage, e);
      }
    }

    private void park() {
      if (permit) {
        permit = false;
        return;
      }
      if (Thread.currentThread().isInterrupted()) {
        return;
      }
      parked = true;
      batonReturned.release();
      baton.acquireUninterruptibly();
      // As in the JDK, all wake-ups before a parked thread resumes count as one.
      permit = false;
    }

    private void pause() {
      turns.soon(this);
      batonReturned.release();
      baton.acquireUninterruptibly();
    }

    @Override
    public void wake() {
      if (ended) {
        return;
      }
      if (parked) {
        parked = false;
        turns.soon(this);
      } else {
        permit = true;
      }
    }

    @Override
    public void interrupt() {
      if (thread != null && !ended) {
        thread.interrupt();
        wake();
      }
    }

    @Override
    public StackTraceElement[] stackTrace() {
      return thread == null ? new StackTraceElement[0] : EngineThreads.shown(thread);
    }
  }
}
