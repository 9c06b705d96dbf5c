package io.raftoral.simulation.laws;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftoral.transport.testing.FreePorts;
import io.raftoral.workflow.AesGcm;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.EncryptionKeys;
import io.raftoral.workflow.InterceptedRun;
import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.QueueDescription;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunDescription;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunSummary;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.ValueCodec;
import io.raftoral.workflow.Worker;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowInterceptor;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.metrics.Measurements;
import io.raftoral.workflow.internal.metrics.MetricsSource;
import io.raftoral.workflow.internal.spi.Current;
import java.lang.ref.WeakReference;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.stream.Gatherers;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs generated programs concurrently on three real nodes, with a worker, a contended queue and a
 * slow codec. The simulator executes one thread at a time and ignores the heap, so it finds neither
 * lost wakeups nor leaks. The seeds determine the programs and requests, but not their timing.
 */
@Isolated
class RealThreadsIT {
  private static final int PROGRAMS_PER_CLUSTER = 50;
  private static final Duration HANG = Duration.ofMinutes(1);
  private static final String QUEUE = "bank";
  private static final String PROGRESS = "halfway";

  private final Ledger ledger = new Ledger();
  private final List<Ledger.Call> calls = ledger.startRecording(() -> 0);
  private final List<RaftoralNode> nodes = new ArrayList<>();

  /** The context of every replica. A timer, thread or waiter that outlives its run retains it. */
  private final Queue<WeakReference<WorkflowContext>> contexts = new ConcurrentLinkedQueue<>();

  static Stream<List<Long>> batches() {
    return Programs.seeds("1..50").stream().gather(Gatherers.windowFixed(PROGRAMS_PER_CLUSTER));
  }

  @ParameterizedTest(name = "batch {index}")
  @MethodSource("batches")
  @Timeout(value = 10, unit = TimeUnit.MINUTES)
  void everyRunEndsAndReleasesItsResources(List<Long> seeds, @TempDir Path directory) {
    List<WorkflowType<?, ?>> types =
        Builds.compile(seeds.stream().map(RealThreadsIT::source).toList(), directory).stream()
            .<WorkflowType<?, ?>>map(
                type -> WorkflowType.of(type, ledger, new Ledger.Service(ledger)))
            .toList();
    try {
      startNodes(
          types,
          seeds.getFirst() / PROGRAMS_PER_CLUSTER % 2 == 0 ? Owners.EVERY_NODE : Owners.LEADER,
          directory);
      RaftoralClient client = nodes.getFirst().client();
      client
          .queues()
          .put(
              QUEUE,
              QueueLimits.atMost(8).withKeptFor(Duration.ofSeconds(QueueLimits.MIN_KEPT_SECONDS)));
      try (Worker _ = client.worker().concurrency(400).handle(Ledger.TASK, this::work).start();
          ExecutorService users = Executors.newVirtualThreadPerTaskExecutor()) {
        seeds.stream()
            .map(seed -> CompletableFuture.runAsync(() -> use(client, seed), users))
            .toList()
            .forEach(CompletableFuture::join);
        eventually(() ->
            assertThat(client.stream(RunFilter.ALL).filter(run -> !run.status().ended()))
                .as("stuck runs")
                .isEmpty());
      }
      assertCorrect(client);
      eventually(() -> assertNothingRemains(client));
    } finally {
      nodes.forEach(RaftoralNode::kill);
    }
  }

  /** Adapts a program to real time and a shared cluster, and begins it with concurrent tasks. */
  private static String source(long seed) {
    Set<Construct> grammar = EnumSet.allOf(Construct.class);
    grammar.removeIf(Construct::isMistake);
    Program program =
        Program.parse(
            Programs.of(seed, grammar, grammar)
                .toString()
                .replaceFirst("\\{", "{ALL{BOUNDED_ALL{TASK}}{TASK} "));
    return ProgramSource.render(program, null)
        .replaceAll("\"(generated|main|fixed\\d+)\"", "\"$1-" + seed + "\"")
        .replace("Duration.ofSeconds", "Duration.ofMillis")
        .replace("\"17s\"", "\"17ms\"")
        .replace(
            "@Retry(attempts = 1)", "@Retry(attempts = 1), platformThread = " + (seed % 4 == 0))
        .replace(
            "@SideEffect(",
            "@SideEffect(timeout = \"2h\", heartbeatTimeout = \"1h\", limit = \"" + QUEUE + "\", ");
  }

