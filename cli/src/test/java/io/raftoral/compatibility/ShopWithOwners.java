package io.raftoral.compatibility;

import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.RaftoralNode;
import java.nio.file.Path;

/**
 * Runs a node of a release's sample shop, the {@link FixtureProgram}, configured so that every node
 * owns runs.
 */
final class ShopWithOwners {
  private ShopWithOwners() {}

  /** Runs a node until the process is stopped. Arguments: {@code NAME LISTEN PEERS DIRECTORY}. */
  public static void main(String[] args) throws ReflectiveOperationException, InterruptedException {
    NodeBuilder builder =
        (NodeBuilder)
            Class.forName(FixtureProgram.MAIN)
                .getMethod("node", String.class, String.class, String.class, Path.class)
                .invoke(null, args[0], args[1], args[2], Path.of(args[3]));
    RaftoralNode node = builder.owners(Owners.EVERY_NODE).start();
    Runtime.getRuntime().addShutdownHook(new Thread(node::close));
    System.out.println(node.name() + " is ready: " + node.address());
    Thread.currentThread().join();
  }
}
