package io.raftoral.workflow.internal.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.IdReuse;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.Signal;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A loop that ends when it is idle processes every acknowledged item, on three real nodes. */
class IdleLoopIT {
  private static final int ITEMS = 10_000;
  private static final int SENDERS = 20;

  @TempDir Path directory;

  @DistributedWorkflow(name = "batcher")
  static class Batcher {
    private final Queue<Integer> work = new ArrayDeque<>();
    private final Map<String, Integer> processed;

    Batcher(Map<String, Integer> processed) {
      this.processed = processed;
    }

    public void run(int idleMs) {
      while (Workflow.await(() -> !work.isEmpty(), Duration.ofMillis(idleMs))) {
        process(work.remove());
      }
    }

    @Signal
    public void add(int item) {
      work.add(item);
    }

    @SideEffect(timeout = "10m")
    void process(int item) {
      processed.put(Workflow.operationKey(), item);
    }
  }

  @ParameterizedTest(name = "{0} workflow IDs, idle after {1} ms, pauses of up to {2} ms")
  @CsvSource({"20, 20, 80", "4, 1, 0"})
  @Timeout(600)
  void everyAcknowledgedItemIsProcessedOnce(int ids, int idleMs, int maxPauseMs) throws Exception {
    Map<String, Integer> processed = new ConcurrentHashMap<>();
    try (TestCluster cluster = new TestCluster(directory, 3);
        ExecutorService senders = Executors.newVirtualThreadPerTaskExecutor()) {
      cluster.owners = Owners.EVERY_NODE;
      cluster.others =
          (_, node) ->
              node.register(Batcher.class, processed).electionTimeout(Duration.ofSeconds(2));
      try (RaftoralClient client = cluster.startAll().remote()) {
        List<Future<?>> sent = new ArrayList<>();
        for (int each = 0; each < SENDERS; each++) {
          int sender = each;
          sent.add(
              senders.submit(() -> {
                Random random = new Random(sender);
                for (int item = sender; item < ITEMS; item += SENDERS) {
                  StartOptions options =
                      StartOptions.DEFAULT.withIdReuse(IdReuse.IF_ENDED).withSignal("add", item);
                  client.with(options).start(Batcher::run, "b" + sender % ids, idleMs);
                  // The pauses aim the signals at the idle timeout. The result must not depend
                  // on them.
                  LockSupport.parkNanos(
                      TimeUnit.MILLISECONDS.toNanos(random.nextInt(maxPauseMs + 1)));
                }
              }));
        }
        for (Future<?> each : sent) {
          each.get();
        }
        IntStream.range(0, ids)
            .forEach(id -> client.handle("b" + id, Void.class).result(TestCluster.MAX_WAIT));
      }
    }

    assertThat(processed.size()).isEqualTo(ITEMS);
    assertThat(Set.copyOf(processed.values()).size()).isEqualTo(ITEMS);
    if (maxPauseMs > 0) {
      long runs =
          processed.keySet().stream()
              .map(key -> key.substring(0, key.lastIndexOf('/')))
              .distinct()
              .count();
      assertThat(runs).as("runs that ended between the signals").isGreaterThan(ids);
    }
  }
}
