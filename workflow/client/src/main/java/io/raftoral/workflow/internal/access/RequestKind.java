package io.raftoral.workflow.internal.access;

import static io.raftoral.workflow.internal.access.Permission.COMPLETE;
import static io.raftoral.workflow.internal.access.Permission.DISCOVER;
import static io.raftoral.workflow.internal.access.Permission.MEMBER;
import static io.raftoral.workflow.internal.access.Permission.OPERATE;
import static io.raftoral.workflow.internal.access.Permission.READ;
import static io.raftoral.workflow.internal.access.Permission.READ_TASKS;
import static io.raftoral.workflow.internal.access.Permission.START;
import static io.raftoral.workflow.internal.access.Permission.UPDATE;
import static io.raftoral.workflow.internal.access.Permission.UPLOAD;
import static io.raftoral.workflow.internal.access.Permission.WORK;
import static io.raftoral.workflow.internal.access.RequestKind.Audit.NONE;
import static io.raftoral.workflow.internal.access.RequestKind.Audit.OPERATOR;
import static io.raftoral.workflow.internal.access.RequestKind.Audit.ROUTINE;
import static io.raftoral.workflow.internal.access.RequestKind.Destination.LEADER;
import static io.raftoral.workflow.internal.access.RequestKind.Destination.OWNER;
import static io.raftoral.workflow.internal.access.RequestKind.Destination.RECEIVER;
import static io.raftoral.workflow.internal.access.RequestKind.Quota.CONTROL;
import static io.raftoral.workflow.internal.access.RequestKind.Quota.GENERAL;
import static io.raftoral.workflow.internal.access.RequestKind.Quota.SESSIONS;
import static io.raftoral.workflow.internal.access.RequestKind.Quota.WAITS;
import static io.raftoral.workflow.internal.access.RequestKind.Quota.WORKERS;
import static io.raftoral.workflow.internal.access.RequestKind.Quota.WORKER_POLLS;

import io.raftoral.workflow.internal.wire.CompletionToken;
import io.raftoral.workflow.internal.wire.Request;

/**
 * How a node authorizes, audits, measures, limits and routes each kind of request.
 *
 * @param operation the value of the {@code operation} metric tag
 */
