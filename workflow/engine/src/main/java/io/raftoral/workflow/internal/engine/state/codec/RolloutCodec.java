package io.raftoral.workflow.internal.engine.state.codec;

import io.raftoral.proto.v1.WorkflowProto;
import io.raftoral.workflow.internal.engine.state.model.Build;
import io.raftoral.workflow.internal.engine.state.model.Rollouts;
import io.raftoral.workflow.internal.engine.state.model.Rollouts.Since;
import io.raftoral.workflow.internal.engine.state.model.Rollouts.TypeRollout;
import io.raftoral.workflow.internal.engine.state.model.SchemaHistory;
import io.raftoral.workflow.internal.wire.TypeVersion;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.SortedMap;
import java.util.TreeMap;

/** Encodes and decodes the stored {@link Rollouts}. */
public final class RolloutCodec {
  private RolloutCodec() {}

  /** Encodes the record identically on every node. */
  public static byte[] encode(Rollouts rollouts) {
    WorkflowProto.Rollouts.Builder out =
        WorkflowProto.Rollouts.newBuilder().addAllBuilds(rollouts.builds());
    rollouts
        .types()
        .forEach((type, rollout) -> out.addTypes(encode(rollout).setType(RecordCodec.type(type))));
    return out.build().toByteArray();
  }

  private static WorkflowProto.Rollouts.Type.Builder encode(TypeRollout rollout) {
    WorkflowProto.Rollouts.Type.Builder out =
        WorkflowProto.Rollouts.Type.newBuilder().setFingerprint(rollout.fingerprint());
    for (var marker : rollout.markers().entrySet()) {
      for (var version : marker.getValue().entrySet()) {
        out.addMarkersBuilder()
            .setChangeId(marker.getKey())
            .setVersion(version.getKey())
            .setSince(encode(version.getValue()));
      }
    }
    Since codeSince = rollout.codeSince();
    return codeSince == null ? out : out.setCodeSince(encode(codeSince));
  }

  private static WorkflowProto.Rollouts.Since encode(Since since) {
    return WorkflowProto.Rollouts.Since.newBuilder()
        .setTimeMs(since.timeMs())
        .setFirstRun(since.firstRun())
        .build();
  }

  /** Decodes the result of {@link #encode(Rollouts)}. */
  public static Rollouts decode(byte[] bytes) {
    WorkflowProto.Rollouts in = RecordCodec.parse(WorkflowProto.Rollouts.parser(), bytes);
    SortedMap<TypeVersion, TypeRollout> types = new TreeMap<>(Build.TYPE_ORDER);
    for (WorkflowProto.Rollouts.Type type : in.getTypesList()) {
      SortedMap<String, NavigableMap<Integer, Since>> markers = new TreeMap<>();
      for (WorkflowProto.Rollouts.Marker marker : type.getMarkersList()) {
        markers
            .computeIfAbsent(marker.getChangeId(), _ -> new TreeMap<>())
            .put(marker.getVersion(), decode(marker.getSince()));
      }
      Since codeSince = type.hasCodeSince() ? decode(type.getCodeSince()) : null;
      types.put(
          RecordCodec.type(type.getType()),
          new TypeRollout(type.getFingerprint(), codeSince, markers));
    }
    return new Rollouts(types, List.copyOf(in.getBuildsList()));
  }

  private static Since decode(WorkflowProto.Rollouts.Since since) {
    return new Since(since.getTimeMs(), since.getFirstRun());
  }

  /** Encodes the schema history of a workflow type. */
  public static byte[] encodeSchemas(String type, SchemaHistory history) {
    WorkflowProto.SchemaHistory.Builder out =
        WorkflowProto.SchemaHistory.newBuilder().setType(type);
    for (SchemaHistory.Deployed entry : history.entries()) {
      out.addEntriesBuilder()
          .setVersion(entry.version())
          .setSchema(entry.schema())
          .setSince(encode(entry.since()));
    }
    return out.build().toByteArray();
  }

  /** Decodes the result of {@link #encodeSchemas} into a map by type name. */
  public static void decodeSchemas(byte[] bytes, Map<String, SchemaHistory> into) {
    WorkflowProto.SchemaHistory in = RecordCodec.parse(WorkflowProto.SchemaHistory.parser(), bytes);
    into.put(
        in.getType(),
        new SchemaHistory(
            in.getEntriesList().stream()
                .map(each ->
                    new SchemaHistory.Deployed(
                        each.getVersion(), each.getSchema(), decode(each.getSince())))
                .toList()));
  }
}
