package io.raftoral.workflow.internal.engine.task;

import io.raftoral.workflow.TaskStatus;
import io.raftoral.workflow.Tasks;
import io.raftoral.workflow.internal.engine.runtime.EngineRuntime;
import io.raftoral.workflow.internal.engine.runtime.ShortLock;
import io.raftoral.workflow.internal.engine.state.model.Applied;
import io.raftoral.workflow.internal.engine.state.model.BranchPath;
import io.raftoral.workflow.internal.engine.state.model.Epoch;
import io.raftoral.workflow.internal.engine.state.model.ExecutionRecord;
import io.raftoral.workflow.internal.support.Futures;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.internal.wire.TaskExecution;
import io.raftoral.workflow.internal.wire.TaskProtocol;
import io.raftoral.workflow.internal.wire.TaskReport;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Matches this node's tasks with workers, oldest task first. {@link TaskLeases} tracks the
 * executions from then on.
 *
 * <p>A worker waits for tasks with a long <em>poll</em>, and then sends an <em>exchange</em>: one
 * request that reports results and may ask for new tasks. An exchange that asks for tasks is a
 * <em>take</em>. The <em>body</em> of an attempt is the side effect that runs on this node, hands
 * over the input and waits for the worker's result.
 *
 * <p>An attempt of a task passes through these states as an {@link Offer}:
 *
 * <pre>
 * WAITING ──take──▶ RESERVED ──body starts──▶ READY ──response──▶ RUNNING ──result──▶ REPORTED ──▶ ENDED
 *    │                                          ▲                    │
 *    ▼                                          └──────released──────┘
 * EVICTED ──take──▶ LOADING (the run is replayed, and makes a new offer)
 * </pre>
 *
 * <p>Rule <b>Worker first</b>: an attempt waits for a worker before it commits an intent or starts
 * under the owner lease, so a backlog neither delays a handoff nor has an unknown outcome after a
 * failover. Rule <b>Inside the body</b>: the board gets the input only once the attempt's body
 * runs. A take therefore reserves offers, and holds its response until their bodies have started.
 * An offer that takes longer goes to the next worker, ahead of all others.
 *
 * <p>A node that has lost its lease or quorum cannot start any body, and must not tie up the
 * capacity of workers. After a take has timed out without any body starting, the board is therefore
 * <em>stalled</em> until a body starts: it holds no responses, and only occasionally reserves one
 * offer as a probe.
 *
 * <p>Thread-safe. A run's lock may be held while this lock is taken, so runs are woken and futures
 * are completed only after it is released.
 */
public final class TaskBoard {
  /** How long a response that already has an execution waits for the other reserved ones. */
  private static final long LINGER_MS = 100;

  /**
   * One poll is woken per task, and the next one if that worker's next exchange leaves tasks
   * waiting. The worker may also be gone, so all polls are woken if tasks remain this long.
   */
  private static final long WAKE_ALL_MS = 25;

  private static final long PROBE_INTERVAL_MS = 2_000;

  /**
   * While workers are taking tasks, a new offer is not evicted for this long, so that reloaded runs
   * make progress.
   */
  private static final long EVICTION_GRACE_MS = 250;

  /** How often a declined offer checks whether a worker remains that has not declined it. */
  private static final long DECLINE_CHECK_MS = 1_000;

  /** How long after its first request a node may still lack workers that are reconnecting. */
  private static final long RECONNECT_MS = 2_000;

  /**
   * A worker reserves no tasks of a name while this many that it has declined are waiting. They
   * have committed their intents, so a failover would leave their outcomes unknown.
   */
  private static final int MAX_DECLINED = 16;

  /** How many task names have meters. Their queues are kept while empty. */
  private static final int MAX_METERED_NAMES = 256;

  private static final Comparator<Offer> OLDEST_FIRST =
      Comparator.<Offer>comparingLong(offer -> offer.sinceMs)
          .thenComparingLong(offer -> offer.number);

  private final ShortLock lock = ShortLock.inner();
  private final EngineRuntime runtime;
  private final String node;
  private final LongSupplier groupClock;
  private final Consumer<String> onNewName;

  // Guarded by the lock.
  private final Map<String, TaskQueue> queues = new TreeMap<>();
  private final TaskLeases leases;

  /** The takes that are pending or have running executions, by take ID. */
  private final Map<String, Exchange> takes = new HashMap<>();

  /** Reserved offers that their take has stopped waiting for, if no body has started since. */
  private final Set<Offer> stalled = new LinkedHashSet<>();

  private final WorkerRegistry workers = new WorkerRegistry();
  private List<Runnable> afterUnlock = new ArrayList<>();
  private long offers;
  private long executions;
  private long nextProbeMs;
  private boolean wakeAllScheduled;
  private boolean stopped;
  private boolean closing;
  private @Nullable Long firstRequestMs;

  private enum State {
    WAITING,
    EVICTED,
    LOADING,
    RESERVED,
    READY,
    RUNNING,
    REPORTED,
    /** It waits for a recorded execution, and is in no queue. */
    ADOPTED,
    ENDED
  }

