package io.raftoral.workflow.internal.node;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftoral.workflow.internal.client.ClientCodec;
import io.raftoral.workflow.internal.client.Deadline;
import io.raftoral.workflow.internal.support.Futures;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Answer.EndedWaits;
import io.raftoral.workflow.internal.wire.Answer.Refusal;
import io.raftoral.workflow.internal.wire.Request;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * Lets a client wait for the results of many runs and updates with a single long poll. The client
 * registers these <i>waits</i> in a session, in batches. Each wait is served and limited like a
 * separate request, and its response is kept for the session's next poll. A session can end at any
 * time: its client then registers the waits again. Thread-safe.
 */
final class WaitSessions {
  /**
   * The interval between checks of a session. A session is closed unless, in each interval, its
   * client polls and this node passes a read barrier.
   */
  static final long CHECK_MS = 6_000;

  /**
   * The size of each of two memory budgets: one for sessions and their waits, and one for responses
   * that no poll has collected.
   */
  private static final int MAX_BYTES = 64 << 20;

  /** The bytes charged against {@link #MAX_BYTES} for each session. */
  private static final int SESSION_BYTES = 4_096;

  /** The bytes charged for each wait, in addition to its IDs. */
  private static final int WAIT_BYTES = 128;

  /** A poll's response ends at this size. The client fetches a larger result separately. */
  private static final int BATCH_BYTES = 256 << 10;

  private static final Answer SESSION_ENDED =
      new Answer.Refused(
          Refusal.UNAVAILABLE,
          "the wait session has ended: it was idle, or the node has restarted or is not up to date");
  private static final Answer MEMORY_FULL =
      new Answer.Refused(
          Refusal.OVERLOADED, "the memory limit for waits is reached: try again later");

  private final Replica replica;
  private final RequestThreads threads;
  private final BiFunction<Request.Wait, Deadline, CompletableFuture<Answer>> server;
  private final long checkMs;
  private final Map<Long, Session> sessions = new ConcurrentHashMap<>();
  private final Semaphore waitMemory = new Semaphore(MAX_BYTES);
  private final Semaphore replyMemory = new Semaphore(MAX_BYTES);

  /**
   * Creates the sessions of a node.
   *
   * @param server serves one wait without blocking
   * @param checkMs {@link #CHECK_MS}, except in tests
   */
  WaitSessions(
      Replica replica,
      RequestThreads threads,
      BiFunction<Request.Wait, Deadline, CompletableFuture<Answer>> server,
      long checkMs) {
    this.replica = replica;
    this.threads = threads;
    this.server = server;
    this.checkMs = checkMs;
  }

  /** Serves a request. Does not block. */
  void serve(Request.OfWaitSession request, Deadline deadline, CompletableFuture<Answer> response) {
    switch (request) {
      case Request.UpdateWaits update -> {
        threads.completeAtDeadline(deadline, response, () -> RequestThreads.OVERLOADED);
        // Queued behind the reads of the previous batch, so a client cannot flood the workers.
        threads.submit(response, () -> update(update));
      }
      case Request.PollWaits poll -> {
        Session session = sessions.get(poll.session());
        if (session == null) {
          response.complete(SESSION_ENDED);
        } else {
          session.poll(response);
          threads.schedule(deadline.leftMs(), response, () -> session.respond(response));
        }
      }
    }
  }

  private Answer update(Request.UpdateWaits update) {
    Session replaced = sessions.get(update.replaces());
    if (replaced != null) {
      replaced.close();
    }
    Session session =
        update.opens()
            ? sessions.computeIfAbsent(update.session(), this::open)
            : sessions.get(update.session());
    if (session == null) {
      return update.opens() ? MEMORY_FULL : SESSION_ENDED;
    }
    update.removed().forEach(session::cancel);
    for (Request.UpdateWaits.Added added : update.added()) {
      if (!session.add(added)) {
        session.close();
        return MEMORY_FULL;
      }
    }
    return new Answer.Accepted();
  }

  private @Nullable Session open(long id) {
    if (!waitMemory.tryAcquire(SESSION_BYTES)) {
      return null;
    }
    Session session = new Session(id);
    session.scheduleCheck();
    return session;
  }

  /** The waits of one client. No wait is started or cancelled under its lock. */
  private final class Session {
    private final long id;

    @GuardedBy("this")
    private final Map<Long, CompletableFuture<Answer>> waits = new HashMap<>();

