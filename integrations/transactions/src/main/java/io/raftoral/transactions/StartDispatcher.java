package io.raftoral.transactions;

import io.raftoral.workflow.ClusterRecovery;
import io.raftoral.workflow.LimitExceededException;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RefusedException.RefusalDetail;
import io.raftoral.workflow.internal.base.Texts;
import io.raftoral.workflow.internal.client.RequestRouter;
import io.raftoral.workflow.internal.client.SimulationHost;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.stream.Collectors;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * Sends committed workflow starts and signals from the outbox to a cluster. Create one with {@link
 * Transactions#dispatch}.
 *
 * <p>The dispatcher locks a batch of rows, starts their workflows and deletes the rows. If it
 * crashes in between, the database releases the locks and another dispatcher sends the rows again.
 * The cluster deduplicates starts by workflow ID for as long as it retains the run.
 */
public final class StartDispatcher implements AutoCloseable {
  /** The number of starts per transaction. All are sent again if its connection is lost. */
  private static final int BATCH_SIZE = 20;

  /** The polling interval after activity. It grows while the outbox is idle. */
  private static final long SHORTEST_PAUSE_MS = 5;

  private static final long LONGEST_PAUSE_MS = 1_000;

  /**
   * How long a row is retried if its workflow type, queue or workflow is unknown, or if it exceeds
   * a limit. A rolling upgrade or a start may still change that.
   */
  private static final Duration UPGRADE_GRACE_PERIOD = Duration.ofMinutes(10);

  private static final Duration MAX_RETRY_DELAY = Duration.ofMinutes(1);
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(10);
  private static final long COUNT_EVERY_NANOS = 5_000_000_000L;

  /** Older counts mean that the dispatcher is stuck, for example in a database call. */
  private static final Duration MAX_SAMPLE_AGE = Duration.ofMinutes(2);

  /**
   * How long to wait for the cluster's name. It is longer than a node waits for the status of an
   * unresponsive member.
   */
  private static final Duration NAME_TIMEOUT = Duration.ofSeconds(5);

  /** How long another cluster's start may be overdue before it is reported. */
  private static final Duration OVERDUE_WARNING_AGE = Duration.ofMinutes(10);

  private final DataSourceScope scope;
  private final RaftoralClient client;

  private final ClusterLookup lookup;
  private final StartOutbox outbox;
  private final DispatchSignal dispatchSignal;
  private final @Nullable SimulationHost simulation;
  private final List<Runnable> closeActions = new CopyOnWriteArrayList<>();
  private final Thread thread = new Thread(this::run, "raftoral-starts");
  private final ExecutorService senders = Executors.newVirtualThreadPerTaskExecutor();

  private volatile boolean closed;
  private volatile Sample sample =
      new Sample(new StartCounts(0, 0, Duration.ZERO), System.nanoTime(), false);

  // Confined to the dispatcher's thread.

  private long lastSentMs;
  private List<ClusterIdentity> reportedOverdueClusters = List.of();

  /** The last successful count, and whether a later one has failed. */
  record Sample(StartCounts counts, long takenNanos, boolean refreshFailed) {
    boolean isCurrent(long nowNanos) {
      return !refreshFailed && nowNanos - takenNanos < MAX_SAMPLE_AGE.toNanos();
    }

    StartCounts at(long nowNanos) {
      return isCurrent(nowNanos)
          ? counts
          : new StartCounts(
              counts.waiting(), counts.failed(), counts.oldest().plusNanos(nowNanos - takenNanos));
    }
  }

  /** The outcome of sending a start. {@code problem} is null if the cluster accepted it. */
  private record SendResult(
      StartTable.Row row,
      long run,
      @Nullable String problem,
      boolean permanent,
      boolean isUnknown) {
    SendResult(StartTable.Row row, long run, @Nullable String problem) {
      this(row, run, problem, false, false);
    }

    boolean isRetried() {
      return problem != null && !permanent;
    }
  }

  StartDispatcher(DataSource database, RaftoralClient client, StartOutbox outbox) {
    // At a higher isolation level, the gap locks of MySQL and MariaDB would block inserts.
    scope = new DataSourceScope(database, Connection.TRANSACTION_READ_COMMITTED);
    this.client = client;

    dispatchSignal = outbox.dispatchSignal();
    lookup = new ClusterLookup(client, outbox);
    this.outbox = outbox;
    RequestRouter router = RequestRouter.of(client);
    simulation = router == null ? null : router.simulation();
    if (router != null) {
      closeActions.add(outbox.connect(router));
    }
    if (simulation != null) {
      lookup.simulate(simulation.id());
      closeActions.add(simulation.schedule(new SimulatedPolls()));
      return;
    }
    if (router != null) {
      closeActions.add(router.add(new OutboxGate(scope, outbox, senders)));
    }
    senders.execute(lookup);
    lookup.awaitName(NAME_TIMEOUT);
    thread.setDaemon(true);
    thread.start();
  }

  /**
   * Returns the numbers of waiting and failed starts for the whole cluster. The counts may be
   * several seconds old. While the table cannot be counted, they keep their last values, and {@code
   * oldest} grows: it is how long a start may have waited.
   */
  public StartCounts counts() {
    return sample.at(System.nanoTime());
  }

  boolean hasCurrentCounts() {
    return sample.isCurrent(System.nanoTime());
  }

  /** Takes the place of the thread in a simulated cluster, where idle polls would prevent skips. */
  private final class SimulatedPolls implements SimulationHost.Job {
    private static final long MAX_PAUSE_MS = 3_600_000;

    private long signalCount = -1;
    private long nextPollMs;

    @Override
    public long dueMs() {
      return signalCount == dispatchSignal.signalCount() ? nextPollMs : 0;
    }

    @Override
    public void run() {
      boolean isFirst = signalCount < 0;
      boolean wasSignalled = signalCount != dispatchSignal.signalCount();
      signalCount = dispatchSignal.signalCount();
      StartOutbox.Filter ownRows = StartOutbox.dispatchable(lookup.cluster());
      try {
        if (isFirst) {
          // Earlier rows are due by the real clock.
          StartOutbox.Filter earlier = ownRows.and("failed_ms IS NULL", List.of());
          scope.inTransaction(connection -> StartTable.retry(connection, earlier, outbox.nowMs()));
        }
        while (scope.inTransaction(StartDispatcher.this::dispatch)) {}
        StartCounts counts =
            scope.inTransaction(
                connection -> StartTable.count(connection, ownRows, outbox.nowMs()));
        sample = new Sample(counts, System.nanoTime(), false);
        // With joining(…), the commit follows the signal.
        nextPollMs =
            counts.waiting() == 0 && !wasSignalled
                ? Long.MAX_VALUE
                : outbox.nowMs()
                    + Math.clamp(counts.oldest().toMillis() / 2, LONGEST_PAUSE_MS, MAX_PAUSE_MS);
      } catch (SQLException failed) {
        throw new TransactionFailedException(
            "the outbox cannot be read: " + failed.getMessage(), failed);
      }
    }
  }

  private void run() {
    long pauseMs = SHORTEST_PAUSE_MS;
    long countedNanos = System.nanoTime() - COUNT_EVERY_NANOS;
    boolean failing = false;
    while (!closed) {
      long signalCount = dispatchSignal.signalCount();
      try {
        boolean mayHaveMore = scope.inTransaction(this::dispatch);
        if (System.nanoTime() - countedNanos >= COUNT_EVERY_NANOS) {
          refreshCounts();
          countedNanos = System.nanoTime();
        }
        failing = false;
        if (mayHaveMore) {
          continue;
        }
      } catch (SQLException | RuntimeException | OutOfMemoryError failed) {
        if (!failing && !closed) {
          Transactions.LOG.warn(
              "transactional workflow starts are delayed because raftoral_starts cannot be read; retrying\n{}",
              Texts.traceWithoutPasswords(failed));
        }
        failing = true;
        if (!closed) {
          refreshCounts();
        }
        pauseMs = LONGEST_PAUSE_MS;
      }
      try {
        pauseMs =
            dispatchSignal.await(signalCount, pauseMs) == signalCount
                ? Math.min(LONGEST_PAUSE_MS, 2 * pauseMs)
                : SHORTEST_PAUSE_MS;
      } catch (InterruptedException stopped) {
        return;
      }
    }
  }

  private void refreshCounts() {
    try {
      sample = new Sample(scope.inTransaction(this::inspect), System.nanoTime(), false);
    } catch (SQLException | RuntimeException | OutOfMemoryError failed) {
      Sample last = sample;
      if (!last.refreshFailed() && !closed) {
        Transactions.LOG.warn(
            "the starts in raftoral_starts cannot be counted; retrying\n{}",
            Texts.traceWithoutPasswords(failed));
      }
      sample = new Sample(last.counts(), last.takenNanos(), true);
    }
  }

  /** Counts this cluster's starts, and warns of starts that no cluster takes. */
  private StartCounts inspect(Connection connection) throws SQLException {
    ClusterIdentity cluster = lookup.cluster();
    StartOutbox.Filter ownRows = StartOutbox.visible(cluster);

    List<ClusterIdentity> overdueClusters =
        StartTable.neglectedClusters(
            connection, ownRows, outbox.nowMs() - OVERDUE_WARNING_AGE.toMillis());
    if (!overdueClusters.isEmpty() && !overdueClusters.equals(reportedOverdueClusters)) {
      Transactions.LOG.warn(
          "raftoral_starts has overdue workflow starts for {}, which this dispatcher for {} does not take. If that cluster was renamed"
              + " or replaced, update cluster_name and cluster_id in those rows",
          overdueClusters,
          cluster);
    }
    reportedOverdueClusters = overdueClusters;
    return StartTable.count(connection, ownRows, outbox.nowMs());
  }

  /** Sends rows that are due; returns whether there may be more. */
  private boolean dispatch(Connection connection) throws SQLException {
    StartOutbox.Filter ownRows = StartOutbox.dispatchable(lookup.cluster());
    List<StartTable.Row> rows = StartTable.due(connection, ownRows, BATCH_SIZE, outbox.nowMs());
    boolean mayHaveMore = false;
    // Each round sends one start per concurrency key.
    for (int taken = 0; !rows.isEmpty(); ) {
      List<SendResult> results = sendAndRecord(connection, ownRows, rows);
      mayHaveMore |=
          results.size() >= BATCH_SIZE || !results.stream().allMatch(SendResult::isRetried);
      taken += rows.size();
      rows = new ArrayList<>();
      Set<String> keys = new HashSet<>();
      for (SendResult result : results) {
        String key = result.row().queueKey();
        if (key != null && !result.isRetried() && taken < 2 * BATCH_SIZE && keys.add(key)) {
          rows.addAll(StartTable.dueOfKey(connection, ownRows, key, outbox.nowMs()));
        }
      }
    }
    return mayHaveMore;
  }

  private List<SendResult> sendAndRecord(
      Connection connection, StartOutbox.Filter ownRows, List<StartTable.Row> rows)
      throws SQLException {
    List<StartTable.Row> laterStarts =
        new ArrayList<>(StartTable.startsOfSignals(connection, ownRows, rows));
    laterStarts.removeAll(rows);
    Set<StartTable.Row> held = new HashSet<>();
    for (StartTable.Row start : laterStarts) {
      String key = start.queueKey();
      if (key != null && !StartTable.nextOfKey(connection, ownRows, key).equals(start.id())) {
        held.add(start);
      }
    }
    List<SendResult> results = sendAll(rows, laterStarts, held);
    List<SendResult> started = new ArrayList<>();
    for (SendResult result : results) {
      StartTable.Row row = result.row();
      if (result.problem() == null) {
        started.add(result);
      } else if (result.permanent()) {
        Transactions.LOG.warn(
            "workflow \"{}\" was {} in a transaction, but the cluster rejected that: {}",
            row.workflowId(),
            row.isSignal() ? "signalled" : "started",
            result.problem());
        StartTable.fail(connection, row, result.problem(), outbox.nowMs());
      } else {
        long dueMs = outbox.nowMs() + retryDelay(row).toMillis();
        StartTable.postpone(connection, row, result.problem(), dueMs);
      }
    }
    if (!started.isEmpty()) {
      keepForRecovery(connection, started);
      StartTable.delete(connection, started.stream().map(SendResult::row).toList());
    }
    return results;
  }

  /** Sends the rows of each workflow in order, and those of different workflows in parallel. */
  private List<SendResult> sendAll(
      List<StartTable.Row> rows, List<StartTable.Row> laterStarts, Set<StartTable.Row> held) {
    // Runs at most once, and only for a batch that reuses an ID.
    FutureTask<Long> firstLostRun = new FutureTask<>(this::firstLostRun);
    List<Future<List<SendResult>>> sent = new ArrayList<>();
    List<SendResult> results = new ArrayList<>();
    for (List<StartTable.Row> ofWorkflow :
        rows.stream().collect(Collectors.groupingBy(StartTable.Row::workflowId)).values()) {
      if (simulation != null) {
        results.addAll(sendInOrder(ofWorkflow, laterStarts, held, firstLostRun));
      } else {
        sent.add(
            senders.submit(() ->
                ScopedValue.where(OutboxGate.BYPASS, true)
                    .call(() -> sendInOrder(ofWorkflow, laterStarts, held, firstLostRun))));
      }
    }
    sent.forEach(each -> results.addAll(awaitResult(each)));
    return results;
  }

  /**
   * Stops at a row that will be retried. Only a start passes the signals that wait for it.
   *
   * @param laterStarts the starts beyond the batch, which are sent only for such signals
   * @param held those of them that wait for an earlier start with their concurrency key
   */
  private List<SendResult> sendInOrder(
      List<StartTable.Row> rows,
      List<StartTable.Row> laterStarts,
      Set<StartTable.Row> held,
      FutureTask<Long> firstLostRun) {
    String id = rows.getFirst().workflowId();
    List<StartTable.Row> starts = new ArrayList<>(rows);
    starts.addAll(laterStarts);
    starts.removeIf(each -> each.isSignal() || !each.workflowId().equals(id));
    List<SendResult> results = new ArrayList<>();
    List<StartTable.Row> unsent = new ArrayList<>(rows);
    while (!unsent.isEmpty() && (results.isEmpty() || !results.getLast().isRetried())) {
      StartTable.Row row = unsent.removeFirst();
      SendResult result = send(row, firstLostRun);
      starts.remove(row);
      if (!row.isSignal() || starts.isEmpty()) {
        results.add(result);
      } else if (!result.isUnknown()) {
        results.add(result);
        if (result.isRetried()) {
          // Otherwise the start would make the signal due again at once.
          results.add(new SendResult(starts.getFirst(), 0, result.problem()));
        }
      } else if (held.contains(starts.getFirst())) {
        results.add(new SendResult(row, 0, result.problem()));
      } else {
        StartTable.Row start = starts.removeFirst();
        unsent.remove(start);
        results.add(send(start, firstLostRun));
        if (results.getLast().isRetried()) {
          // However old the signal is, it waits as long as its start does.
          results.add(new SendResult(row, 0, result.problem()));
        }
        unsent.addFirst(row);
      }
    }
    return results;
  }

  /** Returns 0 unless a restored cluster holds all workflows. */
  private long firstLostRun() {
    try {
      ClusterRecovery.Status status = client.recovery().status();
      return status.allHeld() ? status.firstLostRun() : 0;
    } catch (RefusedException refused) {
      // A node of release 0.6.0 requires the reader role.
      if (RefusalDetail.of(refused) == RefusalDetail.DENIED) {
        return 0;
      }
      throw refused;
    }
  }

  private void keepForRecovery(Connection connection, List<SendResult> started)
      throws SQLException {
    if (simulation == null && SentStartTable.exists(connection)) {
      String clusterId = lookup.lookUpId();
      List<SentStartTable.Sent> rows = new ArrayList<>();
      // A workflow's rows are resent in the order of these times, so they must differ.
      long firstMs = Math.max(System.currentTimeMillis(), lastSentMs + 1);
      Map<String, Long> timesMs = new HashMap<>();
      for (SendResult each : started) {
        long sentMs = timesMs.merge(each.row().workflowId(), firstMs, (last, first) -> last + 1);
        lastSentMs = Math.max(lastSentMs, sentMs);
        rows.add(new SentStartTable.Sent(sentMs, clusterId, each.run(), each.row()));
      }
      SentStartTable.insert(connection, rows);
    }
  }

  private SendResult send(StartTable.Row row, FutureTask<Long> firstLostRun) {
    try {
      long leastRun = 0;
      if (row.needsNewRun() && simulation == null) {
        // A run that the restore has reopened would absorb it. Reconciliation checks lost runs for
        // that.
        firstLostRun.run();
        leastRun = awaitResult(firstLostRun);
      }
      return new SendResult(row, Math.max(row.send(client), leastRun), null);
    } catch (RefusedException refused) {
      // For a start, UNKNOWN_WORKFLOW means that its queue does not exist.
      boolean isUnknown =
          refused.code() == RefusedException.Code.UNKNOWN_TYPE
              || refused.code() == RefusedException.Code.UNKNOWN_WORKFLOW;
      // An access denial is not permanent: the start succeeds once the access file is corrected.
      boolean mayPass =
          refused.retryable()
              || isUnknown && isYoung(row)
              || RefusalDetail.of(refused) == RefusalDetail.DENIED;
      return new SendResult(row, 0, refused.getMessage(), !mayPass, isUnknown);
    } catch (LimitExceededException exceeded) {
      return new SendResult(row, 0, exceeded.getMessage(), !isYoung(row), false);
    } catch (RuntimeException failed) {
      return new SendResult(row, 0, String.valueOf(failed));
    }
  }

  private boolean isYoung(StartTable.Row row) {
    return age(row).compareTo(UPGRADE_GRACE_PERIOD) < 0;
  }

  private static <T> T awaitResult(Future<T> sent) {
    try {
      return sent.get();
    } catch (ExecutionException failed) {
      throw new IllegalStateException(
          "a start could not be sent: " + failed.getCause(), failed.getCause());
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("closed while workflow starts were being sent", stopped);
    }
  }

  private Duration age(StartTable.Row row) {
    return Duration.ofMillis(Math.max(0, outbox.nowMs() - row.createdMs()));
  }

  /** Returns the retry delay, which is based on half of the row's age. */
  private Duration retryDelay(StartTable.Row row) {
    Duration half = age(row).dividedBy(2).plusMillis(SHORTEST_PAUSE_MS);
    return half.compareTo(MAX_RETRY_DELAY) < 0 ? half : MAX_RETRY_DELAY;
  }

  /**
   * Stops the dispatcher. Starts that are in flight stay in the outbox, and another or a later
   * dispatcher sends them again.
   */
  @Override
  public void close() {
    closed = true;
    closeActions.forEach(Runnable::run);
    closeActions.clear();
    if (simulation != null) {
      discardSimulatedRows(simulation.id());
      return;
    }
    thread.interrupt();
    senders.shutdownNow();
    try {
      thread.join(CLOSE_TIMEOUT);
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
    }
  }

  private void discardSimulatedRows(String clusterId) {
    outbox.unbind();
    StartOutbox.Filter rows = new StartOutbox.Filter("cluster_id = ?", List.of(clusterId));
    try {
      scope.inTransaction(connection -> StartTable.delete(connection, rows));
    } catch (SQLException failed) {
      Transactions.LOG.debug("the rows of a simulated cluster stay in the outbox", failed);
    }
  }
}
