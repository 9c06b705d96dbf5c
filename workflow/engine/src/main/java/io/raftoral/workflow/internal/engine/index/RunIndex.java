package io.raftoral.workflow.internal.engine.index;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunMatches;
import io.raftoral.workflow.RunMatches.IndexState;
import io.raftoral.workflow.RunMatches.Match;
import io.raftoral.workflow.RunSearch;
import io.raftoral.workflow.RunStatistics;
import io.raftoral.workflow.RunStatistics.Second;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.internal.base.RecordedRule;
import io.raftoral.workflow.internal.engine.state.model.Applied;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.engine.state.model.Outcome.JournalEntry;
import io.raftoral.workflow.internal.engine.state.model.RunHead;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.state.store.StateReader;
import io.raftoral.workflow.internal.payload.JsonMatch;
import io.raftoral.workflow.internal.payload.LargeValues;
import io.raftoral.workflow.internal.payload.SearchValues;
import io.raftoral.workflow.internal.wire.Result;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.BooleanSupplier;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * An in-memory search index of runs, with activity counts for the last hour. The index is inactive
 * until the first search. A dedicated thread then scans the state once and follows applied events.
 * The apply thread only enqueues events, so searches never block it.
 *
 * <p>Until the first search, the index costs one field read per event.
 */
public final class RunIndex {
  private static final Logger LOG = QueuedLog.of(RunIndex.class);

  /**
   * If more events than this are waiting, it is quicker to read the state again. A small heap
   * budget allows fewer.
   */
  private static final int MAX_QUEUED_EVENTS = 1_000_000;

  /**
   * The heap budget divided by this number limits how many events may be queued. An event takes
   * only a few hundred bytes, so the queue uses a small share of the budget.
   */
  private static final int BUDGET_PER_EVENT_BYTES = 2_048;

  /**
   * The maximum number of events processed per acquisition of the write lock, which blocks
   * searches.
   */
  private static final int MAX_BATCH = 5_000;

  /** How many runs a build reads before it yields the CPU. */
  private static final int BUILD_CHUNK_RUNS = 1_000;

  /** How long a search waits for the index to catch up with the state. */
  private static final long CATCH_UP_TIMEOUT_MS = 2_000;

  /** The time limit for a page whose candidates must be checked against the state one by one. */
  private static final long PAGE_TIME_LIMIT_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** How much a search downloads before it lets other requests use the payload store. */
  private static final int MAX_DOWNLOAD_BYTES = 64 << 20;

  private static final int MAX_DOWNLOAD_RUNS = 1_000;
  private static final long CLOSE_TIMEOUT_MS = 1_000;

  /** How many candidates are fetched at once for checking against the state. */
  private static final int CANDIDATE_BATCH = 1_000;

  /**
   * The maximum number of failures that a search reads from the store to count its matches. If it
   * would need more, it reads only the failures for its page, and reports no total.
   */
  private static final int MAX_COUNTED_READS = 10_000;

  /** Loads a candidate run from the state for a search result. */
  @FunctionalInterface
  public interface MatchLoader {
    /**
     * Returns the run; null if it has been deleted, or fails a condition that the index cannot
     * evaluate.
     */
    @Nullable Match load(int slot, long run);
  }

  /** An event that the index thread must process. */
  private sealed interface IndexEvent {
    record Started(RunInfo info) implements IndexEvent {}

    /** A searchable value has changed. */
    record Assigned(int slot, long run, String name, byte[] json) implements IndexEvent {}

    record Ended(long run, RunStatus status, long atMs, String failure, String release)
        implements IndexEvent {}

    record Removed(List<Long> runs) implements IndexEvent {}

    /** A search has downloaded the large values of a run. */
    record Downloaded(RunInfo info) implements IndexEvent {}

    /** One of {@link SearchableFields#OPERATOR_NAMES} may have changed. */
    record Flagged(RunInfo info) implements IndexEvent {}

    /** The state was replaced. */
    record Replaced() implements IndexEvent {}

    /** A barrier: a search waits until all earlier events are in the index. */
    record Barrier(CompletableFuture<@Nullable Void> done) implements IndexEvent {}
  }

