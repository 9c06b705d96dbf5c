package io.raftoral.simulation.workload;

import io.raftoral.simulation.workload.ProgramCheck.Origin;

/**
 * Tracks which runs of a workflow ID are current for its client. After retention has deleted a run,
 * its ID may start a new <i>generation</i>, and in each generation an operator may restart the run.
 * Lagging nodes and late responses may still report superseded runs.
 */
final class IdGenerations {
  private int number = 1;
  private long lastRunOfPreviousGeneration;
  private Origin origin = Origin.NONE;

  /** Returns the current generation's number, from 1. */
  int number() {
    return number;
  }

  /** Returns the source of the current or requested restart. */
  Origin origin() {
    return origin;
  }

  /** Whether a run belongs to an earlier generation, or was restarted. */
  boolean isPast(long run) {
    return run <= Math.max(lastRunOfPreviousGeneration, origin.run());
  }

  /** Starts a new generation, because the ID was reused. */
  void next(long last) {
    number++;
    lastRunOfPreviousGeneration = last;
    origin = Origin.NONE;
  }

  /** Records that the client will request a restart of this run from a journal position. */
  void restart(long run, long position) {
    origin = new Origin(run, position);
  }

  /**
   * Resolves a restart request with an unknown outcome, after its source run was deleted.
   *
   * @param newest the ID's newest run on any node
   * @return whether the restart took effect; if not, it never will
   */
  boolean wasRestarted(long newest) {
    boolean restarted = newest > origin.run();
    if (!restarted) {
      origin = Origin.NONE;
    }
    return restarted;
  }
}
