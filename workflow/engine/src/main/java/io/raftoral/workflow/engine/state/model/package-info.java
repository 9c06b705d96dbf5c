/**
 * The values of the replicated state: commands, outcomes, run records, and the events that applying a command produces.
 */
@NullMarked
package io.raftoral.workflow.engine.state.model;

import org.jspecify.annotations.NullMarked;
