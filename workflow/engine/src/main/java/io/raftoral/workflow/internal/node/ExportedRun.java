package io.raftoral.workflow.internal.node;

import io.raftoral.storage.memory.MemoryDisk;
import io.raftoral.storage.memory.MemoryStateStore;
import io.raftoral.workflow.Backup;
import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.LimitExceededException;
import io.raftoral.workflow.NodeListener;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.internal.client.Deadline;
import io.raftoral.workflow.internal.client.ProtocolRelay;
import io.raftoral.workflow.internal.client.Requester;
import io.raftoral.workflow.internal.engine.WorkflowEngine;
import io.raftoral.workflow.internal.engine.cluster.EngineConfig;
import io.raftoral.workflow.internal.engine.read.RunEnd;
import io.raftoral.workflow.internal.engine.runtime.VirtualThreadRuntime;
import io.raftoral.workflow.internal.engine.state.codec.KeyLayout;
import io.raftoral.workflow.internal.engine.state.model.RunHead;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.state.store.StateImage;
import io.raftoral.workflow.internal.engine.state.store.StateReader;
import io.raftoral.workflow.internal.payload.ValueReference;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.BackupFile;
import io.raftoral.workflow.internal.wire.Request;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Serves reads from the file of an exported run, with an engine that has only that run in memory.
 * Nothing is decrypted, and no workflow code runs. Not thread-safe.
 */
public final class ExportedRun implements Requester {
  private final KeyLayout keys = new KeyLayout(NodeComponents.GROUP);
  private final MemoryStateStore store = new MemoryStateStore(new MemoryDisk());
  private final StateReader reader = new StateReader(keys, store);
  private final Map<String, byte[]> objects = new HashMap<>();
  private final VirtualThreadRuntime runtime;
  private final WorkflowEngine engine;
  private final RunInfo info;
  private long remainingBytes;

  /**
   * Loads a file, with no large value but the run's result.
   *
   * @param maxBytes the limit for what is loaded
   * @throws ConfigurationException if the file cannot be read
   */
  public ExportedRun(Path file, long maxBytes) {
    remainingBytes = maxBytes;
    Backup header;
    try (StateImage.Staging staging =
        new StateImage.Staging(keys, store, (StateImage.NewCluster) null)) {
      header = BackupFile.scanExport(file, part -> staging.add(charge(part)), (_, _) -> {});
      staging.install();
    } catch (IllegalArgumentException malformed) {
      throw new ConfigurationException(
          file + " cannot be read: " + malformed.getMessage(), malformed);
    }
    List<RunInfo> runs = new ArrayList<>();
    reader.scanRuns(0, 0, (run, _) -> runs.add(run));
    if (runs.isEmpty()) {
      throw new ConfigurationException(file + " contains no run");
    }
    info = runs.getFirst();
    ValueReference result =
        result() instanceof Answer.Completed completed
            ? ValueReference.of(completed.resultJson())
            : null;
    if (result != null) {
      var _ =
          BackupFile.scanExport(
              file,
              _ -> {},
              (name, content) -> {
                if (name.equals(result.name())) {
                  objects.put(name, charge(content));
                }
              });
    }
    runtime = new VirtualThreadRuntime("export-reader");
    try {
      engine =
          new WorkflowEngine(
              EngineConfig.of(header.cluster(), header.node(), NodeComponents.GROUP),
              List.of(),
              store,
              runtime,
              NodeListener.NONE);
      var _ = engine.bindForReplay();
    } catch (RuntimeException failed) {
      runtime.close();
      throw failed;
    }
  }

  private byte[] charge(byte[] data) {
    remainingBytes -= data.length;
    if (remainingBytes < 0) {
      throw new LimitExceededException(
          "the exported run is too large for this process; save its history, and read that with raftoral workflow history --file and a larger heap");
    }
    return data;
  }

  @Override
  public Answer ask(Request request, Deadline deadline) {
    Answer answer =
        switch (request) {
          case Request.Describe(String id, long run) ->
              engine
                  .views()
                  .answer(
                      new Request.Describe(id, run == Request.Describe.NEWEST ? info.run() : run));
          case Request.History(String id, String token, int limit) ->
              engine
                  .views()
                  .answer(
                      new Request.History(
                          id, token.contains(".") ? token : info.run() + "." + token, limit));
          case Request.AwaitEnd end ->
              end.workflowId().equals(info.workflowId())
                  ? result()
                  : Answer.unknown(end.workflowId());
          case Request.Download part -> {
            byte[] object = objects.get(StoreRequests.parse(part.reference()).name());
            yield object == null
                ? badRequest("the export does not contain this large value")
                : ProtocolRelay.part(object, part.offset());
          }
          default -> badRequest("an exported run has only a description, a history and a result");
        };
    if (answer instanceof Answer.Refused refused) {
      throw refused
          .refusal()
          .toException(
              refused.refusal() == Answer.Refusal.UNKNOWN_WORKFLOW
                  ? "this export contains only run "
                      + info.run()
                      + " of \""
                      + info.workflowId()
                      + "\""
                  : refused.message());
    }
    return answer;
  }

  private Answer result() {
    RunHead head = reader.head(info);
    if (!head.status().ended() || head.status() == RunStatus.CONTINUED_AS_NEW) {
      return badRequest(
          "exported run " + info.run() + " has no result: its status is " + head.status());
    }
    return new RunEnd(
            info.workflowId(), info.run(), head.status(), reader.result(info, head), info.format())
        .answer();
  }

  private static Answer badRequest(String message) {
    return new Answer.Refused(Answer.Refusal.BAD_REQUEST, message);
  }

  @Override
  public void close() {
    engine.close();
    runtime.close();
  }
}
