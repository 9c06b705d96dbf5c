package io.raftoral.workflow.internal.engine.read;

import io.raftoral.workflow.RaftoralException;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.engine.cluster.WorkflowTypes;
import io.raftoral.workflow.internal.engine.request.RequestErrors;
import io.raftoral.workflow.internal.engine.state.model.Applied;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.engine.state.model.RunHead;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.state.store.LineageReader;
import io.raftoral.workflow.internal.engine.state.store.StateReader;
import io.raftoral.workflow.internal.support.Futures;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.internal.wire.Result;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Lets callers wait until this node has applied the end of a run, the result of an update, an
 * assignment, or a log index. It works on any node, and for workflow IDs that the node has not seen
 * yet.
 *
 * <p>May be called on any thread. Futures are completed on the apply thread, so their callbacks
 * must be fast. Cancelling a future removes the waiter.
 */
public final class Waits {
  private final StateReader reader;
  private final AwakeRuns awake;
  private final WorkflowTypes types;
  private final Function<Request.AwaitChanges, Answer> pages;

  /** The key is the workflow ID, a NUL and the variable. A collision only causes another read. */
  private final Waiters<String, @Nullable Void> watches = new Waiters<>();

  private final Waiters<EndKey, RunEnd> ends = new Waiters<>();
  private final Waiters<UpdateKey, Result> updates = new Waiters<>();
  private final Waiters<Long, @Nullable Void> indexes = new Waiters<>();

  // Written only by the apply thread.
  private volatile long appliedIndex;

  /** The error for all further waits; null while the node is running. */
  private volatile @Nullable RaftoralException stopCause;

  /** Identifies a wait for the end of a run's lineage. */
  private record EndKey(String workflowId, long run) implements Comparable<EndKey> {
    @Override
    public int compareTo(EndKey other) {
      int byId = workflowId.compareTo(other.workflowId);
      return byId != 0 ? byId : Long.compare(run, other.run);
    }
  }

  /** Identifies a wait for the result of an update. */
  private record UpdateKey(String workflowId, String requestId) implements Comparable<UpdateKey> {
    @Override
    public int compareTo(UpdateKey other) {
      int byId = workflowId.compareTo(other.workflowId);
      return byId != 0 ? byId : requestId.compareTo(other.requestId);
    }
  }

  /**
   * An in-memory check that a run is open. It may miss open runs, and turns false before the run's
   * waiters are completed.
   */
  public interface AwakeRuns {
    boolean contains(String workflowId, long run);
  }

  /**
   * Reports the result types of the given workflow types, and serves watches from {@code pages}.
   */
  public Waits(
      StateReader reader,
      AwakeRuns awake,
      WorkflowTypes types,
      Function<Request.AwaitChanges, Answer> pages) {
    this.pages = pages;
    this.types = types;
    this.reader = reader;
    this.awake = awake;
  }

  /**
   * Serves a client's wait request. The future completes when the awaited event is applied on this
   * node.
   */
  public CompletableFuture<Answer> await(Request.Wait wait) {
    return switch (wait) {
      case Request.AwaitEnd end -> answered(awaitEnd(end.workflowId(), end.run()), RunEnd::answer);
      case Request.AwaitChanges watch -> awaitChanges(watch);
      case Request.AwaitUpdate update ->
          answered(awaitUpdate(update.workflowId(), update.requestId()), Answer::of);
    };
  }

  /**
   * Returns the next page. If there is none, responds with an empty page once there may be one, so
   * that the apply thread never reads the disk for a watch.
   */
  private CompletableFuture<Answer> awaitChanges(Request.AwaitChanges request) {
    // Register before reading, so that an assignment in between is not missed.
    var changed = watches.add(request.workflowId() + '\0' + request.variable());
    boolean idle = false;
    try {
      Answer page = pages.apply(request);
      idle = request.waits() && page.equals(new Answer.Changes(List.of(), request.cursor(), false));
      return idle
          ? answered(failIfStopped(watches, changed), _ -> page)
          : CompletableFuture.completedFuture(page);
    } finally {
      if (!idle) {
        changed.cancel(false);
      }
    }
  }

