package io.raftoral.simulation.workload;

import io.raftoral.simulation.world.SimRandom;
import io.raftoral.workflow.WorkflowType;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Decides which nodes can run the programs. In some plans, a process may lack the workflow type,
 * its newest version or a required label.
 */
final class NodeCapabilities {
  private static final String LABEL = "gpu";

  /** What processes may lack. */
  private enum Lacking {
    NOTHING,
    TYPE,
    VERSION,
    LABEL
  }

  private final SimRandom random;
  private final Lacking lacking;

  /** By node: whether its current process has the capability. */
  private final Map<Integer, Boolean> able = new HashMap<>();

  private boolean healed;

  /**
   * Draws what processes may lack.
   *
   * @param vary whether they may lack anything
   */
  NodeCapabilities(SimRandom random, boolean vary) {
    this.random = random;
    this.lacking =
        vary
            ? random.pick(
                Lacking.NOTHING, Lacking.NOTHING, Lacking.TYPE, Lacking.VERSION, Lacking.LABEL)
            : Lacking.NOTHING;
  }

  /** Draws the capability of a node's new process. */
  void begins(int node) {
    able.put(node, lacking == Lacking.NOTHING || healed || random.chance(0.6));
  }

  /**
   * Gives all future processes the capability. Returns the nodes whose current process lacks it.
   */
  List<Integer> heal() {
    healed = true;
    return able.keySet().stream().filter(node -> !isAble(node)).toList();
  }

  private boolean isAble(int node) {
    return able.getOrDefault(node, true);
  }

  /** Returns the labels of a node's current process. */
  Set<String> labels(int node) {
    return lacking == Lacking.LABEL && isAble(node) ? Set.of(LABEL) : Set.of();
  }

  /** Returns the versions that a node's current process registers. */
  List<WorkflowType<?, ?>> types(int node, WorkflowType<?, ?> first, WorkflowType<?, ?> second) {
    return switch (lacking) {
      case NOTHING -> List.of(first);
      case LABEL -> List.of(first.withRunsOn(LABEL));
      case TYPE -> isAble(node) ? List.of(first.withRunsOn(WorkflowType.SOME_NODES)) : List.of();
      case VERSION ->
          isAble(node)
              ? List.of(first, second.withRunsOn(WorkflowType.SOME_NODES))
              : List.of(first);
    };
  }

  /** Returns the version that clients request, or 0 to let the cluster choose. */
  int version() {
    return switch (lacking) {
      case NOTHING -> 0;
      case LABEL, TYPE -> 1;
      case VERSION -> 2;
    };
  }

  /** Whether there may be moments in which no node can run a workflow. */
  boolean isScarce() {
    return lacking != Lacking.NOTHING;
  }

  /** Whether a node's present process may run programs at all. */
  boolean mayRun(int node) {
    return isAble(node) || lacking == Lacking.VERSION;
  }
}
