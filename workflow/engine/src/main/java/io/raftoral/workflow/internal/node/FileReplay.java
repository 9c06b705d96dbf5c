package io.raftoral.workflow.internal.node;

import io.raftoral.proto.Directories;
import io.raftoral.storage.StateStore;
import io.raftoral.storage.StorageException;
import io.raftoral.storage.rocksdb.RocksStateStore;
import io.raftoral.workflow.Backup;
import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.NodeListener;
import io.raftoral.workflow.ObjectStore;
import io.raftoral.workflow.PayloadStore;
import io.raftoral.workflow.ReplayReport;
import io.raftoral.workflow.RunProblem;
import io.raftoral.workflow.internal.engine.WorkflowEngine;
import io.raftoral.workflow.internal.engine.cluster.EngineConfig;
import io.raftoral.workflow.internal.engine.deploy.DefinitionCheck;
import io.raftoral.workflow.internal.engine.lifecycle.JournalReplays;
import io.raftoral.workflow.internal.engine.replica.ReplayGuard;
import io.raftoral.workflow.internal.engine.replica.ReplayResult;
import io.raftoral.workflow.internal.engine.runtime.VirtualThreadRuntime;
import io.raftoral.workflow.internal.engine.state.codec.KeyLayout;
import io.raftoral.workflow.internal.engine.state.model.RunHead;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.state.store.StateImage;
import io.raftoral.workflow.internal.engine.state.store.StateReader;
import io.raftoral.workflow.internal.payload.Envelopes;
import io.raftoral.workflow.internal.spi.NodeProvider;
import io.raftoral.workflow.internal.support.Debugger;
import io.raftoral.workflow.internal.wire.BackupFile;
import io.raftoral.workflow.internal.wire.Schedule;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@link io.raftoral.workflow.Replayer}: replays the runs in a file on an engine without
 * a Raft group.
 */
final class FileReplay {
  private static final String NODE_NAME = "replayer";
  private static final long DEFAULT_TIMEOUT_MS = 30_000;
  private static final int MAX_OUTSTANDING = 64;

  /**
   * If a run is still open this long after its last journal entry, its original code is assumed to
   * be waiting rather than about to return.
   */
  private static final long SETTLED_MS = 1_000;

  private record PendingReplay(
      RunInfo run, boolean open, boolean settled, CompletableFuture<ReplayResult> result) {}

  private final NodeProvider.Replay request;
  private final KeyLayout keys = new KeyLayout(NodeComponents.GROUP);
  private final long timeoutMs;
  private final Queue<PendingReplay> pendingReplays = new ArrayDeque<>();
  private final List<ReplayReport.Failure> failures = new ArrayList<>();
  private final Set<String> excluded;
  private long fileCreatedMs;
  private long replayedRuns;
  private long failedRuns;

  FileReplay(NodeProvider.Replay request, Set<String> excluded) {
    this.excluded = excluded;
    this.request = request;
    Duration timeout = request.timeout();
    long defaultMs = Debugger.canAttach() ? Long.MAX_VALUE : DEFAULT_TIMEOUT_MS;
    timeoutMs = timeout == null ? defaultMs : TimeUnit.MILLISECONDS.convert(timeout);
  }

  ReplayReport run() {
    try {
      Path directory = Files.createTempDirectory("raftoral-replay");
      try {
        replayIn(directory);
      } finally {
        Directories.deleteTree(directory);
      }
    } catch (IOException | StorageException e) {
      throw new ConfigurationException(
          request.file() + " cannot be unpacked into a temporary directory: " + e, e);
    }
    return new ReplayReport(replayedRuns, failedRuns, failures);
  }

  private void replayIn(Path directory) throws IOException {
    ObjectStore embedded =
        ObjectStore.directory(Files.createDirectory(directory.resolve("objects")));
    RocksStateStore store = RocksStateStore.open(Files.createDirectory(directory.resolve("state")));
    try (VirtualThreadRuntime runtime = new VirtualThreadRuntime(NODE_NAME)) {
      Backup header = unpack(store, embedded);
      EngineConfig config =
          EngineConfig.of(header.cluster(), NODE_NAME, NodeComponents.GROUP)
              .withLimits(request.limits())
              .withInterceptors(request.interceptors())
              .withEnvelopes(Envelopes.of(request.valueCodec()).withStore(payloadStore(embedded)));
      WorkflowEngine engine =
          new WorkflowEngine(config, request.types(), store, runtime, NodeListener.NONE);
      try {
        StateReader reader = new StateReader(keys, store);
        replayRuns(reader, engine.bindForReplay());
        if (request.workflowId() == null) {
          reader.forEachSchedule(
              schedule -> checkSchedule(engine.replayGate().definitions(), schedule));
        }
      } finally {
        engine.close();
      }
    } finally {
      store.close();
    }
  }

  /**
   * Returns the store for large values. Prefers the copies in the file, because the cluster's store
   * deletes the values of expired runs.
   */
  private @Nullable PayloadStore payloadStore(ObjectStore embedded) throws IOException {
    PayloadStore configuredStore = request.payloadStore();
    if (embedded.list("", "", 1).isEmpty()) {
      return configuredStore;
    }
    PayloadStore copies = PayloadStore.of(embedded);
    return configuredStore == null
        ? copies
        : copies
            .withThresholdBytes(configuredStore.thresholdBytes())
            .withMaxValueBytes(configuredStore.maxValueBytes());
  }

