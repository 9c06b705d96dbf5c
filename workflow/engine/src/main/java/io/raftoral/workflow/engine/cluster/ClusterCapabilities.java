package io.raftoral.workflow.engine.cluster;

import io.raftoral.raft.membership.ConfState;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.engine.owners.Ownership;
import io.raftoral.workflow.engine.state.model.Command.NodeTypes;
import io.raftoral.workflow.engine.state.model.OwnerTable;
import io.raftoral.workflow.wire.Format;
import io.raftoral.workflow.wire.TypeVersion;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What all members can do: which versions of workflow types can be started, and which {@link Format} log and state may have.
 *
 * <p>The versions that can be started are those that this node has, and that every member has said to have,
 * those that only learn included, since they may vote soon. So a run never begins whose code is missing where leadership may
 * go next. A type that not every node needs to have is another matter where workflows have owners: it has slots of its own in their
 * table, which only nodes get that {@linkplain TypeNeeds can run it}.
 *
 * <p>A member that has never said anything does not count: it has not been up yet, and a new cluster has to work with
 * the majority that is. For the format it counts as old: what is written in a newer one cannot be taken back. Written by the
 * apply thread, read by any.
 */
public final class ClusterCapabilities implements Ownership.Policy {
  /**
   * Nodes that are set to act for a share of the workflows announce it among their types. No workflow type can have this name.
   */
  public static final TypeVersion SHARING_MARKER = new TypeVersion("#owners", 1);

  /** No version can be started. */
  public static final int NONE = 0;

  private final WorkflowTypes types;

  /** Of this node. */
  private final Set<String> labels;

  private volatile Map<Long, NodeTypes> nodes = Map.of();
  private volatile List<Long> members = List.of();
  private volatile List<TypeVersion> limitedTypes = List.of();
  private volatile int format = Format.FIRST;
  private volatile OwnerTable owners = OwnerTable.NONE;

  /** Of which {@link #members} was made. Confined to the apply thread. */
  private ConfState configuration = ConfState.EMPTY;

  /** The types that are registered here. */
  public WorkflowTypes types() {
    return types;
  }

  /**
   * What can be started with {@code types} registered here, as long as no other node has announced its types.
   *
   * @param labels of this node
   */
  public ClusterCapabilities(WorkflowTypes types, Set<String> labels) {
    this.types = types;
    this.labels = labels;
  }

  /** All that was said is this. */
  public void replaceAnnouncements(List<NodeTypes> announced) {
    Map<Long, NodeTypes> all = new TreeMap<>();
    announced.forEach(node -> all.put(node.node(), node));
    nodes = all;
    updateLimitedTypes();
  }

  /** A node has said what it can run. */
  public void announced(NodeTypes node) {
    Map<Long, NodeTypes> all = new TreeMap<>(nodes);
    all.put(node.node(), node);
    nodes = all;
    updateLimitedTypes();
  }

  /** The members of the group are these now. */
  public void setMembers(ConfState present) {
    if (present.equals(configuration)) {
      return;
    }
    configuration = present;
    // The next learners are among those that vote no more.
    members =
        Stream.of(present.voters(), present.votersOutgoing(), present.learners())
            .flatMap(List::stream)
            .distinct()
            .toList();
    updateLimitedTypes();
  }

  /** The group has this format. */
  public void setFormat(int present) {
    format = present;
  }

  /** Who acts for which workflows. */
  public void setOwners(OwnerTable present) {
    owners = present;
  }

  /** What a node says of itself beside its types and its format. */
  public Stream<TypeVersion> announced(EngineConfig.Sharing sharing) {
    Stream<TypeVersion> needs = TypePlacement.pseudoTypes(labels, types.registered());
    return sharing.everyNode() ? Stream.concat(Stream.of(SHARING_MARKER), needs) : needs;
  }

  /** The group's format. */
  @Override
  public int format() {
    return format;
  }

