package io.raftoral.simulation.cluster;

import io.raftoral.raft.driver.StateMachine;
import io.raftoral.raft.membership.ConfState;
import io.raftoral.raft.message.SnapshotMetadata;
import io.raftoral.simulation.workflow.ObservedState;
import io.raftoral.storage.StateStore;
import io.raftoral.storage.table.TableStateStore;
import io.raftoral.workflow.internal.engine.WorkflowEngine;
import io.raftoral.workflow.internal.engine.state.apply.Restores;
import io.raftoral.workflow.internal.engine.state.codec.KeyLayout;
import io.raftoral.workflow.internal.engine.state.codec.RecordCodec;
import io.raftoral.workflow.internal.engine.state.store.StateImage;
import java.util.Objects;

/** Copies the state of one simulated cluster into another. */
public final class SimBackups {
  private static final KeyLayout KEYS = new KeyLayout(SimCluster.GROUP);

  private SimBackups() {}

  public static byte[] take(WorkflowEngine engine) {
    try (StateMachine.SnapshotView view = engine.backupView()) {
      return view.read(StateMachine.SnapshotView.START, Integer.MAX_VALUE).data();
    }
  }

  /** Restores a backup on the voters of a cluster that has not started yet. */
  public static void install(SimCluster cluster, int voters, byte[] backup, boolean hold) {
    for (int node = 1; node <= voters; node++) {
      TableStateStore store =
          new TableStateStore(
              new ObservedState(cluster.node(node).engineState, (_, _, _) -> {}, _ -> {}, () -> {}),
              "restored");
      try (StateImage.Staging staging =
          new StateImage.Staging(KEYS, store, new StateImage.NewCluster(ConfState.EMPTY, null))) {
        staging.add(backup);
        staging.install();
      }
      Restores.record(KEYS, store, hold, "restored");
      // The simulator's Raft checks need a log that starts at index 1.
      StateStore.Batch batch = store.newBatch();
      batch.put(
          KEYS.meta(),
          RecordCodec.meta(
              RecordCodec.meta(Objects.requireNonNull(store.get(KEYS.meta())))
                  .withApplied(SnapshotMetadata.EMPTY)));
      batch.delete(KEYS.checksumHead());
      batch.delete(KEYS.checksumSamples());
      store.write(batch);
      store.flush();
      store.close();
    }
  }
}
