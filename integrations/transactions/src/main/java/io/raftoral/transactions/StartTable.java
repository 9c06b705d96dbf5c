package io.raftoral.transactions;

import io.raftoral.transactions.jdbc.Dialects;
import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.IdReuse;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.StartSignal;
import io.raftoral.workflow.internal.payload.Envelopes;
import io.raftoral.workflow.internal.payload.Payloads;
import io.raftoral.workflow.internal.wire.RequestIdHeader;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** The outbox table of workflow starts. Times are in milliseconds, on the nodes' clocks. */
final class StartTable {
  private static final int MAX_FAILED_ROWS = 1_000;
  private static final int MAX_PROBLEM_CHARS = 4_000;
  private static final int MAX_NEGLECTED = 10;

  /** The due time of permanently failed starts. */
  private static final long NEVER = Long.MAX_VALUE;

  private static final int MAX_REQUEST_ID_BYTES = 256;

  /** The time and counter of the last row ID that this process has generated. */
  private static final AtomicLong LAST_ID = new AtomicLong();

  /**
   * A start that is due.
   *
   * @param storedOptions its serialized options, null for the default
   */
  record Row(
      String id,
      String workflowId,
      String type,
      String input,
      @Nullable String storedOptions,
      long createdMs) {
    /** Parses the options lazily, so that a row from a newer release cannot block the others. */
    StartOptions options() {
      return StartTable.options(storedOptions, id);
    }

    /** The IDs under one of which the cluster knows the start's signal. */
    List<String> requestIds() {
      String requestId = RequestIdHeader.find(options().headers(), id);
      return requestId == null ? List.of(id) : List.of(id, requestId);
    }

    /** Whether the start asks for a new run, and leaves no trace if it finds an open one. */
    boolean needsNewRun() {
      StartOptions options = options();
      return options.idReuse() != IdReuse.NEVER && options.signal() == null;
    }
  }

  /** The stored form of the options, which later releases must still be able to read. */
  private record KeptOptions(
      @Nullable Long timeoutMs,
      IdReuse idReuse,
      @Nullable String signal,
      @Nullable String signalJson,
      Map<String, String> headers,
      long delayMs,
      @Nullable QueueEntry queue) {

    static KeptOptions of(StartOptions options, Envelopes envelopes) {
      StartSignal signal = options.signal();
      Duration timeout = options.timeout();
      return new KeptOptions(
          timeout == null ? null : timeout.toMillis(),
          options.idReuse(),
          signal == null ? null : signal.name(),
          signal == null ? null : envelopes.seal(json(signal)),
          options.headers(),
          options.delay().toMillis(),
          options.queue());
    }

    /**
     * Rebuilds the options. A start may be sent more than once, so it gets a request ID unless its
     * workflow ID is enough to deduplicate it.
     */
    StartOptions options(String requestId) {
      StartOptions options =
          new StartOptions(
              timeoutMs == null ? null : Duration.ofMillis(timeoutMs),
              idReuse,
              null,
              null,
              headers,
              Duration.ofMillis(delayMs),
              queue);
      if (signal != null) {
        options = options.withSignalJson(signal, Objects.requireNonNull(signalJson));
      }
      return signal == null && idReuse == IdReuse.NEVER
          ? options
          : options.withRequestId(requestId);
    }
  }

  private StartTable() {}

  static String json(StartSignal signal) {
    return signal.json()
        ? String.valueOf(signal.value())
        : Payloads.text(
            Payloads.ofRequests()
                .encode("the value of signal " + signal.name(), Object.class, signal.value()));
  }

  /** Inserts a start. Encrypted values stay sealed until they reach the cluster. */
  static void insert(
      Connection connection,
      StartOutbox outbox,
      String type,
      String workflowId,
      String input,
      StartOptions options,
      Envelopes envelopes)
      throws SQLException {
    ClusterIdentity cluster = outbox.cluster();
    long nowMs = System.currentTimeMillis();
    try (PreparedStatement insert =
        connection.prepareStatement(
            "INSERT INTO raftoral_starts (id, workflow_id, workflow_type, input, options, created_ms, due_ms"
                + ", cluster_name, cluster_id) VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)")) {
      String id = nextId(nowMs);
      insert.setString(1, id);
      insert.setString(2, workflowId);
      insert.setString(3, type);
      insert.setString(4, input);
      insert.setString(
          5,
          options.equals(StartOptions.DEFAULT)
              ? null
              : json(withRequestIdHeader(options, id), envelopes));
      insert.setLong(6, nowMs);
      insert.setLong(7, nowMs);
      insert.setString(8, cluster.name().isEmpty() ? null : cluster.name());
      insert.setString(9, cluster.id().isEmpty() ? null : cluster.id());
      insert.executeUpdate();
    }
  }

