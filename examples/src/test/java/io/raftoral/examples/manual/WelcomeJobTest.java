package io.raftoral.examples.manual;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.simulation.junit.SimulatedCall;
import io.raftoral.simulation.junit.VirtualCluster;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.TaskType;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Runs the background job of docs/side-effects.md. */
class WelcomeJobTest {
  private final Map<String, String> recipientsByKey = new HashMap<>();
  private SimulatedCall nextCall = SimulatedCall.taking(Duration.ZERO);

  private String sendMail(String address, String key) {
    SimulatedCall call = nextCall;
    nextCall = SimulatedCall.taking(Duration.ZERO);
    call.run(() -> recipientsByKey.putIfAbsent(key, address));
    return "sent";
  }

  private RunStatus statusAfterTwoHours(String address) {
    var builder = VirtualCluster.of(1);
    TaskType<String, String> welcome =
        TaskType.of("welcome", String.class, String.class).withTimeout(Duration.ofSeconds(30));
    builder.register(welcome.asJob((to, effect) -> sendMail(to, effect.idempotencyKey())));

    try (VirtualCluster cluster = builder.open()) {
      RaftoralClient client = cluster.client();
      client
          .with(StartOptions.DEFAULT.withTimeout(Duration.ofHours(1)))
          .startJob(welcome, "welcome-" + address, address);
      cluster.advance(Duration.ofHours(2));
      return client.handle("welcome-" + address, String.class).describe().summary().status();
    }
  }

  @Test
  void aLostReplySendsOneMail() {
    nextCall = nextCall.withLostReply();
    assertThat(statusAfterTwoHours("ann")).isEqualTo(RunStatus.COMPLETED);
    assertThat(recipientsByKey.values()).containsExactly("ann");
  }

  @Test
  void aCallThatHangsIsRetried() {
    nextCall = SimulatedCall.taking(Duration.ofDays(1));
    assertThat(statusAfterTwoHours("ann")).isEqualTo(RunStatus.COMPLETED);
    assertThat(recipientsByKey.values()).containsExactly("ann");
  }
}