  private static <T extends @Nullable Object> CompletableFuture<Answer> answered(
      CompletableFuture<T> event, Function<T, Answer> view) {
    CompletableFuture<Answer> answer = event.thenApply(view);
    Futures.whenEnded(answer, () -> event.cancel(false));
    return answer;
  }

  /**
   * Completes when the end of the workflow's latest run is applied, or immediately if it already
   * is.
   */
  public CompletableFuture<RunEnd> awaitEnd(String id) {
    return awaitEnd(id, Request.AwaitEnd.ANY);
  }

  /**
   * Completes when the end of {@code run}, or of a run that continues or restarts it, is applied.
   * Fails with {@code UNKNOWN_WORKFLOW} if that end is deleted and the ID has been reused.
   */
  public CompletableFuture<RunEnd> awaitEnd(String id, long run) {
    return failIfStopped(ends, ends.await(new EndKey(id, run), this::storedEnd));
  }

  /**
   * Completes with the result of an update. Fails with {@code RUN_ENDED} if the run ends without
   * producing one.
   */
  public CompletableFuture<Result> awaitUpdate(String id, String requestId) {
    return failIfStopped(updates, updates.await(new UpdateKey(id, requestId), this::storedAnswer));
  }

  /** Completes once this node has applied {@code index}. */
  public CompletableFuture<@Nullable Void> awaitIndex(long index) {
    CompletableFuture<@Nullable Void> future = indexes.add(index);
    indexes.complete(0L, appliedIndex + 1, null);
    return failIfStopped(indexes, future);
  }

  private <T extends @Nullable Object> CompletableFuture<T> failIfStopped(
      Waiters<?, T> waiters, CompletableFuture<T> future) {
    RaftoralException cause = stopCause;
    if (cause != null) {
      waiters.fail(cause);
    }
    return future;
  }

  private @Nullable RunEnd storedEnd(EndKey key) {
    String id = key.workflowId;
    boolean isAny = key.run == Request.AwaitEnd.ANY;
    if (!isAny && (awake.contains(id, key.run) || reader.isOpen(id, key.run))) {
      return null;
    }
    RunInfo newest = reader.info(id);
    if (newest == null || newest.run() < key.run) {
      return null;
    }
    RunInfo last = isAny ? newest : reader.lineages().last(key.run, newest);
    RunHead head = last == null ? null : reader.headOrNull(last.slot(), last.run());
    if (last != null && head != null && isFinal(head.status())) {
      return new RunEnd(
          id,
          last.run(),
          head.status(),
          reader.result(last, head),
          last.format(),
          resultType(last));
    }
    if (newest.equals(last)) {
      return null;
    }
    throw resultDeleted(id);
  }

  private static RefusedException resultDeleted(String id) {
    return new RefusedException(
        RefusedException.Code.UNKNOWN_WORKFLOW,
        "the awaited run of workflow \""
            + id
            + "\" has been deleted, and its ID has been reused; handle(id) addresses the latest run");
  }

  private static boolean isFinal(RunStatus status) {
    return status.ended() && status != RunStatus.CONTINUED_AS_NEW;
  }

  private String resultType(RunInfo info) {
    WorkflowType<?, ?> type = types.find(info.type(), info.version());
    return type == null ? "" : type.resultType().getTypeName();
  }

