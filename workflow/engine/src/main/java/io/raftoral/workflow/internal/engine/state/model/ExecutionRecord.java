package io.raftoral.workflow.internal.engine.state.model;

/**
 * The replicated record of a task that is running on a worker, which lets the run's next owner
 * adopt it. A branch has at most one.
 *
 * @param position the journal's next position when the attempt started, which identifies the
 *     attempt
 * @param deadlineMs when the attempt times out, on the group's clock; {@link RunHead#NEVER} if it
 *     has no timeout
 * @param permit the number of its queue permit, or {@link #NO_PERMIT}
 */
public record ExecutionRecord(
    String id,
    Command.RunRef run,
    int ownerSlot,
    BranchPath branch,
    long position,
    String task,
    String worker,
    long leaseMs,
    long startedMs,
    long deadlineMs,
    long permit) {
  public static final long NO_PERMIT = 0;

  /** Returns a copy with another permit. */
  public ExecutionRecord withPermit(long changed) {
    return new ExecutionRecord(
        id,
        run,
        ownerSlot,
        branch,
        position,
        task,
        worker,
        leaseMs,
        startedMs,
        deadlineMs,
        changed);
  }
}