  private Backup unpack(StateStore store, ObjectStore embedded) {
    try (StateImage.Staging staging =
        new StateImage.Staging(keys, store, (StateImage.NewCluster) null)) {
      Backup header =
          request.export()
              ? BackupFile.readExport(request.file(), staging::add, embedded)
              : BackupFile.read(request.file(), staging::add);
      staging.install();
      fileCreatedMs = header.takenAt().toEpochMilli();
      return header;
    } catch (IllegalArgumentException e) {
      throw new ConfigurationException(request.file() + " cannot be read: " + e.getMessage(), e);
    }
  }

  private void replayRuns(StateReader reader, JournalReplays replays) {
    String selectedId = request.workflowId();
    if (request.export()) {
      reader.scanRuns(
          0,
          0,
          (run, _) ->
              (selectedId == null || selectedId.equals(run.workflowId()))
                  && submit(reader, replays, run));
    } else if (selectedId == null) {
      reader.scanOpenRuns(0, 0, (run, _) -> submit(reader, replays, run));
    } else {
      Optional.ofNullable(reader.info(selectedId)).ifPresent(run -> submit(reader, replays, run));
    }
    boolean expectsOneRun = request.export() || selectedId != null;
    if (expectsOneRun && pendingReplays.isEmpty()) {
      throw new ConfigurationException(
          request.file()
              + " contains no run"
              + (selectedId == null ? "" : " of workflow \"" + selectedId + "\""));
    }
    while (!pendingReplays.isEmpty()) {
      record(pendingReplays.remove(), expectsOneRun);
    }
  }

  /**
   * Checks a schedule against the registered code. A missing workflow type is not a failure, so a
   * test need not register types that have schedules but no runs.
   */
  private void checkSchedule(DefinitionCheck definitions, Schedule schedule) {
    RunProblem problem =
        excluded.contains(schedule.id()) ? null : definitions.checkSchedule(schedule);
    if (problem != null && problem.kind() != RunProblem.Kind.BLOCKED_ON_VERSION) {
      fail(
          new ReplayReport.Failure(
              "schedule " + schedule.id(),
              schedule.type(),
              schedule.progress().version(),
              problem));
    }
  }

  /**
   * Whether the build that wrote the file had time to continue the run after its last journal
   * entry.
   */
  private boolean isSettled(StateReader reader, RunInfo run, RunHead head) {
    long lastMs =
        reader.newestEntries(run, head.main().next(), 1).stream()
            .mapToLong(entry -> entry.timeMs())
            .max()
            .orElse(run.startedMs());
    return !reader.isQueued(run)
        && (head.wakeMs() != RunHead.AWAKE
            || fileCreatedMs - Math.max(lastMs, reader.dispatchedMs(run)) > SETTLED_MS);
  }

  private boolean submit(StateReader reader, JournalReplays replays, RunInfo run) {
    if (excluded.contains(run.workflowId())) {
      return true;
    }
    RunHead head = reader.head(run);
    if (pendingReplays.size() == MAX_OUTSTANDING) {
      record(pendingReplays.remove(), false);
    }
    return pendingReplays.add(
        new PendingReplay(
            run.withoutLargeInput(),
            !head.status().ended(),
            isSettled(reader, run, head),
            replays.replay(run.slot(), run.run(), timeoutMs)));
  }

  /**
   * Waits for a replay and adds its result to the report. A skipped run, whose type is registered
   * only on some nodes, is a failure only if it is {@code required}.
   */
  private void record(PendingReplay replay, boolean required) {
    switch (replay.result().join()) {
      case ReplayResult.Replayed(ReplayGuard.Frontier frontier) -> {
        boolean incompatible =
            switch (frontier.kind()) {
              case WAITS, PROCEEDS -> false;
              case ENDS -> replay.settled();
              case THROWS, SUSPENDS -> true;
            };
        if (replay.open() && incompatible) {
          fail(
              replay.run(),
              RunProblem.of(
                  RunProblem.Kind.DIVERGED,
                  "the run is open, but after its recorded steps the code "
                      + frontier.action()
                      + ". If the deployed code does the same, exclude the run"));
        } else {
          replayedRuns++;
        }
      }
      case ReplayResult.Blocked(RunProblem problem) -> fail(replay.run(), problem);
      case ReplayResult.Inconclusive(String reason) ->
          fail(replay.run(), RunProblem.of(RunProblem.Kind.STUCK, reason));
      case ReplayResult.Postponed(String reason) ->
          fail(replay.run(), RunProblem.of(RunProblem.Kind.ENGINE_FAILURE, reason));
      case ReplayResult.Skipped _ -> {
        if (required) {
          fail(
              replay.run(),
              RunProblem.of(RunProblem.Kind.BLOCKED_ON_VERSION, "its type is not registered"));
        }
      }
    }
  }

  private void fail(RunInfo run, RunProblem problem) {
    fail(new ReplayReport.Failure(run.workflowId(), run.type(), run.version(), problem));
  }

  private void fail(ReplayReport.Failure failure) {
    if (failedRuns++ < ReplayReport.MAX_FAILURES) {
      failures.add(failure);
    }
  }
}
