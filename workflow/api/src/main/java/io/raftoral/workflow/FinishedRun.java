package io.raftoral.workflow;

import java.io.InputStream;
import java.time.Instant;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A run that is passed to a {@link HistoryExporter}. Its input, result, variables and history are
 * read on demand, and must be read before the exporter returns.
 *
 * <p>Nothing is decrypted: an encrypted value is the JSON string {@code "encrypted(KEY:BYTES)"},
 * and an encrypted failure message has the same form.
 */
public interface FinishedRun {
  /**
   * Returns the key for deduplication. It combines the cluster ID, the end time and the run number,
   * because a cluster that is restored from a backup reuses run numbers.
   */
  default String key() {
    return clusterId() + "-" + endedAt().toEpochMilli() + "-" + run();
  }

  /** Returns the cluster's random ID. */
  String clusterId();

  /** Returns the run number. */
  long run();

  /** Returns the workflow ID, which several runs may share. */
  String workflowId();

  /** Returns the name of the workflow type. */
  String type();

  /** Returns the version of the workflow type. */
  int version();

  /** Returns how the run ended. */
  RunStatus status();

  /** Returns the start time. */
  Instant startedAt();

  /** Returns the end time. */
  Instant endedAt();

  /** Returns the run number of the parent; 0 if there is none. */
  long parentRun();

  /** Returns the run that this one replaced by a restart or continue-as-new; 0 if there is none. */
  long previousRun();

  /**
   * Identifies the latest restore of the exporting cluster, usually by its {@link Backup#id}; null
   * if the cluster was never restored.
   */
  @Nullable String restoredFrom();

  /** Returns the run's headers. */
  Map<String, String> headers();

  /** Returns the input as JSON. */
  String inputJson();

  /** Returns the result as JSON; null unless the run completed. */
  @Nullable String resultJson();

  /**
   * Returns the final values of the replicated variables as JSON, by name. To limit memory use, a
   * value that is kept in the {@link PayloadStore} is replaced by a string that refers to it;
   * {@link #openHistory} includes its content.
   */
  Map<String, String> variables();

  /** Returns the class name of the exception that ended the run; null if there is none. */
  @Nullable String failureType();

  /**
   * Returns that exception's message, or the reason given for ending the run; null if there is
   * none.
   */
  @Nullable String failureMessage();

  /**
   * Opens the complete run, including its large values, in the file format of {@link
   * Replayer#ofExport}. It may be larger than the heap.
   */
  InputStream openHistory();
}
