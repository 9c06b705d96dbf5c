package io.raftoral.workflow.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftoral.workflow.Backup;
import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.EffectBody;
import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.QueueDescription;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.QueuePlace;
import io.raftoral.workflow.QueueWait;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.engine.state.store.StateImage.NewCluster;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.BackupFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.SynchronousQueue;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Online backup and restore with real nodes, sockets and disks. */
@Timeout(120)
class BackupTest {
  /** Idempotency keys of all effects, by workflow id. */
  private static final Map<String, Queue<String>> KEYS = new ConcurrentHashMap<>();

  /** Runs an effect, waits for a signal, runs another effect. */
  private static final WorkflowType<Integer, Integer> TWO_EFFECTS =
      WorkflowType.of(
          "two-effects",
          1,
          Integer.class,
          Integer.class,
          (context, input) -> {
            var first = context.replicated("first", Integer.class, 0);
            first.set(
                context
                    .<Integer>sideEffect(
                        "one",
                        Integer.class,
                        call -> recordKey(call.workflowId(), call.idempotencyKey()))
                    .withTimeout(Duration.ofMinutes(10))
                    .call());
            Integer added = context.receive("go", Integer.class);
            context
                .<Integer>sideEffect(
                    "two",
                    Integer.class,
                    call -> recordKey(call.workflowId(), call.idempotencyKey()))
                .withTimeout(Duration.ofMinutes(10))
                .call();
            return input + first.get() + added;
          });

  @TempDir private Path directory;

  private static int recordKey(String workflow, String key) {
    KEYS.computeIfAbsent(workflow, id -> new ConcurrentLinkedQueue<>()).add(key);
    return 1;
  }

  private TestCluster cluster(String name, int size) {
    return new TestCluster(directory.resolve(name), size, TWO_EFFECTS);
  }

  private static void awaitFirstEffect(RaftoralClient client, String id) {
    await().until(() -> client.describe(id).variables().getOrDefault("first", "0").equals("1"));
  }

  @Test
  void aClusterRestoredOnOtherNodesResumesFromTheBackup() {
    Path file = directory.resolve("backup");
    Backup backup;
    try (TestCluster old = cluster("old", 3).startAll();
        RaftoralClient client = old.remote()) {
      client.start(TWO_EFFECTS, "done", 10).signal("go", 5);
      assertThat(client.handle("done", Integer.class).result()).isEqualTo(16);
      client.start(TWO_EFFECTS, "under way", 20);
      awaitFirstEffect(client, "under way");
      backup = client.backup(file, false);
      client.start(TWO_EFFECTS, "too late", 30);
      client.handle("under way").signal("go", 1);
      assertThat(client.handle("under way", Integer.class).result()).isEqualTo(22);
    }
    assertThat(BackupFile.read(file, part -> {})).isEqualTo(backup);
    try (TestCluster restored = cluster("new", 2)) {
      restored.builder("n1").restoreId("test").restore(file);
      restored.builder("n2").restoreId("test").restore(file);
      try (TestCluster running = restored.startAll();
          RaftoralClient client = running.remote()) {
        client.recovery().resumeExcept(List.of());
        assertThat(client.handle("done", Integer.class).result()).isEqualTo(16);
        client.handle("under way").signal("go", 2);
        assertThat(client.handle("under way", Integer.class).result()).isEqualTo(23);
        assertThatThrownBy(() -> client.describe("too late")).isInstanceOf(RefusedException.class);
        assertThat(running.converged().nodes())
            .allSatisfy(node ->
                assertThat(node.term())
                    .isGreaterThan(backup.term() + NewCluster.FENCING_TOKEN_GAP));
      }
    }
    // The second effect ran in both clusters with the same idempotency key.
    List<String> keys =
        new ArrayList<>(KEYS.getOrDefault("under way", new ConcurrentLinkedQueue<>()));
    assertThat(keys).hasSize(3);
    assertThat(keys.get(1)).isEqualTo(keys.get(2)).isNotEqualTo(keys.getFirst());
  }

  @Test
  @Tag("long")
  void clusterRestoredUnderOtherNodeNamesStartsWorkflows() {
    Path file = directory.resolve("backup");
    try (TestCluster old = cluster("old", 3).startAll()) {
      old.leader().client().start(TWO_EFFECTS, "before", 1);
      old.leader().client().backup(file, false);
    }
    NodeBuilder builder =
        Raftoral.node("r1")
            .listen("127.0.0.1:0")
            .peers("r1=127.0.0.1:0")
            .dataDir(directory.resolve("r1"))
            .electionTimeout(TestCluster.ELECTION_TIMEOUT)
            .register(TWO_EFFECTS);
    builder.restoreId("test").restore(file);
    try (RaftoralNode node = builder.start()) {
      node.client().recovery().resumeExcept(List.of());
      node.client().start(TWO_EFFECTS, "after", 1);
      for (String id : List.of("before", "after")) {
        node.client().handle(id).signal("go", 1);
        assertThat(node.client().handle(id, Integer.class).result()).isEqualTo(3);
      }
    }
  }

