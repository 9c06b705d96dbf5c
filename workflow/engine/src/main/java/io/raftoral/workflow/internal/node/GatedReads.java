package io.raftoral.workflow.internal.node;

import io.raftoral.raft.message.Message;
import io.raftoral.workflow.internal.support.Futures;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.internal.wire.SearchConditions;

/**
 * Forwards reads that depend on workflow code to another node while this node is gated. A node is
 * <i>gated</i> until its build passes the replay check, which replays the open runs after a
 * deployment. Until then its code may misread the state, for example if a replicated field was
 * renamed.
 */
record GatedReads(Replica replica, Members members, RequestThreads threads, ReadRequests local) {
  /** Serves a read, on another node if necessary. Does not block. */
  void serve(RequestServer.PendingRequest pending) {
    if (!dependsOnCode(pending.request()) || !replica.isGated()) {
      local.serve(pending);
      return;
    }
    threads.completeAtDeadline(
        pending.deadline(),
        pending.answer(),
        () ->
            new Answer.Refused(
                replica.role().leader() == Message.NOBODY
                    ? Answer.Refusal.NO_LEADER
                    : Answer.Refusal.UNAVAILABLE,
                members.self().name()
                    + " has not passed its replay check, and no other node responded in time; try again"));
    attempt(pending, 0);
  }

  /**
   * Whether a gated node must forward the request. A search for a version marker is not forwarded,
   * because it must consult the code of every node.
   */
  private static boolean dependsOnCode(Request request) {
    return request instanceof Request.Query query && !query.isSettle()
        || request instanceof Request.AskTypes
        || request instanceof Request.Search search
            && !SearchConditions.asksForChange(search.search().filter());
  }

  private void attempt(RequestServer.PendingRequest pending, int retries) {
    threads.submit(
        pending.answer(),
        () -> {
          if (replica.isGated()) {
            forward(pending, retries);
          } else {
            local.serve(pending);
          }
          return null;
        });
  }

  private void forward(RequestServer.PendingRequest pending, int retries) {
    Runnable retry =
        () ->
            threads.schedule(
                threads.backoffMs(retries), pending.answer(), () -> attempt(pending, retries + 1));
    // Only the owner is certain to have the code of a type that runs on some nodes.
    long owner =
        !pending.forwarded() && pending.request() instanceof Request.Query query
            ? replica.owner(query.workflowId())
            : Message.NOBODY;
    long target =
        owner == Message.NOBODY || owner == members.self().id() ? replica.substitute() : owner;
    if (target == Message.NOBODY) {
      retry.run();
    } else {
      Futures.whenDone(
          members.request(target, pending.request(), pending.deadline().leftMs()),
          pending.answer()::complete,
          _ -> retry.run());
    }
  }
}
