package io.raftoral.benchmarks.workflow;

import io.raftoral.workflow.Owners;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;

/**
 * Starts one node, prints the result of one workflow and exits, so that {@code time} shows the cost
 * of startup. It uses only the API of 0.6.0, and therefore also runs with that release's jars.
 */
public final class FirstResult {
  private FirstResult() {}

  /** Creates a new data directory in the temporary directory, and leaves it there. */
  public static void main(String[] args) throws IOException {
    Path data = Files.createTempDirectory("raftoral-first-result");
    RaftoralNode node =
        Raftoral.node("n1")
            .listen("127.0.0.1:27431")
            .peers("n1=127.0.0.1:27431")
            .dataDir(data)
            .owners(Owners.EVERY_NODE)
            .retention(Duration.ofDays(30))
            .register(StartupCheckout.class)
            .start();
    var order = new StartupCheckout.Order("1", 1999);
    System.out.println(node.client().start(StartupCheckout::run, "order-1", order).result());
    // Closing the node would add to the measurement.
    System.exit(0);
  }
}
