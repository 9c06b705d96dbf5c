package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.RunReplica;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.internal.engine.state.model.OwnerTable;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Holder;
import io.raftoral.workflow.internal.wire.Request;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Tests workflow types that only some nodes can execute. Inputs such as {@code "ltl"} list the
 * operations of a {@link ProgramWorkflow}, one per letter.
 */
class TypePlacementTest {
  private final ProgramWorkflow program = new ProgramWorkflow();

  @DistributedWorkflow(runsOn = "gpu")
  public static class Render {
    public String run(String page) {
      return page;
    }
  }

  @DistributedWorkflow(runsOn = "a GPU")
  public static class Unclear extends Render {}

  /**
   * Starts three nodes that all own workflows. Only {@code nodes} have the type, and node 1 leads.
   */
  private TestCluster clusterWithTypeOn(Set<Integer> nodes) {
    TestCluster threeNodes =
        program.on(
            TestCluster.unopened(
                3, config -> config, program.type.withRunsOn(WorkflowType.SOME_NODES)));
    for (int node = 1; node <= 3; node++) {
      if (!nodes.contains(node)) {
        threeNodes.node(node).registered = List.of();
      }
    }
    return startCluster(threeNodes);
  }

  /**
   * Starts three nodes that all have the type. Only {@code nodes} have the label that it requires.
   */
  private TestCluster clusterWithLabelOn(Set<Integer> nodes) {
    TestCluster threeNodes =
        program.on(TestCluster.unopened(3, config -> config, program.type.withRunsOn("gpu")));
    nodes.forEach(node -> threeNodes.node(node).labels = Set.of("gpu"));
    return startCluster(threeNodes);
  }

  private static TestCluster startCluster(TestCluster threeNodes) {
    threeNodes.share().open();
    threeNodes.elect(1);
    threeNodes.settle();
    threeNodes.announceAll();
    threeNodes.advance(4_000);
    return threeNodes;
  }

  private static int owner(TestCluster cluster, int contactedNode, Request.Command request) {
    WorkflowEngine engine = cluster.engine(contactedNode);
    return (int)
        Objects.requireNonNull(
                engine.ownership().owners().owner(engine.requests().ownerSlot(request)))
            .node();
  }

  private static Request.Start request(String id, String operations) {
    return new Request.Start(
        "program", 0, id, ("\"" + operations + "\"").getBytes(StandardCharsets.UTF_8));
  }

  /** Starts a workflow as a client of some node would. */
  private static CompletableFuture<Answer> start(
      TestCluster cluster, int contactedNode, String id, String operations) {
    Request.Start start = request(id, operations);
    return cluster.engine(owner(cluster, contactedNode, start)).requests().execute(start);
  }

  /** Starts a workflow in each of the type's slots. */
  private static Collection<String> startInAllSlots(TestCluster cluster, String operations) {
    Map<Integer, String> ids = new TreeMap<>();
    for (int i = 0; ids.size() < OwnerTable.SLOTS_PER_TYPE; i++) {
      String id = "busy-" + i;
      if (ids.putIfAbsent(cluster.engine(1).requests().ownerSlot(request(id, "")), id) == null) {
        assertThat(start(cluster, 1, id, operations)).isNotCompletedExceptionally();
      }
    }
    cluster.settle();
    assertThat(cluster.world.calls()).hasSize(ids.size());
    return ids.values();
  }

  private static List<String> nodesThatCalled(TestCluster cluster, String id) {
    return cluster.world.calls().stream()
        .filter(call -> call.context().workflowId().equals(id))
        .map(call -> call.context().node())
        .distinct()
        .toList();
  }

  @Test
  void allRunsOfATypeExecuteOnTheOnlyNodeThatHasIt() {
    TestCluster threeNodes = clusterWithTypeOn(Set.of(2));
    for (int i = 0; i < 10; i++) {
      String id = "order-" + i;
      CompletableFuture<Answer> started = start(threeNodes, 3, id, "lamc");
      threeNodes.advance(1_000);
      assertThat(started).isCompletedWithValueMatching(Answer.Started.class::isInstance);
      assertThat(nodesThatCalled(threeNodes, id)).containsExactly("n2");
      assertThat(threeNodes.describe(1, id).summary().status()).isEqualTo(RunStatus.COMPLETED);
    }
    assertThat(threeNodes.node(1).blocked).isEmpty();
    assertThat(threeNodes.digests().stream().distinct()).hasSize(1);
  }

