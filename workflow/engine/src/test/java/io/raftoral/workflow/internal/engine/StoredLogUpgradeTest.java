package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.raft.driver.Group.ProposalListener;
import io.raftoral.workflow.NodeProblem;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.engine.state.codec.CommandCodec;
import io.raftoral.workflow.internal.engine.state.model.Announcement;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.wire.Format;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.internal.wire.TypeVersion;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** A cluster with the log of an old release executes nothing until its format is raised. */
class StoredLogUpgradeTest {
  private static final long TIMEOUT_MS = Duration.ofDays(1).toMillis();
  private static final long MINUTE_MS = 60_000;

  /** The workflow IDs whose code has started on any node. */
  private final List<String> entered = new ArrayList<>();

  private final List<String> charges = new ArrayList<>();

  private final WorkflowType<String, String> type =
      WorkflowType.of(
          "w",
          1,
          String.class,
          String.class,
          (context, _) -> {
            entered.add(context.workflowId());
            context
                .sideEffect("charge", Boolean.class, _ -> charges.add(context.workflowId()))
                .withTimeout(Duration.ofSeconds(10))
                .call();
            return "charged";
          });

  static Stream<Arguments> oldClusters() {
    return IntStream.range(Format.FIRST, Format.EXECUTABLE)
        .boxed()
        .flatMap(format -> Stream.of(OwnersMode.values()).map(mode -> Arguments.of(format, mode)));
  }

  @ParameterizedTest(name = "format {0}, {1}")
  @MethodSource("oldClusters")
  void nothingExecutesUntilTheLastMemberHasStarted(int format, OwnersMode owners) {
    TestCluster cluster = withoutThirdMember(format, owners);
    cluster.crash(1);
    cluster.restart(1);
    cluster.elect(2);
    cluster.advance(MINUTE_MS);

    assertThat(entered).isEmpty();
    assertThat(cluster.describe(2, "stored").summary().status()).isEqualTo(RunStatus.RUNNING);
    for (Request.Command request :
        List.of(
            new Request.Start("w", 0, "new", Scenarios.json("\"\"")),
            new Request.Signal("stored", "r1", "go", Scenarios.json("\"\""), false))) {
      assertThat(cluster.engine(2).requests().execute(request).exceptionNow())
          .hasMessageEndingWith("start or remove n3")
          .isInstanceOfSatisfying(
              RefusedException.class,
              refused -> assertThat(refused.code()).isEqualTo(RefusedException.Code.UNAVAILABLE));
    }
    assertThat(problems(cluster, 1)).anyMatch(problem -> problem.endsWith("start or remove n3"));

    cluster.restart(3);
    cluster.settle();
    cluster.announce(3);
    assertFinishesOnce(cluster);
    assertThat(cluster.digests()).hasSize(3).containsOnly(cluster.digests().getFirst());
  }

  @ParameterizedTest(name = "format {0}, {1}")
  @MethodSource("oldClusters")
  void removingTheMissingMemberEndsTheWait(int format, OwnersMode owners) {
    TestCluster cluster = withoutThirdMember(format, owners);
    cluster.vote(1L, 2L);

    assertFinishesOnce(cluster);
  }

  /** An old leader may assign slots to a node that was upgraded by mistake. */
  @Test
  void anUpgradedOwnerProposesNothingInAnOldFormat() {
    TestCluster cluster = withoutThirdMember(Format.EXECUTABLE - 1, OwnersMode.EVERY_NODE);
    var all =
        new Command.AssignSlots.Assignment(new BitSet(), cluster.engine(2).ownership().self());
    append(cluster, new Command.AssignSlots(0, 0, List.of(all)));
    assertThat(cluster.engine(2).ownership().owns(0)).isTrue();
    long index = cluster.committedIndex();

    assertThat(
            cluster
                .engine(2)
                .requests()
                .execute(new Request.Signal("stored", "r1", "go", Scenarios.json("\"\""), false))
                .exceptionNow())
        .hasMessageEndingWith("start or remove n3");
    cluster.advance(MINUTE_MS);
    assertThat(cluster.committedIndex()).isEqualTo(index);
    assertThat(entered).isEmpty();
  }

  @Test
  void aNewClusterDoesNotWaitForAMemberThatIsDown() {
    TestCluster cluster = TestCluster.of(3, type);
    cluster.announcesAtStart = false;
    cluster.crash(3);
    cluster.elect(1);
    cluster.settle();
    cluster.announceAll();
    cluster.advance(MINUTE_MS);
    assertThat(cluster.engine(1).views().format()).as("while it is up").isEqualTo(Format.FIRST);

    cluster.engine(1).setReachability(node -> node != 3);
    cluster.advance(2_000);
    assertThat(cluster.engine(1).views().format()).isEqualTo(Format.NEWEST);
  }

  /** Returns a cluster whose old log has an open run, and in which n1 and n2 are upgraded. */
  private TestCluster withoutThirdMember(int format, OwnersMode owners) {
    TestCluster cluster =
        owners == OwnersMode.EVERY_NODE ? TestCluster.shared(3, type) : TestCluster.of(3, type);
    cluster.announcesAtStart = false;
    cluster.elect(1);
    cluster.settle();
    long nowMs = cluster.runtime.nowMs();
    List<TypeVersion> announced =
        List.of(Announcement.formatEntry(format), new TypeVersion("w", 1));
    for (int node = 1; node <= 3; node++) {
      Command.NodeTypes member = new Command.NodeTypes(node, "n" + node, announced);
      append(cluster, new Command.Announce(nowMs, member, "old-" + node));
    }
    append(
        cluster,
        new Command.Start(
            nowMs, "stored", "w", 1, Scenarios.json("\"\""), TIMEOUT_MS, Map.of(), 0));
    assertThat(cluster.engine(1).views().format()).isEqualTo(format);
    cluster.crash(3);
    cluster.announceAll();
    cluster.engine(1).makeDurable();
    return cluster;
  }

  private static void append(TestCluster cluster, Command command) {
    cluster.append(1, CommandCodec.encode(command), ProposalListener.IGNORE);
    cluster.settle();
  }

  private void assertFinishesOnce(TestCluster cluster) {
    cluster.advance(MINUTE_MS);
    assertThat(cluster.describe(1, "stored").result()).isEqualTo("\"charged\"");
    assertThat(charges).containsExactly("stored");
    assertThat(problems(cluster, 1)).isEmpty();
  }

  private static List<String> problems(TestCluster cluster, int node) {
    return cluster.engine(node).healthChecks().problems().stream()
        .map(NodeProblem::message)
        .toList();
  }
}
