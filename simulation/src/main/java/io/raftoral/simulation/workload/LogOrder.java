package io.raftoral.simulation.workload;

import java.util.HashMap;
import java.util.Map;
import java.util.TreeSet;

/**
 * Records the log indexes of requests and journal positions. A thread that has seen a position
 * applied must also observe every request before it in the log, regardless of failovers and
 * snapshots.
 */
final class LogOrder {
  /** The index of an event that is not in the log. */
  static final long NEVER = Long.MAX_VALUE;

  private record Request(String workflowId, String requestId) {}

  private record Position(long run, long position) {}

  private final Map<String, TreeSet<Long>> starts = new HashMap<>();
  private final Map<Request, TreeSet<Long>> requests = new HashMap<>();
  private final Map<Position, Long> positions = new HashMap<>();

  /** The group's clock at each request, by log index. */
  private final Map<Long, Long> arrivalsMs = new HashMap<>();

  private long clockMs;

  /** Advances the group's clock to the time of a command, unless it is already later. */
  void advanceClock(long timeMs) {
    clockMs = Math.max(clockMs, timeMs);
  }

  /** Records a start request. */
  void started(String workflowId, long index) {
    starts.computeIfAbsent(workflowId, any -> new TreeSet<>()).add(index);
  }

  /**
   * Returns the index of the last start request before {@code index}. Earlier requests belong to a
   * previous use of the ID.
   */
  long begun(String workflowId, long index) {
    TreeSet<Long> indexes = starts.get(workflowId);
    Long last = indexes == null ? null : indexes.lower(index);
    return last == null ? 0 : last;
  }

  /** Records a signal, update or cancellation. */
  void requested(String workflowId, String requestId, long index) {
    requests.computeIfAbsent(new Request(workflowId, requestId), any -> new TreeSet<>()).add(index);
    arrivalsMs.put(index, clockMs);
  }

  /** Whether the request at a log index arrived after a time on the group's clock. */
  boolean arrivedAfter(long index, long timeMs) {
    return arrivalsMs.getOrDefault(index, 0L) > timeMs;
  }

  /** Records the log entry that wrote these positions of a run. */
  void filled(long run, long first, int count, long index) {
    for (long position = first; position < first + count; position++) {
      // If the applier has dropped a run's last turn, a later entry writes those positions.
      positions.merge(new Position(run, position), index, Math::max);
    }
  }

  /** Returns a request's first index above {@code after}, or {@link #NEVER}. */
  long request(String workflowId, String requestId, long after) {
    TreeSet<Long> indexes = requests.get(new Request(workflowId, requestId));
    Long first = indexes == null ? null : indexes.higher(after);
    return first == null ? NEVER : first;
  }

  /** Returns the log index that wrote a position, or 0 if unknown. */
  long position(long run, long position) {
    return positions.getOrDefault(new Position(run, position), 0L);
  }
}
