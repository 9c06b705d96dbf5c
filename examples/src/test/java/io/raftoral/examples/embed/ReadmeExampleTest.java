package io.raftoral.examples.embed;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.examples.embed.EmbeddingExample.Order;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.TypedRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks that the examples in the README and the guide match this module's code, and runs them. */
class ReadmeExampleTest {

  @ParameterizedTest
  @ValueSource(strings = {"EmbeddingExample", "Checkout", "CheckoutService"})
  void theDocsMatchTheCompiledExample(String name) throws IOException {
    Path root = Path.of(System.getProperty("raftoral.root"));
    String source =
        Files.readString(
            root.resolve("examples/src/main/java/io/raftoral/examples/embed/" + name + ".java"));
    String shown =
        source.substring(source.indexOf("// README begin\n") + 16, source.indexOf("// README end"));
    String pages =
        Files.readString(root.resolve("README.md"))
            + Files.readString(root.resolve("docs/plain-api.md"));
    assertThat(pages).contains(shown.stripTrailing().stripIndent());
  }

  @Test
  void oneNodeRunsBothWorkflows(@TempDir Path dir) {
    try (RaftoralNode node =
        Raftoral.node("n1")
            .listen("127.0.0.1:0")
            .peers("n1=127.0.0.1:0")
            .dataDir(dir)
            .register(EmbeddingExample.CHECKOUT)
            .register(Checkout.class)
            .start()) {
      var plain =
          node.client().start(EmbeddingExample.CHECKOUT, "order-41", new Order("order-41", 1999));
      TypedRun<Checkout, String> run =
          node.client().start(Checkout::run, "order-42", new Order("order-42", 1999));
      assertThat(run.query(Checkout::status)).isIn("NEW", "PAID");
      assertThat(run.result()).startsWith("receipt for 1999 cents");
      assertThat(run.query(Checkout::status)).isEqualTo("PAID");
      assertThat(plain.result()).startsWith("receipt for 1999 cents");
    }
  }
}
