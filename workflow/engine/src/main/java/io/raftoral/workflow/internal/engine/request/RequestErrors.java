package io.raftoral.workflow.internal.engine.request;

import io.raftoral.workflow.LimitExceededException;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.RaftoralException;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.internal.engine.state.model.Applied;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.engine.state.model.ExportProgress;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import org.jspecify.annotations.Nullable;

/**
 * Creates the exceptions that clients receive for rejected requests, whether the request failed
 * validation or the applier rejected its command.
 */
public final class RequestErrors {
  private RequestErrors() {}

  public static RefusedException badRequest(String message) {
    return new RefusedException(RefusedException.Code.BAD_REQUEST, message);
  }

  /** The quoted name of the queue that a start or a schedule refers to. */
  private static String quotedQueueName(Command command) {
    QueueEntry entry =
        switch (command) {
          case Command.StartWithOptions again -> again.queue();
          case Command.CreateSchedule create -> create.schedule().queue();
          default -> null;
        };
    return entry == null ? "" : "\"" + entry.queue() + "\"";
  }

  /**
   * Returns the error for the client that proposed {@code command}; null if the request was
   * accepted.
   */
  static @Nullable RaftoralException refusal(Applied.RequestHandled request, Command command) {
    String id = request.workflowId();
    return switch (request.status()) {
      case ACCEPTED, KNOWN -> null;
      case REUSED ->
          new RefusedException(
              RefusedException.Code.ID_IN_USE,
              "nothing was done to workflow \""
                  + id
                  + "\": the id \""
                  + request.requestId()
                  + "\" was already used for a different request; use a unique id for each request");
      case NO_RUN -> unknownWorkflow(id);
      case ENDED -> runEnded(id);
      case MOVED_ON ->
          badRequest(
              "workflow \""
                  + id
                  + "\" has just ended or received a signal; check its history and try again");
      case REPLACED -> runReplaced(id);
      case STILL_OPEN -> Request.Delete.stillOpen(id);
      case AWAITED ->
          badRequest(
              "the run of workflow \""
                  + id
                  + "\" was not deleted: its parent is open and may still read its result; wait for the parent"
                  + " to finish, or terminate it (raftoral workflow describe names it)");
      case HOLDS_CHILDREN ->
          badRequest(
              "the run of workflow \""
                  + id
                  + "\" was not deleted: the latest run of this ID was restarted from it, or took over its"
                  + " children; delete the latest run first, once it has finished");
      case NOT_EXPORTED ->
          new RefusedException(
              RefusedException.Code.UNAVAILABLE,
              "the run of workflow \""
                  + id
                  + "\" was not deleted: it has not been exported yet; try again, or skip its export (raftoral cluster skip-export)");
      case NOT_HELD ->
          badRequest(
              "a workflow that should stay held may already be running: it was resumed, or the cluster was not restored with the hold. raftoral recovery status shows what is held");
      case ALL_HELD ->
          badRequest(
              "all workflows are held, so none was resumed. First name those that stay held, with resumeExcept or raftoral recovery resume --except");
      case NO_EXPORTER ->
          badRequest(
              "the cluster has no exporter of this name; check the nodes' configuration, or the warnings of raftoral cluster status");
      case NO_FINISHED_RUN ->
          badRequest(
              "nothing was skipped: workflow \"" + id + "\" has no finished run of this number");
      case TOO_MANY_SKIPPED ->
          new LimitExceededException(
              "nothing was skipped: the exporter has yet to pass "
                  + ExportProgress.MAX_SKIPPED
                  + " other skipped runs; repair its destination, or detach it");
      case NO_SCHEDULE -> unknownSchedule(id);
      case SCHEDULE_TAKEN ->
          new RefusedException(
              RefusedException.Code.ID_IN_USE,
              "schedule \""
                  + id
                  + "\" already exists; replace it, delete it first, or choose another id");
      case SCHEDULE_CHANGED ->
          new RefusedException(
              RefusedException.Code.ID_IN_USE,
              "nothing was done to schedule \""
                  + id
                  + "\": it was modified or triggered after you read it; reload it and try again");
      case SCHEDULE_FULL ->
          new LimitExceededException(
              "schedule \""
                  + id
                  + "\" started no run: more than 1000 due times would wait for its previous run; try again when fewer are waiting, or backfill a shorter range");
      case TOO_MANY_SCHEDULES ->
          new LimitExceededException(
              "schedule \"" + id + "\" was not created: the limit on schedules is reached");
      case BUSY ->
          new RefusedException(
              RefusedException.Code.OVERLOADED,
              "the request for \""
                  + id
                  + "\" was rejected: a large change to children, signals, permits or scheduled runs is still in progress; try again shortly");
      case FULL ->
          new RefusedException(
              RefusedException.Code.OVERLOADED,
              "the request for workflow \""
                  + id
                  + "\" was rejected: it has too many pending signals; try again later");
      case NO_QUEUE -> unknownQueue(id);
      case QUEUE_GONE ->
          new RefusedException(
              RefusedException.Code.UNKNOWN_WORKFLOW,
              (command instanceof Command.CreateSchedule
                      ? "schedule \"" + id + "\" was not saved"
                      : "workflow \"" + id + "\" was not started")
                  + ": there is no queue named "
                  + quotedQueueName(command)
                  + "; raftoral queue list shows the queues, and queue put creates one");
      case QUEUE_CHANGED ->
          new RefusedException(
              RefusedException.Code.ID_IN_USE,
              "nothing was done to queue \""
                  + id
                  + "\": it was modified after you read it; reload it and try again");
      case TOO_MANY_QUEUES ->
          new LimitExceededException(
              "queue \"" + id + "\" was not created: the limit on queues is reached");
      case QUEUE_HOLDS_RUNS ->
          badRequest(
              "queue \""
                  + id
                  + "\" was not deleted because it still has queued runs: wait for them to start, or purge it first");
      case QUEUE_FULL ->
          new RefusedException(
              RefusedException.Code.OVERLOADED,
              "workflow \""
                  + id
                  + "\" was not started: queue "
                  + quotedQueueName(command)
                  + " is full; try again later");
      case QUEUE_DRAINS ->
          new RefusedException(
              RefusedException.Code.OVERLOADED,
              "workflow \""
                  + id
                  + "\" was not started: queue "
                  + quotedQueueName(command)
                  + " is draining and accepts no new runs until it is resumed; try again later");
      case DUPLICATE ->
          new RefusedException(
              RefusedException.Code.ID_IN_USE,
              "workflow \""
                  + id
                  + "\" was not started in queue "
                  + quotedQueueName(command)
                  + ": another run waits in the queue under the same deduplication key"
                  + describeHolder(request.deduplicationKeyHolder()));
    };
  }

