package io.raftoral.workflow.internal.engine.cluster;

import io.raftoral.raft.membership.ConfState;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.engine.owners.Ownership;
import io.raftoral.workflow.internal.engine.state.model.Announcement;
import io.raftoral.workflow.internal.engine.state.model.Command.NodeTypes;
import io.raftoral.workflow.internal.engine.state.model.ExportProgress;
import io.raftoral.workflow.internal.engine.state.model.GroupMetadata;
import io.raftoral.workflow.internal.engine.state.model.OwnerTable;
import io.raftoral.workflow.internal.engine.state.model.TypeTrait;
import io.raftoral.workflow.internal.spi.NodeSettings;
import io.raftoral.workflow.internal.wire.Format;
import io.raftoral.workflow.internal.wire.Schedule;
import io.raftoral.workflow.internal.wire.TypeVersion;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BinaryOperator;
import java.util.function.LongPredicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Tracks what the members support: which workflow type versions can be started, and which {@link
 * Format} the log and state may use.
 *
 * <p>A version can be started if this node has it and every member has announced it. That includes
 * learners, which may soon vote. So no run starts whose code is missing on a possible next leader.
 * The exception is a <em>limited</em> type, which only some nodes need to have. It gets dedicated
 * slots in the owner table, and these are assigned only to nodes that {@linkplain TypePlacement can
 * run it}.
 *
 * <p>Each node <em>announces</em> its types through the log, along with the other properties of its
 * {@link Announcement}.
 *
 * <p>A member that has never announced anything is ignored for types: it has not been up yet, and a
 * new cluster must work with a majority. For the format it counts as the oldest release, because
 * writes in a newer format cannot be undone.
 *
 * <p>A standby counts as a member only for the format, so its outage blocks no deployment.
 *
 * <p>Written by the apply thread and read by any thread.
 */
public final class ClusterCapabilities implements Ownership.Policy {
  private static final int INITIAL_FORMAT = GroupMetadata.EMPTY.format();

  /** The version number which means that no version can be started. */
  public static final int NONE = 0;

  private final WorkflowTypes types;
  private final Deployments deployments;

  /** This node's labels. */
  private final Set<String> labels;

  private volatile Map<Long, NodeTypes> nodes = Map.of();
  private volatile List<Long> members = List.of();
  private volatile List<Long> membersWithStandbys = List.of();
  private volatile Set<Long> standbys = Set.of();
  private volatile List<TypeVersion> limitedTypes = List.of();
  private volatile boolean gated;
  private volatile boolean deferredWork;
  private volatile boolean localAvoidance;
  private volatile boolean avoidanceAgreed;
  private final SharedSettings settings = new SharedSettings();
  private volatile List<String> localExporters = List.of();
  private volatile int format = INITIAL_FORMAT;
  private volatile OwnerTable owners = OwnerTable.NONE;
  private volatile LongPredicate reachable = _ -> true;

  /** The configuration from which {@link #members} was derived. */
  private volatile ConfState configuration = ConfState.EMPTY;

  /** Returns the types that are registered on this node. */
  public WorkflowTypes types() {
    return types;
  }

  /** Returns the settings on which the members must agree. */
  public SharedSettings settings() {
    return settings;
  }

  /** The members' builds and the completed rollouts. */
  public Deployments deployments() {
    return deployments;
  }

  /**
   * Creates an instance that knows only the local {@code types} until other nodes announce theirs.
   *
   * @param labels this node's labels
   */
  public ClusterCapabilities(WorkflowTypes types, Set<String> labels, Deployments deployments) {
    this.types = types;
    this.deployments = deployments;
    this.labels = labels;
  }

  /** Replaces all announcements. */
  public void replaceAnnouncements(List<NodeTypes> announced) {
    Map<Long, NodeTypes> all = new TreeMap<>();
    announced.forEach(node -> all.put(node.node(), node));
    nodes = all;
    onAnnouncementsChanged();
  }

  /** Records a node's announcement of what it can run. */
  public void announced(NodeTypes node) {
    Map<Long, NodeTypes> all = new TreeMap<>(nodes);
    all.put(node.node(), node);
    nodes = all;
    onAnnouncementsChanged();
  }

