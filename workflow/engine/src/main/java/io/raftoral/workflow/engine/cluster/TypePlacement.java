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
 * Encodes and evaluates the placement constraints of limited types, which only some nodes need to
 * have. Each node announces its labels and these constraints as pseudo-types: extra entries in its
 * list of workflow types, with names that start with {@code #}. No real workflow type can have such
 * a name.
 */
final class TypePlacement {
  private static final String LABEL = "#label ";

  /**
   * The prefix of a placement constraint. It is followed by a label, or {@link
   * WorkflowType#SOME_NODES}, and the name of the type.
   */
  private static final String RUNS_ON = "#runs-on ";

  private TypePlacement() {}

  /** Returns the pseudo-types that a node with these labels and types announces. */
  static Stream<TypeVersion> pseudoTypes(Set<String> labels, Collection<WorkflowType<?, ?>> types) {
    return Stream.concat(
        labels.stream().sorted().map(label -> new TypeVersion(LABEL + label, 1)),
        types.stream()
            .filter(type -> !type.runsOn().equals(WorkflowType.EVERY_NODE))
            .map(
                type ->
                    new TypeVersion(RUNS_ON + type.runsOn() + " " + type.name(), type.version())));
  }

  /** Returns the types that any of these nodes announces as limited. */
  static List<TypeVersion> limitedTypes(Collection<NodeTypes> nodes) {
    return nodes.stream()
        .flatMap(node -> node.types().stream())
        .filter(announced -> announced.type().startsWith(RUNS_ON))
        .map(
            announced ->
                new TypeVersion(
                    announced.type().substring(announced.type().indexOf(' ', RUNS_ON.length()) + 1),
                    announced.version()))
        .distinct()
        .toList();
  }

  /** Returns the labels that any of these nodes requires for a type; usually one. */
  static Set<String> requiredLabels(Collection<NodeTypes> nodes, TypeVersion type) {
    return nodes.stream()
        .flatMap(node -> node.types().stream())
        .filter(
            announced ->
                announced.version() == type.version()
                    && announced.type().startsWith(RUNS_ON)
                    && announced.type().endsWith(" " + type.type()))
        .map(
            announced ->
                announced
                    .type()
                    .substring(RUNS_ON.length(), announced.type().indexOf(' ', RUNS_ON.length())))
        .filter(label -> !label.equals(WorkflowType.SOME_NODES))
        .collect(Collectors.toSet());
  }

  /** Returns whether a node has a type and the label that it requires for that type. */
  static boolean canRun(NodeTypes node, TypeVersion type) {
    return node.types().contains(type)
        && requiredLabels(List.of(node), type).stream()
            .allMatch(label -> node.types().contains(new TypeVersion(LABEL + label, 1)));
  }
}
