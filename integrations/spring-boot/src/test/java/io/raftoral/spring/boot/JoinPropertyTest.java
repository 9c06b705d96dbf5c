package io.raftoral.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftoral.transport.testing.FreePorts;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.ssl.SslAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

/** An operator adds {@code raftoral.join} to an application whose peers are packaged in its jar. */
class JoinPropertyTest {
  @Test
  void aJoiningNodeListensAtItsEntryInThePeers(@TempDir Path root) {
    String first = "127.0.0.1:" + FreePorts.next();
    String second = "127.0.0.1:" + FreePorts.next();
    try (RaftoralNode member =
        Raftoral.node("n1")
            .cluster("shop")
            .listen(first)
            .peers("n1=" + first)
            .dataDir(root.resolve("n1"))
            .start()) {
      member.client().addNode("n2", second, false);
      new ApplicationContextRunner()
          .withConfiguration(
              AutoConfigurations.of(SslAutoConfiguration.class, RaftoralAutoConfiguration.class))
          .withPropertyValues(
              "raftoral.cluster=shop",
              "raftoral.node=n2",
              "raftoral.peers=n1=" + first + ",n2=" + second,
              "raftoral.join=" + first,
              "raftoral.data-dir=" + root.resolve("n2"))
          .run(context -> {
            assertThat(context).hasNotFailed();
            RaftoralNode node = context.getBean(RaftoralNode.class);
            assertThat(node.address()).isEqualTo(second);
            await().atMost(Duration.ofMinutes(1)).until(() -> node.health().caughtUp());
          });
    }
  }
}
