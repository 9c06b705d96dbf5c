package com.example.boot3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftoral.spring.boot.NodeBuilderCustomizer;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.WorkflowType;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.actuate.health.HealthEndpoint;
import org.springframework.boot.actuate.health.Status;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;

/** The probes of a node on Spring Boot 3.5. */
@Timeout(120)
class NodeProbesIT {
  @EnableAutoConfiguration
  static class Service {}

  @TempDir private Path directory;

  private ConfigurableApplicationContext start(String name, String step, String... settings) {
    WorkflowType<String, String> type =
        WorkflowType.of(
            "wait",
            1,
            String.class,
            String.class,
            (context, input) ->
                context.compute(step, String.class, () -> input)
                    + context.receive("go", String.class));
    NodeBuilderCustomizer register = node -> node.register(type);
    return new SpringApplicationBuilder(Service.class)
        .initializers(context -> context.getBeanFactory().registerSingleton("register", register))
        .properties(
            "spring.config.name=none",
            "spring.application.name=probes",
            "raftoral.node=" + name,
            "raftoral.data-dir=" + directory.resolve(name),
            "raftoral.replay-check=enforce",
            "raftoral.transactions.create-tables=true",
            "logging.file.name=" + directory.resolve("log"),
            "management.endpoint.health.probes.enabled=true")
        .properties(settings)
        .run();
  }

  private static Status probe(ConfigurableApplicationContext service, String group) {
    return service.getBean(HealthEndpoint.class).healthForPath(group).getStatus();
  }

  private static String peer(String name) throws IOException {
    try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      return "raftoral.peers." + name + "=127.0.0.1:" + free.getLocalPort();
    }
  }

  @Test
  void withoutAQuorumTheNodeStartsAndWarnsButIsNotReady() throws IOException {
    try (var service = start("n1", "first", peer("n1"), peer("n2"), peer("n3"))) {
      assertThat(probe(service, "readiness")).isEqualTo(Status.OUT_OF_SERVICE);
      assertThat(probe(service, "liveness")).isEqualTo(Status.UP);
      assertThat(directory.resolve("log")).content().contains("need Spring Boot 4");
    }
  }

  @Test
  void aBuildThatFailsTheReplayCheckIsNotReady() throws IOException {
    String[] peers = {peer("n1"), peer("n2")};
    try (var old = start("n1", "first", peers)) {
      try (var service = start("n2", "first", peers)) {
        await().forever().until(() -> probe(service, "readiness").equals(Status.UP));
        RaftoralClient client = old.getBean(RaftoralClient.class);
        client.start("wait", "a", "\"x\"");
        await().forever().until(() -> client.describe("a").toString().contains("first"));
      }
      try (var service = start("n2", "renamed", peers)) {
        RaftoralNode node = service.getBean(RaftoralNode.class);
        await()
            .forever()
            .until(
                node::health,
                health ->
                    health.caughtUp()
                        && health.gated()
                        && health.problems().stream()
                            .anyMatch(each -> each.kind().equals("replay-check")));
        assertThat(probe(service, "readiness")).isEqualTo(Status.OUT_OF_SERVICE);
      }
    }
  }
}
