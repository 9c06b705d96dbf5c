package io.raftoral.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftoral.transport.testing.FreePorts;
import io.raftoral.workflow.NodeHealth;
import io.raftoral.workflow.NodeProblem;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.RefusedException;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.availability.ApplicationAvailabilityAutoConfiguration;
import org.springframework.boot.autoconfigure.ssl.SslAutoConfiguration;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.LivenessState;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.boot.health.actuate.endpoint.StatusAggregator;
import org.springframework.boot.health.autoconfigure.application.AvailabilityHealthContributorAutoConfiguration;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.health.contributor.Status;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;

/** Tests the health indicator and the liveness and readiness probes. */
@Tag("quick")
class HealthTest {
  @TempDir private Path directory;

  private ApplicationContextRunner application(String... peers) {
    return new ApplicationContextRunner()
        .withConfiguration(
            AutoConfigurations.of(
                RaftoralAutoConfiguration.class,
                RaftoralHealthAutoConfiguration.class,
                SslAutoConfiguration.class,
                ApplicationAvailabilityAutoConfiguration.class,
                AvailabilityHealthContributorAutoConfiguration.class))
        .withPropertyValues(
            "spring.application.name=shop",
            "raftoral.node=n1",
            "raftoral.election-timeout=200ms",
            "raftoral.data-dir=" + directory,
            "management.health.readinessstate.enabled=true",
            "management.health.livenessstate.enabled=true")
        .withPropertyValues(peers);
  }

  private static Health health(ApplicationContext context, String indicator) {
    return Objects.requireNonNull(context.getBean(indicator, HealthIndicator.class).health());
  }

  /** Publishes the availability events that Spring Boot sends after startup. */
  private static void applicationIsUp(ApplicationContext context) {
    AvailabilityChangeEvent.publish(context, LivenessState.CORRECT);
    AvailabilityChangeEvent.publish(context, ReadinessState.ACCEPTING_TRAFFIC);
  }

  @Test
  void aNodeThatHasCaughtUpIsReady() {
    application("raftoral.peers.n1=127.0.0.1:0")
        .run(context -> {
          applicationIsUp(context);
          while (!health(context, "readinessStateHealthIndicator").getStatus().equals(Status.UP)) {
            Thread.onSpinWait();
          }
          assertThat(health(context, "raftoralHealthIndicator").getDetails())
              .containsEntry("role", "leader")
              .containsEntry("leader", "n1")
              .containsEntry("blockedRuns", 0L);
        });
  }

  @Test
  void nodeThatMayNotBootstrapRejectsRequestsAtItsOverriddenAddress() throws IOException {
    String overriddenAddress;
    try (ServerSocket socket = new ServerSocket(0)) {
      overriddenAddress = "127.0.0.1:" + socket.getLocalPort();
    }
    application(
            "raftoral.peers.n1=127.0.0.1:1",
            "raftoral.addresses=n1=" + overriddenAddress,
            "raftoral.bootstrap=never",
            "raftoral.bootstrap-wait=0s",
            "raftoral.client.timeout=500ms")
        .run(context -> {
          RaftoralNode node = context.getBean(RaftoralNode.class);
          assertThat(node.address()).isEqualTo(overriddenAddress);
          assertThatThrownBy(() -> node.client().queues().list())
              .isInstanceOf(RefusedException.class);
          assertThat(node.health().term()).isZero();
        });
  }

  static final class Printer {
    @TaskHandler("label")
    String label(String order) {
      return order;
    }
  }

