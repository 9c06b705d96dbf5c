package io.raftoral.workflow.engine;

import io.raftoral.workflow.RaftoralException;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.base.Futures;
import io.raftoral.workflow.engine.state.Applied;
import io.raftoral.workflow.engine.state.RunInfo;
import io.raftoral.workflow.engine.state.StateReader;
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
 * Who waits for something to be applied on this node: the end of a run, the answer of an update, an entry of the log. Works on
 * any node, and for ids that it has yet to hear of. Any thread; futures are completed on the apply thread, and whatever hangs on
 * them must be quick. Cancelling one ends the waiting.
 */
public final class Waits {
  private final StateReader reader;
  private final Awake awake;
  private final Waiters<End, RunEnd> ends = new Waiters<>();
  private final Waiters<Update, Result> updates = new Waiters<>();
  private final Waiters<Long, @Nullable Void> indexes = new Waiters<>();

  // Written by the apply thread alone.
  private volatile long appliedIndex;

  /** Why there are no more answers; null as long as the node runs. */
  private volatile @Nullable RaftoralException stopped;

  /** The end of a run, or of a later one of its id. */
  private record End(String workflowId, long run) implements Comparable<End> {
    @Override
    public int compareTo(End other) {
      int byId = workflowId.compareTo(other.workflowId);
      return byId != 0 ? byId : Long.compare(run, other.run);
    }
  }

  /** An update whose answer is waited for. */
  private record Update(String workflowId, String requestId) implements Comparable<Update> {
    @Override
    public int compareTo(Update other) {
      int byId = workflowId.compareTo(other.workflowId);
      return byId != 0 ? byId : requestId.compareTo(other.requestId);
    }
  }

  /** Says of some runs that they are open, until just before their end is told here. */
  interface Awake {
    boolean has(String workflowId, long run);
  }

  Waits(StateReader reader, Awake awake) {
    this.reader = reader;
    this.awake = awake;
  }

  /** Completes with the answer when what a client waits for is applied here. */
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

  /** Completes once the end of the run that the id stands for is applied; at once if it is. */
  public CompletableFuture<RunEnd> end(String id) {
    return end(id, Request.AwaitEnd.ANY);
  }

  /** Completes once the end of the run {@code run}, or of a later one of this id, is applied. */
  public CompletableFuture<RunEnd> end(String id, long run) {
    // Registered before looking, here as below: what is applied in between is seen by one of the two.
    CompletableFuture<RunEnd> future = ends.add(new End(id, run));
    if (run == Request.AwaitEnd.ANY || !(awake.has(id, run) || reader.isOpen(id, run))) {
      lookForEnd(id);
    }
    return alive(ends, future);
  }

  /** Completes with the answer of an update, once it has one; fails with {@code RUN_ENDED} if the run ends without. */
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
    // In this order: a run that has ended does not answer afterwards.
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

  /** Tells those who wait for the end of a run or of one before it, as that is the end of both. */
  void ended(RunEnd end) {
    ends.complete(new End(end.workflowId(), 0), new End(end.workflowId(), end.run() + 1), end);
  }

  /** The run is over, and does not go on as another one: what it has not answered stays without one. */
  private void over(String id) {
    updates.fail(new Update(id, ""), new Update(id + '\0', ""), () -> Commands.ended(id));
  }

  void appliedUpTo(long index) {
    appliedIndex = index;
    indexes.complete(0L, index + 1, null);
  }

  /** The state was replaced, and may contain what is waited for. */
  void restored() {
    updates.awaited().forEach(this::look);
    ends.awaited().forEach(end -> lookForEnd(end.workflowId()));
  }

  /** The node stops: callers that wait are told, and so are later ones. */
  void stop(RaftoralException why) {
    stopped = why;
    ends.fail(why);
    updates.fail(why);
    indexes.fail(why);
  }

  /**
   * Who waits for something to be applied on this node, by what they wait for. After registering, callers look at the state
   * once more, so that nothing is missed. Safe for use by several threads; futures are completed without the lock.
   *
   * @param <K> what is waited for; an event answers a range of them
   * @param <T> what they are told
   */
  static final class Waiters<K extends Comparable<? super K>, T extends @Nullable Object> {
    /** How many may wait; past it they are refused. */
    static final int MAX_WAITERS = 1_000_000;

    private final TreeMap<K, List<Waiter>> byKey = new TreeMap<>();
    private int waiting;

    /** Forgets itself when it is cancelled: clients ask again and again for what takes long. */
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

    /** Waits. Cancelling the future ends that. */
    synchronized CompletableFuture<T> add(K key) {
      Waiter waiter = new Waiter(key);
      if (waiting >= MAX_WAITERS) {
        waiter.completeExceptionally(
            new RefusedException(
                RefusedException.Code.OVERLOADED,
                "more than " + MAX_WAITERS + " requests wait on this node already; try again later"));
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

    /** What is waited for. */
    synchronized List<K> awaited() {
      return List.copyOf(byKey.keySet());
    }

    /** Tells all who wait for something from {@code from} to {@code to}, which is not included. */
    void complete(K from, K to, T answer) {
      take(from, to).forEach(waiter -> waiter.complete(answer));
    }

    /** Tells all who wait for something from {@code from} to {@code to}, which is not included, that it will not come. */
    void fail(K from, K to, Supplier<RaftoralException> why) {
      take(from, to).forEach(waiter -> waiter.completeExceptionally(why.get()));
    }

    /** Fails all who wait: the node stops. */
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
