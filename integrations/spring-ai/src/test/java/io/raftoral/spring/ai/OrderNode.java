package io.raftoral.spring.ai;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import com.sun.management.GarbageCollectionNotificationInfo;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.raftoral.workflow.Effect;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.metrics.RaftoralMetrics;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicLong;
import javax.management.Notification;
import javax.management.NotificationEmitter;
import javax.management.openmbean.CompositeData;
import org.slf4j.LoggerFactory;
import org.springframework.http.client.JdkClientHttpRequestFactory;
import org.springframework.web.client.RestClient;

/**
 * The node process of {@link CallStackMemoryIT}. It prints a {@link Sample} for each line of its
 * input, after a full collection if that line is {@value #COLLECT}.
 */
final class OrderNode {
  static final String COLLECT = "collect";

  /** Calls the URL in its input, with the default retries. */
  static final WorkflowType<String, String> ORDER =
      WorkflowType.of(
          "order", 1, String.class, String.class, (context, url) -> charge(context, url).call());

  /** Stays in its first backoff, and is too close to its next attempt to sleep. */
  static final WorkflowType<String, String> PATIENT_ORDER =
      WorkflowType.of(
          "patient-order",
          1,
          String.class,
          String.class,
          (context, url) ->
              charge(context, url)
                  .withRetry(
                      RetryPolicy.exponential(100, Duration.ofSeconds(50))
                          .withMaxBackoff(Duration.ofSeconds(50)))
                  .call());

  static final WorkflowType<String, String> UNRELATED =
      WorkflowType.of(
          "unrelated",
          1,
          String.class,
          String.class,
          (context, input) ->
              context
                  .sideEffect("echo", String.class, _ -> input)
                  .withTimeout(Duration.ofSeconds(10))
                  .call());

  private static final RestClient REST =
      RestClient.builder().requestFactory(new JdkClientHttpRequestFactory()).build();
  private static final AtomicLong FULL_COLLECTIONS = new AtomicLong();
  private static final AtomicLong LONGEST_COLLECTION_MS = new AtomicLong();

  /**
   * A node's state.
   *
   * @param fullCollections how often the heap was too full for G1's concurrent collection
   */
  record Sample(
      long term, long heapBytes, long chargedBytes, long fullCollections, long longestGcPauseMs) {
    static Sample parse(String line) {
      long[] values = Arrays.stream(line.split(" ")).mapToLong(Long::parseLong).toArray();
      return new Sample(values[0], values[1], values[2], values[3], values[4]);
    }
  }

  private OrderNode() {}

  private static Effect<String> charge(WorkflowContext context, String url) {
    return context
        .sideEffect(
            "charge",
            String.class,
            _ -> String.valueOf(REST.post().uri(url).retrieve().body(String.class)))
        .withTimeout(Duration.ofMinutes(1));
  }

  /** Arguments: name, address, peers, directory, election timeout in milliseconds. */
  public static void main(String[] args) throws IOException {
    PrintStream samples = System.out;
    System.setOut(System.err);
    ((Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME)).setLevel(Level.INFO);
    ((Logger) LoggerFactory.getLogger("io.raftoral.workflow.failures")).setLevel(Level.OFF);
    for (GarbageCollectorMXBean collector : ManagementFactory.getGarbageCollectorMXBeans()) {
      ((NotificationEmitter) collector)
          .addNotificationListener((event, _) -> onCollection(event), null, null);
    }
    try (RaftoralNode node =
            Raftoral.node(args[0])
                .listen(args[1])
                .peers(args[2])
                .dataDir(Path.of(args[3]))
                .electionTimeout(Duration.ofMillis(Long.parseLong(args[4])))
                .register(ORDER)
                .register(PATIENT_ORDER)
                .register(UNRELATED)
                .start();
        BufferedReader input =
            new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))) {
      for (String line = input.readLine(); line != null; line = input.readLine()) {
        if (line.equals(COLLECT)) {
          System.gc();
        }
        long heapBytes = ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
        // A new binder has no cached values.
        MeterRegistry meters = new SimpleMeterRegistry();
        new RaftoralMetrics(node).bindTo(meters);
        samples.printf(
            "%d %d %d %d %d%n",
            (long) meters.get("raftoral.raft.term").gauge().value(),
            heapBytes,
            (long) meters.get("raftoral.engine.memory.used").gauge().value(),
            FULL_COLLECTIONS.get(),
            LONGEST_COLLECTION_MS.get());
        samples.flush();
      }
    }
  }

  private static void onCollection(Notification event) {
    var collection = GarbageCollectionNotificationInfo.from((CompositeData) event.getUserData());
    if (!collection.getGcCause().equals("System.gc()")) {
      FULL_COLLECTIONS.addAndGet(collection.getGcName().equals("G1 Old Generation") ? 1 : 0);
      LONGEST_COLLECTION_MS.accumulateAndGet(collection.getGcInfo().getDuration(), Math::max);
    }
  }
}