  private final String node;
  private final StateReader reader;
  private final SearchableFields searchable;
  private final long budgetBytes;
  private final int maxQueuedEvents;
  private final boolean background;
  private final RecentCounts recent;
  private final AtomicInteger queuedEvents = new AtomicInteger();
  private final ReentrantReadWriteLock lock = new ReentrantReadWriteLock();

  /** Null before the first search. */
  private volatile @Nullable LinkedBlockingQueue<IndexEvent> eventQueue;

  private volatile @Nullable Thread thread;
  private volatile boolean stopped;
  private volatile boolean complete;

  /** Whether an event was dropped because the queue was full. */
  private volatile boolean overflowed;

  private volatile long runsRead;

  /** The slots of the runs whose rows lack values that are in the payload store, by run number. */
  private final Map<Long, Integer> awaitingDownload = new ConcurrentSkipListMap<>();

  private RunTable table = new RunTable();

  /** Replaced together with {@link #table} when the state is read again. */
  private volatile IndexBudget budget;

  /**
   * Whether the current pass of a build has discarded events. Confined to the index thread, like
   * the next field.
   */
  private boolean eventsShed;

  /** How many events may wait before a build tries to discard some. */
  private int shedAbove;

  /**
   * Creates an inactive index of the runs in {@code reader}.
   *
   * @param budgetBytes the maximum heap size of the index
   * @param nowMs when the activity counts start
   * @param background false to do the work of the index thread on the searching thread
   */
  public RunIndex(
      String node,
      StateReader reader,
      SearchableFields searchable,
      long budgetBytes,
      long nowMs,
      boolean background) {
    this.background = background;
    this.node = node;
    this.reader = reader;
    this.searchable = searchable;
    this.budgetBytes = budgetBytes;
    budget = new IndexBudget(budgetBytes);
    maxQueuedEvents = (int) Math.min(MAX_QUEUED_EVENTS, budgetBytes / BUDGET_PER_EVENT_BYTES);
    recent = new RecentCounts(nowMs);
  }

  // The following methods run on the apply thread.

  /** Counts an applied event and, if the index is active, queues it for the index thread. */
  public void onApplied(Applied event) {
    recent.applied(event);
    if (eventQueue == null) {
      return;
    }
    switch (event) {
      case Applied.Started started when started.created() -> enqueueStarted(started.info());
      case Applied.Woken woken when woken.created() -> {
        enqueueStarted(woken.info());
        enqueueFlagged(woken.info());
      }
      case Applied.Warned warned
          when warned.isFirst()
              && SearchableFields.ATTENTION_KINDS.contains(warned.warning().kind()) ->
          enqueueFlagged(warned.info());
      case Applied.Ended ended -> {
        enqueue(
            new IndexEvent.Ended(
                ended.info().run(),
                ended.status(),
                ended.info().startedMs() + ended.durationMs(),
                FailureDictionary.of(ended.result()),
                ended.release()));
        if (ended.info().startedMs() + ended.durationMs() > ended.info().origin().deadlineMs()) {
          // It may have lost the warning about its overdue cleanup.
          enqueueFlagged(ended.info());
        }
      }
      case Applied.FailingStepChanged changed when changed.changesSearch() ->
          enqueueFlagged(changed.info());
      case Applied.Advanced advanced -> enqueueChanges(advanced);
      case Applied.Removed removed -> enqueue(new IndexEvent.Removed(removed.runs()));
      default -> {}
    }
  }

  private void enqueueStarted(RunInfo info) {
    enqueue(new IndexEvent.Started(info.withoutLargeInput()));
  }

  private void enqueueFlagged(RunInfo info) {
    enqueue(new IndexEvent.Flagged(info.withoutLargeInput()));
  }

  private void enqueueChanges(Applied.Advanced advanced) {
    for (JournalEntry entry : advanced.entries()) {
      if (!searchable.isEmpty()
          && entry.outcome() instanceof Outcome.Assigned assigned
          && assigned.result() instanceof Result.Value value
          && searchable.isSearchable(advanced.info().type(), assigned.name())) {
        enqueue(
            new IndexEvent.Assigned(
                advanced.info().slot(), advanced.info().run(), assigned.name(), value.json()));
      }
    }
  }

