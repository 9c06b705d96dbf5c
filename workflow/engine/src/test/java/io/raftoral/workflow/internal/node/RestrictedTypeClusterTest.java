package io.raftoral.workflow.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftoral.workflow.Owners;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RunActivity;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunReplica;
import io.raftoral.workflow.ScheduleOptions;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.WorkflowHandle;
import io.raftoral.workflow.WorkflowType;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A workflow type that one node of three can run. */
class RestrictedTypeClusterTest {
  @TempDir Path directory;

  /** Waits for a signal, and returns the node on which its side effect ran. */
  private final WorkflowType<String, String> render =
      WorkflowType.of(
              "render",
              1,
              String.class,
              String.class,
              (context, input) -> {
                context.replicated("page", String.class, "").set(input);
                String go = context.receive("go", String.class);
                return go
                    + context
                        .sideEffect("where", String.class, effect -> effect.node())
                        .withTimeout(Duration.ofMinutes(10))
                        .call();
              })
          .withRunsOn(WorkflowType.SOME_NODES)
          .withQuery(
              "length",
              Integer.class,
              (state, _) -> state.variable("page", String.class, "").length());

  private final WorkflowType<String, String> parent =
      WorkflowType.of(
          "parent",
          1,
          String.class,
          String.class,
          (context, id) -> context.startChild(render, id, "child").result());

  private TestCluster cluster() {
    TestCluster cluster = new TestCluster(directory, 3, parent);
    cluster.owners = Owners.EVERY_NODE;
    cluster.others =
        (name, builder) -> {
          builder.clientTimeout(Duration.ofSeconds(15));
          if (name.equals("n2")) {
            builder.register(render);
          }
        };
    return cluster.startAll();
  }

  @Test
  void runsOfARestrictedTypeCanBeManagedThroughAnyNode() {
    try (TestCluster cluster = cluster()) {
      for (String contactedNode : List.of("n1", "n3")) {
        RaftoralClient client = cluster.node(contactedNode).client();
        String id = "page-" + contactedNode;
        WorkflowHandle<String> run = client.start(render, id, "hello");
        await()
            .atMost(TestCluster.MAX_WAIT)
            .untilAsserted(() -> assertThat(run.query("length", Integer.class)).isEqualTo(5));
        assertThat(client.describe(id).owner()).isEqualTo("n2");
        assertThat(client.replicas(id))
            .extracting(RunReplica::state)
            .containsExactly(RunReplica.State.COLD, RunReplica.State.ACTIVE, RunReplica.State.COLD);
        run.signal("go", "ran on ");
        assertThat(run.result()).isEqualTo("ran on n2");

        WorkflowHandle<String> outer =
            client.start(parent, "outer-" + contactedNode, "inner-" + contactedNode);
        await()
            .atMost(TestCluster.MAX_WAIT)
            .ignoreExceptions()
            .untilAsserted(() ->
                assertThat(client.describe("inner-" + contactedNode).owner()).isEqualTo("n2"));
        client.handle("inner-" + contactedNode, String.class).signal("go", "child on ");
        assertThat(outer.result()).isEqualTo("child on n2");
      }
    }
  }

  @Test
  @Tag("long")
  void runsWaitAndReportWhyWhileTheOnlyEligibleNodeIsDown() {
    try (TestCluster cluster = cluster()) {
      RaftoralClient client = cluster.node("n1").client();
      WorkflowHandle<String> run = client.start(render, "page", "hello");
      cluster.kill(cluster.node("n2"));
      String expectedProblem =
          "no node is up that can run workflow type render version 1; start one that has it";
      await()
          .atMost(TestCluster.MAX_WAIT)
          .untilAsserted(
              () -> assertThat(client.describe("page").problem()).isEqualTo(expectedProblem));
      assertThat(client.describe("page").activities())
          .extracting(RunActivity::kind)
          .containsExactly("blocked");
      try (RaftoralClient withShortTimeout =
          RaftoralClient.connect(cluster.addresses(), Duration.ofSeconds(2))) {
        assertThatThrownBy(() -> withShortTimeout.start(render, "second", "hello"))
            .hasMessageContaining(expectedProblem);
      }

      cluster.start("n2");
      run.signal("go", "ran on ");
      assertThat(run.result()).isEqualTo("ran on n2");
    }
  }

  @Test
  @Tag("long")
  void schedulesStartARestrictedTypeUnderAnyLeader() {
    try (TestCluster cluster = cluster()) {
      // The first start waits until all members have announced their workflow types.
      cluster.node("n1").client().start(render, "first", "page");
      for (String contactedNode : List.of("n1", "n3")) {
        RaftoralClient client = cluster.node(contactedNode).client();
        client
            .schedules()
            .create(
                "by-" + contactedNode,
                ScheduleTiming.every(Duration.ofDays(1)),
                render,
                "page",
                ScheduleOptions.DEFAULT);
        client.schedules().trigger("by-" + contactedNode);
        await()
            .atMost(TestCluster.MAX_WAIT)
            .untilAsserted(() ->
                assertThat(client.stream(RunFilter.ALL))
                    .filteredOn(run -> run.workflowId().startsWith("by-" + contactedNode))
                    .singleElement()
                    .satisfies(run ->
                        assertThat(client.describe(run.workflowId()).owner()).isEqualTo("n2")));
      }
    }
  }
}
