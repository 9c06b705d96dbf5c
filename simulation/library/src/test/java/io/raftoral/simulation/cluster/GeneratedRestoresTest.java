package io.raftoral.simulation.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.AesGcm;
import io.raftoral.workflow.Effect;
import io.raftoral.workflow.EncryptionKeys;
import io.raftoral.workflow.HistoryPage;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowHandle;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.engine.WorkflowEngine;
import io.raftoral.workflow.internal.engine.cluster.EngineConfig;
import io.raftoral.workflow.internal.payload.Envelopes;
import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Restores generated workflows under faults. No code of a held ID executes, and every workflow that
 * the lost interval did not touch pays exactly once. {@code -Drestores=N} runs more seeds.
 */
class GeneratedRestoresTest {
  private static final int WORKFLOWS = 10;

  /** Pay, retried payment, limited payment, timer, signal, child, continue as new. */
  private static final String STEPS = "prltscn";

  /** A payment service, which skips a key that it has seen. */
  private final Map<String, String> paymentsByKey = new LinkedHashMap<>();

  private final Set<String> executed = new TreeSet<>();

  private final Map<String, String> programs = new TreeMap<>();
  private final Map<String, StartOptions> options = new TreeMap<>();
  private final WorkflowType<String, String> type =
      WorkflowType.of("program", 1, String.class, String.class, this::interpret);

  private String interpret(WorkflowContext context, String program) throws Exception {
    String id = context.workflowId();
    executed.add(id);
    for (int i = 0; i < program.length(); i++) {
      char step = program.charAt(i);
      String name = id + "/" + (program.length() - i);
      switch (step) {
        case 't' -> context.sleep(Duration.ofMillis(700));
        case 's' -> context.receive("go", String.class);
        case 'c' -> context.startChild(type, name, "tp").result();
        case 'n' -> {
          return context.continueAsNew(program.substring(i + 1));
        }
        default -> {
          Effect<String> pay =
              context
                  .<String>sideEffect(
                      "pay",
                      String.class,
                      call -> {
                        if (step == 'r' && call.attempt() == 1) {
                          throw new IllegalStateException("unavailable");
                        }
                        return paymentsByKey.computeIfAbsent(call.operationKey(), _ -> name);
                      })
                  .withTimeout(Duration.ofMinutes(1))
                  .withRetry(RetryPolicy.exponential(5, Duration.ofMillis(300)));

          (step == 'l' ? pay.withLimit("bank") : pay).call();
        }
      }
    }
    return "done";
  }

  private static Stream<String> expectedPayments(String id, String program) {
    return IntStream.range(0, program.length())
        .filter(i -> "prlc".indexOf(program.charAt(i)) >= 0)
        .mapToObj(i -> id + "/" + (program.length() - i) + (program.charAt(i) == 'c' ? "/1" : ""));
  }