  /** Schedules a rebuild after the state has been replaced by a snapshot. */
  public void onStateReplaced() {
    if (eventQueue != null) {
      complete = false;
      enqueue(new IndexEvent.Replaced());
    }
  }

  private void enqueue(IndexEvent event) {
    LinkedBlockingQueue<IndexEvent> queue = eventQueue;
    if (queue != null) {
      // If the queue is full, only record the overflow. The index is then rebuilt.
      int before = queuedEvents.getAndIncrement();
      if (before < maxQueuedEvents || event instanceof IndexEvent.Barrier) {
        queue.add(event);
      } else {
        queuedEvents.decrementAndGet();
        overflowed = true;
      }
    }
  }

  private RunTable.Row row(
      RunInfo info, RunStatus status, long endedMs, String failure, String release) {
    return row(info, status, endedMs, failure, release, indexed(info));
  }

  private static RunTable.Row row(
      RunInfo info,
      RunStatus status,
      long endedMs,
      String failure,
      String release,
      Map<String, String> values) {
    return new RunTable.Row(
        info.run(),
        info.slot(),
        info.workflowId(),
        info.type(),
        info.startedMs(),
        info.origin().parent(),
        status,
        endedMs,
        failure,
        values,
        info.version(),
        release);
  }

  // The following methods run on the index thread.

  private Map<String, String> indexed(RunInfo info) {
    Map<String, String> values = searchable.indexed(info);
    if (values.containsValue(EncryptedFields.MARKER) && searchable.needsDownload(info)) {
      awaitingDownload.put(info.run(), info.slot());
    } else {
      awaitingDownload.remove(info.run());
    }
    return values;
  }

  private synchronized void startIfNeeded() {
    if (eventQueue == null && !stopped) {
      eventQueue = new LinkedBlockingQueue<>();
      Thread started =
          Thread.ofPlatform().daemon().name(node + "-index").unstarted(this::runIndexLoop);
      thread = started;
      started.start();
    }
  }

  private void runIndexLoop() {
    try {
      build();
      LinkedBlockingQueue<IndexEvent> queue = eventQueue;
      List<IndexEvent> batch = new ArrayList<>();
      boolean built = true;
      while (queue != null && !stopped) {
        batch.add(queue.take());
        // Events that arrived during a build may be out of order with the table, so they form one
        // batch.
        built = process(queue, batch, built ? Integer.MAX_VALUE : MAX_BATCH);
        batch.clear();
      }
    } catch (InterruptedException e) {
      // The node is shutting down.
    } catch (RuntimeException | Error e) {
      if (!stopped) {
        complete = false;
        LOG.error(
            "{}: the run index has failed; run lists will be incomplete until the node is restarted",
            node,
            e);
      }
    }
  }

  /** Adds waiting events to a batch and applies it. Returns whether the index was rebuilt. */
  private boolean process(
      LinkedBlockingQueue<IndexEvent> queue, List<IndexEvent> batch, int maxEvents)
      throws InterruptedException {
    int _ = queue.drainTo(batch, maxEvents);
    queuedEvents.addAndGet(-batch.size());
    boolean rebuild = overflowed;
    insertOlderRuns(batch);
    lock.writeLock().lock();
    try {
      appendStarted(batch);
      // A flagged run is read from the current state, which may have thousands of failing steps.
      Set<Long> flaggedRuns = new HashSet<>();
      for (IndexEvent event : batch) {
        if (!(event instanceof IndexEvent.Flagged(RunInfo info)) || flaggedRuns.add(info.run())) {
          rebuild |= applyEvent(event);
        }
      }
    } finally {
      lock.writeLock().unlock();
    }
    if (budget.isExceededBy(table)) {
      replaceTable(budget.trim(table));
    } else if (table.needsCompaction()) {
      replaceTable(table.sorted());
    }
    rebuild |= budget.hasOmitted() && budget.hasRecovered(table, reader.storedRunCount());
    if (rebuild) {
      overflowed = false;
      // A waiting event may precede a dropped one, and would overwrite the newer value.
      queuedEvents.addAndGet(-queue.drainTo(batch));
      batch.removeIf(event -> !(event instanceof IndexEvent.Barrier));
      build();
    }
    for (IndexEvent event : batch) {
      if (event instanceof IndexEvent.Barrier barrier) {
        barrier.done().complete(null);
      }
    }
    return rebuild;
  }

