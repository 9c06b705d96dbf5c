package io.raftoral.workflow.internal.node;

import io.raftoral.transport.RequestFailedException;
import io.raftoral.workflow.internal.support.Futures;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * Tracks which members this node's latest request failed to reach. A routing hint: a wrong entry
 * costs one extra hop. Thread-safe.
 */
final class Reachability {
  /** How often an unreachable member is probed while requests avoid it. */
  static final long PROBE_MS = 1_000;

  /** When each unreachable member is due for its next probe, on the monotonic clock. */
  private final Map<Long, Long> nextProbeNanos = new ConcurrentHashMap<>();

  boolean isUnreachable(long node) {
    return nextProbeNanos.containsKey(node);
  }

  void responded(long node) {
    if (isUnreachable(node)) {
      nextProbeNanos.remove(node);
    }
  }

  void failed(long node, Throwable failure, long nowNanos) {
    if (isNetworkFailure(failure)) {
      nextProbeNanos.putIfAbsent(node, nowNanos);
    }
  }

  /** Returns true if the caller should probe the member now; at most once per {@link #PROBE_MS}. */
  boolean claimProbe(long node, long nowNanos) {
    Long dueNanos = nextProbeNanos.get(node);
    return dueNanos != null
        && nowNanos - dueNanos >= 0
        && nextProbeNanos.replace(
            node, dueNanos, nowNanos + TimeUnit.MILLISECONDS.toNanos(PROBE_MS));
  }

  /** Whether another route might have succeeded. */
  static boolean isNetworkFailure(Throwable failure) {
    return Futures.unwrap(failure) instanceof RequestFailedException failed
        && switch (failed.reason()) {
          case UNREACHABLE, REFUSED, TIMED_OUT, CONNECTION_LOST -> true;
          case OVERLOADED, TOO_LARGE, FAILED, CLOSED -> false;
        };
  }
}
