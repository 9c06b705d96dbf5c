package io.raftoral.simulation.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.simulation.workflow.SimRuntime;
import io.raftoral.workflow.OverlapPolicy;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.ScheduleOptions;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.engine.state.store.DeferredWork;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Simulated clusters with so small a budget that a cascade, an inbox transfer and a backfill
 * overlap in steps, under random crashes and partitions. {@code -Ddeferred.seeds} runs more seeds.
 */
class RandomDeferredWorkIT {
  private static final List<Integer> NODES = List.of(1, 2, 3);
  private static final int SIGNALS = 30;
  private static final int DUE_TIMES = 30;
  private static final String PADDING = " ".repeat(DeferredWork.RUN_BYTES);

  private final Set<String> called = new HashSet<>();

  private final WorkflowType<String, String> leaf =
      type(
          "leaf",
          (context, input) -> {
            String id = context.workflowId();
            return context
                .sideEffect(
                    "call",
                    String.class,
                    _ -> {
                      called.add(id);
                      if (input.equals("running")) {
                        Objects.requireNonNull(SimRuntime.ofEffect())
                            .sleep(Duration.ofDays(1).toNanos());
                      }
                      return "";
                    })
                .withTimeout(Duration.ofDays(2))
                .withFinishOnCancel(false)
                .call();
          });

  private final WorkflowType<String, String> middle =
      type(
          "middle",
          (context, _) -> {
            context.startChild(leaf, context.workflowId() + "-running", "running");
            return context
                .startChild(leaf, context.workflowId() + "-queued", "", QueueEntry.in("q"))
                .result();
          });

  private final WorkflowType<String, String> root =
      type(
          "root",
          (context, count) -> {
            for (int i = 0; i < Integer.parseInt(count); i++) {
              context.startChild(middle, "m" + i, "");
            }
            return context.receive("never", String.class);
          });

  private final WorkflowType<String, String> reader =
      type(
          "reader",
          (context, input) -> {
            if (input.isEmpty()) {
              return context.continueAsNew(context.receive("continue", String.class));
            }
            List<String> items = new ArrayList<>();
            for (int i = 0; i <= SIGNALS; i++) {
              items.add(context.receive("item", String.class).strip());
            }
            return items.toString();
          });

  private static WorkflowType<String, String> type(String name, WorkflowCode<String, String> code) {
    return WorkflowType.of(name, 1, String.class, String.class, code);
  }

  static LongStream seeds() {
    return LongStream.rangeClosed(1, Long.getLong("deferred.seeds", 100));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void overlappingWorkEndsAsAtomicWorkWould(long seed) {
    Random random = new Random(new SplittableRandom(seed).nextLong());
    RestorableCluster cluster =
        new RestorableCluster(seed, seed % 2 == 0, leaf, middle, root, reader);
    cluster.stepBytes = random.nextLong(1, 3) * DeferredWork.RUN_BYTES;
    RaftoralClient client = cluster.start().client;
    int families = random.nextInt(10, 25);
    client.queues().put("q", QueueLimits.NONE);
    client.queues().pause("q");
    client.start(root, "root", Integer.toString(families));
    client.start(reader, "reader", "");
    IntStream.range(0, SIGNALS)
        .forEach(i -> client.handle("reader").signal("item", "i" + i, i + PADDING));
    client
        .schedules()
        .create(
            "s",
            ScheduleTiming.every(Duration.ofDays(1)),
            leaf,
            PADDING,
            ScheduleOptions.DEFAULT.withOverlap(OverlapPolicy.ALLOW));
    client.schedules().pause("s");
    cluster.await(
        "the family",
        () -> called.size() == families && client.queues().describe("q").waiting() == families);
    Instant start = Instant.ofEpochSecond(1);
    List<Runnable> requests =
        new ArrayList<>(
            List.of(
                () -> {
                  if (random.nextBoolean()) {
                    client.terminate("root", "stop");
                  } else {
                    client.handle("root").cancel("stop");
                  }
                  client.queues().resume("q");
                },
                () -> {
                  client.handle("reader").signal("continue", "continue", "next");
                  cluster.run(random.nextInt(50));
                  client.handle("reader").signal("item", "late", Integer.toString(SIGNALS));
                },
                () ->
                    client
                        .schedules()
                        .backfill("s", start, start.plus(Duration.ofDays(DUE_TIMES)))));
    Collections.shuffle(requests, random);

    boolean wasDeferred = false;
    for (Runnable request : requests) {
      NODES.forEach(node -> cluster.control.slowDisk(node, 5));
      request.run();
      wasDeferred |= NODES.stream().anyMatch(node -> cluster.nextStep(node) > 0);
      injectFault(cluster, random);
    }

    cluster.await(
        "the end of all work",
        () ->
            NODES.stream()
                .allMatch(node ->
                    cluster.control.applied(node) == cluster.control.committed()
                        && cluster.nextStep(node) == 0
                        && cluster.engine(node).status().openRuns() == 0
                        && cluster.engine(node).status().effectsInFlight() == 0));
    assertThat(NODES.stream().map(node -> cluster.engine(node).stateDigest().toString()).distinct())
        .hasSize(1);
    assertThat(wasDeferred).isTrue();
    assertThat(client.queues().describe("q").begun()).isZero();
    assertThat(called).hasSize(families + DUE_TIMES);
    assertThat(client.handle("reader", String.class).result())
        .isEqualTo(IntStream.rangeClosed(0, SIGNALS).boxed().toList().toString());
    NODES.forEach(cluster.control::kill);
  }

  private static void injectFault(RestorableCluster cluster, Random random) {
    cluster.run(random.nextInt(30));
    List<Integer> victims = NODES.stream().filter(_ -> random.nextBoolean()).toList();
    boolean crashes = random.nextBoolean();
    for (int victim : victims) {
      if (crashes) {
        cluster.control.kill(victim);
      } else {
        NODES.stream()
            .filter(node -> node != victim)
            .forEach(node -> cluster.control.cut(node, victim, true));
      }
    }
    cluster.run(1L << random.nextInt(11));
    cluster.control.restoreLinks();
    if (crashes) {
      victims.forEach(cluster.control::restart);
    }
  }
}
