package io.raftoral.workflow.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.StillRunningException;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.Worker;
import io.raftoral.workflow.WorkflowHandle;
import io.raftoral.workflow.WorkflowType;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/** One remote client with very many waits for results, against a real node. */
@Isolated
@Timeout(900)
class ManyWaitsIT {
  /** The number of future chains, each of which starts a run and then waits for its result. */
  private static final int CHAINS = 100_000;

  /**
   * The number of distinct runs. Lower it for a quicker test, in which several chains wait for the
   * same run.
   */
  private static final int RUNS = Integer.getInteger("raftoral.runs", CHAINS);

  private static final int THREADS = 4_000;
  private static final Duration LONG = Duration.ofMinutes(10);
  private static final Duration LEASE = Duration.ofSeconds(5);
  private static final TaskType<Integer, Integer> PAY =
      TaskType.of("pay", Integer.class, Integer.class)
          .withTimeout(Duration.ofDays(1))
          .withRetry(RetryPolicy.NONE);
  private static final WorkflowType<Integer, Integer> ECHO =
      WorkflowType.of("echo", 1, Integer.class, Integer.class, (_, input) -> input);
  private static final WorkflowType<Integer, Integer> ORDER =
      WorkflowType.of(
          "order",
          1,
          Integer.class,
          Integer.class,
          (context, input) -> context.task(PAY, input).withDelivery(Delivery.AT_MOST_ONCE).call());

  @TempDir private Path directory;

  private TestCluster startNode() {
    TestCluster cluster = new TestCluster(directory, 1, ECHO, ORDER);
    cluster.others = (_, builder) -> builder.electionTimeout(Duration.ofSeconds(3));
    return cluster.startAll();
  }

  @Test
  void aHundredThousandChainsAreOutstandingAndSurviveARestartOfTheNode() {
    try (TestCluster cluster = startNode();
        RaftoralClient client = cluster.remote()) {
      client.queues().put("held", QueueLimits.atMost(500));
      client.queues().pause("held");
      RaftoralClient queued =
          client.with(StartOptions.DEFAULT.withRequestId("start").withQueue(QueueEntry.in("held")));
      AtomicInteger started = new AtomicInteger();
      List<CompletableFuture<Integer>> results =
          IntStream.range(0, CHAINS)
              .mapToObj(i ->
                  queued
                      .startAsync(ECHO, "echo-" + i % RUNS, i % RUNS)
                      .whenComplete((_, _) -> started.incrementAndGet())
                      .thenCompose(run -> run.resultAsync(LONG)))
              .toList();
      await().atMost(LONG).until(() -> started.get() == CHAINS);
      assertThat(results.stream().filter(CompletableFuture::isDone).findAny()).isEmpty();

      System.gc();
      long usedBytes = Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory();
      System.out.println("heap of client and node: " + (usedBytes >> 20) + " MiB");

      cluster.killAll();
      cluster.startAll();
      client.queues().resume("held");

      IntStream.range(0, CHAINS)
          .forEach(i -> assertThat(results.get(i).join()).isEqualTo(i % RUNS));
    }
  }

  @Test
  void blockedThreadsDoNotStarveAWorkerOfTheSameClient() {
    CompletableFuture<Integer> paid = new CompletableFuture<>();
    try (TestCluster cluster = startNode();
        RaftoralClient client = cluster.remote();
        Worker _ = client.worker().lease(LEASE).handle(PAY, (_, _) -> paid.get()).start()) {
      WorkflowHandle<Integer> run = client.start(ORDER, "order", 0);
      var results =
          IntStream.range(0, THREADS)
              .mapToObj(_ ->
                  CompletableFuture.supplyAsync(() -> run.result(LONG), Thread::startVirtualThread))
              .toList();

      for (int leases = 0; leases < 3; leases++) {
        assertThatThrownBy(() -> run.result(LEASE)).isInstanceOf(StillRunningException.class);
      }
      paid.complete(7);

      assertThat(results).extracting(CompletableFuture::join).containsOnly(7);
    }
  }
}
