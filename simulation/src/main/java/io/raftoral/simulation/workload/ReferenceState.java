package io.raftoral.simulation.workload;

import io.raftoral.raft.driver.LogChecksum;
import io.raftoral.raft.driver.StateMachine;
import io.raftoral.raft.driver.StateMachine.Committed;
import io.raftoral.raft.membership.ConfState;
import io.raftoral.raft.message.SnapshotMetadata;
import io.raftoral.simulation.check.Invariant;
import io.raftoral.simulation.check.Marks;
import io.raftoral.simulation.workflow.ObservedState;
import io.raftoral.simulation.workflow.ReferenceModel;
import io.raftoral.simulation.workflow.StateMedia;
import io.raftoral.simulation.workflow.WorkflowCluster;
import io.raftoral.simulation.world.SimRandom;
import io.raftoral.simulation.world.World;
import io.raftoral.storage.table.TableStateStore;
import io.raftoral.workflow.internal.engine.state.apply.Applier;
import io.raftoral.workflow.internal.engine.state.codec.CommandCodec;
import io.raftoral.workflow.internal.engine.state.codec.KeyLayout;
import io.raftoral.workflow.internal.engine.state.codec.RecordCodec;
import io.raftoral.workflow.internal.engine.state.model.Applied;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.engine.state.model.GroupMetadata;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.engine.state.model.OwnerTable;
import io.raftoral.workflow.internal.engine.state.store.StateImage;
import io.raftoral.workflow.internal.engine.state.store.StateReader;
import io.raftoral.workflow.internal.wire.Schedule;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Applies the committed log with the production applier, one command at a time, so that rules can
 * be checked between any two commands. Its digest must equal that of every node, so the rules hold
 * for the nodes' state too.
 *
 * <p>This replica restarts and installs snapshots far more often than a node can. It therefore
 * differs from the nodes as soon as the applier keeps anything only in memory, or depends on batch
 * boundaries. A second replica keeps its batches open far longer than a node, whose state the
 * checks keep reading.
 */
public final class ReferenceState implements ReferenceModel {
  private static final double RESTART_CHANCE = 0.05;
  private static final double SNAPSHOT_CHANCE = 0.01;
  private static final double LAZY_WRITE_CHANCE = 0.03;
  private static final KeyLayout KEYS = new KeyLayout(1);

  private static final class Replica {
    final ObservedState table =
        new ObservedState(new StateMedia(), (_, _, _) -> {}, _ -> {}, () -> {});
    final TableStateStore store = new TableStateStore(table, "reference state");
    Applier applier = new Applier(KEYS, store);
    StateReader reader = applier.reader(store);
  }

  /** One applied command, with the state after it. */
  record Step(
      Command command,
      long term,
      List<Applied> events,
      StateReader state,
      GroupMetadata meta,
      OwnerTable owners) {
    /** Returns the status of the command's request; null if it reports none. */
    Applied.@Nullable RequestStatus status() {
      for (Applied event : events) {
        if (event instanceof Applied.RequestHandled handled) {
          return handled.status();
        }
      }
      return null;
    }
  }

  private final WorkflowCluster cluster;
  private final SimRandom random;
  private final RunRules runs;
  private final FinishingAttempts finishing;
  private final ScheduleRules schedules;
  private final QueueRules queues;
  private final PauseRules pauses = new PauseRules(this::require);

  /** The digest after each entry, starting at index 1. */
  private final List<Long> digests = new ArrayList<>();

  private Replica current = new Replica();

  /** An outdated replica, which receives the next snapshot. */
  private Replica spare = new Replica();

  private final Replica lazy = new Replica();
  private final List<Committed> lazyBatch = new ArrayList<>();
  private final SimRandom lazyRandom;

  private @Nullable Command applying;
  private Consumer<Step> stepListener = _ -> {};

  /** The checksum of the real entries. */
  private LogChecksum checksum = LogChecksum.EMPTY;