  /** The offers and polls of one task name. */
  private static final class TaskQueue {
    final String name;
    final boolean metered;
    final TreeSet<Offer> waiting = new TreeSet<>(OLDEST_FIRST);
    final TreeSet<Offer> evicted = new TreeSet<>(OLDEST_FIRST);

    /** Ready offers that belong to no take. */
    final TreeSet<Offer> ready = new TreeSet<>(OLDEST_FIRST);

    final LinkedHashSet<Poll> polls = new LinkedHashSet<>();

    /**
     * The workers that were woken instead of others and have sent no exchange since. Cleared within
     * {@link #WAKE_ALL_MS}.
     */
    final Set<String> woken = new HashSet<>();

    int open;
    int loading;
    int running;
    long expiredLeases;
    @Nullable Long lastTakeMs;

    TaskQueue(String name, boolean metered) {
      this.name = name;
      this.metered = metered;
    }
  }

  /** A worker's long poll. */
  private static final class Poll {
    final String worker;
    final CompletableFuture<Answer> response = new CompletableFuture<>();

    Poll(String worker) {
      this.worker = worker;
    }

    void wake() {
      response.complete(new Answer.Accepted());
    }
  }

  /**
   * A worker's exchange, until it has its response and the executions in that response have ended.
   */
  private final class Exchange implements TaskLeases.Reporter {
    final Request.ExchangeTasks request;
    final CompletableFuture<Answer> response = new CompletableFuture<>();
    final Map<String, Tasks.Receipt> rejections = new LinkedHashMap<>();
    final Set<Offer> offers = new LinkedHashSet<>();

    /** The number of reported results that have been neither accepted nor rejected yet. */
    int pendingReceipts;

    boolean lingering;
    boolean responded;
    EngineRuntime.@Nullable Cancellable timer;

    Exchange(Request.ExchangeTasks request) {
      this.request = request;
    }

    @Override
    public void setReceipt(String execution, Tasks.@Nullable Receipt receipt) {
      if (!responded) {
        rejections.compute(execution, (_, _) -> receipt);
      }
    }

    @Override
    public void hold() {
      pendingReceipts++;
    }

    @Override
    public void resume() {
      pendingReceipts--;
      respondIfComplete(this);
    }
  }

  private final class LeaseCallbacks implements TaskLeases.Board {
    @Override
    public void update(Runnable change) {
      TaskBoard.this.update(change);
    }

    @Override
    public void defer(Runnable action) {
      afterUnlock.add(action);
    }

    @Override
    public void onLeaseExpired(String task) {
      TaskQueue queue = queue(task);
      queue.expiredLeases++;
      removeIfUnused(queue);
    }
  }

  /**
   * Creates an empty board.
   *
   * @param onNewName is told each task name that should have meters
   */
  public TaskBoard(
      EngineRuntime runtime,
      String node,
      LongSupplier groupClock,
      TaskOwner owner,
      Consumer<String> onNewName) {
    this.runtime = runtime;
    this.node = node;
    this.groupClock = groupClock;
    this.onNewName = onNewName;
    leases = new TaskLeases(runtime, node, owner, new LeaseCallbacks());
  }

  private long nowMs() {
    return TimeUnit.NANOSECONDS.toMillis(runtime.nanoTime());
  }

  /**
   * Makes a change under the lock, and then runs what it has deferred. The caller must not hold a
   * run's lock.
   */
  private void update(Runnable change) {
    List<Runnable> deferred = List.of();
    try (ShortLock _ = lock.hold()) {
      change.run();
      if (!afterUnlock.isEmpty()) {
        deferred = afterUnlock;
        afterUnlock = new ArrayList<>();
      }
    }
    deferred.forEach(Runnable::run);
  }

  private TaskQueue queue(String name) {
    TaskQueue queue = queues.get(name);
    if (queue == null) {
      queue = new TaskQueue(name, queues.size() < MAX_METERED_NAMES);
      queues.put(name, queue);
      if (queue.metered) {
        afterUnlock.add(() -> onNewName.accept(name));
      }
    }
    return queue;
  }

  private void removeIfUnused(TaskQueue queue) {
    if (!queue.metered && queue.open == 0 && queue.polls.isEmpty()) {
      queues.remove(queue.name, queue);
    }
  }

  /** Refuses all further requests, because the node is stopping. */
  public void stop() {
    try (ShortLock _ = lock.hold()) {
      stopped = true;
      leases.clear();
    }
  }

  /**
   * Reserves no further tasks, and requests an {@link ExecutionRecord} for each running one,
   * because the node is about to close. Returns whether the runs' next owners can adopt them all.
   */
  public boolean tryRecordAll() {
    boolean[] done = {true};
    update(() -> {
      closing = true;
      done[0] = takes.values().stream().allMatch(take -> take.responded);
      List.copyOf(leases.all()).forEach(lease -> done[0] &= !leases.recordNow(lease));
    });
    return done[0];
  }

