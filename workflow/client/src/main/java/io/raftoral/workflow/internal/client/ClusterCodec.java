package io.raftoral.workflow.internal.client;

import com.google.protobuf.InvalidProtocolBufferException;
import io.raftoral.proto.Roster;
import io.raftoral.proto.v1.ClientProto;
import io.raftoral.proto.v1.WorkflowProto;
import io.raftoral.workflow.ClusterStatus;
import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.ImpairedNode;
import io.raftoral.workflow.NodeStatus;
import io.raftoral.workflow.RunMatches.IndexState;
import io.raftoral.workflow.RunStatistics;
import io.raftoral.workflow.TypeDescription;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.internal.wire.Request.ChangeSchedule;
import io.raftoral.workflow.internal.wire.Schedule;
import io.raftoral.workflow.internal.wire.TypeVersion;
import io.raftoral.workflow.internal.wire.UnknownCommandException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes the client protocol's members, node statuses, types, schedules and
 * statistics.
 */
final class ClusterCodec {
  private ClusterCodec() {}

  static ClientProto.MemberChange kind(Request.ChangeMember.Kind kind) {
    return switch (kind) {
      case MOVE -> ClientProto.MemberChange.MEMBER_CHANGE_MOVE;
      case DRAIN -> ClientProto.MemberChange.MEMBER_CHANGE_DRAIN;
      case UNDRAIN -> ClientProto.MemberChange.MEMBER_CHANGE_UNDRAIN;
      case ADD -> ClientProto.MemberChange.MEMBER_CHANGE_ADD;
      case PROMOTE -> ClientProto.MemberChange.MEMBER_CHANGE_PROMOTE;
      case REMOVE -> ClientProto.MemberChange.MEMBER_CHANGE_REMOVE;
    };
  }

  static Request.ChangeMember.Kind kind(ClientProto.MemberChange kind)
      throws InvalidProtocolBufferException {
    return switch (kind) {
      case MEMBER_CHANGE_MOVE -> Request.ChangeMember.Kind.MOVE;
      case MEMBER_CHANGE_DRAIN -> Request.ChangeMember.Kind.DRAIN;
      case MEMBER_CHANGE_UNDRAIN -> Request.ChangeMember.Kind.UNDRAIN;
      case MEMBER_CHANGE_ADD -> Request.ChangeMember.Kind.ADD;
      case MEMBER_CHANGE_PROMOTE -> Request.ChangeMember.Kind.PROMOTE;
      case MEMBER_CHANGE_REMOVE -> Request.ChangeMember.Kind.REMOVE;
      case MEMBER_CHANGE_UNSPECIFIED, UNRECOGNIZED ->
          throw new InvalidProtocolBufferException(
              "a membership change that this version does not know");
    };
  }

  static ClientProto.Members encode(Answer.Members members) {
    ClientProto.Members.Builder out =
        ClientProto.Members.newBuilder().setRevision(members.roster().revision());
    for (Roster.Node node : members.roster().nodes()) {
      out.addNodes(
          ClientProto.Member.newBuilder()
              .setId(node.id())
              .setName(node.name())
              .setAddress(node.address())
              .setStanding(node.standing().name())
              .setMoved(node.moved()));
    }
    return out.putAllFounders(new TreeMap<>(members.founders()))
        .setOrigin(members.origin())
        .build();
  }

  static Answer.Members decode(ClientProto.Members in) {
    List<Roster.Node> nodes = new ArrayList<>();
    for (ClientProto.Member node : in.getNodesList()) {
      nodes.add(
          new Roster.Node(
              node.getId(),
              node.getName(),
              node.getAddress(),
              standing(node.getStanding()),
              node.getMoved()));
    }
    Map<String, Long> founders = new TreeMap<>(in.getFoundersMap());
    return new Answer.Members(new Roster(in.getRevision(), nodes), founders, in.getOrigin());
  }

  /**
   * Decodes a member's standing, such as voter or learner. A member with an unknown standing is not
   * treated as a voter.
   */
  private static Roster.Standing standing(String name) {
    return enumConstant(Roster.Standing.class, name, Roster.Standing.LEARNER);
  }

  static WorkflowProto.Announce encode(Request.Announce announce) {
    WorkflowProto.Announce.Builder out =
        WorkflowProto.Announce.newBuilder()
            .setNode(announce.node())
            .setName(announce.name())
            .setRequestId(announce.requestId());
    for (TypeVersion type : announce.types()) {
      out.addTypes(
          WorkflowProto.TypeVersion.newBuilder().setType(type.type()).setVersion(type.version()));
    }
    return out.build();
  }

