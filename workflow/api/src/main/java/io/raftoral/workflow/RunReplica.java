package io.raftoral.workflow;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The state of a run's replica on one node.
 *
 * @param problem what blocks the replica; null if it is not blocked
 * @param threads the run's threads on the node, if {@linkplain RaftoralClient#threads requested};
 *     empty unless the replica is active
 * @param position the last journal position of the main branch, or the position before which it is
 *     blocked; 0 if there is none or it is not reported
 */
public record RunReplica(
    String node,
    State state,
    @Nullable RunProblem problem,
    List<RunThread> threads,
    long position) {

  /** Copies {@code threads}. */
  public RunReplica {
    threads = List.copyOf(threads);
  }

  /** The role or condition of a run's replica on a node. */
  public enum State {
    /** The node did not respond in time. */
    UNREACHABLE,
    /**
     * The node does not know the run, or runs a later release and reported a state that this
     * release does not recognize.
     */
    UNKNOWN,
    /** The node owns and executes the run. */
    ACTIVE,
    /** The node executes a shadow that follows the owner's journal. */
    SHADOW,
    /**
     * The node stores the journal without executing the code, because of {@link Standby#COLD} or an
     * operator's skip.
     */
    COLD,
    /** The run is suspended and has no thread on any node. */
    ASLEEP,
    /** The run is blocked on this node; see {@link RunReplica#problem}. */
    BLOCKED,
    /** The run has ended. */
    ENDED
  }
}
