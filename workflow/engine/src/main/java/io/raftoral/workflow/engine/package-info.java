/**
 * The workflow engine: a replicated state machine and the workflows that it executes. A request
 * enters through {@code EngineRequests}, is translated into a log command by {@code Commands}, is
 * proposed by {@code Proposer}, and is completed when {@code WorkflowEngine} has applied it.
 *
 * <p>{@code .state} contains the replicated state, {@code .run} workflow execution, {@code .owners}
 * slot ownership, {@code .index} the search index, and {@code .schedule} schedules and alarms.
 * {@code .runtime} abstracts threads and clocks. {@code .schedule} may depend on {@code .run}. Both
 * may depend on {@code .state} and {@code .owners}.
 */
@ApiStatus.Internal
@NullMarked
package io.raftoral.workflow.engine;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