  static Request.Announce decode(WorkflowProto.Announce in) {
    List<TypeVersion> types = new ArrayList<>();
    in.getTypesList()
        .forEach(type -> types.add(new TypeVersion(type.getType(), type.getVersion())));
    return new Request.Announce(in.getNode(), in.getName(), types, in.getRequestId());
  }

  static WorkflowProto.CreateSchedule encode(Request.CreateSchedule create) {
    return WorkflowProto.CreateSchedule.newBuilder()
        .setSchedule(create.schedule().encode())
        .setRequestId(create.requestId())
        .setReplace(create.replace())
        .setSeen(create.seen())
        .setKnowsStartAndEnd(true)
        .build();
  }

  static Request.CreateSchedule decode(WorkflowProto.CreateSchedule in)
      throws InvalidProtocolBufferException {
    Schedule schedule = schedule(in.getSchedule());
    if (!in.getKnowsStartAndEnd()) {
      // The sender would drop the start and end of a schedule that it has read.
      throw ClientCodec.senderTooOld();
    }
    return new Request.CreateSchedule(schedule, in.getRequestId(), in.getReplace(), in.getSeen());
  }

  static ClientProto.ChangeSchedule encode(ChangeSchedule change) {
    return ClientProto.ChangeSchedule.newBuilder()
        .setId(change.id())
        .setRequestId(change.requestId())
        .setKind(kind(change.kind()))
        .setFromMs(change.fromMs())
        .setToMs(change.toMs())
        .setSeen(change.seen())
        .build();
  }

  static ChangeSchedule decode(ClientProto.ChangeSchedule in)
      throws InvalidProtocolBufferException {
    return new ChangeSchedule(
        in.getId(),
        kind(in.getKind()),
        in.getFromMs(),
        in.getToMs(),
        in.getRequestId(),
        in.getSeen());
  }

  private static ClientProto.ChangeSchedule.Kind kind(ChangeSchedule.Kind kind) {
    return switch (kind) {
      case PAUSE -> ClientProto.ChangeSchedule.Kind.KIND_PAUSE;
      case RESUME -> ClientProto.ChangeSchedule.Kind.KIND_RESUME;
      case DELETE -> ClientProto.ChangeSchedule.Kind.KIND_DELETE;
      case BACKFILL -> ClientProto.ChangeSchedule.Kind.KIND_BACKFILL;
      case TRIGGER -> ClientProto.ChangeSchedule.Kind.KIND_TRIGGER;
    };
  }

  private static ChangeSchedule.Kind kind(ClientProto.ChangeSchedule.Kind kind)
      throws InvalidProtocolBufferException {
    return switch (kind) {
      case KIND_PAUSE -> ChangeSchedule.Kind.PAUSE;
      case KIND_RESUME -> ChangeSchedule.Kind.RESUME;
      case KIND_DELETE -> ChangeSchedule.Kind.DELETE;
      case KIND_BACKFILL -> ChangeSchedule.Kind.BACKFILL;
      case KIND_TRIGGER -> ChangeSchedule.Kind.TRIGGER;
      case UNRECOGNIZED ->
          throw new InvalidProtocolBufferException(
              "a schedule change that this version does not know");
    };
  }

  static ClientProto.Schedules encode(Answer.Schedules schedules) {
    ClientProto.Schedules.Builder out = ClientProto.Schedules.newBuilder();
    schedules.schedules().forEach(schedule -> out.addSchedules(schedule.encode()));
    return out.setRetainedSinceMs(schedules.retainedSinceMs()).build();
  }

  static Answer.Schedules decode(ClientProto.Schedules in) throws InvalidProtocolBufferException {
    List<Schedule> schedules = new ArrayList<>();
    for (WorkflowProto.Schedule schedule : in.getSchedulesList()) {
      // Show a newer release's value as the default, instead of failing the whole response.
      boolean known = schedule.getOverlap() != WorkflowProto.Overlap.UNRECOGNIZED;
      schedules.add(schedule(known ? schedule : schedule.toBuilder().clearOverlap().build()));
    }
    return new Answer.Schedules(schedules, in.getRetainedSinceMs());
  }

