package io.raftoral.examples.payments;

import static io.raftoral.examples.payments.PaymentServer.Operation.CONFIRM;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftoral.transport.testing.FreePorts;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs three nodes, and stops the owner while the provider is confirming. */
@Timeout(180)
class CheckoutFailoverTest {
  private static final Duration PATIENCE = Duration.ofMinutes(1);

  @AutoClose private final PaymentServer server = new PaymentServer();
  private final Payments payments =
      new Payments(SimulatedPayments.HTTP, server.uri(), PaymentServer.API_KEY);
  private final Map<String, RaftoralNode> nodes = new TreeMap<>();
  private final CompletableFuture<Boolean> confirming = new CompletableFuture<>();
  private final CompletableFuture<Boolean> released = new CompletableFuture<>();

  @AfterEach
  void closeNodes() {
    released.complete(true);
    nodes.values().forEach(RaftoralNode::close);
  }

  @Test
  void theNextOwnerRetriesAConflictAndChargesOnce(@TempDir Path data) {
    Map<String, String> addresses = new TreeMap<>();
    Stream.of("n1", "n2", "n3").forEach(n -> addresses.put(n, "127.0.0.1:" + FreePorts.next()));
    String peers = addresses.entrySet().stream().map(Object::toString).collect(joining(","));
    addresses.forEach((name, listen) -> start(name, listen, peers, data.resolve(name)));
    server.before(
        CONFIRM,
        () -> {
          confirming.complete(true);
          released.join();
        });
    Order order = new Order("42", 1999, "card");
    anyNode().client().start(CardCheckout::run, "order-42", order);
    await().atMost(PATIENCE).until(confirming::isDone);

    String owner =
        await()
            .atMost(PATIENCE)
            .until(() -> anyNode().client().describe("order-42").owner(), Objects::nonNull);
    Objects.requireNonNull(nodes.remove(owner)).close(Duration.ZERO);
    await().atMost(PATIENCE).until(() -> server.responses(CONFIRM).contains(409));
    released.complete(true);

    assertThat(checkout(anyNode(), order)).isEqualTo("pi_1");
    assertThat(server.ledger.statuses()).containsExactly("succeeded");
    assertThat(server.ledger.chargedCents()).isEqualTo(1999);
  }

  private RaftoralNode anyNode() {
    return nodes.values().iterator().next();
  }

  private void start(String name, String listen, String peers, Path data) {
    RaftoralNode node =
        Raftoral.node(name)
            .listen(listen)
            .peers(peers)
            .dataDir(data)
            .register(CardCheckout.class, payments)
            .start();
    nodes.put(name, node);
  }

  private static String checkout(RaftoralNode node, Order order) {
    var run = node.client().start(CardCheckout::run, "order-" + order.id(), order);
    return run.result();
  }
}
