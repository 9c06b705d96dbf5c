package io.raftoral.workflow.internal.engine.read;

import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.internal.engine.lifecycle.Runs;
import io.raftoral.workflow.internal.engine.replica.QueryReplica;
import io.raftoral.workflow.internal.engine.replica.RunHost;
import io.raftoral.workflow.internal.engine.replica.Settlement;
import io.raftoral.workflow.internal.engine.state.model.Lineage;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.engine.state.model.RunHead;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.state.store.DeferredWork;
import io.raftoral.workflow.internal.engine.state.store.StateReader;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Executes one linearizable query, after its read barrier has completed. The run's owner reports
 * the journal position at which the run has processed all earlier requests, or {@linkplain
 * Settlement settled}, and this node evaluates the query on the state at that position.
 *
 * <p>The caller supplies threads, timers and the network: it calls {@link #advance} until the task
 * is ready, and then {@link #execute}. Both read the store. Calls must not overlap.
 */
public final class QueryTask implements AutoCloseable {
  /** What the caller has to do next. */
  public enum Step {
    /** Call {@link #advance} again shortly. */
    WAIT,
    /** Send {@link Request.Query#settle} to the owner, and call {@link #onOwnerResponse}. */
    ASK_OWNER,
    /** Call {@link #execute}. */
    READY
  }

  private final Request.Query query;
  private final Queries queries;
  private final StateReader reader;
  private final Runs runs;

  /** The run to which {@link #lastMessage} refers. */
  private long run = RunInfo.Origin.NO_RUN;

  /** The sequence number of the last message that preceded the query. */
  private long lastMessage;

  /** Whether {@link #run} started after the query, and inherited no earlier message. */
  private boolean followsEarlierMessages;

  private @Nullable Settlement settlement;
  private @Nullable Point point;
  private boolean needsReplay;
  private volatile boolean closed;

  /** The thread that takes the replica out of this reference must release it. */
  private final AtomicReference<@Nullable QueryReplica> replica = new AtomicReference<>();

  private volatile String waitReason = "";

  /** A position in a run's main journal, or {@link Settlement#NOT_STARTED}. */
  private record Point(long run, long position) {}

  QueryTask(Request.Query query, Queries queries, StateReader reader, Runs runs) {
    this.query = query;
    this.queries = queries;
    this.reader = reader;
    this.runs = runs;
  }

  /** Makes as much progress as possible without waiting. */
  public Step advance() {
    RunInfo newest = reader.info(query.workflowId());
    if (newest == null) {
      point = null;
      return Step.READY;
    }
    if (point == null) {
      Step step = findPoint(newest);
      if (step != Step.READY) {
        return step;
      }
    }
    Point settledPoint = Objects.requireNonNull(point);
    RunHead head = reader.headOrNull(newest.slot(), settledPoint.run);
    if (head == null && settledPoint.run < newest.run()) {
      // The run was deleted in the meantime.
      releaseReplica(false);
      point = null;
    }
    if (head == null || head.main().next() <= settledPoint.position) {
      return waitFor(Step.WAIT, "this node has not applied the run's latest steps");
    }
    RunInfo info =
        settledPoint.run == newest.run() ? newest : reader.info(newest.slot(), settledPoint.run);
    needsReplay =
        info != null
            && !query.asksForPosition()
            && settledPoint.position != Settlement.NOT_STARTED
            && queries.needsReplay(info, query.name());
    return info != null && needsReplay
        ? replay(info, replayTarget(head, settledPoint.position))
        : Step.READY;
  }

  /**
   * Includes an end that the run's code has recorded. Otherwise code with an additional step would
   * stop there, and show a state that the run has left.
   */
  private static long replayTarget(RunHead head, long position) {
    Outcome.Author author = head.main().lastAuthor();
    boolean endedByCode = head.status().ended() && author != null && author.incarnation() != 0;
    return endedByCode && position == head.main().next() - 2 ? position + 1 : position;
  }

  private Step replay(RunInfo info, long position) {
    QueryReplica acquiredReplica = replica.get();
    if (acquiredReplica == null) {
      acquiredReplica = runs.queryReplicas().tryAcquire(info, position);
      replica.set(acquiredReplica);
      if (closed) {
        releaseReplica(true);
      }
    }
    if (acquiredReplica == null || acquiredReplica.isReplaying()) {
      return waitFor(
          Step.WAIT,
          "the query reads fields that are not replicated, and the run is still being replayed");
    }
    String failure = acquiredReplica.failure();
    if (failure != null) {
      releaseReplica(false);
      // The owner can replay an open run, so a retry on another node may succeed.
      boolean retryable =
          runs.isSafeMode() || reader.isOpen(info.workflowId(), info.run()) && !runs.owns(info);
      throw new RefusedException(
          retryable ? RefusedException.Code.UNAVAILABLE : RefusedException.Code.BAD_REQUEST,
          "query \""
              + query.name()
              + "\" reads state that is not replicated, and this node cannot replay workflow \""
              + query.workflowId()
              + "\" to compute it: "
              + failure);
    }
    return Step.READY;
  }

  private Step findPoint(RunInfo newest) {
    RunHead earlierHead =
        followsEarlierMessages && run != newest.run()
            ? reader.headOrNull(newest.slot(), run)
            : null;
    if (earlierHead != null && earlierHead.status() == RunStatus.CONTINUED_AS_NEW) {
      // The workflow continues as new too quickly to be observed while it waits, so query the final
      // state of the earlier run.
      point = new Point(run, positionBeforeEnd(earlierHead));
      return Step.READY;
    }
    if (DeferredWork.awaitsInbox(reader, newest)) {
      return waitFor(Step.WAIT, "its pending signals are still being copied from the previous run");
    }
    // Read before the head: a queued run looks like a sleeping one.
    boolean queued = reader.isQueued(newest);
    RunHead head = reader.headOrNull(newest.slot(), newest.run());
    if (head == null || head.status().ended() && !reader.isNewest(newest)) {
      return waitFor(Step.WAIT, "the workflow keeps continuing as new without waiting");
    }
    long position = head.main().next() - 1;
    if (queued) {
      position = Settlement.NOT_STARTED;
    } else if (head.status().ended()) {
      position = positionBeforeEnd(head);
    } else if (head.isAsleep()) {
      settlement = null;
    } else if (runs.cannotExecute(newest)) {
      position = position == 0 ? Settlement.NOT_STARTED : position;
    } else if (runs.owns(newest)) {
      position = pollSettlement(newest, head);
    } else {
      return waitFor(
          Step.ASK_OWNER, "its owner is unavailable, or has not processed earlier requests");
    }
    if (position == Settlement.UNSETTLED) {
      return waitFor(
          Step.WAIT,
          "its code has not processed earlier requests up to a wait, a side effect or commit()");
    }
    point =
        position == Settlement.NOT_STARTED
            ? beforeStart(newest)
            : new Point(newest.run(), position);
    return Step.READY;
  }

  /**
   * Returns the position before a finished run's last entry. That entry is left out because
   * workflow code cannot replay an end that came from outside, such as a termination.
   */
  private static long positionBeforeEnd(RunHead ended) {
    long position = ended.main().next() - 2;
    boolean imposed =
        switch (ended.status()) {
          case TERMINATED, CANCELLED, TIMED_OUT -> true;
          default -> false;
        };
    return position == 0 && imposed ? Settlement.NOT_STARTED : position;
  }

  /**
   * Returns the point to query for a run whose code has not started. After {@code continueAsNew},
   * that is the final state of the previous run, so that query results do not revert to initial
   * values.
   */
  private Point beforeStart(RunInfo info) {
    Lineage lineage = info.lineage();
    RunHead previous =
        lineage.isContinuation() ? reader.headOrNull(info.slot(), lineage.previous()) : null;
    return previous == null
        ? new Point(info.run(), Settlement.NOT_STARTED)
        : new Point(lineage.previous(), positionBeforeEnd(previous));
  }

  private long pollSettlement(RunInfo newest, RunHead head) {
    if (run != newest.run()) {
      lastMessage = Math.min(head.requests().signals(), carriedMessages(newest));
      followsEarlierMessages = run != RunInfo.Origin.NO_RUN && lastMessage == 0;
      run = newest.run();
    }
    RunHost host = runs.activeHost(run);
    if (host == null) {
      return Settlement.UNSETTLED;
    }
    if (settlement == null || settlement.host() != host) {
      settlement =
          new Settlement(host, reader, head.requests(), lastMessage, query.awaitsHandler());
    }
    return settlement.poll();
  }

  /**
   * Returns an upper bound for the number of earlier messages that {@code continueAsNew} has moved
   * to the front of the newest run's inbox. Awaiting that whole inbox instead would starve the
   * query under load.
   */
  private long carriedMessages(RunInfo newest) {
    RunInfo earlierRun = run == RunInfo.Origin.NO_RUN ? null : reader.info(newest.slot(), run);
    if (earlierRun == null) {
      return Long.MAX_VALUE;
    }
    long[] count = {0};
    var _ =
        reader.findSignal(
            earlierRun,
            1,
            lastMessage,
            _ -> {
              count[0]++;
              return false;
            });
    return count[0];
  }

  private Step waitFor(Step step, String reason) {
    waitReason = reason;
    return step;
  }

  /** Takes the owner's response. After a refusal, the task asks again. */
  public void onOwnerResponse(Answer response) {
    if (response instanceof Answer.Answered answered && point == null) {
      ByteBuffer encoded = ByteBuffer.wrap(answered.json());
      point = new Point(encoded.getLong(), encoded.getLong());
    }
  }

  /** Returns the response. Runs application code, unless the request only asks for the position. */
  public Answer execute() {
    Point settledPoint = point;
    if (settledPoint == null) {
      return Answer.unknown(query.workflowId());
    }
    byte[] result =
        query.asksForPosition()
            ? ByteBuffer.allocate(2 * Long.BYTES)
                .putLong(settledPoint.run)
                .putLong(settledPoint.position)
                .array()
            : evaluate(settledPoint);
    return new Answer.Answered(result);
  }

  private byte[] evaluate(Point settledPoint) {
    if (!needsReplay) {
      return queries.execute(query, settledPoint.run, settledPoint.position, null);
    }
    QueryReplica acquiredReplica = replica.getAndSet(null);
    if (acquiredReplica == null) {
      throw new RefusedException(RefusedException.Code.UNAVAILABLE, "the query was cancelled");
    }
    try {
      return queries.execute(query, settledPoint.run, settledPoint.position, acquiredReplica);
    } finally {
      runs.queryReplicas()
          .release(acquiredReplica, !queries.mutates(acquiredReplica.info(), query.name()));
    }
  }

  /** Releases what an unfinished task holds. Any thread, at any time. */
  @Override
  public void close() {
    closed = true;
    releaseReplica(true);
  }

  private void releaseReplica(boolean reusable) {
    QueryReplica acquiredReplica = replica.getAndSet(null);
    if (acquiredReplica != null) {
      runs.queryReplicas().release(acquiredReplica, reusable);
    }
  }

  /** Returns the response for a task that did not become ready in time. Any thread. */
  public Answer.Refused timeoutResponse() {
    return new Answer.Refused(
        Answer.Refusal.UNAVAILABLE,
        "the current state of workflow \""
            + query.workflowId()
            + "\" is not available yet: "
            + waitReason
            + ". Try again; describe shows what the run is doing, and its last committed variables");
  }
}
