package io.raftoral.workflow;

import java.util.List;

/**
 * The suggested restart point of a run, and the steps that a restart would keep or repeat; see
 * {@link RaftoralClient#restartPlan}.
 *
 * @param position the last journal position to keep
 * @param warning why that position is not clearly safe; empty if it is
 * @param positionRequired whether {@link RaftoralClient#restartPoint} refuses to return it
 * @param steps the run's side effects, children and sent messages
 */
public record RestartPlan(
    long position, String warning, boolean positionRequired, List<Step> steps) {
  /** Copies the list. */
  public RestartPlan {
    steps = List.copyOf(steps);
  }

  /**
   * A step, with all its attempts.
   *
   * @param position the lowest restart position that keeps its outcome
   * @param kind as in {@link HistoryEntry#kind}
   */
  public record Step(long position, String kind, String name, State state) {}

  /** What has become of a step. */
  public enum State {
    /** It succeeded, and no saga is known to have undone it. */
    DONE,
    /** Its last attempt failed or has an unknown outcome, or it is a child that failed. */
    FAILED,
    /** It succeeded, and the compensation that was registered before it has run. */
    UNDONE,
    /** It succeeded as part of a compensation. */
    COMPENSATION
  }

  /**
   * Returns the position for a restart that names none.
   *
   * @throws RefusedException with code {@code BAD_REQUEST} if {@link #positionRequired}
   */
  public long positionOrThrow() {
    if (positionRequired) {
      throw new RefusedException(
          RefusedException.Code.BAD_REQUEST, warning + ". Check its history, and pass a position");
    }
    return position;
  }
}
