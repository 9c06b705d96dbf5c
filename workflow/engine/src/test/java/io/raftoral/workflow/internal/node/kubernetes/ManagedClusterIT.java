package io.raftoral.workflow.internal.node.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftoral.raft.BootstrapPolicy;
import io.raftoral.storage.DataDirectory;
import io.raftoral.storage.Identity;
import io.raftoral.storage.RetiredData;
import io.raftoral.transport.testing.FreePorts;
import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.NodeStatus;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.WorkflowType;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests scaling, backup and restore as the Helm chart performs them, without Kubernetes. It runs
 * the code of the chart's jobs and starts real nodes in the order in which Helm and Kubernetes
 * would.
 */
class ManagedClusterIT {
  private static final Duration MAX_WAIT = Duration.ofMinutes(1);

  /** The timeout of requests that cannot succeed. */
  private static final Duration SHORT_TIMEOUT = Duration.ofMillis(200);

  private static final WorkflowType<String, String> ECHO =
      WorkflowType.of("echo", 1, String.class, String.class, (_, value) -> value);

  @TempDir private Path volumes;
  @TempDir private Path backups;
  private final List<Integer> ports = FreePorts.find(3);
  private final Map<Integer, RaftoralNode> running = new TreeMap<>();
  private int replicaCount;
  private Duration timeout = MAX_WAIT;
  private @Nullable Path restoreRequest;

  @AfterEach
  void stopAll() {
    running.values().forEach(RaftoralNode::kill);
    running.clear();
  }

  @Test
  void shrinksAndGrowsAgainOnTheSameVolumes() throws IOException {
    install(3);
    write("kept");
    stop(2);
    scale(1);
    stop(0, 1);
    start(0);
    assertThatThrownBy(() -> start(2)).hasMessageContaining("no longer a member");
    assertThat(identity(2).nodeId()).isEqualTo(3);

    scale(3);
    start(1, 2);
    awaitVoters();
    assertThat(identity(2).nodeId()).isEqualTo(5);
    assertThat(volume(2).resolve("retired")).isEmptyDirectory();

    stopAll();
    start(2, 1);
    RetiredData.discard(volume(0));
    start(0);
    awaitVoters();
    assertThat(read("kept")).isEqualTo("kept");
  }

  @Test
  void doesNotShrinkToNodesThatAreDownButUndoesAFailedGrowth() {
    install(1);
    scale(3);
    assertThatThrownBy(() -> job(2).run(pods(3)))
        .hasMessageContaining("[shop-1] of the remaining nodes");
    assertThat(members()).hasSize(3);
    scale(1);
    assertThat(members()).hasSize(1);
  }

  @Test
  void withoutAQuorumOnlyAnUpgradeThatKeepsTheCountContinues() {
    timeout = SHORT_TIMEOUT;
    job(3).run(pods(3));
    assertThatThrownBy(() -> job(1).run(pods(3))).hasMessageContaining("needs a quorum");
    assertThatThrownBy(() -> job(3).run(pods(1))).hasMessageContaining("needs a quorum");
  }

  @Test
  void eachNodeRestoresOnlyOnceAndKeepsTheDataThatItReplaces() throws IOException {
    install(1);
    scale(3);
    start(1, 2);
    awaitVoters();
    write("before");
    String file = backUp(0);
    write("after");

    replicaCount = 2;
    Path request = backups.resolve("request");
    restoreRequest = request;
    RestoreRequest.create(request, file, pods(2));
    RestoreRequest.create(request, file, pods(2));
    stop(0);
    start(0); // The replaced cluster still has a quorum.
    stop(1, 2);
    start(1);
    assertThat(read("before")).isEqualTo("before");
    assertThatThrownBy(() -> read("after"))
        .isInstanceOfSatisfying(
            RefusedException.class,
            e -> assertThat(e.code()).isEqualTo(RefusedException.Code.UNKNOWN_WORKFLOW));
    assertThatThrownBy(() -> RestoreRequest.create(request, file, pods(2)))
        .hasMessageContaining("requested before");

    scale(3);
    start(2);
    awaitVoters();
    for (int pod = 0; pod < 3; pod++) {
      assertThat(identity(pod).origin()).isNotEmpty();
      assertThat(DataDirectory.readIdentity(volume(pod).resolve("retired/1")).origin()).isEmpty();
    }

    stopAll();
    RetiredData.discard(volume(0));
    timeout = SHORT_TIMEOUT;
    assertThatThrownBy(() -> start(0)).hasMessageContaining("cannot join");
    assertThat(DataDirectory.isOwned(volume(0))).isFalse();
  }