  /** Creates the empty state of a group with these initial members. */
  public ReferenceState(World world, WorkflowCluster cluster, Marks marks, ConfState members) {
    this.cluster = cluster;
    random = world.random("reference state");
    finishing = new FinishingAttempts(cluster::nowMs);
    runs = new RunRules(this::require, marks);
    schedules = new ScheduleRules(this::require, marks, runs);
    queues = new QueueRules(this::require, marks, runs);
    current.applier.bootstrap(members);
    lazy.applier.bootstrap(members);
    lazyRandom = world.random("lazy replica");
  }

  /** Reports a violated rule. */
  interface Rule {
    void require(boolean holds, String expected, @Nullable Object actual);
  }

  private void require(boolean holds, String expected, @Nullable Object actual) {
    if (!holds) {
      cluster.violated(
          Invariant.COMMANDS,
          0,
          expected,
          actual + ", after " + applying + " in entry " + (digests.size() + 1));
    }
  }

  void onStep(Consumer<Step> listener) {
    stepListener = listener;
  }

  StateReader reader() {
    return current.reader;
  }

  long appliedIndex() {
    return digests.size();
  }

  long digestAt(long index) {
    return digests.get((int) index - 1);
  }

  FinishingAttempts finishing() {
    return finishing;
  }

  PauseRules pauses() {
    return pauses;
  }

  RunRules runs() {
    return runs;
  }

  @Override
  public OwnerTable owners() {
    return current.applier.owners();
  }

  @Override
  public void onApplied(int node, Committed entry, long digest) {
    if (entry.index() == digests.size() + 1) {
      apply(entry);
      lazyBatch.add(entry);
      if (lazyRandom.chance(LAZY_WRITE_CHANCE)) {
        lazy.applier.apply(lazyBatch);
        lazyBatch.clear();
        compare(0, entry, lazy.table.digest());
      }
    }
    compare(node, entry, digest);
  }

  private void compare(int node, Committed entry, long digest) {
    if (digest != 0
        && entry.index() <= digests.size()
        && digest != digests.get((int) entry.index() - 1)) {
      cluster.violated(
          Invariant.I5_SAME_STATE,
          node,
          "the state after entry "
              + entry.index()
              + " to be independent of batch boundaries, restarts and snapshots",
          "it differs from that of a replica that applies one command at a time");
    }
  }

  private void apply(Committed entry) {
    switch (entry) {
      case Committed.Commands commands ->
          commands.commands().forEach(bytes -> apply(bytes, entry.term()));
      case Committed.Configuration change ->
          current.applier.apply(
              List.of(new Committed.Configuration(nextIndex(), entry.term(), change.confState())));
    }
    if (nextIndex() == 1) {
      current.applier.apply(List.of(new Committed.Commands(1, entry.term(), List.of())));
    }
    // This replica gives each command its own log index. Compute the digest with the entry's real
    // index, so that it is comparable with the nodes' digests.
    GroupMetadata meta = current.applier.meta();
    GroupMetadata real =
        meta.withApplied(
            new SnapshotMetadata(entry.index(), entry.term(), meta.applied().confState()));
    long digest = current.table.digest() - hash(meta) + hash(real);
    if (meta.hasLogChecksum()) {
      checksum = checksum.append(entry);
      digest += hash(checksum) - hash(current.applier.checksum());
    }
    digests.add(digest);
  }

