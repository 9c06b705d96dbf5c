package io.raftoral.simulation.workflow;

import io.raftoral.raft.driver.Group;
import io.raftoral.raft.driver.LogChecksum;
import io.raftoral.raft.driver.StateMachine;
import io.raftoral.raft.driver.StateMachine.Committed;
import io.raftoral.raft.driver.StateMachine.RoleChange;
import io.raftoral.raft.driver.StateMachine.SnapshotStaging;
import io.raftoral.raft.driver.StateMachine.SnapshotView;
import io.raftoral.raft.membership.ConfState;
import io.raftoral.raft.message.SnapshotMetadata;
import io.raftoral.simulation.world.SimRandom;
import io.raftoral.storage.table.TableStateStore;
import io.raftoral.workflow.internal.engine.WorkflowEngine;
import io.raftoral.workflow.internal.engine.cluster.EngineConfig;
import io.raftoral.workflow.internal.engine.quarantine.CrashStore;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Runs the production workflow engine as the Raft state machine of one simulated process, on a
 * simulated state store. Batches of entries are split at random, which must not affect the result.
 */
public final class EngineMachine implements StateMachine {
  private static final double SPLIT_CHANCE = 0.3;

  /**
   * The chance of writing applied state immediately. Otherwise the engine writes lazily, usually on
   * a read.
   */
  private static final double EAGER_WRITE_CHANCE = 0.3;

  /** Receives the state machine's events. */
  public interface Observer {
    /**
     * An entry was applied.
     *
     * @param digest the hash of the whole state after the entry; 0 if the entry's changes are
     *     written later, together with those of another entry
     */
    void applied(Committed entry, long digest);

    /** A snapshot has replaced the state. */
    void restored(SnapshotMetadata snapshot, long digest);

    /** The node's role changed. */
    void roleChanged(RoleChange change);
  }

  private final int node;
  private final EngineSetup setup;
  private final EngineConfig config;
  private final WorkflowEngine engine;
  private final SimRuntime runtime;
  private final ObservedState state;
  private final TableStateStore store;
  private final SimRandom random;
  private final Observer observer;

  /** The snapshot that was staged most recently. */
  private SnapshotMetadata stagedSnapshot = SnapshotMetadata.EMPTY;

  /** Opens an engine on the disk's current state. */
  public EngineMachine(
      int node,
      EngineSetup setup,
      StateMedia media,
      SimRuntime runtime,
      SimRandom random,
      Observer observer) {
    this.node = node;
    this.setup = setup;
    this.runtime = runtime;
    this.random = random;
    this.observer = observer;
    this.state =
        new ObservedState(
            media,
            (key, before, value) -> setup.recordWritten(node, key, before, value),
            this::onRead,
            runtime::flushing);
    this.store = new TableStateStore(state, "state store in memory");
    runtime.preemptionChance(setup.preemptionChance(random));
    if (!setup.clocksAreSet()) {
      runtime.trustClocks();
    }
    runtime.watchEffects((effect, returned) -> setup.atEffect(node, runtime, effect, returned));
    this.config = setup.config(node, random);
    this.engine =
        new WorkflowEngine(
            config,
            setup.types(node, runtime),
            store,
            runtime,
            setup.listener(node),
            type -> setup.fingerprint(node, type));
    engine.setExporters(setup.exporters(runtime));
    CrashStore crashes = setup.crashStore(node);
    if (crashes != null) {
      engine.guardAgainstCrashes(crashes, false);
    }
  }

  /**
   * May preempt a thread that has read state, unless it is applying log entries. That thread holds
   * a lock, on which other simulated threads must not block.
   */
  @SuppressWarnings("NullAway") // also called before the engine field is assigned
  private void onRead(byte[] key) {
    if (engine == null || !engine.isCurrentThreadApplying()) {
      runtime.onRead(key);
    }
  }

  public WorkflowEngine engine() {
    return engine;
  }

  /** Returns the keys of all stored run and schedule records. */
  public List<StateKey> keysOfWork() {
    return state.keysOfWork();
  }

  public SimRuntime runtime() {
    return runtime;
  }

  public void bind(Group group) {
    engine.bind(group);
    setup.bound(engine);
  }

  /** Stops the engine and discards its store, because the process has crashed. */
  public void abandon() {
    store.abandon();
  }

  @Override
  public SnapshotMetadata applied() {
    return engine.applied();
  }

  @Override
  public @Nullable LogChecksum checksum() {
    return engine.checksum();
  }

  @Override
  public boolean allowsEarlyApply() {
    return engine.allowsEarlyApply();
  }

  @Override
  public boolean allowsFollowerCommits() {
    return setup.followersCommit() && engine.allowsFollowerCommits();
  }

  @Override
  public void founded(ConfState members) {
    engine.founded(members);
  }

  @Override
  public void apply(List<Committed> batch) {
    for (int from = 0; from < batch.size(); ) {
      int to = from + 1;
      while (to < batch.size() && !random.chance(SPLIT_CHANCE)) {
        to++;
      }
      List<Committed> subBatch = batch.subList(from, to);
      long last = subBatch.getLast().index();
      state.next(last);
      setup.applying(node, subBatch);
      engine.apply(subBatch, setup.watchesWrites(subBatch) || random.chance(EAGER_WRITE_CHANCE));
      setup.applied(node, subBatch, engine);
      for (Committed entry : subBatch) {
        observer.applied(entry, entry.index() == state.writtenIndex() ? state.digest() : 0);
      }
      from = to;
    }
  }

  @Override
  public void roleChanged(RoleChange change) {
    observer.roleChanged(change);
    engine.roleChanged(change);
  }

  @Override
  public SnapshotStaging stage(SnapshotMetadata metadata) {
    stagedSnapshot = metadata;
    return engine.stage(metadata);
  }

  @Override
  public void restore(SnapshotStaging staging) {
    // Flush the engine's buffered writes, which do not belong to the snapshot.
    engine.view().close();
    state.next(stagedSnapshot.index());
    state.restoring(true);
    engine.restore(staging);
    state.restoring(false);
    observer.restored(engine.applied(), state.digest());
  }

  @Override
  public SnapshotView view() {
    return engine.view();
  }

  @Override
  public long makeDurable() {
    return engine.makeDurable();
  }

  @Override
  public long durableIndex() {
    return engine.durableIndex();
  }
}