  /** The newest format that every member has announced. */
  public int announcedFormat() {
    Map<Long, NodeTypes> announced = nodes;
    return members.stream()
        .map(announced::get)
        .mapToInt(node -> node == null ? Format.FIRST : node.format())
        .min()
        .orElse(Format.FIRST);
  }

  /** The newest format that every member has announced that has ever been up. */
  public int formatOfSeenMembers() {
    Map<Long, NodeTypes> announced = nodes;
    return members.stream()
        .map(announced::get)
        .filter(Objects::nonNull)
        .mapToInt(NodeTypes::format)
        .min()
        .orElse(Format.FIRST);
  }

  /** Whether the format may soon be newer: it is behind this release's, and no member has said that it knows no newer one. */
  public boolean mayRaiseFormat() {
    Map<Long, NodeTypes> announced = nodes;
    return format < Format.NEWEST
        && members.stream().map(announced::get).allMatch(node -> node == null || node.format() > format);
  }

  @Override
  public boolean isEveryNodeEnabled() {
    return format >= Format.THIRD && allMembersWantSharing();
  }

  /** If so, the format is raised in a moment, if it has not been. */
  private boolean allMembersWantSharing() {
    Map<Long, NodeTypes> announced = nodes;
    List<Long> present = members;
    // One node alone has nobody to share with. A member that was added later, and is not up yet, takes nothing back.
    return present.size() > 1
        && present.stream()
            .map(announced::get)
            .allMatch(node -> node == null ? owners.isInEffect() : node.format() >= Format.THIRD && node.types().contains(SHARING_MARKER));
  }

  /** Whether every node is to have its share of the work, and some have none yet. */
  public boolean isDistributingSlots() {
    return isEveryNodeEnabled() && owners.shares().size() < members.size();
  }

  @Override
  public boolean isMember(long node) {
    return members.contains(node);
  }

  @Override
  public boolean hasAnnounced(long node) {
    return nodes.containsKey(node);
  }

  @Override
  public boolean canRun(long node, TypeVersion type) {
    NodeTypes announced = nodes.get(node);
    return announced != null && TypePlacement.canRun(announced, type);
  }

  @Override
  public boolean canRunHere(TypeVersion type) {
    WorkflowType<?, ?> known = types.find(type.type(), type.version());
    return known != null
        && (known.runsOn().equals(WorkflowType.EVERY_NODE)
            || known.runsOn().equals(WorkflowType.SOME_NODES)
            || labels.contains(known.runsOn()));
  }

  @Override
  public List<TypeVersion> limitedTypes() {
    return limitedTypes;
  }

  private void updateLimitedTypes() {
    limitedTypes = TypePlacement.limitedTypes(nodes.values().stream().filter(node -> members.contains(node.node())).toList());
  }

  /** What is wrong with a run for which nobody acts. */
  public String noCapableNodeMessage(TypeVersion type) {
    Set<String> labels = TypePlacement.requiredLabels(nodes.values(), type);
    return "no node is up that can run workflow type " + type.type() + " version " + type.version() + "; start one that has it"
        + (labels.isEmpty() ? "" : ", with label " + String.join(", ", labels));
  }

  /**
   * Whether a type is one that some members have, and others may lack.
   *
   * @param version 0 for any
   */
  public boolean isLimited(String type, int version) {
    return limitedTypes().stream().anyMatch(known -> known.type().equals(type) && (version == 0 || known.version() == version));
  }

  /** Whether so many versions have slots of their own that no other one gets any. */
  public boolean isTypeLimitReached() {
    return owners.types().size() >= OwnerTable.MAX_TYPES;
  }

  /** Whether a version can be started: every member can run it, or those do that can. */
  private boolean startable(TypeVersion type) {
    return hasDedicatedSlots(type)
        || types.find(type.type(), type.version()) != null && membersLacking(type.type(), type.version()).isEmpty();
  }

  /** Whether a version has slots of its own. It keeps them when no member has it any more, but then no run is to begin with it. */
  private boolean hasDedicatedSlots(TypeVersion type) {
    return owners.types().contains(type)
        && members.stream().map(nodes::get).anyMatch(node -> node != null && node.types().contains(type));
  }