  /** Reserves tasks again after {@link #tryRecordAll}, because the node stays up. */
  public void reopen() {
    update(() -> closing = false);
  }

  // The apply thread's side

  /** Handles a new or changed record. */
  public void onRecorded(ExecutionRecord record) {
    update(() -> leases.onRecorded(record));
  }

  /** Handles a deleted record. */
  public void onDeleted(Applied.ExecutionDeleted deleted) {
    update(() -> leases.onDeleted(deleted.id(), deleted.outcomeEpoch()));
  }

  /** Replaces all records, at startup or after a snapshot. */
  public void onRestored(List<ExecutionRecord> records) {
    update(() -> leases.onRestored(records));
  }

  /**
   * Takes over the recorded executions of the runs that this process now owns, and forgets the
   * others.
   */
  public void onOwnershipChanged() {
    update(leases::onOwnershipChanged);
  }

  // The run's side

  /** Returns the record of an attempt, or null. May be called under the run's lock. */
  public @Nullable ExecutionRecord findRecord(long run, BranchPath branch, long position) {
    try (ShortLock _ = lock.hold()) {
      return leases.findRecord(run, branch, position);
    }
  }

  /**
   * Attaches an attempt to its recorded execution. Requires the run's lock, so that a discarded
   * thread cannot take the execution from its successor.
   *
   * @return null if the execution has been given up
   */
  public @Nullable Offer adopt(ExecutionRecord record) {
    try (ShortLock _ = lock.hold()) {
      boolean exists =
          leases.findRecord(record.run().run(), record.branch(), record.position()) != null;
      TaskLease lease = exists ? leases.leaseIfOwned(record) : null;
      if (lease == null || lease.lost != null) {
        return null;
      }
      Offer offer = new Offer("", record.startedMs(), () -> {});
      offer.state = State.ADOPTED;
      offer.ownerSlot = lease.ownerSlot;
      offer.epoch = lease.epoch;
      offer.attach(lease);
      lease.resultUsed = false;
      lease.adopted = true;
      if (record.permit() != ExecutionRecord.NO_PERMIT) {
        // A repeated proposal could commit after the permit has been released.
        lease.recordAtMs = Long.MAX_VALUE;
        lease.recordDue = false;
      }
      return offer;
    }
  }

  /**
   * Offers an attempt of a task to workers.
   *
   * @param sinceMs since when it has waited, on the group's clock; this determines its position
   * @param onReserved wakes the attempt when a worker wants it
   */
  public Offer offer(String name, String workflowId, long sinceMs, Runnable onReserved) {
    Offer offer = new Offer(workflowId, sinceMs, onReserved);
    update(() -> {
      offer.number = ++offers;
      offer.queue = queue(name);
      offer.queue.open++;
      offer.queue.waiting.add(offer);
      wakeOnePoll(offer.queue);
    });
    return offer;
  }

  /**
   * What has happened to a running offer since its body last asked.
   *
   * @param progress see {@link TaskReport#progress}
   * @param report the worker's final report, or null
   * @param lost why the worker's result will never come, or null
   * @param declined whether a worker has declined the task, and no other one has taken it yet
   * @param toRecord the execution whose record the body must propose now, or null
   * @param recorded whether that record has been applied
   */
  public record News(
      byte @Nullable [] progress,
      @Nullable TaskReport report,
      @Nullable String lost,
      boolean declined,
      @Nullable Lessee toRecord,
      boolean recorded) {}

  /** The worker that runs an execution. */
  public record Lessee(String execution, String worker, long leaseMs) {}

  /** One attempt of a task, from when it waits for a worker until it ends. */
  public final class Offer {
    private final String workflowId;
    private final long sinceMs;
    private final long offeredMs = nowMs();

    /** Written under the lock. */
    private volatile State state = State.WAITING;

    private volatile String worker = "";

    // Guarded by the lock.
    private long number;
    private @Nullable TaskQueue queue;
    private Runnable wake;

    /** The take that has reserved or received it. */
    private @Nullable Exchange take;

    private @Nullable TaskExecution execution;
    private int ownerSlot;

    /** The epoch in which its executions are recorded; none if they are not. */
    private Epoch epoch = Epoch.NONE;

    /** Its current or last execution; null if it has had none, or only released ones. */
    private @Nullable TaskLease lease;

    /**
     * Its released executions that may have a record. They stay attached, because that record holds
     * the permit.
     */
    private List<TaskLease> released = List.of();

    private Set<String> declinedBy = Set.of();

    /** The last report that declined it. */
    private @Nullable TaskReport decline;

    private final TaskLease.Listener listener =
        new TaskLease.Listener() {
          @Override
          public void onNews() {
            afterUnlock.add(wake);
          }

          @Override
          public void onEnded(TaskLease ended) {
            onLeaseEnded(Offer.this, ended);
          }
        };

    private Offer(String workflowId, long sinceMs, Runnable wake) {
      this.workflowId = workflowId;
      this.sinceMs = sinceMs;
      this.wake = wake;
    }