  @Test
  void nodesWithTheLabelShareItsRunsAndTheOthersShadowThem() {
    TestCluster threeNodes = clusterWithLabelOn(Set.of(2, 3));
    Set<String> executingNodes = new TreeSet<>();
    for (int i = 0; i < 20; i++) {
      assertThat(start(threeNodes, 1, "order-" + i, "lt")).isNotCompletedExceptionally();
    }
    threeNodes.advance(500);
    assertThat(threeNodes.engine(1).views().replica("order-0").state())
        .isEqualTo(RunReplica.State.SHADOW);
    for (int i = 0; i < 20; i++) {
      executingNodes.addAll(nodesThatCalled(threeNodes, "order-" + i));
    }
    assertThat(executingNodes).containsExactly("n2", "n3");
  }

  @Test
  void aRunFailsOverToAnotherNodeThatHasItsType() {
    TestCluster threeNodes = clusterWithTypeOn(Set.of(2, 3));
    threeNodes.world.block();
    Request.Start start = request("order", "lal");
    int first = owner(threeNodes, 1, start);
    var _ = start(threeNodes, 1, "order", "lal");
    threeNodes.settle();
    threeNodes.crash(first);
    threeNodes.world.unblock();
    threeNodes.advance(5_000);
    assertThat(nodesThatCalled(threeNodes, "order"))
        .containsExactly("n" + first, "n" + (5 - first));
    assertThat(threeNodes.describe(1, "order").summary().status()).isEqualTo(RunStatus.COMPLETED);
  }

  @Test
  void aRunWaitsWhileNoSuitableNodeIsUpAndSaysSo() {
    TestCluster threeNodes = clusterWithLabelOn(Set.of(2));
    var _ = start(threeNodes, 1, "order", "ltl");
    threeNodes.advance(100);
    threeNodes.crash(2);
    threeNodes.advance(4_000);
    assertThat(
            threeNodes
                .engine(1)
                .ownership()
                .owners()
                .owner(threeNodes.engine(1).requests().ownerSlot("order")))
        .isEqualTo(Holder.NOBODY);
    RunReplica waiting = threeNodes.engine(3).views().replica("order");
    assertThat(waiting.state()).isEqualTo(RunReplica.State.BLOCKED);
    assertThat(Objects.requireNonNull(waiting.problem()).message())
        .contains("no node is up", "program version 1", "label gpu");
    assertThat(threeNodes.engine(1).status().blockedRuns()).isEqualTo(1);

    threeNodes.restart(2);
    threeNodes.advance(5_000);
    assertThat(threeNodes.describe(1, "order").summary().status()).isEqualTo(RunStatus.COMPLETED);
    assertThat(nodesThatCalled(threeNodes, "order")).containsExactly("n2");
    assertThat(threeNodes.engine(1).status().blockedRuns()).isZero();
  }

  @Test
  void aSlowElectionMovesNoRunOffItsEligibleNode() {
    TestCluster threeNodes = clusterWithTypeOn(Set.of(2));
    assertThat(start(threeNodes, 1, "order", "ltl")).isNotCompletedExceptionally();
    threeNodes.advance(100);
    threeNodes.crash(1);
    threeNodes.advance(3_000);
    threeNodes.quietNanos = 3_000_000_000L;
    threeNodes.elect(3);
    threeNodes.advance(5_000);
    assertThat(threeNodes.node(3).blocked).isEmpty();
    assertThat(threeNodes.describe(3, "order").summary().status()).isEqualTo(RunStatus.COMPLETED);
  }

  @Test
  void eachVersionRunsOnTheNodesThatHaveIt() {
    WorkflowType<String, String> second =
        WorkflowType.of("program", 2, String.class, String.class, program.type.code())
            .withRunsOn(WorkflowType.SOME_NODES);
    TestCluster threeNodes = program.on(TestCluster.unopened(3, config -> config, program.type));
    threeNodes.node(3).registered = List.of(program.type, second);
    startCluster(threeNodes);
    byte[] input = "\"l\"".getBytes(StandardCharsets.UTF_8);
    for (int i = 0; i < 5; i++) {
      assertThat(start(threeNodes, 1, "new-" + i, "l")).isNotCompletedExceptionally();
      Request.Start old = new Request.Start("program", 1, "old-" + i, input);
      assertThat(threeNodes.engine(owner(threeNodes, 1, old)).requests().execute(old))
          .isNotCompletedExceptionally();
    }
    threeNodes.advance(1_000);
    Set<String> executingNodes = new TreeSet<>();
    for (int i = 0; i < 5; i++) {
      assertThat(threeNodes.describe(1, "new-" + i).summary().version()).isEqualTo(2);
      assertThat(nodesThatCalled(threeNodes, "new-" + i)).containsExactly("n3");
      executingNodes.addAll(nodesThatCalled(threeNodes, "old-" + i));
    }
    assertThat(executingNodes).hasSizeGreaterThan(1);
  }

