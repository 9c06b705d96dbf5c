package io.raftoral.simulation.workload;

import io.raftoral.simulation.world.SimRandom;
import io.raftoral.workflow.WorkflowType;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Decides which nodes can run the random {@link Program} workflows. In some plans, a process may
 * lack the workflow type, its newest version or a required label.
 */
final class NodeCapabilities {
  private static final String LABEL = "gpu";

  /** What processes may lack. */
  private enum MissingCapability {
    NOTHING,
    TYPE,
    VERSION,
    LABEL
  }

  private final SimRandom random;
  private final MissingCapability missingCapability;

  /** By node: whether its current process has the capability. */
  private final Map<Integer, Boolean> capableByNode = new HashMap<>();

  private boolean healed;

  /**
   * Draws what processes may lack.
   *
   * @param vary whether they may lack anything
   */
  NodeCapabilities(SimRandom random, boolean vary) {
    this.random = random;
    this.missingCapability =
        vary
            ? random.pick(
                MissingCapability.NOTHING,
                MissingCapability.NOTHING,
                MissingCapability.TYPE,
                MissingCapability.VERSION,
                MissingCapability.LABEL)
            : MissingCapability.NOTHING;
  }

  /** Draws the capability of a node's new process. */
  void begins(int node) {
    capableByNode.put(
        node, missingCapability == MissingCapability.NOTHING || healed || random.chance(0.6));
  }

  /**
   * Gives all future processes the capability. Returns the nodes whose current process lacks it.
   */
  List<Integer> heal() {
    healed = true;
    return capableByNode.keySet().stream().filter(node -> !isCapable(node)).toList();
  }

  private boolean isCapable(int node) {
    return capableByNode.getOrDefault(node, true);
  }

  /** Returns the labels of a node's current process. */
  Set<String> labels(int node) {
    return missingCapability == MissingCapability.LABEL && isCapable(node)
        ? Set.of(LABEL)
        : Set.of();
  }

  /** Returns the versions that a node's current process registers. */
  List<WorkflowType<?, ?>> types(int node, WorkflowType<?, ?> first, WorkflowType<?, ?> second) {
    return switch (missingCapability) {
      case NOTHING -> List.of(first);
      case LABEL -> List.of(first.withRunsOn(LABEL));
      case TYPE -> isCapable(node) ? List.of(first.withRunsOn(WorkflowType.SOME_NODES)) : List.of();
      case VERSION ->
          isCapable(node)
              ? List.of(first, second.withRunsOn(WorkflowType.SOME_NODES))
              : List.of(first);
    };
  }

  /** Returns the version that clients request, or 0 to let the cluster choose. */
  int version() {
    return switch (missingCapability) {
      case NOTHING -> 0;
      case LABEL, TYPE -> 1;
      case VERSION -> 2;
    };
  }

  /** Whether there may be moments in which no node can run a workflow. */
  boolean isScarce() {
    return missingCapability != MissingCapability.NOTHING;
  }

  /** Whether a node's present process may run programs at all. */
  boolean mayRun(int node) {
    return isCapable(node) || missingCapability == MissingCapability.VERSION;
  }
}
