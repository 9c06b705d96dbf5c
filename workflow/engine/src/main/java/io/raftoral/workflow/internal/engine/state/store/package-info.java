/**
 * Reads and writes the replicated state, with its caches and indexes. It contains no rules about
 * commands.
 */
@ApiStatus.Internal
@NullMarked
package io.raftoral.workflow.internal.engine.state.store;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
