package io.raftoral.examples.embed;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.examples.embed.EmbeddingExample.Order;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.TypedRun;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the examples of the README and of the plain API's page. */
@Tag("quick")
class ReadmeExampleTest {

  @Test
  void oneNodeRunsBothWorkflows(@TempDir Path dir) {
    var type = EmbeddingExample.type(new Payments.Demo());
    try (RaftoralNode node =
        Raftoral.node("n1")
            .listen("127.0.0.1:0")
            .peers("n1=127.0.0.1:0")
            .dataDir(dir)
            .register(type)
            .register(Checkout.class, new Payments.Demo())
            .start()) {
      var plain = node.client().start(type, "order-41", new Order("order-41", 1999));
      TypedRun<Checkout, String> run =
          node.client().start(Checkout::run, "order-42", new Order("order-42", 1999));
      assertThat(run.query(Checkout::status)).isIn("NEW", "PAID");
      assertThat(run.result()).startsWith("receipt for 1999 cents");
      assertThat(run.query(Checkout::status)).isEqualTo("PAID");
      assertThat(plain.result()).startsWith("receipt for 1999 cents");
    }
  }
}
