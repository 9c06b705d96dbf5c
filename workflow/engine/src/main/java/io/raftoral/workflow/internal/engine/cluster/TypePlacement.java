package io.raftoral.workflow.internal.engine.cluster;

import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.engine.state.model.Announcement;
import io.raftoral.workflow.internal.engine.state.model.Command.NodeTypes;
import io.raftoral.workflow.internal.wire.TypeVersion;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Evaluates the placement constraints of limited types, which only some nodes need to have. Each
 * node announces its labels and these constraints.
 */
final class TypePlacement {
  private TypePlacement() {}

  /** Returns the pseudo-types that a node with these labels and types announces. */
  static Stream<TypeVersion> pseudoTypes(Set<String> labels, Collection<WorkflowType<?, ?>> types) {
    return Stream.concat(
        labels.stream().sorted().map(Announcement::labelEntry),
        types.stream()
            .filter(type -> !type.runsOn().equals(WorkflowType.EVERY_NODE))
            .map(type ->
                Announcement.placementEntry(
                    new TypeVersion(type.name(), type.version()), type.runsOn())));
  }

  /** Returns the types that any of these nodes announces as limited. */
  static List<TypeVersion> limitedTypes(Collection<NodeTypes> nodes) {
    return nodes.stream()
        .flatMap(node -> node.announcement().placements().stream())
        .map(Announcement.Placement::type)
        .distinct()
        .toList();
  }

  /** Returns the labels that any of these nodes requires for a type; usually one. */
  static Set<String> requiredLabels(Collection<NodeTypes> nodes, TypeVersion type) {
    return nodes.stream()
        .flatMap(node -> node.announcement().placements().stream())
        .filter(placement -> placement.type().equals(type))
        .map(Announcement.Placement::runsOn)
        .filter(label -> !label.equals(WorkflowType.SOME_NODES))
        .collect(Collectors.toSet());
  }

  /** Returns whether a node has a type and the label that it requires for that type. */
  static boolean canRun(NodeTypes node, TypeVersion type) {
    return node.types().contains(type)
        && node.announcement().labels().containsAll(requiredLabels(List.of(node), type));
  }
}
