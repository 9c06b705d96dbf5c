package io.raftoral.benchmarks.cluster;

import io.raftoral.benchmarks.cluster.ServiceCluster.Ending;
import io.raftoral.benchmarks.cluster.ServiceCluster.Status;
import io.raftoral.benchmarks.load.SampleOrder;
import io.raftoral.benchmarks.load.SampleOrders;
import io.raftoral.workflow.ImpairedNode;
import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.NodeHealth;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.WorkflowFailedException;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import tools.jackson.databind.json.JsonMapper;

/**
 * A process of a {@link ServiceCluster}: a service that embeds a node and calls it. It reads lines
 * of the form {@code ID REQUEST ARGUMENT}, serves them concurrently, and prints {@code ID
 * RESPONSE}. Its arguments are a name, an address, the peers, a data directory, and whether every
 * node owns runs.
 */
public final class ServiceNode {
  private static final int VALUE_BYTES = 256;
  private static final SampleOrders ORDERS = new SampleOrders(VALUE_BYTES);

  enum Verb {
    CALL,
    STATUS
  }

  private ServiceNode() {}

  /** Runs until its input ends, and then shuts down gracefully. */
  public static void main(String[] args) throws IOException {
    NodeBuilder builder =
        Raftoral.node(args[0])
            .listen(args[1])
            .peers(args[2])
            .dataDir(Path.of(args[3]))
            .insecure()
            .register(OrderWorkflow.class);
    if (Boolean.parseBoolean(args[4])) {
      builder.owners(Owners.EVERY_NODE);
    }
    try (RaftoralNode node = builder.start()) {
      serve(node);
    }
  }

  private static void serve(RaftoralNode node) throws IOException {
    BufferedReader in =
        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    for (String line = in.readLine(); line != null; line = in.readLine()) {
      String[] words = line.split(" ", 3);
      Thread.startVirtualThread(() -> {
        Object response;
        try {
          response = respond(node, Verb.valueOf(words[1]), words[2]);
        } catch (WorkflowFailedException _) {
          response = Ending.FAILED;
        } catch (RuntimeException e) {
          System.err.println(words[1] + " " + words[2] + ": " + e);
          response = Ending.UNANSWERED;
        }
        System.out.println(words[0] + " " + response);
      });
    }
  }

  private static Object respond(RaftoralNode node, Verb verb, String argument) {
    return switch (verb) {
      case CALL -> {
        SampleOrder order = ORDERS.forStep(argument, 0);
        SampleOrder result =
            node.client().start(OrderWorkflow::run, "order-" + argument, order).result();
        yield result.equals(new SampleOrder(order.id(), order.items().reversed()))
            ? Ending.OK
            : Ending.WRONG;
      }
      case STATUS -> JsonMapper.shared().writeValueAsString(status(node));
    };
  }

  private static Status status(RaftoralNode node) {
    NodeHealth health = node.health();
    List<String> impaired = node.client().impairedNodes().stream().map(ImpairedNode::node).toList();
    return new Status(node.name(), health.leads(), health.available(), impaired);
  }
}
