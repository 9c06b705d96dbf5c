package io.raftoral.workflow.internal.engine.state.store;

import io.raftoral.workflow.internal.engine.state.codec.ExportCodec;
import io.raftoral.workflow.internal.engine.state.model.Applied;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.engine.state.model.ExportPosition;
import io.raftoral.workflow.internal.engine.state.model.ExportProgress;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.wire.Request;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/** The applier's table of exporters, which decides whether a finished run may be deleted yet. */
public final class ExporterTable {
  private final StateWriter writer;

  /**
   * Mirrors the stored record. Replaced on every change, so that it can be passed to other threads.
   */
  private SortedMap<String, ExportProgress> exporters = new TreeMap<>();

  ExporterTable(StateWriter writer) {
    this.writer = writer;
  }

  void load() {
    exporters = new ExportReader(writer).progress();
  }

  /** Returns the exporters by name. The caller must not modify the map. */
  public SortedMap<String, ExportProgress> progress() {
    return exporters;
  }

  /**
   * Attaches new exporters, and forgets detached ones that no member has. An exporter stays
   * attached even if no member configures it any more, so that a faulty deployment loses no
   * history.
   */
  public void onAnnounced(List<String> names) {
    SortedMap<String, ExportProgress> changed = new TreeMap<>(exporters);
    names.forEach(name -> changed.putIfAbsent(name, ExportProgress.INITIAL));
    changed
        .entrySet()
        .removeIf(each -> !each.getValue().attached() && !names.contains(each.getKey()));
    store(changed);
  }

  public void advance(Command.AdvanceExport command) {
    ExportProgress progress = exporters.get(command.name());
    if (progress != null && progress.attached() && progress.watermark().equals(command.from())) {
      put(command.name(), progress.withWatermark(command.to()));
    }
  }

  public void change(Request.ChangeExporter request) {
    ExportProgress progress = exporters.get(request.name());
    Applied.RequestStatus status = Applied.RequestStatus.ACCEPTED;
    if (progress == null) {
      status = Applied.RequestStatus.NO_EXPORTER;
    } else if (request.kind() == Request.ChangeExporter.Kind.SKIP) {
      status = skip(request, progress);
    } else {
      put(
          request.name(),
          progress.withAttached(request.kind() == Request.ChangeExporter.Kind.ATTACH));
    }
    writer.events.add(
        new Applied.RequestHandled(request.workflowId(), request.requestId(), status));
  }

  private Applied.RequestStatus skip(Request.ChangeExporter request, ExportProgress progress) {
    RunInfo info = writer.info(request.workflowId(), request.run());
    if (info == null || writer.openRun(info) != null) {
      return Applied.RequestStatus.NO_FINISHED_RUN;
    }
    ExportPosition run = new ExportPosition(writer.head(info).endedMs(), info.run());
    if (!progress.withAttached(true).needs(run)) {
      return Applied.RequestStatus.KNOWN;
    }
    if (progress.skipped().size() >= ExportProgress.MAX_SKIPPED) {
      return Applied.RequestStatus.TOO_MANY_SKIPPED;
    }
    put(request.name(), progress.withSkipped(run));
    return Applied.RequestStatus.ACCEPTED;
  }

  /** Whether an attached exporter has yet to export this finished run. */
  public boolean isPending(long endedMs, long run) {
    for (ExportProgress progress : exporters.values()) {
      if (progress.needs(new ExportPosition(endedMs, run))) {
        // A retained run expired before the exporter was attached, and has left the index that
        // exporters read.
        return writer.get(writer.keys.expiryKeys().retained(run)) == null;
      }
    }
    return false;
  }

  private void put(String name, ExportProgress progress) {
    SortedMap<String, ExportProgress> changed = new TreeMap<>(exporters);
    changed.put(name, progress);
    store(changed);
  }

  private void store(SortedMap<String, ExportProgress> changed) {
    if (!changed.equals(exporters)) {
      exporters = changed;
      writer.put(writer.keys.exporters(), ExportCodec.encodeProgress(changed));
    }
  }
}
