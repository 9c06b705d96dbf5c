package io.raftoral.workflow.engine.lifecycle;

/**
 * Which way a run goes at a {@linkplain io.raftoral.workflow.WorkflowContext#changed changed place} of its code. It may go both, in one
 * branch after the other, and none as long as it has not come there.
 *
 * @param changed the new one
 * @param unchanged the old one, since it had passed the place before
 * @param known whether that is all; false if its code is missing here, or does something else than is recorded
 */
public record ChangePath(boolean changed, boolean unchanged, boolean known) {}
