package io.raftoral.simulation.workflow;

import io.raftoral.workflow.internal.engine.runtime.EngineRuntime;
import java.util.Arrays;

/**
 * Runs engine threads one at a time, in an order that the event queue determines.
 *
 * <p>Both implementations produce the same events and trace hash. {@link ScheduledThreads} runs
 * virtual threads on the simulator's thread, which needs a non-public JDK constructor. {@link
 * HandedOverThreads} passes control from thread to thread, which works on any JDK at a third of the
 * speed.
 */
public sealed interface EngineThreads permits ScheduledThreads, HandedOverThreads {

  /** Schedules a thread's next turn, in which it runs until it parks. */
  @FunctionalInterface
  interface Turns {
    /** Runs {@code turn} as an event of its own, soon; never, if the process has died by then. */
    void soon(Runnable turn);
  }

  /** The thread implementations. */
  enum Kind {
    /** Virtual threads on the simulator's own scheduler. */
    SCHEDULED,
    /** Virtual threads on the JDK's scheduler, with an explicit handoff of control. */
    HANDED_OVER;

    /** Returns the fastest implementation that this JVM supports. */
    public static Kind best() {
      return ScheduledThreads.available() ? SCHEDULED : HANDED_OVER;
    }

    @Override
    public String toString() {
      return this == SCHEDULED ? "own scheduler" : "handed over";
    }

    EngineThreads open(Turns turns) {
      return this == SCHEDULED ? new ScheduledThreads(turns) : new HandedOverThreads(turns);
    }
  }

  /** A thread that runs {@code body} when its first turn comes. */
  EngineRuntime.EngineThread spawn(String name, Runnable body);

  /** Returns the running thread. */
  EngineRuntime.EngineThread current();

  /**
   * Parks the calling thread until it is woken or interrupted. Returns immediately if that has
   * already happened.
   */
  void park();

  /** Yields to other threads. */
  void pause();

  /** Returns a thread's stack trace without the simulator's frames. */
  static StackTraceElement[] shown(Thread thread) {
    return Arrays.stream(thread.getStackTrace())
        .filter(frame -> !frame.getClassName().startsWith(SimRuntime.class.getName()))
        .filter(frame -> !frame.getClassName().startsWith(ScheduledThreads.class.getName()))
        .filter(frame -> !frame.getClassName().startsWith(HandedOverThreads.class.getName()))
        .toArray(StackTraceElement[]::new);
  }
}
