/**
 * The workflow engine: a replicated state machine and the workflows that it executes. A request
 * enters through {@code EngineRequests}, is translated into a log command by {@code Commands}, is
 * proposed by {@code Proposer}, and is completed when {@code WorkflowEngine} has applied it.
 *
 * <p>The subpackages are layers, which {@code docs/architecture.md} lists in order.
 */
@ApiStatus.Internal
@NullMarked
package io.raftoral.workflow.internal.engine;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
