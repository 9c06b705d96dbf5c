package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.NodeProblem;
import io.raftoral.workflow.ObjectStore;
import io.raftoral.workflow.PayloadStore;
import io.raftoral.workflow.RunLimits;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.payload.Envelopes;
import io.raftoral.workflow.internal.wire.Request;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests large values that are offloaded to a {@link PayloadStore}: their memory budget and their
 * cleanup.
 */
class PayloadStoreTest {
  private static final long HOUR_MS = 3_600_000;
  private static final WorkflowType<String, String> KEEP =
      WorkflowType.of(
          "w",
          1,
          String.class,
          String.class,
          (context, input) -> {
            context.replicated("copy", String.class, "").set(input);
            return context.receive("go", String.class);
          });

  @TempDir Path directory;

  private ObjectStore objects() {
    return ObjectStore.directory(directory);
  }

  private List<String> objectNames() throws IOException {
    return objects().list("", "", 100);
  }

  private static String json(int chars) {
    return "\"" + "x".repeat(chars) + "\"";
  }

  private TestCluster cluster(WorkflowType<?, ?> type) {
    PayloadStore store =
        PayloadStore.of(objects()).withThresholdBytes(1024).withBackupWindow(Duration.ofHours(8));
    RunLimits limits = RunLimits.DEFAULT.withMaxPayloadBytes(4096).withMaxRunMemoryBytes(1 << 20);
    TestCluster cluster =
        TestCluster.of(
            3,
            config -> config.withEnvelopes(Envelopes.NONE.withStore(store)).withLimits(limits),
            type);

    cluster.elect(1);
    return cluster;
  }

  private static void execute(TestCluster cluster, Request.Command request) {
    var answer = cluster.engine(cluster.leader()).requests().execute(request);
    cluster.settle();
    assertThat(answer).isCompleted();
  }

  private static void signal(TestCluster cluster, String id, String name, String json) {
    execute(
        cluster, new Request.Signal(id, name, name, json.getBytes(StandardCharsets.UTF_8), false));
  }

  @Test
  void aValueAboveThePayloadLimitIsOffloaded() {
    TestCluster cluster = cluster(KEEP);

    cluster.submit("w", "large", json(9_000));
    cluster.settle();
    assertThat(cluster.variables(3, "large").get("copy")).contains("large_value_in_payload_store");
    assertThat(cluster.digests()).containsOnly(cluster.digests().getFirst());
  }

  @Test
  void objectsOutliveTheirRunByTheBackupWindowAndOrphansAreRemoved() throws IOException {
    TestCluster cluster = cluster(KEEP);
    cluster.submit("w", "open", json(2_000));
    signal(cluster, "open", "pending", json(2_000));
    cluster.submit("w", "retained", json(2_000));
    signal(cluster, "retained", "go", json(2_000));
    String file = "0-" + "a".repeat(32);
    objects().put("values/other-cluster/" + file, new byte[1]);
    objects().put("transfers/not-ours", new byte[1]);
    List<String> permanent = objectNames();

    cluster.submit("w", "deleted", json(2_000));
    signal(cluster, "deleted", "go", "\"\"");
    List<String> referenced = objectNames();
    assertThat(referenced).hasSize(permanent.size() + 2);
    objects().put("transfers/" + file, new byte[1]);
    objects().put("values/" + cluster.engine(1).clusterId() + "/" + file, new byte[1]);
    cluster.advance(30 * HOUR_MS);
    assertThat(objectNames()).isEqualTo(referenced);

    execute(
        cluster,
        new Request.Delete("deleted", cluster.describe(1, "deleted").summary().run(), "d"));
    cluster.advance(8 * HOUR_MS - 1);
    assertThat(objectNames()).containsAll(referenced);
    cluster.elect(2);
    cluster.advance(5 * HOUR_MS);
    assertThat(objectNames()).isEqualTo(permanent);
  }

  @Test
  void aRestoredClusterCleansOnlyItsOwnFolderUntilTheOriginalIsGone() throws IOException {
    TestCluster cluster = cluster(KEEP);
    cluster.submit("w", "in-backup", json(2_000));
    cluster.settle();
    for (int node = 1; node <= 3; node++) {
      cluster.engine(node).setOrigin("backup");
    }
    cluster.elect(2);
    cluster.settle();
    String originalFolder = "values/" + cluster.engine(1).clusterId();
    String file = "/0-" + "a".repeat(32);
    objects().put(originalFolder + "-sibling" + file, new byte[1]);
    List<String> permanent = objectNames();
    objects().put(originalFolder + file, new byte[1]);
    List<String> ofOthers = objectNames();

    cluster.submit("w", "own", json(2_000));
    signal(cluster, "own", "go", "\"\"");
    execute(cluster, new Request.Delete("own", cluster.describe(1, "own").summary().run(), "d"));
    assertThat(objectNames()).hasSize(ofOthers.size() + 2);
    cluster.advance(15 * HOUR_MS);
    assertThat(objectNames()).isEqualTo(ofOthers);

    execute(
        cluster,
        new Request.ChangeRecovery(
            Request.ChangeRecovery.Kind.CONFIRM_ORIGINAL_GONE, List.of(), "c"));
    cluster.advance(15 * HOUR_MS);
    assertThat(objectNames()).isEqualTo(permanent);
  }

  @Test
  void aFailingCleanupIsAHealthProblemUntilItSucceeds() throws IOException {
    TestCluster cluster = cluster(KEEP);
    Files.delete(directory);
    cluster.advance(HOUR_MS);
    assertThat(cluster.engine(1).healthChecks().problems())
        .extracting(NodeProblem::kind)
        .contains("payload-cleanup");
    Files.createDirectory(directory);
    cluster.advance(HOUR_MS);
    assertThat(cluster.engine(1).healthChecks().problems()).isEmpty();
  }

  @Test
  void downloadsWaitForTheMemoryBudget() {
    AtomicInteger runsHoldingAValue = new AtomicInteger();
    WorkflowType<String, String> type =
        WorkflowType.of(
            "w",
            1,
            String.class,
            String.class,
            (context, _) -> {
              context.sleep(Duration.ofSeconds(5));
              String value = context.receive("go", String.class);
              runsHoldingAValue.incrementAndGet();
              context.commit();
              return value.substring(0, 1);
            });
    TestCluster cluster = cluster(type);
    for (int run = 0; run < 10; run++) {
      cluster.submit("w", "r" + run, "\"\"");
      signal(cluster, "r" + run, "go", json(200_000));
    }
    cluster.runtime.pass(5_000);
    while (runsHoldingAValue.get() == 0) {
      cluster.commit();
      cluster.deliver(1);
      cluster.runtime.runUntilIdle();
    }
    // Two values fit, and one run may exceed the budget.
    assertThat(runsHoldingAValue).hasValueBetween(1, 3);
    cluster.advance(5_000);
    for (int run = 0; run < 10; run++) {
      assertThat(cluster.describe(1, "r" + run).summary().status()).isEqualTo(RunStatus.COMPLETED);
    }
  }
}
