package io.raftoral.workflow.internal.engine.cluster;

import io.raftoral.workflow.PayloadStore;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.internal.engine.state.model.Announcement;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.spi.NodeSettings;
import io.raftoral.workflow.internal.wire.TypeVersion;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The settings that must be equal on all members, which announce them as pseudo-types. Releases
 * before 0.6.0 announce none. Updated by the apply thread, and read by any thread.
 */
public final class SharedSettings {
  private static final String MAX_VALUE_BYTES = "payloadStore.maxValueBytes";
  private static final String BACKUP_WINDOW = "payloadStore.backupWindow";
  private static final String RETENTION = "retention";
  private static final String RETENTION_RULES = "retention rules";
  private static final Set<String> PERIODS = Set.of(BACKUP_WINDOW, RETENTION, RETENTION_RULES);

  /** Matches what {@link #describe} writes. */
  private static final Pattern RULE = Pattern.compile("([^\\s\\[]+)/(\\S+) (PT[\\d.HMS]+)");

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
      settings.put(BACKUP_WINDOW, store.backupWindow());
    }
    settings.put("valueCodec", node.valueCodec() == null ? "none" : "set");
    settings.put("maxPayloadBytes", node.limits().maxPayloadBytes());
    settings.put("maxJournal", node.limits().maxJournal());
    settings.put("owners", node.owners());
    // Release 0.10.0 has another name and default, so an upgrade does not report a difference.
    settings.put("NodeBuilder.avoidSlowNodes", node.avoidSlowNodes());
    settings.put("exporters", new TreeSet<>(node.exporters().keySet()));
    settings.put("electionTimeout", node.electionTimeout());
    settings.put(RETENTION, Objects.toString(node.retention(), "forever"));
    settings.put(
        RETENTION_RULES,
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

  /** Returns the retention that a member has announced; empty if it is the same as this node's. */
  Optional<RetentionPolicy> differingRetention(Announcement member) {
    String period = member.settings().getOrDefault(RETENTION, "");
    String described = member.settings().getOrDefault(RETENTION_RULES, "");
    if (local.contains(Announcement.settingEntry(RETENTION, period))
        && local.contains(Announcement.settingEntry(RETENTION_RULES, described))) {
      return Optional.empty();
    }
    // The announcement loses the order of the rules, so of two that compete the longer one applies.
    List<NodeSettings.RetentionRule> rules =
        RULE.matcher(described)
            .results()
            .map(rule ->
                new NodeSettings.RetentionRule(
                    rule.group(1).equals("*") ? null : rule.group(1),
                    rule.group(2).equals("*") ? null : RunStatus.valueOf(rule.group(2)),
                    Duration.parse(rule.group(3))))
            .sorted(Comparator.comparing(NodeSettings.RetentionRule::period))
            .toList();
    return Optional.of(
        new RetentionPolicy(
            period.startsWith("PT") ? Duration.parse(period).toMillis() : EngineConfig.KEEP_FOREVER,
            rules));
  }

  /** Returns the backup window that a member has announced; zero if it has none. */
  static Duration backupWindow(Announcement member) {
    return Duration.parse(member.settings().getOrDefault(BACKUP_WINDOW, "PT0S"));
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
            .map(each ->
                "the setting "
                    + each.getKey()
                    + " must be the same on all members, but is "
                    + each.getValue().values().stream()
                        .map(String::valueOf)
                        .collect(Collectors.joining(" and "))
                    + (PERIODS.contains(each.getKey())
                        ? "; until then, the longest period of a reachable voter applies"
                        : ""))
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