  @Test
  void startsFallBackToTheOldVersionWhenNoMemberHasTheNewOne() {
    WorkflowType<String, String> second =
        WorkflowType.of("program", 2, String.class, String.class, program.type.code())
            .withRunsOn(WorkflowType.SOME_NODES);
    TestCluster threeNodes = program.on(TestCluster.unopened(3, config -> config, program.type));
    threeNodes.node(3).registered = List.of(program.type, second);
    startCluster(threeNodes);
    assertThat(threeNodes.engine(1).ownership().owners().types()).hasSize(1);

    threeNodes.crash(3);
    threeNodes.node(3).registered = List.of(program.type);
    threeNodes.restart(3);
    threeNodes.announce(3);
    threeNodes.advance(4_000);
    for (int contactedNode = 1; contactedNode <= 3; contactedNode++) {
      String id = "order-" + contactedNode;
      assertThat(start(threeNodes, contactedNode, id, "l")).isNotCompletedExceptionally();
      threeNodes.advance(1_000);
      assertThat(threeNodes.describe(1, id).summary().version()).isEqualTo(1);
      assertThat(threeNodes.describe(1, id).summary().status()).isEqualTo(RunStatus.COMPLETED);
    }
  }

  @Test
  void aRestartedNodeRegainsItsShareEvenIfAllSlotsOfATypeAreBusy() {
    TestCluster threeNodes = clusterWithLabelOn(Set.of(1, 2, 3));
    threeNodes.crash(3);
    threeNodes.advance(3_000);
    threeNodes.world.block();
    Collection<String> ids = startInAllSlots(threeNodes, "lml");

    threeNodes.restart(3);
    threeNodes.announce(3);
    threeNodes.advance(4_000);
    assertThat(threeNodes.engine(1).ownership().owners().shares()).hasSize(3);

    threeNodes.world.unblock();
    threeNodes.advance(2_000);
    assertThat(ids.stream().filter(id -> nodesThatCalled(threeNodes, id).contains("n3")))
        .hasSizeBetween(2, 6);
    assertThat(threeNodes.world.calls()).as("each effect once").hasSize(3 * ids.size());
  }

  @Test
  void aDrainingNodeKeepsOnlyRunsThatNoOtherCanExecute() {
    for (Set<Integer> eligibleNodes : List.of(Set.of(2), Set.of(2, 3))) {
      TestCluster threeNodes = clusterWithLabelOn(eligibleNodes);
      threeNodes.engine(2).ownership().lease().setDrainReason("disk", true);
      threeNodes.advance(3_000);
      assertThat(threeNodes.engine(2).ownership().share()).isZero();

      for (int i = 0; i < 5; i++) {
        assertThat(owner(threeNodes, 1, request("order-" + i, "l")))
            .isEqualTo(eligibleNodes.size() == 1 ? 2 : 3);
      }
    }
  }

  @Test
  void theLeaderAcceptsRequestsForUnownedRuns() {
    TestCluster threeNodes = clusterWithLabelOn(Set.of(2));
    for (String id : List.of("ended", "cancelled")) {
      var _ = start(threeNodes, 1, id, "ltl");
    }
    threeNodes.advance(100);
    threeNodes.crash(2);
    threeNodes.advance(4_000);

    Request.Cancel terminate = new Request.Cancel("ended", "t", "its node is gone for good", true);
    assertThat(threeNodes.engine(3).requests().execute(terminate)).isCompletedExceptionally();
    List<CompletableFuture<Answer>> answers =
        Stream.of(terminate, new Request.Cancel("cancelled", "c", "enough", false))
            .map(threeNodes.engine(1).requests()::execute)
            .toList();
    threeNodes.settle();

    assertThat(answers)
        .allSatisfy(answer -> assertThat(answer).isCompletedWithValueMatching(any -> true));
    assertThat(threeNodes.describe(3, "ended").summary().status()).isEqualTo(RunStatus.TERMINATED);
    threeNodes.restart(2);
    threeNodes.advance(5_000);
    assertThat(threeNodes.describe(3, "cancelled").summary().status())
        .isEqualTo(RunStatus.CANCELLED);
    assertThat(threeNodes.world.calls())
        .as("only the first effect of each run was executed")
        .hasSize(2);
  }

