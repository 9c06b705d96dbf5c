package io.raftoral.workflow.engine.state;

/** Whether a process may pass a place of a queue from one of its side effects to the next, without asking. */
public enum Lending {
  /** Nobody waits: for as long as that stays so. */
  FREELY,
  /** Side effects wait: for a moment, in which those of the process that has the place overtake the others. */
  BRIEFLY,
  /** Runs wait, or the queue has to decide about each who begins. */
  NOT
}
