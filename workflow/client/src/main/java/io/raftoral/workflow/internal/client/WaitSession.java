package io.raftoral.workflow.internal.client;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftoral.workflow.internal.spi.HostPort;
import io.raftoral.workflow.internal.support.Futures;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Registers a client's waits for run and update results with one node in batches, and collects
 * their results with one long poll. After any failure it registers all waits again, in a new
 * session on the next node. A lost request or response therefore loses no result.
 *
 * <p>Thread-safe. A platform thread sends the requests while there are waits, so that it does not
 * queue behind the virtual threads that it wakes.
 */
final class WaitSession {
  /** The reply that tells a caller to send a request of its own. */
  private static final byte[] ASK_DIRECTLY = {};

  private final List<HostPort> addresses;
  private final BiFunction<HostPort, Request, CompletableFuture<Answer>> sender;
  private final BooleanSupplier closed;
  private final Semaphore wakeUps = new Semaphore(0);

  @GuardedBy("this")
  private final Map<Long, Entry> entries = new HashMap<>();

  /** The entries that the node does not know yet. */
  @GuardedBy("this")
  private final Set<Entry> unsent = new LinkedHashSet<>();

  /** The numbers of abandoned entries that the node still has. */
  @GuardedBy("this")
  private final Set<Long> abandoned = new LinkedHashSet<>();

  @GuardedBy("this")
  private long lastNumber;

  @GuardedBy("this")
  private boolean running;

  /** Until when the nodes are assumed not to support sessions. */
  private volatile Deadline unsupportedUntil = Deadline.afterMs(0);

  private volatile String lastProblem = "no request has failed";

  /** Failed sessions since the last successful poll. Confined to the sending thread. */
  private int failures;

  /** The latest session at each address. Confined to the sending thread. */
  private final Map<HostPort, Long> lastSessions = new HashMap<>();

  /** One wait. */
  static final class Entry {
    /** The encoded reply; empty if the caller must send a request of its own. */
    final CompletableFuture<byte[]> reply = new CompletableFuture<>();

    /** Whether a node has accepted this wait. */
    volatile boolean registered;

    private final long number;
    private final Request.Wait request;
    private final Deadline deadline;

    private Entry(long number, Request.Wait request, Deadline deadline) {
      this.number = number;
      this.request = request;
      this.deadline = deadline;
    }
  }

  /**
   * Creates a session that opens with its first wait.
   *
   * @param sender sends one request, which fails after a timeout or when the client is closed
   */
  WaitSession(
      List<HostPort> addresses,
      BiFunction<HostPort, Request, CompletableFuture<Answer>> sender,
      BooleanSupplier closed) {
    this.addresses = addresses;
    this.sender = sender;
    this.closed = closed;
  }

  /** Adds a wait, which the caller must {@link #remove} in the end. */
  synchronized Entry add(Request.Wait request, Deadline deadline) {
    Entry entry = new Entry(++lastNumber, request, deadline);
    if (closed.getAsBoolean() || !unsupportedUntil.isOver()) {
      entry.reply.complete(ASK_DIRECTLY);
      return entry;
    }
    entries.put(entry.number, entry);
    unsent.add(entry);
    wakeUps.release();
    if (!running) {
      Thread.ofPlatform().daemon().name("raftoral-client-waits").start(this::run);
      running = true;
    }
    return entry;
  }

  synchronized void remove(Entry entry) {
    if (entries.remove(entry.number) != null && !unsent.remove(entry)) {
      abandoned.add(entry.number);
      wakeUps.release();
    }
  }

  /** Describes the most recent failure, for error messages. */
  String lastProblem() {
    return lastProblem;
  }

  private void run() {
    int node = ThreadLocalRandom.current().nextInt(addresses.size());
    while (resetOrStop()) {
      HostPort target = addresses.get(node);
      try {
        if (runSession(target) instanceof Answer.Refused refused) {
          onFailure(target, refused);
        }
      } catch (RuntimeException | OutOfMemoryError failed) {
        // No other thread would take over the waits.
        onFailure(target, new Answer.Refused(Answer.Refusal.UNAVAILABLE, failed.toString()));
      }
      node = (node + 1) % addresses.size();
    }
  }

