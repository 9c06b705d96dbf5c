package io.raftoral.benchmarks.cluster;

import io.raftoral.benchmarks.load.Await;
import io.raftoral.benchmarks.load.ClosedLoop;
import io.raftoral.benchmarks.load.OtherJvm;
import io.raftoral.workflow.NodeListener;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.WorkflowType;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Runs workflows of side effects on nodes with the default configuration, each in its own JVM. The
 * client is in this JVM.
 */
public final class ProcessLoad implements AutoCloseable {
  private static final String READY = "ready";

  private final List<Process> processes = new ArrayList<>();
  private final ExecutorService callers = Executors.newVirtualThreadPerTaskExecutor();
  private final AtomicLong runs = new AtomicLong();
  private final WorkflowType<Integer, Integer> type;
  private final RaftoralClient client;
  private final int steps;

  /**
   * Starts the nodes with this JVM's maximum heap size, and waits until all have caught up. They
   * exit with this JVM.
   */
  public ProcessLoad(int nodes, Path directory, int steps, int valueBytes) throws IOException {
    this.steps = steps;
    type = type(valueBytes);
    NodeArguments arguments = NodeArguments.of(nodes, _ -> "127.0.0.1", directory, Owners.LEADER);
    List<String> flags = List.of("-Xmx" + (Runtime.getRuntime().maxMemory() >> 20) + "m");
    for (int node = 1; node <= nodes; node++) {
      List<String> command =
          OtherJvm.command(
              flags,
              ProcessLoad.class.getName(),
              arguments.forNode(node, String.valueOf(valueBytes)));
      processes.add(new ProcessBuilder(command).redirectError(Redirect.INHERIT).start());
    }
    for (Process process : processes) {
      if (process.inputReader().lines().noneMatch(READY::equals)) {
        throw new IOException("a node exited during startup; see its error output");
      }
    }
    client = RaftoralClient.connect(arguments.addresses(), Duration.ofMinutes(1));
  }

  private static WorkflowType<Integer, Integer> type(int valueBytes) {
    return new StepWorkflows(valueBytes).type(StepWorkflows.Kind.EFFECT);
  }

  /** Keeps {@code concurrent} workflows in flight, and measures them. May be called again. */
  public ClosedLoop.Outcome run(int concurrent, double warmSeconds, double seconds)
      throws InterruptedException {
    Runnable workflow = () -> client.start(type, "run-" + runs.incrementAndGet(), steps).result();
    ClosedLoop.Outcome outcome =
        new ClosedLoop(
                concurrent,
                (number, loop) ->
                    loop.endsWith(number, CompletableFuture.runAsync(workflow, callers)))
            .run(warmSeconds, seconds);
    if (!processes.stream().allMatch(Process::isAlive)) {
      throw new IllegalStateException("a node exited, so the measurement is invalid");
    }
    return outcome;
  }

  @Override
  public void close() {
    callers.shutdownNow();
    client.close();
    processes.forEach(process -> process.destroyForcibly().onExit().join());
  }

  /** Runs one node until it fails or its standard input is closed. */
  public static void main(String[] args) throws IOException {
    NodeListener exitOnFailure =
        new NodeListener() {
          @Override
          public void failed(String node, Throwable cause) {
            cause.printStackTrace();
            Runtime.getRuntime().halt(1);
          }
        };
    try (RaftoralNode node =
        NodeArguments.builder(args)
            .register(type(Integer.parseInt(args[4])))
            .listener(exitOnFailure)
            .start()) {
      Await.until("the node to catch up", () -> node.health().caughtUp());
      System.out.println(READY);
      while (System.in.read() >= 0) {}
    }
  }
}
