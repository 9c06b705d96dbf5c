package io.raftoral.workflow.internal.engine.runtime;

import java.util.List;

/**
 * Describes a state in which virtual threads get no carrier thread, so the node cannot execute
 * workflows.
 *
 * @param cause the kind of code that holds most carriers
 * @param threads the names of the virtual threads that hold them
 */
public record Starvation(Cause cause, List<String> threads) {
  /** A kind of code that can hold carriers. */
  public enum Cause {
    /**
     * Workflow code, including handlers, interceptors and serializers. It would starve any other
     * node too.
     */
    WORKFLOW_CODE,
    /** Side effects of this node. They would starve another node if they were retried there. */
    SIDE_EFFECTS,
    /** Other virtual threads of the host application. */
    HOST_THREADS
  }
}