  private void apply(byte[] bytes, long term) {
    Command command = CommandCodec.decode(bytes, 0, bytes.length);
    applying = command;
    Applier applier = current.applier;
    long clockMs = Math.max(applier.meta().clockMs(), command.timeMs());
    List<Applied> events =
        applier.apply(List.of(new Committed.Commands(nextIndex(), term, List.of(bytes))));
    require(
        applier.meta().clockMs() == clockMs,
        "the cluster time to be the latest time of any command",
        applier.meta());
    Step step = new Step(command, term, events, current.reader, applier.meta(), applier.owners());
    runs.check(step);
    schedules.check(step);
    queues.check(step);
    pauses.check(step, digests.size() + 1);
    stepListener.accept(step);
    require(
        applier.waitingRuns() == runs.open().stream().filter(run -> run.queued).count(),
        "the queues to count exactly the queued runs",
        applier.waitingRuns());
    if (random.chance(SNAPSHOT_CHANCE)) {
      runs.checkIndexes(current.reader);
      installSnapshot();
    } else if (random.chance(RESTART_CHANCE)) {
      current.applier = new Applier(KEYS, current.store);
      current.reader = current.applier.reader(current.store);
    }
  }

  private void installSnapshot() {
    Replica sender = current;
    try (StateMachine.SnapshotView view =
        StateImage.view(KEYS, sender.store, sender.applier.applied())) {
      StateImage.Staging staging = new StateImage.Staging(KEYS, spare.store, view.metadata());
      staging.addAll(view, random.pick(300, 5_000));
      spare.applier.restore(staging);
    }
    current = spare;
    spare = sender;
  }

  private long nextIndex() {
    return current.applier.applied().index() + 1;
  }

  private static long hash(LogChecksum sum) {
    return SimRandom.hash(KEYS.checksumHead(), sum.encodeHead())
        + SimRandom.hash(KEYS.checksumSamples(), sum.encodeSamples());
  }

  private static long hash(GroupMetadata meta) {
    return SimRandom.hash(KEYS.meta(), RecordCodec.meta(meta));
  }

  @Override
  public void checkDeadlines(long limitMs) {
    for (RunRules.Run run : runs.open()) {
      if (run.queued) {
        continue;
      }
      if (run.head.isAsleep()) {
        checkDeadline(
            Math.max(run.head.wakeMs(), run.changedMs), limitMs, "a sleeping run to be woken", run);
      }
      long readyMs = run.changedMs;
      if (!run.head.requests().timedOut()) {
        long deadlineMs = Math.max(pauses.deadlineMs(run.info), run.info.startedMs());
        long delayedUntilMs = finishing.delayUntilMs(run.info.run());
        long sleptUntilMs = pauses.sleptUntilMs(run, cluster.nowMs());
        deadlineMs += Math.clamp(sleptUntilMs - deadlineMs, 0, PauseRules.SLEEP_MS);
        checkDeadline(Math.max(deadlineMs, delayedUntilMs), limitMs, "a run to time out", run);
        if (deadlineMs <= cluster.nowMs()) {
          // An overdue run handles no signal or timer until its timeout is applied, which can
          // be up to a second after its last attempt ends.
          readyMs = Math.max(readyMs, delayedUntilMs);
        }
      }
      if (run.last instanceof Outcome.TimerSet timer) {
        checkDeadline(Math.max(timer.deadlineMs(), readyMs), limitMs, "a timer to fire", run);
      }
      if (OperatedWorkflow.canContinue(run, runs)) {
        checkDeadline(
            Math.max(readyMs, pauses.delayUntilMs(cluster.nowMs()))
                + OperatedWorkflow.MAX_EFFECT_MS,
            limitMs,
            "a run that waits for nothing to continue",
            run);
      }
    }
    for (Schedule schedule : schedules.all()) {
      if (!schedule.progress().paused()) {
        checkDeadline(schedule.progress().nextMs(), limitMs, "a schedule to fire", schedule);
      }
    }
    current
        .reader
        .queueDueTimes()
        .forEach((queue, dueMs) ->
            checkDeadline(dueMs, limitMs, "a queue to dispatch as soon as its rate allows", queue));
  }

  private void checkDeadline(long dueMs, long limitMs, String expected, Object subject) {
    if (dueMs < limitMs) {
      cluster.violated(
          Invariant.TIMELY,
          0,
          expected + " on time",
          (cluster.nowMs() - dueMs) + " ms late so far: " + subject);
    }
  }
}
