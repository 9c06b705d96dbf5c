package io.raftoral.simulation.workload;

import io.raftoral.proto.v1.WorkflowProto;
import io.raftoral.raft.driver.StateMachine.Committed;
import io.raftoral.raft.membership.ConfState;
import io.raftoral.simulation.check.Invariant;
import io.raftoral.simulation.check.Marks;
import io.raftoral.simulation.workflow.WorkflowCluster;
import io.raftoral.storage.memory.MemoryDisk;
import io.raftoral.storage.memory.MemoryStateStore;
import io.raftoral.workflow.QueueDescription;
import io.raftoral.workflow.internal.engine.WorkflowEngine;
import io.raftoral.workflow.internal.engine.state.apply.Applier;
import io.raftoral.workflow.internal.engine.state.codec.KeyLayout;
import io.raftoral.workflow.internal.engine.state.model.Applied;
import io.raftoral.workflow.internal.engine.state.model.RunHead;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.wire.QueueCodec;
import java.util.List;
import java.util.TreeMap;

/**
 * Feeds the committed log to a {@link QueueModel} for each queue.
 *
 * <p>Nodes apply commands in batches, so their writes do not show which command dispatched which
 * run. This class therefore runs its own applier, one command at a time. The first node that
 * applies an entry must have the same counts as the models, and {@link Invariant#I5_SAME_STATE}
 * covers the other nodes.
 */
final class QueueObserver {
  /** The apply lag from which a leader is excused from its deadlines. */
  private static final long FAR_BEHIND_MS = 500;

  private final WorkflowCluster cluster;
  private final boolean enforcesDeadlines;
  private final QueueModel runQueueModel;
  private final QueueModel effectQueueModel;
  private final RunsInQueue runs;
  private final EffectsInQueue effects;
  private final MemoryStateStore store = new MemoryStateStore(new MemoryDisk());
  private final Applier applier = new Applier(new KeyLayout(1), store);

  /** The models' step count at the last comparison. */
  private long lastComparedStep;

  private long lastReadIndex;
  private long clockMs;
  private long term;

  /**
   * When the term's first entry was applied, or its leader last lagged. Deadlines count from then.
   */
  private long leaderSinceMs;

  /** By index: when another node applied an entry that the leader has not applied yet. */
  private final TreeMap<Long, Long> aheadOfLeader = new TreeMap<>();

  /**
   * Creates the models of empty queues.
   *
   * @param enforcesDeadlines whether there are no clock faults or pauses, so that the leader must
   *     meet its deadlines
   */
  QueueObserver(WorkflowCluster cluster, Marks marks, boolean enforcesDeadlines) {
    this.cluster = cluster;
    this.enforcesDeadlines = enforcesDeadlines;
    runQueueModel = new QueueModel(cluster::violated, marks);
    effectQueueModel = new QueueModel(cluster::violated, marks);
    runs = new RunsInQueue(runQueueModel, cluster::violated);
    effects = new EffectsInQueue(effectQueueModel, cluster::violated, this::storedRequestsOf);
  }

  private List<Long> storedRequestsOf(RunInfo run) {
    RunHead head = applier.reader(store).headOrNull(run.slot(), run.run());
    return head == null ? List.of() : head.parkedWaiters();
  }

  /** The model of one of the two queues of {@link QueuedWork}. */
  QueueModel model(String queue) {
    return queue.equals(QueuedWork.QUEUE) ? runQueueModel : effectQueueModel;
  }

  /** A node is about to apply entries. */
  void applying(int node, List<Committed> entries) {
    if (!aheadOfLeader.isEmpty()
        && cluster.nowMs() - aheadOfLeader.firstEntry().getValue() > FAR_BEHIND_MS) {
      leaderSinceMs = cluster.nowMs();
    }
    for (Committed entry : entries) {
      if (entry.index() > lastReadIndex) {
        lastReadIndex = entry.index();
        aheadOfLeader.put(lastReadIndex, cluster.nowMs());
        if (entry.term() > term) {
          term = entry.term();
          leaderSinceMs = cluster.nowMs();
        }
        if (entry instanceof Committed.Commands commands) {
          commands.commands().forEach(this::apply);
        } else if (entry instanceof Committed.Configuration changed) {
          setMembers(changed.confState());
        }
      }
    }
    if (node == cluster.leaderOf(term)) {
      aheadOfLeader.headMap(entries.getLast().index(), true).clear();
    }
  }

  /** Compares a node's queue counts with the models, after it has written its state. */
  void applied(int node, WorkflowEngine engine) {
    if (applier.applied().confState().equals(ConfState.EMPTY)) {
      // The initial members are not in the log.
      setMembers(engine.configuration());
    }
    long steps = runQueueModel.steps() + effectQueueModel.steps();
    if (lastComparedStep == steps || engine.applied().index() != lastReadIndex) {
      return;
    }
    lastComparedStep = steps;
    for (QueueDescription queue : engine.views().queues()) {
      QueueModel.Counts expected = model(queue.name()).counts();
      QueueModel.Counts found =
          new QueueModel.Counts(queue.waiting(), queue.running(), queue.begun());
      if (!found.equals(expected)) {
        cluster.violated(
            Invariant.QUEUES,
            node,
            "queue " + queue.name() + " to have " + expected + " at index " + lastReadIndex,
            found.toString());
      }
    }
  }

  /**
   * Checks that a node has a usable permit for each running side effect. Skipped in plans with
   * pauses, because a paused node may use revoked permits.
   */
  void effectBegins(int node, long running) {
    if (enforcesDeadlines && running > effects.usable(node)) {
      cluster.violated(
          Invariant.QUEUES,
          node,
          "side effects to run only with their process's permits, and with late ones only after a heartbeat",
          running
              + " run with "
              + effects.usable(node)
              + " usable permits, while "
              + effectQueueModel);
    }
  }

  /**
   * Passes the membership to the applier. It needs the members to choose each run's scheduler,
   * which determines the journal entries that it accepts.
   */
  private void setMembers(ConfState members) {
    var _ =
        applier.apply(
            List.of(new Committed.Configuration(applier.applied().index() + 1, term, members)));
  }

  private void apply(byte[] bytes) {
    WorkflowProto.Command command = RandomWorkflows.command(bytes);
    clockMs = Math.max(clockMs, command.getTimeMs());
    if (enforcesDeadlines) {
      effects.checkOverdue(clockMs, leaderSinceMs);
    }
    if (command.hasPutQueue()) {
      model(command.getPutQueue().getName())
          .put(QueueCodec.decode(command.getPutQueue().getLimits()));
    } else if (command.hasChangeQueue()) {
      change(command.getChangeQueue());
    }
    List<Applied> events =
        applier.apply(
            List.of(new Committed.Commands(applier.applied().index() + 1, term, List.of(bytes))));
    runs.read(command, events, clockMs);
    effects.read(command, events, new PermitHolderModel.Moment(clockMs, cluster.nowMs()));
    runQueueModel.settled();
    effectQueueModel.settled();
  }

  private void change(WorkflowProto.ChangeQueue change) {
    QueueModel model = model(change.getName());
    switch (change.getAction()) {
      case ACTION_PAUSE -> model.pause();
      case ACTION_RESUME -> model.resume();
      case ACTION_DRAIN -> model.drain();
      case ACTION_PURGE -> model.purge(change.getRequestId());
      default ->
          throw new IllegalStateException("the queue model does not support " + change.getAction());
    }
  }
}
