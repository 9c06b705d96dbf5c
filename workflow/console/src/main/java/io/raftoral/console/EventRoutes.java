package io.raftoral.console;

import io.raftoral.console.Batch.BatchView;
import io.raftoral.console.ClusterRoutes.ActivityView;
import io.raftoral.console.RunRoutes.DoingView;
import io.raftoral.console.RunRoutes.RunView;
import io.raftoral.console.web.Call;
import io.raftoral.console.web.Json;
import io.raftoral.console.web.Problem;
import io.raftoral.console.web.Problem.ProblemException;
import io.raftoral.console.web.Route;
import io.raftoral.transport.http.HttpAnswer;
import io.raftoral.workflow.PausedType;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralException;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunDescription;
import io.raftoral.workflow.RunStatistics;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Streams changes to browsers as server-sent events. Shared data is fetched once per second for all
 * subscribers. A slow subscriber gets the latest state when it is ready, and nothing is buffered
 * for it.
 */
final class EventRoutes {
  private static final int MAX_STREAMS = 64;
  private static final int MAX_RUNS = 16;
  private static final List<String> TOPICS =
      List.of("cluster", "statistics", "activity", "batches");
  private static final long TICK_MS = 500;

  /** The cluster counts as unavailable while a read takes longer than this. */
  private static final long PATIENCE_MS = 4_000;

  /** The keep-alive interval. */
  private static final long KEEP_ALIVE_NS = Duration.ofSeconds(5).toNanos();

  /** A run's polling interval is at least this multiple of the shorter of its last two reads. */
  private static final int INTERVAL_FACTOR = 20;

  /** How often a finished or unknown workflow is checked for a new run. */
  private static final long FINISHED_POLL_NS = Duration.ofSeconds(5).toNanos();

  private final RaftoralClient client;
  private final Batches batches;
  private final Memo<byte[]> cluster;
  private final Memo<byte[]> statistics;
  private final Memo<RunStatistics> seconds;
  private final Memo<List<PausedType>> probe;
  private final AtomicInteger streams = new AtomicInteger();

  EventRoutes(RaftoralClient client, ClusterRoutes views, Batches batches) {
    this.client = client;
    this.batches = batches;
    cluster = new Memo<>(Duration.ofMillis(900), () -> Json.bytes(views.cluster()));
    statistics = new Memo<>(Duration.ofMillis(900), () -> Json.bytes(views.statistics()));
    // Any cheap read that needs a majority would do.
    probe = new Memo<>(Duration.ofSeconds(2), client::pausedTypes);
    seconds =
        new Memo<>(Duration.ofMillis(400), () -> client.statistics(Stream.MAX_MISSED_SECONDS));
  }

  List<Route> routes() {
    return List.of(Route.get("/events", this::events, "topic", "run"));
  }

  private HttpAnswer events(Call call) {
    List<String> topics = call.texts("topic", TOPICS.size());
    for (String topic : topics) {
      if (!TOPICS.contains(topic)) {
        throw ProblemException.badRequest(
            "topic must be one of " + TOPICS + ", and is \"" + topic + "\"");
      }
    }
    List<String> runs = call.texts("run", MAX_RUNS);
    if (streams.get() >= MAX_STREAMS) {
      throw new ProblemException(
          429,
          "OVERLOADED",
          MAX_STREAMS + " event streams are open on this console, which is the limit; close some");
    }
    return new HttpAnswer(
        200,
        Map.of("Content-Type", "text/event-stream"),
        new HttpAnswer.Streamed(sink -> {
          streams.incrementAndGet();
          try {
            new Stream(sink, topics, runs).run();
          } finally {
            streams.decrementAndGet();
          }
        }));
  }

  private record RunChange(RunView run, List<DoingView> doing) {}

  /** One subscriber's event stream. */
  private final class Stream {
    /** The maximum backlog of activity. A subscriber can fetch older data separately. */
    static final int MAX_MISSED_SECONDS = 30;

    private final HttpAnswer.Sink sink;
    private final List<String> topics;
    private final List<WatchedRun> runs;

    /** What was sent last, by topic. */
    private final Map<String, byte[]> sent = new HashMap<>();

    private boolean isUnavailable;
    private @Nullable Instant lastSecond;
    private long sentNs = System.nanoTime();

    Stream(HttpAnswer.Sink sink, List<String> topics, List<String> runs) {
      this.sink = sink;
      this.topics = topics;
      this.runs = runs.stream().map(WatchedRun::new).toList();
    }

