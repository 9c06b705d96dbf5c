package io.raftoral.examples.payments;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import java.net.http.HttpClient;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the payment example in both APIs, on a real node. */
@Tag("quick")
class RealNodeCheckoutTest {
  @Test
  void oneNodeRunsBothWorkflows(@TempDir Path dir) {
    try (PaymentServer server = new PaymentServer();
        HttpClient http = HttpClient.newHttpClient()) {
      Payments payments = new Payments(http, server.uri(), PaymentServer.API_KEY);
      var type = PlainCheckout.type(payments);
      try (RaftoralNode node =
          Raftoral.node("n1")
              .listen("127.0.0.1:0")
              .peers("n1=127.0.0.1:0")
              .dataDir(dir)
              .register(type)
              .register(CardCheckout.class, payments)
              .start()) {
        var plain = node.client().start(type, "order-41", new Order("41", 500, "card"));
        var run = node.client().start(CardCheckout::run, "order-42", new Order("42", 1999, "card"));

        assertThat(run.result()).isIn("pi_1", "pi_2").isNotEqualTo(plain.result());
        assertThat(run.query(CardCheckout::status)).isEqualTo("PAID");
        assertThat(server.ledger.chargedCents()).isEqualTo(2499);
      }
    }
  }
}
