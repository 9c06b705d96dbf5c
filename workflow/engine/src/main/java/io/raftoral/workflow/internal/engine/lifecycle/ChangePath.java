package io.raftoral.workflow.internal.engine.lifecycle;

/**
 * The paths that a run takes at a {@link io.raftoral.workflow.WorkflowContext#changed} call.
 * Different branches may take different paths, and a run that has not reached the call takes
 * neither.
 *
 * @param changed whether the run takes the new path
 * @param unchanged whether the run takes the old path, because it passed that point before the call
 *     was added
 * @param known whether the result is complete; false if the run's code is missing here or diverges
 *     from the journal
 */
public record ChangePath(boolean changed, boolean unchanged, boolean known) {}