  @Test
  void aRestoreHoldsTheWorkflowsAndAnOlderRequestWithoutTheHoldIsRefused() throws IOException {
    install(1);
    String file = backUp(0);
    Path request = backups.resolve("request");
    restoreRequest = request;
    RestoreRequest.create(request, file, pods(1));
    stop(0);
    String held = Files.readString(request.resolve("request"));
    Files.writeString(request.resolve("request"), held.replace("hold\n", ""));
    assertThatThrownBy(() -> start(0)).hasMessageContaining("without the hold");
    Files.writeString(request.resolve("request"), held);
    start(0);
    assertThat(client().recovery().status().allHeld()).isTrue();
    client().recovery().resumeExcept(List.of());
    write("after");
  }

  @Test
  void aMissingOrDamagedBackupIsRejectedBeforeAnyNodeRestores() throws IOException {
    Path request = backups.resolve("request");
    Files.writeString(backups.resolve("cut.backup"), "raftoral-backup");
    assertThatThrownBy(() -> RestoreRequest.create(request, "typo", pods(3)))
        .hasMessageContaining("the volume has [cut.backup]");
    assertThatThrownBy(() -> RestoreRequest.create(request, "cut.backup", pods(3)))
        .hasMessageContaining("truncated");
    assertThat(request).doesNotExist();
  }

  @Test
  void backupsDisplaceOnlyOlderOnesOfTheSameCluster() throws IOException {
    install(1);
    String ofLostCluster = backUp(0);
    stopAll();
    RetiredData.discard(volume(0));
    install(1);
    Files.createFile(backups.resolve(backUp(1) + ".partial"));
    List<String> expected = List.of(ofLostCluster, backUp(2), backUp(3));
    assertThat(BackupJob.list(backups, ".*")).isEqualTo(expected);
  }

  private ManagedCluster cluster(int size) {
    SortedMap<String, String> pods = new TreeMap<>();
    for (int pod = 0; pod < size; pod++) {
      pods.put("shop-" + pod, "127.0.0.1:" + ports.get(pod));
    }
    return new ManagedCluster("shop", pods, null, false, timeout);
  }

  private Set<String> pods(int size) {
    return cluster(size).pods().keySet();
  }

  private MemberJob job(int size) {
    return new MemberJob(cluster(size), _ -> {});
  }

  private void install(int size) {
    replicaCount = size;
    for (int pod = 0; pod < size; pod++) {
      start(pod);
    }
    awaitVoters();
    await().atMost(MAX_WAIT).until(() -> !client().clusterStatus(false).clusterId().isEmpty());
  }

  private void scale(int size) {
    await()
        .atMost(MAX_WAIT)
        .ignoreException(RefusedException.class)
        .untilAsserted(() -> job(size).run(pods(replicaCount)));
    replicaCount = size;
  }

  private void start(int... pods) {
    for (int pod : pods) {
      NodeBuilder builder =
          Raftoral.node("shop-" + pod)
              .cluster("shop")
              .listen("127.0.0.1:" + ports.get(pod))
              .dataDir(volume(pod))
              .clientTimeout(timeout)
              .register(ECHO);
      new PodStartup(cluster(replicaCount), "shop-" + pod, volume(pod))
          .configure(builder, BootstrapPolicy.ALL, restoreRequest);
      running.put(pod, builder.start());
    }
  }

  private void stop(int... pods) {
    for (int pod : pods) {
      Objects.requireNonNull(running.remove(pod)).close();
    }
  }

  private void awaitVoters() {
    await()
        .atMost(MAX_WAIT)
        .untilAsserted(() ->
            assertThat(members())
                .extracting(NodeStatus::role)
                .hasSize(replicaCount)
                .contains("leader")
                .isSubsetOf("leader", "follower"));
  }

  private String backUp(int second) throws IOException {
    return BackupJob.run(cluster(replicaCount), backups, 2, Instant.ofEpochSecond(second))
        .getFileName()
        .toString();
  }

  private void write(String id) {
    assertThat(client().start(ECHO, id, id).result()).isEqualTo(id);
  }

  private String read(String id) {
    return client().handle(id, String.class).result();
  }

  private List<NodeStatus> members() {
    return client().clusterStatus(false).nodes();
  }

  private RaftoralClient client() {
    return Objects.requireNonNull(running.get(0)).client();
  }

  private Path volume(int pod) {
    return volumes.resolve("shop-" + pod);
  }

  private Identity identity(int pod) {
    return DataDirectory.readIdentity(volume(pod));
  }
}
