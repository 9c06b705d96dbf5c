package io.raftoral.cli.storm;

import io.raftoral.cli.process.NodeProcesses;
import io.raftoral.cli.text.Counted;
import io.raftoral.cli.text.EventLog;
import io.raftoral.examples.load.Errand;
import io.raftoral.examples.service.LedgerServer;
import io.raftoral.workflow.ClientOptions;
import io.raftoral.workflow.ClusterStatus;
import io.raftoral.workflow.NodeStatus;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * Runs a chaos test, called a storm. It starts three node processes, injects faults while clients
 * run workflows, and reconciles the results with a ledger, an external service that records every
 * side effect execution.
 */
final class Storm {
  private static final int NODE_HEAP_MB = 768;

  /** How long one request is tried before its client repeats it. */
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(20);

  /** How long the nodes may take to converge at the end. */
  private static final Duration CONVERGENCE_TIMEOUT = Duration.ofMinutes(2);

  private final Plan plan;
  private final Path directory;
  private final EventLog events;

  /**
   * The parameters of a storm.
   *
   * @param workflows the number of workflows
   * @param request each workflow's input
   * @param strikes the number of kills
   * @param pause the interval between kills
   * @param seed the random seed
   * @param rough whether to add partitions, slow disks, data loss and member replacements
   */
  record Plan(
      int workflows,
      Errand.Request request,
      int strikes,
      Duration pause,
      long seed,
      boolean rough,
      Owners owners) {}

  Storm(Plan plan, Path directory, EventLog events) {
    this.plan = plan;
    this.directory = directory;
    this.events = events;
  }

  /**
   * Runs the storm.
   *
   * @throws IllegalStateException if a node does not start again, or the nodes do not agree in the
   *     end
   */
  Reconciliation run() throws IOException, InterruptedException {
    try (LedgerServer ledger = LedgerServer.start();
        NodeProcesses nodes =
            plan.rough()
                ? NodeProcesses.withLinks(directory, NODE_HEAP_MB, options(ledger))
                : new NodeProcesses(directory, NODE_HEAP_MB, options(ledger));
        ScheduledExecutorService scheduler =
            Executors.newSingleThreadScheduledExecutor(Thread.ofVirtual().factory())) {
      nodes.start(NodeProcesses.NAMES);
      events.event("three nodes are running, with data and logs in " + directory);
      try (RaftoralClient client =
          RaftoralClient.connect(
              ClientOptions.of(nodes.addresses()).withTimeout(REQUEST_TIMEOUT))) {
        NodeKiller killer =
            new NodeKiller(
                nodes,
                client,
                events,
                new Random(plan.seed()),
                plan.strikes(),
                plan.pause(),
                plan.rough());
        StormWorkload load =
            new StormWorkload(client, plan.request(), plan.workflows(), killer, plan.strikes());
        List<CompletableFuture<Void>> injectors = new ArrayList<>();
        injectors.add(startThread("killer", killer::run));
        if (plan.rough()) {
          NetworkAndDiskFaults faults =
              new NetworkAndDiskFaults(
                  nodes, killer, directory, events, new Random(plan.seed() + 1));
          injectors.add(startThread("disturbances", faults::run));
          injectors.add(
              startThread(
                  "operator",
                  new MemberReplacer(nodes, client, killer, plan.strikes(), events)::run));
        }
        var progress =
            scheduler.scheduleWithFixedDelay(
                () ->
                    events.progress(
                        () -> load.progress() + ", " + Counted.of(ledger.calls().size(), "effect")),
                1,
                1,
                TimeUnit.SECONDS);
        List<ClientReport> reports = load.run();
        injectors.forEach(CompletableFuture::join);
        progress.cancel(false);
        events.event("all workflows have finished; " + load.progress());
        awaitAgreement(client);
        events.event("the nodes' states match");
        return Reconciliation.of(plan.request(), reports, ledger.calls());
      }
    } finally {
      events.done();
    }
  }

  private String[] options(LedgerServer ledger) {
    return new String[] {"--effects-url", ledger.url(), "--owners", plan.owners().toString()};
  }

  /** A fault injector that runs concurrently with the clients. */
  @FunctionalInterface
  private interface FaultInjector {
    void run() throws IOException, InterruptedException;
  }

  private static CompletableFuture<Void> startThread(String name, FaultInjector injector) {
    CompletableFuture<Void> end = new CompletableFuture<>();
    Thread.ofPlatform()
        .daemon()
        .name(name)
        .start(() -> {
          try {
            injector.run();
            end.complete(null);
          } catch (IOException | InterruptedException | RuntimeException e) {
            end.completeExceptionally(e);
          }
        });
    return end;
  }

  /** Waits until the replicated state is the same on all nodes. */
  private static void awaitAgreement(RaftoralClient client) throws InterruptedException {
    long endNanos = System.nanoTime() + CONVERGENCE_TIMEOUT.toNanos();
    ClusterStatus status = null;
    while (System.nanoTime() < endNanos) {
      try {
        status = client.clusterStatus();
        if (status.nodes().stream().allMatch(NodeStatus::reachable)
            && status.nodes().stream()
                    .map(node -> node.digestIndex() + node.stateDigest())
                    .distinct()
                    .count()
                == 1) {
          return;
        }
      } catch (RaftoralException e) {
        // A node is busy. Retry until the deadline.
        status = null;
      }
      Thread.sleep(200);
    }
    throw new IllegalStateException(
        "the nodes' states still differ after " + CONVERGENCE_TIMEOUT + ": " + status);
  }
}
