package io.raftoral.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftoral.raft.BootstrapPolicy;
import io.raftoral.transport.testing.FreePorts;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.RefusedException;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.ssl.SslAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

/** Starts two of three initial members, of which one is a Spring application. */
class BootstrapPropertyTest {
  @ParameterizedTest
  @CsvSource({
    "raftoral.standby=false, false",
    "raftoral.kubernetes.managed=true, false",
    "raftoral.bootstrap=majority, true"
  })
  @Tag("long")
  void allInitialMembersAreRequiredByDefault(
      String property, boolean bootstraps, @TempDir Path root) {
    String second = "127.0.0.1:" + FreePorts.next();
    String peers =
        "n1=127.0.0.1:" + FreePorts.next() + ",n2=" + second + ",n3=127.0.0.1:" + FreePorts.next();
    // This node votes, but its own policy keeps it from being elected.
    try (RaftoralNode voter =
        Raftoral.node("n2")
            .cluster("shop")
            .listen(second)
            .peers(peers)
            .dataDir(root.resolve("n2"))
            .bootstrap(BootstrapPolicy.ALL)
            .electionTimeout(Duration.ofMillis(500))
            .start()) {
      new ApplicationContextRunner()
          .withConfiguration(
              AutoConfigurations.of(SslAutoConfiguration.class, RaftoralAutoConfiguration.class))
          .withPropertyValues(
              property,
              "raftoral.cluster=shop",
              "raftoral.node=n1",
              "raftoral.listen=" + peers.substring(3, peers.indexOf(',')),
              "raftoral.peers=" + peers,
              "raftoral.election-timeout=200ms",
              "raftoral.client.timeout=2s",
              "raftoral.data-dir=" + root.resolve("n1"))
          .run(context -> {
            RaftoralNode node = context.getBean(RaftoralNode.class);
            if (bootstraps) {
              await().atMost(Duration.ofMinutes(1)).until(() -> voter.health().term() > 0);
            } else {
              assertThatThrownBy(() -> node.client().queues().list())
                  .isInstanceOf(RefusedException.class);
              assertThat(node.health().term()).isZero();
            }
          });
    }
  }
}
