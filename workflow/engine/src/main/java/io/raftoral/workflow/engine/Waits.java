package io.raftoral.workflow.engine;

import io.raftoral.workflow.RaftoralException;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.base.Futures;
import io.raftoral.workflow.engine.state.model.Applied;
import io.raftoral.workflow.engine.state.model.RunInfo;
import io.raftoral.workflow.engine.state.store.StateReader;
import io.raftoral.workflow.wire.Answer;
import io.raftoral.workflow.wire.Request;
import io.raftoral.workflow.wire.Result;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Lets callers wait until this node has applied the end of a run, the result of an update, or a log index. It works on
 * any node, and for workflow IDs that the node has not seen yet.
 *
 * <p>May be called on any thread. Futures are completed on the apply thread, so their callbacks must be fast.
 * Cancelling a future removes the waiter.
 */
public final class Waits {
  private final StateReader reader;
  private final Awake awake;
  private final Waiters<End, RunEnd> ends = new Waiters<>();
  private final Waiters<Update, Result> updates = new Waiters<>();
  private final Waiters<Long, @Nullable Void> indexes = new Waiters<>();

  // Written only by the apply thread.
  private volatile long appliedIndex;

  /** The error for all further waits; null while the node is running. */
  private volatile @Nullable RaftoralException stopped;

  /** Identifies a wait for the end of a run, or of a later run with the same workflow ID. */
  private record End(String workflowId, long run) implements Comparable<End> {
    @Override
    public int compareTo(End other) {
      int byId = workflowId.compareTo(other.workflowId);
      return byId != 0 ? byId : Long.compare(run, other.run);
    }
  }

  /** Identifies a wait for the result of an update. */
  private record Update(String workflowId, String requestId) implements Comparable<Update> {
    @Override
    public int compareTo(Update other) {
      int byId = workflowId.compareTo(other.workflowId);
      return byId != 0 ? byId : requestId.compareTo(other.requestId);
    }
  }

  /**
   * An in-memory check that a run is open. It may miss open runs, and turns false before the run's waiters are
   * completed.
   */
  interface Awake {
    boolean has(String workflowId, long run);
  }

  Waits(StateReader reader, Awake awake) {
    this.reader = reader;
    this.awake = awake;
  }

  /** Serves a client's wait request. The future completes when the awaited event is applied on this node. */
  public CompletableFuture<Answer> await(Request.Wait wait) {
    return switch (wait) {
      case Request.AwaitEnd end -> answered(end(end.workflowId(), end.run()), RunEnd::answer);
      case Request.AwaitUpdate update -> answered(update(update.workflowId(), update.requestId()), Answer::of);
    };
  }

  private static <T> CompletableFuture<Answer> answered(CompletableFuture<T> event, Function<T, Answer> view) {
    CompletableFuture<Answer> answer = event.thenApply(view);
    Futures.whenEnded(answer, () -> event.cancel(false));
    return answer;
  }

  /** Completes when the end of the workflow's latest run is applied, or immediately if it already is. */
  public CompletableFuture<RunEnd> end(String id) {
    return end(id, Request.AwaitEnd.ANY);
  }

  /** Completes when the end of {@code run}, or of a later run with this workflow ID, is applied. */
  public CompletableFuture<RunEnd> end(String id, long run) {
    // Register before reading the state, here and below, so that an event applied in between is not missed.
    CompletableFuture<RunEnd> future = ends.add(new End(id, run));
    if (run == Request.AwaitEnd.ANY || !(awake.has(id, run) || reader.isOpen(id, run))) {
      lookForEnd(id);
    }
    return alive(ends, future);
  }

  /** Completes with the result of an update. Fails with {@code RUN_ENDED} if the run ends without producing one. */
  public CompletableFuture<Result> update(String id, String requestId) {
    Update update = new Update(id, requestId);
    CompletableFuture<Result> future = updates.add(update);
    look(update);
    return alive(updates, future);
  }

  /** Completes once this node has applied {@code index}. */
  public CompletableFuture<@Nullable Void> index(long index) {
    CompletableFuture<@Nullable Void> future = indexes.add(index);
    indexes.complete(0L, appliedIndex + 1, null);
    return alive(indexes, future);
  }

  private <T extends @Nullable Object> CompletableFuture<T> alive(Waiters<?, T> waiters, CompletableFuture<T> future) {
    RaftoralException why = stopped;
    if (why != null) {
      waiters.fail(why);
    }
    return future;
  }

  private void lookForEnd(String id) {
    RunInfo info = reader.info(id);
    RunStatus status = info == null ? RunStatus.RUNNING : reader.status(info);
    if (info != null && status.ended() && status != RunStatus.CONTINUED_AS_NEW) {
      ended(new RunEnd(id, info.run(), status, reader.result(info, reader.head(info))));
    }
  }

  private void look(Update update) {
    RunInfo info = reader.info(update.workflowId());
    if (info == null) {
      return;
    }
    // Read the status first: if the run has ended, no result can appear afterwards.
    RunStatus status = reader.status(info);
    Result answer = reader.request(info, update.requestId()).answer();
    if (answer != null) {
      answered(update, answer);
    } else if (status.ended() && status != RunStatus.CONTINUED_AS_NEW) {
      over(update.workflowId());
    }
  }

