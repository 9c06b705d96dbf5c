/**
 * Applies committed commands to the state, deterministically and on every node. Start with {@code
 * Applier}.
 */
@ApiStatus.Internal
@NullMarked
package io.raftoral.workflow.internal.engine.state.apply;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