  @Test
  void aLongEffectDoesNotDelayTheHandoffOfOtherTypesAtShutdown() {
    WorkflowType<String, String> other =
        WorkflowType.of("render", 1, String.class, String.class, (_, input) -> input);
    TestCluster threeNodes =
        startCluster(
            program.on(
                TestCluster.unopened(
                    3,
                    config -> config,
                    program.type.withRunsOn(WorkflowType.SOME_NODES),
                    other.withRunsOn(WorkflowType.SOME_NODES))));
    threeNodes.world.block();
    String id =
        IntStream.range(0, 99)
            .mapToObj(i -> "order-" + i)
            .filter(each -> owner(threeNodes, 1, request(each, "l")) == 2)
            .findFirst()
            .orElseThrow();
    var _ = start(threeNodes, 1, id, "l");
    threeNodes.settle();

    var _ = threeNodes.engine(2).tryDrain();
    threeNodes.advance(1_000);

    assertThat(
            threeNodes
                .engine(1)
                .ownership()
                .owners()
                .slots(threeNodes.engine(2).ownership().self())
                .cardinality())
        .isOne();
  }

  @Test
  void theOnlyNodeThatCanRunATypeMayLeave() {
    TestCluster threeNodes = clusterWithLabelOn(Set.of(2));
    assertThat(start(threeNodes, 1, "order", "ltl")).isNotCompletedExceptionally();
    threeNodes.advance(100);
    assertThat(threeNodes.engine(2).tryDrain()).isFalse();
    threeNodes.advance(1_500);
    assertThat(threeNodes.engine(2).tryDrain()).isTrue();
    assertThat(threeNodes.engine(1).status().blockedRuns()).isEqualTo(1);
  }

  @Test
  void theOnlyNodeThatCanRunATypeMayLeaveBetweenTwoEffectsOfAllItsRuns() {
    TestCluster threeNodes = clusterWithLabelOn(Set.of(2));
    threeNodes.world.block();
    Collection<String> ids = startInAllSlots(threeNodes, "lll");
    assertThat(threeNodes.engine(2).tryDrain()).isFalse();
    threeNodes.advance(1_500);
    assertThat(threeNodes.engine(2).tryDrain()).isFalse();

    threeNodes.world.unblock();
    threeNodes.world.block();
    threeNodes.advance(500);
    assertThat(threeNodes.engine(2).tryDrain()).isTrue();
    assertThat(threeNodes.world.calls())
        .as("only the first effect of each run was executed")
        .hasSize(ids.size());
  }

  @Test
  void aNodeRestartedWithoutItsLabelOwnsNoRunThatRequiresIt() {
    TestCluster threeNodes = clusterWithLabelOn(Set.of(2, 3));
    assertThat(start(threeNodes, 1, "order", "ltltltltl")).isNotCompletedExceptionally();
    threeNodes.advance(100);
    int first = owner(threeNodes, 1, request("order", ""));
    int other = 5 - first;
    threeNodes.crash(first);
    threeNodes.node(first).labels = Set.of();
    threeNodes.restart(first);
    // The node's announcement from before its restart is still current when the other node crashes.
    threeNodes.crash(other);
    threeNodes.advance(4_000);
    assertThat(nodesThatCalled(threeNodes, "order")).containsExactly("n" + first);
    assertThat(threeNodes.world.calls()).hasSize(1);
    threeNodes.announce(first);
    threeNodes.advance(1_000);
    assertThat(threeNodes.engine(1).status().blockedRuns()).isEqualTo(1);
    threeNodes.restart(other);
    threeNodes.advance(8_000);
    assertThat(nodesThatCalled(threeNodes, "order")).containsExactly("n" + first, "n" + other);
    assertThat(threeNodes.describe(1, "order").summary().status()).isEqualTo(RunStatus.COMPLETED);
  }

  @Test
  void aNodeRestoredFromASnapshotAgreesOnOwnership() {
    TestCluster threeNodes = clusterWithTypeOn(Set.of(2));
    assertThat(start(threeNodes, 1, "order", "ltl")).isNotCompletedExceptionally();
    threeNodes.advance(100);
    threeNodes.sendSnapshot(1, 3);
    threeNodes.sendSnapshot(1, 2);
    threeNodes.advance(2_000);
    assertThat(threeNodes.describe(3, "order").summary().status()).isEqualTo(RunStatus.COMPLETED);
    assertThat(nodesThatCalled(threeNodes, "order")).containsExactly("n2");
  }

