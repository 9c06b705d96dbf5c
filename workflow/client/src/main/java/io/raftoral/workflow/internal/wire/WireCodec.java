package io.raftoral.workflow.internal.wire;

import com.google.protobuf.ByteString;
import io.raftoral.proto.v1.WorkflowProto;
import io.raftoral.workflow.IdReuse;
import io.raftoral.workflow.RunActivity;
import io.raftoral.workflow.RunDivergence;
import io.raftoral.workflow.RunProblem;
import java.time.Instant;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Converts small public API types to and from protobuf. */
public final class WireCodec {
  private WireCodec() {}

  public static WorkflowProto.Activity encode(RunActivity activity) {
    WorkflowProto.Activity.Builder out =
        WorkflowProto.Activity.newBuilder()
            .setBranch(activity.branch())
            .setKind(activity.kind())
            .setName(activity.name())
            .setAttempt(activity.attempt())
            .setSinceMs(activity.since().toEpochMilli())
            .setNode(activity.node())
            .setError(activity.error());
    if (activity.until() != null) {
      out.setUntilMs(activity.until().toEpochMilli());
    }
    if (activity.failingSince() != null) {
      out.setFailingSinceMs(activity.failingSince().toEpochMilli());
    }
    if (activity.reportedAt() != null) {
      out.setReportedAtMs(activity.reportedAt().toEpochMilli());
    }
    if (activity.reported() != null) {
      out.setReported(ByteString.copyFromUtf8(activity.reported()));
    }
    return out.build();
  }

  public static RunActivity decode(WorkflowProto.Activity in) {
    return new RunActivity(
        in.getBranch(),
        in.getKind(),
        in.getName(),
        in.getAttempt(),
        Instant.ofEpochMilli(in.getSinceMs()),
        in.hasUntilMs() ? Instant.ofEpochMilli(in.getUntilMs()) : null,
        in.getNode(),
        in.hasFailingSinceMs() ? Instant.ofEpochMilli(in.getFailingSinceMs()) : null,
        in.getError(),
        in.hasReportedAtMs() ? Instant.ofEpochMilli(in.getReportedAtMs()) : null,
        in.hasReported() ? in.getReported().toStringUtf8() : null);
  }

  public static WorkflowProto.Divergence encode(RunDivergence divergence) {
    RunProblem problem = divergence.problem();
    return WorkflowProto.Divergence.newBuilder()
        .setNode(divergence.node())
        .setAtMs(divergence.at().toEpochMilli())
        .setMessage(problem.message())
        .setPosition(problem.position())
        .setExpected(problem.expected())
        .setActual(problem.actual())
        .setLine(problem.line())
        .build();
  }

  public static RunDivergence decode(WorkflowProto.Divergence in) {
    return new RunDivergence(
        in.getNode(),
        Instant.ofEpochMilli(in.getAtMs()),
        new RunProblem(
            RunProblem.Kind.DIVERGED,
            in.getMessage(),
            in.getPosition(),
            in.getExpected(),
            in.getActual(),
            in.getLine(),
            List.of()));
  }

  /** Encodes headers as a list, whose bytes are deterministic, unlike those of a protobuf map. */
  public static List<WorkflowProto.Header> encode(Map<String, String> headers) {
    return headers.entrySet().stream()
        .map(header ->
            WorkflowProto.Header.newBuilder()
                .setName(header.getKey())
                .setValue(header.getValue())
                .build())
        .toList();
  }

  public static Map<String, String> decode(List<WorkflowProto.Header> headers) {
    if (headers.isEmpty()) {
      return Map.of();
    }
    Map<String, String> decoded = new LinkedHashMap<>();
    headers.forEach(header -> decoded.put(header.getName(), header.getValue()));
    return Collections.unmodifiableMap(decoded);
  }

  public static WorkflowProto.IdReuse encode(IdReuse reuse) {
    return switch (reuse) {
      case NEVER -> WorkflowProto.IdReuse.ID_REUSE_NEVER;
      case IF_FAILED -> WorkflowProto.IdReuse.ID_REUSE_IF_FAILED;
      case IF_ENDED -> WorkflowProto.IdReuse.ID_REUSE_IF_ENDED;
    };
  }

  /**
   * Decodes an ID reuse policy.
   *
   * @throws UnknownCommandException if it comes from a later release
   */
  public static IdReuse decode(WorkflowProto.IdReuse reuse) {
    return switch (reuse) {
      case ID_REUSE_NEVER -> IdReuse.NEVER;
      case ID_REUSE_IF_FAILED -> IdReuse.IF_FAILED;
      case ID_REUSE_IF_ENDED -> IdReuse.IF_ENDED;
      case UNRECOGNIZED -> throw new UnknownCommandException("when an id is used again");
    };
  }

  /** Encodes a change of an exporter. */
  public static WorkflowProto.AcceptChange encode(Request.AcceptChange accept) {
    return WorkflowProto.AcceptChange.newBuilder()
        .setType(accept.type())
        .setName(accept.name())
        .setRequestId(accept.requestId())
        .build();
  }

  public static Request.AcceptChange decode(WorkflowProto.AcceptChange in) {
    return new Request.AcceptChange(in.getType(), in.getName(), in.getRequestId());
  }

  public static WorkflowProto.ChangeExporter encode(Request.ChangeExporter change) {
    return WorkflowProto.ChangeExporter.newBuilder()
        .setName(change.name())
        .setAction(
            switch (change.kind()) {
              case ATTACH -> WorkflowProto.ChangeExporter.Action.ACTION_ATTACH;
              case DETACH -> WorkflowProto.ChangeExporter.Action.ACTION_DETACH;
              case SKIP -> WorkflowProto.ChangeExporter.Action.ACTION_SKIP;
            })
        .setWorkflowId(change.workflowId())
        .setRun(change.run())
        .setRequestId(change.requestId())
        .build();
  }

  /** Decodes a change of an exporter. */
  public static Request.ChangeExporter decode(WorkflowProto.ChangeExporter in) {
    Request.ChangeExporter.Kind kind =
        switch (in.getAction()) {
          case ACTION_ATTACH -> Request.ChangeExporter.Kind.ATTACH;
          case ACTION_DETACH -> Request.ChangeExporter.Kind.DETACH;
          case ACTION_SKIP -> Request.ChangeExporter.Kind.SKIP;
          case UNRECOGNIZED -> throw new UnknownCommandException("a change of an exporter");
        };
    return new Request.ChangeExporter(
        in.getName(), kind, in.getWorkflowId(), in.getRun(), in.getRequestId());
  }

  /** Encodes a change of a restored cluster. */
  @SuppressWarnings("EnumOrdinal")
  public static WorkflowProto.ChangeRecovery encode(Request.ChangeRecovery change) {
    return WorkflowProto.ChangeRecovery.newBuilder()
        .setKind(change.kind().ordinal())
        .addAllWorkflowIds(change.ids())
        .setRequestId(change.requestId())
        .build();
  }

  /** Decodes a change of a restored cluster. */
  public static Request.ChangeRecovery decode(WorkflowProto.ChangeRecovery in) {
    Request.ChangeRecovery.Kind[] kinds = Request.ChangeRecovery.Kind.values();
    if (in.getKind() < 0 || in.getKind() >= kinds.length) {
      throw new UnknownCommandException("a recovery step");
    }
    return new Request.ChangeRecovery(
        kinds[in.getKind()], in.getWorkflowIdsList(), in.getRequestId());
  }
}
