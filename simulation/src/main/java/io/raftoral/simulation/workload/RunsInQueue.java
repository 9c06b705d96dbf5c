package io.raftoral.simulation.workload;

import io.raftoral.proto.v1.WorkflowProto;
import io.raftoral.simulation.check.Invariant;
import io.raftoral.simulation.check.Invariant.Report;
import io.raftoral.workflow.OverlapPolicy;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.internal.engine.state.model.Applied;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.wire.QueueCodec;
import io.raftoral.workflow.internal.wire.Schedule;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Feeds the events of queued workflows, including children and scheduled runs, to a {@link
 * QueueModel}. Queue entries are taken from the requests, and not from the applier's state.
 */
final class RunsInQueue {
  private final QueueModel model;
  private final Report report;

  /** The IDs of suspended workflows, whether queued or dispatched. */
  private final Set<String> suspendedIds = new HashSet<>();

  /** The requested queue entries of children, by ID. */
  private final Map<String, QueueEntry> children = new HashMap<>();

  /** The IDs of the workflows that the current command has ended. */
  private final Set<String> endedIds = new HashSet<>();

  /** The schedule whose runs are queued, or null. */
  private @Nullable Schedule schedule;

  private String lastScheduledId = "";

  RunsInQueue(QueueModel model, Report report) {
    this.model = model;
    this.report = report;
  }

  /** Processes a command and its events, at this cluster time. */
  void read(WorkflowProto.Command command, List<Applied> events, long nowMs) {
    if (command.hasCreateSchedule() && command.getCreateSchedule().getSchedule().hasQueue()) {
      schedule = Schedule.decode(command.getCreateSchedule().getSchedule());
    } else if (command.hasScheduleDue() && isSkipped(command.getScheduleDue().getId(), events)) {
      model.refuses("the run of " + command.getScheduleDue().getDueMs());
    }
    endedIds.clear();
    for (Applied event : events) {
      switch (event) {
        case Applied.Advanced advanced ->
            advanced.entries().forEach(entry -> onOutcome(entry.outcome()));
        case Applied.Started started when started.created() -> onStarted(command, started);
        case Applied.FellAsleep suspension -> onSuspended(command, suspension, nowMs);
        case Applied.Woken woken -> onWoken(command, woken.info(), nowMs);
        case Applied.Ended end -> onEnded(command, end);
        case Applied.RequestHandled request
            when command.getStartAgain().getQueue().getQueue().equals(QueuedWork.QUEUE) ->
            onRequestHandled(request, QueueCodec.decode(command.getStartAgain().getQueue()));
        default -> {}
      }
    }
  }

  /** Whether a schedule skipped a due time that only the queue can have rejected. */
  private boolean isSkipped(String id, List<Applied> events) {
    return schedule != null
        && schedule.id().equals(id)
        && (schedule.overlap() == OverlapPolicy.ALLOW || !model.isOpen(lastScheduledId))
        && events.stream().anyMatch(Applied.ScheduleChanged.class::isInstance)
        && events.stream().noneMatch(Applied.Started.class::isInstance);
  }

  private void onOutcome(Outcome outcome) {
    if (outcome instanceof Outcome.ChildStarted child) {
      QueueEntry entry = child.start().queue();
      if (entry != null) {
        children.put(child.start().workflowId(), entry);
      }
    }
  }

  private void onStarted(WorkflowProto.Command command, Applied.Started started) {
    String id = started.info().workflowId();
    if (started.info().origin().previous() != RunInfo.Origin.NO_RUN) {
      if (started.queued()) {
        model.requeue(id);
      }
      return;
    }
    QueueEntry entry = entry(command, started.info());
    if (entry == null) {
      return;
    }
    if (!started.queued()) {
      report.violated(
          Invariant.QUEUES,
          0,
          "a workflow to go through its queue",
          id + " begins without " + entry);
    } else if (children.remove(id) != null) {
      model.enqueueChild(id, entry);
    } else {
      model.enqueue(id, entry);
    }
    if (schedule != null && !started.info().origin().schedule().isEmpty()) {
      if (schedule.overlap() != OverlapPolicy.ALLOW && model.isOpen(lastScheduledId)) {
        report.violated(
            Invariant.QUEUES,
            0,
            "a schedule's queued run to count as open",
            id + " is enqueued concurrently with " + lastScheduledId);
      }
      lastScheduledId = id;
    }
  }

  /** Returns a new workflow's requested queue entry, or null. */
  private @Nullable QueueEntry entry(WorkflowProto.Command command, RunInfo run) {
    if (command.getStartAgain().hasQueue()) {
      return QueueCodec.decode(command.getStartAgain().getQueue());
    }
    return schedule != null && schedule.id().equals(run.origin().schedule())
        ? schedule.queue()
        : children.get(run.workflowId());
  }

  private void onSuspended(
      WorkflowProto.Command command, Applied.FellAsleep suspension, long nowMs) {
    String id = suspension.info().workflowId();
    suspendedIds.add(id);
    if (command.hasRest()) {
      WorkflowProto.Sleep rest = command.getRest();
      long sinceMs =
          rest.getActivitiesList().stream()
              .mapToLong(activity -> activity.getSinceMs())
              .max()
              .orElse(nowMs);
      model.sleeps(id, suspension.wakeMs() - sinceMs, rest.getPlacesCount() > 0);
    }
  }

  private void onWoken(WorkflowProto.Command command, RunInfo run, long nowMs) {
    String id = run.workflowId();
    boolean wasSuspended = suspendedIds.remove(id);
    if (!model.hasTaken(id)) {
      return;
    }
    if (!wasSuspended && command.hasRestart()) {
      model.restartWithoutQueueing(id);
    } else if (model.isWaiting(id) || !wasSuspended) {
      model.dispatch(id, nowMs);
    }
  }

  private void onEnded(WorkflowProto.Command command, Applied.Ended end) {
    String id = end.info().workflowId();
    suspendedIds.remove(id);
    if (!model.hasTaken(id) || end.status() == RunStatus.CONTINUED_AS_NEW) {
      return;
    }
    boolean endedWithParent =
        id.contains("/") && endedIds.contains(id.substring(0, id.lastIndexOf('/')));
    boolean replacedBySchedule = command.hasScheduleDue() && id.equals(lastScheduledId);
    if (endedWithParent || replacedBySchedule || command.getCancel().getWorkflowId().equals(id)) {
      model.stops(id);
    } else {
      model.ends(id, end.status() == RunStatus.TERMINATED);
    }
    endedIds.add(id);
  }

  private void onRequestHandled(Applied.RequestHandled request, QueueEntry entry) {
    switch (request.status()) {
      case QUEUE_DRAINS -> model.refusesAsDraining(request.workflowId());
      case QUEUE_FULL -> model.refusesAsFull(request.workflowId());
      case DUPLICATE -> model.refusesAsDuplicate(request.workflowId(), entry);
      default -> {}
    }
  }
}
