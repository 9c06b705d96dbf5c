package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.raft.membership.ConfState;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunDescription;
import io.raftoral.workflow.RunReplica;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.wire.Request;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/**
 * Nodes announce their workflow types, and a run starts only in a version that every member has.
 */
class ClusterCapabilitiesTest {
  private static final byte[] INPUT = "\"in\"".getBytes(StandardCharsets.UTF_8);

  private static WorkflowType<String, String> version(int version) {
    return WorkflowType.of(
        "w",
        version,
        String.class,
        String.class,
        (context, input) -> context.receive("go", String.class) + version);
  }

  private static TestCluster cluster(int nodes) {
    TestCluster cluster = TestCluster.of(nodes, version(1));
    cluster.elect(1);
    cluster.settle();
    cluster.announceAll();
    return cluster;
  }

  private static void upgrade(TestCluster cluster, int node) {
    boolean wasLeader = cluster.leads(node);
    cluster.crash(node);
    cluster.node(node).registered = List.of(version(1), version(2));
    cluster.restart(node);
    if (wasLeader) {
      cluster.elect(node);
    }
    cluster.settle();
    cluster.announceAll();
  }

  private static int startAndGetVersion(TestCluster cluster, String id, int version) {
    var start =
        cluster
            .engine(cluster.leader())
            .requests()
            .execute(new Request.Start("w", version, id, INPUT));
    cluster.settle();
    if (start.isCompletedExceptionally()) {
      throw (RefusedException) start.exceptionNow();
    }
    return cluster.describe(cluster.leader(), id).summary().version();
  }

  @Test
  void duringARollingUpgradeRunsBeginInTheVersionThatEveryMemberHas() {
    TestCluster cluster = cluster(3);
    upgrade(cluster, 1);
    upgrade(cluster, 2);

    assertThat(startAndGetVersion(cluster, "a", 0)).isEqualTo(1);
    assertThat(startAndGetVersion(cluster, "b", 2))
        .as("a start of the new version falls back")
        .isEqualTo(1);

    upgrade(cluster, 3);
    assertThat(startAndGetVersion(cluster, "c", 0)).isEqualTo(2);
    assertThat(startAndGetVersion(cluster, "a", 2))
        .as("a repeated start returns the existing run, whichever version it requests")
        .isEqualTo(1);
  }

  @Test
  void learnersCountBecauseTheyMayBePromoted() {
    TestCluster cluster = cluster(3);
    cluster.configure(new ConfState(List.of(1L, 2L), List.of(3L), List.of(), List.of(), false));
    upgrade(cluster, 1);
    upgrade(cluster, 2);
    assertThat(startAndGetVersion(cluster, "a", 0)).isEqualTo(1);

    cluster.vote(1L, 2L);
    cluster.settle();
    assertThat(startAndGetVersion(cluster, "b", 0))
        .as("after the learner was removed")
        .isEqualTo(2);
  }

  @Test
  void aSingleNodeStartsItsRegisteredTypes() {
    TestCluster singleNode = cluster(1);
    assertThat(startAndGetVersion(singleNode, "a", 0)).isEqualTo(1);
    upgrade(singleNode, 1);
    assertThat(startAndGetVersion(singleNode, "b", 0)).isEqualTo(2);
  }

  @Test
  void aMemberThatHasNeverStartedDoesNotBlockStarts() {
    TestCluster cluster = TestCluster.of(3, version(1));
    cluster.elect(1);
    cluster.settle();
    cluster.announce(1);
    cluster.announce(2);
    assertThat(startAndGetVersion(cluster, "a", 0)).isEqualTo(1);
  }

  @Test
  void capabilitiesSurviveRestartsAndSnapshots() {
    TestCluster cluster = cluster(3);
    upgrade(cluster, 1);
    cluster.crash(3);
    for (int i = 0; i < 5; i++) {
      startAndGetVersion(cluster, "before-" + i, 0);
    }
    cluster.restart(3);
    cluster.sendSnapshot(1, 3);
    assertThat(cluster.engine(3).views().nodes())
        .isEqualTo(cluster.engine(1).views().nodes())
        .hasSize(3);
    cluster.crashAll();
    cluster.restart(2);
    cluster.restart(3);
    cluster.elect(3);
    cluster.settle();
    assertThat(cluster.engine(3).views().nodes()).hasSize(3);
    assertThat(startAndGetVersion(cluster, "a", 0)).isEqualTo(1);
  }