    private TaskQueue queue() {
      return Objects.requireNonNull(queue);
    }

    private TaskExecution execution() {
      return Objects.requireNonNull(execution);
    }

    private void attach(TaskLease attached) {
      lease = attached;
      worker = attached.worker;
      attached.listener = listener;
    }

    private void detach(@Nullable TaskLease attached, boolean resumable) {
      if (attached != null && listener.equals(attached.listener)) {
        leases.detach(attached, resumable);
      }
    }

    /** Returns the name of the worker that last leased the offer; empty if none has. */
    public String worker() {
      return worker;
    }

    /** Returns whether a worker wants the task, so that the attempt should proceed to its body. */
    public boolean isReserved() {
      return state == State.RESERVED;
    }

    /**
     * Makes the execution available to the worker. Only the attempt's body may call this.
     *
     * @param prepared the execution, without an ID
     * @param recordIn the epoch in which to record a long execution; {@link Epoch#NONE} for no
     *     record
     * @param onNews wakes the body when it should call {@link #takeNews}
     */
    public void start(TaskExecution prepared, int slot, Epoch recordIn, Runnable onNews) {
      update(() -> {
        if (state == State.ENDED) {
          // The attempt was discarded or abandoned while its body prepared the input.
          return;
        }
        execution = prepared;
        ownerSlot = slot;
        epoch = recordIn;
        lease = null;
        wake = onNews;
        queue().waiting.remove(this);
        state = State.READY;
        if (!stalled.isEmpty()) {
          stalled.clear();
          scheduleWakeAll(WAKE_ALL_MS);
        }
        if (take == null) {
          requeue(this);
        } else {
          respondIfComplete(take);
        }
      });
    }

    /** Like {@link #start}, for an adopted execution, whose worker already has the input. */
    public void resume(Runnable onNews) {
      try (ShortLock _ = lock.hold()) {
        wake = onNews;
      }
    }

    /** Returns what the worker has reported. Progress and a due record are returned only once. */
    public News takeNews() {
      try (ShortLock _ = lock.hold()) {
        TaskLease current = lease;
        if (current == null) {
          return new News(
              null, state == State.REPORTED ? decline : null, null, decline != null, null, false);
        }
        Lessee toRecord = null;
        if (current.recordDue && current.isRunning()) {
          current.recordDue = false;
          current.ownerSlot = ownerSlot;
          current.epoch = epoch;
          toRecord = new Lessee(current.id, current.worker, current.leaseMs);
        }
        byte[] progress = current.progress;
        current.progress = null;
        return new News(
            progress,
            current.hasResult() ? current.report : null,
            current.lost,
            false,
            toRecord,
            leases.isRecorded(current));
      }
    }

    /** Notes the record that the body is about to propose. */
    public void markProposed(ExecutionRecord record) {
      try (ShortLock _ = lock.hold()) {
        if (lease != null) {
          leases.onProposed(lease, record);
        }
      }
    }

    /**
     * Asks the worker to interrupt the task and report its end. Withdraws the offer and returns
     * false if no worker has it.
     */
    public boolean requestStop() {
      update(() -> {
        if (lease == null) {
          end(this, false);
        } else {
          lease.stopRequested = true;
          var _ = leases.recordNow(lease);
        }
      });
      return mayHaveStarted();
    }

    /**
     * Returns false if no worker has received the task, or all have returned it. Final once the
     * offer is withdrawn.
     */
    public boolean mayHaveStarted() {
      try (ShortLock _ = lock.hold()) {
        return lease != null;
      }
    }

    /** Whether the worker has reported a result, or that it is uploading one. */
    public boolean hasReturned() {
      try (ShortLock _ = lock.hold()) {
        return lease != null
            && (lease.hasResult() || Arrays.equals(lease.progress, TaskProtocol.uploadingResult()));
      }
    }

    /** Tells the worker that its result is invalid. */
    public void rejectResult(Tasks.Receipt receipt) {
      try (ShortLock _ = lock.hold()) {
        if (lease != null) {
          lease.rejection = receipt;
        }
      }
    }

    /**
     * Notes that the attempt's outcome is derived from the worker's result, and so acknowledges it.
     */
    public void markResultUsed() {
      try (ShortLock _ = lock.hold()) {
        if (lease != null) {
          lease.resultUsed = lease.hasResult();
        }
      }
    }

    /**
     * Removes the offer, whatever its state. Rule <b>Withdraw</b>: every attempt calls this when it
     * ends or is discarded, so a node offers only tasks of runs that it owns. An evicted offer
     * belongs to its run's descriptor, and stays.
     *
     * @param resumable whether the attempt was discarded, in which case a recorded execution
     *     continues
     */
    public void withdraw(boolean resumable) {
      update(() -> {
        if (state != State.EVICTED && state != State.LOADING) {
          end(this, resumable);
        }
      });
    }

