package io.raftoral.workflow.engine.task;

import io.raftoral.workflow.TaskStatus;
import io.raftoral.workflow.Tasks;
import io.raftoral.workflow.base.Futures;
import io.raftoral.workflow.engine.runtime.EngineRuntime;
import io.raftoral.workflow.engine.runtime.ShortLock;
import io.raftoral.workflow.wire.Answer;
import io.raftoral.workflow.wire.Request;
import io.raftoral.workflow.wire.Result;
import io.raftoral.workflow.wire.TaskExecution;
import io.raftoral.workflow.wire.TaskProtocol;
import io.raftoral.workflow.wire.TaskReport;
import java.time.Duration;
import java.util.ArrayList;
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
 * Matches this node's tasks with workers, oldest task first, and tracks the leases of executions.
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
 * capacity of workers. After a take has waited in vain, the board is therefore <em>stalled</em>
 * until a body starts: it holds no responses, and only occasionally reserves one offer as a probe.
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

  /** For how many ended executions a late report gets the exact reason. */
  private static final int MAX_REMEMBERED = 1_024;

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
  private final Map<String, Offer> running = new HashMap<>();
  private final LinkedHashMap<String, Tasks.Receipt> ended = new LinkedHashMap<>();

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

  /**
   * Distinguishes this process's execution IDs from those of earlier processes. Drawn on first use.
   */
  private @Nullable Long process;

  private enum State {
    WAITING,
    EVICTED,
    LOADING,
    RESERVED,
    READY,
    RUNNING,
    REPORTED,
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
  private static final class Exchange {
    final Request.ExchangeTasks request;
    final CompletableFuture<Answer> response = new CompletableFuture<>();
    final Map<String, Tasks.Receipt> rejections = new LinkedHashMap<>();
    final Set<Offer> offers = new LinkedHashSet<>();

    /** How many of its results have no verdict yet. */
    int unjudged;

    boolean lingering;
    boolean responded;
    EngineRuntime.@Nullable Cancellable timer;

    Exchange(Request.ExchangeTasks request) {
      this.request = request;
    }
  }

  /**
   * Creates an empty board.
   *
   * @param onNewName is told each task name that should have meters
   */
  public TaskBoard(
      EngineRuntime runtime, String node, LongSupplier groupClock, Consumer<String> onNewName) {
    this.runtime = runtime;
    this.node = node;
    this.groupClock = groupClock;
    this.onNewName = onNewName;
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
    }
  }

  // The run's side

  /**
   * Offers an attempt of a task to workers.
   *
   * @param sinceMs since when it has waited, on the group's clock; this determines its position
   * @param onReserved wakes the attempt when a worker wants it
   */
  public Offer offer(String name, String workflowId, long sinceMs, Runnable onReserved) {
    Offer offer = new Offer(workflowId, sinceMs, onReserved);
    update(
        () -> {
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
   */
  public record News(
      byte @Nullable [] progress, @Nullable TaskReport report, @Nullable String lost) {}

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

    /** The exchange that waits for the verdict on its result. */
    private @Nullable Exchange reporter;

    private @Nullable TaskExecution execution;
    private long leaseEndMs;
    private EngineRuntime.@Nullable Cancellable leaseTimer;
    private byte @Nullable [] progress;
    private @Nullable TaskReport report;
    private @Nullable String lost;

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

    private Request.ExchangeTasks lessee() {
      return Objects.requireNonNull(take).request;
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
     * @param onNews wakes the body when it should call {@link #takeNews}
     */
    public void start(TaskExecution prepared, Runnable onNews) {
      update(
          () -> {
            execution = prepared;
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

    /** Returns what the worker has reported. Progress is returned only once. */
    public News takeNews() {
      try (ShortLock _ = lock.hold()) {
        News news = new News(progress, report, lost);
        progress = null;
        return news;
      }
    }

    /** Tells the worker that its result is invalid. */
    public void rejectResult(Tasks.Receipt receipt) {
      try (ShortLock _ = lock.hold()) {
        remember(execution().id(), receipt);
        if (reporter != null && !reporter.responded) {
          reporter.rejections.put(execution().id(), receipt);
        }
      }
    }

    /**
     * Removes the offer, whatever its state. Rule <b>Withdraw</b>: every attempt calls this when it
     * ends or is discarded, so a node offers only tasks of runs that it owns. An evicted offer
     * belongs to its run's descriptor, and stays.
     */
    public void withdraw() {
      update(
          () -> {
            if (state != State.EVICTED && state != State.LOADING) {
              end(
                  this,
                  "it has timed out or was cancelled, or its workflow has ended or moved to another node");
            }
          });
    }

    /** Returns whether the offer's run may be evicted from memory now. */
    public boolean isEvictable() {
      try (ShortLock _ = lock.hold()) {
        Long lastTakeMs = queue().lastTakeMs;
        boolean wanted =
            !queue().polls.isEmpty()
                || lastTakeMs != null && nowMs() - lastTakeMs < PROBE_INTERVAL_MS;
        return state == State.WAITING && !(wanted && nowMs() - offeredMs < EVICTION_GRACE_MS);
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
          end(this, "");
          if (!queue().polls.isEmpty()) {
            scheduleWakeAll(WAKE_ALL_MS);
          }
        }
      }
    }
  }

  /** Ends an offer. It defers nothing unless the offer belongs to an exchange. */
  private void end(Offer offer, String reason) {
    if (offer.state == State.ENDED) {
      return;
    }
    TaskQueue queue = offer.queue();
    if (offer.state == State.RUNNING) {
      endLease(offer, Tasks.Verdict.GONE, reason);
    }
    offer.state = State.ENDED;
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
    Exchange reporter = offer.reporter;
    if (reporter != null) {
      offer.reporter = null;
      reporter.unjudged--;
      respondIfComplete(reporter);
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
      case Request.ExchangeTasks wanted -> {
        Exchange exchange = new Exchange(wanted);
        update(() -> begin(exchange));
        yield exchange.response;
      }
    };
  }

  private CompletableFuture<Answer> poll(Request.AwaitTasks request) {
    Poll poll = new Poll(request.worker());
    List<TaskQueue> watched = new ArrayList<>();
    update(
        () -> {
          workers.seen(request.worker(), request.names(), nowMs());
          if (hasTasks(request.names())) {
            afterUnlock.add(poll::wake);
            return;
          }
          request.names().forEach(name -> watched.add(queue(name)));
          watched.forEach(queue -> queue.polls.add(poll));
          if (!stalled.isEmpty()) {
            scheduleWakeAll(PROBE_INTERVAL_MS);
          }
        });
    Futures.whenEnded(
        poll.response,
        () -> {
          try (ShortLock _ = lock.hold()) {
            watched.forEach(queue -> queue.polls.remove(poll));
            watched.forEach(this::removeIfUnused);
          }
        });
    return poll.response;
  }

  private boolean hasTasks(List<String> names) {
    return names.stream().map(queues::get).anyMatch(queue -> queue != null && hasTasks(queue));
  }

  /** Returns whether a take would achieve anything. */
  private boolean hasTasks(TaskQueue queue) {
    boolean mayReserve = stalled.isEmpty() || nowMs() >= nextProbeMs;
    return !queue.ready.isEmpty()
        || mayReserve
            && (!queue.waiting.isEmpty() || !queue.evicted.isEmpty() && queue.loading == 0);
  }

  private void wakeOnePoll(TaskQueue queue) {
    if (!queue.polls.isEmpty() && hasTasks(queue)) {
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
      if (hasTasks(queue)) {
        queue.polls.forEach(poll -> afterUnlock.add(poll::wake));
        queue.polls.clear();
      }
    }
  }

  private void begin(Exchange exchange) {
    Request.ExchangeTasks request = exchange.request;
    workers.seen(request.worker(), request.names(), nowMs());
    request.reports().forEach(report -> onReport(exchange, report));
    if (!request.takeId().isEmpty()) {
      Exchange original = takes.get(request.takeId());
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
    long nowMs = nowMs();
    List<TaskQueue> wanted =
        take.request.names().stream().map(queues::get).filter(Objects::nonNull).toList();
    wanted.forEach(queue -> queue.lastTakeMs = nowMs);
    for (Offer offer;
        take.offers.size() < max && (offer = pollOldest(wanted, queue -> queue.ready)) != null; ) {
      join(take, offer);
    }
    if (!stalled.isEmpty()) {
      if (nowMs < nextProbeMs || max == 0) {
        return;
      }
      nextProbeMs = nowMs + PROBE_INTERVAL_MS;
      Offer probe = pollOldest(wanted, queue -> queue.waiting);
      if (probe != null) {
        markReserved(probe);
        stalled.add(probe);
        return;
      }
    }
    for (Offer offer;
        take.offers.size() < max
            && (offer = pollOldest(wanted, queue -> queue.waiting)) != null; ) {
      markReserved(offer);
      join(take, offer);
    }
    for (TaskQueue queue : wanted) {
      while (queue.loading < max && !queue.evicted.isEmpty()) {
        Offer offer = queue.evicted.removeFirst();
        offer.state = State.LOADING;
        queue.loading++;
        afterUnlock.add(offer.wake);
      }
    }
  }

  private static @Nullable Offer pollOldest(
      List<TaskQueue> queues, Function<TaskQueue, NavigableSet<Offer>> offers) {
    NavigableSet<Offer> oldest = null;
    for (TaskQueue queue : queues) {
      NavigableSet<Offer> each = offers.apply(queue);
      if (!each.isEmpty()
          && (oldest == null || OLDEST_FIRST.compare(each.getFirst(), oldest.getFirst()) < 0)) {
        oldest = each;
      }
    }
    return oldest == null ? null : oldest.removeFirst();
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
    return exchange.unjudged == 0 && exchange.offers.stream().noneMatch(Offer::isReserved);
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
    List<Offer> late = new ArrayList<>();
    long bytes = 0;
    for (Offer offer : List.copyOf(exchange.offers)) {
      if (offer.isReserved()) {
        leaveTake(offer);
        late.add(offer);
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
        leased.add(lease(offer));
      }
    }
    if (leased.isEmpty() && !late.isEmpty()) {
      stalled.addAll(late);
      nextProbeMs = nowMs() + PROBE_INTERVAL_MS;
    }
    forgetIfDone(exchange);
    Answer answer =
        new Answer.TaskBatch(leased, exchange.rejections, hasTasks(exchange.request.names()));
    afterUnlock.add(() -> exchange.response.complete(answer));
  }

  // Leases

  /** Starts or renews an offer's lease, and returns its execution. */
  private TaskExecution lease(Offer offer) {
    renew(offer);
    if (offer.state == State.READY) {
      offer.state = State.RUNNING;
      offer.worker = offer.lessee().worker();
      offer.execution =
          offer.execution().withId(TaskExecution.id(node, processNumber(), ++executions));
      offer.queue().running++;
      running.put(offer.execution().id(), offer);
      watchLease(offer);
    }
    return offer.execution();
  }

  /**
   * Rule <b>Exact ID</b>: a result for an execution of an earlier process must not match one of
   * this process.
   */
  private long processNumber() {
    if (process == null) {
      process = runtime.randomLong();
    }
    return process;
  }

  private void renew(Offer offer) {
    offer.leaseEndMs = nowMs() + offer.lessee().leaseMs();
  }

  private void watchLease(Offer offer) {
    offer.leaseTimer =
        runtime.schedule(offer.leaseEndMs - nowMs(), () -> update(() -> checkLease(offer)));
  }

  private void checkLease(Offer offer) {
    if (offer.state != State.RUNNING) {
      return;
    }
    if (nowMs() < offer.leaseEndMs) {
      watchLease(offer);
      return;
    }
    offer.queue().expiredLeases++;
    Request.ExchangeTasks lessee = offer.lessee();
    giveUp(
        offer,
        "worker "
            + lessee.worker()
            + " sent no heartbeat within its lease of "
            + Duration.ofMillis(lessee.leaseMs()));
  }

  /**
   * Ends an attempt without a result. Rule <b>One taker</b>: it may have started, so it is never
   * offered again.
   */
  private void giveUp(Offer offer, String reason) {
    offer.lost = reason;
    end(offer, reason);
    afterUnlock.add(offer.wake);
  }

  /** Offers an execution that has never started to the next worker, under a new ID. */
  private void release(Offer offer, String reason) {
    endLease(offer, Tasks.Verdict.GONE, reason);
    requeue(offer);
  }

  /** Ends a running execution, and remembers what to tell later reports about it. */
  private void endLease(Offer offer, Tasks.Verdict verdict, String reason) {
    String id = offer.execution().id();
    running.remove(id);
    offer.queue().running--;
    if (offer.leaseTimer != null) {
      offer.leaseTimer.cancel();
    }
    leaveTake(offer);
    remember(id, new Tasks.Receipt(verdict, "execution " + id + " has ended: " + reason));
  }

  private void remember(String id, Tasks.Receipt receipt) {
    ended.put(id, receipt);
    if (ended.size() > MAX_REMEMBERED) {
      ended.pollFirstEntry();
    }
  }

  private void onReport(Exchange exchange, TaskReport report) {
    String id = report.execution();
    Offer offer = running.get(id);
    if (offer == null) {
      String unknown =
          "execution "
              + id
              + " is not running on "
              + node
              + ": it has ended, or the node has restarted";
      exchange.rejections.put(
          id, ended.getOrDefault(id, new Tasks.Receipt(Tasks.Verdict.GONE, unknown)));
      return;
    }
    renew(offer);
    if (exchange.request.worker().isEmpty()) {
      workers.seen(offer.lessee().worker(), offer.lessee().names(), nowMs());
    }
    byte[] progress = report.progress();
    if (progress != null && (progress.length > 0 || offer.progress == null)) {
      offer.progress = progress;
    }
    if (report.released()) {
      release(offer, "its worker has released it");
    } else if (report.result() instanceof Result.Unknown) {
      giveUp(
          offer,
          "worker "
              + offer.lessee().worker()
              + " interrupted it, because it is shutting down or lost its lease");
    } else if (report.result() != null) {
      endLease(offer, Tasks.Verdict.DUPLICATE, "it already has a result");
      offer.state = State.REPORTED;
      offer.report = report;
      offer.reporter = exchange;
      exchange.unjudged++;
      afterUnlock.add(offer.wake);
    } else if (progress != null) {
      afterUnlock.add(offer.wake);
    }
  }

  // Status

  /** Returns whether no task is waiting or running. */
  public boolean isEmpty() {
    try (ShortLock _ = lock.hold()) {
      return queues.values().stream().allMatch(queue -> queue.open == 0);
    }
  }

  /** Returns this node's open tasks and connected workers. */
  public TaskStatus status() {
    long clockMs = groupClock.getAsLong();
    try (ShortLock _ = lock.hold()) {
      Map<String, Integer> runningByWorker = new HashMap<>();
      running
          .values()
          .forEach(offer -> runningByWorker.merge(offer.lessee().worker(), 1, Integer::sum));
      List<TaskStatus.ConnectedWorker> connected = workers.list(runningByWorker, nowMs());
      Map<String, Integer> workersByTask = new TreeMap<>();
      connected.forEach(
          worker -> worker.tasks().forEach(name -> workersByTask.merge(name, 1, Integer::sum)));
      queues.values().stream()
          .filter(queue -> queue.open > 0)
          .forEach(queue -> workersByTask.putIfAbsent(queue.name, 0));
      List<TaskStatus.Demand> tasks = new ArrayList<>();
      workersByTask.forEach(
          (name, count) ->
              tasks.add(
                  demand(queues.getOrDefault(name, new TaskQueue(name, false)), count, clockMs)));
      return new TaskStatus(tasks, connected, List.of());
    }
  }

  private Map<String, Integer> abandoned() {
    try (ShortLock _ = lock.hold()) {
      return workers.abandoned(nowMs());
    }
  }

  private static TaskStatus.Demand demand(TaskQueue queue, int workers, long clockMs) {
    Offer oldest =
        Stream.of(queue.ready, queue.waiting, queue.evicted)
            .filter(offers -> !offers.isEmpty())
            .map(TreeSet::getFirst)
            .min(OLDEST_FIRST)
            .orElse(null);
    return new TaskStatus.Demand(
        queue.name,
        queue.open - queue.running,
        queue.running,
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