  /** Returns a workflow whose payment needs a permit from the queue "bank". */
  private static WorkflowType<Integer, String> paymentWorkflow(EffectBody<String> bank) {
    return WorkflowType.of(
        "paying",
        1,
        Integer.class,
        String.class,
        (context, _) ->
            context
                .sideEffect("pay", String.class, bank)
                .withTimeout(Duration.ofMinutes(10))
                .withLimit("bank")
                .call());
  }

  @Test
  @Tag("long")
  void queuesAreRestoredWithTheirWaitersAndPermits() {
    Path file = directory.resolve("backup");
    Duration permitTimeout = Duration.ofSeconds(QueueLimits.MIN_KEPT_SECONDS);
    WorkflowType<Integer, String> hanging =
        paymentWorkflow(_ -> new SynchronousQueue<String>().take());
    QueueDescription orders;
    QueueDescription bank;
    try (TestCluster old = new TestCluster(directory.resolve("old"), 1, hanging)) {
      RaftoralClient client = old.start("n1").client();
      client.queues().put("orders", QueueLimits.atMost(2).withRunningPerKey(1));
      client.queues().put("bank", QueueLimits.atMost(1).withKeptFor(permitTimeout));
      for (String id : List.of("ada-1", "ada-2", "ada-3", "bob-1", "bob-2")) {
        client.with(inOrders(id)).start(hanging, id, 0);
      }
      bank =
          await()
              .atMost(Duration.ofMinutes(1))
              .until(
                  () -> client.queues().describe("bank"),
                  queue -> queue.running() == 1 && queue.waiting() == 1);
      client.queues().pause("orders");
      orders = client.queues().describe("orders");
      client.backup(file, false);
    }
    assertThat(orders.places())
        .extracting(QueuePlace::workflowId)
        .containsExactly("ada-1", "bob-1");
    assertThat(orders.waits())
        .extracting(QueueWait::workflowId)
        .containsExactly("ada-2", "ada-3", "bob-2");

    Queue<String> paid = new ConcurrentLinkedQueue<>();
    WorkflowType<Integer, String> quick =
        paymentWorkflow(call -> {
          paid.add(call.workflowId());
          return Instant.now().toString();
        });
    try (TestCluster restored = new TestCluster(directory.resolve("new"), 2, quick)) {
      restored.builder("n1").restoreId("test").restore(file);
      restored.builder("n2").restoreId("test").restore(file);
      RaftoralClient client = restored.startAll().leader().client();
      client.recovery().resumeExcept(List.of());
      assertThat(client.queues().describe("orders"))
          .extracting(QueueDescription::limits, QueueDescription::paused, QueueDescription::waits)
          .containsExactly(orders.limits(), true, orders.waits());
      assertThatThrownBy(() -> client.with(inOrders("ada-2")).start(quick, "again", 0))
          .hasMessageContaining("deduplication key");
      client.queues().resume("orders");

      // The old cluster's call may still be running, so its permit is kept until it times out.
      Instant permitExpiry = bank.places().getFirst().since().plus(permitTimeout);
      for (String id : List.of("ada-1", "bob-1", "ada-3", "bob-2")) {
        assertThat(Instant.parse(client.handle(id, String.class).result(Duration.ofMinutes(1))))
            .as(id)
            .isAfterOrEqualTo(permitExpiry);
      }
      assertThat(paid)
          .hasSize(5)
          .containsSubsequence("ada-1", "ada-2", "ada-3")
          .containsSubsequence("bob-1", "bob-2");
      await()
          .atMost(Duration.ofMinutes(1))
          .until(() ->
              client.queues().list().stream()
                  .allMatch(queue -> queue.running() + queue.waiting() == 0));
    }
  }

  private static StartOptions inOrders(String id) {
    return StartOptions.DEFAULT.withQueue(
        QueueEntry.in("orders").withKey(id.substring(0, id.indexOf('-'))).withDeduplicationKey(id));
  }

