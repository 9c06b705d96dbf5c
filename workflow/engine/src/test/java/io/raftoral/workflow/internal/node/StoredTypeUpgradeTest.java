package io.raftoral.workflow.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftoral.transport.testing.FreePorts;
import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.NodeListener;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Retry;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.internal.base.OldRules;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A type that the cluster has stored with an older edition gets no default retries unnoticed. */
class StoredTypeUpgradeTest {
  @DistributedWorkflow(name = "mail")
  static class Unstated {
    public String run(String to) {
      return send(to);
    }

    @SideEffect(timeout = "1m")
    String send(String to) {
      return "sent to " + to;
    }
  }

  @DistributedWorkflow(name = "mail", version = 2)
  static class NextVersion extends Unstated {}

  @DistributedWorkflow(name = "mail", edition = 3)
  static class OptedIn extends Unstated {}

  @DistributedWorkflow(name = "mail")
  static class Stated {
    public String run(String to) {
      return send(to);
    }

    @SideEffect(timeout = "1m", retry = @Retry(attempts = 1))
    String send(String to) {
      return "sent to " + to;
    }
  }

  @DistributedWorkflow(name = "mail")
  static class WithPlainStep {
    public String run(String to) {
      return Workflow.context()
          .sideEffect("send", String.class, _ -> "sent to " + to)
          .withTimeout(Duration.ofMinutes(1))
          .call();
    }
  }

  @DistributedWorkflow(name = "mail", defaultRetriesAccepted = true)
  static class Accepted extends WithPlainStep {}

  private static final WorkflowType<?, ?> UNSTATED = WorkflowType.of(Unstated.class);
  private static final WorkflowType<?, ?> STORED = UNSTATED.withOldRules(OldRules.EDITION_2);
  private static final WorkflowType<String, String> PLAIN =
      WorkflowType.of("mail", 1, String.class, String.class, (_, to) -> "sent to " + to);

  @TempDir private Path directory;

  static Stream<OldRules> oldRules() {
    return Stream.of(OldRules.THREADS, OldRules.EDITION_1, OldRules.EDITION_2);
  }

  static Stream<WorkflowType<?, ?>> acknowledged() {
    return Stream.of(
        WorkflowType.of(Stated.class),
        WorkflowType.of(OptedIn.class),
        WorkflowType.of(Accepted.class),
        UNSTATED.withDefaultRetriesAccepted(),
        PLAIN.withDefaultRetriesAccepted());
  }

  @ParameterizedTest
  @MethodSource("oldRules")
  @Tag("long")
  void aStepThatStatesNoRetryKeepsTheNodeFromStarting(OldRules rules) {
    editionOfNewRun("old", UNSTATED.withOldRules(rules));

    for (WorkflowType<?, ?> type : List.of(UNSTATED, WorkflowType.of(NextVersion.class))) {
      assertThatThrownBy(node("n1", type)::start)
          .isInstanceOf(ConfigurationException.class)
          .hasMessageContainingAll(
              "mail version " + type.version() + ": state retry on",
              "send",
              "UPGRADING.md#remove-editions");
    }
    assertThatThrownBy(node("n1", PLAIN)::start)
        .hasMessageContaining("withDefaultRetriesAccepted()");
    assertThatThrownBy(node("n1", WorkflowType.of(WithPlainStep.class))::start)
        .hasMessageContaining("defaultRetriesAccepted = true");
  }

  @ParameterizedTest(name = "{index}")
  @MethodSource("acknowledged")
  @Tag("long")
  void oneAcknowledgedDeploymentEndsTheCheck(WorkflowType<?, ?> type) {
    assertThat(editionOfNewRun("old", STORED)).isEqualTo(2);
    assertThat(editionOfNewRun("upgraded", type)).isEqualTo(3);
    assertThat(editionOfNewRun("later", UNSTATED)).isEqualTo(3);
  }

  @Test
  @Tag("long")
  void aNewClusterNeverSeesTheCheck() {
    assertThat(editionOfNewRun("first", PLAIN)).isEqualTo(3);
    assertThat(editionOfNewRun("second", PLAIN)).isEqualTo(3);
  }

  @Test
  @Tag("long")
  void aJobNeedsNoAcknowledgement() {
    WorkflowType<?, ?> job =
        TaskType.of("resize", String.class, String.class)
            .withTimeout(Duration.ofDays(1))
            .withRetry(RetryPolicy.NONE)
            .asJob();
    for (WorkflowType<?, ?> type : List.of(job.withOldRules(OldRules.EDITION_1), job)) {
      try (RaftoralNode node = node("n1", PLAIN).register(type).start()) {
        assertThat(editionOfNewRun(node.client(), "with-" + type.oldRules().edition()))
            .isEqualTo(3);
      }
    }
  }

  @Test
  void aRestoreUnderAnotherNameIsCheckedToo() {
    Path backup = directory.resolve("backup");
    try (RaftoralNode node = node("n1", STORED).start()) {
      editionOfNewRun(node.client(), "old");
      node.client().backup(backup, false);
    }
    NodeBuilder restored = node("r1", UNSTATED);
    restored.restoreId("test").restore(backup);

    assertThatThrownBy(restored::start).hasMessageContaining("state retry on");
  }

  @ParameterizedTest
  @ValueSource(strings = {"leader", "every-node"})
  @Tag("long")
  void aJoiningNodeStopsBeforeItBecomesAVoter(String owners) {
    String address = "127.0.0.1:" + FreePorts.next();
    CompletableFuture<Throwable> failure = new CompletableFuture<>();
    try (TestCluster cluster = new TestCluster(directory, 1, STORED)) {
      cluster.owners = Owners.of(owners);
      RaftoralClient client = cluster.startAll().leader().client();
      editionOfNewRun(client, "old");
      client.addNode("n2", address);
      try (RaftoralNode _ =
          Raftoral.node("n2")
              .listen(address)
              .join(cluster.address("n1"))
              .dataDir(directory.resolve("n2"))
              .owners(Owners.of(owners))
              .register(UNSTATED)
              .listener(
                  new NodeListener() {
                    @Override
                    public void failed(String node, Throwable cause) {
                      failure.complete(cause);
                    }
                  })
              .start()) {
        await().atMost(TestCluster.MAX_WAIT).until(failure::isDone);
        assertThat(failure.resultNow()).hasMessageContaining("state retry on");
      }
      // This needs a quorum, which n1 alone has only while n2 does not vote.
      assertThat(editionOfNewRun(client, "later")).isEqualTo(2);
    }
  }

  private NodeBuilder node(String name, WorkflowType<?, ?> type) {
    return Raftoral.node(name)
        .listen("127.0.0.1:0")
        .peers(name + "=127.0.0.1:0")
        .dataDir(directory.resolve(name))
        .electionTimeout(TestCluster.ELECTION_TIMEOUT)
        .register(type);
  }

  private int editionOfNewRun(String id, WorkflowType<?, ?> type) {
    try (RaftoralNode node = node("n1", type).start()) {
      return editionOfNewRun(node.client(), id);
    }
  }

  private static int editionOfNewRun(RaftoralClient client, String id) {
    assertThat(client.start("mail", id, "\"ada\"").result()).isEqualTo("\"sent to ada\"");
    return client.edition(id, client.describe(id).summary().run());
  }
}
