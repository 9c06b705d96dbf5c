/**
 * The replicated state of queues: admission of runs, permits for side effects, and fairness between
 * keys.
 */
@ApiStatus.Internal
@NullMarked
package io.raftoral.workflow.internal.engine.state.queue;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
