package io.raftoral.cli.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.raftoral.benchmarks.load.ChildJvm;
import io.raftoral.benchmarks.load.FreePorts;
import io.raftoral.workflow.RaftoralClient;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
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
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.IntConsumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Outages, a large fan-out and a rolling restart, on processes with small heaps and default
 * settings. A busy machine can cause elections and slow medians by itself.
 */
@Isolated
@Timeout(value = 10, unit = TimeUnit.MINUTES)
class LoadIT {
  private static final Duration MAX_WAIT = Duration.ofMinutes(5);
  private static final long TARGET_MEDIAN_MS = 100;
  private static final int MAX_LOG_LINES = 200;

  @TempDir private Path directory;
  private final List<Process> nodes = new ArrayList<>();
  private final List<List<String>> commands = new ArrayList<>();
  private final ExecutorService background = Executors.newCachedThreadPool();
  private HttpServer provider;

  /** The requests that the provider has served, by path. It deduplicates nothing. */
  private final Map<String, Integer> served = new ConcurrentHashMap<>();

  private final List<HttpExchange> unanswered = new ArrayList<>();
  private boolean hangs;

  // Measured during the load.
  private final List<Long> unrelatedMs = new ArrayList<>();
  private long mostChargedBytes;
  private long firstTerm;

  @BeforeEach
  void startProvider() throws IOException {
    // The server would close all but 200 idle connections, and so fail calls.
    System.setProperty("sun.net.httpserver.maxIdleConnections", "10000");
    provider =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 10_000);
    provider.createContext("/", this::serve);
    provider.start();
  }

  @AfterEach
  void stop() {
    background.shutdownNow();
    nodes.forEach(node -> node.destroyForcibly().onExit().join());
    provider.stop(0);
  }

  private synchronized void serve(HttpExchange exchange) throws IOException {
    if (hangs) {
      unanswered.add(exchange);
      return;
    }
    served.merge(exchange.getRequestURI().getPath(), 1, Integer::sum);
    exchange.sendResponseHeaders(204, -1);
    exchange.close();
  }

  private synchronized void setHanging(boolean hanging) {
    hangs = hanging;
    unanswered.forEach(HttpExchange::close);
    unanswered.clear();
  }

  private String url(int order) {
    return "http://127.0.0.1:" + provider.getAddress().getPort() + "/" + order;
  }

  @Test
  void thirtyThousandRunsThatFailAtOnce() throws Exception {
    int runs = 30_000;
    try (RaftoralClient client = startNodes(1, measured(256), false)) {
      Future<?> starts = forEach(runs, 256, i -> client.start(LoadNode.FAILING, "order-" + i, ""));
      long endNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(30);
      // A full backlog delays all starts until the repair, so that must not wait for them.
      Future<?> measured =
          background.submit(() -> measureUntil(client, () -> System.nanoTime() - endNanos > 0));
      await().atMost(MAX_WAIT).until(() -> System.nanoTime() - endNanos > 0);
      var _ = sample(nodes.getFirst(), LoadNode.REPAIR);
      var _ = measured.get();
      var _ = starts.get();
      awaitOrders(client, runs);

      assertThat(samples().getFirst().successes()).isEqualTo(runs);
      assertHealthy();
    }
  }

  @Test
  void tenThousandOrdersWhoseProviderHangs() throws Exception {
    int orders = 10_000;
    try (RaftoralClient client = startNodes(3, measured(512), false)) {
      setHanging(true);
      Future<?> starts =
          forEach(orders, 16, i -> client.start(LoadNode.ORDER, "order-" + i, url(i)));
      long endNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(45);
      measureUntil(client, () -> starts.isDone() && System.nanoTime() - endNanos > 0);
      var _ = starts.get();
      setHanging(false);
      awaitOrders(client, orders);

      assertThat(served.size()).isEqualTo(orders);
      assertThat(served.values().stream().distinct()).containsExactly(1);
      assertHealthy();
    }
  }

  @Test
  void fiveThousandBranchesThatShareADatabasePool() throws Exception {
    try (RaftoralClient client = startNodes(3, measured(512), false)) {
      Future<String> bills =
          background.submit(
              () -> client.start(LoadNode.BILLING, "billing", 5_000).result(MAX_WAIT));
      measureUntil(client, bills::isDone);

      assertThat(bills.get()).isEqualTo("5000");
      assertThat(samples()).as("no call has timed out").allMatch(node -> node.interrupts() == 0);
      assertHealthy();
    }
  }

  @ParameterizedTest(name = "every node owns workflows: {0}")
  @ValueSource(booleans = {false, true})
  void aRollingRestartRepeatsNoStep(boolean everyNodeOwns) throws Exception {
    try (RaftoralClient client = startNodes(3, ChildJvm.quickStartFlags(256), everyNodeOwns)) {
      AtomicBoolean isRestarting = new AtomicBoolean(true);
      AtomicInteger orders = new AtomicInteger();
      Future<?> load =
          forEach(
              32,
              32,
              _ -> {
                while (isRestarting.get()) {
                  int order = orders.getAndIncrement();
                  var _ =
                      client.start(LoadNode.MAILING, "order-" + order, url(order)).result(MAX_WAIT);
                }
              });
      // Leadership moves on with each restart, so a leader is among those that close.
      for (int node = 0; node < nodes.size(); node++) {
        int before = orders.get();
        await().atMost(MAX_WAIT).until(() -> load.isDone() || orders.get() > before + 100);
        nodes.get(node).outputWriter().close();
        assertThat(nodes.get(node).waitFor()).isZero();
        nodes.set(node, launch(node));
        awaitCaughtUp();
      }
      isRestarting.set(false);
      var _ = load.get();

      var repeated = served.entrySet().stream().filter(calls -> calls.getValue() > 1).toList();
      System.out.printf(
          "Every node owns workflows: %b. %d orders, %d repeated steps. First term %d. %s%n",
          everyNodeOwns, orders.get(), repeated.size(), firstTerm, samples());
      assertThat(served.size()).isEqualTo(2 * orders.get());
      assertThat(repeated).isEmpty();
    }
  }

  /** Runs an unrelated workflow ten times a second. */
  private void measureUntil(RaftoralClient client, BooleanSupplier isOver) {
    await()
        .atMost(MAX_WAIT)
        .pollInterval(Duration.ofMillis(100))
        .until(() -> {
          long startNanos = System.nanoTime();
          runUnrelated(client, "unrelated-" + unrelatedMs.size());
          unrelatedMs.add(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos));
          samples()
              .forEach(node -> mostChargedBytes = Math.max(mostChargedBytes, node.chargedBytes()));
          return isOver.getAsBoolean();
        });
  }

  private static void runUnrelated(RaftoralClient client, String id) {
    assertThat(client.start(LoadNode.UNRELATED, id, id).result(MAX_WAIT)).isEqualTo(id);
  }

  private void awaitOrders(RaftoralClient client, int count) throws Exception {
    IntConsumer check =
        i ->
            assertThat(client.handle("order-" + i, String.class).result(MAX_WAIT))
                .isEqualTo("done");
    var _ = forEach(count, 16, check).get();
  }

  private void assertHealthy() throws IOException {
    List<LoadNode.Sample> samples = samples();
    long medianMs = unrelatedMs.stream().sorted().toList().get(unrelatedMs.size() / 2);
    List<String> warnings = new ArrayList<>();
    for (int node = 0; node < nodes.size(); node++) {
      Files.readAllLines(log(node)).stream()
          .filter(line -> line.contains("WARN"))
          .forEach(warnings::add);
    }
    System.out.printf(
        "Median of %d unrelated runs: %d ms. Most charged: %d MiB. %d warnings. First term %d. Load average %.1f. %s%n",
        unrelatedMs.size(),
        medianMs,
        mostChargedBytes >> 20,
        warnings.size(),
        firstTerm,
        ManagementFactory.getOperatingSystemMXBean().getSystemLoadAverage(),
        samples);
    SoftAssertions.assertSoftly(softly -> {
      softly
          .assertThat(samples)
          .as("no heap has filled")
          .allMatch(node -> node.fullCollections() == 0);
      softly.assertThat(mostChargedBytes).isLessThan(samples.getFirst().budgetBytes() * 5 / 4);
      softly.assertThat(warnings.size()).as("logged warnings").isLessThan(MAX_LOG_LINES);
      softly.assertThat(samples).as("no election").allMatch(node -> node.term() == firstTerm);
      softly.assertThat(medianMs).as("an unrelated run's median").isLessThan(TARGET_MEDIAN_MS);
    });
  }

  private Future<?> forEach(int count, int callers, IntConsumer action) {
    List<Callable<Object>> calls =
        IntStream.range(0, count)
            .mapToObj(i -> Executors.callable(() -> action.accept(i)))
            .toList();
    return background.submit(() -> {
      try (ExecutorService threads =
          Executors.newFixedThreadPool(callers, Thread.ofVirtual().factory())) {
        for (Future<Object> call : threads.invokeAll(calls)) {
          var _ = call.get();
        }
      }
      return count;
    });
  }

  private List<LoadNode.Sample> samples() {
    return nodes.stream().map(node -> sample(node, "")).toList();
  }

  private static LoadNode.Sample sample(Process node, String command) {
    synchronized (node) {
      try {
        node.outputWriter().append(command).append('\n').flush();
        String line = node.inputReader().readLine();
        assertThat(line).as("the response of a node, which exits if its heap is full").isNotNull();
        return LoadNode.Sample.parse(line);
      } catch (IOException e) {
        throw new UncheckedIOException("a node has exited, as it does if its heap is full", e);
      }
    }
  }

  private void awaitCaughtUp() {
    await().atMost(MAX_WAIT).until(() -> samples().stream().allMatch(LoadNode.Sample::isCaughtUp));
  }

  private static List<String> measured(int heapMib) {
    return List.of("-Xmx" + heapMib + "m", "-XX:+UseG1GC", "-XX:+ExitOnOutOfMemoryError");
  }

  private RaftoralClient startNodes(int count, List<String> flags, boolean everyNodeOwns)
      throws IOException {
    List<String> addresses =
        FreePorts.find(count).stream().map(port -> "127.0.0.1:" + port).toList();
    String peers =
        IntStream.range(0, count)
            .mapToObj(i -> "n" + i + "=" + addresses.get(i))
            .collect(Collectors.joining(","));
    for (int i = 0; i < count; i++) {
      commands.add(
          ChildJvm.command(
              flags,
              ChildJvm.CLASS_PATH,
              LoadNode.class.getName(),
              List.of(
                  "n" + i,
                  addresses.get(i),
                  peers,
                  directory.resolve("n" + i).toString(),
                  String.valueOf(everyNodeOwns))));
      nodes.add(launch(i));
    }
    awaitCaughtUp();
    RaftoralClient client = RaftoralClient.connect(addresses, MAX_WAIT);
    IntStream.range(0, 200).forEach(i -> runUnrelated(client, "warm-up-" + i));
    firstTerm = samples().stream().mapToLong(LoadNode.Sample::term).max().orElseThrow();
    return client;
  }

  private Process launch(int node) throws IOException {
    return new ProcessBuilder(commands.get(node))
        .redirectError(ProcessBuilder.Redirect.appendTo(log(node).toFile()))
        .start();
  }

  private Path log(int node) {
    return directory.resolve("n" + node + ".log");
  }
}