  @Test
  void aRunIsBlockedOnAMemberWithoutItsCodeUntilTheCodeReturns() {
    TestCluster cluster = cluster(3);
    startAndGetVersion(cluster, "a", 1);
    cluster.crash(3);
    cluster.node(3).registered = List.of(version(2));
    cluster.restart(3);
    cluster.settle();

    RunReplica replica = cluster.engine(3).views().replica("a");
    assertThat(replica.state()).isEqualTo(RunReplica.State.BLOCKED);
    assertThat(Objects.requireNonNull(replica.problem()).message())
        .contains("type w version 1 is not registered on node n3");
    assertThat(cluster.describe(3, "a").problem()).contains("not registered");

    cluster.crash(3);
    cluster.node(3).registered = List.of(version(1), version(2));
    cluster.restart(3);
    cluster.settle();
    assertThat(cluster.engine(3).views().replica("a").state()).isEqualTo(RunReplica.State.SHADOW);
  }

  private static WorkflowType<String, String> parent(String child, int version) {
    return WorkflowType.of(
        "parent",
        1,
        String.class,
        String.class,
        (context, input) -> {
          WorkflowType<String, String> type =
              WorkflowType.of(child, version, String.class, String.class, (_, _) -> "never here");
          return context.startChild(type, "child", input).result();
        });
  }

  @Test
  void aChildWhoseCodeSomeMemberLacksIsRefusedWithItsNameAndDoesNotHangItsParent() {
    TestCluster cluster = TestCluster.of(3, parent("absent", 1));
    cluster.elect(1);
    cluster.settle();
    cluster.announceAll();
    cluster.submit("parent", "p", "\"in\"");
    cluster.settle();
    for (int node = 1; node <= 3; node++) {
      RunDescription run = cluster.describe(node, "p");
      assertThat(run.failureType()).isEqualTo(RefusedException.class.getName());
      assertThat(run.failureMessage())
          .contains("child \"child\"")
          .contains("type absent is not registered on");
      assertThat(cluster.node(node).blocked).isEmpty();
    }
  }

  @Test
  void duringARollingUpgradeAChildBeginsInTheVersionThatEveryMemberHas() {
    TestCluster cluster = TestCluster.of(3, version(1), parent("w", 2));
    cluster.elect(1);
    cluster.settle();
    cluster.announceAll();
    cluster.crash(1);
    cluster.node(1).registered = List.of(version(1), version(2), parent("w", 2));
    cluster.restart(1);
    cluster.elect(1);
    cluster.settle();
    cluster.announceAll();
    cluster.submit("parent", "p", "\"in\"");
    cluster.settle();
    assertThat(cluster.describe(1, "child").summary().version()).isEqualTo(1);
  }

  private static WorkflowType<String, String> poll(int version) {
    return WorkflowType.of(
        "poll",
        version,
        String.class,
        String.class,
        (context, input) ->
            context.receive("go", String.class).equals("on")
                ? context.continueAsNew(input + version)
                : input);
  }

  @Test
  void continueAsNewUsesTheNewestVersionThatEveryMemberHas() {
    TestCluster cluster = TestCluster.of(3, poll(1));
    cluster.elect(1);
    cluster.settle();
    cluster.announceAll();
    cluster.submit("poll", "p", "\"in\"");
    cluster.settle();
    for (int node = 3; node >= 1; node--) {
      cluster.crash(node);
      cluster.node(node).registered = List.of(poll(1), poll(2));
      cluster.restart(node);
      if (node == 1) {
        cluster.elect(1);
      }
      cluster.settle();
      cluster.announceAll();
      var continueSignal =
          cluster
              .engine(cluster.leader())
              .requests()
              .execute(new Request.Signal("p", "on " + node, "go", json("\"on\""), false));
      cluster.settle();
      assertThat(continueSignal).isCompleted();
      assertThat(cluster.describe(1, "p").summary().version())
          .as("after node %s", node)
          .isEqualTo(node == 1 ? 2 : 1);
    }
    var finishSignal =
        cluster
            .engine(1)
            .requests()
            .execute(new Request.Signal("p", "off", "go", json("\"off\""), false));
    cluster.settle();
    assertThat(finishSignal).isCompleted();
    assertThat(cluster.describe(3, "p").result()).isEqualTo("\"in111\"");
  }

  private static byte[] json(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }
}
