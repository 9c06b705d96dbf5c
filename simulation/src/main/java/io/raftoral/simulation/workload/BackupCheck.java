package io.raftoral.simulation.workload;

import io.raftoral.raft.driver.StateMachine;
import io.raftoral.simulation.check.Invariant;
import io.raftoral.simulation.check.Marks;
import io.raftoral.simulation.check.Marks.Mark;
import io.raftoral.simulation.workflow.ObservedState;
import io.raftoral.simulation.workflow.SimRuntime;
import io.raftoral.simulation.workflow.StateMedia;
import io.raftoral.simulation.workflow.WorkflowCluster;
import io.raftoral.storage.table.TableStateStore;
import io.raftoral.workflow.NodeListener;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.engine.WorkflowEngine;
import io.raftoral.workflow.internal.engine.cluster.EngineConfig;
import io.raftoral.workflow.internal.engine.lifecycle.JournalReplays;
import io.raftoral.workflow.internal.engine.replica.ReplayResult;
import io.raftoral.workflow.internal.engine.state.codec.KeyLayout;
import io.raftoral.workflow.internal.engine.state.store.StateImage;
import io.raftoral.workflow.internal.engine.state.store.StateReader;
import java.util.List;

/**
 * Reads one backup slowly, while its node applies entries and installs snapshots. The restored
 * state must be that of the backup's log index, and every run in it must replay.
 */
final class BackupCheck {
  private static final KeyLayout KEYS = new KeyLayout(1);
  private static final long REPLAY_TIMEOUT_MS = 60_000;

  private final int node;
  private final WorkflowCluster cluster;
  private final ReferenceState reference;
  private final Marks marks;
  private final ValueStorage values;
  private final StateMachine.SnapshotView view;
  private final ObservedState table =
      new ObservedState(new StateMedia(), (_, _, _) -> {}, _ -> {}, () -> {});
  private final TableStateStore store = new TableStateStore(table, "restored backup");
  private final StateImage.Staging staging;
  private byte[] cursor = StateMachine.SnapshotView.START;

  BackupCheck(
      int node,
      WorkflowEngine engine,
      WorkflowCluster cluster,
      ReferenceState reference,
      Marks marks,
      ValueStorage values) {
    this.node = node;
    this.cluster = cluster;
    this.reference = reference;
    this.marks = marks;
    this.values = values;
    view = engine.backupView();
    staging = new StateImage.Staging(KEYS, store, view.metadata());
    require(
        view.metadata().index() == engine.status().appliedIndex(),
        "a backup to contain every entry that its node has applied",
        view.metadata());
  }

  /** Reads the next part, and restores the backup after the last. Returns whether more follow. */
  boolean readPart(int maxBytes, SimRuntime runtime, WatchCheck watches) {
    StateMachine.SnapshotView.Part part = view.read(cursor, maxBytes);
    require(
        !values.containsPlainValue(part.data()),
        "large or encrypted values to stay out of backups",
        view.metadata());
    staging.add(part.data());
    cursor = part.next();
    if (!part.last()) {
      return true;
    }
    view.close();
    staging.install();
    require(
        table.digest() == reference.digestAt(view.metadata().index()),
        "a restored backup to equal the state at its log index",
        view.metadata());
    replayRuns(runtime, watches);
    return false;
  }

  private void replayRuns(SimRuntime runtime, WatchCheck watches) {
    WorkflowType<?, ?> type =
        OperatedWorkflow.type(
            effect -> {
              require(false, "a replay to execute no side effect", effect);
              return "";
            },
            _ -> false);
    EngineConfig config =
        EngineConfig.of("sim", "replay", 1).withEnvelopes(values.withoutOutages());
    WorkflowEngine engine =
        new WorkflowEngine(config, List.of(type), store, runtime, NodeListener.NONE, _ -> 1);
    engine.setOrigin("backup");
    watches.checkRestored(engine);
    JournalReplays replays = engine.bindForReplay();
    new StateReader(KEYS, store)
        .scanRuns(
            0,
            0,
            (info, _) -> {
              var _ =
                  replays
                      .replay(info.slot(), info.run(), REPLAY_TIMEOUT_MS)
                      .thenAccept(result -> {
                        require(
                            result instanceof ReplayResult.Replayed,
                            "every run of a backup to replay",
                            List.of(info, result));
                        marks.hit(Mark.BACKUP_REPLAYED);
                      });
              return true;
            });
  }

  private void require(boolean holds, String expected, Object actual) {
    if (!holds) {
      cluster.violated(Invariant.I5_SAME_STATE, node, expected, actual.toString());
    }
  }
}
