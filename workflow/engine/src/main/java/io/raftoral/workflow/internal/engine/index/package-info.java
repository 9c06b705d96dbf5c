/**
 * An in-memory index for searching runs, and activity counts for the last hour. Neither is
 * replicated or stored: both are derived from the applied state. The index is built in the
 * background, starting with the first search.
 */
@ApiStatus.Internal
@NullMarked
package io.raftoral.workflow.internal.engine.index;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
