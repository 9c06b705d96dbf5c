package io.raftoral.workflow.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftoral.storage.DataDirectory;
import io.raftoral.transport.testing.FreePorts;
import io.raftoral.workflow.Backup;
import io.raftoral.workflow.ClusterStatus;
import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.NodeStatus;
import io.raftoral.workflow.NodeStoppedException;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.WorkflowType;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Nodes join and leave a running cluster. */
@Timeout(120)
@Order(1)
class MembershipTest {
  private static final WorkflowType<Integer, Integer> TWICE =
      WorkflowType.of("twice", 1, Integer.class, Integer.class, (context, n) -> 2 * n);

  @TempDir private Path directory;
  private final String fourthAddress = "127.0.0.1:" + FreePorts.next();

  private NodeBuilder joining(TestCluster cluster, String name, String address) {
    return Raftoral.node(name)
        .listen(address)
        .join(String.join(",", cluster.addresses()))
        .dataDir(directory.resolve(name))
        .electionTimeout(TestCluster.ELECTION_TIMEOUT)
        .register(TWICE);
  }

  private static void awaitRole(RaftoralClient client, String node, String... roles) {
    await(node + " is " + String.join(" or ", roles))
        .atMost(60, TimeUnit.SECONDS)
        .ignoreExceptions()
        .until(() ->
            client.clusterStatus().nodes().stream()
                .anyMatch(status ->
                    status.node().equals(node) && List.of(roles).contains(status.role())));
  }

  @Test
  @Tag("long")
  void aDeadNodesReplacementCountsTowardsTheQuorum() {
    try (TestCluster cluster = new TestCluster(directory, 3, TWICE).startAll();
        RaftoralClient client = cluster.remote()) {
      client.start(TWICE, "before", 1).result();
      RaftoralNode dead = cluster.follower();
      cluster.kill(dead);

      client.addNode("n4", fourthAddress);
      client.addNode("n4", fourthAddress);
      try (RaftoralNode successor = joining(cluster, "n4", fourthAddress).start()) {
        awaitRole(client, "n4", "follower");
        client.removeNode(dead.name());
        client.removeNode(dead.name());

        assertThat(client.clusterStatus().nodes())
            .extracting(NodeStatus::node)
            .contains("n4")
            .doesNotContain(dead.name());
        assertThat(successor.client().handle("before", Integer.class).result()).isEqualTo(2);

        // Two of three are left, and one of them is the new node: nothing works without it.
        cluster.kill(cluster.leader());
        assertThat(successor.client().start(TWICE, "after", 21).result()).isEqualTo(42);
      }
    }
  }