  /**
   * Inserts started runs that belong before the last row. A build may see some runs that start
   * during it but miss older ones.
   */
  private void insertOlderRuns(List<IndexEvent> batch) {
    List<RunTable.Row> older = new ArrayList<>();
    for (IndexEvent event : batch) {
      if (event instanceof IndexEvent.Started startEvent
          && !table.canAppendInOrder(startEvent.info().run())
          && !table.containsRun(startEvent.info().run())
          && budget.admits(startEvent.info().startedMs(), 0)) {
        older.add(row(startEvent.info(), RunStatus.RUNNING, 0, "", ""));
      }
    }
    if (!older.isEmpty()) {
      replaceTable(table.sortedWith(older));
    }
  }

  /**
   * Swaps in another table. Only the index thread modifies tables, so searches continue on the
   * current one while it builds the next.
   */
  private void replaceTable(RunTable other) {
    lock.writeLock().lock();
    try {
      table = other;
    } finally {
      lock.writeLock().unlock();
    }
  }

  /** Appends the runs that have started. */
  private void appendStarted(List<IndexEvent> batch) {
    for (IndexEvent event : batch) {
      if (event instanceof IndexEvent.Started startEvent
          && table.canAppendInOrder(startEvent.info().run())) {
        table.append(row(startEvent.info(), RunStatus.RUNNING, 0, "", ""));
      }
    }
  }

  /** Applies an event to the table. Returns whether the index must be rebuilt. */
  private boolean applyEvent(IndexEvent event) {
    switch (event) {
      case IndexEvent.Flagged(RunInfo info) ->
          SearchableFields.OPERATOR_NAMES.forEach(name ->
              table.updateValue(
                  info.run(), name, Objects.requireNonNullElse(searchable.value(info, name), "")));
      case IndexEvent.Ended endEvent -> {
        table.updateValue(endEvent.run(), RunSearch.WAITING, "");
        table.updateValue(endEvent.run(), RunSearch.FAILING, "");
        table.recordEnd(
            endEvent.run(),
            endEvent.status(),
            endEvent.atMs(),
            endEvent.failure(),
            endEvent.release());
      }
      case IndexEvent.Assigned assigned -> {
        table.updateValue(
            assigned.run(), assigned.name(), SearchableFields.indexed(assigned.json()));
        if (LargeFields.isDownloadable(assigned.json())) {
          awaitingDownload.put(assigned.run(), assigned.slot());
        }
      }
      case IndexEvent.Downloaded(RunInfo info) -> {
        Map<String, String> values = indexed(info);
        searchable
            .names(info.type())
            .forEach(name -> table.updateValue(info.run(), name, values.getOrDefault(name, "")));
      }
      case IndexEvent.Removed removal -> {
        removal.runs().forEach(table::remove);
        removal.runs().forEach(awaitingDownload::remove);
      }
      case IndexEvent.Replaced _ -> {
        return true;
      }
      case IndexEvent.Started _, IndexEvent.Barrier _ -> {}
    }
    return false;
  }