    /** Sends events until the subscriber disconnects. */
    void run() throws IOException {
      // A topic may have nothing to send, and the page counts as connected only once it has
      // received something.
      write(": connected\n\n");
      while (true) {
        checkAvailability();
        for (String topic : topics) {
          sendChangesOrError(
              topic,
              () ->
                  switch (topic) {
                    case "cluster" -> List.of(cluster.get());
                    case "statistics" -> List.of(statistics.get());
                    default -> List.of();
                  });
        }
        if (topics.contains("activity")) {
          activity();
        }
        if (topics.contains("batches")) {
          for (BatchView batch : batches.latest()) {
            sendIfNew("batch", "batch " + batch.batch(), Json.bytes(batch));
          }
        }
        for (WatchedRun watched : runs) {
          if (watched.isDue()) {
            sendChangesOrError("run " + watched.id, () -> List.of(watched.poll()));
          }
        }
        if (System.nanoTime() - sentNs > KEEP_ALIVE_NS) {
          write(": still here\n\n");
        }
        pause();
      }
    }

    /** Tells the subscriber whether the cluster responds, because the topics only stop changing. */
    private void checkAvailability() throws IOException {
      try {
        var _ = await(probe::get);
        if (isUnavailable) {
          isUnavailable = false;
          send("available", Json.bytes(Map.of()));
        }
      } catch (RaftoralException failed) {
        sendUnavailable(failed);
      }
    }

    private void sendUnavailable(RaftoralException cause) throws IOException {
      isUnavailable = true;
      send("unavailable", Json.bytes(Problem.of(cause)));
    }

    /**
     * Reads on another thread, so that the stream stays alive while the cluster is unresponsive.
     */
    private <T> T await(Supplier<T> read) throws IOException {
      FutureTask<T> task = new FutureTask<>(read::get);
      Thread.startVirtualThread(task);
      try {
        while (true) {
          try {
            return task.get(PATIENCE_MS, TimeUnit.MILLISECONDS);
          } catch (TimeoutException slow) {
            sendUnavailable(
                new RefusedException(
                    RefusedException.Code.UNAVAILABLE,
                    "the cluster does not respond; check that a majority of its nodes is running"));
          }
        }
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new InterruptedIOException("the client disconnected, or the console is closing");
      } catch (ExecutionException failed) {
        throw failed.getCause() instanceof RuntimeException cause
            ? cause
            : new IllegalStateException(failed.getCause());
      } finally {
        task.cancel(true);
      }
    }

    private static void pause() throws IOException {
      try {
        Thread.sleep(TICK_MS);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new InterruptedIOException("the client disconnected, or the console is closing");
      }
    }

    /** Sends the activity of each completed second once. */
    private void activity() throws IOException {
      List<byte[]> newEvents = new ArrayList<>();
      sendChangesOrError(
          "activity",
          () -> {
            RunStatistics now = seconds.get();
            for (int i = 0; i < now.seconds().size(); i++) {
              Instant second = now.from().plusSeconds(i);
              boolean last = i == now.seconds().size() - 1;
              if (lastSecond == null ? last : second.isAfter(lastSecond)) {
                RunStatistics one =
                    new RunStatistics(
                        List.of(),
                        now.index(),
                        now.since(),
                        second,
                        List.of(now.seconds().get(i)),
                        List.of());
                newEvents.add(Json.bytes(ActivityView.of(one, 1)));
                lastSecond = second;
              }
            }
            return List.of();
          });
      for (byte[] second : newEvents) {
        send("activity", second);
      }
    }

    /** Sends a topic's changes, or a single error event while it is unavailable. */
    private void sendChangesOrError(String topic, Supplier<List<byte[]>> view) throws IOException {
      try {
        for (byte[] json : await(view)) {
          sendIfNew(topic.startsWith("run ") ? "run" : topic, topic, json);
        }
        sent.remove("problem " + topic);
      } catch (RaftoralException e) {
        Problem problem = Problem.of(e);
        if (sent.put("problem " + topic, new byte[0]) == null) {
          send("problem", Json.bytes(problem));
        }
      }
    }

    private void sendIfNew(String event, String key, byte[] json) throws IOException {
      if (!Arrays.equals(sent.put(key, json), json)) {
        send(event, json);
      }
    }

    private void send(String event, byte[] json) throws IOException {
      write(
          "event: "
              + event
              + "\ndata: "
              + Json.oneLine(new String(json, StandardCharsets.UTF_8))
              + "\n\n");
    }

    private void write(String text) throws IOException {
      sink.write(text.getBytes(StandardCharsets.UTF_8));
      sentNs = System.nanoTime();
    }
  }

  /** A run that a subscriber watches. */
  private final class WatchedRun {
    final String id;
    private long dueNs = System.nanoTime();
    private long lastTookNs;

    WatchedRun(String id) {
      this.id = id;
    }

    boolean isDue() {
      return System.nanoTime() - dueNs >= 0;
    }

    byte[] poll() {
      long beganNs = System.nanoTime();
      dueNs = beganNs + FINISHED_POLL_NS;
      RunDescription run = client.describe(id);
      if (!run.summary().status().ended()) {
        long tookNs = System.nanoTime() - beganNs;
        dueNs = System.nanoTime() + INTERVAL_FACTOR * Math.min(tookNs, lastTookNs);
        lastTookNs = tookNs;
      }
      return Json.bytes(
          new RunChange(RunView.of(run), run.activities().stream().map(DoingView::of).toList()));
    }
  }
}
