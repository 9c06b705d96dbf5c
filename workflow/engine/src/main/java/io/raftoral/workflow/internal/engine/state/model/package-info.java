/**
 * The values of the replicated state: commands, outcomes, run records, and the events that applying
 * a command produces.
 */
@ApiStatus.Internal
@NullMarked
package io.raftoral.workflow.internal.engine.state.model;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
