package io.raftoral.workflow;

/**
 * How the branches and handlers of a run are scheduled. A run keeps the scheduler with which it
 * started. Side effects run in parallel under either scheduler.
 *
 * <p>Only edition 1 has a choice. Prefer {@code @DistributedWorkflow(edition = 2)}.
 */
public enum Scheduling {
  /**
   * Selects {@link #COOPERATIVE}, unless static analysis of the workflow finds code that depends on
   * {@link #THREADS}. This is the default.
   */
  AUTOMATIC,

  /**
   * Branches and handlers take turns, and switch only where they wait. They share the run's fields,
   * and handlers may wait and call side effects. Applies to runs that start after every member has
   * been upgraded to code that selects this scheduler.
   */
  COOPERATIVE,

  /**
   * Branches run in parallel. They read a snapshot of the replicated variables and cannot assign
   * them, and handlers cannot wait.
   */
  THREADS
}