    /** Returns whether the offer's run may be evicted from memory now. */
    public boolean isEvictable() {
      try (ShortLock _ = lock.hold()) {
        Long lastTakeMs = queue().lastTakeMs;
        boolean hasActiveWorkers =
            !queue().polls.isEmpty()
                || lastTakeMs != null && nowMs() - lastTakeMs < PROBE_INTERVAL_MS;
        return state == State.WAITING
            && !(hasActiveWorkers && nowMs() - offeredMs < EVICTION_GRACE_MS);
      }
    }

    /**
     * Keeps the task's position while its run has no threads. May be called under the run's lock.
     *
     * @param reload loads the run when a worker wants the task
     * @return false if a worker has reserved the task in the meantime
     */
    public boolean tryEvict(Runnable reload) {
      try (ShortLock _ = lock.hold()) {
        if (state != State.WAITING) {
          return false;
        }
        queue().waiting.remove(this);
        queue().evicted.add(this);
        state = State.EVICTED;
        wake = reload;
        return true;
      }
    }

    /**
     * Removes an evicted offer, because its run was loaded, closed or handed off. May be called
     * under the run's lock.
     */
    public void dropEvicted() {
      try (ShortLock _ = lock.hold()) {
        if (state == State.EVICTED || state == State.LOADING) {
          queue().loading -= state == State.LOADING ? 1 : 0;
          end(this, false);
          if (!queue().polls.isEmpty()) {
            scheduleWakeAll(WAKE_ALL_MS);
          }
        }
      }
    }
  }

  /** Ends an offer. It defers nothing unless the offer belongs to an exchange. */
  private void end(Offer offer, boolean resumable) {
    State previousState = offer.state;
    offer.state = State.ENDED;
    if (previousState != State.ENDED && previousState != State.ADOPTED) {
      dequeue(offer, previousState);
    }
    offer.detach(offer.lease, resumable);
    offer.released.forEach(lease -> offer.detach(lease, false));
  }

  private void dequeue(Offer offer, State previousState) {
    TaskQueue queue = offer.queue();
    queue.running -= previousState == State.RUNNING ? 1 : 0;
    queue.waiting.remove(offer);
    queue.evicted.remove(offer);
    queue.ready.remove(offer);
    queue.open--;
    removeIfUnused(queue);
    if (stalled.remove(offer) && stalled.isEmpty()) {
      scheduleWakeAll(WAKE_ALL_MS);
    }
    Exchange take = offer.take;
    if (take != null) {
      leaveTake(offer);
      respondIfComplete(take);
    }
  }

  /** Makes a ready offer available to the next take. */
  private void requeue(Offer offer) {
    offer.state = State.READY;
    offer.queue().ready.add(offer);
    wakeOnePoll(offer.queue());
  }

  // The workers' side

  /** Serves a worker's request. Does not block. Cancelling the future ends a long poll. */
  public CompletableFuture<Answer> serve(Request.OfWorker request) {
    try (ShortLock _ = lock.hold()) {
      if (stopped) {
        return CompletableFuture.completedFuture(
            new Answer.Refused(Answer.Refusal.UNAVAILABLE, node + " is stopping"));
      }
    }
    return switch (request) {
      case Request.AskTasks _ ->
          CompletableFuture.completedFuture(new Answer.OpenTasks(status(), abandoned()));
      case Request.ReportAbandoned report -> {
        update(() -> workers.onAbandoned(report, nowMs()));
        yield CompletableFuture.completedFuture(new Answer.Accepted());
      }
      case Request.AwaitTasks poll -> poll(poll);
      case Request.ExchangeTasks exchangeRequest -> {
        Exchange exchange = new Exchange(exchangeRequest);
        update(() -> begin(exchange));
        yield exchange.response;
      }
    };
  }

  private CompletableFuture<Answer> poll(Request.AwaitTasks request) {
    Poll poll = new Poll(request.worker());
    List<TaskQueue> watchedQueues = new ArrayList<>();
    update(() -> {
      onContact(request.worker(), request.names());
      if (hasTasks(request.names(), request.worker())) {
        afterUnlock.add(poll::wake);
        return;
      }
      request.names().forEach(name -> watchedQueues.add(queue(name)));
      watchedQueues.forEach(queue -> queue.polls.add(poll));
      if (!stalled.isEmpty()) {
        scheduleWakeAll(PROBE_INTERVAL_MS);
      }
    });
    Futures.whenEnded(
        poll.response,
        () -> {
          try (ShortLock _ = lock.hold()) {
            watchedQueues.forEach(queue -> queue.polls.remove(poll));
            watchedQueues.forEach(this::removeIfUnused);
          }
        });
    return poll.response;
  }

  private void onContact(String worker, List<String> names) {
    workers.seen(worker, names, nowMs());
    if (firstRequestMs == null) {
      firstRequestMs = nowMs();
    }
  }

  private boolean hasTasks(List<String> names, String worker) {
    return names.stream()
        .map(queues::get)
        .anyMatch(queue -> queue != null && hasTasks(queue, worker));
  }

