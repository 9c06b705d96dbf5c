package io.raftoral.workflow;

/** What a schedule does at a due time if its previous run is still open. */
public enum OverlapPolicy {
  /** Skips the due time. */
  SKIP,
  /** Starts another run concurrently. */
  ALLOW,
  /**
   * Starts one run after the previous run ends. If several times become due in the meantime, only
   * the first is used.
   */
  BUFFER_ONE,
  /** Starts a run for every due time, sequentially. */
  BUFFER_ALL,
  /** Cancels the previous run and starts the next one after it ends. */
  CANCEL_OTHER,
  /** Terminates the previous run and starts the next one immediately. */
  TERMINATE_OTHER,
  /**
   * The default: delays the run until the previous one has ended and its queue accepts it. A
   * workflow that calls {@link Workflow#dueTime} gets a run for each due time, in order. Any other
   * gets one run for all the times that it has missed.
   */
  WAIT
}
