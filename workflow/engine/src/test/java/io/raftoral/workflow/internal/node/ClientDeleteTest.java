package io.raftoral.workflow.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftoral.workflow.ClientOptions;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunSummary;
import io.raftoral.workflow.WorkflowType;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** {@link RaftoralClient#delete} with a remote client and three nodes. */
@Timeout(90)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ClientDeleteTest {
  private static final WorkflowType<String, String> TYPE =
      WorkflowType.of(
          "w",
          1,
          String.class,
          String.class,
          (context, input) ->
              switch (input) {
                case "continue" -> context.continueAsNew("continued");
                case "wait" -> context.receive("go", String.class);
                default -> input;
              });

  private TestCluster cluster;
  private RaftoralClient client;

  @BeforeAll
  void open(@TempDir Path directory) {
    cluster = new TestCluster(directory, 3, TYPE);
    var _ = cluster.startAll().leader();
    client = RaftoralClient.connect(ClientOptions.of(cluster.addresses()));
  }

  @AfterAll
  void close() {
    client.close();
    cluster.close();
  }

  private List<Long> listed(String id) {
    return client.list(RunFilter.ALL.withWorkflowId(id)).runs().stream()
        .map(RunSummary::run)
        .toList();
  }

  @Test
  void aDeletedRunIsGoneAndItsIdIsFree() {
    assertThat(client.start(TYPE, "once", "first").result()).isEqualTo("first");
    long first = client.describe("once").summary().run();
    assertThat(client.delete("once")).isTrue();
    assertThat(client.delete("once")).isFalse();
    assertThatThrownBy(() -> client.describe("once")).isInstanceOf(RefusedException.class);
    await().atMost(TestCluster.MAX_WAIT).until(() -> listed("once").isEmpty());

    assertThat(client.start(TYPE, "once", "second").result()).isEqualTo("second");
    assertThat(client.delete("once", first)).isFalse();
    assertThat(client.forRun(first).delete("once")).isFalse();
    assertThatThrownBy(() -> client.delete("once", 0))
        .hasMessageContaining("run numbers start at 1");
    assertThat(client.describe("once").result()).isEqualTo("\"second\"");
  }

  @Test
  void anOpenRunIsRefused() {
    var handle = client.start(TYPE, "open", "wait");
    assertThatThrownBy(() -> client.delete("open"))
        .isInstanceOf(RefusedException.class)
        .hasMessageContaining("still open");
    handle.signal("go", "done");
    assertThat(handle.result()).isEqualTo("done");
  }

  @Test
  void earlierRunsStayReadableAndAreDeletedByNumber() {
    var handle = client.start(TYPE, "chain", "continue");
    assertThat(handle.result()).isEqualTo("continued");
    long first = listed("chain").stream().min(Long::compare).orElseThrow();
    assertThat(client.delete("chain")).isTrue();

    await().atMost(TestCluster.MAX_WAIT).until(() -> listed("chain").equals(List.of(first)));
    assertThat(client.describe("chain", first).input()).isEqualTo("\"continue\"");
    assertThat(client.history("chain", first)).hasSize(1);
    assertThatThrownBy(handle::result).isInstanceOf(RefusedException.class);
    assertThat(client.delete("chain")).as("does not move on to an earlier run").isFalse();
    assertThat(client.delete("chain", first)).isTrue();
    await().atMost(TestCluster.MAX_WAIT).until(() -> listed("chain").isEmpty());
  }

  @Test
  void concurrentDeletionsOfOneRunAllSucceed() {
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (int round = 0; round < 20; round++) {
        String id = "contended-" + round;
        var _ = client.start(TYPE, id, "x").result();
        List<CompletableFuture<Boolean>> calls =
            Stream.generate(() -> CompletableFuture.supplyAsync(() -> client.delete(id), threads))
                .limit(8)
                .toList();
        assertThat(calls.stream().map(CompletableFuture::join)).contains(true);
      }
    }
  }
}
