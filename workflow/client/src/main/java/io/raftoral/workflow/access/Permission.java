package io.raftoral.workflow.access;

import io.raftoral.workflow.wire.CompletionToken;
import io.raftoral.workflow.wire.Request;
import java.util.Set;

/** What a node request or an HTTP route requires of its caller. */
public enum Permission {
  /** Finding the cluster's members and reading their status, which every kind of client does. */
  DISCOVER("a role"),
  /** Sending a large value ahead of the request that uses it. */
  UPLOAD("a role"),
  READ("the reader role"),
  /** Starting and signalling workflows. */
  START("the starter role"),
  /** An update changes a run and returns its data. */
  UPDATE("both the starter and the reader role"),
  /** Responding to a completion. */
  COMPLETE("the worker or starter role"),
  READ_TASKS("the worker or reader role"),
  WORK("the worker role"),
  OPERATE("the operator role"),
  /** Requests between members, which no role allows. */
  MEMBER("the certificate of the member that sends it");

  private final String requirement;

  Permission(String requirement) {
    this.requirement = requirement;
  }

  /** Returns what a caller needs, for error messages. */
  public String requirement() {
    return requirement;
  }

  boolean isGrantedTo(Set<AccessRole> roles) {
    boolean operator = roles.contains(AccessRole.OPERATOR);
    boolean reader = operator || roles.contains(AccessRole.READER);
    boolean starter = operator || roles.contains(AccessRole.STARTER);
    boolean worker = operator || roles.contains(AccessRole.WORKER);
    return switch (this) {
      case DISCOVER, UPLOAD -> !roles.isEmpty();
      case READ -> reader;
      case START -> starter;
      case UPDATE -> starter && reader;
      case COMPLETE -> worker || starter;
      case READ_TASKS -> worker || reader;
      case WORK -> worker;
      case OPERATE -> operator;
      case MEMBER -> false;
    };
  }

  /**
   * Classifies a node request. The switch has no default, and grants nothing by interface, so a new
   * client request does not compile until it is classified.
   */
  public static Permission of(Request request) {
    return switch (request) {
      case Request.Strict strict -> of(strict.asked());
      case Request.AskMembers ignored -> DISCOVER;
      case Request.AskCluster ask -> ask.brief() ? DISCOVER : READ;
      case Request.AskNode ask -> ask.brief() ? DISCOVER : READ;

      case Request.PrepareUpload ignored -> UPLOAD;
      case Request.Upload upload -> upload.forState() ? MEMBER : UPLOAD;
      case Request.Download part -> part.isTemporary() ? READ_TASKS : READ;
      case Request.ReadExport ignored -> READ;
      case Request.AskQueues ignored -> READ;
      case Request.AskSchedules ignored -> READ;
      case Request.AskStatistics ignored -> READ;
      case Request.AskTypes ignored -> READ;
      case Request.AwaitEnd ignored -> READ;
      case Request.AwaitUpdate ignored -> READ;
      case Request.OfWaitSession ignored -> READ;
      case Request.Describe ignored -> READ;
      case Request.History ignored -> READ;
      case Request.ListRuns ignored -> READ;
      case Request.Search ignored -> READ;
      case Request.Query query -> query.isSettle() ? MEMBER : READ;
      case Request.Replicas replicas ->
          replicas.decision() == Request.Replicas.Decision.NONE ? READ : OPERATE;

      case Request.Start ignored -> START;
      case Request.StartAgain start -> start.update() ? UPDATE : START;
      case Request.Signal signal when signal.update() -> UPDATE;
      case Request.Signal signal -> CompletionToken.isResponse(signal.name()) ? COMPLETE : START;

      case Request.AskTasks ignored -> READ_TASKS;
      case Request.AwaitTasks ignored -> WORK;
      case Request.ReportAbandoned ignored -> WORK;
      case Request.ExchangeTasks ignored -> WORK;

      case Request.AcceptBuild ignored -> OPERATE;
      case Request.Cancel ignored -> OPERATE;
      case Request.ChangeExporter ignored -> OPERATE;
      case Request.ChangeMember ignored -> OPERATE;
      case Request.ChangeQueue ignored -> OPERATE;
      case Request.ChangeSchedule ignored -> OPERATE;
      case Request.CreateSchedule ignored -> OPERATE;
      case Request.Delete ignored -> OPERATE;
      case Request.EraseValues ignored -> OPERATE;
      case Request.PutQueue ignored -> OPERATE;
      case Request.Restart ignored -> OPERATE;
      case Request.TakeBackup ignored -> OPERATE;

      case Request.Announce ignored -> MEMBER;
      case Request.Diverged ignored -> MEMBER;
      case Request.OfOwner ignored -> MEMBER;
    };
  }
}
