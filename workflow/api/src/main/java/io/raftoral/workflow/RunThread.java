package io.raftoral.workflow;

import java.util.List;

/**
 * A thread that is executing a run's code or one of its side effects.
 *
 * @param activity what the thread is doing
 * @param stack its stack frames, innermost first
 */
public record RunThread(RunActivity activity, List<String> stack) {
  /** Copies {@code stack}. */
  public RunThread {
    stack = List.copyOf(stack);
  }
}
