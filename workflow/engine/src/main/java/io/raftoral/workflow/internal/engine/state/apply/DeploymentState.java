package io.raftoral.workflow.internal.engine.state.apply;

import io.raftoral.proto.v1.WorkflowProto.AcceptedChanges;
import io.raftoral.raft.membership.ConfState;
import io.raftoral.workflow.internal.engine.state.codec.RecordCodec;
import io.raftoral.workflow.internal.engine.state.codec.RolloutCodec;
import io.raftoral.workflow.internal.engine.state.model.Announcement;
import io.raftoral.workflow.internal.engine.state.model.Applied;
import io.raftoral.workflow.internal.engine.state.model.Build;
import io.raftoral.workflow.internal.engine.state.model.Command.NodeTypes;
import io.raftoral.workflow.internal.engine.state.model.ExportProgress;
import io.raftoral.workflow.internal.engine.state.model.OldLogRule;
import io.raftoral.workflow.internal.engine.state.model.Rollouts;
import io.raftoral.workflow.internal.engine.state.model.RunHead;
import io.raftoral.workflow.internal.engine.state.model.TypeTrait;
import io.raftoral.workflow.internal.engine.state.store.StateWriter;
import io.raftoral.workflow.internal.wire.Request;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the members' builds, and updates the stored {@link Rollouts} when builds or members
 * change.
 */
public final class DeploymentState {
  /** Part of the state machine: it must be the same on every node. */
  private static final int MAX_ACCEPTED_CHANGES = 256;

  private final StateWriter writer;
  private final SchemaState schemas;
  private final SortedMap<Long, NodeTypes> announcements = new TreeMap<>();
  private ConfState configuration = ConfState.EMPTY;

  /**
   * Replaced as soon as a command is applied, not at the end of its batch. Otherwise a workflow
   * thread could read a later journal entry but still see the previous snapshot. It would treat a
   * version marker as inactive that a later replay finds active.
   */
  private volatile Snapshot snapshot =
      new Snapshot(List.of(), null, SchemaState.Schemas.NONE, List.of());

  /** A node and the build that it announced last. */
  public record Member(long node, String name, Build build) {}

  /**
   * The applied deployment state.
   *
   * @param members the members that have announced a build, in the order of their node IDs
   * @param rollouts null before format 4
   */
  public record Snapshot(
      List<Member> members,
      @Nullable Rollouts rollouts,
      SchemaState.Schemas schemas,
      List<AcceptedChanges.Change> accepted) {}

  DeploymentState(StateWriter writer) {
    this.writer = writer;
    schemas = new SchemaState(writer);
  }

  /** Returns the current state. Any thread. */
  Snapshot snapshot() {
    return snapshot;
  }

  void load() {
    announcements.clear();
    schemas.load();
    writer.nodes().forEach(this::remember);
    configuration = writer.meta.applied().confState();
    updateTypeTraits();
    byte[] stored = writer.get(writer.keys.rollouts());
    byte[] accepted = writer.get(writer.keys.acceptedChanges());
    snapshot =
        new Snapshot(
            members(),
            stored == null ? null : RolloutCodec.decode(stored),
            schemas.snapshot(members()),
            accepted == null
                ? List.of()
                : RecordCodec.parse(AcceptedChanges.parser(), accepted).getChangesList());
  }

  void onAnnounced(NodeTypes node) {
    remember(node);
    update();
  }

  void onMembersChanged(ConfState changed) {
    configuration = changed;
    update();
  }

  void accept(Request.AcceptChange request) {
    List<AcceptedChanges.Change> accepted = new ArrayList<>(snapshot.accepted);
    accepted.removeIf(
        each -> each.getType().equals(request.type()) && each.getName().equals(request.name()));
    accepted.add(
        AcceptedChanges.Change.newBuilder()
            .setType(request.type())
            .setName(request.name())
            .setUntilMs(RunHead.NEVER)
            .build());
    update(accepted.subList(Math.max(0, accepted.size() - MAX_ACCEPTED_CHANGES), accepted.size()));
    writer.events.add(new Applied.ChangeAccepted(request.type()));
    writer.events.add(
        new Applied.RequestHandled(
            request.type(), request.requestId(), Applied.RequestStatus.ACCEPTED));
  }

