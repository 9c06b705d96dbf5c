package io.raftoral.transactions;

import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.IdReuse;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.RaftoralClient;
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
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The outbox tables of workflow starts and signals. Times are in milliseconds, on the nodes'
 * clocks. The database itself records the order of insertion, because those clocks differ.
 */
final class StartTable {
  private static final int MAX_FAILED_ROWS = 1_000;
  private static final int MAX_PROBLEM_CHARS = 4_000;
  private static final int MAX_NEGLECTED = 10;

  /** The due time of permanently failed starts. */
  private static final long NEVER = Long.MAX_VALUE;

  private static final int MAX_REQUEST_ID_BYTES = 256;
  private static final String LOCK = " FOR UPDATE SKIP LOCKED";

  /** The time and counter of the last row ID that this process has generated. */
  private static final AtomicLong LAST_ID = new AtomicLong();

  /** Signals have their own table, because a dispatcher of 0.10.0 would take them for starts. */
  private enum Table {
    STARTS("raftoral_starts", "workflow_type", "input", "queue_key"),
    SIGNALS("raftoral_signals", "''", "''", "NULL");

    final String sql;
    final String type;

    /** Selects a {@link Row}. */
    final String select;

    Table(String sql, String type, String input, String queueKey) {
      this.sql = sql;
      this.type = type;
      select =
          "SELECT id, workflow_id, %s, %s, options, created_ms, %s FROM %s"
              .formatted(type, input, queueKey, sql);
    }

    static Table of(String type) {
      return type.isEmpty() ? SIGNALS : STARTS;
    }
  }

  /**
   * A row that has neither been sent nor failed permanently, without its values.
   *
   * @param problem why its last attempt has failed; null before the first one
   */
  record Pending(String id, String workflowId, String type, @Nullable String problem) {}