  private static String describeHolder(@Nullable RunInfo holder) {
    return holder == null
        ? ""
        : ": workflow \"" + holder.workflowId() + "\" (run " + holder.run() + ")";
  }

  static RefusedException unknownWorkflow(String id) {
    return new RefusedException(
        RefusedException.Code.UNKNOWN_WORKFLOW, Answer.unknown(id).message());
  }

  public static RefusedException unknownQueue(String name) {
    return new RefusedException(
        RefusedException.Code.UNKNOWN_WORKFLOW,
        "there is no queue \"" + name + "\": raftoral queue list shows them; or create it first");
  }

  static RefusedException unknownSchedule(String id) {
    return new RefusedException(
        RefusedException.Code.UNKNOWN_WORKFLOW,
        "no schedule has the id \""
            + id
            + "\": raftoral schedule list shows them; or create the schedule first");
  }

  static RefusedException runReplaced(String id) {
    return new RefusedException(
        RefusedException.Code.RUN_ENDED,
        "nothing was done to workflow \""
            + id
            + "\": the targeted run has been replaced by a newer run; reload the workflow and try again");
  }

  /** The only refusal of a request that was accepted. Released programs expect its code. */
  public static RefusedException updateUnanswered(String id) {
    return new RefusedException(
        RefusedException.Code.RUN_ENDED,
        "workflow \""
            + id
            + "\" has ended without answering the update, which it had accepted. Its handler may have"
            + " executed steps: check raftoral workflow history before you repeat the work");
  }

  public static RefusedException runEnded(String id) {
    return new RefusedException(
        RefusedException.Code.RUN_ENDED,
        "workflow \""
            + id
            + "\" has ended and accepts no more requests: raftoral workflow describe shows its outcome,"
            + " and restart resumes it from a journal position");
  }
}
