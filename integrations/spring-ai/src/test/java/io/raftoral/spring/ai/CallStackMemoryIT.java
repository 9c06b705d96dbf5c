package io.raftoral.spring.ai;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.raftoral.spring.ai.OrderNode.Sample;
import io.raftoral.transport.testing.FreePorts;
import io.raftoral.workflow.FailingStepGroup;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.WorkflowType;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.IntConsumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * The memory budget counts what runs hold after a failed {@code RestClient} call. The nodes are
 * processes with 512 MB heaps and default settings. On a busy machine, raise the system property
 * {@code raftoral.electionTimeoutMs}. The test is in this module because it has {@code spring-web}.
 */
@Timeout(value = 15, unit = TimeUnit.MINUTES)
class CallStackMemoryIT {
  private static final int HEAP_MIB = 512;
  private static final int ORDERS = 10_000;
  private static final Duration MAX_WAIT = Duration.ofMinutes(5);

  @TempDir private Path directory;

  private final List<Process> nodes = new ArrayList<>();
  private final Map<String, Integer> failedCalls = new ConcurrentHashMap<>();
  private final Map<String, Integer> charges = new ConcurrentHashMap<>();
  private volatile boolean serviceIsUp;
  private HttpServer service;

  @BeforeEach
  void startService() throws IOException {
    // The server would close all but 200 idle connections, and fail calls after the outage.
    System.setProperty("sun.net.httpserver.maxIdleConnections", String.valueOf(ORDERS));
    service = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), ORDERS);
    service.createContext("/", this::charge);
    service.start();
  }

  @AfterEach
  void stop() {
    nodes.forEach(node -> node.destroyForcibly().onExit().join());
    service.stop(0);
  }

  /** Deduplicates nothing, so that a repeated charge shows. */
  private void charge(HttpExchange exchange) throws IOException {
    boolean up = serviceIsUp;
    (up ? charges : failedCalls).merge(exchange.getRequestURI().getPath(), 1, Integer::sum);
    exchange.sendResponseHeaders(up ? 204 : 503, -1);
    exchange.close();
  }

  @Test
  void aRunInItsBackoffIsChargedForWhatItsOwnerAndShadowsHold() throws Exception {
    int warmUp = 200;
    int runs = 1_000;
    try (RaftoralClient client = startNodes(3)) {
      startOrders(client, OrderNode.PATIENT_ORDER, 0, warmUp);
      awaitFailing(client, warmUp);
      List<Sample> before = sample(OrderNode.COLLECT);
      startOrders(client, OrderNode.PATIENT_ORDER, warmUp, warmUp + runs);
      awaitFailing(client, warmUp + runs);
      List<Sample> after = sample(OrderNode.COLLECT);

      for (int node = 0; node < nodes.size(); node++) {
        long held = (after.get(node).heapBytes() - before.get(node).heapBytes()) / runs;
        long charged = (after.get(node).chargedBytes() - before.get(node).chargedBytes()) / runs;
        System.out.printf("A run holds %d bytes, and is charged %d%n", held, charged);
        // The size of a stack depends on how much of its code is compiled.
        assertThat(held).isBetween(charged / 4, charged);
      }
    }
  }

  @Test
  void tenThousandRetryingOrdersFillNoHeapAndCompleteOnce() throws Exception {
    try (RaftoralClient client = startNodes(3)) {
      List<Long> calm = new ArrayList<>();
      while (calm.size() < 200) {
        calm.add(timeUnrelatedRun(client, "calm-" + calm.size()));
      }
      long term = sample("").stream().mapToLong(Sample::term).max().orElseThrow();
      startOrders(client, OrderNode.ORDER, 0, ORDERS);
      List<Long> storm = new ArrayList<>();
      await()
          .atMost(MAX_WAIT)
          .until(() -> {
            storm.add(timeUnrelatedRun(client, "storm-" + storm.size()));
            return haveFailed(ORDERS, 3);
          });
      List<Sample> inOutage = sample("");
      System.out.printf(
          "An unrelated run's median is %d ms, against %d ms before. Load average %.1f. %s%n",
          median(storm),
          median(calm),
          ManagementFactory.getOperatingSystemMXBean().getSystemLoadAverage(),
          inOutage);
      assertHealthy(inOutage, term);

      serviceIsUp = true;
      forEachOrder(0, ORDERS, i -> client.handle("order-" + i, String.class).result(MAX_WAIT));
      assertHealthy(sample(""), term);
      assertThat(charges.size()).isEqualTo(ORDERS);
      assertThat(charges.values().stream().distinct()).containsExactly(1);
    }
  }

  private static void assertHealthy(List<Sample> samples, long term) {
    assertThat(samples).as("no heap has filled").allMatch(node -> node.fullCollections() == 0);
    assertThat(samples)
        .as("no election. No heap has filled, so a short longestGcPauseMs means a lack of CPU")
        .allMatch(node -> node.term() == term);
  }

  private static long timeUnrelatedRun(RaftoralClient client, String id) {
    long startNanos = System.nanoTime();
    assertThat(client.start(OrderNode.UNRELATED, id, id).result(MAX_WAIT)).isEqualTo(id);
    return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos);
  }

  private static long median(List<Long> values) {
    return values.stream().sorted().toList().get(values.size() / 2);
  }

  private boolean haveFailed(int orders, int times) {
    return failedCalls.values().stream().filter(calls -> calls >= times).count() == orders;
  }

  private static void awaitFailing(RaftoralClient client, int orders) {
    await()
        .atMost(MAX_WAIT)
        .until(() ->
            client.failingSteps().stream().mapToLong(FailingStepGroup::count).sum() == orders);
  }

  private void startOrders(
      RaftoralClient client, WorkflowType<String, String> type, int from, int to) throws Exception {
    String url = "http://127.0.0.1:" + service.getAddress().getPort() + "/";
    forEachOrder(from, to, i -> client.start(type, "order-" + i, url + i));
  }

  private static void forEachOrder(int from, int to, IntConsumer action) throws Exception {
    List<Callable<Object>> calls =
        IntStream.range(from, to)
            .mapToObj(i -> Executors.callable(() -> action.accept(i)))
            .toList();
    try (ExecutorService threads = Executors.newFixedThreadPool(16)) {
      for (Future<Object> call : threads.invokeAll(calls)) {
        var _ = call.get();
      }
    }
  }

  private List<Sample> sample(String command) {
    return nodes.stream().map(node -> sample(node, command)).toList();
  }

  private static Sample sample(Process node, String command) {
    try {
      node.outputWriter().append(command).append('\n').flush();
      String line = node.inputReader().readLine();
      assertThat(line)
          .as("the response of a node, which exits if its heap is full")
          .matches("[0-9 ]+");
      return Sample.parse(line);
    } catch (IOException e) {
      throw new UncheckedIOException("a node has exited, as it does if its heap is full", e);
    }
  }

  private RaftoralClient startNodes(int count) throws IOException {
    List<String> addresses =
        FreePorts.find(count).stream().map(port -> "127.0.0.1:" + port).toList();
    String peers =
        IntStream.range(0, count)
            .mapToObj(i -> "n" + i + "=" + addresses.get(i))
            .collect(Collectors.joining(","));
    for (int i = 0; i < count; i++) {
      nodes.add(
          new ProcessBuilder(
                  Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                  "-Xmx" + HEAP_MIB + "m",
                  "-XX:+UseG1GC",
                  "-XX:+ExitOnOutOfMemoryError",
                  "--enable-native-access=ALL-UNNAMED",
                  "-Dio.raftoral.bootstrapWaitMs=0",
                  "-cp",
                  System.getProperty("java.class.path"),
                  OrderNode.class.getName(),
                  "n" + i,
                  addresses.get(i),
                  peers,
                  directory.resolve("n" + i).toString(),
                  System.getProperty("raftoral.electionTimeoutMs", "1000"))
              .redirectError(directory.resolve("n" + i + ".log").toFile())
              .start());
    }
    var _ = sample("");
    return RaftoralClient.connect(addresses, MAX_WAIT);
  }
}
