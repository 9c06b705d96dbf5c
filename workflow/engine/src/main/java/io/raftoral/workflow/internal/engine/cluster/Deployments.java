package io.raftoral.workflow.internal.engine.cluster;

import io.raftoral.proto.v1.WorkflowProto.AcceptedChanges;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.bytecode.CallScanner;
import io.raftoral.workflow.internal.bytecode.EnumScanner;
import io.raftoral.workflow.internal.bytecode.MarkerScanner;
import io.raftoral.workflow.internal.engine.state.apply.DeploymentState.Member;
import io.raftoral.workflow.internal.engine.state.apply.DeploymentState.Snapshot;
import io.raftoral.workflow.internal.engine.state.model.Announcement;
import io.raftoral.workflow.internal.engine.state.model.Build;
import io.raftoral.workflow.internal.engine.state.model.Command.NodeTypes;
import io.raftoral.workflow.internal.engine.state.model.Rollouts;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.wire.TypeVersion;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;

/**
 * Compares this node's build with those of the other members and with the completed {@link
 * Rollouts}. A {@link Build} describes a node's workflow code: for each type version, a hash of the
 * code (its fingerprint) and its version markers, which are the calls of {@code changed} and {@code
 * version}. Thread-safe.
 */
public final class Deployments {
  /**
   * The {@code lastEventMs} for {@link #activeVersion} if the branch has produced its last outcome
   * itself, instead of reading it from the journal.
   */
  public static final long NOW = Long.MAX_VALUE;

  private final String node;
  private final Build local;
  private final SchemaRegistry schemas;
  private final Supplier<Snapshot> state;

  /**
   * A version marker that only some members have, so that runs do not take its new code path yet.
   *
   * @param waitingFor the names of the members that lack the marker or its newest version
   */
  public record PendingMarker(String type, int version, String changeId, List<String> waitingFor) {}

  /**
   * Computes the local build now, because a deployment may replace the class files while this
   * process runs.
   *
   * @param node this node's name
   * @param state supplies the applied deployment state
   */
  public Deployments(
      String node,
      WorkflowTypes types,
      ToIntFunction<WorkflowType<?, ?>> fingerprints,
      Supplier<Snapshot> state) {
    this.node = node;
    this.state = state;
    SortedMap<TypeVersion, Build.Code> code = new TreeMap<>(Build.TYPE_ORDER);
    for (WorkflowType<?, ?> type : types.registered()) {
      var _ = CallScanner.calls(type.code());
      var _ = EnumScanner.orders(type.code());
      code.put(
          new TypeVersion(type.name(), type.version()),
          new Build.Code(
              fingerprints.applyAsInt(type),
              signature(type),
              !type.runsOn().equals(WorkflowType.EVERY_NODE),
              MarkerScanner.markers(type.code())));
    }
    local = new Build(code);
    schemas = new SchemaRegistry(types, () -> state.get().schemas());
  }

  /**
   * Returns the schemas of this and other builds: the field, parameter and message names on which
   * stored values depend.
   */
  public SchemaRegistry schemas() {
    return schemas;
  }

  /** A hash of the names of a workflow's input and result types. */
  public static int signature(WorkflowType<?, ?> type) {
    return Build.hash(type.inputType().getTypeName() + " -> " + type.resultType().getTypeName());
  }

  /** The entries with which this node announces its build. */
  public List<TypeVersion> announcement() {
    return Announcement.buildEntries(local);
  }

  /** Whether this node's announcement of its current build has been applied. */
  public boolean isAnnounced() {
    return members().anyMatch(member -> member.name().equals(node) && member.build().equals(local));
  }

  /** The ID of this node's build. */
  public String localBuild() {
    return local.id();
  }

  /** The ID of a member's build; empty if it has not announced one. */
  public String buildOf(long member) {
    return members()
        .filter(each -> each.node() == member)
        .map(each -> each.build().id())
        .findFirst()
        .orElse("");
  }

  /**
   * The IDs of the last eight builds that were deployed on all members, newest last. Empty before
   * format 4.
   */
  public List<String> fullyDeployedBuilds() {
    Rollouts rollouts = state.get().rollouts();
    return rollouts == null ? List.of() : rollouts.builds();
  }

  /**
   * Whether this build has never been fully deployed, and lacks a type that another member has and
   * all nodes need.
   */
  boolean dropsType() {
    return !fullyDeployedBuilds().contains(localBuild())
        && members()
            .filter(member -> !member.name().equals(node))
            .flatMap(member -> member.build().types().entrySet().stream())
            .anyMatch(
                type -> !type.getValue().limited() && !local.types().containsKey(type.getKey()));
  }

  /** The fingerprint of a type on this node; 0 if it is not registered. */
  public int localFingerprint(TypeVersion type) {
    return localCode(type).fingerprint();
  }

  /**
   * Whether a journal entry was applied after all members had announced this node's code of the
   * run's type. False before format 4.
   */
  public boolean wasWrittenByThisCode(RunInfo run, long entryTimeMs) {
    Rollouts rollouts = state.get().rollouts();
    if (rollouts == null) {
      return false;
    }
    Rollouts.TypeRollout rollout = rollouts.of(typeOf(run));
    Rollouts.Since since = rollout.codeSince();
    // A restart copies entries that are older than the new run.
    long number = run.lineage().wasRestarted() ? RunInfo.Origin.NO_RUN : run.run();
    return since != null
        && rollout.fingerprint() == localFingerprint(typeOf(run))
        && since.precedes(number, entryTimeMs);
  }

  /** The changes that operators have accepted. */
  public List<AcceptedChanges.Change> acceptedChanges() {
    return state.get().accepted();
  }