  // ------------------------------------------------------------------------------------- the apply thread

  void answered(Applied.Answered answered) {
    answered(new Update(answered.info().workflowId(), answered.requestId()), answered.answer());
  }

  private void answered(Update update, Result answer) {
    updates.complete(update, new Update(update.workflowId(), update.requestId() + '\0'), answer);
  }

  void ended(Applied.Ended ended) {
    if (ended.status() != RunStatus.CONTINUED_AS_NEW) {
      over(ended.info().workflowId());
      ended(new RunEnd(ended.info().workflowId(), ended.info().run(), ended.status(), ended.result()));
    }
  }

  /** Completes the waiters for this run and for earlier runs with the same workflow ID. */
  void ended(RunEnd end) {
    ends.complete(new End(end.workflowId(), 0), new End(end.workflowId(), end.run() + 1), end);
  }

  /** Fails the pending updates of a run that ended without continuing as new. */
  private void over(String id) {
    updates.fail(new Update(id, ""), new Update(id + '\0', ""), () -> Commands.ended(id));
  }

  void appliedUpTo(long index) {
    appliedIndex = index;
    indexes.complete(0L, index + 1, null);
  }

  /** Rechecks all waiters after a snapshot was installed, because it may contain the awaited events. */
  void restored() {
    updates.awaited().forEach(this::look);
    ends.awaited().forEach(end -> lookForEnd(end.workflowId()));
  }

  /** Fails all current and future waiters, because the node is stopping. */
  void stop(RaftoralException why) {
    stopped = why;
    ends.fail(why);
    updates.fail(why);
    indexes.fail(why);
  }

  /**
   * Pending futures, sorted by the event that they wait for. Callers must check the state again after registering, so
   * that they miss no event. Thread-safe; futures are completed outside the lock.
   *
   * @param <K> the awaited event; one applied event completes a range of keys
   * @param <T> the result of the futures
   */
  static final class Waiters<K extends Comparable<? super K>, T extends @Nullable Object> {
    /** The maximum number of waiters. Further ones are rejected. */
    static final int MAX_WAITERS = 1_000_000;

    private final TreeMap<K, List<Waiter>> byKey = new TreeMap<>();
    private int waiting;

    /**
     * A future that deregisters itself when cancelled. Clients poll repeatedly during long waits, so it would
     * otherwise leak.
     */
    private final class Waiter extends CompletableFuture<T> {
      private final K key;

      Waiter(K key) {
        this.key = key;
      }

      @Override
      public boolean cancel(boolean mayInterruptIfRunning) {
        boolean cancelled = super.cancel(mayInterruptIfRunning);
        if (cancelled) {
          forget(this);
        }
        return cancelled;
      }
    }

    /** Registers a waiter. Cancelling the future removes it. */
    synchronized CompletableFuture<T> add(K key) {
      Waiter waiter = new Waiter(key);
      if (waiting >= MAX_WAITERS) {
        waiter.completeExceptionally(
            new RefusedException(
                RefusedException.Code.OVERLOADED,
                "more than " + MAX_WAITERS + " requests are already waiting on this node; try again later"));
        return waiter;
      }
      byKey.computeIfAbsent(key, any -> new ArrayList<>()).add(waiter);
      waiting++;
      return waiter;
    }

    private synchronized void forget(Waiter waiter) {
      List<Waiter> same = byKey.get(waiter.key);
      if (same != null && same.removeIf(other -> other == waiter)) {
        waiting--;
        if (same.isEmpty()) {
          byKey.remove(waiter.key);
        }
      }
    }

    /** Returns the keys that have waiters. */
    synchronized List<K> awaited() {
      return List.copyOf(byKey.keySet());
    }

    /** Completes the waiters with keys from {@code from} (inclusive) to {@code to} (exclusive). */
    void complete(K from, K to, T answer) {
      take(from, to).forEach(waiter -> waiter.complete(answer));
    }

    /** Fails the waiters with keys from {@code from} (inclusive) to {@code to} (exclusive). */
    void fail(K from, K to, Supplier<RaftoralException> why) {
      take(from, to).forEach(waiter -> waiter.completeExceptionally(why.get()));
    }

    /** Fails all waiters. */
    void fail(RaftoralException why) {
      List<Waiter> all;
      synchronized (this) {
        all = flat(byKey.values());
        byKey.clear();
        waiting = 0;
      }
      all.forEach(waiter -> waiter.completeExceptionally(why));
    }

    private synchronized List<Waiter> take(K from, K to) {
      if (byKey.isEmpty()) {
        return List.of();
      }
      var range = byKey.subMap(from, to);
      List<Waiter> taken = flat(range.values());
      range.clear();
      waiting -= taken.size();
      return taken;
    }

    private List<Waiter> flat(Collection<List<Waiter>> lists) {
      List<Waiter> all = new ArrayList<>();
      lists.forEach(all::addAll);
      return all;
    }
  }
}
