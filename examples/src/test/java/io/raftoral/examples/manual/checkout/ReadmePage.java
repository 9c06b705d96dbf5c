package io.raftoral.examples.manual.checkout;

import io.raftoral.examples.manual.checkout.Checkout.Order;
import io.raftoral.workflow.Raftoral;
import java.nio.file.Path;

/** The node of the README. */
interface ReadmePage {
  default String checkOut(Path data, Checkout.Shop shop, Order order) {
    try (var node = Raftoral.node().dataDir(data).register(Checkout.class, shop).start()) {
      return node.client().start(Checkout::run, "order-42", order).result();
    }
  }
}
