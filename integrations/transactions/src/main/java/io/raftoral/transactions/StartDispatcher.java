package io.raftoral.transactions;

import io.raftoral.workflow.ClusterRecovery;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RefusedException.RefusalDetail;
import io.raftoral.workflow.internal.base.Texts;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.stream.Collectors;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * Sends committed workflow starts from the outbox table to a cluster. Create one with {@link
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
   * How long a start with an unknown workflow type or queue is retried, because a rolling upgrade
   * may still add them.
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
  private final DispatchSignal dispatchSignal;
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
      StartTable.Row row, long run, @Nullable String problem, boolean permanent) {}

  StartDispatcher(DataSource database, RaftoralClient client, StartOutbox outbox) {
    // At a higher isolation level, the gap locks of MySQL and MariaDB would block inserts.
    scope = new DataSourceScope(database, Connection.TRANSACTION_READ_COMMITTED);
    this.client = client;

    dispatchSignal = outbox.dispatchSignal();
    lookup = new ClusterLookup(client, outbox);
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
        StartTable.neglectedClusters(connection, ownRows, OVERDUE_WARNING_AGE);
    if (!overdueClusters.isEmpty() && !overdueClusters.equals(reportedOverdueClusters)) {
      Transactions.LOG.warn(
          "raftoral_starts has overdue workflow starts for {}, which this dispatcher for {} does not take. If that cluster was renamed"
              + " or replaced, update cluster_name and cluster_id in those rows",
          overdueClusters,
          cluster);
    }
    reportedOverdueClusters = overdueClusters;
    return StartTable.count(connection, ownRows);
  }

  /** Sends starts that are due; returns whether there may be more. */
  private boolean dispatch(Connection connection) throws SQLException {
    List<StartTable.Row> rows =
        StartTable.due(connection, StartOutbox.dispatchable(lookup.cluster()), BATCH_SIZE);
    List<SendResult> started = new ArrayList<>();
    // A workflow's rows become due together, or the younger ones would be retried first.
    Map<String, Long> retryTimesMs = new HashMap<>();
    for (SendResult result : sendAll(rows)) {
      if (result.problem() == null) {
        started.add(result);
      } else if (result.permanent()) {
        Transactions.LOG.warn(
            "workflow \"{}\" was started in a transaction, but the cluster rejected it: {}",
            result.row().workflowId(),
            result.problem());
        StartTable.fail(connection, result.row(), result.problem());
      } else {
        long dueMs =
            retryTimesMs.computeIfAbsent(
                result.row().workflowId(),
                first -> System.currentTimeMillis() + retryDelay(result.row()).toMillis());
        StartTable.postpone(connection, result.row(), result.problem(), dueMs);
      }
    }
    if (!started.isEmpty()) {
      keepForRecovery(connection, started);
      StartTable.delete(connection, started.stream().map(SendResult::row).toList());
    }
    return rows.size() == BATCH_SIZE;
  }

  /** Sends the rows of each workflow in order, and those of different workflows in parallel. */
  private List<SendResult> sendAll(List<StartTable.Row> rows) {
    // Runs at most once, and only for a batch that reuses an ID.
    FutureTask<Long> firstLostRun = new FutureTask<>(this::firstLostRun);
    List<Future<List<SendResult>>> sent =
        rows.stream()
            .sorted(Comparator.comparingLong(StartTable.Row::createdMs))
            .collect(Collectors.groupingBy(StartTable.Row::workflowId))
            .values()
            .stream()
            .map(ofWorkflow -> senders.submit(() -> sendInOrder(ofWorkflow, firstLostRun)))
            .toList();
    return sent.stream().flatMap(each -> awaitResult(each).stream()).toList();
  }

  private List<SendResult> sendInOrder(List<StartTable.Row> rows, FutureTask<Long> firstLostRun) {
    List<SendResult> results = new ArrayList<>();
    String delay = null;
    for (StartTable.Row row : rows) {
      SendResult result =
          delay == null ? send(row, firstLostRun) : new SendResult(row, 0, delay, false);
      delay = result.permanent() ? null : result.problem();
      results.add(result);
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
    if (SentStartTable.exists(connection)) {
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
      if (row.needsNewRun()) {
        // A run that the restore has reopened would absorb it. Reconciliation checks lost runs for
        // that.
        firstLostRun.run();
        leastRun = awaitResult(firstLostRun);
      }
      long run =
          client.start(row.type(), row.workflowId(), row.input(), row.options()).startedRun();
      return new SendResult(row, Math.max(run, leastRun), null, false);
    } catch (RefusedException refused) {
      // For a start, UNKNOWN_WORKFLOW means that its queue does not exist.
      boolean isMissing =
          refused.code() == RefusedException.Code.UNKNOWN_TYPE
              || refused.code() == RefusedException.Code.UNKNOWN_WORKFLOW;
      boolean mayBeDeployedSoon = isMissing && age(row).compareTo(UPGRADE_GRACE_PERIOD) < 0;
      // An access denial is not permanent: the start succeeds once the access file is corrected.
      boolean denied = RefusalDetail.of(refused) == RefusalDetail.DENIED;
      return new SendResult(
          row, 0, refused.getMessage(), !refused.retryable() && !mayBeDeployedSoon && !denied);
    } catch (RuntimeException failed) {
      return new SendResult(row, 0, String.valueOf(failed), false);
    }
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

  private static Duration age(StartTable.Row row) {
    return Duration.ofMillis(Math.max(0, System.currentTimeMillis() - row.createdMs()));
  }

  /** Returns the retry delay, which is based on half of the row's age. */
  private static Duration retryDelay(StartTable.Row row) {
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
    thread.interrupt();
    senders.shutdownNow();
    try {
      thread.join(CLOSE_TIMEOUT);
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
    }
  }
}
