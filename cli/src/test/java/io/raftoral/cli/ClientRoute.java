package io.raftoral.cli;

import static org.awaitility.Awaitility.await;

import io.raftoral.console.ConsoleStarter;
import io.raftoral.transactions.StartDispatcher;
import io.raftoral.transactions.Transactions;
import io.raftoral.workflow.ConsoleOptions;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RequestOutcomeUnknownException;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.StartSignal;
import io.raftoral.workflow.internal.spi.ConsoleProvider;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.sql.ResultSet;
import java.sql.Statement;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import org.h2.jdbcx.JdbcDataSource;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** A way to send requests to a cluster. A call returns when the cluster has applied it. */
interface ClientRoute extends AutoCloseable {
  /** Starts a workflow whose input is a number. */
  void start(String type, String id, int input, StartOptions options);

  @Override
  void close();

  /** A route that has more than starts. */
  interface Interactive extends ClientRoute {
    void signal(String id, String name, String requestId, int value);

    int update(String id, String name, String requestId, int value);

    int startAndUpdate(String type, String id, StartOptions options, String name, int value);

    void terminate(String id, String requestId);
  }

  /** The embedded or the remote client. */
  record Java(RaftoralClient client) implements Interactive {
    @Override
    public void start(String type, String id, int input, StartOptions options) {
      client.with(options).start(type, id, String.valueOf(input));
    }

    @Override
    public void signal(String id, String name, String requestId, int value) {
      client.signal(id, name, requestId, String.valueOf(value));
    }

    @Override
    public int update(String id, String name, String requestId, int value) {
      return Integer.parseInt(client.update(id, name, requestId, String.valueOf(value)));
    }

    @Override
    public int startAndUpdate(
        String type, String id, StartOptions options, String name, int value) {
      return Integer.parseInt(
          client.with(options).startAndUpdate(type, id, "0", name, String.valueOf(value)));
    }

    @Override
    public void terminate(String id, String requestId) {
      client.terminate(id, "test", requestId);
    }

    @Override
    public void close() {
      client.close();
    }
  }

  /** The HTTP API. Its errors are thrown as the exceptions with the same meaning. */
  final class Http implements Interactive {
    private final HttpClient http =
        HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final ConsoleProvider.Console console;

    Http(RaftoralClient client) {
      console =
          new ConsoleStarter()
              .open(
                  ConsoleOptions.on("127.0.0.1:0"),
                  client,
                  new ConsoleProvider.Home("routes", null));
    }

    @Override
    public void start(String type, String id, int input, StartOptions options) {
      post("/runs", options.requestId(), startBody(type, id, input, options));
    }

    private static Map<String, Object> startBody(
        String type, String id, int input, StartOptions options) {
      Map<String, Object> body = new HashMap<>(Map.of("type", type, "id", id, "input", input));
      body.put("again", options.idReuse());
      body.put("headers", options.headers());
      body.put("delayMs", options.delay().toMillis());
      Duration timeout = options.timeout();
      if (timeout != null) {
        body.put("timeoutMs", timeout.toMillis());
      }
      StartSignal signal = options.signal();
      if (signal != null) {
        body.put(
            "signal",
            Map.of(
                "name",
                signal.name(),
                "value",
                JsonMapper.shared().readTree(String.valueOf(signal.value()))));
      }
      QueueEntry entry = options.queue();
      if (entry != null) {
        body.put(
            "queue",
            Map.of(
                "name",
                entry.queue(),
                "key",
                entry.key(),
                "priority",
                entry.priority(),
                "deduplicationKey",
                entry.deduplicationKey()));
      }
      return body;
    }

    @Override
    public void signal(String id, String name, String requestId, int value) {
      post("/runs/" + id + "/signals/" + name, requestId, value);
    }

    @Override
    public int update(String id, String name, String requestId, int value) {
      return answer(post("/runs/" + id + "/updates/" + name, requestId, value));
    }

    @Override
    public int startAndUpdate(
        String type, String id, StartOptions options, String name, int value) {
      Map<String, Object> body = startBody(type, id, 0, options);
      body.put("update", Map.of("name", name, "value", value));
      return answer(post("/runs", options.requestId(), body));
    }

    private static int answer(JsonNode response) {
      return response.get("answer").intValue();
    }

    @Override
    public void terminate(String id, String requestId) {
      post("/runs/" + id + "/terminate", requestId, Map.of());
    }

    JsonNode post(String path, @Nullable String key, Object body) {
      HttpRequest.Builder request =
          HttpRequest.newBuilder(URI.create(console.url() + "/api/v1" + path))
              .header("Content-Type", "application/json")
              .POST(
                  HttpRequest.BodyPublishers.ofString(
                      JsonMapper.shared().writeValueAsString(body)));
      if (key != null) {
        request.header("Idempotency-Key", key);
      }
      HttpResponse<String> response;
      try {
        response = http.send(request.build(), HttpResponse.BodyHandlers.ofString());
      } catch (IOException | InterruptedException failed) {
        throw new AssertionError(failed);
      }
      JsonNode json = JsonMapper.shared().readTree(response.body());
      return switch (response.statusCode()) {
        case 200 -> json;
        case 504 -> throw new RequestOutcomeUnknownException(json.get("detail").asString());
        default ->
            throw new RefusedException(
                RefusedException.Code.valueOf(json.get("code").asString()),
                json.get("detail").asString());
      };
    }

    @Override
    public void close() {
      http.close();
      console.close();
    }
  }

  /** The transactional outbox. It keeps only the message of a refusal. */
  final class Outbox implements ClientRoute {
    final Transactions transactions;
    private final StartDispatcher dispatcher;

    Outbox(RaftoralClient client) {
      JdbcDataSource database = new JdbcDataSource();
      database.setURL("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");
      transactions = Transactions.of(database);
      transactions.createTables();
      dispatcher = transactions.dispatch(client);
    }

    @Override
    public void start(String type, String id, int input, StartOptions options) {
      commit(() -> transactions.with(options).start(type, id, String.valueOf(input)));
    }

    void commit(Runnable starts) {
      int failedBefore = transactions.failedStarts().size();
      transactions.inTransaction(_ -> {
        starts.run();
        return true;
      });
      await()
          .pollInterval(Duration.ofMillis(5))
          .atMost(Duration.ofMinutes(1))
          .until(this::isDrained);
      if (transactions.failedStarts().size() > failedBefore) {
        throw new RefusedException(
            RefusedException.Code.BAD_REQUEST, transactions.failedStarts().getFirst().problem());
      }
    }

    private boolean isDrained() {
      return transactions.inTransaction(connection -> {
        try (Statement query = connection.createStatement();
            ResultSet waiting =
                query.executeQuery("SELECT 1 FROM raftoral_starts WHERE failed_ms IS NULL")) {
          return !waiting.next();
        }
      });
    }

    @Override
    public void close() {
      dispatcher.close();
    }
  }
}
