package io.raftoral.workflow.internal.engine.export;

import io.raftoral.raft.message.SnapshotMetadata;
import io.raftoral.workflow.Backup;
import io.raftoral.workflow.FinishedRun;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.internal.engine.cluster.EngineConfig;
import io.raftoral.workflow.internal.engine.state.model.GroupMetadata;
import io.raftoral.workflow.internal.engine.state.model.RunHead;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.state.store.RunImage;
import io.raftoral.workflow.internal.engine.state.store.StateReader;
import io.raftoral.workflow.internal.payload.Envelopes;
import io.raftoral.workflow.internal.payload.Payloads;
import io.raftoral.workflow.internal.payload.ValueReference;
import io.raftoral.workflow.internal.wire.BackupFile;
import io.raftoral.workflow.internal.wire.Result;
import java.io.InputStream;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.json.JsonMapper;

/**
 * A finished run in the state store. It keeps no large value, so that a batch takes little memory.
 */
final class StoredRun implements FinishedRun {
  private final EngineConfig config;
  private final StateReader reader;
  private final GroupMetadata meta;
  private final String origin;
  private final RunInfo info;
  private final RunHead head;
  private final @Nullable String failureType;
  private final @Nullable String failureMessage;

  StoredRun(Exports.Services services, GroupMetadata meta, int slot, long run) {
    config = services.config();
    reader = services.written();
    origin = services.origin();
    this.meta = meta;
    info = required(reader.info(slot, run), run).withoutLargeInput();
    head = required(reader.headOrNull(slot, run), run);
    Result.Failure failure =
        head.status() != RunStatus.COMPLETED
                && reader.result(info, head) instanceof Result.Failure recorded
            ? recorded
            : null;
    failureType = failure == null ? null : failure.type();
    failureMessage = failure == null ? null : failure.message();
  }

  private static <T> T required(@Nullable T record, long run) {
    if (record == null) {
      throw RunImage.deleted(run);
    }
    return record;
  }

  @Override
  public String clusterId() {
    return meta.clusterId();
  }

  @Override
  public long run() {
    return info.run();
  }

  @Override
  public String workflowId() {
    return info.workflowId();
  }

  @Override
  public String type() {
    return info.type();
  }

  @Override
  public int version() {
    return info.version();
  }

  @Override
  public RunStatus status() {
    return head.status();
  }

  @Override
  public Instant startedAt() {
    return Instant.ofEpochMilli(info.startedMs());
  }

  @Override
  public Instant endedAt() {
    return Instant.ofEpochMilli(head.endedMs());
  }

  @Override
  public long parentRun() {
    return info.origin().parent();
  }

  @Override
  public long previousRun() {
    return info.origin().previous();
  }

  @Override
  public @Nullable String restoredFrom() {
    return origin.isEmpty() ? null : origin;
  }

  @Override
  public Map<String, String> headers() {
    return info.origin().headers();
  }

  @Override
  public String inputJson() {
    return inlineJson(
        (info.hasInput() ? info : required(reader.info(info.slot(), run()), run())).input());
  }

  @Override
  public @Nullable String resultJson() {
    return status() == RunStatus.COMPLETED
            && reader.result(info, head) instanceof Result.Value value
        ? inlineJson(value.json())
        : null;
  }

  @Override
  public @Nullable String failureType() {
    return failureType;
  }

  @Override
  public @Nullable String failureMessage() {
    return failureMessage;
  }

  @Override
  public Map<String, String> variables() {
    Map<String, String> variables = new LinkedHashMap<>();
    reader
        .variables(info)
        .forEach((name, value) ->
            variables.put(
                name, json(value.readSealed(config.envelopes(), Envelopes::isCodecOutage))));
    // A deleted run would appear to have no variables.
    var _ = required(reader.headOrNull(info.slot(), run()), run());
    return variables;
  }

  private String inlineJson(byte[] stored) {
    return json(config.envelopes().inline("a value of " + this, stored));
  }

  private static String json(byte[] stored) {
    String text = Payloads.text(stored);
    return Envelopes.isSealed(stored) ? JsonMapper.shared().writeValueAsString(text) : text;
  }

  @Override
  public InputStream openHistory() {
    SnapshotMetadata applied = meta.applied();
    Backup header =
        new Backup(
            "",
            config.cluster(),
            "",
            config.node(),
            endedAt(),
            applied.index(),
            applied.term(),
            applied.term(),
            0);
    RunImage image = new RunImage(reader, info, meta);
    return BackupFile.streamExport(header, image::nextPart, () -> download(image.nextReference()));
  }

  private Map.@Nullable Entry<String, byte[]> download(@Nullable ValueReference reference) {
    return reference == null
        ? null
        : Map.entry(reference.name(), config.envelopes().fetchObject(reference));
  }

  @Override
  public String toString() {
    return "run " + run() + " of workflow \"" + workflowId() + "\"";
  }
}
