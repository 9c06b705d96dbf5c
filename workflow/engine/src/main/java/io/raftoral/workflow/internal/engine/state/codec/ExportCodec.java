package io.raftoral.workflow.internal.engine.state.codec;

import io.raftoral.proto.v1.WorkflowProto;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.engine.state.model.ExportPosition;
import io.raftoral.workflow.internal.engine.state.model.ExportProgress;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Encodes the progress of exporters. */
public final class ExportCodec {
  private ExportCodec() {}

  public static byte[] encodeProgress(SortedMap<String, ExportProgress> exporters) {
    WorkflowProto.Exporters.Builder out = WorkflowProto.Exporters.newBuilder();
    exporters.forEach((name, progress) ->
        out.addExporters(
            WorkflowProto.Exporters.Exporter.newBuilder()
                .setName(name)
                .setAttached(progress.attached())
                .setWatermark(position(progress.watermark()))
                .addAllSkipped(progress.skipped().stream().map(ExportCodec::position).toList())));
    return out.build().toByteArray();
  }

  /** Returns the exporters by name; none if nothing is stored. */
  public static SortedMap<String, ExportProgress> decodeProgress(byte @Nullable [] stored) {
    SortedMap<String, ExportProgress> exporters = new TreeMap<>();
    if (stored != null) {
      for (var in :
          RecordCodec.parse(WorkflowProto.Exporters.parser(), stored).getExportersList()) {
        exporters.put(
            in.getName(),
            new ExportProgress(
                in.getAttached(),
                position(in.getWatermark()),
                in.getSkippedList().stream().map(ExportCodec::position).toList()));
      }
    }
    return exporters;
  }

  static WorkflowProto.AdvanceExport encodeAdvance(Command.AdvanceExport command) {
    return WorkflowProto.AdvanceExport.newBuilder()
        .setName(command.name())
        .setFrom(position(command.from()))
        .setTo(position(command.to()))
        .build();
  }

  static Command.AdvanceExport decodeAdvance(long timeMs, WorkflowProto.AdvanceExport in) {
    return new Command.AdvanceExport(
        timeMs, in.getName(), position(in.getFrom()), position(in.getTo()));
  }

  private static WorkflowProto.ExportPosition position(ExportPosition position) {
    return WorkflowProto.ExportPosition.newBuilder()
        .setEndedMs(position.endedMs())
        .setRun(position.run())
        .build();
  }

  private static ExportPosition position(WorkflowProto.ExportPosition in) {
    return new ExportPosition(in.getEndedMs(), in.getRun());
  }
}
