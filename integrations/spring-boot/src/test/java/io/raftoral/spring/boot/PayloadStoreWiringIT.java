package io.raftoral.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.WorkflowType;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.ssl.SslAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

class PayloadStoreWiringIT {
  private static final WorkflowType<String, String> ECHO =
      WorkflowType.of("echo", 1, String.class, String.class, (context, input) -> input);

  @Test
  void onePropertyGivesNodesAndClientsLargeValues(@TempDir Path data, @TempDir Path values) {
    ApplicationContextRunner application =
        new ApplicationContextRunner()
            .withConfiguration(
                AutoConfigurations.of(RaftoralAutoConfiguration.class, SslAutoConfiguration.class))
            .withPropertyValues(
                "spring.application.name=shop", "raftoral.payload-store.directory=" + values);
    application
        .withPropertyValues(
            "raftoral.node=n1", "raftoral.peers.n1=127.0.0.1:0", "raftoral.data-dir=" + data)
        .withBean("echo", WorkflowType.class, () -> ECHO)
        .run(node -> {
          assertEchoes(node.getBean(RaftoralClient.class), "embedded");
          application
              .withPropertyValues(
                  "raftoral.mode=client",
                  "raftoral.client.addresses=" + node.getBean(RaftoralNode.class).address())
              .run(remote -> assertEchoes(remote.getBean(RaftoralClient.class), "remote"));
        });
  }

  private static void assertEchoes(RaftoralClient client, String id) {
    String large = "x".repeat(5_000_000);
    assertThat(client.start(ECHO, id, large).result().equals(large)).isTrue();
  }
}