  private @Nullable Result storedAnswer(UpdateKey update) {
    RunInfo info = reader.info(update.workflowId());
    if (info == null) {
      return null;
    }
    // Read the status first: if the run has ended, no result can appear afterwards.
    RunStatus status = reader.status(info);
    StateReader.RequestState request = reader.request(info, update.requestId());
    // A restarted run may still answer an update of its source.
    if (request.known()
        && request.result() == null
        && !info.lineage().isRestart()
        && reader.headOrNull(info.slot(), request.run()) == null) {
      throw new RefusedException(
          RefusedException.Code.RUN_ENDED,
          "workflow \""
              + update.workflowId()
              + "\" has already received this update, but its result was deleted with run "
              + request.run()
              + "; query the workflow instead of repeating the update");
    }
    if (request.result() == null
        && (isFinal(status) || LineageReader.isBeforeReuse(request.run(), info))) {
      throw RequestErrors.updateUnanswered(update.workflowId());
    }
    return request.result();
  }

  // The following methods run on the apply thread.

  public void onUpdateAnswered(Applied.UpdateAnswered answered) {
    answered(new UpdateKey(answered.info().workflowId(), answered.requestId()), answered.answer());
  }

  private void answered(UpdateKey update, Result answer) {
    updates.complete(update, new UpdateKey(update.workflowId(), update.requestId() + '\0'), answer);
  }

  /** Wakes the watches of the variables that were assigned. */
  public void onAdvanced(Applied.Advanced advanced) {
    if (watches.waiting == 0) {
      return;
    }
    for (Outcome.JournalEntry entry : advanced.entries()) {
      if (entry.outcome() instanceof Outcome.Assigned assigned) {
        String key = advanced.info().workflowId() + '\0' + assigned.variable();
        watches.complete(key, key + '\0', null);
      }
    }
  }

  private void wakeAllWatches() {
    watches.keys().forEach(key -> watches.complete(key, key + '\0', null));
  }

  public void onRunCreated(RunInfo run) {
    if (run.lineage().isStart()) {
      failEarlierLineages(run);
    }
  }

  public void onRunEnded(Applied.Ended ended) {
    if (watches.waiting != 0) {
      watches.complete(ended.info().workflowId() + '\0', ended.info().workflowId() + '\1', null);
    }
    if (ended.status() != RunStatus.CONTINUED_AS_NEW) {
      failPendingUpdates(ended.info().workflowId());
      failEarlierLineages(ended.info());
      onRunEnded(
          new RunEnd(
              ended.info().workflowId(),
              ended.info().run(),
              ended.status(),
              ended.result(),
              ended.info().format(),
              resultType(ended.info())));
    }
  }

  /** Completes the waiters for this run and for earlier ones. Earlier lineages have none left. */
  void onRunEnded(RunEnd end) {
    ends.complete(
        new EndKey(end.workflowId(), 0), new EndKey(end.workflowId(), end.run() + 1), end);
  }

  /** Fails the waits for deleted runs that began while the workflow ID was free. */
  private void failEarlierLineages(RunInfo run) {
    String id = run.workflowId();
    long first = run.lineage().isStart() ? run.run() : run.lineage().first();
    if (first > 1) {
      ends.fail(new EndKey(id, 1), new EndKey(id, first), () -> resultDeleted(id));
    }
  }

  /** Fails the pending updates of a run that ended without continuing as new. */
  private void failPendingUpdates(String id) {
    updates.fail(
        new UpdateKey(id, ""),
        new UpdateKey(id + '\0', ""),
        () -> RequestErrors.updateUnanswered(id));
  }

  public void onAppliedUpTo(long index) {
    appliedIndex = index;
    indexes.complete(0L, index + 1, null);
  }

  /**
   * Rechecks all waiters after a snapshot was installed, because it may contain the awaited events.
   */
  public void onSnapshotRestored() {
    wakeAllWatches();
    updates.recheck(this::storedAnswer);
    ends.recheck(this::storedEnd);
  }

  /** Fails all current and future waiters, because the node is stopping. */
  public void stop(RaftoralException cause) {
    stopCause = cause;
    ends.fail(cause);
    watches.fail(cause);
    updates.fail(cause);
    indexes.fail(cause);
  }