    /** Each entry holds {@link #WAIT_BYTES} of wait memory, and its length of reply memory. */
    @GuardedBy("this")
    private final Queue<EndedWaits.Entry> endedWaits = new ArrayDeque<>();

    @GuardedBy("this")
    private @Nullable CompletableFuture<Answer> poll;

    @GuardedBy("this")
    private boolean closed;

    // Since the last check: whether the client has polled, and whether a read barrier has passed.
    private volatile boolean polled;
    private volatile boolean upToDate;

    Session(long id) {
      this.id = id;
    }

    /** Starts a wait. Returns false if the session cannot take it. */
    boolean add(Request.UpdateWaits.Added added) {
      int idBytes = Character.BYTES * added.request().idChars();
      if (!waitMemory.tryAcquire(WAIT_BYTES + idBytes)) {
        return false;
      }
      long number = added.number();
      CompletableFuture<Answer> wait =
          server.apply(added.request(), threads.deadlineAfter(added.timeoutMs()));
      boolean accepted;
      synchronized (this) {
        accepted = !closed && waits.putIfAbsent(number, wait) == null;
      }
      if (!accepted) {
        wait.cancel(false);
        waitMemory.release(WAIT_BYTES + idBytes);
        return false;
      }
      Futures.whenDone(
          wait,
          answer -> onEnded(number, idBytes, answer),
          failure -> onEnded(number, idBytes, RequestThreads.refusal(failure)));
      return true;
    }

    private synchronized void onEnded(long number, int idBytes, Answer answer) {
      waitMemory.release(idBytes);
      if (waits.remove(number) == null) {
        waitMemory.release(WAIT_BYTES);
        return;
      }
      byte[] reply = ClientCodec.encode(new ClientCodec.Reply(answer, ""));
      boolean fits = reply.length <= BATCH_BYTES && replyMemory.tryAcquire(reply.length);
      endedWaits.add(new EndedWaits.Entry(number, fits ? reply : new byte[0]));
      if (poll != null) {
        respond(poll);
      }
    }

    void cancel(long number) {
      CompletableFuture<Answer> wait;
      synchronized (this) {
        wait = waits.remove(number);
      }
      if (wait != null) {
        wait.cancel(false);
      }
    }

    synchronized void poll(CompletableFuture<Answer> response) {
      polled = true;
      if (closed) {
        response.complete(SESSION_ENDED);
      } else if (endedWaits.isEmpty()) {
        poll = response;
      } else {
        respond(response);
      }
    }

    /** Responds to a poll with the waits that have ended, unless it already has a response. */
    synchronized void respond(CompletableFuture<Answer> response) {
      if (!response.isDone()) {
        poll = null;
        response.complete(new EndedWaits(takeEnded(BATCH_BYTES)));
      }
    }

    @GuardedBy("this")
    private List<EndedWaits.Entry> takeEnded(long maxBytes) {
      List<EndedWaits.Entry> batch = new ArrayList<>();
      long bytes = 0;
      while (bytes < maxBytes && !endedWaits.isEmpty()) {
        EndedWaits.Entry entry = endedWaits.remove();
        batch.add(entry);
        bytes += WAIT_BYTES + entry.reply().length;
        waitMemory.release(WAIT_BYTES);
        replyMemory.release(entry.reply().length);
      }
      return batch;
    }

    /**
     * Schedules the check that closes the session if it is idle or this node is out of date. A
     * partitioned or stalled node does not see runs end, so its clients must move to another node.
     */
    void scheduleCheck() {
      polled = false;
      upToDate = false;
      CompletableFuture<@Nullable Void> barrier = replica.readBarrier();
      Futures.whenDone(barrier, _ -> upToDate = true, _ -> {});
      threads.schedule(
          checkMs,
          () -> {
            barrier.cancel(false);
            if (polled && upToDate) {
              scheduleCheck();
            } else {
              close();
            }
          });
    }

    void close() {
      List<Long> numbers;
      synchronized (this) {
        if (closed) {
          return;
        }
        closed = true;
        numbers = List.copyOf(waits.keySet());
        if (poll != null) {
          poll.complete(SESSION_ENDED);
        }
      }
      sessions.remove(id, this);
      numbers.forEach(this::cancel);
      synchronized (this) {
        var _ = takeEnded(Long.MAX_VALUE);
      }
      waitMemory.release(SESSION_BYTES);
    }
  }
}
