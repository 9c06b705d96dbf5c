package io.raftoral.workflow;

/**
 * Determines what a {@linkplain RaftoralClient#restart(String, long, LaterSignals, String) restart}
 * does with signals and updates that the workflow received after the restart position. Those that
 * were still pending are always delivered.
 */
public enum LaterSignals {
  /** Redelivers them, because the restart discards their effect on the run. */
  DELIVER_AGAIN,
  /** Drops them. Use this if they were incorrect, or will be sent again with new request IDs. */
  DROP
}