  /**
   * Pending futures, sorted by the event that they wait for. Callers must check the state again
   * after registering, so that they miss no event. Thread-safe; futures are completed outside the
   * lock.
   *
   * @param <K> the awaited event; one applied event completes a range of keys
   * @param <T> the result of the futures
   */
  static final class Waiters<K extends Comparable<? super K>, T extends @Nullable Object> {
    /** The maximum number of waiters. Further ones are rejected. */
    static final int MAX_WAITERS = 1_000_000;

    private final TreeMap<K, Set<Waiter>> byKey = new TreeMap<>();

    /** Written under the lock, and read without it on the hot path. */
    private volatile int waiting;

    /**
     * A future that deregisters itself when cancelled. Clients poll repeatedly during long waits,
     * so it would otherwise leak.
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
          deregister(this);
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
                "more than "
                    + MAX_WAITERS
                    + " requests are already waiting on this node; try again later"));
        return waiter;
      }
      byKey.computeIfAbsent(key, any -> LinkedHashSet.newLinkedHashSet(1)).add(waiter);
      waiting++;
      return waiter;
    }

    /**
     * Returns the stored outcome, or else waits for an event. Registers first, so that no event is
     * missed. The stored outcome takes precedence, because an event in between may belong to a
     * later run.
     *
     * @param stored returns null if there is no outcome yet, and throws if it is a refusal
     */
    CompletableFuture<T> await(K key, Function<K, @Nullable T> stored) {
      CompletableFuture<T> event = add(key);
      CompletableFuture<T> found = new CompletableFuture<>();
      completeFrom(stored, key, found);
      if (!found.isDone()) {
        return event;
      }
      event.cancel(false);
      return found;
    }

    /** Completes the waiters whose outcome is stored. */
    void recheck(Function<K, @Nullable T> stored) {
      List<Waiter> all;
      synchronized (this) {
        all = flatten(byKey.values());
      }
      for (Waiter waiter : all) {
        completeFrom(stored, waiter.key, waiter);
        if (waiter.isDone()) {
          deregister(waiter);
        }
      }
    }

    private void completeFrom(Function<K, @Nullable T> stored, K key, CompletableFuture<T> future) {
      try {
        T outcome = stored.apply(key);
        if (outcome != null) {
          future.complete(outcome);
        }
      } catch (RefusedException refusal) {
        future.completeExceptionally(refusal);
      }
    }

    private synchronized void deregister(Waiter waiter) {
      Set<Waiter> waitersForKey = byKey.get(waiter.key);
      if (waitersForKey != null && waitersForKey.remove(waiter)) {
        waiting--;
        if (waitersForKey.isEmpty()) {
          byKey.remove(waiter.key);
        }
      }
    }

    /** Returns the keys that have waiters. */
    synchronized List<K> keys() {
      return List.copyOf(byKey.keySet());
    }

    /** Completes the waiters with keys from {@code from} (inclusive) to {@code to} (exclusive). */
    void complete(K from, K to, T answer) {
      removeRange(from, to).forEach(waiter -> waiter.complete(answer));
    }

    /** Fails the waiters with keys from {@code from} (inclusive) to {@code to} (exclusive). */
    void fail(K from, K to, Supplier<RaftoralException> cause) {
      removeRange(from, to).forEach(waiter -> waiter.completeExceptionally(cause.get()));
    }

    /** Fails all waiters. */
    void fail(RaftoralException cause) {
      List<Waiter> all;
      synchronized (this) {
        all = flatten(byKey.values());
        byKey.clear();
        waiting = 0;
      }
      all.forEach(waiter -> waiter.completeExceptionally(cause));
    }

    private synchronized List<Waiter> removeRange(K from, K to) {
      if (byKey.isEmpty()) {
        return List.of();
      }
      var range = byKey.subMap(from, to);
      List<Waiter> removedWaiters = flatten(range.values());
      range.clear();
      waiting -= removedWaiters.size();
      return removedWaiters;
    }

    private List<Waiter> flatten(Collection<Set<Waiter>> sets) {
      List<Waiter> all = new ArrayList<>();
      sets.forEach(all::addAll);
      return all;
    }
  }
}
