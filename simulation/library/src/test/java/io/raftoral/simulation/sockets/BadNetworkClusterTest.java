package io.raftoral.simulation.sockets;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftoral.transport.testing.FaultProxy;
import io.raftoral.transport.testing.Faults;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.node.MetricsSource;
import java.nio.file.Path;
import java.util.function.ToLongFunction;
import org.junit.jupiter.api.Order;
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

  private static final int BALLAST = 5 * MEGABYTES;

  /** A low bandwidth at which the transfer still ends within twenty seconds. */
  private static final int SLOW_LINK = Math.max(3, MEGABYTES / 20) << 20;

  private static final int BALLAST_BYTES = 200_000;

  @TempDir private Path directory;

  @Test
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
  void aFollowerCatchesUpBySnapshotOverASlowUnreliableLink() {
    try (ProxiedCluster cluster = new ProxiedCluster(directory, 1 << 20, RegisterClients.REGISTER);
        RegisterClients clients = new RegisterClients(cluster);
        RaftoralClient client = cluster.client(ProxiedCluster.WAIT_TIMEOUT)) {
      clients.awaitProgress(PROGRESS_CALLS);
      String leader = cluster.leader("");
      String slow =
          ProxiedCluster.NAMES.stream()
              .filter(name -> !name.equals(leader))
              .findFirst()
              .orElseThrow();
      cluster.silence(slow);
      long applied = cluster.node(slow).status().appliedIndex();
      // Unread signals stay in the state, and make the snapshot large.
      String ballast = "x".repeat(BALLAST_BYTES);
      for (int i = 0; i < BALLAST; i++) {
        client.handle("k0").signal("ballast", ballast);
      }
      await()
          .atMost(ProxiedCluster.WAIT_TIMEOUT)
          .until(() -> measured(cluster, leader, m -> m.raft().firstIndex()) > applied + 1);

      cluster.heal();
      cluster.links(slow, link -> link.forward(Faults.rate(SLOW_LINK)));
      await().atMost(ProxiedCluster.WAIT_TIMEOUT).until(() -> partsReceived(cluster, slow) > 5);
      cluster.links(slow, FaultProxy::reset);
      await()
          .atMost(ProxiedCluster.WAIT_TIMEOUT)
          .until(() -> cluster.node(slow).status().appliedIndex() > applied + BALLAST);
      assertThat(partsReceived(cluster, slow))
          .isGreaterThan(BALLAST * (long) BALLAST_BYTES / (512 << 10));
      // The slow link caused backpressure instead of dropped messages.
      assertThat(
              measured(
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
    return measured(
        cluster, name, m -> m.transport().messagesReceived().getOrDefault("snapshot_part", 0L));
  }

  private static long measured(
      ProxiedCluster cluster,
      String name,
      ToLongFunction<io.raftoral.workflow.node.Measurements> value) {
    return value.applyAsLong(((MetricsSource) cluster.node(name)).measurements());
  }
}
