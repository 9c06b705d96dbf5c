package io.raftoral.workflow.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.StillRunningException;
import io.raftoral.workflow.WorkflowHandle;
import io.raftoral.workflow.WorkflowType;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A caller that waits for a result learns whether the run is still making progress. */
class LongWaitTest {
  private static final Duration SHORT = Duration.ofSeconds(2);

  private static final WorkflowType<String, String> WAITING =
      WorkflowType.of(
          "waiting",
          1,
          String.class,
          String.class,
          (context, input) -> context.receive("go", String.class));

  @TempDir Path directory;

  @Test
  void anOpenRunIsReportedAsRunningAndCanBeAwaitedToCompletion() {
    try (TestCluster cluster = new TestCluster(directory, 1, WAITING).startAll();
        RaftoralClient client = cluster.remote()) {
      WorkflowHandle<String> run = client.start(WAITING, "w", "");
      assertThatThrownBy(() -> run.result(SHORT))
          .isInstanceOfSatisfying(
              StillRunningException.class, running -> assertThat(running.problem()).isEmpty())
          .hasMessageContaining("it is still running");
      CompletableFuture<String> end =
          CompletableFuture.supplyAsync(run::awaitResult, Thread::startVirtualThread);
      run.signal("go", "came");
      assertThat(end.join()).isEqualTo("came");
    }
  }

  private static void assertReportsMissingType(RaftoralClient client) {
    assertThatThrownBy(() -> client.handle("w").result(SHORT))
        .isInstanceOfSatisfying(
            StillRunningException.class,
            running ->
                assertThat(running.problem().orElse(""))
                    .contains("waiting version 1 is not registered on node n1"))
        .hasMessageContaining("no node can run it at present");
  }

  @Test
  @Tag("long")
  void aRunThatNoNodeCanRunSaysWhy() {
    TestCluster cluster = new TestCluster(directory, 1, WAITING).startAll();
    cluster.leader().client().start(WAITING, "w", "");
    cluster.stop(cluster.leader());

    String address = cluster.address("n1");
    try (RaftoralNode nodeWithoutType =
            Raftoral.node("n1")
                .listen(address)
                .peers(Map.of("n1", address))
                .dataDir(cluster.directory("n1"))
                .electionTimeout(TestCluster.ELECTION_TIMEOUT)
                .start();
        RaftoralClient remote = cluster.remote()) {
      for (RaftoralClient client : new RaftoralClient[] {nodeWithoutType.client(), remote}) {
        // Retry, because on a busy machine the response may arrive after the client's timeout.
        await().atMost(TestCluster.MAX_WAIT).untilAsserted(() -> assertReportsMissingType(client));
      }
    }
  }
}