  /** Whether an operator has accepted that a step, field or enum differs from a journal entry. */
  public boolean isAccepted(RunInfo run, String name, long entryTimeMs) {
    return acceptedChanges().stream()
        .anyMatch(each ->
            each.getType().equals(run.type())
                && each.getName().equals(name)
                && entryTimeMs <= each.getUntilMs());
  }

  /** Whether a member has announced other code for the run's type than this node has. */
  public boolean isRollingOut(RunInfo run) {
    int own = localFingerprint(typeOf(run));
    return codeOf(members(), typeOf(run)).anyMatch(code -> code.fingerprint() != own);
  }

  /**
   * Whether {@code announced} lists the same members and builds as the applied deployment state.
   */
  boolean matchesAnnouncements(List<NodeTypes> announced) {
    List<Member> members = state.get().members();
    return members.size() == announced.size()
        && announced.stream()
            .allMatch(each ->
                members.contains(
                    new Member(each.node(), each.name(), each.announcement().build())));
  }

  /** The newest version of a type that any member has announced; 0 if there is none. */
  public int newestAnnouncedVersion(String type) {
    return members()
        .flatMap(member -> member.build().types().keySet().stream())
        .filter(each -> each.type().equals(type))
        .mapToInt(TypeVersion::version)
        .max()
        .orElse(0);
  }

  /** The {@link #signature} of a version that this node or any member has. */
  public OptionalInt signatureOf(TypeVersion type) {
    return Stream.concat(Stream.of(localCode(type)), codeOf(members(), type))
        .filter(code -> !code.equals(Build.Code.UNKNOWN))
        .mapToInt(Build.Code::signature)
        .findFirst();
  }

  /**
   * Returns the version of a change that a branch may take at the end of its journal: the newest
   * that all members have had since before the branch's last event. Code without the marker may
   * have continued past that event, and may be waiting or running a side effect, which leaves no
   * trace in the journal.
   *
   * @param lastEventMs when the branch's last entry was applied or its run began, or {@link #NOW}
   * @return 0 if there is no such version; {@code newest} before format 4, and for a computed
   *     change ID
   */
  public int activeVersion(RunInfo run, String changeId, int newest, long lastEventMs) {
    Rollouts rollouts = state.get().rollouts();
    if (rollouts == null || localCode(typeOf(run)).markers().getOrDefault(changeId, 0) < newest) {
      return newest;
    }
    NavigableMap<Integer, Rollouts.Since> versions =
        rollouts.of(typeOf(run)).markers().getOrDefault(changeId, Collections.emptyNavigableMap());
    for (Map.Entry<Integer, Rollouts.Since> version : versions.descendingMap().entrySet()) {
      if (version.getValue().precedes(run.run(), lastEventMs)) {
        return Math.min(newest, version.getKey());
      }
    }
    return 0;
  }

  /**
   * Whether the cluster still believes that this node has an active marker of the run's type that
   * its code lacks, as after a rollback. Until its announcement is applied, the node must not take
   * a run past that marker.
   */
  public boolean lacksActiveMarker(RunInfo run) {
    Snapshot snapshot = state.get();
    Rollouts rollouts = snapshot.rollouts();
    if (rollouts == null) {
      return false;
    }
    TypeVersion type = typeOf(run);
    Map<String, Integer> own = localCode(type).markers();
    for (Map.Entry<String, NavigableMap<Integer, Rollouts.Since>> marker :
        rollouts.of(type).markers().entrySet()) {
      if (own.getOrDefault(marker.getKey(), 0) < marker.getValue().lastKey()) {
        return snapshot.members().stream().anyMatch(member -> member.name().equals(node));
      }
    }
    return false;
  }

  /** The markers that some members have and others lack, ordered by type, version and change ID. */
  public List<PendingMarker> pendingMarkers() {
    Snapshot snapshot = state.get();
    SortedMap<TypeVersion, SortedMap<String, Integer>> newest = new TreeMap<>(Build.TYPE_ORDER);
    for (Member member : snapshot.rollouts() == null ? List.<Member>of() : snapshot.members()) {
      for (Map.Entry<TypeVersion, Build.Code> type : member.build().types().entrySet()) {
        SortedMap<String, Integer> markers =
            newest.computeIfAbsent(type.getKey(), _ -> new TreeMap<>());
        type.getValue().markers().forEach((id, version) -> markers.merge(id, version, Math::max));
      }
    }
    List<PendingMarker> pending = new ArrayList<>();
    for (Map.Entry<TypeVersion, SortedMap<String, Integer>> entry : newest.entrySet()) {
      TypeVersion type = entry.getKey();
      for (Map.Entry<String, Integer> marker : entry.getValue().entrySet()) {
        List<String> lacking =
            snapshot.members().stream()
                .filter(member -> lacks(member, type, marker))
                .map(Member::name)
                .toList();
        if (!lacking.isEmpty()) {
          pending.add(new PendingMarker(type.type(), type.version(), marker.getKey(), lacking));
        }
      }
    }
    return pending;
  }

  private static boolean lacks(Member member, TypeVersion type, Map.Entry<String, Integer> marker) {
    Build.Code code = member.build().types().get(type);
    return code != null && code.markers().getOrDefault(marker.getKey(), 0) < marker.getValue();
  }

  private Stream<Member> members() {
    return state.get().members().stream();
  }

  private static Stream<Build.Code> codeOf(Stream<Member> members, TypeVersion type) {
    return members.map(member -> member.build().types().get(type)).filter(Objects::nonNull);
  }

  private Build.Code localCode(TypeVersion type) {
    return local.types().getOrDefault(type, Build.Code.UNKNOWN);
  }

  private static TypeVersion typeOf(RunInfo run) {
    return new TypeVersion(run.type(), run.version());
  }
}