  /** Updates the members from the group's configuration. */
  public void setMembers(ConfState present) {
    if (present.equals(configuration)) {
      return;
    }
    configuration = present;
    // The next learners are a subset of the outgoing voters, so they are included.
    membersWithStandbys =
        Stream.of(present.voters(), present.votersOutgoing(), present.learners())
            .flatMap(List::stream)
            .distinct()
            .toList();
    onAnnouncementsChanged();
  }

  /** Sets the group's format. */
  public void setFormat(int present) {
    format = present;
    onAnnouncementsChanged();
  }

  @Override
  public boolean isStandby() {
    return labels.contains(NodeSettings.STANDBY_LABEL);
  }

  /** The learners that have announced that they are standbys. */
  public Set<Long> standbys() {
    return standbys;
  }

  /**
   * Sets whether the replay check keeps work away from this node, which may change its
   * announcement.
   */
  public void setGated(boolean present) {
    gated = present;
  }

  /** Sets whether this node is configured to avoid slow nodes. */
  public void setLocalAvoidance(boolean enabled) {
    localAvoidance = enabled;
  }

  @Override
  public boolean avoidsSlowNodes() {
    return localAvoidance && avoidanceAgreed;
  }

  /** Sets the names of the exporters that this node is configured with. */
  public void setLocalExporters(List<String> names) {
    localExporters = names;
  }

  /** Returns the pseudo-types with which this node announces its exporters. */
  public Stream<TypeVersion> exporterAnnouncements() {
    return localExporters.stream().map(Announcement::exporterEntry);
  }

  /**
   * Whether an exporter is configured but the replicated state does not track its progress yet.
   * Retention must wait, because the deployment that adds an exporter may also shorten the
   * retention period.
   */
  public boolean hasUnregisteredExporter() {
    List<String> announced =
        ExportProgress.announcedBy(nodes.values().stream().filter(node -> isMember(node.node())));
    return !announced.containsAll(localExporters);
  }

  /** Whether the applier has deferred work, or the replicas have yet to learn its results. */
  public boolean hasDeferredWork() {
    return deferredWork;
  }

  public void setDeferredWork(boolean pending) {
    deferredWork = pending;
  }

  /** Sets the owner table. */
  public void setOwners(OwnerTable present) {
    owners = present;
  }

  /** Returns the pseudo-types that this node announces in addition to its types and format. */
  public Stream<TypeVersion> announced(EngineConfig.Sharing sharing) {
    Stream<TypeVersion> pseudoTypes =
        Stream.concat(
            TypePlacement.pseudoTypes(labels, types.registered()), settings.announcement());
    if (gated && deployments.dropsType()) {
      pseudoTypes = Stream.concat(pseudoTypes, Stream.of(Announcement.Flag.CANARY.entry()));
    }
    if (localAvoidance) {
      pseudoTypes =
          Stream.concat(pseudoTypes, Stream.of(Announcement.Flag.AVOID_SLOW_NODES.entry()));
    }
    return sharing.everyNode()
        ? Stream.concat(Stream.of(Announcement.Flag.OWNERS.entry()), pseudoTypes)
        : pseudoTypes;
  }

  /** The group's format. */
  public int format() {
    return format;
  }

  /**
   * Whether the format is below {@link Format#EXECUTABLE}, as in a new cluster or after an upgrade
   * from an old release. The node then executes nothing.
   */
  @Override
  public boolean awaitsUpgrade() {
    return format < Format.EXECUTABLE;
  }

  /** The newest format that every member has announced. */
  public int announcedFormat() {
    Map<Long, NodeTypes> announced = nodes;
    return membersWithStandbys.stream()
        .map(announced::get)
        .mapToInt(node -> node == null ? INITIAL_FORMAT : node.format())
        .min()
        .orElse(INITIAL_FORMAT);
  }

  /** Returns the newest format that all members support, ignoring those that have never been up. */
  public int formatOfSeenMembers() {
    Map<Long, NodeTypes> announced = nodes;
    return membersWithStandbys.stream()
        .map(announced::get)
        .filter(Objects::nonNull)
        .mapToInt(NodeTypes::format)
        .min()
        .orElse(INITIAL_FORMAT);
  }

