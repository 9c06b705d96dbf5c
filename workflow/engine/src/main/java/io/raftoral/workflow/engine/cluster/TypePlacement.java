package io.raftoral.workflow.engine.cluster;

import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.engine.state.model.Command.NodeTypes;
import io.raftoral.workflow.wire.TypeVersion;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Which nodes can run the types that not all of them need to have. Each node announces its labels, and what these types need, among
 * its types, as it does with its format; no workflow type can have such a name.
 */
final class TypePlacement {
  private static final String LABEL = "#label ";

  /** Followed by a label, or {@link WorkflowType#SOME_NODES}, and the name of the type. */
  private static final String RUNS_ON = "#runs-on ";

  private TypePlacement() {}

  /** What a node with these labels and types says beside their names. */
  static Stream<TypeVersion> pseudoTypes(Set<String> labels, Collection<WorkflowType<?, ?>> types) {
    return Stream.concat(
        labels.stream().sorted().map(label -> new TypeVersion(LABEL + label, 1)),
        types.stream()
            .filter(type -> !type.runsOn().equals(WorkflowType.EVERY_NODE))
            .map(type -> new TypeVersion(RUNS_ON + type.runsOn() + " " + type.name(), type.version())));
  }

  /** The types that not every node needs to be able to run, as any of these says. */
  static List<TypeVersion> limitedTypes(Collection<NodeTypes> nodes) {
    return nodes.stream()
        .flatMap(node -> node.types().stream())
        .filter(announced -> announced.type().startsWith(RUNS_ON))
        .map(announced -> new TypeVersion(announced.type().substring(announced.type().indexOf(' ', RUNS_ON.length()) + 1), announced.version()))
        .distinct()
        .toList();
  }

  /** The labels that a type needs, as any of these says; mostly one. */
  static Set<String> requiredLabels(Collection<NodeTypes> nodes, TypeVersion type) {
    return nodes.stream()
        .flatMap(node -> node.types().stream())
        .filter(announced -> announced.version() == type.version() && announced.type().startsWith(RUNS_ON) && announced.type().endsWith(" " + type.type()))
        .map(announced -> announced.type().substring(RUNS_ON.length(), announced.type().indexOf(' ', RUNS_ON.length())))
        .filter(label -> !label.equals(WorkflowType.SOME_NODES))
        .collect(Collectors.toSet());
  }

  /** Whether a node has a type, and the label that it wants for it. */
  static boolean canRun(NodeTypes node, TypeVersion type) {
    return node.types().contains(type)
        && requiredLabels(List.of(node), type).stream().allMatch(label -> node.types().contains(new TypeVersion(LABEL + label, 1)));
  }
}
