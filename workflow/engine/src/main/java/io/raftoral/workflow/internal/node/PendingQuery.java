package io.raftoral.workflow.internal.node;

import io.raftoral.raft.message.Message;
import io.raftoral.workflow.internal.engine.read.QueryTask;
import io.raftoral.workflow.internal.support.Futures;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Drives a {@link QueryTask} on the request threads, and hands it to the {@link QueryExecutor} when
 * it is ready. A waiting query holds no thread. Each step schedules the next, so none overlap.
 *
 * <p>A query first waits for its run to <i>settle</i>: to reach the journal position that the query
 * must see. A node that does not own the run asks the owner for that position with {@link
 * Request.Query#settle}.
 */
final class PendingQuery {
  /**
   * The backoff is slow, because a busy run settles in up to 16 rounds, each of which starts only
   * at a poll.
   */
  private static final int POLLS_PER_DELAY_MS = 50;

  private static final long MAX_POLL_MS = 100;

  /** How often a query that awaits the owner's response checks whether the owner has changed. */
  private static final long OWNER_CHECK_MS = 100;

  private final Request.Query query;
  private final RequestServer.PendingRequest pending;
  private final Replica replica;
  private final Members members;
  private final RequestThreads threads;
  private final QueryExecutor.QueryCall call;
  private volatile @Nullable QueryTask startedTask;
  private int polls;
  private int refusals;
  private long contactedOwner = Message.NOBODY;
  private @Nullable CompletableFuture<Answer> ownerResponse;

  PendingQuery(
      Request.Query query,
      RequestServer.PendingRequest pending,
      Replica replica,
      Members members,
      RequestThreads threads) {
    this.query = query;
    this.pending = pending;
    this.replica = replica;
    this.members = members;
    this.threads = threads;
    call = threads.queries().new QueryCall(query, pending.deadline(), pending.answer());
  }

  /** Called on a request thread after the read barrier. */
  void start() {
    QueryTask task = replica.beginQuery(query);
    startedTask = task;
    Futures.whenEnded(pending.answer(), task::close);
    step(task);
  }

  /** The response at the deadline; null if the query has not started. */
  @Nullable Answer atDeadline() {
    Answer executorResponse = call.atDeadline();
    QueryTask task = startedTask;
    return executorResponse != null || task == null ? executorResponse : task.timeoutResponse();
  }

  private void step(QueryTask task) {
    if (ownerResponse != null && ownerResponse.isDone()) {
      Answer response = ownerResponse.join();
      ownerResponse = null;
      task.onOwnerResponse(response);
      if (response instanceof Answer.Refused refused
          && refused.refusal() != Answer.Refusal.BAD_REQUEST) {
        stepAfter(task, threads.backoffMs(refusals++));
        return;
      }
    }
    switch (task.advance()) {
      case WAIT -> stepAfter(task, Math.clamp(polls++ / POLLS_PER_DELAY_MS, 1, MAX_POLL_MS));
      case ASK_OWNER -> askOwner(task);
      case READY -> {
        if (query.asksForPosition()) {
          pending.answer().complete(task.execute());
        } else {
          call.submit(replica.workflowType(query.workflowId()), task::execute);
        }
      }
    }
  }

  private void askOwner(QueryTask task) {
    if (query.isSettle() && pending.forwarded()) {
      // Ownership has moved. The sender finds the new owner.
      pending.answer().complete(task.timeoutResponse());
      return;
    }
    long owner = replica.owner(query.workflowId());
    if (owner == Message.NOBODY || owner == members.self().id()) {
      stepAfter(task, threads.backoffMs(refusals++));
      return;
    }
    CompletableFuture<Answer> response = ownerResponse;
    if (response == null || owner != contactedOwner) {
      response =
          members
              .request(owner, query.forOwner(), Math.max(1, pending.deadline().leftMs()))
              .exceptionally(_ -> task.timeoutResponse());
      ownerResponse = response;
      contactedOwner = owner;
    }
    CompletableFuture<@Nullable Void> nextStepDue = new CompletableFuture<>();
    Futures.whenEnded(response, () -> nextStepDue.complete(null));
    threads.schedule(OWNER_CHECK_MS, nextStepDue, () -> nextStepDue.complete(null));
    Futures.whenEnded(nextStepDue, () -> submitStep(task));
  }

  private void stepAfter(QueryTask task, long delayMs) {
    threads.schedule(delayMs, () -> submitStep(task));
  }

  private void submitStep(QueryTask task) {
    threads.submit(
        pending.answer(),
        () -> {
          step(task);
          return null;
        });
  }
}
