package io.raftoral.workflow.internal.node;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftoral.proto.log.QueuedLog;
import io.raftoral.workflow.internal.client.Deadline;
import io.raftoral.workflow.internal.engine.runtime.ThreadStacks;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Answer.Refusal;
import io.raftoral.workflow.internal.wire.Request;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Runs queries on their own bounded set of platform threads, so that a query that never returns
 * cannot stop other requests.
 *
 * <p>A query that is still running at its request's deadline fails with a refusal that clients do
 * not retry, and its thread is interrupted. Java cannot stop a thread that ignores the interrupt,
 * so bulkheads limit the damage: one query of one workflow uses at most one thread, and one query
 * of one workflow type at most {@value #THREADS_PER_QUERY}. While timed-out threads fill a
 * bulkhead, further calls fail immediately. Thread-safe; called on platform threads only.
 */
final class QueryExecutor implements AutoCloseable {
  static final int MAX_THREADS = 16;
  static final int THREADS_PER_QUERY = 4;
  static final int MAX_WAITING = 1_024;

  /**
   * A query is not blamed for a missed deadline unless it has run this long: most of the time may
   * have gone into waiting.
   */
  static final long MIN_RUN_MS = 1_000;

  private static final long INTERRUPT_GRACE_MS = 250;
  private static final Logger LOG = QueuedLog.of(QueryExecutor.class);

  private final String node;
  private final RequestThreads timers;
  private final Executor pool;

  @GuardedBy("this")
  private final Deque<QueryCall> waiting = new ArrayDeque<>();

  @GuardedBy("this")
  private final List<QueryCall> running = new ArrayList<>();

  @GuardedBy("this")
  private boolean closed;

  /** Read without the monitor: health checks may run on virtual threads. */
  private volatile @Nullable String problem;

  QueryExecutor(String node, RequestThreads timers, Executor pool) {
    this.node = node;
    this.timers = timers;
    this.pool = pool;
  }

  /** One request for a query. */
  final class QueryCall {
    private final Request.Query query;
    private final Deadline deadline;
    private final CompletableFuture<Answer> answer;
    private final CompletableFuture<@Nullable Void> finished = new CompletableFuture<>();

    // Guarded by the executor.
    private String type = "";
    private @Nullable Supplier<Answer> code;
    private @Nullable Thread thread;
    private long startedNanos;
    private boolean timedOut;
    private boolean stuck;

    QueryCall(Request.Query query, Deadline deadline, CompletableFuture<Answer> answer) {
      this.query = query;
      this.deadline = deadline;
      this.answer = answer;
    }

    /** Queues the call; {@code body} computes the response. */
    void submit(String workflowType, Supplier<Answer> body) {
      Answer refusal;
      synchronized (QueryExecutor.this) {
        type = workflowType;
        code = body;
        refusal = enqueue(this);
      }
      if (refusal != null) {
        answer.complete(refusal);
      }
    }

    /** The response at the deadline; null if the call was never submitted. */
    @Nullable Answer atDeadline() {
      synchronized (QueryExecutor.this) {
        if (code == null) {
          return null;
        }
        return thread != null && ranMs() >= MIN_RUN_MS
            ? timeoutRefusal()
            : new Answer.Refused(
                Refusal.OVERLOADED,
                node + " could not finish " + this + " before the deadline; try again later");
      }
    }

    private long ranMs() {
      return TimeUnit.NANOSECONDS.toMillis(timers.nanoTime() - startedNanos);
    }

    private Answer timeoutRefusal() {
      return new Answer.Refused(
          Refusal.BAD_REQUEST,
          this
              + " timed out on "
              + node
              + " after "
              + ranMs()
              + " ms. A query must not loop or block; the node's log has its location");
    }

    private boolean isSameQuery(QueryCall other) {
      return query.name().equals(other.query.name()) && type.equals(other.type);
    }

    private boolean isSameTarget(QueryCall other) {
      return query.name().equals(other.query.name())
          && query.workflowId().equals(other.query.workflowId());
    }

    @Override
    public String toString() {
      return "query \"" + query.name() + "\" of workflow \"" + query.workflowId() + "\"";
    }
  }

  /** Describes the queries that still run after their timeout; null if there are none. */
  @Nullable String problem() {
    return problem;
  }

  /** Returns a refusal, or null if the call was accepted. */
  @GuardedBy("this")
  private @Nullable Answer enqueue(QueryCall call) {
    Answer rejection = rejection(call);
    if (rejection != null) {
      return rejection;
    }
    if (mayStart(call)) {
      start(call);
      return null;
    }
    if (waiting.size() >= MAX_WAITING) {
      waiting.removeIf(other -> other.answer.isDone());
    }
    if (waiting.size() >= MAX_WAITING) {
      return new Answer.Refused(
          Refusal.OVERLOADED,
          MAX_WAITING + " queries are waiting on " + node + "; try again later");
    }
    waiting.add(call);
    return null;
  }

  /** The refusal for a call whose bulkhead is filled by timed-out threads; null if it is not. */
  @GuardedBy("this")
  private @Nullable Answer rejection(QueryCall call) {
    if (problem == null) {
      return null;
    }
    List<QueryCall> stuck = running.stream().filter(other -> other.stuck).toList();
    if (stuck.stream().anyMatch(call::isSameTarget)
        || stuck.stream().filter(call::isSameQuery).count() >= THREADS_PER_QUERY) {
      return new Answer.Refused(
          Refusal.BAD_REQUEST,
          call
              + " was not run: an earlier call timed out and is still running on "
              + node
              + ". Fix the query and restart the node");
    }
    return stuck.size() < MAX_THREADS
        ? null
        : new Answer.Refused(
            Refusal.UNAVAILABLE,
            "all query threads of "
                + node
                + " are stuck in queries that timed out; restart the node");
  }

  @GuardedBy("this")
  private boolean mayStart(QueryCall call) {
    int sameQuery = 0;
    for (QueryCall other : running) {
      if (call.isSameTarget(other)) {
        return false;
      }
      sameQuery += call.isSameQuery(other) ? 1 : 0;
    }
    return !closed && running.size() < MAX_THREADS && sameQuery < THREADS_PER_QUERY;
  }

  @GuardedBy("this")
  private void start(QueryCall call) {
    pool.execute(() -> run(call));
    running.add(call);
  }

  private void run(QueryCall call) {
    Answer result;
    try {
      Supplier<Answer> code;
      synchronized (this) {
        call.thread = Thread.currentThread();
        call.startedNanos = timers.nanoTime();
        code = Objects.requireNonNull(call.code);
      }
      timers.schedule(
          Math.max(MIN_RUN_MS, call.deadline.leftMs()), call.finished, () -> expire(call));
      result = code.get();
    } catch (RuntimeException | Error e) {
      result = RequestThreads.refusal(e);
    }
    boolean timedOut = finish(call);
    call.finished.complete(null);
    if (!timedOut) {
      call.answer.complete(result);
    }
  }

  /** Frees the call's thread for waiting calls. Returns whether the call had timed out. */
  private synchronized boolean finish(QueryCall call) {
    running.remove(call);
    if (call.stuck) {
      updateProblem();
    }
    for (Iterator<QueryCall> calls = waiting.iterator(); calls.hasNext(); ) {
      QueryCall next = calls.next();
      if (next.answer.isDone()) {
        calls.remove();
      } else if (mayStart(next)) {
        calls.remove();
        start(next);
      }
    }
    return call.timedOut;
  }

  private void expire(QueryCall call) {
    Answer timeout;
    StackTraceElement[] stack;
    synchronized (this) {
      Thread thread = call.thread;
      if (thread == null || !running.contains(call)) {
        return;
      }
      call.timedOut = true;
      stack = thread.getStackTrace();
      thread.interrupt();
      timeout = call.timeoutRefusal();
    }
    call.answer.complete(timeout);
    LOG.warn(
        "On node {}, {} timed out at {} and was interrupted",
        node,
        call,
        ThreadStacks.location(stack));
    timers.schedule(INTERRUPT_GRACE_MS, call.finished, () -> markStuck(call));
  }

  /** The call has ignored its interrupt, so the calls that wait for its thread fail. */
  private void markStuck(QueryCall stuck) {
    Map<QueryCall, Answer> rejected = new HashMap<>();
    synchronized (this) {
      stuck.stuck = true;
      updateProblem();
      for (QueryCall call : waiting) {
        Answer rejection = rejection(call);
        if (rejection != null) {
          rejected.put(call, rejection);
        }
      }
      waiting.removeIf(rejected::containsKey);
    }
    rejected.forEach((call, rejection) -> call.answer.complete(rejection));
  }

  @GuardedBy("this")
  private void updateProblem() {
    List<QueryCall> stuck = running.stream().filter(call -> call.stuck).toList();
    problem =
        stuck.isEmpty()
            ? null
            : stuck.size()
                + " of "
                + MAX_THREADS
                + " query threads still run after their timeout, such as "
                + stuck.getFirst()
                + ": fix the query and restart the node";
  }

  @Override
  public synchronized void close() {
    closed = true;
    waiting.clear();
  }
}
