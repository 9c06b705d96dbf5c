package io.raftoral.simulation.workflow;

import io.raftoral.proto.v1.WorkflowProto;
import io.raftoral.raft.driver.StateMachine.Committed;
import io.raftoral.raft.membership.ConfState;
import io.raftoral.simulation.check.Invariant;
import io.raftoral.simulation.check.Marks;
import io.raftoral.storage.memory.MemoryDisk;
import io.raftoral.storage.memory.MemoryStateStore;
import io.raftoral.workflow.QueueDescription;
import io.raftoral.workflow.engine.WorkflowEngine;
import io.raftoral.workflow.engine.state.apply.Applier;
import io.raftoral.workflow.engine.state.codec.KeyLayout;
import io.raftoral.workflow.engine.state.model.Applied;
import io.raftoral.workflow.engine.state.model.RunHead;
import io.raftoral.workflow.engine.state.model.RunInfo;
import io.raftoral.workflow.wire.QueueCodec;
import java.util.List;
import java.util.TreeMap;

/**
 * Tells a {@link QueueModel} of each queue what the log does to it.
 *
 * <p>Nodes apply many commands at once, and what they write does not show which run began with
 * which command, or in which order. So an applier of its own takes the log one command at a time.
 * That the nodes do the same is checked by their numbers: the first one that applies an entry must
 * count as the models do, and all others must have its state (I5).
 */
final class QueueWatch {
  /** A leader is far behind that has not applied what another node has applied so long ago. */
  private static final long FAR_BEHIND_MS = 500;

  private final WorkflowCluster cluster;
  private final boolean timely;
  private final QueueModel ofRuns;
  private final QueueModel ofEffects;
  private final RunsInQueue runs;
  private final EffectsInQueue effects;
  private final MemoryStateStore store = new MemoryStateStore(new MemoryDisk());
  private final Applier applier = new Applier(new KeyLayout(1), store);

  /** After how many steps of the models their numbers were compared last. */
  private long compared;

  private long lastRead;
  private long clockMs;
  private long term;

  /**
   * When the first entry of that term was applied, or its leader was last far behind with applying:
   * it acts on what it has applied.
   */
  private long ledMs;

  /** What another node has applied and the leader has not, by index: since when. */
  private final TreeMap<Long, Long> aheadOfLeader = new TreeMap<>();

  /**
   * Before anything is applied.
   *
   * @param timely whether all clocks are right and no node stands still, so that a leader has to
   *     act on time
   */
  QueueWatch(WorkflowCluster cluster, Marks marks, boolean timely) {
    this.cluster = cluster;
    this.timely = timely;
    ofRuns = new QueueModel(cluster::violated, marks);
    ofEffects = new QueueModel(cluster::violated, marks);
    runs = new RunsInQueue(ofRuns, cluster::violated);
    effects = new EffectsInQueue(ofEffects, cluster::violated, this::turnsOf);
  }

  private List<Long> turnsOf(RunInfo run) {
    RunHead head = applier.reader(store).headOrNull(run.slot(), run.run());
    return head == null ? List.of() : head.parkedWaiters();
  }

  /** The model of one of the two queues of {@link QueuedWork}. */
  QueueModel model(String queue) {
    return queue.equals(QueuedWork.QUEUE) ? ofRuns : ofEffects;
  }

  /** A node is about to apply entries. */
  void applying(int node, List<Committed> entries) {
    if (!aheadOfLeader.isEmpty()
        && cluster.nowMs() - aheadOfLeader.firstEntry().getValue() > FAR_BEHIND_MS) {
      ledMs = cluster.nowMs();
    }
    for (Committed entry : entries) {
      if (entry.index() > lastRead) {
        lastRead = entry.index();
        aheadOfLeader.put(lastRead, cluster.nowMs());
        if (entry.term() > term) {
          term = entry.term();
          ledMs = cluster.nowMs();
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

  /** A node has applied entries, and written all that came of them. */
  void applied(int node, WorkflowEngine engine) {
    if (applier.applied().confState().equals(ConfState.EMPTY)) {
      // The initial members are not in the log.
      setMembers(engine.configuration());
    }
    long steps = ofRuns.steps() + ofEffects.steps();
    if (compared == steps || engine.applied().index() != lastRead) {
      return;
    }
    compared = steps;
    for (QueueDescription queue : engine.views().queues()) {
      QueueModel.Counts expected = model(queue.name()).counts();
      QueueModel.Counts found =
          new QueueModel.Counts(queue.waiting(), queue.running(), queue.begun());
      if (!found.equals(expected)) {
        cluster.violated(
            Invariant.QUEUES,
            node,
            "queue " + queue.name() + " to have " + expected + " at index " + lastRead,
            found.toString());
      }
    }
  }

  /**
   * A side effect of the queue has begun on a node, where so many run now. A node that stands still
   * may run some in places that it has lost.
   */
  void effectBegins(int node, long running) {
    if (timely && running > effects.usable(node)) {
      cluster.violated(
          Invariant.QUEUES,
          node,
          "side effects to run in places of their process, and in a late one only when that was heard again",
          running + " run in " + effects.usable(node) + " such places, while " + ofEffects);
    }
  }

  /** The members' announcements decide the scheduler of a run, and so which entries are valid. */
  private void setMembers(ConfState members) {
    var _ =
        applier.apply(
            List.of(new Committed.Configuration(applier.applied().index() + 1, term, members)));
  }

  private void apply(byte[] bytes) {
    WorkflowProto.Command command = RandomWorkflows.command(bytes);
    clockMs = Math.max(clockMs, command.getTimeMs());
    if (timely) {
      effects.checkOverdue(clockMs, ledMs);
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
    effects.read(command, events, new HolderModel.Moment(clockMs, cluster.nowMs()));
    ofRuns.settled();
    ofEffects.settled();
  }

  private void change(WorkflowProto.ChangeQueue change) {
    QueueModel model = model(change.getName());
    switch (change.getAction()) {
      case ACTION_PAUSE -> model.pause();
      case ACTION_RESUME -> model.resume();
      case ACTION_DRAIN -> model.drain();
      case ACTION_PURGE -> model.purge(change.getRequestId());
      default ->
          throw new IllegalStateException(
              "the model of a queue does not know " + change.getAction());
    }
  }
}