  /** Returns whether a take of this worker would achieve anything. */
  private boolean hasTasks(TaskQueue queue, String worker) {
    boolean mayReserve = (stalled.isEmpty() || nowMs() >= nextProbeMs) && mayReserve(queue, worker);
    return firstFor(queue.ready, worker) != null
        || mayReserve
            && (!queue.waiting.isEmpty() || !queue.evicted.isEmpty() && queue.loading == 0);
  }

  private boolean mayReserve(TaskQueue queue, String worker) {
    return !closing
        && (queue.ready.size() < MAX_DECLINED
            || queue.ready.stream().filter(offer -> offer.declinedBy.contains(worker)).count()
                < MAX_DECLINED);
  }

  /** Returns the oldest offer that a worker has not declined. */
  private static @Nullable Offer firstFor(NavigableSet<Offer> offers, String worker) {
    for (Offer offer : offers) {
      if (!offer.declinedBy.contains(worker)) {
        return offer;
      }
    }
    return null;
  }

  private void wakeOnePoll(TaskQueue queue) {
    if (!queue.polls.isEmpty() && hasTasks(queue, queue.polls.getFirst().worker)) {
      Poll poll = queue.polls.removeFirst();
      afterUnlock.add(poll::wake);
      if (!queue.polls.isEmpty()) {
        queue.woken.add(poll.worker);
      }
    }
    if (!queue.polls.isEmpty()) {
      scheduleWakeAll(WAKE_ALL_MS);
    }
  }

  /** Wakes the next poll if a woken worker has left tasks waiting, usually for lack of capacity. */
  private void passOnWakeUp(Request.ExchangeTasks request) {
    for (String name : request.names()) {
      TaskQueue queue = queues.get(name);
      if (queue != null && queue.woken.remove(request.worker())) {
        wakeOnePoll(queue);
      }
    }
  }

  private void scheduleWakeAll(long delayMs) {
    // A long delay must not suppress a short one.
    if (delayMs > WAKE_ALL_MS) {
      runtime.schedule(delayMs, () -> update(this::wakeAllPolls));
    } else if (!wakeAllScheduled) {
      wakeAllScheduled = true;
      runtime.schedule(delayMs, () -> update(this::wakeAllPolls));
    }
  }

  private void wakeAllPolls() {
    wakeAllScheduled = false;
    for (TaskQueue queue : queues.values()) {
      queue.woken.clear();
      for (Poll poll : List.copyOf(queue.polls)) {
        if (hasTasks(queue, poll.worker)) {
          queue.polls.remove(poll);
          afterUnlock.add(poll::wake);
        }
      }
    }
  }

  private void begin(Exchange exchange) {
    Request.ExchangeTasks request = exchange.request;
    onContact(request.worker(), request.names());
    if (request.worker().isEmpty()) {
      request.reports().stream()
          .map(report -> leases.find(report.execution()))
          .filter(Objects::nonNull)
          .forEach(lease -> workers.seenAgain(lease.worker, lease.workerTasks, nowMs()));
    }
    leases.onReports(request, exchange);
    if (!request.takeId().isEmpty()) {
      Exchange original = takes.get(request.takeId());
      if (original != null && !original.request.names().equals(request.names())) {
        // A credential may be limited to other tasks than the original take had.
        original = null;
      }
      if (original != null) {
        respond(original);
      }
      if (original == null || original.offers.isEmpty()) {
        reserve(exchange);
      } else {
        // The worker never got the response. The executions move to this exchange, with renewed
        // leases.
        exchange.offers.addAll(original.offers);
        original.offers.clear();
        exchange.offers.forEach(offer -> offer.take = exchange);
      }
      takes.put(request.takeId(), exchange);
    }
    passOnWakeUp(request);
    if (isComplete(exchange)) {
      respond(exchange);
    } else {
      respondWithin(exchange, TaskProtocol.holdMs(request.leaseMs()));
    }
  }

  // Taking

  private void reserve(Exchange take) {
    int max = take.request.max();
    String worker = take.request.worker();
    long nowMs = nowMs();
    List<TaskQueue> requestedQueues =
        take.request.names().stream().map(queues::get).filter(Objects::nonNull).toList();
    requestedQueues.forEach(queue -> queue.lastTakeMs = nowMs);
    for (Offer offer;
        take.offers.size() < max
            && (offer = pollOldest(requestedQueues, worker, queue -> queue.ready)) != null; ) {
      join(take, offer);
    }
    requestedQueues = requestedQueues.stream().filter(queue -> mayReserve(queue, worker)).toList();
    if (!stalled.isEmpty()) {
      if (nowMs < nextProbeMs || max == 0) {
        return;
      }
      nextProbeMs = nowMs + PROBE_INTERVAL_MS;
      Offer probe = pollOldest(requestedQueues, worker, queue -> queue.waiting);
      if (probe != null) {
        markReserved(probe);
        stalled.add(probe);
        return;
      }
    }
    for (Offer offer;
        take.offers.size() < max
            && (offer = pollOldest(requestedQueues, worker, queue -> queue.waiting)) != null; ) {
      markReserved(offer);
      join(take, offer);
    }
    for (TaskQueue queue : requestedQueues) {
      while (queue.loading < max && !queue.evicted.isEmpty()) {
        Offer offer = queue.evicted.removeFirst();
        offer.state = State.LOADING;
        queue.loading++;
        afterUnlock.add(offer.wake);
      }
    }
  }