  @Test
  void aWorkerIsReadyOnceItHasReachedANode() {
    String address = "127.0.0.1:" + FreePorts.next();
    ApplicationContextRunner client =
        application("raftoral.mode=client", "raftoral.client.addresses=" + address);
    client.run(withoutWorker -> {
      applicationIsUp(withoutWorker);
      assertThat(readiness(withoutWorker)).isEqualTo(Status.UP);
    });
    client
        .withBean(Printer.class)
        .run(worker -> {
          applicationIsUp(worker);
          assertThat(readiness(worker)).isEqualTo(Status.OUT_OF_SERVICE);
          application(
                  "raftoral.peers.n1=" + address,
                  "raftoral.listen=" + address,
                  "raftoral.kubernetes.managed=true")
              .run(_ ->
                  await()
                      .atMost(Duration.ofMinutes(1))
                      .until(() -> readiness(worker).equals(Status.UP)));
          assertThat(readiness(worker)).as("after the node has stopped").isEqualTo(Status.UP);
        });
  }

  private static Status readiness(ApplicationContext context) {
    return health(context, "readinessStateHealthIndicator").getStatus();
  }

  @Test
  void aNodeInSafeModeIsDown() {
    application("raftoral.peers.n1=127.0.0.1:0", "raftoral.safe-mode=true")
        .run(context -> {
          Health health = health(context, "raftoralHealthIndicator");
          assertThat(health.getStatus()).isEqualTo(Status.DOWN);
          assertThat(String.valueOf(health.getDetails().get("problems"))).contains("safe-mode");
        });
  }

  private static RaftoralNode nodeWith(String kind, NodeProblem.Severity severity) {
    NodeHealth health =
        new NodeHealth(
            null,
            "n1",
            true,
            1,
            true,
            1,
            0,
            0,
            0,
            0,
            List.of(new NodeProblem(kind, severity, "what to do")),
            false);
    return (RaftoralNode)
        Proxy.newProxyInstance(
            HealthTest.class.getClassLoader(),
            new Class<?>[] {RaftoralNode.class},
            (_, method, _) -> method.getName().equals("isReady") ? false : health);
  }

  private static Health healthWith(NodeProblem.Severity severity) {
    return Objects.requireNonNull(
        new RaftoralHealthIndicator(nodeWith("kind", severity), List.of()).health());
  }

  @Test
  void theNodeDecidesItsReadinessAndAProblemLeavesLivenessAlone() {
    NodeProbes probes = new NodeProbes(nodeWith("not-serving", NodeProblem.Severity.UNAVAILABLE));
    assertThat(probes.isReady(0)).isFalse();
    assertThat(probes.hasFailed()).isFalse();
  }

  @Test
  void aNodeWithAProblemIsNeverUp() {
    assertThat(healthWith(NodeProblem.Severity.UNAVAILABLE).getStatus()).isEqualTo(Status.DOWN);
    Health degraded = healthWith(NodeProblem.Severity.DEGRADED);
    assertThat(degraded.getStatus().getCode()).isEqualTo("DEGRADED");
    assertThat(degraded.getDetails()).containsEntry("problems", Map.of("kind", "what to do"));
    assertThat(StatusAggregator.getDefault().getAggregateStatus(degraded.getStatus(), Status.UP))
        .isEqualTo(Status.UP);
  }

  /** Startup does not wait for peers, and missing peers must not cause a restart. */
  @Test
  void aNodeThatReachesNoPeersIsLiveButNotReady() throws IOException {
    int port;
    int unreachablePort;
    try (ServerSocket nodeSocket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        ServerSocket peerSocket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      port = nodeSocket.getLocalPort();
      unreachablePort = peerSocket.getLocalPort();
    }
    application(
            "raftoral.peers.n1=127.0.0.1:" + port, "raftoral.peers.n2=127.0.0.1:" + unreachablePort)
        .run(context -> {
          applicationIsUp(context);
          assertThat(health(context, "readinessStateHealthIndicator").getStatus())
              .isEqualTo(Status.OUT_OF_SERVICE);
          assertThat(health(context, "livenessStateHealthIndicator").getStatus())
              .isEqualTo(Status.UP);
          assertThat(health(context, "raftoralHealthIndicator").getStatus()).isEqualTo(Status.UP);
          assertThat(health(context, "raftoralHealthIndicator").getDetails())
              .containsEntry("leader", "none");
        });
  }
}
