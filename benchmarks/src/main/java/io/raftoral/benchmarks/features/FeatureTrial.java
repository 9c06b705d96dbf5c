package io.raftoral.benchmarks.features;

import io.raftoral.benchmarks.cluster.EngineCluster;
import io.raftoral.benchmarks.features.FeatureNode.Via;
import io.raftoral.benchmarks.features.FeatureWorkflow.Input;
import io.raftoral.benchmarks.features.FeatureWorkflow.Kind;
import io.raftoral.benchmarks.features.FeatureWorkflow.Line;
import io.raftoral.benchmarks.load.Await;
import io.raftoral.benchmarks.load.ChildJvm;
import io.raftoral.benchmarks.load.ChildProcess;
import io.raftoral.workflow.HistoryExporter;
import io.raftoral.workflow.ObjectStore;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunSearch;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.TypeRef;
import io.raftoral.workflow.WorkflowHandle;
import io.raftoral.workflow.export.JsonLinesExporter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import tools.jackson.databind.json.JsonMapper;

/**
 * One measurement of a {@link Feature}. Each method prepares its runs, times {@link #size} uses of
 * the feature, and checks the results.
 */
final class FeatureTrial {
  private final FeatureNode node;
  private final Via via;
  private final FeatureClient client;
  private final RaftoralClient embedded;
  private final int size;
  private final long seed;
  private final String id;
  private long startNanos;
  private long endNanos;

  FeatureTrial(FeatureNode node, Via via, int size, long seed) throws IOException {
    this.node = node;
    this.via = via;
    this.size = size;
    this.seed = seed;
    client = node.client(via);
    embedded = node.embedded();
    id = "r%016x".formatted(seed);
  }

  private void startClock() {
    startNanos = System.nanoTime();
  }

  private void stopClock() {
    endNanos = System.nanoTime();
  }

  double elapsedMs() {
    return (endNanos - startNanos) / 1e6;
  }

  private void time(Runnable work) {
    startClock();
    work.run();
    stopClock();
  }

  private void each(IntConsumer action) {
    IntStream.range(0, size).forEach(action);
  }

  private static void expect(Object expected, Object actual) {
    if (!expected.equals(actual)) {
      throw new IllegalStateException("the result is " + actual + " instead of " + expected);
    }
  }

  private Input input(Kind kind) {
    return new Input(kind, size, seed, 0, kind == Kind.TASKS ? via.name() : "");
  }

  private static String json(Input input) {
    return JsonMapper.shared().writeValueAsString(input);
  }

  private String id(int index) {
    return id + "-" + index;
  }

  private void runToEnd(String run, Input input) {
    client.start(run, json(input));
    expect(input.expectedResult(), client.result(run));
  }

  /** Starts a run without the interface under test. */
  private Input prepare(Kind kind) {
    Input input = input(kind);
    embedded.start(FeatureWorkflow::run, id, input);
    return input;
  }

  private void expectResult(String run, long expected) {
    expect(expected, embedded.handle(run, Long.class).awaitResult());
  }

  /** Completes one short run for each value, without the interface under test. */
  private Input prepareRuns(RaftoralClient cluster) {
    Input input = input(Kind.ECHO);
    each(i -> cluster.start(FeatureWorkflow::run, id(i), input.echo(i)));
    each(i -> expect(input.value(i), cluster.handle(id(i), Long.class).result()));
    return input;
  }

  void workflow(Kind kind) {
    time(() -> runToEnd(id, input(kind)));
  }

  /** Fills the replicated list or map, and checks the contents that a reader gets. */
  void collection(Kind kind) {
    workflow(kind);
    WorkflowHandle<Long> run = embedded.handle(id, Long.class);
    Collection<Line> stored =
        kind == Kind.LIST
            ? List.of(run.query("list", Line[].class))
            : run.query("map", new TypeRef<Map<String, Line>>() {}, null).values();
    expect(input(kind).values(), stored.stream().map(Line::cents).toList());
  }

  void runs() {
    time(() -> each(i -> runToEnd(id(i), input(Kind.ECHO).echo(i))));
  }

  /** Passes an input of {@link #size} KB. */
  void value() {
    byte[] bytes = new byte[size * 750];
    new SplittableRandom(seed).nextBytes(bytes);
    Input input = new Input(Kind.ECHO, 1, seed, 0, Base64.getEncoder().encodeToString(bytes));
    time(() -> runToEnd(id, input));
  }

  void signals() {
    Input input = prepare(Kind.MESSAGES);
    time(() -> {
      each(i -> client.signal(id, input.value(i)));
      expectResult(id, input.expectedResult());
    });
  }

  void updates() {
    Input input = prepare(Kind.MESSAGES);
    startClock();
    long total = 0;
    for (long value : input.values()) {
      total += value;
      expect(total, client.update(id, value));
    }
    stopClock();
  }

