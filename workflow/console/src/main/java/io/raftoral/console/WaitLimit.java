package io.raftoral.console;

import io.raftoral.console.web.Problem.ProblemException;
import io.raftoral.console.web.Route;
import java.util.concurrent.Semaphore;

/**
 * Limits requests that wait for a workflow. Each holds a connection, and together they must leave
 * enough connections for heartbeats, task results and signals.
 */
final class WaitLimit {
  static final int MAX_RESULTS = 2_048;
  static final int MAX_UPDATES_AND_QUERIES = 1_024;
  static final int MAX_WATCHES = 512;

  private final Semaphore permits;
  private final String refusal;

  WaitLimit(int max, String what) {
    permits = new Semaphore(max);
    refusal = "this console already serves " + max + " " + what + ": retry, or use more consoles";
  }

  /** Returns an action that counts against this limit. */
  Route.Action around(Route.Action action) {
    return call -> {
      if (!permits.tryAcquire()) {
        throw new ProblemException(429, "OVERLOADED", refusal);
      }
      try {
        return action.answer(call);
      } finally {
        permits.release();
      }
    };
  }
}
