package io.raftoral.benchmarks.cluster;

import io.raftoral.benchmarks.load.Await;
import io.raftoral.benchmarks.load.ChildJvm;
import io.raftoral.benchmarks.load.ClosedLoop;
import io.raftoral.benchmarks.load.ClusterProcesses;
import io.raftoral.benchmarks.load.Workload;
import io.raftoral.workflow.NodeListener;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.WorkflowType;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Runs workflows of side effects on nodes with the default configuration, each in its own JVM. The
 * client is in this JVM.
 */
public final class ProcessLoad implements Workload {

  private final ClusterProcesses processes;
  private final ExecutorService callers = Executors.newVirtualThreadPerTaskExecutor();
  private final AtomicLong runs = new AtomicLong();
  private final WorkflowType<Integer, Integer> type;
  private final RaftoralClient client;
  private final int steps;

  /**
   * Starts the nodes with this JVM's maximum heap size, and waits until all have caught up. They
   * exit with this JVM.
   */
  public ProcessLoad(Path directory, int steps, int valueBytes)
      throws IOException, InterruptedException {
    this.steps = steps;
    type = type(valueBytes);
    processes = new ClusterProcesses(directory);
    List<String> flags = List.of("-Xmx" + (Runtime.getRuntime().maxMemory() >> 20) + "m");
    for (String name : ClusterProcesses.NAMES) {
      List<String> arguments = NodeArguments.of(processes, name, Owners.LEADER, valueBytes);
      processes.launch(
          name,
          ChildJvm.command(flags, ChildJvm.CLASS_PATH, ProcessLoad.class.getName(), arguments));
    }
    processes.awaitReady(ClusterProcesses.NAMES);
    client = RaftoralClient.connect(processes.addresses(), Duration.ofMinutes(1));
  }

  private static WorkflowType<Integer, Integer> type(int valueBytes) {
    return new StepWorkflows(valueBytes).type(StepWorkflows.Kind.EFFECT);
  }

  @Override
  public ClosedLoop.Outcome run(int concurrent, double warmSeconds, double seconds)
      throws InterruptedException {
    Runnable workflow = () -> client.start(type, "run-" + runs.incrementAndGet(), steps).result();
    ClosedLoop.Outcome outcome =
        ClosedLoop.blocking(concurrent, callers, workflow).run(warmSeconds, seconds);
    processes.names().forEach(name -> processes.process(name).requireAlive());
    return outcome;
  }

  @Override
  public void close() {
    callers.shutdownNow();
    client.close();
    processes.close();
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
            .register(type(Integer.parseInt(args[NodeArguments.EXTRA])))
            .listener(exitOnFailure)
            .start()) {
      Await.until("the node to catch up", () -> node.health().caughtUp());
      System.out.println(args[0] + " is ready: " + args[1]);
      while (System.in.read() >= 0) {}
    }
  }
}
