/**
 * The tasks that this node offers to workers, and the leases of those that workers execute.
 *
 * <p>Nothing here is replicated. The journal already says which side effects are open, and a new
 * owner offers them again. {@code operation.RemoteBody} connects a side effect to the board, and
 * the node's request server connects workers to it.
 */
@ApiStatus.Internal
@NullMarked
package io.raftoral.workflow.internal.engine.task;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
