package io.raftoral.workflow.internal.wire;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A worker's report about one {@link TaskExecution}. Its values are {@linkplain SealedResults
 * sealed}. A report without a result is a heartbeat.
 *
 * @param progress the latest progress as sealed JSON; empty if the task reported progress that
 *     cannot be stored, and null if it reported none
 * @param result the sealed result; {@link Result#UNKNOWN} if the worker interrupted the task
 * @param counts what the attempt has added to the run's counters; only read together with a result
 * @param released whether the worker returns the execution without having started it; the result,
 *     if any, then says why it cannot decode the input
 */
public record TaskReport(
    String execution,
    byte @Nullable [] progress,
    @Nullable Result result,
    Map<String, Long> counts,
    boolean released) {

  /** Returns a heartbeat. */
  public static TaskReport heartbeat(String execution, byte @Nullable [] progress) {
    return new TaskReport(execution, progress, null, Map.of(), false);
  }

  /** Returns a result without progress or counts. */
  public static TaskReport of(String execution, Result result) {
    return new TaskReport(execution, null, result, Map.of(), false);
  }

  /** Returns a report that the execution was never started. */
  public static TaskReport release(String execution) {
    return new TaskReport(execution, null, null, Map.of(), true);
  }

  /** Returns a report that the worker cannot decode the input. */
  public static TaskReport decline(String execution, Result failure) {
    return new TaskReport(execution, null, failure, Map.of(), true);
  }

  /** Returns whether the worker cannot decode the input. */
  public boolean isDeclined() {
    return released && result != null;
  }

  /** Returns whether this is the last report about its execution. */
  public boolean isFinal() {
    return result != null || released;
  }

  /** Returns an upper bound for the encoded size. */
  public long maxBytes() {
    long resultBytes = result == null ? 0 : Result.encode(result).getSerializedSize();
    return 256 + (progress == null ? 0 : progress.length) + resultBytes + 400L * counts.size();
  }
}
