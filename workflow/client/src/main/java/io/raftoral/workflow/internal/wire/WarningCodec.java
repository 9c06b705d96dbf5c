package io.raftoral.workflow.internal.wire;

import io.raftoral.proto.v1.WorkflowProto;
import io.raftoral.workflow.RunWarning;
import java.util.List;

/** Encodes and decodes the warnings of a run, for the journal, the state and clients. */
public final class WarningCodec {
  private WarningCodec() {}

  public static WorkflowProto.RunWarning encode(RunWarning warning) {
    return WorkflowProto.RunWarning.newBuilder()
        .setKind(warning.kind())
        .setMessage(warning.message())
        .setCount(warning.count())
        .build();
  }

  public static WorkflowProto.RunWarnings encode(List<RunWarning> warnings) {
    return WorkflowProto.RunWarnings.newBuilder()
        .addAllWarnings(warnings.stream().map(WarningCodec::encode).toList())
        .build();
  }

  public static RunWarning decode(WorkflowProto.RunWarning warning) {
    return new RunWarning(warning.getKind(), warning.getMessage(), warning.getCount());
  }

  public static List<RunWarning> decode(WorkflowProto.RunWarnings warnings) {
    return warnings.getWarningsList().stream().map(WarningCodec::decode).toList();
  }
}
