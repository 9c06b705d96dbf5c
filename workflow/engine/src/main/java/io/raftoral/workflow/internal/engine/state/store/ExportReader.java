package io.raftoral.workflow.internal.engine.state.store;

import io.raftoral.proto.v1.WorkflowProto;
import io.raftoral.storage.StateStore;
import io.raftoral.workflow.internal.engine.state.codec.ExpiryKeys;
import io.raftoral.workflow.internal.engine.state.codec.ExportCodec;
import io.raftoral.workflow.internal.engine.state.codec.RecordCodec;
import io.raftoral.workflow.internal.engine.state.model.ExportPosition;
import io.raftoral.workflow.internal.engine.state.model.ExportProgress;
import io.raftoral.workflow.internal.engine.state.model.GroupMetadata;
import java.util.NavigableMap;
import java.util.SortedMap;
import java.util.TreeMap;

/** Reads finished runs in export order, by merging the partitions of the {@link ExpiryIndex}. */
public final class ExportReader {
  private final StateReader reader;

  public ExportReader(StateReader reader) {
    this.reader = reader;
  }

  /** Returns the exporters by name. */
  public SortedMap<String, ExportProgress> progress() {
    return ExportCodec.decodeProgress(reader.get(reader.keys.exporters()));
  }

  /** Returns the end time before which no attached exporter needs any run. */
  public long exportedBeforeMs() {
    return progress().values().stream()
        .filter(ExportProgress::attached)
        .mapToLong(progress -> progress.watermark().endedMs())
        .min()
        .orElse(Long.MAX_VALUE);
  }

  public GroupMetadata metadata() {
    return reader.storedMeta();
  }

  /** Returns the slots of the first {@code limit} runs at or after a position. */
  public NavigableMap<ExportPosition, Integer> runsFrom(ExportPosition from, int limit) {
    ExpiryKeys keys = reader.keys.expiryKeys();
    NavigableMap<ExportPosition, Integer> first = new TreeMap<>();
    StateStore.Visitor collector =
        (key, value) -> {
          ExportPosition position =
              new ExportPosition(ExpiryKeys.endedMs(key), ExpiryKeys.run(key));
          if (!position.isBefore(from)) {
            first.put(
                position, RecordCodec.parse(WorkflowProto.FinishedRun.parser(), value).getSlot());
          }
          return first.size() <= limit || !first.pollLastEntry().getKey().equals(position);
        };
    new ExpiryReader(reader)
        .watermarks()
        .forEach((partition, oldestMs) ->
            reader.scan(
                keys.entriesFrom(partition, Math.max(oldestMs, from.endedMs())), collector));
    return first;
  }
}
