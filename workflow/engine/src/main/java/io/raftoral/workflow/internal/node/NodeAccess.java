package io.raftoral.workflow.internal.node;

import io.raftoral.transport.tls.CertificateIdentity;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RefusedException.RefusalDetail;
import io.raftoral.workflow.internal.access.AccessFile;
import io.raftoral.workflow.internal.access.Caller;
import io.raftoral.workflow.internal.access.Permission;
import io.raftoral.workflow.internal.client.ClientCodec;
import io.raftoral.workflow.internal.client.Deadline;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Answer.Refusal;
import io.raftoral.workflow.internal.wire.Request;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Authorizes and audits the requests that arrive on the node port. The first node that receives a
 * client's request does both, and members trust what other members forward. Does not block.
 */
final class NodeAccess {
  private final Members members;
  private final @Nullable AccessFile file;
  private final NodeAudit audit;

  /** Creates the checks. Without a file, every client is an operator. */
  NodeAccess(Members members, @Nullable AccessFile file, NodeAudit audit) {
    this.members = members;
    this.file = file;
    this.audit = audit;
  }

  /**
   * Passes a request to {@code server} if its sender is authorized.
   *
   * @param sender null without TLS
   * @param bytes the size of the request
   */
  CompletableFuture<Answer> serve(
      @Nullable CertificateIdentity sender,
      ClientCodec.Call call,
      int bytes,
      Deadline deadline,
      Function<Request, CompletableFuture<Answer>> server) {
    Request request = call.request();
    boolean forwarded = call.forwarded() || call.relayed();
    Answer.Refused denial = denial(sender, request.plain(), forwarded);
    if (denial != null) {
      audit.denied(sender, request.plain(), denial);
      return CompletableFuture.completedFuture(denial);
    }
    if (file != null && request instanceof Request.AskNode && isMember(sender)) {
      String digest = file.digest();
      return server
          .apply(request)
          .thenApply(answer ->
              answer instanceof Answer.Node node
                  ? new Answer.Node(node.status(), digest, node.impaired())
                  : answer);
    }
    if (forwarded) {
      return server.apply(request);
    }
    Request attributed =
        file == null || sender == null ? request : attribute(request, sender.name());
    return audit.record(sender, request.plain(), bytes, deadline, () -> server.apply(attributed));
  }

  private boolean isMember(@Nullable CertificateIdentity sender) {
    return sender != null && members.isMember(sender, sender.name());
  }

  private Answer.@Nullable Refused denial(
      @Nullable CertificateIdentity sender, Request request, boolean forwarded) {
    if (sender == null) {
      return file == null ? null : denied("a client without a certificate is not authorized");
    }
    Permission permission = Permission.of(request);
    boolean client = sender.role() == CertificateIdentity.Role.CLIENT;
    // Clients mark their connection probes as forwarded.
    boolean asMember =
        permission == Permission.MEMBER || forwarded && !(request instanceof Request.AskMembers);
    if (!members.isAuthorized(sender, request) || client && asMember) {
      return denied(
          sender + " is not authorized: this request requires " + Permission.MEMBER.requirement());
    }
    if (file == null) {
      return null;
    }
    if (!client) {
      // Retryable, because this node may not have applied the sender's addition yet.
      return permission == Permission.DISCOVER || isMember(sender)
          ? null
          : new Answer.Refused(
              Refusal.UNAVAILABLE,
              sender
                  + " is not authorized: it is not a member; add it, or use a client certificate");
    }
    Caller caller;
    try {
      caller = file.policy().certificate(sender.name()).caller();
    } catch (RefusedException unreadable) {
      return new Answer.Refused(Refusal.UNAVAILABLE, String.valueOf(unreadable.getMessage()));
    }
    if (!caller.has(permission)) {
      return denied(caller.denial(permission));
    }
    String why =
        switch (request) {
          case Request.AwaitTasks poll -> caller.taskDenial(poll.names());
          case Request.ReportAbandoned report -> caller.taskDenial(report.names());
          case Request.ExchangeTasks exchange -> caller.taskDenial(exchange.names());
          default -> null;
        };
    return why == null ? null : denied(why);
  }

  /**
   * Creates a denial. It uses {@code BAD_REQUEST}, because released clients have no dedicated code
   * for denials, and must not retry.
   */
  private static Answer.Refused denied(String why) {
    return new Answer.Refused(Refusal.BAD_REQUEST, why, RefusalDetail.DENIED);
  }

  /**
   * Adds the verified name to the requester that a run records. A signal that names no requester is
   * left unchanged. Otherwise an application's signals would displace the operators' actions from a
   * run's description.
   */
  private static Request attribute(Request request, String name) {
    return switch (request) {
      case Request.Strict strict -> new Request.Strict(attribute(strict.asked(), name));
      case Request.Signal(
              var id,
              var key,
              var signal,
              var json,
              var update,
              var run,
              var strict,
              var by)
          when !by.isEmpty() ->
          new Request.Signal(id, key, signal, json, update, run, strict, requester(name, by));
      case Request.CompleteStep r ->
          new Request.CompleteStep(
              r.workflowId(),
              r.requestId(),
              r.step(),
              r.run(),
              r.at(),
              r.json(),
              requester(name, r.by()));
      case Request.DecideStep r ->
          new Request.DecideStep(
              r.workflowId(),
              r.requestId(),
              r.step(),
              r.fail(),
              r.run(),
              requester(name, r.by()),
              r.position(),
              r.confirmed());
      case Request.Cancel(var id, var key, var reason, var terminate, var run, var by) ->
          new Request.Cancel(id, key, reason, terminate, run, requester(name, by));
      case Request.Restart(
              var id,
              var position,
              var version,
              var key,
              var run,
              var by,
              var drops,
              var steps) ->
          new Request.Restart(id, position, version, key, run, requester(name, by), drops, steps);
      default -> request;
    };
  }

  /**
   * Combines the name in the certificate with the name that the client claims. The verified name
   * comes first, so that truncation cannot remove it.
   */
  private static String requester(String verified, String claimed) {
    return claimed.isEmpty() || claimed.equals(verified) ? verified : verified + " for " + claimed;
  }
}
