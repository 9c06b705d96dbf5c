package io.raftoral.simulation.workflow;

import io.raftoral.proto.v1.WorkflowProto;
import io.raftoral.raft.driver.StateMachine.Committed;
import io.raftoral.simulation.check.Invariant;
import io.raftoral.simulation.check.Invariant.Report;
import io.raftoral.storage.memory.MemoryDisk;
import io.raftoral.storage.memory.MemoryStateStore;
import io.raftoral.workflow.QueueDescription;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.engine.WorkflowEngine;
import io.raftoral.workflow.engine.state.Applied;
import io.raftoral.workflow.engine.state.Applier;
import io.raftoral.workflow.engine.state.KeyLayout;
import io.raftoral.workflow.engine.state.RunInfo;
import io.raftoral.workflow.wire.QueueCodec;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Tells a {@link QueueModel} what the log does to its queue.
 *
 * <p>Nodes apply many commands at once, and what they write does not show which run began with which command, or in which order. So an
 * applier of its own takes the log one command at a time. That the nodes do the same is checked by their numbers: the first one that
 * applies an entry must count as the model does, and all others must have its state (I5).
 */
final class QueueWatch {
  private final String name;
  private final QueueModel model;
  private final Report report;
  private final Applier applier = new Applier(new KeyLayout(1), new MemoryStateStore(new MemoryDisk()));

  /** Ids of the workflows that sleep, in a queue or after it. */
  private final Set<String> asleep = new HashSet<>();

  private QueueModel.Counts compared;
  private long lastRead;
  private long clockMs;

  /** Of the queue with this name, before anything is applied. */
  QueueWatch(String name, QueueModel model, Report report) {
    this.name = name;
    this.model = model;
    this.report = report;
    this.compared = model.counts();
  }

  /** A node is about to apply entries. */
  void applying(List<Committed> entries) {
    for (Committed entry : entries) {
      if (entry.index() > lastRead) {
        lastRead = entry.index();
        if (entry instanceof Committed.Commands commands) {
          commands.commands().forEach(command -> apply(entry.term(), command));
        }
      }
    }
  }

  /** A node has applied entries, and written all that came of them. */
  void applied(int node, WorkflowEngine engine) {
    if (compared.equals(model.counts()) || engine.applied().index() != lastRead) {
      return;
    }
    compared = model.counts();
    for (QueueDescription queue : engine.views().queues()) {
      QueueModel.Counts found = new QueueModel.Counts(queue.waiting(), queue.running(), queue.begun());
      if (queue.name().equals(name) && !found.equals(compared)) {
        report.violated(Invariant.QUEUES, node, "the queue to have " + compared + " at index " + lastRead, found.toString());
      }
    }
  }

  private void apply(long term, byte[] bytes) {
    WorkflowProto.Command command = RandomWorkflows.command(bytes);
    clockMs = Math.max(clockMs, command.getTimeMs());
    if (command.hasPutQueue() && command.getPutQueue().getName().equals(name)) {
      model.put(QueueCodec.decode(command.getPutQueue().getLimits()));
    } else if (command.hasChangeQueue() && command.getChangeQueue().getName().equals(name)) {
      change(command.getChangeQueue());
    }
    for (Applied event : applier.apply(List.of(new Committed.Commands(applier.applied().index() + 1, term, List.of(bytes))))) {
      tell(command, event);
    }
    model.settled();
  }

  private void change(WorkflowProto.ChangeQueue change) {
    switch (change.getAction()) {
      case ACTION_PAUSE -> model.pause();
      case ACTION_RESUME -> model.resume();
      case ACTION_DRAIN -> model.drain();
      case ACTION_PURGE -> model.purge(change.getRequestId());
      default -> throw new IllegalStateException("the model of a queue does not know " + change.getAction());
    }
  }

  private void tell(WorkflowProto.Command command, Applied event) {
    switch (event) {
      case Applied.Started started when started.waits() -> {
        RunInfo.Queued queued = started.info().origin().queued();
        if (queued != null && queued.entry().queue().equals(name)) {
          // As the client has asked for it, not as the applier has kept it.
          model.takes(started.info().workflowId(), QueueCodec.decode(command.getStartAgain().getQueue()));
        }
      }
      case Applied.Rested rested -> asleep.add(rested.info().workflowId());
      case Applied.Woken woken -> {
        String id = woken.info().workflowId();
        boolean slept = asleep.remove(id);
        if (model.isWaiting(id) || model.hasTaken(id) && !slept) {
          model.begins(id, clockMs);
        }
      }
      case Applied.Ended ended when model.hasTaken(ended.info().workflowId()) && ended.status() != RunStatus.CONTINUED_AS_NEW ->
          model.ends(ended.info().workflowId(), ended.status() == RunStatus.TERMINATED);
      case Applied.Requested request when command.getStartAgain().getQueue().getQueue().equals(name) -> {
        if (request.reception() == Applied.Reception.QUEUE_DRAINS) {
          model.refusesAsDraining(request.workflowId());
        } else if (request.reception() == Applied.Reception.DUPLICATE) {
          model.refusesAsDuplicate(request.workflowId(), QueueCodec.decode(command.getStartAgain().getQueue()));
        }
      }
      default -> {}
    }
  }
}
