package io.raftoral.examples.manual;

import io.raftoral.examples.manual.checkout.Checkout;
import io.raftoral.examples.manual.checkout.Checkout.Shop;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.Replayer;
import java.nio.file.Path;

/** The examples of docs/production.md. */
interface ProductionPage {
  default void start(String name, String listen, String peers, Shop shop) {
    RaftoralNode node =
        Raftoral.node(name)
            .cluster("shop")
            .listen(listen)
            .peers(peers)
            .dataDir(Path.of("/var/lib/shop"))
            .tls(Path.of("certs"))
            .register(Checkout.class, shop)
            .start();
    Runtime.getRuntime().addShutdownHook(new Thread(node::close));
  }

  default void replay(Shop shop) {
    Replayer.ofBackup(Path.of("production.backup"))
        .register(Checkout.class, shop)
        .assertCompatible();
  }
}
