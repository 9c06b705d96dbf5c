/**
 * The engine as the node assembles it: one replicated state machine, with the workflows that it runs. A request goes through {@code
 * EngineRequests}, becomes a command of the log in {@code Commands}, is proposed by {@code Proposer}, and answered when {@code
 * WorkflowEngine} has applied it. {@code .state} holds what is replicated, {@code .run} what runs, {@code .owners} who acts for it,
 * {@code .index} what lists are searched in, {@code .schedule} what is due; {@code .runtime} is the seam to threads and clocks. {@code .schedule} may use {@code .run}, and both the other two, which do not use one another.
 */
@NullMarked
package io.raftoral.workflow.engine;

import org.jspecify.annotations.NullMarked;
