package io.raftoral.workflow.internal.base;

/**
 * Marks the body of a side effect that a library calls for an application, such as a model or tool
 * call. The library chooses its options, so it gets no defaults and needs no time limit.
 */
public interface LibraryStep {
  /** Marks a step that leaves nothing to undo. Only warnings treat it as read-only. */
  interface Harmless extends LibraryStep {}

  /** Marks the body of a job, which gets the same defaults as a task. */
  interface Job extends LibraryStep {}
}
