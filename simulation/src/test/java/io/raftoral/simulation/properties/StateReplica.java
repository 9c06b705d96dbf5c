package io.raftoral.simulation.properties;

import com.google.protobuf.ByteString;
import io.raftoral.raft.driver.StateMachine;
import io.raftoral.raft.driver.StateMachine.Committed;
import io.raftoral.raft.membership.ConfState;
import io.raftoral.simulation.workflow.ObservedState;
import io.raftoral.simulation.workflow.StateMedia;
import io.raftoral.storage.table.TableStateStore;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.internal.engine.state.apply.Applier;
import io.raftoral.workflow.internal.engine.state.apply.Restores;
import io.raftoral.workflow.internal.engine.state.apply.TestAppliers;
import io.raftoral.workflow.internal.engine.state.codec.CommandCodec;
import io.raftoral.workflow.internal.engine.state.codec.KeyLayout;
import io.raftoral.workflow.internal.engine.state.codec.OutcomeCodec;
import io.raftoral.workflow.internal.engine.state.model.Applied;
import io.raftoral.workflow.internal.engine.state.model.BranchPath;
import io.raftoral.workflow.internal.engine.state.model.ChildPolicy;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.engine.state.model.Outcome.Author;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.state.store.DeferredWork;
import io.raftoral.workflow.internal.engine.state.store.StateImage;
import io.raftoral.workflow.internal.engine.state.store.StateReader;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.internal.wire.Result;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The production applier on a store in memory, and commands that fit its current state. */
final class StateReplica {
  static final KeyLayout KEYS = new KeyLayout(1);
  static final byte[] JSON = {'1'};

  /** The bytes of all run and schedule records that have been written. */
  long writtenBytes;

  final ObservedState table =
      new ObservedState(
          new StateMedia(),
          (_, _, value) -> writtenBytes += value == null ? 0 : value.length,
          _ -> {},
          () -> {});
  final TableStateStore store = new TableStateStore(table, "state");
  final StateReader reader = new StateReader(KEYS, store);
  Applier applier;
  private final long stepBytes;

  /** The size of the cache of open runs, from the next restart on. */
  long cacheBytes = Long.MAX_VALUE;

  private int requests;

  StateReplica(long stepBytes) {
    this.stepBytes = stepBytes;
    applier = TestAppliers.withBudget(KEYS, store, stepBytes, cacheBytes);
    applier.apply(List.of(new Committed.Configuration(1, 1, ConfState.ofVoters(List.of(1L)))));
  }

  void restart() {
    applier = TestAppliers.withBudget(KEYS, store, stepBytes, cacheBytes);
  }

  void holdAll() {
    var _ = Restores.record(KEYS, store, true, "id");
    restart();
  }

  void installSnapshotOf(StateReplica sender) {
    try (StateMachine.SnapshotView view = StateImage.view(KEYS, sender.store)) {
      StateImage.Staging staging = new StateImage.Staging(KEYS, store, view.metadata());
      staging.addAll(view, 50_000);
      applier.restore(staging);
    }
  }

  Committed.Commands entry(List<Command> commands) {
    return new Committed.Commands(
        applier.applied().index() + 1, 1, commands.stream().map(CommandCodec::encode).toList());
  }

  List<Applied> apply(Command command) {
    return applier.apply(List.of(entry(List.of(command))));
  }

  long nowMs() {
    return Math.max(1_000, applier.meta().clockMs());
  }

  RunInfo run(String id) {
    return Objects.requireNonNull(reader.info(id), id);
  }

  Author author(RunInfo run) {
    return new Author(applier.owners().requiredEpoch(run.ownerSlot(), 1), 1);
  }

  boolean hasDeferredWork() {
    return applier.nextStep() != DeferredWork.NO_STEP;
  }

  boolean isDue(String queue) {
    return reader.queueDueTimes().containsKey(queue);
  }

  Command dispatch(String queue) {
    return new Command.QueueDue(reader.queueDueTimes().getOrDefault(queue, 0L), List.of(queue));
  }

  Command step() {
    return new Command.ContinueWork(nowMs(), applier.nextStep());
  }

  Command start(String id) {
    return new Command.Start(nowMs(), id, "t", 1, JSON);
  }

  /** An operator's request is applied only once per ID. */
  String newRequestId() {
    return "request" + requests++;
  }

  Command putQueue(String name, QueueLimits limits) {
    return new Command.PutQueue(nowMs(), new Request.PutQueue(name, limits, false, newRequestId()));
  }

  Command changeQueue(String name, Request.ChangeQueue.Kind kind) {
    return new Command.ChangeQueue(nowMs(), new Request.ChangeQueue(name, kind, newRequestId()));
  }

  Command checkpoint(String id, List<Outcome> outcomes) {
    RunInfo run = run(id);
    long next = reader.head(run).main().next();
    return new Command.Checkpoint(
        nowMs(),
        run.run(),
        run.slot(),
        BranchPath.MAIN,
        author(run),
        next - 1,
        next,
        outcomes.stream().map(each -> ByteString.copyFrom(OutcomeCodec.encode(each))).toList());
  }

  static Outcome child(String id, ChildPolicy policy, @Nullable QueueEntry queue) {
    return new Outcome.ChildStarted(
        new Outcome.ChildStart(id, "t", 1, JSON, RunInfo.Origin.NO_DEADLINE, policy, queue));
  }

  static Outcome continued(boolean withChildren) {
    return continued(withChildren, Map.of());
  }

  static Outcome continued(boolean withChildren, Map<Long, byte[]> reencrypted) {
    return new Outcome.Ended(
        RunStatus.CONTINUED_AS_NEW,
        new Result.Value(JSON),
        Outcome.Ended.SAME_VERSION,
        "",
        withChildren,
        Map.of(),
        Outcome.Reencrypted.of(Outcome.Reencrypted.UNCHANGED, reencrypted));
  }
}