  private static Schedule schedule(WorkflowProto.Schedule in)
      throws InvalidProtocolBufferException {
    try {
      return Schedule.decode(in);
    } catch (ConfigurationException | UnknownCommandException invalid) {
      throw new InvalidProtocolBufferException(String.valueOf(invalid.getMessage()));
    }
  }

  static ClientProto.NodeStatus encode(Answer.Node node) {
    ClientProto.NodeStatus.Builder out = encode(node.status()).toBuilder();
    for (ImpairedNode each : node.impaired()) {
      out.addImpairedBuilder()
          .setNode(each.node())
          .setState(each.state())
          .setCause(each.cause())
          .setMessage(each.message());
    }
    return out.setAccessDigest(node.accessDigest()).build();
  }

  static Answer.Node decodeNode(ClientProto.NodeStatus in) {
    List<ImpairedNode> impaired = new ArrayList<>();
    for (ClientProto.NodeStatus.Impaired each : in.getImpairedList()) {
      impaired.add(
          new ImpairedNode(each.getNode(), each.getState(), each.getCause(), each.getMessage()));
    }
    return new Answer.Node(decode(in), in.getAccessDigest(), List.copyOf(impaired));
  }

  static ClientProto.NodeStatus encode(NodeStatus status) {
    ClientProto.NodeStatus.Builder out =
        ClientProto.NodeStatus.newBuilder()
            .setNode(status.node())
            .setAddress(status.address())
            .setReachable(status.reachable())
            .setRole(status.role())
            .setTerm(status.term())
            .setActive(status.active())
            .setCommitIndex(status.commitIndex())
            .setAppliedIndex(status.appliedIndex())
            .setDigestIndex(status.digestIndex())
            .setStateDigest(status.stateDigest())
            .setOpenRuns(status.openRuns())
            .setEndedRuns(status.endedRuns())
            .setBlockedRuns(status.blockedRuns())
            .addAllWarnings(status.warnings())
            .setShare(status.share())
            .setFormat(status.format())
            .addAllLabels(status.labels());
    if (status.clockAheadMs() != null) {
      out.setClockAheadMs(status.clockAheadMs());
    }
    if (status.build() != null) {
      out.setBuild(BuildCodec.encode(status.build()));
    }
    if (status.console() != null) {
      out.setConsole(status.console());
    }
    if (status.freeDiskBytes() >= 0) {
      out.setFreeDiskBytes(status.freeDiskBytes());
    }
    if (status.leader() != null) {
      out.setLeader(status.leader());
    }
    return out.build();
  }

  static NodeStatus decode(ClientProto.NodeStatus in) {
    return new NodeStatus(
        in.getNode(),
        in.getAddress(),
        in.getReachable(),
        in.getRole(),
        in.getTerm(),
        in.hasLeader() ? in.getLeader() : null,
        in.getActive(),
        in.getCommitIndex(),
        in.getAppliedIndex(),
        in.getDigestIndex(),
        in.getStateDigest(),
        in.getOpenRuns(),
        in.getEndedRuns(),
        in.hasFreeDiskBytes() ? in.getFreeDiskBytes() : -1,
        in.getWarningsList(),
        in.hasClockAheadMs() ? in.getClockAheadMs() : null,
        in.getBlockedRuns(),
        in.hasConsole() ? in.getConsole() : null,
        in.hasShare() ? in.getShare() : in.getActive() ? 1 : 0,
        in.getFormat(),
        in.getLabelsList(),
        in.hasBuild() ? BuildCodec.decode(in.getBuild()) : null);
  }

  static ClientProto.ClusterStatus encode(ClusterStatus status) {
    ClientProto.ClusterStatus.Builder out =
        ClientProto.ClusterStatus.newBuilder()
            .setCluster(status.cluster())
            .setClusterId(status.clusterId());
    status.nodes().forEach(node -> out.addNodes(encode(node)));
    return out.build();
  }

  static ClusterStatus decode(ClientProto.ClusterStatus in) {
    return new ClusterStatus(
        in.getCluster(),
        in.getNodesList().stream().map(ClusterCodec::decode).toList(),
        in.getClusterId());
  }

  static int seconds(ClientProto.AskStatistics in) throws InvalidProtocolBufferException {
    if (in.getSeconds() < 1 || in.getSeconds() > RunStatistics.MAX_SECONDS) {
      throw new InvalidProtocolBufferException(
          "statistics are available for 1 to "
              + RunStatistics.MAX_SECONDS
              + " seconds, not for "
              + in.getSeconds());
    }
    return in.getSeconds();
  }

