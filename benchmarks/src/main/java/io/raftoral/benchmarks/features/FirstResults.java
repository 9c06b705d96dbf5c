package io.raftoral.benchmarks.features;

import io.raftoral.benchmarks.features.FeatureWorkflow.Input;
import io.raftoral.benchmarks.features.FeatureWorkflow.Kind;
import io.raftoral.simulation.junit.VirtualCluster;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import java.nio.file.Path;

/**
 * A new project's first program or test, which prints the sum of its runs' results. The arguments
 * are {@code node} or {@code simulated}, the number of runs, a seed and a data directory.
 */
final class FirstResults {
  private FirstResults() {}

  public static void main(String[] args) {
    Input input = new Input(Kind.ECHO, Integer.parseInt(args[1]), Long.parseLong(args[2]), 0, "");
    long sum = args[0].equals("node") ? onNode(input, Path.of(args[3])) : simulated(input);
    System.out.println("sum " + sum);
    // Closing the node would add to the measurement.
    Runtime.getRuntime().halt(0);
  }

  private static long onNode(Input input, Path data) {
    RaftoralNode node = Raftoral.node().dataDir(data).register(FeatureWorkflow.class).start();
    long sum = 0;
    for (int i = 0; i < input.size(); i++) {
      sum += node.client().start(FeatureWorkflow::run, "run-" + i, input.echo(i)).result();
    }
    return sum;
  }

  /** Gives each run its own three nodes, as each test would have. */
  private static long simulated(Input input) {
    long sum = 0;
    for (int i = 0; i < input.size(); i++) {
      try (VirtualCluster cluster = VirtualCluster.of(3).register(FeatureWorkflow.class).open()) {
        sum += cluster.start(FeatureWorkflow::run, "run", input.echo(i)).result();
      }
    }
    return sum;
  }
}