  /** Members that have never said what they can run. */
  public List<Long> unannouncedMembers() {
    Map<Long, NodeTypes> announced = nodes;
    return members.stream().filter(member -> !announced.containsKey(member)).toList();
  }

  /**
   * Checks that the group may hold what a format has brought.
   *
   * @param what is asked for, as the beginning of a sentence
   * @throws RefusedException with code {@code UNAVAILABLE}, naming the members that hold it up
   */
  public void requireFormat(int needed, String what) {
    if (format >= needed) {
      return;
    }
    Map<Long, NodeTypes> announced = nodes;
    List<String> older =
        members.stream()
            .filter(member -> announced.get(member) == null || announced.get(member).format() < needed)
            .map(member -> announced.get(member) == null ? "member " + member + ", which was not up yet" : announced.get(member).name())
            .toList();
    throw new RefusedException(
        RefusedException.Code.UNAVAILABLE,
        what + " needs every member of the cluster to run a newer release"
            + (older.isEmpty() ? "; they do since a moment: try again" : ", which is missing on " + String.join(", ", older)));
  }

  /** What members have said that they can run. */
  public List<NodeTypes> nodes() {
    return List.copyOf(nodes.values());
  }

  /** The name of a node that has said what it can run; empty if this one has not. */
  public String nodeName(long node) {
    NodeTypes announced = nodes.get(node);
    return announced == null ? "" : announced.name();
  }

  /** The newest version of a type that can be started, {@link #NONE} if there is none. */
  public int newestStartableVersion(String type) {
    Stream<Integer> elsewhere = owners.types().stream().filter(known -> known.type().equals(type)).map(TypeVersion::version);
    return Stream.concat(types.versions(type).stream(), elsewhere)
        .filter(version -> startable(new TypeVersion(type, version)))
        .max(Comparator.naturalOrder())
        .orElse(NONE);
  }

  /** The newest version of a type that can be started and is registered here; null if there is none. */
  public @Nullable WorkflowType<?, ?> startable(String type) {
    for (int version : types.versions(type)) {
      if (startable(new TypeVersion(type, version))) {
        return types.find(type, version);
      }
    }
    return null;
  }

  /** {@code wanted} if that version can be started, otherwise the newest that can; {@link #NONE} if there is none. */
  public int resolveVersion(String type, int wanted) {
    return startable(new TypeVersion(type, wanted)) ? wanted : newestStartableVersion(type);
  }

  /** The members that lack a version, though they need it; all, if the nodes that can run it are still to get its slots. */
  public List<String> membersLacking(String type, int version) {
    TypeVersion wanted = new TypeVersion(type, version);
    if (hasDedicatedSlots(wanted)) {
      return List.of();
    }
    boolean limited = isLimited(wanted);
    boolean slotsPending = limited && (owners.isInEffect() || allMembersWantSharing());
    return members.stream().filter(member -> lacks(nodes.get(member), wanted, limited, slotsPending)).map(this::describeMember).toList();
  }

  /** Whoever was not up yet will have a type that every node is to have, but may well lack one that not all of them need. */
  private static boolean lacks(@Nullable NodeTypes node, TypeVersion wanted, boolean limited, boolean slotsPending) {
    return node == null ? limited : slotsPending || !TypePlacement.canRun(node, wanted);
  }

  /** Whether some nodes may lack a version, as this or another one says. */
  private boolean isLimited(TypeVersion type) {
    WorkflowType<?, ?> here = types.find(type.type(), type.version());
    return here != null && !here.runsOn().equals(WorkflowType.EVERY_NODE) || limitedTypes().contains(type);
  }

  private String describeMember(long member) {
    NodeTypes announced = nodes.get(member);
    return announced == null ? "member " + member + ", which was not up yet," : announced.name();
  }

  /** Names of the members that lack the newest version that is registered here. */
  public List<String> membersLacking(String type) {
    List<Integer> versions = types.versions(type);
    return versions.isEmpty() ? List.of("this node") : membersLacking(type, versions.getFirst());
  }
}