  /**
   * Reads the whole state. Events that arrive meanwhile wait, and are processed afterwards. If too
   * many runs start meanwhile, further passes read only those runs, so that a busy cluster does not
   * restart the build forever.
   */
  private void build() throws InterruptedException {
    long startNs = System.nanoTime();
    complete = false;
    runsRead = 0;
    budget = new IndexBudget(budgetBytes);
    // The old table is out of date, and both together could exceed the budget.
    replaceTable(new RunTable());
    RunTable found = new RunTable();
    long minRun = 0;
    do {
      long endRun = reader.nextRun();
      eventsShed = false;
      shedAbove = maxQueuedEvents / 2;
      found = readRuns(found, minRun, endRun);
      minRun = endRun;
    } while (eventsShed && !stopped);
    RunTable sorted = found.sorted();
    replaceTable(sorted);
    complete = true;
    LOG.info(
        "{}: indexed {} runs in {} ms",
        node,
        sorted.size(),
        TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNs));
  }

  /**
   * Adds the runs from {@code minRun} up to {@code endRun} to a table. Returns that table, or a
   * trimmed copy.
   */
  private RunTable readRuns(RunTable start, long minRun, long endRun) throws InterruptedException {
    RunTable found = start;
    int[] slot = {0};
    long[] next = {0};
    boolean[] more = {true};
    while (more[0] && !stopped) {
      int[] runsInChunk = {0};
      RunTable target = found;
      more[0] = false;
      reader.scanRunsBetween(
          minRun,
          endRun,
          slot[0],
          next[0],
          (info, head) -> {
            if (runsInChunk[0]++ == BUILD_CHUNK_RUNS) {
              slot[0] = info.slot();
              next[0] = info.run();
              more[0] = true;
              return false;
            }
            addIfAdmitted(target, info, head);
            shedEventsFrom(endRun);
            return true;
          });
      if (budget.isExceededBy(found)) {
        found = budget.trim(found);
      }
      runsRead = found.size();
      if (background) {
        Thread.sleep(1);
      }
    }
    return found;
  }

  /**
   * If the event queue is filling up, discards the events of runs from {@code firstRun} on. The
   * next pass reads those runs instead.
   */
  private void shedEventsFrom(long firstRun) {
    LinkedBlockingQueue<IndexEvent> queue = eventQueue;
    if (queue == null || queuedEvents.get() <= shedAbove) {
      return;
    }
    for (Iterator<IndexEvent> events = queue.iterator(); events.hasNext(); ) {
      boolean isNewer =
          switch (events.next()) {
            case IndexEvent.Started startEvent -> startEvent.info().run() >= firstRun;
            case IndexEvent.Flagged flagged -> flagged.info().run() >= firstRun;
            case IndexEvent.Assigned assigned -> assigned.run() >= firstRun;
            case IndexEvent.Ended endEvent -> endEvent.run() >= firstRun;
            case IndexEvent.Removed _,
                IndexEvent.Downloaded _,
                IndexEvent.Replaced _,
                IndexEvent.Barrier _ ->
                false;
          };
      if (isNewer) {
        events.remove();
        queuedEvents.decrementAndGet();
        eventsShed = true;
      }
    }
    // Once the queue has overflowed, the state is read again anyway.
    shedAbove = overflowed ? Integer.MAX_VALUE : (queuedEvents.get() + maxQueuedEvents) / 2;
  }

  private void addIfAdmitted(RunTable found, RunInfo info, RunHead head) {
    long endedMs = head.status().ended() ? head.endedMs() : 0;
    if (budget.admits(info.startedMs(), endedMs)) {
      Map<String, String> values = indexed(info);
      if (head.requests().steps().getHasWaited()) {
        values.compute(RunSearch.WAITING, (name, _) -> searchable.value(info, name));
        values.compute(RunSearch.FAILING, (name, _) -> searchable.value(info, name));
      }
      if (head.needsLookup()
          || !head.status().ended()
          || !RecordedRule.EXPIRY_MANIFEST.isIn(info.format())) {
        values.compute(RunSearch.ATTENTION, (name, _) -> searchable.value(info, name));
      }
      found.append(row(info, head.status(), endedMs, failure(info, head), head.release(), values));
      // The table cannot detect that a run is superseded if the later run with the same ID was
      // deleted or omitted.
      if (head.status().ended() && !reader.isNewest(info)) {
        found.markSuperseded(found.size() - 1);
      }
    }
  }

  private String failure(RunInfo info, RunHead head) {
    return switch (head.status()) {
      case RUNNING, COMPLETED, CONTINUED_AS_NEW -> "";
      case FAILED, CANCELLED, TERMINATED, TIMED_OUT -> {
        try {
          yield FailureDictionary.of(reader.result(info, head));
        } catch (IllegalStateException removed) {
          // The run has just been deleted; its removal event follows.
          yield "";
        }
      }
    };
  }

  /** Stops the index thread. */
  public void close() {
    stopped = true;
    Thread running = thread;
    if (running != null) {
      running.interrupt();
      try {
        // The thread reads the store, which is closed next.
        running.join(CLOSE_TIMEOUT_MS);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
  }

  // The following methods may be called from any thread.

  /**
   * Starts the index if necessary, and waits up to {@link #CATCH_UP_TIMEOUT_MS} until it contains
   * everything applied so far.
   */
  private void catchUp() {
    if (!background) {
      catchUpOnCallingThread();
      return;
    }
    startIfNeeded();
    CompletableFuture<@Nullable Void> done = new CompletableFuture<>();
    enqueue(new IndexEvent.Barrier(done));
    done.completeOnTimeout(null, CATCH_UP_TIMEOUT_MS, TimeUnit.MILLISECONDS).join();
  }

  private void catchUpOnCallingThread() {
    LinkedBlockingQueue<IndexEvent> queue = eventQueue;
    try {
      if (queue == null) {
        eventQueue = new LinkedBlockingQueue<>();
        build();
      } else {
        boolean _ = process(queue, new ArrayList<>(), Integer.MAX_VALUE);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Returns a function that finds indexed runs by their numbers. It starts the index on demand. */
  public LongFunction<@Nullable RunInfo> runLookup() {
    AtomicBoolean caughtUp = new AtomicBoolean();
    return run -> {
      if (!caughtUp.getAndSet(true)) {
        catchUp();
      }
      int slot = withReadLock(() -> table.slotOfRun(run));
      return slot < 0 ? null : reader.info(slot, run);
    };
  }

  /** Returns the size of the index and whether it is complete. */
  public IndexState state() {
    return state(RunSearch.ALL);
  }

  /**
   * Returns the state of the index for a search. Omitted runs count only if they could match it.
   */
  private IndexState state(RunSearch search) {
    IndexBudget limit = budget;
    if (!complete) {
      return new IndexState(false, runsRead, 0, null);
    }
    int runs = table.liveRows();
    return limit.affects(search)
        ? new IndexState(
            false, runs, Math.max(1, reader.storedRunCount() - runs), limit.completeSince())
        : new IndexState(true, runs, 0, null);
  }

  /**
   * Finds a page of runs.
   *
   * @param loader loads each candidate, and evaluates the conditions that the index cannot
   * @param loaderFilters whether {@code loader} may filter out candidates; if so, the total is not
   *     counted
   * @param isFull whether the page must end after the runs read so far, however few of them matched
   */
  public RunMatches search(
      RunSearch search, MatchLoader loader, boolean loaderFilters, BooleanSupplier isFull) {
    catchUp();
    boolean hasConditions = !search.filter().variables().isEmpty();
    if (search.text().isEmpty() && !searchable.isSearchable(search.groupBy())) {
      try {
        return searchTable(search, loader, loaderFilters, isFull);
      } catch (RefusedException undecided) {
        if (!hasConditions || awaitingDownload.isEmpty()) {
          throw undecided;
        }
      }
    }
    PayloadException failure = downloadLargeValues(search.filter());
    try {
      return searchTable(search, loader, loaderFilters, isFull);
    } catch (RefusedException undecided) {
      if (failure != null) {
        throw EncryptedFields.unreadable(failure);
      }
      // Another large value may have arrived meanwhile.
      throw awaitingDownload(search.filter()).findAny().isPresent()
          ? stillDownloading()
          : undecided;
    }
  }

  private Stream<RunInfo> awaitingDownload(RunFilter filter) {
    return awaitingDownload.entrySet().stream()
        .flatMap(run -> Stream.ofNullable(reader.info(run.getValue(), run.getKey())))
        .filter(info -> filter.type() == null || filter.type().equals(info.type()));
  }

  /**
   * Completes the rows that lack large values. Returns the last failure, which matters only if the
   * search depends on that run.
   */
  private @Nullable PayloadException downloadLargeValues(RunFilter filter) {
    PayloadException failure = null;
    long bytes = 0;
    int runs = 0;
    for (Iterator<RunInfo> each = awaitingDownload(filter).iterator(); each.hasNext(); ) {
      if (bytes > MAX_DOWNLOAD_BYTES || runs > MAX_DOWNLOAD_RUNS) {
        throw stillDownloading();
      }
      RunInfo info = each.next();
      try {
        bytes += searchable.download(info);
        runs++;
        enqueue(new IndexEvent.Downloaded(info.withoutLargeInput()));
      } catch (PayloadException unreadable) {
        failure = unreadable;
        if (LargeValues.isOutage(unreadable)) {
          break;
        }
      }
    }
    if (runs > 0) {
      catchUp();
    }
    return failure;
  }

  private static RefusedException stillDownloading() {
    return new RefusedException(
        RefusedException.Code.UNAVAILABLE, "large values are still being indexed; try again");
  }

  private RunMatches searchTable(
      RunSearch search, MatchLoader loader, boolean loaderFilters, BooleanSupplier isFull) {
    RunInfo parent = search.parent().isEmpty() ? null : reader.info(search.parent());
    if (!search.parent().isEmpty() && parent == null) {
      return new RunMatches(List.of(), "", 0, 0, state(), List.of(), List.of());
    }
    List<Map.Entry<String, JsonMatch>> conditions =
        search.filter().variables().stream()
            .filter(each -> searchable.isSearchable(each.variable()))
            .map(each -> Map.entry(each.variable(), SearchValues.matching(each)))
            .toList();
    Supplier<RunScan> scan =
        () -> new RunScan(table, search, parent == null ? 0 : parent.family(), conditions);
    if (search.failure().isEmpty()) {
      return findPage(search, scan, loader, loaderFilters, isFull);
    }
    FailureQuery failure = new FailureQuery(search.failure());
    List<RunScan.Candidate> undecided =
        withReadLock(() -> scan.get().undecidedFailures(MAX_COUNTED_READS + 1));
    if (undecided.size() > MAX_COUNTED_READS) {
      return findPage(
          search,
          scan,
          (slot, run) -> failure.matches(reader, slot, run) ? loader.load(slot, run) : null,
          true,
          isFull);
    }
    Set<Long> matching =
        undecided.stream()
            .filter(each -> failure.matches(reader, each.slot(), each.run()))
            .map(RunScan.Candidate::run)
            .collect(Collectors.toSet());
    return findPage(
        search,
        () -> scan.get().decidingFailures(matching::contains),
        loader,
        loaderFilters,
        isFull);
  }

  private RunMatches findPage(
      RunSearch search,
      Supplier<RunScan> scan,
      MatchLoader loader,
      boolean loaderFilters,
      BooleanSupplier isFull) {
    // A build that ends during the scan does not make this page complete.
    IndexState before = state(search);
    int pageSize = search.filter().pageSize();
    RunScan.Cursor cursor = RunScan.Cursor.parse(search.filter().pageToken(), search.order());
    List<Match> found = new ArrayList<>();
    long total = RunMatches.UNKNOWN;
    List<RunMatches.FailureCount> failures = List.of();
    List<RunMatches.Group> groups = List.of();
    long examined = 0;
    long endNs = System.nanoTime() + PAGE_TIME_LIMIT_NANOS;
    boolean more = true;
    while (more
        && found.size() < pageSize
        && !isFull.getAsBoolean()
        && (examined == 0 || System.nanoTime() - endNs < 0)) {
      RunScan.Page next =
          lookUp(
              scan,
              cursor,
              loaderFilters ? CANDIDATE_BATCH : pageSize - found.size(),
              !loaderFilters && total < 0);
      if (!loaderFilters && total < 0) {
        total = next.total();
        failures = next.failures();
        groups = next.groups();
      }
      more = next.more();
      for (RunScan.Candidate candidate : next.candidates()) {
        if (found.size() == pageSize || isFull.getAsBoolean()) {
          more = true;
          break;
        }
        examined++;
        cursor = candidate.cursor();
        Match match = loader.load(candidate.slot(), candidate.run());
        if (match != null) {
          found.add(match);
        }
      }
    }
    return new RunMatches(
        found,
        more && cursor != null ? cursor.token() : "",
        total,
        examined,
        before.complete() ? state(search) : before,
        failures,
        groups);
  }

  private RunScan.Page lookUp(
      Supplier<RunScan> scan, RunScan.@Nullable Cursor cursor, int limit, boolean countAll) {
    return withReadLock(() -> scan.get().nextPage(cursor, limit, countAll));
  }

  private <T> T withReadLock(Supplier<T> read) {
    lock.readLock().lock();
    try {
      return read.get();
    } finally {
      lock.readLock().unlock();
    }
  }

  /** Returns the run counts, and the activity of the last {@code seconds}. */
  public RunStatistics statistics(int seconds, long nowMs) {
    catchUp();
    lock.readLock().lock();
    try {
      return new RunStatistics(
          table.counts(),
          state(),
          Instant.ofEpochMilli(recent.sinceMs()),
          Instant.ofEpochMilli(recent.firstMs(seconds, nowMs)),
          recent.last(seconds, nowMs),
          table.newestCounts());
    } finally {
      lock.readLock().unlock();
    }
  }

  // The following methods implement the statistics of the last hour.

  /**
   * Per-second counts of applied events for the last hour, by the group's clock. The apply thread
   * writes them at the cost of one addition; other threads read them without locking.
   */
  private static final class RecentCounts {
    /** One extra bucket holds the current second, which is reported only once it is over. */
    private static final int SECONDS = RunStatistics.MAX_SECONDS + 1;

    private static final int STARTS = 0;
    private static final int ENDS = 1;
    private static final int FAILURES = 2;
    private static final int EFFECTS = 3;
    private static final int KINDS = 4;

    /** A ring buffer: the current second overwrites the oldest. */
    private final AtomicIntegerArray counts = new AtomicIntegerArray(SECONDS * KINDS);

    private final long sinceMs;

    /** The newest second that was counted. */
    private volatile long newest;

    RecentCounts(long nowMs) {
      sinceMs = nowMs;
      newest = nowMs / 1000;
    }

    /** When counting started. */
    long sinceMs() {
      return sinceMs;
    }

    /** Counts an event. Called on the apply thread. */
    void applied(Applied event) {
      switch (event) {
        case Applied.Started started when started.created() ->
            count(STARTS, started.info().startedMs(), 1);
        case Applied.Woken woken when woken.created() -> count(STARTS, woken.info().startedMs(), 1);
        case Applied.Ended ended -> {
          long atMs = ended.info().startedMs() + ended.durationMs();
          count(ENDS, atMs, 1);
          if (ended.status() == RunStatus.FAILED || ended.status() == RunStatus.TIMED_OUT) {
            count(FAILURES, atMs, 1);
          }
        }
        case Applied.Advanced advanced -> {
          int effects = 0;
          for (JournalEntry entry : advanced.entries()) {
            effects += entry.outcome() instanceof Outcome.EffectDone ? 1 : 0;
          }
          if (effects > 0) {
            count(EFFECTS, advanced.entries().getLast().timeMs(), effects);
          }
        }
        default -> {}
      }
    }

    private void count(int kind, long atMs, int delta) {
      long second = atMs / 1000;
      if (second > newest) {
        for (long next = Math.max(newest + 1, second - SECONDS + 1); next <= second; next++) {
          for (int each = 0; each < KINDS; each++) {
            counts.set(bucketIndex(next, each), 0);
          }
        }
        newest = second;
      } else if (second <= newest - SECONDS) {
        return;
      }
      counts.addAndGet(bucketIndex(second, kind), delta);
    }

    private static int bucketIndex(long second, int kind) {
      return (int) Math.floorMod(second, (long) SECONDS) * KINDS + kind;
    }

    /** Returns the counts of the last complete seconds before {@code nowMs}, oldest first. */
    List<Second> last(int seconds, long nowMs) {
      long last = newest;
      long now = Math.max(last, nowMs / 1000);
      List<Second> found = new ArrayList<>(seconds);
      for (long second = now - seconds; second < now; second++) {
        found.add(
            second > last || second <= last - SECONDS
                ? new Second(0, 0, 0, 0)
                : new Second(
                    counts.get(bucketIndex(second, STARTS)),
                    counts.get(bucketIndex(second, ENDS)),
                    counts.get(bucketIndex(second, FAILURES)),
                    counts.get(bucketIndex(second, EFFECTS))));
      }
      return found;
    }

    /** Returns the start time of the first second that {@link #last} returns. */
    long firstMs(int seconds, long nowMs) {
      return (Math.max(newest, nowMs / 1000) - seconds) * 1000;
    }
  }
}