public record RequestKind(
    Permission permission, Audit audit, String operation, Quota quota, Destination destination) {

  /** The audit log that records a request. */
  public enum Audit {
    NONE,
    /** Application traffic, and reads with which a client could export data. */
    ROUTINE,
    OPERATOR
  }

  /** A separate limit on requests in flight, so that one kind cannot displace the others. */
  public enum Quota {
    GENERAL,
    WAITS,
    SESSIONS,
    WORKER_POLLS,
    WORKERS,
    /** Requests with which members keep the cluster working. They have their own connections. */
    CONTROL
  }

  /** The node that executes a request. */
  public enum Destination {
    /** The node that receives it, which may consult others. */
    RECEIVER,
    LEADER,
    /** The workflow's owner, which is reached through the leader if necessary. */
    OWNER
  }

  /**
   * The table of request kinds. It has no default, and grants nothing to clients by interface, so a
   * new client request does not compile until it has a row.
   */
  public static RequestKind of(Request request) {
    return switch (request) {
      case Request.Strict r -> of(r.asked());
      case Request.Start r -> row(START, ROUTINE, "start", GENERAL, OWNER);
      case Request.StartAgain r ->
          row(r.update() ? UPDATE : START, ROUTINE, "start", GENERAL, OWNER);
      case Request.Signal r when r.update() -> row(UPDATE, ROUTINE, "update", GENERAL, OWNER);
      case Request.Signal r ->
          row(
              CompletionToken.isResponse(r.name()) ? COMPLETE : START,
              ROUTINE,
              "signal",
              GENERAL,
              OWNER);

      case Request.OfOwner r -> row(MEMBER, NONE, "other", CONTROL, RECEIVER);
      case Request.Announce r -> row(MEMBER, NONE, "other", CONTROL, LEADER);
      case Request.Diverged r -> row(MEMBER, NONE, "other", CONTROL, LEADER);

      case Request.AwaitEnd r -> row(READ, NONE, "result", WAITS, RECEIVER);
      case Request.AwaitUpdate r -> row(READ, NONE, "update_answer", WAITS, RECEIVER);
      case Request.AwaitChanges r ->
          row(READ, r.waits() ? NONE : ROUTINE, "watch", WAITS, RECEIVER);
      case Request.UpdateWaits r -> row(READ, NONE, "other", SESSIONS, RECEIVER);
      case Request.PollWaits r -> row(READ, NONE, "other", SESSIONS, RECEIVER);

      case Request.AwaitTasks r -> row(WORK, NONE, "task_poll", WORKER_POLLS, RECEIVER);
      case Request.ExchangeTasks r -> row(WORK, NONE, "tasks", WORKERS, RECEIVER);
      case Request.ReportAbandoned r -> row(WORK, NONE, "tasks", WORKERS, RECEIVER);
      case Request.AskTasks r -> row(READ_TASKS, NONE, "status", WORKERS, RECEIVER);

      case Request.Query r -> row(r.isSettle() ? MEMBER : READ, NONE, "query", GENERAL, OWNER);
      case Request.Describe r -> row(READ, NONE, "describe", GENERAL, OWNER);
      case Request.History r -> row(READ, ROUTINE, "history", GENERAL, RECEIVER);
      case Request.ListRuns r -> row(READ, ROUTINE, "list", GENERAL, RECEIVER);
      case Request.Search r -> row(READ, ROUTINE, "other", GENERAL, RECEIVER);
      case Request.ReadExport r -> row(READ, ROUTINE, "other", GENERAL, RECEIVER);
      case Request.AskFailingSteps r -> row(READ, NONE, "other", GENERAL, RECEIVER);
      case Request.AskInbox r -> row(READ, NONE, "other", GENERAL, RECEIVER);
      case Request.AskRecovery r ->
          row(
              r.equals(Request.AskRecovery.STATE_ONLY) ? DISCOVER : READ,
              NONE,
              "other",
              GENERAL,
              RECEIVER);
      case Request.AskQueues r -> row(READ, NONE, "queues", GENERAL, RECEIVER);
      case Request.AskSchedules r -> row(READ, NONE, "schedules", GENERAL, RECEIVER);
      case Request.AskStatistics r -> row(READ, NONE, "other", GENERAL, RECEIVER);
      case Request.AskTypes r -> row(READ, NONE, "other", GENERAL, RECEIVER);
      case Request.AskMembers r -> row(DISCOVER, NONE, "other", GENERAL, RECEIVER);
      case Request.AskCluster r ->
          row(r.brief() ? DISCOVER : READ, NONE, "status", GENERAL, RECEIVER);
      case Request.AskNode r -> row(r.brief() ? DISCOVER : READ, NONE, "status", GENERAL, RECEIVER);
      case Request.Replicas r when r.decision() == Request.Replicas.Decision.NONE ->
          row(READ, NONE, "other", GENERAL, RECEIVER);

      case Request.PrepareUpload r -> row(UPLOAD, NONE, "other", GENERAL, RECEIVER);
      case Request.Upload r ->
          row(r.forState() ? MEMBER : UPLOAD, NONE, "other", GENERAL, RECEIVER);
      case Request.Download r ->
          row(r.isTemporary() ? READ_TASKS : READ, NONE, "other", GENERAL, RECEIVER);

      case Request.Cancel r ->
          row(OPERATE, OPERATOR, r.terminate() ? "terminate" : "cancel", GENERAL, OWNER);
      case Request.Restart r -> row(OPERATE, OPERATOR, "restart", GENERAL, OWNER);
      case Request.DecideStep r -> row(OPERATE, OPERATOR, "other", GENERAL, OWNER);
      case Request.CompleteStep r -> row(OPERATE, OPERATOR, "other", GENERAL, OWNER);
      case Request.Delete r -> row(OPERATE, OPERATOR, "delete", GENERAL, LEADER);
      case Request.ChangeExporter r -> row(OPERATE, OPERATOR, "exporters", GENERAL, LEADER);
      case Request.ChangeRecovery r -> row(OPERATE, OPERATOR, "other", GENERAL, LEADER);
      case Request.ChangeMember r -> row(OPERATE, OPERATOR, "other", GENERAL, LEADER);
      case Request.PutQueue r -> row(OPERATE, OPERATOR, "queues", GENERAL, LEADER);
      case Request.ChangeQueue r -> row(OPERATE, OPERATOR, "queues", GENERAL, LEADER);
      case Request.AcceptChange r -> row(OPERATE, OPERATOR, "other", GENERAL, LEADER);
      case Request.PauseType r -> row(OPERATE, OPERATOR, "other", GENERAL, LEADER);
      case Request.CreateSchedule r -> row(OPERATE, OPERATOR, "schedules", GENERAL, LEADER);
      case Request.ChangeSchedule r -> row(OPERATE, OPERATOR, "schedules", GENERAL, LEADER);
      case Request.AcceptBuild r -> row(OPERATE, OPERATOR, "other", GENERAL, RECEIVER);
      case Request.EraseValues r -> row(OPERATE, OPERATOR, "other", GENERAL, RECEIVER);
      case Request.Replicas r -> row(OPERATE, OPERATOR, "other", GENERAL, RECEIVER);
      case Request.TakeBackup r ->
          row(OPERATE, r.view().isEmpty() ? OPERATOR : NONE, "backup", GENERAL, RECEIVER);
    };
  }

  private static RequestKind row(
      Permission permission, Audit audit, String operation, Quota quota, Destination destination) {
    return new RequestKind(permission, audit, operation, quota, destination);
  }

  /**
   * Whether a request goes to its workflow's owner, which must know of a termination before it is
   * acknowledged.
   */
  public static boolean isForOwner(Request request) {
    return of(request).destination() == OWNER;
  }

  /** Describes a request for messages, without its payloads. */
  public static String describe(Request request) {
    return switch (request) {
      case Request.Strict strict -> describe(strict.asked());
      case Request.Command command -> command.shown();
      case Request.AwaitUpdate update ->
          "the result of an update of \"" + update.workflowId() + "\"";
      case Request.Query query ->
          "the query \"" + query.name() + "\" of \"" + query.workflowId() + "\"";
      case Request.AwaitEnd await -> "the result of \"" + await.workflowId() + "\"";
      case Request.AwaitChanges watch ->
          "the changes of \"" + watch.variable() + "\" in \"" + watch.workflowId() + "\"";
      case Request.Describe describe -> "the description of \"" + describe.workflowId() + "\"";
      case Request.History history -> "the history of \"" + history.workflowId() + "\"";
      case Request.Replicas replicas -> "the replicas of \"" + replicas.workflowId() + "\"";
      case Request.OfWaitSession ignored -> "results";
      case Request.TakeBackup ignored -> "a backup";
      case Request.EraseValues erase -> "the erasure of \"" + erase.workflowId() + "\"";
      case Request.OfStore ignored -> "the transfer of a large value";
      case Request.ReadExport read -> "the exported run of \"" + read.workflowId() + "\"";
      case Request.ListRuns ignored -> "a list of runs";
      case Request.Search ignored -> "a search for runs";
      case Request.AskTypes ignored -> "the workflow types";
      case Request.AskStatistics ignored -> "the counts of runs";
      case Request.AskSchedules ignored -> "the schedules";
      case Request.AskFailingSteps ignored -> "the failing steps";
      case Request.AskInbox ask -> "the pending messages of workflow \"" + ask.workflowId() + "\"";
      case Request.AskRecovery ignored -> "the state of the recovery";
      case Request.AskQueues ignored -> "the queues";
      case Request.OfWorker worker -> "the tasks of " + worker.node();
      case Request.AskCluster ignored -> "the status";
      case Request.AskNode ignored -> "the status";
      case Request.AskMembers ignored -> "the status";
      case Request.AcceptBuild accept -> "the acceptance of the build of " + accept.node();
      case Request.OfOwner owner -> "a request of member " + owner.holder().node();
    };
  }
}