  static ClientProto.IndexState encode(IndexState index) {
    Instant since = index.completeSince();
    return ClientProto.IndexState.newBuilder()
        .setComplete(index.complete())
        .setRuns(index.runs())
        .setOmitted(index.omitted())
        .setCompleteSinceMs(since == null ? 0 : since.toEpochMilli())
        .build();
  }

  static IndexState decode(ClientProto.IndexState in) {
    return new IndexState(
        in.getComplete(),
        in.getRuns(),
        in.getOmitted(),
        in.getOmitted() == 0 ? null : Instant.ofEpochMilli(in.getCompleteSinceMs()));
  }

  static ClientProto.Statistics encode(RunStatistics statistics) {
    ClientProto.Statistics.Builder out =
        ClientProto.Statistics.newBuilder()
            .setIndex(encode(statistics.index()))
            .setSinceMs(statistics.since().toEpochMilli())
            .setFromMs(statistics.from().toEpochMilli());
    statistics.counts().forEach(count -> out.addCounts(encode(count)));
    statistics.workflows().forEach(count -> out.addWorkflows(encode(count)));
    out.setCountsWorkflows(true);
    for (RunStatistics.Second second : statistics.seconds()) {
      out.addStarts(second.starts())
          .addEnds(second.ends())
          .addFailures(second.failures())
          .addEffects(second.effects());
    }
    return out.build();
  }

  private static ClientProto.RunCount encode(RunStatistics.Count count) {
    return ClientProto.RunCount.newBuilder()
        .setType(count.type())
        .setStatus(RunCodec.status(count.status()))
        .setRuns(count.runs())
        .build();
  }

  private static List<RunStatistics.Count> counts(List<ClientProto.RunCount> in)
      throws InvalidProtocolBufferException {
    List<RunStatistics.Count> counts = new ArrayList<>();
    for (ClientProto.RunCount count : in) {
      counts.add(
          new RunStatistics.Count(
              count.getType(), RunCodec.status(count.getStatus()), count.getRuns()));
    }
    return counts;
  }

  static RunStatistics decode(ClientProto.Statistics in) throws InvalidProtocolBufferException {
    int seconds = in.getStartsCount();
    if (in.getEndsCount() != seconds
        || in.getFailuresCount() != seconds
        || in.getEffectsCount() != seconds) {
      throw new InvalidProtocolBufferException("statistics whose columns differ in length");
    }
    List<RunStatistics.Second> samples = new ArrayList<>(seconds);
    for (int i = 0; i < seconds; i++) {
      samples.add(
          new RunStatistics.Second(
              in.getStarts(i), in.getEnds(i), in.getFailures(i), in.getEffects(i)));
    }
    return new RunStatistics(
        counts(in.getCountsList()),
        decode(in.getIndex()),
        Instant.ofEpochMilli(in.getSinceMs()),
        Instant.ofEpochMilli(in.getFromMs()),
        samples,
        counts(in.getCountsWorkflows() ? in.getWorkflowsList() : in.getCountsList()));
  }

  static ClientProto.Types encode(List<TypeDescription> types) {
    ClientProto.Types.Builder out = ClientProto.Types.newBuilder();
    for (TypeDescription type : types) {
      out.addTypes(
          ClientProto.TypeDescription.newBuilder()
              .setName(type.name())
              .addAllVersions(type.versions())
              .setInput(type.input())
              .putAllSignals(type.signals())
              .putAllUpdates(type.updates())
              .putAllQueries(type.queries())
              .addAllSearchable(type.searchable()));
    }
    return out.build();
  }

  static List<TypeDescription> decode(ClientProto.Types in) {
    return in.getTypesList().stream()
        .map(type ->
            new TypeDescription(
                type.getName(),
                type.getVersionsList(),
                type.getInput(),
                type.getSignalsMap(),
                type.getUpdatesMap(),
                type.getQueriesMap(),
                type.getSearchableList()))
        .toList();
  }

  /** The constant of that name, or {@code fallback} if this release has none. */
  static <E extends Enum<E>> E enumConstant(Class<E> type, String name, E fallback) {
    E known = enumConstant(type, name);
    return known == null ? fallback : known;
  }

  /** The constant of that name, null if this release has none. */
  static <E extends Enum<E>> @Nullable E enumConstant(Class<E> type, String name) {
    return Arrays.stream(type.getEnumConstants())
        .filter(constant -> constant.name().equals(name))
        .findFirst()
        .orElse(null);
  }
}