  private static @Nullable Offer pollOldest(
      List<TaskQueue> queues, String worker, Function<TaskQueue, NavigableSet<Offer>> offers) {
    Offer oldest = null;
    for (TaskQueue queue : queues) {
      Offer first = firstFor(offers.apply(queue), worker);
      if (first != null && (oldest == null || OLDEST_FIRST.compare(first, oldest) < 0)) {
        oldest = first;
      }
    }
    if (oldest != null) {
      offers.apply(oldest.queue()).remove(oldest);
    }
    return oldest;
  }

  private void markReserved(Offer offer) {
    offer.state = State.RESERVED;
    afterUnlock.add(offer.wake);
  }

  private static void join(Exchange take, Offer offer) {
    offer.take = take;
    take.offers.add(offer);
  }

  private void leaveTake(Offer offer) {
    Exchange take = offer.take;
    if (take != null) {
      offer.take = null;
      take.offers.remove(offer);
      forgetIfDone(take);
    }
  }

  private void forgetIfDone(Exchange take) {
    if (take.responded && take.offers.isEmpty()) {
      takes.remove(take.request.takeId(), take);
    }
  }

  private static boolean isComplete(Exchange exchange) {
    return exchange.pendingReceipts == 0 && exchange.offers.stream().noneMatch(Offer::isReserved);
  }

  private void respondIfComplete(Exchange exchange) {
    if (exchange.responded) {
      return;
    }
    if (isComplete(exchange)) {
      respond(exchange);
    } else if (!exchange.lingering
        && exchange.offers.stream().anyMatch(offer -> offer.state == State.READY)) {
      exchange.lingering = true;
      respondWithin(exchange, LINGER_MS);
    }
  }

  private void respondWithin(Exchange exchange, long delayMs) {
    if (exchange.timer != null) {
      exchange.timer.cancel();
    }
    exchange.timer = runtime.schedule(delayMs, () -> update(() -> respond(exchange)));
  }

  /** Leases the exchange's ready offers, gives up its other ones, and sends the response. */
  private void respond(Exchange exchange) {
    if (exchange.responded) {
      return;
    }
    exchange.responded = true;
    if (exchange.timer != null) {
      exchange.timer.cancel();
    }
    List<TaskExecution> leased = new ArrayList<>();
    List<Offer> unstartedOffers = new ArrayList<>();
    long bytes = 0;
    for (Offer offer : List.copyOf(exchange.offers)) {
      if (offer.isReserved()) {
        leaveTake(offer);
        unstartedOffers.add(offer);
        continue;
      }
      long size = offer.execution().maxBytes();
      if (offer.state == State.READY
          && !leased.isEmpty()
          && bytes + size > TaskProtocol.MAX_BATCH_BYTES) {
        leaveTake(offer);
        requeue(offer);
      } else {
        bytes += size;
        leased.add(lease(offer, exchange.request));
      }
    }
    if (leased.isEmpty() && !unstartedOffers.isEmpty()) {
      stalled.addAll(unstartedOffers);
      nextProbeMs = nowMs() + PROBE_INTERVAL_MS;
    }
    forgetIfDone(exchange);
    Request.ExchangeTasks request = exchange.request;
    Answer answer =
        !request.reattaches() && exchange.rejections.containsValue(TaskProtocol.RETRY)
            ? new Answer.Refused(Answer.Refusal.UNAVAILABLE, TaskProtocol.RETRY.message())
            : new Answer.TaskBatch(
                leased, exchange.rejections, hasTasks(request.names(), request.worker()));
    afterUnlock.add(() -> exchange.response.complete(answer));
  }

  // Leases

  /** Starts or renews an offer's lease, and returns its execution. */
  private TaskExecution lease(Offer offer, Request.ExchangeTasks request) {
    if (offer.lease != null) {
      leases.renew(offer.lease);
    } else {
      String id = TaskExecution.id(node, randomIdPart(), ++executions);
      TaskLease lease =
          new TaskLease(
              id, offer.queue().name, request.worker(), request.names(), request.leaseMs());
      offer.state = State.RUNNING;
      offer.execution = offer.execution().withId(id);
      offer.queue().running++;
      offer.attach(lease);
      leases.add(lease, !offer.epoch.isNone() && request.reattaches() && !request.embedded());
      if (offer.decline != null) {
        afterUnlock.add(offer.wake);
        scheduleWakeAll(WAKE_ALL_MS);
      }
    }
    return offer.execution();
  }

  /**
   * Rule <b>Exact ID</b>: a result for an execution of an earlier process must not match one of
   * this process. The ID also authorizes reports, so it must not be guessable.
   */
  private long randomIdPart() {
    return runtime.randomLong();
  }