  @Test
  void noRunStartsUntilANodeThatMayLackItsTypeHasAnnounced() {
    TestCluster threeNodes =
        program.on(
            TestCluster.unopened(
                3, config -> config, program.type.withRunsOn(WorkflowType.SOME_NODES)));
    threeNodes.node(3).registered = List.of();
    threeNodes.announcesAtStart = false;
    threeNodes.share().open().elect(1);
    threeNodes.settle();
    assertThat(threeNodes.start("program", "order", "\"l\"").exceptionNow())
        .hasMessageContaining("member 1 (not started yet)");
    threeNodes.announce(1);
    threeNodes.announce(2);
    assertThat(threeNodes.start("program", "order", "\"l\"").exceptionNow())
        .hasMessageContaining("member 3 (not started yet)");

    threeNodes.announce(3);
    threeNodes.advance(4_000);
    assertThat(start(threeNodes, 1, "order", "l")).isNotCompletedExceptionally();
    threeNodes.advance(1_000);
    assertThat(threeNodes.node(3).blocked).isEmpty();
    assertThat(threeNodes.describe(3, "order").summary().status()).isEqualTo(RunStatus.COMPLETED);
  }

  @Test
  void noRunStartsBeforeItsTypeHasSlotsEvenIfAllNodesAreEligible() {
    TestCluster threeNodes =
        program.on(TestCluster.unopened(3, config -> config, program.type.withRunsOn("gpu")));
    List.of(1, 2, 3).forEach(node -> threeNodes.node(node).labels = Set.of("gpu"));
    threeNodes.announcesAtStart = false;
    threeNodes.share().open();
    threeNodes.elect(1);
    threeNodes.settle();
    threeNodes.announce(1);
    threeNodes.announce(2);
    var _ =
        threeNodes
            .engine(1)
            .requests()
            .execute(
                new Request.Announce(
                    3, "n3", threeNodes.engine(3).views().announcedTypes(), "last"));
    threeNodes.commit();
    threeNodes.deliver(1);

    // A run that started now could later move to any node, even one that restarted without the
    // label.
    assertThat(threeNodes.engine(1).requests().execute(request("early", "a")))
        .isCompletedExceptionally();
    threeNodes.advance(4_000);
    assertThat(start(threeNodes, 1, "early", "a")).isNotCompletedExceptionally();
  }

  @Test
  void leaderOnlyOwnershipRequiresEveryMemberToBeEligible() {
    TestCluster twoNodes =
        program.on(TestCluster.unopened(2, config -> config, program.type.withRunsOn("gpu")));
    twoNodes.node(1).labels = Set.of("gpu");
    twoNodes.open().elect(1);
    twoNodes.settle();
    twoNodes.announceAll();
    assertThat(twoNodes.start("program", "order", "\"l\"").exceptionNow())
        .hasMessageContainingAll(
            "runs on nodes with label gpu", "owners=every-node", "n2 cannot run this type");
    twoNodes.crash(2);
    twoNodes.node(2).labels = Set.of("gpu");
    twoNodes.restart(2);
    twoNodes.settle();
    twoNodes.announce(2);
    assertThat(twoNodes.start("program", "order", "\"l\"")).isNotCompletedExceptionally();
    twoNodes.advance(100);
    assertThat(twoNodes.describe(2, "order").summary().status()).isEqualTo(RunStatus.COMPLETED);
  }

  @Test
  void aClassDeclaresItsPlacementInItsAnnotation() {
    assertThat(WorkflowType.of(Render.class).runsOn()).isEqualTo("gpu");
    assertThatThrownBy(() -> WorkflowType.of(Unclear.class))
        .isInstanceOf(ConfigurationException.class)
        .hasMessageContaining("a GPU");
  }

  @Test
  void aRunContinuesInTheNewestVersionThatItsOwnNodeHas() {
    List<WorkflowType<?, ?>> versions = new ArrayList<>();
    for (int version = 1; version <= 3; version++) {
      int ownVersion = version;
      WorkflowType<Boolean, Integer> type =
          WorkflowType.of(
              "loop",
              version,
              Boolean.class,
              Integer.class,
              (context, again) -> again ? context.continueAsNew(false) : (Integer) ownVersion);
      versions.add(version < 3 ? type : type.withRunsOn(WorkflowType.SOME_NODES));
    }
    TestCluster threeNodes =
        program.on(TestCluster.unopened(3, config -> config, versions.get(0), versions.get(1)));
    threeNodes.node(3).registered = versions;
    startCluster(threeNodes);
    String id = "a";
    while (owner(threeNodes, 1, new Request.Start("loop", 1, id, new byte[0])) == 3) {
      id += "a";
    }
    Request.Start old = new Request.Start("loop", 1, id, "true".getBytes(StandardCharsets.UTF_8));
    assertThat(threeNodes.engine(owner(threeNodes, 1, old)).requests().execute(old))
        .isNotCompletedExceptionally();
    threeNodes.advance(500);
    assertThat(threeNodes.describe(2, id).result()).isEqualTo("2");
  }
}
