/**
 * Who acts for which workflows, where they have owners. Each process that acts has two things to do with the leader: {@code CommandRelay}
 * brings the commands of its workflows into the log, and {@code Permit} asks for the right to run side effects. The leader's end of
 * these is {@code Intake} and {@code Grants}, which also hands the workflows of silent processes to others and spreads them by {@code
 * Placement}. {@code ApplyWatch} makes a leader hand over that applies nothing. The table itself is replicated state ({@code OwnerTable}).
 *
 * <p>Depends on the state package and the runtime; knows nothing of runs.
 */
@NullMarked
package io.raftoral.workflow.engine.owners;

import org.jspecify.annotations.NullMarked;
