package io.raftoral.workflow.engine.state;

/** Whether a process may pass a place of a queue from one of its side effects to the next, without asking. */
public enum Lending {
  /** Nobody waits: for as long as that stays so. */
  FREELY,
  /** Side effects wait, and one line alone has a turn: to some of them, so that processes take turns with several effects each. */
  TO_A_PARTY,
  /** Side effects wait, and several lines have turns: for a moment, in which those of the process that has the place overtake them. */
  BRIEFLY,
  /** Runs wait, or the queue has to decide about each who begins. */
  NOT
}
