package io.raftoral.examples.embed;

import io.raftoral.workflow.Owners;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import java.nio.file.Path;
import java.time.Duration;

/** A service that embeds a node, as in the README. {@link CheckoutServer} puts it behind HTTP. */
public final class CheckoutService implements AutoCloseable {
  private final Payments payments = new Payments.Demo();
  private final RaftoralNode node;

  /** Starts this process's node. */
  public CheckoutService(String name, String listen, String peers, Path data) {
    node =
        Raftoral.node(name)
            .listen(listen)
            .peers(peers)
            .dataDir(data)
            .owners(Owners.EVERY_NODE)
            .retention(Duration.ofDays(30))
            .register(Checkout.class, payments)
            .start();
  }

  /** Works on any thread and any node. Repeating an order's ID returns the same receipt. */
  public String checkout(Order order) {
    var run = node.client().start(Checkout::run, "order-" + order.id(), order);
    return run.result();
  }

  /** Lets running side effects finish. The other nodes take over the open workflows. */
  @Override
  public void close() {
    node.close(Duration.ofSeconds(20));
  }
}