  @Override
  public boolean isEveryNodeEnabled() {
    return !awaitsUpgrade() && allMembersWantSharing();
  }

  /**
   * Returns whether all members want per-node ownership. If so, the format has been raised or soon
   * will be.
   */
  private boolean allMembersWantSharing() {
    Map<Long, NodeTypes> announced = nodes;
    List<Long> present = members;
    // A single node cannot share. A newly added member that is not up yet does not turn sharing
    // off.
    return present.size() > 1
        && present.stream()
            .map(announced::get)
            .allMatch(node ->
                node == null
                    ? owners.isInEffect()
                    : node.announcement().has(Announcement.Flag.OWNERS));
  }

  /** Returns whether every node should own a share of the slots but some have none yet. */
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
    WorkflowType<?, ?> candidate = types.find(type.type(), type.version());
    return candidate != null
        && (candidate.runsOn().equals(WorkflowType.EVERY_NODE)
            || candidate.runsOn().equals(WorkflowType.SOME_NODES)
            || labels.contains(candidate.runsOn()));
  }

  @Override
  public List<TypeVersion> limitedTypes() {
    return limitedTypes;
  }

  private void onAnnouncementsChanged() {
    standbys =
        nodes.values().stream()
            .filter(node -> node.announcement().isStandby())
            .map(NodeTypes::node)
            .filter(configuration.learners()::contains)
            .collect(Collectors.toUnmodifiableSet());
    members = membersWithStandbys.stream().filter(id -> !standbys.contains(id)).toList();
    List<NodeTypes> ofMembers =
        nodes.values().stream().filter(node -> isMember(node.node())).toList();
    limitedTypes = TypePlacement.limitedTypes(ofMembers);
    settings.update(ofMembers);
    avoidanceAgreed =
        ofMembers.stream()
            .allMatch(node -> node.announcement().has(Announcement.Flag.AVOID_SLOW_NODES));
  }

  /** Returns the problem message for a run that has no owner because no node can run its type. */
  public String noCapableNodeMessage(TypeVersion type) {
    Set<String> labels = TypePlacement.requiredLabels(nodes.values(), type);
    return "no node is up that can run workflow type "
        + type.type()
        + " version "
        + type.version()
        + "; start one that has it"
        + (labels.isEmpty() ? "" : ", with label " + String.join(", ", labels));
  }

  /**
   * Returns whether a type is limited, that is, only some members need to have it.
   *
   * @param version the version, or 0 for any
   */
  public boolean isLimited(String type, int version) {
    return limitedTypes().stream()
        .anyMatch(candidate ->
            candidate.type().equals(type) && (version == 0 || candidate.version() == version));
  }

  /**
   * Returns whether the owner table has reached the maximum number of type versions with dedicated
   * slots.
   */
  public boolean isTypeLimitReached() {
    return owners.types().size() >= OwnerTable.MAX_TYPES;
  }

  public boolean hasTypeSlots() {
    return !owners.types().isEmpty();
  }

  /**
   * Returns whether a version can be started: it has dedicated slots, or every member can run it.
   */
  private boolean startable(TypeVersion type) {
    return hasDedicatedSlots(type)
        || types.find(type.type(), type.version()) != null
            && membersLacking(type.type(), type.version()).isEmpty();
  }

  /**
   * Returns whether a version has dedicated slots and some member still has its code. The slots
   * outlive the code, but then no new run may start.
   */
  private boolean hasDedicatedSlots(TypeVersion type) {
    return owners.types().contains(type)
        && members.stream()
            .map(nodes::get)
            .anyMatch(node -> node != null && node.types().contains(type));
  }

  /** Whether a member has never announced anything, although it is up and so is about to. */
  public boolean expectsAnnouncement() {
    Map<Long, NodeTypes> announced = nodes;
    return membersWithStandbys.stream()
        .anyMatch(member -> !announced.containsKey(member) && reachable.test(member));
  }

  /**
   * Whether starts of a local type have to wait, because no member has announced it. The applier
   * takes a run's rules from the announcements, and would otherwise give it the oldest.
   */
  public boolean awaitsAnnouncement(String type, int version) {
    return types.find(type, version) != null
        && membersWith(new TypeVersion(type, version)).isEmpty();
  }

  /** Returns the edition of new runs, which is older while a member of 0.10.0 announces that. */
  public int editionOfNewRuns(WorkflowType<?, ?> type) {
    TypeVersion key = new TypeVersion(type.name(), type.version());
    return TypeTrait.agreedEditions(membersWith(key)).getOrDefault(key, 1);
  }

  private List<NodeTypes> membersWith(TypeVersion type) {
    return nodes.values().stream()
        .filter(node -> isMember(node.node()) && node.types().contains(type))
        .toList();
  }

  /**
   * Checks that the group's format is at least {@code needed}.
   *
   * @param what the requested feature, phrased as the subject of the error message
   * @throws RefusedException with code {@code UNAVAILABLE}, naming the members that need an upgrade
   */
  public void requireFormat(int needed, String what) {
    if (format < needed) {
      String missing = missingUpgrades(needed);
      throw new RefusedException(
          RefusedException.Code.UNAVAILABLE,
          what
              + " has to wait until every member has started with this release"
              + (missing.isEmpty()
                  ? "; they now have, so try again"
                  : ": start or remove " + missing));
    }
  }

  /** Names the members that have not announced a format; empty if all have. */
  public String missingUpgrades(int needed) {
    Map<Long, NodeTypes> announced = nodes;
    return membersWithStandbys.stream()
        .filter(member -> !announced.containsKey(member) || announced.get(member).format() < needed)
        .map(this::displayName)
        .collect(Collectors.joining(", "));
  }

  /** Returns the announcements of all nodes. */
  public List<NodeTypes> nodes() {
    return List.copyOf(nodes.values());
  }

  /** Returns a node's name, or an empty string if the node has not announced itself. */
  public String nodeName(long node) {
    NodeTypes announced = nodes.get(node);
    return announced == null ? "" : announced.name();
  }

  /** Whether a member has this name, or has not announced its name yet. */
  public boolean mayBeMember(String name) {
    return membersWithStandbys.stream()
        .map(this::nodeName)
        .anyMatch(each -> each.isEmpty() || each.equals(name));
  }

  /** The newest version of a type that can be started, {@link #NONE} if there is none. */
  public int newestStartableVersion(String type) {
    Stream<Integer> versionsWithSlots =
        owners.types().stream()
            .filter(candidate -> candidate.type().equals(type))
            .map(TypeVersion::version);
    return Stream.concat(types.versions(type).stream(), versionsWithSlots)
        .filter(version -> startable(new TypeVersion(type, version)))
        .max(Comparator.naturalOrder())
        .orElse(NONE);
  }

  /**
   * The newest version of a type that can be started and is registered here; null if there is none.
   */
  public @Nullable WorkflowType<?, ?> startable(String type) {
    for (int version : types.versions(type)) {
      if (startable(new TypeVersion(type, version))) {
        return types.find(type, version);
      }
    }
    return null;
  }

  /**
   * Returns {@code wanted} if it can be started, otherwise the newest older version with the same
   * input and result types that can; {@link #NONE} if there is none.
   */
  public int compatibleVersion(String type, int wanted) {
    if (startable(new TypeVersion(type, wanted))) {
      return wanted;
    }
    for (int version : types.versions(type)) {
      if (version < wanted
          && haveSameSignature(type, version, wanted)
          && startable(new TypeVersion(type, version))) {
        return version;
      }
    }
    return NONE;
  }

  /** Whether two versions are known to have the same input and result types. */
  public boolean haveSameSignature(String type, int one, int other) {
    OptionalInt signature = deployments.signatureOf(new TypeVersion(type, one));
    return signature.isPresent()
        && signature.equals(deployments.signatureOf(new TypeVersion(type, other)))
        && !deployments.schemas().areReordered(type, one, other);
  }

  /**
   * Returns the version in which a schedule starts its runs; {@link #NONE} if it has to wait. A
   * schedule whose input is meant for a version that is still being rolled out waits for that
   * version.
   */
  public int scheduleVersion(Schedule schedule) {
    String type = schedule.type();
    int newest = newestStartableVersion(type);
    int wanted = schedule.progress().version();
    boolean pending = wanted > newest && deployments.newestAnnouncedVersion(type) >= wanted;
    return pending && !haveSameSignature(type, newest, wanted) ? NONE : newest;
  }

  /**
   * Whether this view has caught up with {@link #deployments}, which changes earlier while a batch
   * is applied.
   */
  public boolean hasSeenAllAnnouncements() {
    Map<Long, NodeTypes> announced = nodes;
    return deployments.matchesAnnouncements(
        members.stream().map(announced::get).filter(Objects::nonNull).toList());
  }

  /** Sets how this node tells whether a member is up. By default all are assumed to be. */
  public void setReachability(LongPredicate isReachable) {
    reachable = isReachable;
  }

  /**
   * Returns the reachable voters' retention policies that differ from that of this node, {@code
   * self}.
   */
  public List<RetentionPolicy> otherRetentions(String self) {
    return otherReachableVoters(self)
        .flatMap(voter -> settings.differingRetention(voter).stream())
        .toList();
  }

  /** Returns the longest of {@code own} and the other reachable voters' backup windows. */
  public Duration longestBackupWindow(String self, Duration own) {
    return otherReachableVoters(self)
        .map(SharedSettings::backupWindow)
        .reduce(own, BinaryOperator.maxBy(Comparator.naturalOrder()));
  }

  /** All voters count while no majority is reachable: a deletion proposed now may commit later. */
  private Stream<Announcement> otherReachableVoters(String self) {
    List<Long> voters = configuration.voters();
    List<Long> up = voters.stream().filter(reachable::test).toList();
    return (2 * up.size() > voters.size() ? up : voters)
        .stream()
            .map(nodes::get)
            .filter(Objects::nonNull)
            .filter(node -> !node.name().equals(self))
            .map(NodeTypes::announcement);
  }

  /** Whether {@code type} is missing from the announcement of some reachable member. */
  public boolean isMissingOnReachableMember(TypeVersion type) {
    Map<Long, NodeTypes> announced = nodes;
    return members.stream()
        .map(announced::get)
        .anyMatch(
            node -> node != null && !node.types().contains(type) && reachable.test(node.node()));
  }

  /**
   * Returns {@code wanted} if it can be started, otherwise the newest version that can, or {@link
   * #NONE}.
   */
  public int resolveVersion(String type, int wanted) {
    return startable(new TypeVersion(type, wanted)) ? wanted : newestStartableVersion(type);
  }

  /**
   * Returns the names of the members that need a version but lack it. Returns all members while a
   * limited version is still waiting for its dedicated slots.
   */
  public List<String> membersLacking(String type, int version) {
    TypeVersion wanted = new TypeVersion(type, version);
    if (hasDedicatedSlots(wanted)) {
      return List.of();
    }
    boolean limited = isLimited(wanted);
    boolean slotsPending = limited && (owners.isInEffect() || allMembersWantSharing());
    return members.stream()
        .filter(member -> lacks(nodes.get(member), wanted, limited, slotsPending))
        .map(this::displayName)
        .toList();
  }

  /** A member that has never been up is assumed to have every type except the limited ones. */
  private static boolean lacks(
      @Nullable NodeTypes node, TypeVersion wanted, boolean limited, boolean slotsPending) {
    if (node != null && !limited && node.announcement().has(Announcement.Flag.CANARY)) {
      return false;
    }
    return node == null ? limited : slotsPending || !TypePlacement.canRun(node, wanted);
  }

  /**
   * Returns whether a version is limited according to this node's registration or another node's
   * announcement.
   */
  private boolean isLimited(TypeVersion type) {
    WorkflowType<?, ?> localType = types.find(type.type(), type.version());
    return localType != null && !localType.runsOn().equals(WorkflowType.EVERY_NODE)
        || limitedTypes().contains(type);
  }

  @Override
  public String displayName(long member) {
    NodeTypes announced = nodes.get(member);
    return announced == null ? "member " + member + " (not started yet)" : announced.name();
  }

  /** Names of the members that lack the newest version that is registered here. */
  public List<String> membersLacking(String type) {
    List<Integer> versions = types.versions(type);
    return versions.isEmpty() ? List.of("this node") : membersLacking(type, versions.getFirst());
  }
}