  /** Adds the request ID, unless the workflow ID is enough to deduplicate the start. */
  private static StartOptions withRequestIdHeader(StartOptions options, String rowId) {
    String id = options.requestId();
    if (id == null
        || id.isEmpty()
        || (options.signal() == null && options.idReuse() == IdReuse.NEVER)) {
      return options;
    }
    // The outbox has always accepted IDs that are too long for the cluster.
    byte[] bytes = id.getBytes(StandardCharsets.UTF_8);
    try {
      return options.withHeader(
          RequestIdHeader.NAME,
          RequestIdHeader.value(
              rowId,
              bytes.length > MAX_REQUEST_ID_BYTES ? UUID.nameUUIDFromBytes(bytes).toString() : id));
    } catch (ConfigurationException full) {
      Transactions.LOG.warn(
          "request ID \"{}\" does not deduplicate its start, because the outbox needs a header for it: {}",
          id,
          full.getMessage());
      return options;
    }
  }

  /** Returns a version 7 UUID (RFC 9562) that sorts after all earlier ones of this process. */
  private static String nextId(long nowMs) {
    long ticks = LAST_ID.updateAndGet(last -> Math.max(last + 1, nowMs << 12));
    return new UUID(
            ((ticks >>> 12) << 16) | 0x7000 | (ticks & 0xFFF),
            UUID.randomUUID().getLeastSignificantBits())
        .toString();
  }

  /**
   * Returns the sort key that keeps the rows of one millisecond in insertion order. Releases before
   * 0.8.0 write random IDs, which would shuffle their rows. MySQL stores rows by ID anyway, and
   * would lock every due row to sort by an expression.
   */
  private static String insertionOrder(Connection connection) throws SQLException {
    return Dialects.isMySql(connection)
        ? ", id"
        : ", CASE WHEN substr(id, 15, 1) = '7' THEN id END";
  }

  private static String json(StartOptions options, Envelopes envelopes) {
    return Payloads.text(
        Payloads.ofRequests()
            .encode("options of a start", KeptOptions.class, KeptOptions.of(options, envelopes)));
  }

  /** Locks starts that are due and that nobody else has locked. */
  static List<Row> due(Connection connection, StartOutbox.Filter filter, int limit)
      throws SQLException {
    try (PreparedStatement select =
        connection.prepareStatement(
            "SELECT id, workflow_id, workflow_type, input, options, created_ms FROM raftoral_starts WHERE due_ms <= ? AND "
                + filter.sql()
                + " ORDER BY due_ms"
                + insertionOrder(connection)
                + " LIMIT "
                + limit
                + " FOR UPDATE SKIP LOCKED")) {
      select.setLong(1, System.currentTimeMillis());
      filter.bind(select, 2);
      List<Row> rows = new ArrayList<>();
      try (ResultSet resultSet = select.executeQuery()) {
        while (resultSet.next()) {
          rows.add(row(resultSet));
        }
      }
      return rows;
    }
  }

  /** Returns the IDs of the waiting starts that have options, oldest first. */
  static List<String> waitingWithOptions(Connection connection, StartOutbox.Filter filter)
      throws SQLException {
    try (PreparedStatement select =
            connection.prepareStatement(
                "SELECT id FROM raftoral_starts WHERE failed_ms IS NULL AND options IS NOT NULL AND "
                    + filter.sql()
                    + " ORDER BY created_ms"
                    + insertionOrder(connection));
        ResultSet resultSet = query(select, filter)) {
      List<String> ids = new ArrayList<>();
      while (resultSet.next()) {
        ids.add(resultSet.getString(1));
      }
      return ids;
    }
  }

  /** Returns a start, or null if it has been sent. */
  static @Nullable Row find(Connection connection, String id) throws SQLException {
    try (PreparedStatement select =
        connection.prepareStatement(
            "SELECT id, workflow_id, workflow_type, input, options, created_ms FROM raftoral_starts WHERE id = ?")) {
      select.setString(1, id);
      try (ResultSet resultSet = select.executeQuery()) {
        return resultSet.next() ? row(resultSet) : null;
      }
    }
  }

  /** Reads the first six columns. */
  static Row row(ResultSet columns) throws SQLException {
    return new Row(
        columns.getString(1),
        columns.getString(2),
        columns.getString(3),
        columns.getString(4),
        columns.getString(5),
        columns.getLong(6));
  }

  private static StartOptions options(@Nullable String json, String id) {
    if (json == null) {
      return StartOptions.DEFAULT;
    }
    Object storedOptions =
        Payloads.ofRequests()
            .decode("options of a start", KeptOptions.class, json.getBytes(StandardCharsets.UTF_8));
    return ((KeptOptions) Objects.requireNonNull(storedOptions)).options(id);
  }

