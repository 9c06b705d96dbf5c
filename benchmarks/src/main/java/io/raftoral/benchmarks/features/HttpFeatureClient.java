package io.raftoral.benchmarks.features;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Predicate;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Uses the HTTP API, with the JDK's client. */
final class HttpFeatureClient implements FeatureClient {
  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final ExecutorService workers = Executors.newVirtualThreadPerTaskExecutor();
  private final String api;

  HttpFeatureClient(String console) {
    api = console + "/api/v1";
  }

  private JsonNode send(String method, String path, String body) {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create(api + path))
            .header("Content-Type", "application/json")
            .method(method, HttpRequest.BodyPublishers.ofString(body))
            .build();
    try {
      HttpResponse<String> response = http.send(request, HttpResponse.BodyHandlers.ofString());
      if (response.statusCode() / 100 != 2) {
        throw new IllegalStateException(method + " " + path + ": " + response.body());
      }
      return JsonMapper.shared().readTree(response.body());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(e);
    }
  }

  private JsonNode get(String path) {
    return send("GET", path, "");
  }

  private JsonNode post(String path, Object body) {
    return send("POST", path, body.toString());
  }

  private static String encode(String text) {
    return URLEncoder.encode(text, StandardCharsets.UTF_8);
  }

  /** Counts the matching elements of an array, over all pages. */
  private long count(String path, String array, Predicate<JsonNode> filter) {
    long count = 0;
    String token = "";
    do {
      JsonNode page = get(path + (token.isEmpty() ? "" : "&pageToken=" + encode(token)));
      count += page.get(array).valueStream().filter(filter).count();
      token = page.get("nextPageToken").isNull() ? "" : page.get("nextPageToken").asString();
    } while (!token.isEmpty());
    return count;
  }

  private void start(String id, String input, String more) {
    post(
        "/runs",
        "{\"type\": \"%s\", \"id\": \"%s\", \"input\": %s%s}"
            .formatted(FeatureWorkflow.TYPE, id, input, more));
  }

  @Override
  public void start(String id, String input) {
    start(id, input, "");
  }

  @Override
  public void enqueue(String id, String input) {
    start(id, input, ", \"queue\": {\"name\": \"" + FeatureNode.RUN_QUEUE + "\"}");
  }

  @Override
  public long result(String id) {
    return get("/runs/" + id + "/result").get("result").asLong();
  }

  @Override
  public void signal(String id, long value) {
    post("/runs/" + id + "/signals/add", value);
  }

  @Override
  public long update(String id, long value) {
    return post("/runs/" + id + "/updates/addAndGet", value).get("answer").asLong();
  }

  @Override
  public long query(String id, long value) {
    return post("/runs/" + id + "/queries/totalPlus", value).get("answer").asLong();
  }

  @Override
  public void cancel(String id) {
    post("/runs/" + id + "/cancel", "{\"reason\": \"benchmark\"}");
  }

  @Override
  public void complete(String token, long value) {
    post("/completions/" + token, "{\"value\": " + value + "}");
  }

  @Override
  public long watch(String id) {
    long sum = 0;
    String cursor = "";
    JsonNode page;
    do {
      page = get("/runs/" + id + "/variables/total/changes?after=" + encode(cursor));
      sum += page.get("changes").valueStream().mapToLong(each -> each.get("value").asLong()).sum();
      cursor = page.get("cursor").asString();
    } while (!page.hasNonNull("end"));
    return sum;
  }

  @Override
  public long countSteps(String id) {
    String path = "/runs/" + id + "/journal?limit=1000";
    return count(path, "entries", entry -> entry.get("kind").asString().equals("effect"));
  }

  @Override
  public boolean isCompleted(String id) {
    return get("/runs/" + id).findValue("status").asString().equals("COMPLETED");
  }

  @Override
  public long countRuns(String idPrefix, long minLabel) {
    String where = minLabel == 0 ? "" : "&where=" + encode("label>=" + minLabel);
    return count("/runs?limit=" + PAGE + "&idPrefix=" + idPrefix + where, "runs", _ -> true);
  }

  @Override
  public void backfill(String schedule, String input, Instant from, Instant before) {
    String path = "/schedules/" + schedule;
    send(
        "PUT",
        path,
        "{\"type\": \"%s\", \"input\": %s, \"everyMs\": 86400000}"
            .formatted(FeatureWorkflow.TYPE, input));
    post(path + "/backfill", "{\"from\": \"%s\", \"before\": \"%s\"}".formatted(from, before));
  }

  @Override
  public void serve(String task) {
    String take = "{\"worker\": \"http\", \"tasks\": [\"" + task + "\"], \"max\": 8}";
    workers.execute(() -> {
      try {
        while (true) {
          for (JsonNode execution : post("/tasks/take", take).get("executions")) {
            String path = "/tasks/" + execution.get("id").asString() + "/result";
            post(path, "{\"value\": " + execution.get("input") + "}");
          }
        }
      } catch (RuntimeException e) {
        if (!workers.isShutdown()) {
          throw e;
        }
      }
    });
  }

  @Override
  public void close() {
    workers.shutdownNow();
    http.shutdownNow();
  }
}
