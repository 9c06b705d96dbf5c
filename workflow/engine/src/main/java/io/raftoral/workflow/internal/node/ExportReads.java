package io.raftoral.workflow.internal.node;

import io.raftoral.proto.log.Workers;
import io.raftoral.workflow.HistoryExporter;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.export.JdbcExporter;
import io.raftoral.workflow.internal.base.Texts;
import io.raftoral.workflow.internal.client.Deadline;
import io.raftoral.workflow.internal.spi.NodeSettings;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.OffsetDateTime;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Serves reads of this cluster's runs in the table of a {@link JdbcExporter}. One thread serves
 * them all, so a slow database delays nothing else, and one run is in memory at a time.
 */
final class ExportReads {
  private static final int MAX_WAITING = 32;
  private static final int QUERY_TIMEOUT_SECONDS = 4;
  private static final int NETWORK_TIMEOUT_MS = 30_000;
  private static final int CHUNK_BYTES = 4 << 20;
  private static final long CACHE_MS = 30_000;

  /** A run may take the heap divided by this. */
  private static final int HEAP_DIVISOR = 12;

  private static final String FIND =
      """
      SELECT ended_at, run FROM raftoral_runs
      WHERE cluster_id = ? AND workflow_id = ? AND ? IN (0, run)
      ORDER BY ended_at DESC, run DESC LIMIT 1\
      """;
  private static final String READ =
      """
      SELECT substring(history FROM ? FOR ?) FROM raftoral_runs
      WHERE cluster_id = ? AND ended_at = ? AND run = ?\
      """;

  private static final String UNDEFINED_TABLE = "42P01";

  private record RowKey(OffsetDateTime endedAt, long run) {}

  private final NodeSettings settings;
  private final Supplier<String> clusterId;
  private final RequestThreads threads;
  private final Executor reader;

  /**
   * The latest run, which serves further pages while its row exists. A thread that takes it must
   * put it back or close it.
   */
  private final AtomicReference<Map.@Nullable Entry<RowKey, ExportedRun>> cache =
      new AtomicReference<>();

  private final AtomicLong uses = new AtomicLong();
  private volatile boolean closed;

  ExportReads(NodeSettings settings, Supplier<String> clusterId, RequestThreads threads) {
    this.settings = settings;
    this.clusterId = clusterId;
    this.threads = threads;
    reader =
        Workers.occasional(
            MAX_WAITING,
            Thread.ofPlatform().daemon().name(settings.name() + "-export-reads").factory());
  }

  /** Serves a request. Does not block. */
  void serve(Request.ReadExport request, RequestServer.PendingRequest call) {
    threads.completeAtDeadline(
        call.deadline(), call.answer(), () -> unavailable("the database did not respond in time"));
    reader.execute(
        () -> RequestThreads.complete(call.answer(), () -> read(request, call.deadline())));
  }

  private Answer read(Request.ReadExport request, Deadline deadline) {
    Answer answer = Answer.unknown(request.workflowId());
    for (HistoryExporter exporter : settings.exporters().values()) {
      if (exporter instanceof JdbcExporter jdbc) {
        try (Connection connection = connect(jdbc)) {
          int timeoutMs = connection.getNetworkTimeout();
          connection.setNetworkTimeout(Runnable::run, NETWORK_TIMEOUT_MS);
          try {
            RowKey key = find(connection, request);
            if (key != null) {
              return read(connection, key, request.read(), deadline);
            }
          } finally {
            if (!connection.isClosed()) {
              connection.setNetworkTimeout(Runnable::run, timeoutMs);
            }
          }
        } catch (SQLException | IOException failed) {
          // The exporter may create its table only with the first run.
          if (!(failed instanceof SQLException sql && UNDEFINED_TABLE.equals(sql.getSQLState()))) {
            answer = unavailable(Texts.withoutPasswords(String.valueOf(failed.getMessage())));
          }
        }
      }
    }
    return answer;
  }

  private static Connection connect(JdbcExporter jdbc) throws SQLException {
    try {
      return jdbc.dataSource().getConnection();
    } catch (RuntimeException misconfigured) {
      // A pool reports a URL that no driver accepts in this way, and quotes it.
      throw new SQLException(misconfigured);
    }
  }

  private Answer read(Connection connection, RowKey key, Request read, Deadline deadline)
      throws SQLException, IOException {
    Map.Entry<RowKey, ExportedRun> cached = cache.getAndSet(null);
    if (cached != null && !cached.getKey().equals(key)) {
      cached.getValue().close();
      cached = null;
    }
    ExportedRun run = cached == null ? load(connection, key) : cached.getValue();
    try {
      return run.ask(read, deadline);
    } finally {
      cache.set(Map.entry(key, run));
      long use = uses.incrementAndGet();
      threads.schedule(
          CACHE_MS,
          () -> {
            if (uses.get() == use) {
              Thread.startVirtualThread(this::evict);
            }
          });
      if (closed) {
        evict();
      }
    }
  }

  private @Nullable RowKey find(Connection connection, Request.ReadExport request)
      throws SQLException {
    try (PreparedStatement query =
            prepare(
                connection,
                FIND,
                clusterId.get(),
                request.workflowId().replace('\0', '\uFFFD'),
                request.run());
        ResultSet row = query.executeQuery()) {
      return row.next() ? new RowKey(row.getObject(1, OffsetDateTime.class), row.getLong(2)) : null;
    }
  }

  /**
   * Reads in chunks, because the driver buffers whole values, and a history may exceed the heap.
   */
  private ExportedRun load(Connection connection, RowKey key) throws SQLException, IOException {
    Path file = Files.createTempFile("raftoral-export", "");
    try {
      for (int from = 0; Files.size(file) == from; from += CHUNK_BYTES) {
        try (PreparedStatement query =
                prepare(
                    connection,
                    READ,
                    from + 1,
                    CHUNK_BYTES,
                    clusterId.get(),
                    key.endedAt,
                    key.run);
            ResultSet row = query.executeQuery()) {
          if (!row.next()) {
            throw new SQLException("the run was deleted while it was read");
          }
          Files.write(file, row.getBytes(1), StandardOpenOption.APPEND);
        }
      }
      if (Files.size(file) == 0) {
        throw new RefusedException(
            RefusedException.Code.BAD_REQUEST,
            "the history exceeds 1 GB: save it from the table raftoral_run_parts, and use --file");
      }
      return new ExportedRun(file, Runtime.getRuntime().maxMemory() / HEAP_DIVISOR);
    } finally {
      Files.delete(file);
    }
  }

  private static PreparedStatement prepare(Connection connection, String sql, Object... parameters)
      throws SQLException {
    PreparedStatement query = connection.prepareStatement(sql);
    query.setQueryTimeout(QUERY_TIMEOUT_SECONDS);
    for (int i = 0; i < parameters.length; i++) {
      query.setObject(i + 1, parameters[i]);
    }
    return query;
  }

  private static Answer unavailable(String why) {
    return new Answer.Refused(Answer.Refusal.UNAVAILABLE, "the export cannot be read: " + why);
  }

  private void evict() {
    Optional.ofNullable(cache.getAndSet(null)).ifPresent(cached -> cached.getValue().close());
  }

  void close() {
    closed = true;
    evict();
  }
}
