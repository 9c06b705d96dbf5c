package io.raftoral.workflow.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.raft.membership.ConfState;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunDescription;
import io.raftoral.workflow.RunReplica;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.wire.Request;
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
    boolean led = cluster.leads(node);
    cluster.crash(node);
    cluster.node(node).registered = List.of(version(1), version(2));
    cluster.restart(node);
    if (led) {
      cluster.elect(node);
    }
    cluster.settle();
    cluster.announceAll();
  }

  private static int started(TestCluster cluster, String id, int version) {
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
    TestCluster three = cluster(3);
    upgrade(three, 1);
    upgrade(three, 2);

    assertThat(started(three, "a", 0)).isEqualTo(1);
    assertThat(started(three, "b", 2)).as("a start of the new version falls back").isEqualTo(1);

    upgrade(three, 3);
    assertThat(started(three, "c", 0)).isEqualTo(2);
    assertThat(started(three, "a", 2))
        .as("a run that is there is found, whatever is asked for")
        .isEqualTo(1);
  }

  @Test
  void learnersCountBecauseTheyMayBePromoted() {
    TestCluster three = cluster(3);
    three.configure(new ConfState(List.of(1L, 2L), List.of(3L), List.of(), List.of(), false));
    upgrade(three, 1);
    upgrade(three, 2);
    assertThat(started(three, "a", 0)).isEqualTo(1);

    three.vote(1L, 2L);
    three.settle();
    assertThat(started(three, "b", 0)).as("after it has left").isEqualTo(2);
  }

  @Test
  void aSingleNodeStartsItsRegisteredTypes() {
    TestCluster one = cluster(1);
    assertThat(started(one, "a", 0)).isEqualTo(1);
    upgrade(one, 1);
    assertThat(started(one, "b", 0)).isEqualTo(2);
  }

  @Test
  void aMemberThatHasNeverStartedDoesNotBlockStarts() {
    TestCluster three = TestCluster.of(3, version(1));
    three.elect(1);
    three.settle();
    three.announce(1);
    three.announce(2);
    assertThat(started(three, "a", 0)).isEqualTo(1);
  }

  @Test
  void capabilitiesSurviveRestartsAndSnapshots() {
    TestCluster three = cluster(3);
    upgrade(three, 1);
    three.crash(3);
    for (int i = 0; i < 5; i++) {
      started(three, "before-" + i, 0);
    }
    three.restart(3);
    three.sendSnapshot(1, 3);
    assertThat(three.engine(3).views().nodes())
        .isEqualTo(three.engine(1).views().nodes())
        .hasSize(3);
    three.crashAll();
    three.restart(2);
    three.restart(3);
    three.elect(3);
    three.settle();
    assertThat(three.engine(3).views().nodes()).hasSize(3);
    assertThat(started(three, "a", 0)).isEqualTo(1);
  }

  @Test
  void aRunIsBlockedOnAMemberWithoutItsCodeUntilTheCodeReturns() {
    TestCluster three = cluster(3);
    started(three, "a", 1);
    three.crash(3);
    three.node(3).registered = List.of(version(2));
    three.restart(3);
    three.settle();

    RunReplica replica = three.engine(3).views().replica("a");
    assertThat(replica.state()).isEqualTo(RunReplica.State.BLOCKED);
    assertThat(Objects.requireNonNull(replica.problem()).message())
        .contains("type w version 1 is not registered on node n3");
    assertThat(three.describe(3, "a").problem()).contains("not registered");

    three.crash(3);
    three.node(3).registered = List.of(version(1), version(2));
    three.restart(3);
    three.settle();
    assertThat(three.engine(3).views().replica("a").state()).isEqualTo(RunReplica.State.SHADOW);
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
    TestCluster three = TestCluster.of(3, parent("absent", 1));
    three.elect(1);
    three.settle();
    three.announceAll();
    three.submit("parent", "p", "\"in\"");
    three.settle();
    for (int node = 1; node <= 3; node++) {
      RunDescription run = three.describe(node, "p");
      assertThat(run.failureType()).isEqualTo(RefusedException.class.getName());
      assertThat(run.failureMessage())
          .contains("child \"child\"")
          .contains("type absent is not registered on");
      assertThat(three.node(node).blocked).isEmpty();
    }
  }

  @Test
  void duringARollingUpgradeAChildBeginsInTheVersionThatEveryMemberHas() {
    TestCluster three = TestCluster.of(3, version(1), parent("w", 2));
    three.elect(1);
    three.settle();
    three.announceAll();
    three.crash(1);
    three.node(1).registered = List.of(version(1), version(2), parent("w", 2));
    three.restart(1);
    three.elect(1);
    three.settle();
    three.announceAll();
    three.submit("parent", "p", "\"in\"");
    three.settle();
    assertThat(three.describe(1, "child").summary().version()).isEqualTo(1);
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
    TestCluster three = TestCluster.of(3, poll(1));
    three.elect(1);
    three.settle();
    three.announceAll();
    three.submit("poll", "p", "\"in\"");
    three.settle();
    for (int node = 3; node >= 1; node--) {
      three.crash(node);
      three.node(node).registered = List.of(poll(1), poll(2));
      three.restart(node);
      if (node == 1) {
        three.elect(1);
      }
      three.settle();
      three.announceAll();
      var on =
          three
              .engine(three.leader())
              .requests()
              .execute(new Request.Signal("p", "on " + node, "go", json("\"on\""), false));
      three.settle();
      assertThat(on).isCompleted();
      assertThat(three.describe(1, "p").summary().version())
          .as("after node %s", node)
          .isEqualTo(node == 1 ? 2 : 1);
    }
    var off =
        three
            .engine(1)
            .requests()
            .execute(new Request.Signal("p", "off", "go", json("\"off\""), false));
    three.settle();
    assertThat(off).isCompleted();
    assertThat(three.describe(3, "p").result()).isEqualTo("\"in111\"");
  }

  private static byte[] json(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }
}
