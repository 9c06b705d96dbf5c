package io.raftoral.examples.embed;

import io.raftoral.examples.embed.EmbeddingExample.Order;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import java.nio.file.Path;
import java.time.Duration;

/** The life of a service that embeds a node, for the README. {@link CheckoutServer} puts it behind HTTP. */
// README begin
public final class CheckoutService implements AutoCloseable {
  private final RaftoralNode node;            // one per process

  public CheckoutService(String name, String listen, String peers, Path data) {
    node =
        Raftoral.node(name).listen(listen).peers(peers).dataDir(data)
            .owners(Owners.EVERY_NODE)        // each node runs a share of the workflows
            .retention(Duration.ofDays(30))   // keep finished runs for 30 days
            .register(Checkout.class)
            .start();
  }

  public String checkout(Order order) {       // any thread, any node; repeating an ID returns the same run
    return node.client().start(Checkout::run, "order-" + order.id(), order).result();
  }

  @Override public void close() {             // the other nodes take over its open workflows
    node.close();
  }
}
// README end