  /** Deletes the starts that the cluster has accepted. */
  static void delete(Connection connection, List<Row> started) throws SQLException {
    try (PreparedStatement delete =
        connection.prepareStatement("DELETE FROM raftoral_starts WHERE id = ?")) {
      for (Row each : started) {
        delete.setString(1, each.id());
        delete.addBatch();
      }
      delete.executeBatch();
    }
  }

  /** Records a transient failure and the next attempt's time. */
  static void postpone(Connection connection, Row row, String problem, long dueMs)
      throws SQLException {
    fail(connection, row, problem, dueMs, null);
  }

  /** Records a permanent failure. */
  static void fail(Connection connection, Row row, String problem) throws SQLException {
    fail(connection, row, problem, NEVER, System.currentTimeMillis());
  }

  private static void fail(
      Connection connection, Row row, String problem, long dueMs, @Nullable Long failedMs)
      throws SQLException {
    try (PreparedStatement update =
        connection.prepareStatement(
            "UPDATE raftoral_starts SET due_ms = ?, failed_ms = ?, problem = ? WHERE id = ?")) {
      update.setLong(1, dueMs);
      update.setObject(2, failedMs, java.sql.Types.BIGINT);
      update.setString(
          3,
          problem.substring(0, Math.min(MAX_PROBLEM_CHARS, problem.length())).replace('\0', ' '));
      update.setString(4, row.id());
      update.executeUpdate();
    }
  }

  static List<FailedStart> failed(Connection connection, StartOutbox.Filter filter)
      throws SQLException {
    try (PreparedStatement select =
            connection.prepareStatement(
                "SELECT workflow_id, workflow_type, problem, failed_ms FROM raftoral_starts WHERE failed_ms IS NOT NULL AND "
                    + filter.sql()
                    + " ORDER BY failed_ms DESC LIMIT "
                    + MAX_FAILED_ROWS);
        ResultSet resultSet = query(select, filter)) {
      List<FailedStart> failed = new ArrayList<>();
      while (resultSet.next()) {
        failed.add(
            new FailedStart(
                resultSet.getString(1),
                resultSet.getString(2),
                resultSet.getString(3),
                Instant.ofEpochMilli(resultSet.getLong(4))));
      }
      return failed;
    }
  }

  static int retry(Connection connection, StartOutbox.Filter filter, String workflowId)
      throws SQLException {
    try (PreparedStatement update =
        connection.prepareStatement(
            "UPDATE raftoral_starts SET due_ms = ?, created_ms = ?, failed_ms = NULL WHERE workflow_id = ? AND failed_ms IS NOT NULL AND "
                + filter.sql())) {
      long nowMs = System.currentTimeMillis();
      update.setLong(1, nowMs);
      update.setLong(2, nowMs);
      update.setString(3, workflowId);
      filter.bind(update, 4);
      return update.executeUpdate();
    }
  }

  /**
   * The clusters with starts outside of {@code ownRows} that have been due for at least {@code
   * overdue}: nobody dispatches for them.
   */
  static List<ClusterIdentity> neglectedClusters(
      Connection connection, StartOutbox.Filter ownRows, Duration overdue) throws SQLException {
    try (PreparedStatement select =
        connection.prepareStatement(
            "SELECT DISTINCT cluster_name, cluster_id FROM raftoral_starts WHERE due_ms < ? AND NOT ("
                + ownRows.sql()
                + ") ORDER BY cluster_name, cluster_id LIMIT "
                + MAX_NEGLECTED)) {
      select.setLong(1, System.currentTimeMillis() - overdue.toMillis());
      ownRows.bind(select, 2);
      List<ClusterIdentity> clusters = new ArrayList<>();
      try (ResultSet resultSet = select.executeQuery()) {
        while (resultSet.next()) {
          clusters.add(
              new ClusterIdentity(
                  resultSet.getString(1), Objects.requireNonNullElse(resultSet.getString(2), "")));
        }
      }
      return clusters;
    }
  }

  private static ResultSet query(PreparedStatement select, StartOutbox.Filter filter)
      throws SQLException {
    filter.bind(select, 1);
    return select.executeQuery();
  }

  static StartCounts count(Connection connection, StartOutbox.Filter filter) throws SQLException {
    try (PreparedStatement select =
            connection.prepareStatement(
                "SELECT count(*), count(failed_ms), min(CASE WHEN failed_ms IS NULL THEN created_ms END) FROM raftoral_starts WHERE "
                    + filter.sql());
        ResultSet resultSet = query(select, filter)) {
      resultSet.next();
      long failed = resultSet.getLong(2);
      long waiting = resultSet.getLong(1) - failed;
      long ageMs =
          waiting == 0 ? 0 : Math.max(0, System.currentTimeMillis() - resultSet.getLong(3));
      return new StartCounts(waiting, failed, Duration.ofMillis(ageMs));
    }
  }
}