  /** An acceptance also covers what the old code records until the rollout is complete. */
  private AcceptedChanges.Change closeIfDeployed(AcceptedChanges.Change change, Rollouts rollouts) {
    return change.getUntilMs() != RunHead.NEVER
            || deployedSinceMs(rollouts, change.getType()) == RunHead.NEVER
        ? change
        : change.toBuilder().setUntilMs(writer.clockMs()).build();
  }

  /** Returns since when the members have had the same code of a type, or {@code NEVER}. */
  long deployedSinceMs(String type) {
    return deployedSinceMs(Objects.requireNonNullElse(snapshot.rollouts, Rollouts.NONE), type);
  }

  private static long deployedSinceMs(Rollouts rollouts, String type) {
    return rollouts.types().entrySet().stream()
        .filter(each -> each.getKey().type().equals(type))
        .mapToLong(each -> {
          Rollouts.Since since = each.getValue().codeSince();
          return since == null ? RunHead.NEVER : since.timeMs();
        })
        .max()
        .orElse(0);
  }

  void update() {
    update(snapshot.accepted);
  }

  private void update(List<AcceptedChanges.Change> changes) {
    updateTypeTraits();
    List<Member> members = members();
    Rollouts before = snapshot.rollouts;
    Rollouts after = before;
    if (OldLogRule.DEPLOYMENTS.isIn(writer.meta.format()) && !members.isEmpty()) {
      List<Build> builds = members.stream().map(Member::build).toList();
      Rollouts.Since now = new Rollouts.Since(writer.clockMs(), writer.meta.nextRun());
      // Version markers were always active in older formats, so the existing ones stay active.
      after =
          before == null
              ? Rollouts.NONE.update(builds, now, Rollouts.Since.ALWAYS)
              : before.update(builds, now, now);
      if (!after.equals(before)) {
        writer.put(writer.keys.rollouts(), RolloutCodec.encode(after));
      }
      if (OldLogRule.SCHEMAS.isIn(writer.meta.format())) {
        schemas.update(members, now);
      }
      if (OldLogRule.EXPORTERS.isIn(writer.meta.format())) {
        writer.exporters.onAnnounced(
            ExportProgress.announcedBy(
                announcements.values().stream().filter(each -> isMember(each.node()))));
      }
    }
    Rollouts rollouts = Objects.requireNonNullElse(after, Rollouts.NONE);
    List<AcceptedChanges.Change> accepted =
        changes.stream().map(each -> closeIfDeployed(each, rollouts)).toList();
    if (!accepted.equals(snapshot.accepted)) {
      writer.put(
          writer.keys.acceptedChanges(),
          AcceptedChanges.newBuilder().addAllChanges(accepted).build().toByteArray());
    }
    snapshot = new Snapshot(members, after, schemas.snapshot(members), accepted);
  }

  private void updateTypeTraits() {
    List<NodeTypes> members =
        announcements.values().stream().filter(each -> isMember(each.node())).toList();
    writer.cooperativeTypes = TypeTrait.COOPERATIVE.agreedBy(members);
    writer.editions = TypeTrait.agreedEditions(members);
    writer.oldFormats = Announcement.oldFormats(members);
  }

  private void remember(NodeTypes node) {
    announcements.put(node.node(), node);
    schemas.remember(node);
  }

  private List<Member> members() {
    return announcements.values().stream()
        .filter(each -> isMember(each.node()))
        .map(each -> new Member(each.node(), each.name(), each.announcement().build()))
        .toList();
  }

  /** Leaves out standbys, once every member knows them. */
  private boolean isMember(long node) {
    NodeTypes announced = announcements.get(node);
    boolean standby =
        OldLogRule.RECOVERY.isIn(writer.meta.format())
            && announced != null
            && announced.announcement().isStandby();
    return configuration.voters().contains(node)
        || configuration.votersOutgoing().contains(node)
        || configuration.learners().contains(node) && !standby;
  }
}
