package io.raftoral.examples.manual;

import io.raftoral.examples.embed.Checkout;
import io.raftoral.workflow.NodeHealth;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralNode;
import java.nio.file.Path;
import java.time.Duration;

/** The examples of docs/members.md. */
interface MembersPage {
  default void replaceNode(RaftoralClient client, Path dir) {
    client.addNode("n4", "10.0.0.4:7101");
    Raftoral.node("n4")
        .listen("10.0.0.4:7101")
        .join("10.0.0.1:7101,10.0.0.2:7101")
        .dataDir(dir)
        .register(Checkout.class)
        .start();
    client.removeNode("n3");
  }

  default NodeHealth shutDown(RaftoralNode node) {
    node.close(Duration.ofSeconds(20));
    node.transferLeadership();
    NodeHealth health = node.health();
    return health;
  }
}