  /** Prepares a new session. Returns false if none is needed, and this thread must end. */
  private synchronized boolean resetOrStop() {
    if (closed.getAsBoolean() || !unsupportedUntil.isOver()) {
      entries.values().forEach(entry -> entry.reply.complete(ASK_DIRECTLY));
      entries.clear();
    }
    abandoned.clear();
    unsent.clear();
    unsent.addAll(entries.values());
    running = !entries.isEmpty();
    return running;
  }

  private void onFailure(HostPort target, Answer.Refused refused) {
    lastProblem = target + ": " + refused.message();
    if (++failures < addresses.size()) {
      return;
    }
    if (refused.refusal().retryable()) {
      LockSupport.parkNanos(
          TimeUnit.MILLISECONDS.toNanos(Deadline.pauseMs(failures - addresses.size())));
    } else {
      failures = 0;
      unsupportedUntil = Deadline.afterMs(NetworkRequester.ATTEMPT_MS);
    }
  }

  /** Runs a session until it fails or has been idle for a whole poll. Returns the last response. */
  private Answer runSession(HostPort target) {
    long id = UUID.randomUUID().getLeastSignificantBits();
    long previousSessionId = lastSessions.getOrDefault(target, 0L);
    lastSessions.put(target, id);
    CompletableFuture<Answer> poll = null;
    while (true) {
      wakeUps.drainPermits();
      Request.UpdateWaits update = nextUpdate(id, poll == null, previousSessionId);
      if (update != null) {
        if (send(target, update).join() instanceof Answer.Refused refused) {
          return refused;
        }
        markRegistered(update);
      }
      if (poll == null) {
        poll = poll(target, id);
      } else if (poll.isDone()) {
        if (!(poll.join() instanceof Answer.EndedWaits ended) || !deliver(ended)) {
          return poll.join();
        }
        poll = poll(target, id);
      } else if (update == null) {
        wakeUps.acquireUninterruptibly();
      }
    }
  }

  private CompletableFuture<Answer> poll(HostPort target, long id) {
    CompletableFuture<Answer> poll = send(target, new Request.PollWaits(id));
    Futures.whenEnded(poll, wakeUps::release);
    return poll;
  }

  private CompletableFuture<Answer> send(HostPort target, Request request) {
    return sender
        .apply(target, request)
        .exceptionally(failure ->
            new Answer.Refused(
                Answer.Refusal.UNAVAILABLE, String.valueOf(Futures.unwrap(failure).getMessage())));
  }

  private synchronized Request.@Nullable UpdateWaits nextUpdate(
      long id, boolean opens, long previousSessionId) {
    if (!opens && unsent.isEmpty() && abandoned.isEmpty()) {
      return null;
    }
    List<Request.UpdateWaits.Added> added =
        takeBatch(unsent).stream()
            .map(entry ->
                new Request.UpdateWaits.Added(entry.number, entry.request, entry.deadline.leftMs()))
            .toList();
    return new Request.UpdateWaits(id, opens, previousSessionId, added, takeBatch(abandoned));
  }

  private synchronized void markRegistered(Request.UpdateWaits update) {
    for (Request.UpdateWaits.Added added : update.added()) {
      Entry entry = entries.get(added.number());
      if (entry != null) {
        entry.registered = true;
      }
    }
  }

  private static <T> List<T> takeBatch(Set<T> from) {
    List<T> batch = new ArrayList<>();
    Iterator<T> each = from.iterator();
    while (each.hasNext() && batch.size() < Request.UpdateWaits.MAX_CHANGES) {
      batch.add(each.next());
      each.remove();
    }
    return batch;
  }

  /**
   * Wakes the callers of the waits that have ended. Returns whether the session is still in use.
   */
  private synchronized boolean deliver(Answer.EndedWaits ended) {
    failures = 0;
    for (Answer.EndedWaits.Entry result : ended.entries()) {
      Entry entry = entries.remove(result.number());
      if (entry != null) {
        entry.reply.complete(result.reply());
      }
    }
    return !ended.entries().isEmpty() || !entries.isEmpty();
  }
}
