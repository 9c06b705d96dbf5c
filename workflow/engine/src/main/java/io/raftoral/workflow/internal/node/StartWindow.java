package io.raftoral.workflow.internal.node;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftoral.workflow.internal.engine.runtime.ShortLock;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.SequencedSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Limits how many starts of a node's clients are in flight. A start passes through the log behind
 * the steps of earlier runs, so a burst enters only as fast as the cluster applies it. Otherwise
 * the apply backlog would grow until leases lapse. Thread-safe.
 */
final class StartWindow {
  /** Enough to fill several replication rounds. */
  static final int SIZE = 256;

  /** A start that passes the window. */
  interface PacedStart {
    boolean isNearDeadline();

    void attempt();
  }

  private final ShortLock lock = ShortLock.inner();

  @GuardedBy("lock")
  private final Set<PacedStart> inFlight = new HashSet<>();

  /** Bounded by the node's limit on concurrent requests. */
  @GuardedBy("lock")
  private final SequencedSet<PacedStart> waiting = new LinkedHashSet<>();

  /** Returns whether the start may proceed now. Otherwise it is queued. */
  boolean enter(PacedStart start) {
    lock.lock();
    try {
      boolean fits = inFlight.size() < SIZE;
      (fits ? inFlight : waiting).add(start);
      return fits;
    } finally {
      lock.unlock();
    }
  }

  /** Removes a start if it is present, and returns the one that may proceed instead, or null. */
  @Nullable PacedStart leave(PacedStart start) {
    lock.lock();
    try {
      waiting.remove(start);
      if (!inFlight.remove(start) || waiting.isEmpty()) {
        return null;
      }
      // Under sustained overload, the oldest start is always about to time out. Admitting it would
      // give every caller an unknown outcome.
      PacedStart next =
          waiting.getFirst().isNearDeadline() ? waiting.removeLast() : waiting.removeFirst();
      inFlight.add(next);
      return next;
    } finally {
      lock.unlock();
    }
  }
}
