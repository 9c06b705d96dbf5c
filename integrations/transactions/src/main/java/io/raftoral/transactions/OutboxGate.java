package io.raftoral.transactions;

import io.raftoral.transactions.StartTable.Pending;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.internal.client.Deadline;
import io.raftoral.workflow.internal.client.RequestRouter;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Makes a client's request about a workflow wait for the rows that were committed before it.
 *
 * <p>The database is asked in advance only if this process has written such a row. Another
 * instance's start is looked for when the cluster does not know the workflow.
 */
record OutboxGate(TransactionScope scope, StartOutbox outbox, ExecutorService lookups)
    implements RequestRouter.Gate {
  /** Bound for the requests that send or inspect the outbox, which must not wait for it. */
  static final ScopedValue<Boolean> BYPASS = ScopedValue.newInstance();

  /** The callers may hold all connections of the pool, so a lookup cannot wait for one long. */
  private static final long LOOKUP_TIMEOUT_MS = 2_000;

  private static final int MAX_ROWS = 100;
  private static final long MAX_PAUSE_MS = 250;

  @Override
  public Answer pass(Request request, Deadline deadline, Supplier<Answer> send) {
    String id = workflowIdOf(request.plain());
    if (id == null || BYPASS.isBound()) {
      return send.get();
    }
    Object write = outbox.lastWrite(id);
    if (write != null && awaitSent(id, deadline)) {
      outbox.forgetWrite(id, write);
    }
    try {
      return send.get();
    } catch (RefusedException refused) {
      // The row may have been sent since the refusal, so an empty outbox proves nothing.
      if (refused.code() != RefusedException.Code.UNKNOWN_WORKFLOW || !awaitSent(id, deadline)) {
        throw refused;
      }
      return send.get();
    }
  }

  private static @Nullable String workflowIdOf(Request request) {
    return switch (request) {
      case Request.Start start -> start.workflowId();
      case Request.StartAgain start -> start.workflowId();
      case Request.Signal signal -> signal.workflowId();
      case Request.Cancel cancel -> cancel.workflowId();
      case Request.Query query -> query.workflowId();
      case Request.Describe describe -> describe.workflowId();
      case Request.History history -> history.workflowId();
      case Request.AwaitEnd end -> end.workflowId();
      case Request.AwaitChanges watch -> watch.workflowId();
      default -> null;
    };
  }

  /** Waits for the rows that are pending now. Returns false if the database does not tell. */
  private boolean awaitSent(String workflowId, Deadline deadline) {
    Set<String> awaited = null;
    try {
      for (long pauseMs = 2; ; pauseMs = Math.min(MAX_PAUSE_MS, 2 * pauseMs)) {
        List<Pending> rows = new ArrayList<>(lookUp(workflowId));
        if (awaited == null) {
          awaited = rows.stream().map(Pending::id).collect(Collectors.toSet());
        }
        Set<String> ids = awaited;
        rows.removeIf(row -> !ids.contains(row.id()));
        if (rows.isEmpty() || waitsForItsWorkflow(rows)) {
          return true;
        }
        if (deadline.isOver()) {
          throw stillPending(rows.getFirst());
        }
        outbox.dispatchSignal().signal();
        Thread.sleep(Math.min(pauseMs, deadline.leftMs()));
      }
    } catch (ExecutionException | TimeoutException | RejectedExecutionException unknown) {
      Transactions.LOG.debug("a request does not wait for the outbox: {}", unknown.getClass());
      return false;
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
      throw new RefusedException(
          RefusedException.Code.UNAVAILABLE,
          "the thread was interrupted while it waited for the outbox");
    }
  }

  /** Such signals must not delay the request that may start their workflow. */
  private static boolean waitsForItsWorkflow(List<Pending> rows) {
    return rows.stream().allMatch(row -> row.type().isEmpty()) && rows.getFirst().problem() != null;
  }

  private List<Pending> lookUp(String workflowId)
      throws ExecutionException, InterruptedException, TimeoutException {
    StartOutbox.Filter ownRows = StartOutbox.dispatchable(outbox.cluster());
    Future<List<Pending>> rows =
        lookups.submit(() ->
            scope.inTransaction(connection ->
                StartTable.pending(connection, ownRows, List.of(workflowId), MAX_ROWS)));
    try {
      return rows.get(LOOKUP_TIMEOUT_MS, TimeUnit.MILLISECONDS);
    } finally {
      rows.cancel(true);
    }
  }

  private static RefusedException stillPending(Pending row) {
    return new RefusedException(
        RefusedException.Code.UNAVAILABLE,
        "workflow \""
            + row.workflowId()
            + "\" has a "
            + (row.type().isEmpty() ? "signal" : "start")
            + " that is still in the outbox"
            + (row.problem() == null ? "" : " (" + row.problem() + ")")
            + "; try again");
  }
}
