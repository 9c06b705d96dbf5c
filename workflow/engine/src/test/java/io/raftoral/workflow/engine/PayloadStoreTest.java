package io.raftoral.workflow.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.NodeProblem;
import io.raftoral.workflow.ObjectStore;
import io.raftoral.workflow.PayloadStore;
import io.raftoral.workflow.RunLimits;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.payload.Envelopes;
import io.raftoral.workflow.wire.Format;
import io.raftoral.workflow.wire.Request;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The format, memory budget and cleanup of large values. */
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

  private List<String> names() throws IOException {
    return objects().list("", "", 100);
  }

  private static String json(int chars) {
    return "\"" + "x".repeat(chars) + "\"";
  }

  private TestCluster cluster(int formatOfThird, WorkflowType<?, ?> type) {
    PayloadStore store =
        PayloadStore.of(objects()).withThresholdBytes(1024).withBackupWindow(Duration.ofHours(8));
    RunLimits limits = RunLimits.DEFAULT.withMaxPayloadBytes(4096).withMaxRunMemoryBytes(1 << 20);
    TestCluster three =
        TestCluster.unopened(
            3,
            config -> config.withEnvelopes(Envelopes.NONE.withStore(store)).withLimits(limits),
            type);
    three.node(3).format = formatOfThird;
    three.open().elect(1);
    three.settle();
    three.announceAll();
    return three;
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
  void nothingIsOffloadedUntilEveryMemberKnowsReferences() throws IOException {
    TestCluster three = cluster(Format.FOURTH, KEEP);
    three.submit("w", "fits", json(2_000));
    assertThat(three.start("w", "large", json(9_000)).exceptionNow())
        .hasMessageContainingAll("9002 bytes", "newer release", "n3");
    assertThat(names()).isEmpty();

    three.crash(3);
    three.node(3).format = Format.FIFTH;
    three.restart(3);
    three.announceAll();
    three.submit("w", "large", json(9_000));
    three.settle();
    assertThat(three.variables(3, "large").get("copy")).contains("large_value_in_payload_store");
    assertThat(three.digests()).containsOnly(three.digests().getFirst());
  }

  @Test
  void objectsOutliveTheirRunByTheBackupWindowAndOrphansAreRemoved() throws IOException {
    TestCluster three = cluster(Format.FIFTH, KEEP);
    three.submit("w", "open", json(2_000));
    signal(three, "open", "pending", json(2_000));
    three.submit("w", "retained", json(2_000));
    signal(three, "retained", "go", json(2_000));
    String file = "0-" + "a".repeat(32);
    objects().put("values/other-cluster/" + file, new byte[1]);
    objects().put("transfers/not-ours", new byte[1]);
    List<String> permanent = names();

    three.submit("w", "deleted", json(2_000));
    signal(three, "deleted", "go", "\"\"");
    List<String> referenced = names();
    assertThat(referenced).hasSize(permanent.size() + 2);
    objects().put("transfers/" + file, new byte[1]);
    objects().put("values/" + three.engine(1).clusterId() + "/" + file, new byte[1]);
    three.advance(30 * HOUR_MS);
    assertThat(names()).isEqualTo(referenced);

    execute(
        three, new Request.Delete("deleted", three.describe(1, "deleted").summary().run(), "d"));
    three.advance(8 * HOUR_MS - 1);
    assertThat(names()).containsAll(referenced);
    three.elect(2);
    three.advance(5 * HOUR_MS);
    assertThat(names()).isEqualTo(permanent);
  }

  @Test
  void aFailingCleanupIsAHealthProblemUntilItSucceeds() throws IOException {
    TestCluster three = cluster(Format.FIFTH, KEEP);
    Files.delete(directory);
    three.advance(HOUR_MS);
    assertThat(three.engine(1).healthChecks().problems())
        .extracting(NodeProblem::kind)
        .contains("payload-cleanup");
    Files.createDirectory(directory);
    three.advance(HOUR_MS);
    assertThat(three.engine(1).healthChecks().problems()).isEmpty();
  }

  @Test
  void downloadsWaitForTheMemoryBudget() {
    AtomicInteger holding = new AtomicInteger();
    WorkflowType<String, String> type =
        WorkflowType.of(
            "w",
            1,
            String.class,
            String.class,
            (context, _) -> {
              context.sleep(Duration.ofSeconds(5));
              String value = context.receive("go", String.class);
              holding.incrementAndGet();
              context.commit();
              return value.substring(0, 1);
            });
    TestCluster three = cluster(Format.FIFTH, type);
    for (int run = 0; run < 10; run++) {
      three.submit("w", "r" + run, "\"\"");
      signal(three, "r" + run, "go", json(200_000));
    }
    three.runtime.pass(5_000);
    while (holding.get() == 0) {
      three.commit();
      three.deliver(1);
      three.runtime.runUntilIdle();
    }
    // Two values fit, and one run may exceed the budget.
    assertThat(holding).hasValueBetween(1, 3);
    three.advance(5_000);
    for (int run = 0; run < 10; run++) {
      assertThat(three.describe(1, "r" + run).summary().status()).isEqualTo(RunStatus.COMPLETED);
    }
  }
}