  @Test
  @Tag("long")
  void aSurvivorsDataServesAsABackupAfterQuorumLoss() {
    Path file = directory.resolve("backup");
    try (TestCluster old = cluster("old", 3).startAll()) {
      old.leader().client().start(TWO_EFFECTS, "1", 1).signal("go", 1);
      old.leader().client().handle("1").result();
      old.converged();
      old.kill(old.leader());
      old.kill(old.nodes().getFirst());
      RaftoralNode survivor = old.nodes().getFirst();
      try (RaftoralClient client =
          RaftoralClient.connect(List.of(old.address(survivor.name())), Duration.ofSeconds(1))) {
        assertThatThrownBy(() -> client.backup(file, false)).isInstanceOf(RefusedException.class);
        assertThat(file).doesNotExist();
        assertThat(client.backup(file, true).node()).isEqualTo(survivor.name());
      }
    }
    try (TestCluster singleNode = cluster("new", 1)) {
      singleNode.builder("n1").restoreId("test").restore(file);
      assertThat(singleNode.start("n1").client().handle("1", Integer.class).result()).isEqualTo(3);
    }
  }

  @Test
  @Tag("long")
  void aNodeThatWasNotRestoredWithTheOthersIsKeptOutAndJoinsWithABackupOfTheNewCluster()
      throws IOException {
    Path file = directory.resolve("backup");
    try (TestCluster old = cluster("old", 1)) {
      old.start("n1").client().start(TWO_EFFECTS, "1", 1);
      old.leader().client().backup(file, false);
    }
    try (TestCluster restored = cluster("new", 3)) {
      restored.builder("n1").restoreId("test").restore(file);
      restored.builder("n2").restoreId("test").restore(file);
      List.of("n1", "n2", "n3").forEach(restored::start);
      RaftoralClient client = restored.node("n1").client();
      client.recovery().resumeExcept(List.of());
      client.handle("1").signal("go", 1);
      assertThat(client.handle("1", Integer.class).result()).isEqualTo(3);
      await()
          .atMost(Duration.ofMinutes(1))
          .untilAsserted(() ->
              assertThat(restored.node("n3").health().failure())
                  .contains("was restored from backup", "join"));
      assertThat(restored.node("n3").health().appliedIndex()).isZero();

      Path newer = directory.resolve("newer");
      client.backup(newer, false);
      restored.kill(restored.node("n3"));
      assertThatThrownBy(() -> restored.builder("n3").rejoin(newer))
          .isInstanceOf(ConfigurationException.class)
          .hasMessageContaining("is not empty");
      try (var files = Files.walk(restored.directory("n3"))) {
        files.sorted(java.util.Comparator.reverseOrder()).forEach(path -> path.toFile().delete());
      }
      restored.builder("n3").rejoin(newer);
      restored.start("n3");
      assertThat(restored.converged().nodes()).hasSize(3).allMatch(node -> node.appliedIndex() > 0);
    }
  }

  @Test
  @Tag("long")
  void aDamagedBackupIsRefusedBeforeAnythingIsWritten() throws IOException {
    Path file = directory.resolve("backup");
    try (TestCluster old = cluster("old", 1)) {
      old.start("n1").client().start(TWO_EFFECTS, "1", 1);
      old.leader().client().backup(file, false);
      assertThatThrownBy(() -> old.leader().client().backup(file, false))
          .isInstanceOf(ConfigurationException.class)
          .hasMessageContaining("exists");
    }
    byte[] whole = Files.readAllBytes(file);
    TestCluster fresh = cluster("new", 1);
    for (int at = 0; at < whole.length; at += Math.max(1, whole.length / 97)) {
      byte[] flipped = whole.clone();
      flipped[at] ^= 4;
      Files.write(file, flipped);
      assertThatThrownBy(() -> fresh.builder("n1").restoreId("test").restore(file))
          .isInstanceOf(ConfigurationException.class);
      Files.write(file, java.util.Arrays.copyOf(whole, at));
      assertThatThrownBy(() -> fresh.builder("n1").restoreId("test").restore(file))
          .isInstanceOf(ConfigurationException.class);
    }
    assertThat(fresh.directory("n1")).doesNotExist();
  }

  @Test
  void aBackupRestartsOnAnotherNodeWhenItsSourceIsLost() {
    Path file = directory.resolve("backup");
    byte[] header = BackupFile.header(new Backup("id", "c", "", "n1", Instant.EPOCH, 9, 2, 3, 0));
    byte[] none = {};
    Queue<Answer.BackupPart> answers =
        new ConcurrentLinkedQueue<>(
            List.of(
                new Answer.BackupPart("1/a", header, new byte[5], new byte[] {1}),
                new Answer.BackupPart("", none, none, none),
                new Answer.BackupPart("2/b", header, new byte[7], new byte[] {1}),
                new Answer.BackupPart("2/b", none, new byte[8], none)));
    List<String> requestedViews = new ArrayList<>();
    Backup backup =
        BackupFile.fetch(
            file,
            false,
            request -> {
              requestedViews.add(request.view());
              return answers.remove();
            });
    assertThat(requestedViews).containsExactly("", "1/a", "", "2/b");
    assertThat(backup.bytes()).isEqualTo(15);
    assertThat(BackupFile.read(file, part -> {})).isEqualTo(backup);
  }
}
