package io.raftoral.benchmarks.cluster;

import io.raftoral.benchmarks.cluster.ServiceCluster.Ending;
import io.raftoral.benchmarks.cluster.ServiceCluster.Kind;
import io.raftoral.benchmarks.cluster.ServiceCluster.Status;
import io.raftoral.benchmarks.load.AssignmentMap;
import io.raftoral.benchmarks.load.Assignments;
import io.raftoral.benchmarks.load.SampleOrder;
import io.raftoral.benchmarks.load.SampleOrders;
import io.raftoral.server.RaftServer;
import io.raftoral.server.RaftServerStatus;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.ImpairedNode;
import io.raftoral.workflow.NodeHealth;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.WorkflowFailedException;
import io.raftoral.workflow.WorkflowInterceptor;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.ConnectException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.json.JsonMapper;

/**
 * A process of a {@link ServiceCluster}: a service that embeds a node and calls it. It reads lines
 * of the form {@code ID REQUEST ARGUMENT}, serves them concurrently, and prints {@code ID
 * RESPONSE}. Takes {@link NodeArguments} and a {@link ServiceCluster.Kind}.
 */
public final class ServiceNode {
  private static final int VALUE_BYTES = 256;
  private static final SampleOrders ORDERS = new SampleOrders(VALUE_BYTES);

  /** The probability that an attempt of a side effect fails. */
  private static volatile double failureRate;

  enum Verb {
    CALL,
    STATUS,
    FAIL_ATTEMPTS
  }

  private ServiceNode() {}

  /** Runs until its input ends, and then shuts down gracefully. */
  public static void main(String[] args) throws IOException {
    Kind kind = Kind.valueOf(args[NodeArguments.EXTRA]);
    if (kind == Kind.RAFT_SERVER) {
      try (RaftServer server =
          RaftServer.builder(args[0])
              .peers(args[2])
              .dataDir(Path.of(args[3], args[0]))
              .insecure()
              .stateMachine(new AssignmentMap())
              .start()) {
        serve((verb, argument) -> respond(server, verb, argument));
      }
    } else {
      try (RaftoralNode node =
          NodeArguments.builder(args)
              .insecure()
              .retention(Duration.ofDays(30))
              .avoidSlowNodes(kind == Kind.AVOIDING)
              .interceptor(new FailingDatabase())
              .register(OrderWorkflow.class)
              .start()) {
        serve((verb, argument) -> respond(node, verb, argument));
      }
    }
  }

  private static void serve(BiFunction<Verb, String, Object> service) throws IOException {
    BufferedReader in =
        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    for (String line = in.readLine(); line != null; line = in.readLine()) {
      String[] words = line.split(" ", 3);
      Thread.startVirtualThread(() -> {
        Object response;
        try {
          response = service.apply(Verb.valueOf(words[1]), words[2]);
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
      case FAIL_ATTEMPTS -> {
        failureRate = Double.parseDouble(argument);
        yield Ending.OK;
      }
    };
  }

  private static Status status(RaftoralNode node) {
    NodeHealth health = node.health();
    List<ImpairedNode> impaired = node.client().impairedNodes();
    return new Status(
        node.name(),
        System.nanoTime(),
        health.leads(),
        health.available(),
        impaired.stream().map(ImpairedNode::node).toList(),
        impaired.stream()
            .filter(each -> !each.state().equals("suspect"))
            .map(ImpairedNode::node)
            .toList());
  }

  private static Object respond(RaftServer server, Verb verb, String argument) {
    if (verb == Verb.STATUS) {
      RaftServerStatus status = server.status();
      return JsonMapper.shared()
          .writeValueAsString(
              new Status(
                  status.name(), System.nanoTime(), status.isLeader(), true, List.of(), List.of()));
    }
    long number = Long.parseLong(argument);
    byte[] result = server.submit(Assignments.command(number, VALUE_BYTES)).join();
    return ByteBuffer.wrap(result).getLong() == number ? Ending.OK : Ending.WRONG;
  }

  private static final class FailingDatabase implements WorkflowInterceptor {
    @Override
    public <T extends @Nullable Object> T effect(EffectContext effect, Callable<T> attempt)
        throws Exception {
      if (ThreadLocalRandom.current().nextDouble() < failureRate) {
        throw new ConnectException("the database is unreachable");
      }
      return attempt.call();
    }
  }
}