  /**
   * A start or a signal.
   *
   * @param type empty for a signal, which {@code options} then has
   * @param storedOptions its serialized options, null for the default
   * @param queueKey a digest of its queue and concurrency key; null if it has none
   */
  record Row(
      String id,
      String workflowId,
      String type,
      String input,
      @Nullable String storedOptions,
      long createdMs,
      @Nullable String queueKey) {
    /** Parses the options lazily, so that a row from a newer release cannot block the others. */
    StartOptions options() {
      return StartTable.options(storedOptions, id);
    }

    boolean isSignal() {
      return type.isEmpty();
    }

    /** Sends the row, and returns the run that a start has created or found. */
    long send(RaftoralClient client) {
      if (!isSignal()) {
        return client.start(type, workflowId, input, options()).startedRun();
      }
      StartSignal signal = Objects.requireNonNull(options().signal());
      client.signal(workflowId, signal.name(), requestIds().getLast(), json(signal));
      return 0;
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

  /** Inserts a start or a signal. Encrypted values stay sealed until they reach the cluster. */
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
    boolean isSignal = type.isEmpty();
    long nowMs = outbox.nowMs();
    try (PreparedStatement insert =
        connection.prepareStatement(
            "INSERT INTO "
                + Table.of(type).sql
                + " (id, workflow_id, options, created_ms, due_ms, cluster_name, cluster_id"
                + (isSignal ? ") VALUES (" : ", workflow_type, input, queue_key) VALUES (?, ?, ?, ")
                + "?, ?, ?, ?, ?, ?, ?)")) {
      String id = nextId(System.currentTimeMillis());
      insert.setString(1, id);
      insert.setString(2, workflowId);
      insert.setString(
          3,
          options.equals(StartOptions.DEFAULT)
              ? null
              : json(withRequestIdHeader(options, id), envelopes));
      insert.setLong(4, nowMs);
      insert.setLong(5, nowMs);
      insert.setString(6, cluster.name().isEmpty() ? null : cluster.name());
      insert.setString(7, cluster.id().isEmpty() ? null : cluster.id());
      if (!isSignal) {
        insert.setString(8, type);
        insert.setString(9, envelopes.seal(input));
        insert.setString(10, queueKey(options.queue()));
      }
      insert.executeUpdate();
    }
  }

  private static @Nullable String queueKey(@Nullable QueueEntry entry) {
    if (entry == null || entry.key().isEmpty()) {
      return null;
    }
    String both = entry.queue().length() + ":" + entry.queue() + entry.key();
    return UUID.nameUUIDFromBytes(both.getBytes(StandardCharsets.UTF_8)).toString();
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

  private static String json(StartOptions options, Envelopes envelopes) {
    return Payloads.text(
        Payloads.ofRequests()
            .encode("options of a start", KeptOptions.class, KeptOptions.of(options, envelopes)));
  }

  /**
   * Locks the rows to send next, in the order of their insertion. A row is taken only together with
   * all earlier pending rows of its workflow, so no other dispatcher can overtake it. A start also
   * waits until the earlier ones with its concurrency key have been sent.
   */
  static List<Row> due(Connection connection, StartOutbox.Filter filter, int limit, long nowMs)
      throws SQLException {
    Map<String, Row> firstRows = new HashMap<>();
    StartOutbox.Filter first = firstOfWorkflow(filter);
    String order = " ORDER BY due_ms LIMIT " + limit;
    for (Table table : Table.values()) {
      StartOutbox.Filter due = first.and("due_ms <= ?", List.of(nowMs));
      lock(connection, table, inTurn(table, due, filter), order)
          .forEach(row -> firstRows.put(row.id(), row));
    }
    // A postponed signal may be waiting for a start that is due.
    StartOutbox.Filter awaitsStart =
        first.and(
            "due_ms > ? AND due_ms < ? AND ? >= (SELECT max(s.due_ms) FROM raftoral_starts s"
                + " WHERE s.workflow_id = r.workflow_id AND s.failed_ms IS NULL AND "
                + filter.sql()
                + ")",
            concat(List.of(nowMs, NEVER, nowMs), filter.parameters()));
    String noHeldStart =
        "NOT EXISTS (SELECT 1 FROM raftoral_starts s WHERE s.workflow_id = r.workflow_id"
            + " AND s.failed_ms IS NULL AND NOT "
            + firstOfKey("s", filter)
            + ")";
    lock(connection, Table.SIGNALS, awaitsStart.and(noHeldStart, filter.parameters()), order)
        .forEach(row -> firstRows.put(row.id(), row));
    List<String> workflowIds = firstRows.values().stream().map(Row::workflowId).toList();
    List<Row> rows = new ArrayList<>();
    Set<String> interrupted = new HashSet<>();
    for (Pending next : pending(connection, filter, workflowIds, 2 * limit)) {
      if (!interrupted.contains(next.workflowId())) {
        Row row = firstRows.get(next.id());
        row = row == null ? lock(connection, next, filter) : row;
        if (row == null) {
          interrupted.add(next.workflowId());
        } else {
          rows.add(row);
        }
      }
    }
    return rows;
  }

  /** Returns the ID of the first pending start with a key, or an empty string. */
  static String nextOfKey(Connection connection, StartOutbox.Filter filter, String queueKey)
      throws SQLException {
    StartOutbox.Filter ofKey = filter.and("queue_key = ? AND failed_ms IS NULL", List.of(queueKey));
    String sql =
        "SELECT id FROM raftoral_starts WHERE %s ORDER BY queue_key, inserted, id LIMIT 1"
            .formatted(ofKey.sql());
    List<String> ids = select(connection, sql, ofKey.parameters(), row -> row.getString(1));
    return ids.isEmpty() ? "" : ids.getFirst();
  }

  /** Locks the next start with a key if it is due. Unlike {@link #due}, it scans no backlog. */
  static List<Row> dueOfKey(
      Connection connection, StartOutbox.Filter filter, String queueKey, long nowMs)
      throws SQLException {
    List<?> values = List.of(nextOfKey(connection, filter, queueKey), nowMs);
    return lock(
        connection,
        Table.STARTS,
        firstOfWorkflow(filter).and("id = ? AND due_ms <= ?", values),
        "");
  }

  /** Locks the first pending start of each signal's workflow, however many rows precede it. */
  static List<Row> startsOfSignals(Connection connection, StartOutbox.Filter filter, List<Row> rows)
      throws SQLException {
    List<String> ids = rows.stream().filter(Row::isSignal).map(Row::workflowId).distinct().toList();
    if (ids.isEmpty()) {
      return List.of();
    }
    StartOutbox.Filter starts =
        filter
            .and(
                "failed_ms IS NULL AND workflow_id IN (?" + ", ?".repeat(ids.size() - 1) + ")", ids)
            .and(noEarlierRow(Table.STARTS, "r", "workflow_id", filter), filter.parameters());
    return lock(connection, Table.STARTS, starts, "");
  }

  private static StartOutbox.Filter firstOfWorkflow(StartOutbox.Filter filter) {
    return filter
        .and(noEarlierRow(Table.STARTS, "r", "workflow_id", filter), filter.parameters())
        .and(noEarlierRow(Table.SIGNALS, "r", "workflow_id", filter), filter.parameters());
  }

  /** Leaves out the starts that wait for an earlier one with their concurrency key. */
  private static StartOutbox.Filter inTurn(
      Table table, StartOutbox.Filter rows, StartOutbox.Filter filter) {
    return table == Table.STARTS ? rows.and(firstOfKey("r", filter), filter.parameters()) : rows;
  }

  private static String firstOfKey(String alias, StartOutbox.Filter filter) {
    return "(%s.queue_key IS NULL OR %s)"
        .formatted(alias, noEarlierRow(Table.STARTS, alias, "queue_key", filter));
  }

  private static String noEarlierRow(
      Table table, String alias, String column, StartOutbox.Filter filter) {
    return """
    NOT EXISTS (SELECT 1 FROM %1$s e WHERE e.%3$s = %2$s.%3$s AND e.inserted <= %2$s.inserted
    AND (e.inserted < %2$s.inserted OR e.id < %2$s.id) AND e.failed_ms IS NULL AND %4$s)
    """
        .formatted(table.sql, alias, column, filter.sql());
  }

  private static @Nullable Row lock(Connection connection, Pending row, StartOutbox.Filter filter)
      throws SQLException {
    Table table = Table.of(row.type());
    StartOutbox.Filter byId =
        new StartOutbox.Filter("id = ? AND failed_ms IS NULL", List.of(row.id()));
    List<Row> found = lock(connection, table, inTurn(table, byId, filter), "");
    return found.isEmpty() ? null : found.getFirst();
  }

  private static List<Row> lock(
      Connection connection, Table table, StartOutbox.Filter filter, String order)
      throws SQLException {
    String sql = table.select + " r WHERE " + filter.sql() + order + LOCK;
    return select(connection, sql, filter.parameters(), row -> row(row, row.getString(7)));
  }

  /** Returns the first pending rows of some workflows, in the order of their insertion. */
  static List<Pending> pending(
      Connection connection, StartOutbox.Filter filter, List<String> workflowIds, int limit)
      throws SQLException {
    if (workflowIds.isEmpty()) {
      return List.of();
    }
    String marks = "?" + ", ?".repeat(workflowIds.size() - 1);
    return pending(connection, filter.and("workflow_id IN (" + marks + ")", workflowIds), limit);
  }

  static List<Pending> pending(Connection connection, StartOutbox.Filter filter, int limit)
      throws SQLException {
    return selectFromBoth(
        connection,
        "problem, inserted",
        filter.and("failed_ms IS NULL", List.of()),
        "inserted, id LIMIT " + limit,
        row -> new Pending(row.getString(1), row.getString(2), row.getString(3), row.getString(4)));
  }

  /** Returns null if the row has been sent, or has failed. */
  static @Nullable Row find(Connection connection, Pending row) throws SQLException {
    String sql = Table.of(row.type()).select + " WHERE id = ? AND failed_ms IS NULL";
    List<Row> found =
        select(connection, sql, List.of(row.id()), each -> row(each, each.getString(7)));
    return found.isEmpty() ? null : found.getFirst();
  }

  /** Reads the first six columns. */
  static Row row(ResultSet columns, @Nullable String queueKey) throws SQLException {
    return new Row(
        columns.getString(1),
        columns.getString(2),
        columns.getString(3),
        columns.getString(4),
        columns.getString(5),
        columns.getLong(6),
        queueKey);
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

  /** Deletes the rows that the cluster has accepted. */
  static void delete(Connection connection, List<Row> sent) throws SQLException {
    for (Table table : Table.values()) {
      List<String> ids =
          sent.stream().filter(row -> Table.of(row.type()) == table).map(Row::id).toList();
      if (!ids.isEmpty()) {
        try (PreparedStatement delete =
            connection.prepareStatement("DELETE FROM " + table.sql + " WHERE id = ?")) {
          for (String id : ids) {
            delete.setString(1, id);
            delete.addBatch();
          }
          delete.executeBatch();
        }
      }
    }
  }

  static int delete(Connection connection, StartOutbox.Filter filter) throws SQLException {
    return updateBoth(connection, "DELETE FROM ", "", List.of(), filter);
  }

  /** Records a transient failure and the next attempt's time. */
  static void postpone(Connection connection, Row row, String problem, long dueMs)
      throws SQLException {
    fail(connection, row, problem, dueMs, null);
  }

  /** Records a permanent failure. */
  static void fail(Connection connection, Row row, String problem, long nowMs) throws SQLException {
    fail(connection, row, problem, NEVER, nowMs);
  }

  private static void fail(
      Connection connection, Row row, String problem, long dueMs, @Nullable Long failedMs)
      throws SQLException {
    try (PreparedStatement update =
        connection.prepareStatement(
            "UPDATE "
                + Table.of(row.type()).sql
                + " SET due_ms = ?, failed_ms = ?, problem = ? WHERE id = ?")) {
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
    return selectFromBoth(
        connection,
        "problem, failed_ms",
        filter.failed(),
        "failed_ms DESC LIMIT " + MAX_FAILED_ROWS,
        row ->
            new FailedStart(
                row.getString(2),
                row.getString(3),
                row.getString(4),
                Instant.ofEpochMilli(row.getLong(5))));
  }

  /** Makes rows due, as if they had just been inserted. They keep their order. */
  static int retry(Connection connection, StartOutbox.Filter filter, long nowMs)
      throws SQLException {
    return updateBoth(
        connection,
        "UPDATE ",
        " SET due_ms = ?, created_ms = ?, failed_ms = NULL, problem = NULL",
        List.of(nowMs, nowMs),
        filter);
  }

  /** The clusters with rows outside of {@code ownRows} that were due before a time. */
  static List<ClusterIdentity> neglectedClusters(
      Connection connection, StartOutbox.Filter ownRows, long beforeMs) throws SQLException {
    Set<ClusterIdentity> clusters = new LinkedHashSet<>();
    for (Table table : Table.values()) {
      clusters.addAll(
          select(
              connection,
              "SELECT DISTINCT cluster_name, cluster_id FROM "
                  + table.sql
                  + " WHERE due_ms < ? AND NOT ("
                  + ownRows.sql()
                  + ") ORDER BY cluster_name, cluster_id LIMIT "
                  + MAX_NEGLECTED,
              concat(List.of(beforeMs), ownRows.parameters()),
              row ->
                  new ClusterIdentity(
                      row.getString(1), Objects.requireNonNullElse(row.getString(2), ""))));
    }
    return List.copyOf(clusters);
  }

  static StartCounts count(Connection connection, StartOutbox.Filter filter, long nowMs)
      throws SQLException {
    return select(
            connection,
            "SELECT count(*), count(failed_ms), min(CASE WHEN failed_ms IS NULL THEN created_ms END) FROM ("
                + union("failed_ms, created_ms", filter)
                + ") r",
            concat(filter.parameters(), filter.parameters()),
            row -> {
              long waiting = row.getLong(1) - row.getLong(2);
              long ageMs = waiting == 0 ? 0 : Math.max(0, nowMs - row.getLong(3));
              return new StartCounts(waiting, row.getLong(2), Duration.ofMillis(ageMs));
            })
        .getFirst();
  }

  private interface RowReader<T> {
    T read(ResultSet row) throws SQLException;
  }

  /** Selects the ID, workflow ID and type of the rows of both tables, and then more columns. */
  private static String union(String columns, StartOutbox.Filter filter) {
    return Arrays.stream(Table.values())
        .map(table ->
            "SELECT id, workflow_id, "
                + table.type
                + ", "
                + columns
                + " FROM "
                + table.sql
                + " WHERE "
                + filter.sql())
        .collect(Collectors.joining(" UNION ALL "));
  }

  private static <T> List<T> selectFromBoth(
      Connection connection,
      String columns,
      StartOutbox.Filter filter,
      String order,
      RowReader<T> reader)
      throws SQLException {
    String sql = union(columns, filter) + " ORDER BY " + order;
    return select(connection, sql, concat(filter.parameters(), filter.parameters()), reader);
  }

  private static <T> List<T> select(
      Connection connection, String sql, List<?> parameters, RowReader<T> reader)
      throws SQLException {
    try (PreparedStatement select = connection.prepareStatement(sql)) {
      bind(select, parameters);
      List<T> rows = new ArrayList<>();
      try (ResultSet resultSet = select.executeQuery()) {
        while (resultSet.next()) {
          rows.add(reader.read(resultSet));
        }
      }
      return rows;
    }
  }

  private static int updateBoth(
      Connection connection, String verb, String set, List<?> values, StartOutbox.Filter filter)
      throws SQLException {
    int count = 0;
    for (Table table : Table.values()) {
      try (PreparedStatement update =
          connection.prepareStatement(verb + table.sql + set + " WHERE " + filter.sql())) {
        bind(update, concat(values, filter.parameters()));
        count += update.executeUpdate();
      }
    }
    return count;
  }

  private static void bind(PreparedStatement statement, List<?> parameters) throws SQLException {
    for (int i = 0; i < parameters.size(); i++) {
      statement.setObject(i + 1, parameters.get(i));
    }
  }

  private static List<?> concat(List<?> first, List<?> second) {
    return Stream.<Object>concat(first.stream(), second.stream()).toList();
  }
}