  private void startNodes(List<WorkflowType<?, ?>> types, Owners owners, Path directory) {
    Map<String, String> peers = new TreeMap<>();
    FreePorts.find(3).forEach(port -> peers.put("n" + port, "127.0.0.1:" + port));
    peers.forEach((name, address) -> {
      NodeBuilder node =
          Raftoral.node(name)
              .listen(address)
              .peers(peers)
              .dataDir(directory.resolve(name))
              .owners(owners)
              .clientTimeout(HANG)
              .valueCodec(new SlowCodec())
              .interceptor(new ContextTracker());
      types.forEach(node::register);
      nodes.add(node.start());
    });
  }

  private static void use(RaftoralClient client, long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    String id = "main-" + seed;
    client.start(
        "generated-" + seed, id, "\"run0\"", StartOptions.DEFAULT.withTimeout(Duration.ofDays(1)));
    try {
      for (int i = 0; i < 3; i++) {
        simulateLatency(random.nextInt(700));
        switch (random.nextInt(12)) {
          case 0, 1 -> client.cancel(id, "by the test");
          case 2 -> client.terminate(id, "by the test");
          case 3, 4 -> client.signal(id, "letter", "request" + i, "\"letter" + i + "\"");
          default -> client.signal(id, "message", "request" + i, "\"message" + i + "\"");
        }
      }
    } catch (RefusedException refused) {
      assertThat(refused.code()).as("%s", refused).isEqualTo(RefusedException.Code.RUN_ENDED);
    }
  }

  /** Returns at about the time at which the owner receives the progress. */
  private String work(String tag, EffectContext effect) {
    effect.progress().report(PROGRESS);
    simulateLatency(Math.floorMod(effect.idempotencyKey().hashCode(), 150));
    return ledger.call(effect, tag, "", 0);
  }

  private void assertCorrect(RaftoralClient client) {
    for (RunSummary run : client.stream(RunFilter.ALL).toList()) {
      RunDescription description = client.describe(run.workflowId(), run.run());
      assertThat(description.divergences()).as("%s", description).isEmpty();
      if (run.status() == RunStatus.FAILED) {
        assertThat(description.failureType())
            .as("%s", description)
            .matches(".*(Declined|(WorkflowFailed|OutcomeUnknown|Refused)Exception)");
      }
      assertThat(client.history(run.workflowId(), run.run()))
          .as(run.workflowId())
          .noneMatch(entry -> entry.value().startsWith("\"wrong "));
    }
    assertThat(List.copyOf(calls))
        .isNotEmpty()
        .filteredOn(call -> call.tag().endsWith("at_most_once"))
        .map(call -> call.run() + call.tag())
        .doesNotHaveDuplicates();
  }

  private void assertNothingRemains(RaftoralClient client) {
    QueueDescription queue = client.queues().describe(QUEUE);
    assertThat(queue.running() + queue.waiting()).as("permits of %s", queue).isZero();
    for (RaftoralNode node : nodes) {
      Measurements measured = ((MetricsSource) node).measurements();
      assertThat(measured.engine().memory().usedBytes()).as("charged memory").isZero();
      assertThat(measured.engine().effectsInFlight() + measured.engine().leftEffects())
          .as("running effects")
          .isZero();
      assertThat(measured.tasks().tasks()).allMatch(task -> task.waiting() + task.running() == 0);
    }
    System.gc();
    assertThat(contexts).isNotEmpty();
    assertThat(
            contexts.stream()
                .map(WeakReference::get)
                .filter(Objects::nonNull)
                .map(WorkflowContext::workflowId))
        .as("finished runs on the heap")
        .isEmpty();
  }

  private static void eventually(Runnable assertion) {
    await().atMost(HANG).pollInterval(Duration.ofSeconds(1)).untilAsserted(assertion::run);
  }

  /** Parks the thread as a remote call or a contended lock does, unlike {@code Thread.sleep}. */
  private static void simulateLatency(int ms) {
    new CompletableFuture<Boolean>().completeOnTimeout(true, ms, TimeUnit.MILLISECONDS).join();
  }

  private static final class SlowCodec implements ValueCodec {
    private final ValueCodec cipher =
        AesGcm.of(EncryptionKeys.NONE.withEncrypting("k1", new byte[32]));

    @Override
    public Encoded encode(byte[] value) {
      return cipher.encode(delayed(value));
    }

    @Override
    public byte[] decode(Encoded value) {
      return delayed(cipher.decode(value));
    }

    private static byte[] delayed(byte[] value) {
      if (new String(value, StandardCharsets.UTF_8).contains(PROGRESS)) {
        simulateLatency(30);
      } else if (Arrays.hashCode(value) % 4 == 0) {
        simulateLatency(1);
      }
      return value;
    }
  }

  private final class ContextTracker implements WorkflowInterceptor {
    @Override
    public <T extends @Nullable Object> T run(InterceptedRun run, Callable<T> code)
        throws Exception {
      contexts.add(new WeakReference<>(Current.CONTEXT.get()));
      return code.call();
    }
  }
}
