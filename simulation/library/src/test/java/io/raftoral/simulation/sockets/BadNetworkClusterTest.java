package io.raftoral.simulation.sockets;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftoral.transport.testing.FaultProxy;
import io.raftoral.transport.testing.Faults;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.internal.metrics.MetricsSource;
import java.nio.file.Path;
import java.util.function.ToLongFunction;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Under network faults, responses are linearizable, and the cluster stays available while a
 * majority is connected.
 */
@Timeout(180)
@Order(2)
class BadNetworkClusterTest {
  private static final long DEFAULT_LOG_BYTES = 64 << 20;
  private static final int PROGRESS_CALLS = 30;

  /** How large the snapshot is: {@code -Draftoral.snapshot.megabytes=N}. */
  private static final int MEGABYTES = Integer.getInteger("raftoral.snapshot.megabytes", 6);

  private static final int PADDING_SIGNALS = 5 * MEGABYTES;

  /** A low bandwidth at which the transfer still ends within twenty seconds. */
  private static final int SLOW_LINK_BYTES_PER_SECOND = Math.max(3, MEGABYTES / 20) << 20;

  private static final int PADDING_BYTES = 200_000;

  @TempDir private Path directory;

  @Test
  @Tag("long")
  void aPartitionedLeaderIsReplacedAndServesNoStaleReads() {
    try (ProxiedCluster cluster =
            new ProxiedCluster(directory, DEFAULT_LOG_BYTES, RegisterClients.REGISTER);
        RegisterClients clients = new RegisterClients(cluster)) {
      String leader = "";
      for (int round = 0; round < 3; round++) {
        clients.awaitProgress(PROGRESS_CALLS);
        leader = cluster.leader("");
        if (round == 1) {
          cluster.links(leader, FaultProxy::cut);
        } else {
          cluster.silence(leader);
        }
        cluster.leader(leader);
        clients.awaitProgress(PROGRESS_CALLS);
        cluster.heal();
      }
      clients.awaitProgress(PROGRESS_CALLS);
      clients.check();
      cluster.awaitEqualStates();
    }
  }

  @Test
  void aLeaderThatCanSendButNotReceiveStepsDown() {
    try (ProxiedCluster cluster =
            new ProxiedCluster(directory, DEFAULT_LOG_BYTES, RegisterClients.REGISTER);
        RegisterClients clients = new RegisterClients(cluster)) {
      clients.awaitProgress(PROGRESS_CALLS);
      String leader = cluster.leader("");
      for (String other : ProxiedCluster.NAMES) {
        if (!other.equals(leader)) {
          cluster.link(other, leader).forward(Faults.SWALLOW);
        }
      }
      cluster.leader(leader);
      clients.awaitProgress(PROGRESS_CALLS);
      cluster.heal();
      clients.awaitProgress(PROGRESS_CALLS);
      clients.check();
      cluster.awaitEqualStates();
    }
  }

  @Test
  @Tag("long")
  void flappingAndSlowLinksDoNotStopProgress() {
    try (ProxiedCluster cluster =
            new ProxiedCluster(directory, DEFAULT_LOG_BYTES, RegisterClients.REGISTER);
        RegisterClients clients = new RegisterClients(cluster)) {
      for (int round = 0; round < 9; round++) {
        String from = ProxiedCluster.NAMES.get(round % 3);
        String to = ProxiedCluster.NAMES.get((round + 1) % 3);
        cluster.links(from, link -> link.both(Faults.delay(2, 10)));
        cluster.link(from, to).cut();
        clients.awaitProgress(PROGRESS_CALLS / 3);
        cluster.link(to, from).reset();
        cluster.heal();
        clients.awaitProgress(PROGRESS_CALLS / 3);
      }
      clients.check();
      cluster.awaitEqualStates();
    }
  }

  @Test
  @Tag("long")
  void aFollowerCatchesUpBySnapshotOverASlowUnreliableLink() {
    try (ProxiedCluster cluster = new ProxiedCluster(directory, 1 << 20, RegisterClients.REGISTER);
        RegisterClients clients = new RegisterClients(cluster);
        RaftoralClient client = cluster.client(ProxiedCluster.WAIT_TIMEOUT)) {
      clients.awaitProgress(PROGRESS_CALLS);
      String leader = cluster.leader("");
      String slowFollower =
          ProxiedCluster.NAMES.stream()
              .filter(name -> !name.equals(leader))
              .findFirst()
              .orElseThrow();
      cluster.silence(slowFollower);
      long applied = cluster.node(slowFollower).status().appliedIndex();
      // Unread signals stay in the state, and make the snapshot large.
      String padding = "x".repeat(PADDING_BYTES);
      for (int i = 0; i < PADDING_SIGNALS; i++) {
        client.handle("k0").signal("ballast", padding);
      }
      await()
          .atMost(ProxiedCluster.WAIT_TIMEOUT)
          .until(() -> readMetric(cluster, leader, m -> m.raft().firstIndex()) > applied + 1);

      cluster.heal();
      cluster.links(slowFollower, link -> link.forward(Faults.rate(SLOW_LINK_BYTES_PER_SECOND)));
      await()
          .atMost(ProxiedCluster.WAIT_TIMEOUT)
          .until(() -> partsReceived(cluster, slowFollower) > 5);
      cluster.links(slowFollower, FaultProxy::reset);
      await()
          .atMost(ProxiedCluster.WAIT_TIMEOUT)
          .until(
              () -> cluster.node(slowFollower).status().appliedIndex() > applied + PADDING_SIGNALS);
      assertThat(partsReceived(cluster, slowFollower))
          .isGreaterThan(PADDING_SIGNALS * (long) PADDING_BYTES / (512 << 10));
      // The slow link caused backpressure instead of dropped messages.
      assertThat(
              readMetric(
                  cluster,
                  leader,
                  m -> m.transport().messagesDropped().getOrDefault("queue_full", 0L)))
          .isZero();
      cluster.heal();
      clients.awaitProgress(PROGRESS_CALLS);
      clients.check();
      cluster.awaitEqualStates();
    }
  }

  private static long partsReceived(ProxiedCluster cluster, String name) {
    return readMetric(
        cluster, name, m -> m.transport().messagesReceived().getOrDefault("snapshot_part", 0L));
  }

  private static long readMetric(
      ProxiedCluster cluster,
      String name,
      ToLongFunction<io.raftoral.workflow.internal.metrics.Measurements> value) {
    return value.applyAsLong(((MetricsSource) cluster.node(name)).measurements());
  }
}
