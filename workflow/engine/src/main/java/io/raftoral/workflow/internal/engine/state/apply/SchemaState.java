package io.raftoral.workflow.internal.engine.state.apply;

import io.raftoral.workflow.internal.engine.state.codec.RolloutCodec;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.engine.state.model.OldLogRule;
import io.raftoral.workflow.internal.engine.state.model.Rollouts;
import io.raftoral.workflow.internal.engine.state.model.SchemaHistory;
import io.raftoral.workflow.internal.engine.state.store.StateWriter;
import io.raftoral.workflow.internal.wire.TypeVersion;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Tracks the schemas that the members announce, and updates the stored {@link SchemaHistory} of
 * each type.
 */
public final class SchemaState {
  /**
   * The applied schemas, by type name.
   *
   * @param announced the distinct schemas that the members have, by version
   */
  public record Schemas(
      Map<String, SchemaHistory> histories,
      Map<String, SortedMap<Integer, Set<String>>> announced) {
    public static final Schemas NONE = new Schemas(Map.of(), Map.of());
  }

  private final StateWriter writer;
  private final Map<Long, Map<TypeVersion, String>> byNode = new TreeMap<>();
  private final SortedMap<String, SchemaHistory> histories = new TreeMap<>();

  SchemaState(StateWriter writer) {
    this.writer = writer;
  }

  void load() {
    byNode.clear();
    histories.clear();
    writer.forEach(
        writer.keys.schemaHistories(), (_, value) -> RolloutCodec.decodeSchemas(value, histories));
  }

  void remember(Command.NodeTypes node) {
    byNode.put(node.node(), node.announcement().schemas());
  }

  /** Records completed rollouts, and deletes the histories of types that no member has. */
  void update(List<DeploymentState.Member> members, Rollouts.Since now) {
    Map<String, SortedMap<Integer, Set<String>>> announced = announced(members);
    for (String type : List.copyOf(histories.keySet())) {
      if (!announced.containsKey(type)) {
        histories.remove(type);
        writer.delete(writer.keys.schemaHistory(type));
      }
    }
    announced.forEach((type, versions) -> {
      SchemaHistory before = histories.getOrDefault(type, SchemaHistory.EMPTY);
      SchemaHistory after = before.update(versions, now);
      if (!after.equals(before)) {
        histories.put(type, after);
        writer.put(writer.keys.schemaHistory(type), RolloutCodec.encodeSchemas(type, after));
      }
    });
  }

  Schemas snapshot(List<DeploymentState.Member> members) {
    return !OldLogRule.SCHEMAS.isIn(writer.meta.format())
        ? Schemas.NONE
        : new Schemas(Map.copyOf(histories), announced(members));
  }

  private Map<String, SortedMap<Integer, Set<String>>> announced(
      List<DeploymentState.Member> members) {
    Map<String, SortedMap<Integer, Set<String>>> announced = new TreeMap<>();
    for (DeploymentState.Member member : members) {
      byNode
          .getOrDefault(member.node(), Map.of())
          .forEach((type, schema) ->
              announced
                  .computeIfAbsent(type.type(), _ -> new TreeMap<>())
                  .computeIfAbsent(type.version(), _ -> new TreeSet<>())
                  .add(schema));
    }
    return announced;
  }
}