  @Test
  @Tag("long")
  void joinedAndInitialMembersReconnectAfterAllWereKilled() {
    try (TestCluster cluster = new TestCluster(directory, 3, TWICE).startAll()) {
      cluster.leader().client().addNode("n4", fourthAddress);
      RaftoralNode joined = joining(cluster, "n4", fourthAddress).start();
      awaitRole(cluster.leader().client(), "n4", "follower");
      joined.client().start(TWICE, "before", 1).result();
      joined.kill();
      cluster.killAll();

      // Two initial members are not a majority of four.
      cluster.start("n1");
      cluster.start("n2");
      try (RaftoralNode restartedNode = joining(cluster, "n4", fourthAddress).start()) {
        assertThat(
                restartedNode.client().handle("before", Integer.class).result(TestCluster.MAX_WAIT))
            .isEqualTo(2);
        assertThat(restartedNode.client().start(TWICE, "after", 2).result()).isEqualTo(4);
      }
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Tag("long")
  void anInitialMemberFollowsALeaderThatJoinedWhileItWasDown(boolean withoutItsData)
      throws IOException {
    try (TestCluster cluster = new TestCluster(directory, 3, TWICE).startAll();
        RaftoralClient client = cluster.remote()) {
      client.start(TWICE, "before", 1).result();
      cluster.kill(cluster.node("n3"));
      client.addNode("n4", fourthAddress);
      try (RaftoralNode joined = joining(cluster, "n4", fourthAddress).start()) {
        awaitRole(client, "n4", "follower", "leader");
        client.removeNode("n1");
        cluster.stop(cluster.node("n1"));
        await()
            .atMost(TestCluster.MAX_WAIT)
            .ignoreExceptionsMatching(
                refused -> refused instanceof RefusedException refusal && refusal.retryable())
            .until(() -> {
              cluster.node("n2").transferLeadership();
              return joined.status().active();
            });

        if (withoutItsData) {
          try (var files = Files.walk(cluster.directory("n3"))) {
            files.sorted(Comparator.reverseOrder()).map(Path::toFile).forEach(File::delete);
          }
        }
        RaftoralNode restartedMember = cluster.start("n3");
        await()
            .atMost(TestCluster.MAX_WAIT)
            .until(() -> "n4".equals(restartedMember.status().leader()));
        awaitRole(joined.client(), "n3", "follower");
        cluster.kill(cluster.node("n2"));
        assertThat(joined.client().start(TWICE, "after", 21).result()).isEqualTo(42);
      }
    }
  }

  @Test
  @Tag("long")
  void aNodeThatJoinsARestoredClusterTakesOverItsOriginAndNotTheOldMembers() {
    Path file = directory.resolve("backup");
    Backup backup;
    try (TestCluster old = new TestCluster(directory.resolve("old"), 1, TWICE)) {
      RaftoralClient client = old.start("n1").client();
      client.start(TWICE, "before", 1).result();
      client.addNode("n4", "127.0.0.1:1", false);
      backup = client.backup(file, false);
    }
    TestCluster restored = new TestCluster(directory.resolve("new"), 1, TWICE);
    restored.builder("n1").restoreId("test").restore(file);
    try (restored) {
      RaftoralClient client = restored.start("n1").client();
      client.recovery().resumeExcept(List.of());
      assertThat(client.clusterStatus().nodes()).extracting(NodeStatus::node).containsExactly("n1");
      client.addNode("n4", fourthAddress);
      try (RaftoralNode joined = joining(restored, "n4", fourthAddress).start()) {
        awaitRole(client, "n4", "follower");
        assertThat(joined.client().handle("before", Integer.class).result()).isEqualTo(2);
      }
      assertThat(DataDirectory.readIdentity(directory.resolve("n4")).origin())
          .isEqualTo(backup.id() + "-held/test");
      try (RaftoralNode restartedNode = joining(restored, "n4", fourthAddress).start()) {
        assertThat(restartedNode.client().start(TWICE, "after", 2).result()).isEqualTo(4);
      }
    }
  }

  @Test
  void aLeaderThatIsRemovedHandsOverFirst() {
    try (TestCluster cluster = new TestCluster(directory, 3, TWICE).startAll();
        RaftoralClient client = cluster.remote()) {
      RaftoralNode leader = cluster.leader();
      client.removeNode(leader.name());

      ClusterStatus status = client.clusterStatus();
      assertThat(status.nodes())
          .extracting(NodeStatus::node)
          .hasSize(2)
          .doesNotContain(leader.name());
      cluster.stop(leader);
      assertThat(client.start(TWICE, "after", 21).result()).isEqualTo(42);
    }
  }

  @Test
  @Tag("long")
  void aRemovedNodeDetectsItsRemovalAndPointsToTheRemainingMembers() {
    try (TestCluster cluster = new TestCluster(directory, 3, TWICE).startAll();
        RaftoralClient client = cluster.remote()) {
      RaftoralNode follower = cluster.follower();
      client.removeNode(follower.name());

      await()
          .atMost(TestCluster.MAX_WAIT)
          .untilAsserted(() ->
              assertThatThrownBy(() -> follower.client().clusterStatus())
                  .isInstanceOf(NodeStoppedException.class)
                  .hasMessageContaining(follower.name() + " was removed from cluster")
                  .hasMessageContaining(cluster.address(cluster.leader().name())));
      assertThat(client.start(TWICE, "after", 21).result()).isEqualTo(42);
    }
  }

  @Test
  @Tag("long")
  void aLearnerVotesOnlyAfterPromotion() {
    try (TestCluster cluster = new TestCluster(directory, 1, TWICE).startAll()) {
      RaftoralClient client = cluster.leader().client();
      client.addNode("n4", fourthAddress, false);
      try (RaftoralNode learner = joining(cluster, "n4", fourthAddress).start()) {
        awaitRole(client, "n4", "learner");
        assertThat(learner.client().start(TWICE, "a", 2).result()).isEqualTo(4);
        assertThat(learner.status().role()).isEqualTo("learner");

        client.promoteNode("n4");
        awaitRole(client, "n4", "follower");
      }
    }
  }

  @Test
  @Tag("long")
  void unsafeOrInvalidMembershipChangesAreRejected() {
    try (TestCluster cluster = new TestCluster(directory, 3, TWICE).startAll();
        RaftoralClient client =
            RaftoralClient.connect(cluster.addresses(), Duration.ofSeconds(1))) {
      RaftoralNode dead = cluster.follower();
      cluster.kill(dead);
      RaftoralNode alive = cluster.follower();

      await()
          .atMost(TestCluster.MAX_WAIT)
          .untilAsserted(() ->
              assertThatThrownBy(() -> client.removeNode(alive.name()))
                  .isInstanceOf(RefusedException.class)
                  .hasMessageContaining("there would be no majority")
                  .hasMessageContaining(dead.name()));
      assertThatThrownBy(() -> client.removeNode("n9")).hasMessageContaining("no node is named n9");
      assertThatThrownBy(() -> client.addNode("n1", fourthAddress))
          .hasMessageContaining("n1 is a member at");
      assertThatThrownBy(() -> client.addNode("n4", cluster.address("n1")))
          .hasMessageContaining("address of n1");
      assertThatThrownBy(() -> client.addNode("n 4", fourthAddress))
          .isInstanceOf(ConfigurationException.class);
      assertThatThrownBy(() ->
              joining(cluster, "n4", fourthAddress).clientTimeout(Duration.ofSeconds(1)).start())
          .isInstanceOf(ConfigurationException.class)
          .hasMessageContaining("raftoral cluster add n4=" + fourthAddress);
    }
  }
}
