package io.raftoral.workflow.internal.engine.cluster;

import io.raftoral.workflow.internal.engine.runtime.EngineRuntime;
import io.raftoral.workflow.internal.engine.runtime.ShortLock;
import java.util.ArrayDeque;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Delays clients' messages to runs that are trying to end, which a steady stream would otherwise
 * prevent. Safety does not depend on it. The node's limit on requests in flight bounds the delayed
 * proposals. Thread-safe.
 */
public final class MessageHolds {
  /** Well below the clients' timeouts, so that a slow handler does not fail the senders. */
  private static final long MAX_DELAY_MS = 1_000;

  private final EngineRuntime runtime;
  private final ShortLock lock = ShortLock.inner();

  /** By workflow ID. Changed under the lock. */
  private final Map<String, Hold> holds = new ConcurrentHashMap<>();

  private static final class Hold {
    final Queue<Runnable> proposals = new ArrayDeque<>();
    boolean released;
    boolean flushing;
  }

  MessageHolds(EngineRuntime runtime) {
    this.runtime = runtime;
  }

  public void hold(String workflowId) {
    try (ShortLock _ = lock.hold()) {
      holds.computeIfAbsent(workflowId, _ -> new Hold()).released = false;
    }
  }

  public void release(String workflowId) {
    try (ShortLock _ = lock.hold()) {
      Hold hold = holds.get(workflowId);
      if (hold != null) {
        hold.released = true;
        runtime.schedule(0, () -> flush(workflowId, hold));
      }
    }
  }

  /** Proposes a message now or later, but in the order of these calls. */
  public void submit(String workflowId, Runnable proposal) {
    if (!holds.containsKey(workflowId) || !tryDelay(workflowId, proposal)) {
      proposal.run();
    }
  }

  private boolean tryDelay(String workflowId, Runnable proposal) {
    try (ShortLock _ = lock.hold()) {
      Hold hold = holds.get(workflowId);
      if (hold == null) {
        return false;
      }
      if (hold.proposals.isEmpty()) {
        runtime.schedule(MAX_DELAY_MS, () -> flush(workflowId, hold));
      }
      return hold.proposals.add(proposal);
    }
  }

  private void flush(String workflowId, Hold hold) {
    for (boolean first = true; ; first = false) {
      Runnable next;
      try (ShortLock _ = lock.hold()) {
        if (first && hold.flushing) {
          return;
        }
        next = hold.proposals.poll();
        hold.flushing = next != null;
        if (next == null) {
          if (hold.released) {
            holds.remove(workflowId, hold);
          }
          return;
        }
      }
      next.run();
    }
  }
}
