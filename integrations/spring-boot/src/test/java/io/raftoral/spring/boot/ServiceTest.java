package io.raftoral.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftoral.spring.boot.service.Service;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.Queues;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.Schedules;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;

/** Tests a service that is configured by {@code application.properties}. */
@SpringBootTest(classes = Service.class, properties = "raftoral.transactions.create-tables=true")
@DirtiesContext // closes the node before its directory is deleted
class ServiceTest {
  @TempDir private static Path directory;

  @Autowired private RaftoralClient client;
  @Autowired private Schedules schedules;
  @Autowired private Queues queues;

  /** Overrides the directory and the port, since the file's port may be in use. */
  @DynamicPropertySource
  static void overrideProperties(DynamicPropertyRegistry properties) {
    properties.add("raftoral.data-dir", () -> directory.resolve("data"));
    properties.add("raftoral.peers.n1", () -> "127.0.0.1:0");
    properties.add("raftoral.queues.payments.running", () -> 50);
    properties.add("raftoral.queues.payments.rate", () -> 200);
    properties.add("raftoral.queues.payments.running-per-key", () -> 1);
  }

  @Test
  void aWorkflowIsGivenABeanThatUsesTheClientItself() {
    assertThat(client.start(Service.Checkout::run, "o-1", "o-1").result())
        .isEqualTo("o-1 by o-1 1 PAID");
    assertThat(schedules.list()).isEmpty();
  }

  @Test
  void queuesAreDeclaredByTheSettings() {
    await().atMost(Duration.ofSeconds(60)).until(() -> !queues.list().isEmpty());
    assertThat(queues.describe("payments").limits())
        .isEqualTo(
            QueueLimits.atMost(50).withRate(200, Duration.ofSeconds(1)).withRunningPerKey(1));
  }
}