  void queries() {
    Input input = prepare(Kind.MESSAGES);
    time(() -> each(i -> expect(input.value(i), client.query(id, input.value(i)))));
    embedded.terminate(id, "measured");
  }

  void cancellations() {
    each(i -> embedded.start(FeatureWorkflow::run, id(i), input(Kind.MESSAGES)));
    time(() -> {
      each(i -> client.cancel(id(i)));
      each(i -> Await.until("a cancellation", () -> hasStatus(id(i), RunStatus.CANCELLED)));
    });
  }

  private boolean hasStatus(String run, RunStatus status) {
    try {
      return embedded.describe(run).summary().status() == status;
    } catch (RefusedException notStarted) {
      return false;
    }
  }

  void completions() {
    Input input = prepare(Kind.COMPLETIONS);
    String[] tokens = embedded.handle(id).query("openTokens", String.class).split(" ", -1);
    time(() -> {
      each(i -> client.complete(tokens[i], input.value(i)));
      expectResult(id, input.expectedResult());
    });
  }

  void watch() {
    startClock();
    Input input = prepare(Kind.ASSIGNMENTS);
    long sumOfTotals = client.watch(id);
    stopClock();
    expect(IntStream.range(0, size).mapToLong(i -> (size - i) * input.value(i)).sum(), sumOfTotals);
  }

  void queue() {
    Input input = input(Kind.ECHO);
    time(() -> {
      each(i -> client.enqueue(id(i), json(input.echo(i))));
      each(i -> expectResult(id(i), input.value(i)));
    });
  }

  /** Backfills {@link #size} days. */
  void schedule() {
    Input input = input(Kind.ECHO).echo(0);
    Instant today = Instant.now().truncatedTo(ChronoUnit.DAYS);
    Instant first = today.minus(size, ChronoUnit.DAYS);
    String last = id + "@" + today.minus(1, ChronoUnit.DAYS);
    time(() -> {
      client.backfill(id, json(input), first, today.minusSeconds(1));
      Await.until("the backfill", () -> hasStatus(last, RunStatus.COMPLETED));
    });
    each(i -> expectResult(id + "@" + first.plus(i, ChronoUnit.DAYS), input.expectedResult()));
    embedded.schedules().delete(id);
  }

  void history() {
    expectResult(id, prepare(Kind.STEPS).expectedResult());
    time(() -> expect((long) size, client.countSteps(id)));
  }

  void describe() {
    expectResult(id, prepare(Kind.STEPS).expectedResult());
    time(() -> expect(true, client.isCompleted(id)));
  }

  /** Lists the runs whose searchable label is at least {@code minLabel}. */
  void list(long minLabel) {
    long matches = prepareRuns(embedded).values().stream().filter(each -> each >= minLabel).count();
    Await.until("the search index", () -> embedded.search(RunSearch.ALL).index().complete());
    time(() -> expect(matches, client.countRuns(id, minLabel)));
  }

  /** Uses its own node, because an exporter would slow down the other rows. */
  void export() throws IOException {
    Path directory = Files.createTempDirectory(node.directory(), "export");
    HistoryExporter files = JsonLinesExporter.of(ObjectStore.directory(directory));
    CountDownLatch finished = new CountDownLatch(1);
    Map<String, String> exported = new ConcurrentHashMap<>();
    HistoryExporter held =
        runs -> {
          finished.await();
          files.export(runs);
          runs.forEach(
              run -> exported.put(run.workflowId(), run.variables().getOrDefault("label", "")));
        };
    try (EngineCluster cluster =
        EngineCluster.start(
            1,
            directory,
            _ -> List.of(),
            builder -> builder.register(FeatureWorkflow.class).exporter("files", held))) {
      Input input = prepareRuns(cluster.client());
      startClock();
      finished.countDown();
      Await.until("the export", () -> exported.size() == size);
      stopClock();
      each(i -> expect(Long.toString(input.value(i)), exported.getOrDefault(id(i), "missing")));
    }
  }

  /** Times a new JVM that runs {@link FirstResults}, with the flags that the manual gives. */
  void launch(String cluster, String... flags) throws IOException, InterruptedException {
    Path directory = Files.createTempDirectory(node.directory(), cluster);
    List<String> command = new ArrayList<>(List.of(ChildJvm.tool("java")));
    command.addAll(ChildJvm.ACCESS_FLAGS);
    command.addAll(List.of(flags));
    command.addAll(List.of("-cp", ChildJvm.CLASS_PATH, FirstResults.class.getName()));
    command.addAll(List.of(cluster, "" + size, "" + seed, directory.resolve("data").toString()));
    startClock();
    String output = ChildProcess.run(directory, Duration.ofMinutes(3), command);
    stopClock();
    expect(true, output.contains("sum " + input(Kind.ECHO).expectedResult()));
  }
}