  private void onLeaseEnded(Offer offer, TaskLease lease) {
    afterUnlock.add(offer.wake);
    if (offer.state != State.RUNNING) {
      return;
    }
    offer.state = State.REPORTED;
    offer.queue().running--;
    leaveTake(offer);
    TaskReport report = lease.report;
    if (report != null && report.released()) {
      onReleased(offer, lease, report);
    }
  }

  /** Offers an execution that has never started to the next worker, under a new ID. */
  private void onReleased(Offer offer, TaskLease lease, TaskReport report) {
    offer.lease = null;
    if (lease.mayBeRecorded()) {
      offer.released =
          Stream.concat(offer.released.stream().filter(leases::isCurrent), Stream.of(lease))
              .toList();
    }
    if (lease.stopRequested) {
      end(offer, false);
      return;
    }
    if (report.isDeclined()) {
      offer.decline = report;
      offer.declinedBy = new HashSet<>(offer.declinedBy);
      offer.declinedBy.add(lease.worker);
    }
    requeue(offer);
    if (report.isDeclined()) {
      failIfAllDeclined(offer, offer.declinedBy.size());
    }
  }

  /**
   * Fails an attempt once no connected worker is left to try it, so that an invalid input does not
   * wait forever.
   */
  private void failIfAllDeclined(Offer offer, int declines) {
    if (stopped || offer.state == State.ENDED || offer.declinedBy.size() != declines) {
      return;
    }
    boolean workersKnown = firstRequestMs != null && nowMs() - firstRequestMs >= RECONNECT_MS;
    if (workersKnown
        && !workers.hasOther(offer.queue().name, offer.declinedBy, nowMs())
        && offer.queue().ready.remove(offer)) {
      offer.state = State.REPORTED;
      afterUnlock.add(offer.wake);
    } else {
      runtime.schedule(DECLINE_CHECK_MS, () -> update(() -> failIfAllDeclined(offer, declines)));
    }
    // A worker that had declined too many may reserve again.
    scheduleWakeAll(WAKE_ALL_MS);
  }

  // Status

  /** Returns whether no task is waiting or running. */
  public boolean isEmpty() {
    try (ShortLock _ = lock.hold()) {
      return leases.all().stream().noneMatch(TaskLease::isRunning)
          && queues.values().stream().allMatch(queue -> queue.open == 0);
    }
  }

  /** Returns this node's open tasks and connected workers. */
  public TaskStatus status() {
    long clockMs = groupClock.getAsLong();
    try (ShortLock _ = lock.hold()) {
      Map<String, Integer> runningByWorker = new HashMap<>();
      Map<String, Integer> runningByTask = new HashMap<>();
      for (TaskLease lease : leases.all()) {
        if (lease.isRunning()) {
          runningByWorker.merge(lease.worker, 1, Integer::sum);
          runningByTask.merge(lease.task, 1, Integer::sum);
        }
      }
      List<TaskStatus.ConnectedWorker> connected = workers.list(runningByWorker, nowMs());
      Map<String, Integer> workersByTask = new TreeMap<>();
      for (TaskStatus.ConnectedWorker worker : connected) {
        int usable = workers.isHung(worker.name(), nowMs()) ? 0 : 1;
        worker.tasks().forEach(name -> workersByTask.merge(name, usable, Integer::sum));
      }
      queues.values().stream()
          .filter(queue -> queue.open > 0)
          .forEach(queue -> workersByTask.putIfAbsent(queue.name, 0));
      runningByTask.keySet().forEach(name -> workersByTask.putIfAbsent(name, 0));
      List<TaskStatus.Demand> tasks = new ArrayList<>();
      workersByTask.forEach((name, count) ->
          tasks.add(
              demand(
                  queues.getOrDefault(name, new TaskQueue(name, false)),
                  runningByTask.getOrDefault(name, 0),
                  count,
                  clockMs)));
      return new TaskStatus(tasks, connected, List.of());
    }
  }

  private Map<String, Integer> abandoned() {
    try (ShortLock _ = lock.hold()) {
      return workers.abandoned(nowMs());
    }
  }

  private static TaskStatus.Demand demand(TaskQueue queue, int running, int workers, long clockMs) {
    Offer oldest =
        Stream.of(queue.ready, queue.waiting, queue.evicted)
            .filter(offers -> !offers.isEmpty())
            .map(TreeSet::getFirst)
            .min(OLDEST_FIRST)
            .orElse(null);
    return new TaskStatus.Demand(
        queue.name,
        queue.open - queue.running,
        running,
        workers,
        Duration.ofMillis(oldest == null ? 0 : Math.max(0, clockMs - oldest.sinceMs)),
        oldest == null ? "" : oldest.workflowId);
  }

  /** Returns how many leases have expired, for each task name that has meters. */
  public Map<String, Long> expiredLeases() {
    Map<String, Long> counts = new TreeMap<>();
    try (ShortLock _ = lock.hold()) {
      queues.values().stream()
          .filter(queue -> queue.metered)
          .forEach(queue -> counts.put(queue.name, queue.expiredLeases));
    }
    return counts;
  }
}