  static LongStream seeds() {
    return LongStream.rangeClosed(Long.getLong("firstRestore", 1), Long.getLong("restores", 6));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void everyWorkflowPaysExactlyOnceOrStaysHeld(long seed) {
    Random random = new Random(seed * 7_919);
    RestorableCluster cluster = new RestorableCluster(seed, seed % 2 == 0, type);
    if (random.nextBoolean()) {
      cluster.settings = (_, config) -> config.withSleep(new EngineConfig.Sleep(50, 200));
    }
    if (seed % 3 == 0) {
      Envelopes encrypted =
          Envelopes.of(AesGcm.of(EncryptionKeys.NONE.withEncrypting("k", new byte[32])));
      cluster.settings = cluster.settings.andThen(config -> config.withEnvelopes(encrypted));
    }
    cluster.start().addStandby();
    cluster.client.queues().put("orders", QueueLimits.atMost(3));
    cluster
        .client
        .queues()
        .put(
            "bank",
            QueueLimits.atMost(1)
                .withRate(2, Duration.ofSeconds(1))
                .withKeptFor(Duration.ofSeconds(5)));
    startSome(cluster, random, WORKFLOWS / 2);
    int source = random.nextBoolean() ? RestorableCluster.SPARE : cluster.leader();
    WorkflowEngine engine = cluster.engine(source);
    cluster.await("the source has the queues", () -> engine.views().queues().size() == 2);
    byte[] backup = cluster.backup(source);
    List<String> saved =
        paymentsByKey.keySet().stream().filter(key -> isRecorded(engine, key)).toList();
    startSome(cluster, random, WORKFLOWS);
    Set<String> touched =
        paymentsByKey.entrySet().stream()
            .filter(paid -> !saved.contains(paid.getKey()))
            .map(paid -> payer(paid.getValue()))
            .collect(Collectors.toSet());
    Set<String> held = new TreeSet<>(touched);

    executed.clear();
    cluster = cluster.restore(seed, backup, true);
    for (String id : programs.keySet()) {
      send(cluster, id, true);
    }
    disturb(cluster, random);
    if (random.nextInt(3) == 0) {
      cluster = cluster.restore(seed, cluster.backup(cluster.leader()), random.nextBoolean());
    }
    assertThat(executed).as("executed while all were held").isEmpty();

    cluster.client.recovery().resumeExcept(held);
    do {
      disturb(cluster, random);
      assertThat(executed).as("executed while held").noneMatch(held::contains);
      assertThat(cluster.client.recovery().heldIds()).containsExactlyElementsOf(held);
      List<String> reviewed = held.stream().filter(_ -> random.nextBoolean()).toList();
      cluster.client.recovery().resume(reviewed);
      held.removeAll(reviewed);
    } while (!held.isEmpty());
    disturb(cluster, random);

    RaftoralClient client = cluster.client;
    for (String id : programs.keySet()) {
      cluster.await(
          id + " completes: " + programs,
          () -> client.describe(id).summary().status() == RunStatus.COMPLETED);
    }
    programs.forEach((id, program) ->
        expectedPayments(id, program)
            .forEach(payment -> {
              boolean reviewed = touched.contains(payer(payment));
              assertThat(Collections.frequency(paymentsByKey.values(), payment))
                  .as("%s in %s of %s", payment, paymentsByKey, programs)
                  .isBetween(1, reviewed ? 2 : 1);
            }));
  }

  private static String payer(String payment) {
    return payment.substring(0, payment.lastIndexOf('/'));
  }

  private boolean isRecorded(WorkflowEngine engine, String key) {
    String payment = Objects.requireNonNull(paymentsByKey.get(key));
    String[] parts = key.split("/", -1);
    HistoryPage page = engine.views().history(payer(payment), parts[parts.length - 2] + ".");
    return page != null
        && engine.envelopes().showText(page.entries().toString()).contains('"' + payment + '"');
  }

  private void startSome(RestorableCluster cluster, Random random, int total) {
    while (programs.size() < total) {
      String id = "w" + programs.size();
      programs.put(
          id,
          random
              .ints(5, 0, STEPS.length())
              .mapToObj(i -> STEPS.substring(i, i + 1))
              .collect(Collectors.joining()));
      options.put(
          id,
          random.nextInt(3) == 0 ? StartOptions.DEFAULT.withQueue("orders") : StartOptions.DEFAULT);
      send(cluster, id, random.nextBoolean());
      cluster.run(random.nextInt(400));
    }
  }

  /** Sends or resends a start and its signals, as an outbox and a message consumer would. */
  private void send(RestorableCluster cluster, String id, boolean signals) {
    String program = Objects.requireNonNull(programs.get(id));
    WorkflowHandle<String> run =
        cluster.client.start(type, id, program, Objects.requireNonNull(options.get(id)));
    for (int i = 0; signals && i < program.length(); i++) {
      if (program.charAt(i) == 's') {
        run.signal("go", "signal-" + i, "");
      }
    }
  }

  /** May leave a node down, so that it learns of the next change from a snapshot. */
  private static void disturb(RestorableCluster cluster, Random random) {
    cluster.run(random.nextInt(1_500));
    if (random.nextInt(3) == 0) {
      IntStream.rangeClosed(1, 3).forEach(cluster.control::kill);
    }
    IntStream.rangeClosed(1, 3).forEach(cluster.control::restart);
    cluster.run(2_000);
    if (random.nextBoolean()) {
      cluster.control.kill(1 + random.nextInt(3));
    }
  }
}
