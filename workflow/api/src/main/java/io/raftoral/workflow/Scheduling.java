package io.raftoral.workflow;

/**
 * How the branches and handlers of a run are scheduled. New runs are always {@link #COOPERATIVE},
 * and a stored run keeps the scheduler with which it started. Side effects run in parallel under
 * either scheduler.
 */
public enum Scheduling {
  /**
   * Branches and handlers take turns, and switch only where they wait. They share the run's fields,
   * and handlers may wait and call side effects.
   */
  COOPERATIVE,

  /**
   * Only in stored runs of edition 1. Branches run in parallel. They read a snapshot of the
   * replicated variables and cannot assign them, and handlers cannot wait.
   */
  THREADS
}
