package io.raftoral.workflow.engine.cluster;

import io.raftoral.workflow.NodeSettings;
import io.raftoral.workflow.PayloadStore;
import io.raftoral.workflow.engine.state.model.Announcement;
import io.raftoral.workflow.engine.state.model.Command;
import io.raftoral.workflow.wire.TypeVersion;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The settings that must be equal on all members, which announce them as pseudo-types. Releases
 * before 0.6.0 announce none. Updated by the apply thread, and read by any thread.
 */
public final class SharedSettings {
  private static final String MAX_VALUE_BYTES = "payloadStore.maxValueBytes";

  private volatile List<TypeVersion> local = List.of();
  private volatile List<String> differences = List.of();
  private final AtomicInteger maxValueBytes = new AtomicInteger();

  /** Sets what this node announces. */
  public void setLocal(NodeSettings node) {
    Map<String, Object> settings = new TreeMap<>();
    PayloadStore store = node.payloadStore();
    settings.put("payloadStore", store == null ? "none" : "set");
    if (store != null) {
      settings.put(MAX_VALUE_BYTES, store.maxValueBytes());
      settings.put("payloadStore.backupWindow", store.backupWindow());
    }
    settings.put("valueCodec", node.valueCodec() == null ? "none" : "set");
    settings.put("maxPayloadBytes", node.limits().maxPayloadBytes());
    settings.put("maxJournal", node.limits().maxJournal());
    settings.put("owners", node.owners());
    settings.put("avoidSlowNodes", node.avoidSlowNodes());
    settings.put("exporters", new TreeSet<>(node.exporters().keySet()));
    settings.put("retention", Objects.toString(node.retention(), "forever"));
    settings.put(
        "retention rules",
        node.retentionRules().stream().map(SharedSettings::describe).sorted().toList());
    local =
        settings.entrySet().stream()
            .map(each -> Announcement.settingEntry(each.getKey(), each.getValue()))
            .toList();
  }

  private static String describe(NodeSettings.RetentionRule rule) {
    return Objects.toString(rule.type(), "*")
        + "/"
        + Objects.toString(rule.status(), "*")
        + " "
        + rule.period();
  }

  Stream<TypeVersion> announcement() {
    return local.stream();
  }

  void update(List<Command.NodeTypes> members) {
    Map<String, Map<String, StringJoiner>> nodesByValue = new TreeMap<>();
    for (Command.NodeTypes member : members) {
      for (Map.Entry<String, String> setting : member.announcement().settings().entrySet()) {
        nodesByValue
            .computeIfAbsent(setting.getKey(), _ -> new TreeMap<>())
            .computeIfAbsent(
                setting.getValue(), value -> new StringJoiner(", ", value + " on ", ""))
            .add(member.name());
      }
    }
    nodesByValue.getOrDefault(MAX_VALUE_BYTES, Map.of()).keySet().stream()
        .filter(value -> value.matches("\\d{1,9}"))
        .forEach(value -> maxValueBytes.accumulateAndGet(Integer.parseInt(value), Math::max));
    differences =
        nodesByValue.entrySet().stream()
            .filter(each -> each.getValue().size() > 1)
            .map(
                each ->
                    "the setting "
                        + each.getKey()
                        + " must be the same on all members, but is "
                        + each.getValue().values().stream()
                            .map(String::valueOf)
                            .collect(Collectors.joining(" and ")))
            .toList();
  }

  /** Describes each setting on which the members disagree. */
  public List<String> differences() {
    return differences;
  }

  /**
   * Returns the highest limit of a member's payload store that this process has seen; 0 if none had
   * a store. It never decreases, so a value that passed the size check is always offloaded.
   */
  public int maxValueBytes() {
    return maxValueBytes.get();
  }
}
