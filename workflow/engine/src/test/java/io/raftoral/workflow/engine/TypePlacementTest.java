package io.raftoral.workflow.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.RunReplica;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.engine.state.model.OwnerTable;
import io.raftoral.workflow.wire.Answer;
import io.raftoral.workflow.wire.Holder;
import io.raftoral.workflow.wire.Request;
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

/** Tests workflow types that only some nodes can execute. */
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
   * Three nodes that share the workflows, of which only some have the type; the first one leads.
   */
  private TestCluster having(Set<Integer> nodes) {
    TestCluster three =
        program.on(
            TestCluster.unopened(
                3, config -> config, program.type.withRunsOn(WorkflowType.SOME_NODES)));
    for (int node = 1; node <= 3; node++) {
      if (!nodes.contains(node)) {
        three.node(node).registered = List.of();
      }
    }
    return begun(three);
  }

  /** Three nodes that all have the type, of which only some have its label. */
  private TestCluster labelled(Set<Integer> nodes) {
    TestCluster three =
        program.on(TestCluster.unopened(3, config -> config, program.type.withRunsOn("gpu")));
    nodes.forEach(node -> three.node(node).labels = Set.of("gpu"));
    return begun(three);
  }

  private static TestCluster begun(TestCluster three) {
    three.share().open();
    three.elect(1);
    three.settle();
    three.announceAll();
    three.advance(4_000);
    return three;
  }

  private static int owner(TestCluster cluster, int asked, Request.Command request) {
    WorkflowEngine engine = cluster.engine(asked);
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
      TestCluster cluster, int asked, String id, String operations) {
    Request.Start start = request(id, operations);
    return cluster.engine(owner(cluster, asked, start)).requests().execute(start);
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
    TestCluster three = having(Set.of(2));
    for (int i = 0; i < 10; i++) {
      String id = "order-" + i;
      CompletableFuture<Answer> started = start(three, 3, id, "lamc");
      three.advance(1_000);
      assertThat(started).isCompletedWithValueMatching(Answer.Started.class::isInstance);
      assertThat(nodesThatCalled(three, id)).containsExactly("n2");
      assertThat(three.describe(1, id).summary().status()).isEqualTo(RunStatus.COMPLETED);
    }
    assertThat(three.node(1).blocked).isEmpty();
    assertThat(three.digests().stream().distinct()).hasSize(1);
  }

  @Test
  void nodesWithTheLabelShareItsRunsAndTheOthersShadowThem() {
    TestCluster three = labelled(Set.of(2, 3));
    Set<String> acting = new TreeSet<>();
    for (int i = 0; i < 20; i++) {
      assertThat(start(three, 1, "order-" + i, "lt")).isNotCompletedExceptionally();
    }
    three.advance(500);
    assertThat(three.engine(1).views().replica("order-0").state())
        .isEqualTo(RunReplica.State.SHADOW);
    for (int i = 0; i < 20; i++) {
      acting.addAll(nodesThatCalled(three, "order-" + i));
    }
    assertThat(acting).containsExactly("n2", "n3");
  }

  @Test
  void aRunFailsOverToAnotherNodeThatHasItsType() {
    TestCluster three = having(Set.of(2, 3));
    three.world.block();
    Request.Start start = request("order", "lal");
    int first = owner(three, 1, start);
    var _ = start(three, 1, "order", "lal");
    three.settle();
    three.crash(first);
    three.world.unblock();
    three.advance(5_000);
    assertThat(nodesThatCalled(three, "order")).containsExactly("n" + first, "n" + (5 - first));
    assertThat(three.describe(1, "order").summary().status()).isEqualTo(RunStatus.COMPLETED);
  }

  @Test
  void aRunWaitsWhileNoSuitableNodeIsUpAndSaysSo() {
    TestCluster three = labelled(Set.of(2));
    var _ = start(three, 1, "order", "ltl");
    three.advance(100);
    three.crash(2);
    three.advance(4_000);
    assertThat(
            three
                .engine(1)
                .ownership()
                .owners()
                .owner(three.engine(1).requests().ownerSlot("order")))
        .isEqualTo(Holder.NOBODY);
    RunReplica waiting = three.engine(3).views().replica("order");
    assertThat(waiting.state()).isEqualTo(RunReplica.State.BLOCKED);
    assertThat(Objects.requireNonNull(waiting.problem()).message())
        .contains("no node is up", "program version 1", "label gpu");
    assertThat(three.engine(1).status().blockedRuns()).isEqualTo(1);

    three.restart(2);
    three.advance(5_000);
    assertThat(three.describe(1, "order").summary().status()).isEqualTo(RunStatus.COMPLETED);
    assertThat(nodesThatCalled(three, "order")).containsExactly("n2");
    assertThat(three.engine(1).status().blockedRuns()).isZero();
  }

  @Test
  void aSlowElectionMovesNoRunOffItsEligibleNode() {
    TestCluster three = having(Set.of(2));
    assertThat(start(three, 1, "order", "ltl")).isNotCompletedExceptionally();
    three.advance(100);
    three.crash(1);
    three.advance(3_000);
    three.quietNanos = 3_000_000_000L;
    three.elect(3);
    three.advance(5_000);
    assertThat(three.node(3).blocked).isEmpty();
    assertThat(three.describe(3, "order").summary().status()).isEqualTo(RunStatus.COMPLETED);
  }

  @Test
  void eachVersionRunsOnTheNodesThatHaveIt() {
    WorkflowType<String, String> second =
        WorkflowType.of("program", 2, String.class, String.class, program.type.code())
            .withRunsOn(WorkflowType.SOME_NODES);
    TestCluster three = program.on(TestCluster.unopened(3, config -> config, program.type));
    three.node(3).registered = List.of(program.type, second);
    begun(three);
    byte[] input = "\"l\"".getBytes(StandardCharsets.UTF_8);
    for (int i = 0; i < 5; i++) {
      assertThat(start(three, 1, "new-" + i, "l")).isNotCompletedExceptionally();
      Request.Start old = new Request.Start("program", 1, "old-" + i, input);
      assertThat(three.engine(owner(three, 1, old)).requests().execute(old))
          .isNotCompletedExceptionally();
    }
    three.advance(1_000);
    Set<String> acting = new TreeSet<>();
    for (int i = 0; i < 5; i++) {
      assertThat(three.describe(1, "new-" + i).summary().version()).isEqualTo(2);
      assertThat(nodesThatCalled(three, "new-" + i)).containsExactly("n3");
      acting.addAll(nodesThatCalled(three, "old-" + i));
    }
    assertThat(acting).hasSizeGreaterThan(1);
  }

  @Test
  void startsFallBackToTheOldVersionWhenNoMemberHasTheNewOne() {
    WorkflowType<String, String> second =
        WorkflowType.of("program", 2, String.class, String.class, program.type.code())
            .withRunsOn(WorkflowType.SOME_NODES);
    TestCluster three = program.on(TestCluster.unopened(3, config -> config, program.type));
    three.node(3).registered = List.of(program.type, second);
    begun(three);
    assertThat(three.engine(1).ownership().owners().types()).hasSize(1);

    three.crash(3);
    three.node(3).registered = List.of(program.type);
    three.restart(3);
    three.announce(3);
    three.advance(4_000);
    for (int asked = 1; asked <= 3; asked++) {
      String id = "order-" + asked;
      assertThat(start(three, asked, id, "l")).isNotCompletedExceptionally();
      three.advance(1_000);
      assertThat(three.describe(1, id).summary().version()).isEqualTo(1);
      assertThat(three.describe(1, id).summary().status()).isEqualTo(RunStatus.COMPLETED);
    }
  }

  @Test
  void aRestartedNodeRegainsItsShareEvenIfAllSlotsOfATypeAreBusy() {
    TestCluster three = labelled(Set.of(1, 2, 3));
    three.crash(3);
    three.advance(3_000);
    three.world.block();
    Collection<String> ids = startInAllSlots(three, "lml");

    three.restart(3);
    three.announce(3);
    three.advance(4_000);
    assertThat(three.engine(1).ownership().owners().shares()).hasSize(3);

    three.world.unblock();
    three.advance(2_000);
    assertThat(ids.stream().filter(id -> nodesThatCalled(three, id).contains("n3")))
        .hasSizeBetween(2, 6);
    assertThat(three.world.calls()).as("each effect once").hasSize(3 * ids.size());
  }

  @Test
  void aDrainingNodeKeepsOnlyRunsThatNoOtherCanExecute() {
    for (Set<Integer> suited : List.of(Set.of(2), Set.of(2, 3))) {
      TestCluster three = labelled(suited);
      three.engine(2).ownership().lease().setDrainReason("disk", true);
      three.advance(3_000);
      assertThat(three.engine(2).ownership().share()).isZero();

      for (int i = 0; i < 5; i++) {
        assertThat(owner(three, 1, request("order-" + i, "l")))
            .isEqualTo(suited.size() == 1 ? 2 : 3);
      }
    }
  }

  @Test
  void theLeaderAcceptsRequestsForUnownedRuns() {
    TestCluster three = labelled(Set.of(2));
    for (String id : List.of("ended", "cancelled")) {
      var _ = start(three, 1, id, "ltl");
    }
    three.advance(100);
    three.crash(2);
    three.advance(4_000);

    Request.Cancel terminate = new Request.Cancel("ended", "t", "its node is gone for good", true);
    assertThat(three.engine(3).requests().execute(terminate)).isCompletedExceptionally();
    List<CompletableFuture<Answer>> answers =
        Stream.of(terminate, new Request.Cancel("cancelled", "c", "enough", false))
            .map(three.engine(1).requests()::execute)
            .toList();
    three.settle();

    assertThat(answers)
        .allSatisfy(answer -> assertThat(answer).isCompletedWithValueMatching(any -> true));
    assertThat(three.describe(3, "ended").summary().status()).isEqualTo(RunStatus.TERMINATED);
    three.restart(2);
    three.advance(5_000);
    assertThat(three.describe(3, "cancelled").summary().status()).isEqualTo(RunStatus.CANCELLED);
    assertThat(three.world.calls()).as("the first effect of each").hasSize(2);
  }

  @Test
  void aLongEffectDoesNotDelayTheHandoffOfOtherTypesAtShutdown() {
    WorkflowType<String, String> other =
        WorkflowType.of("render", 1, String.class, String.class, (_, input) -> input);
    TestCluster three =
        begun(
            program.on(
                TestCluster.unopened(
                    3,
                    config -> config,
                    program.type.withRunsOn(WorkflowType.SOME_NODES),
                    other.withRunsOn(WorkflowType.SOME_NODES))));
    three.world.block();
    String id =
        IntStream.range(0, 99)
            .mapToObj(i -> "order-" + i)
            .filter(each -> owner(three, 1, request(each, "l")) == 2)
            .findFirst()
            .orElseThrow();
    var _ = start(three, 1, id, "l");
    three.settle();

    var _ = three.engine(2).tryDrain();
    three.advance(1_000);

    assertThat(
            three
                .engine(1)
                .ownership()
                .owners()
                .slots(three.engine(2).ownership().self())
                .cardinality())
        .isOne();
  }

  @Test
  void theOnlyNodeThatCanRunATypeMayLeave() {
    TestCluster three = labelled(Set.of(2));
    assertThat(start(three, 1, "order", "ltl")).isNotCompletedExceptionally();
    three.advance(100);
    assertThat(three.engine(2).tryDrain()).isFalse();
    three.advance(1_500);
    assertThat(three.engine(2).tryDrain()).isTrue();
    assertThat(three.engine(1).status().blockedRuns()).isEqualTo(1);
  }

  @Test
  void theOnlyNodeThatCanRunATypeMayLeaveBetweenTwoEffectsOfAllItsRuns() {
    TestCluster three = labelled(Set.of(2));
    three.world.block();
    Collection<String> ids = startInAllSlots(three, "lll");
    assertThat(three.engine(2).tryDrain()).isFalse();
    three.advance(1_500);
    assertThat(three.engine(2).tryDrain()).isFalse();

    three.world.unblock();
    three.world.block();
    three.advance(500);
    assertThat(three.engine(2).tryDrain()).isTrue();
    assertThat(three.world.calls()).as("each first effect").hasSize(ids.size());
  }

  @Test
  void aNodeRestartedWithoutItsLabelOwnsNoRunThatRequiresIt() {
    TestCluster three = labelled(Set.of(2, 3));
    assertThat(start(three, 1, "order", "ltltltltl")).isNotCompletedExceptionally();
    three.advance(100);
    int first = owner(three, 1, request("order", ""));
    int other = 5 - first;
    three.crash(first);
    three.node(first).labels = Set.of();
    three.restart(first);
    // The node's announcement from before its restart is still current when the other node crashes.
    three.crash(other);
    three.advance(4_000);
    assertThat(nodesThatCalled(three, "order")).containsExactly("n" + first);
    assertThat(three.world.calls()).hasSize(1);
    three.announce(first);
    three.advance(1_000);
    assertThat(three.engine(1).status().blockedRuns()).isEqualTo(1);
    three.restart(other);
    three.advance(8_000);
    assertThat(nodesThatCalled(three, "order")).containsExactly("n" + first, "n" + other);
    assertThat(three.describe(1, "order").summary().status()).isEqualTo(RunStatus.COMPLETED);
  }

  @Test
  void aNodeRestoredFromASnapshotAgreesOnOwnership() {
    TestCluster three = having(Set.of(2));
    assertThat(start(three, 1, "order", "ltl")).isNotCompletedExceptionally();
    three.advance(100);
    three.sendSnapshot(1, 3);
    three.sendSnapshot(1, 2);
    three.advance(2_000);
    assertThat(three.describe(3, "order").summary().status()).isEqualTo(RunStatus.COMPLETED);
    assertThat(nodesThatCalled(three, "order")).containsExactly("n2");
  }

  @Test
  void noRunStartsUntilANodeThatMayLackItsTypeHasAnnounced() {
    TestCluster three =
        program.on(
            TestCluster.unopened(
                3, config -> config, program.type.withRunsOn(WorkflowType.SOME_NODES)));
    three.node(3).registered = List.of();
    three.share().open().elect(1);
    three.settle();
    assertThat(three.start("program", "order", "\"l\"").exceptionNow())
        .hasMessageContaining("member 1 (not started yet)");
    three.announce(1);
    three.announce(2);
    assertThat(three.start("program", "order", "\"l\"").exceptionNow())
        .hasMessageContaining("member 3 (not started yet)");

    three.announce(3);
    three.advance(4_000);
    assertThat(start(three, 1, "order", "l")).isNotCompletedExceptionally();
    three.advance(1_000);
    assertThat(three.node(3).blocked).isEmpty();
    assertThat(three.describe(3, "order").summary().status()).isEqualTo(RunStatus.COMPLETED);
  }

  @Test
  void noRunStartsBeforeItsTypeHasSlotsEvenIfAllNodesAreEligible() {
    TestCluster three =
        program.on(TestCluster.unopened(3, config -> config, program.type.withRunsOn("gpu")));
    List.of(1, 2, 3).forEach(node -> three.node(node).labels = Set.of("gpu"));
    three.share().open();
    three.elect(1);
    three.settle();
    three.announce(1);
    three.announce(2);
    var _ =
        three
            .engine(1)
            .requests()
            .execute(
                new Request.Announce(3, "n3", three.engine(3).views().announcedTypes(), "last"));
    three.commit();
    three.deliver(1);

    // Such a run could later move to any node, even one that restarted without the label.
    assertThat(three.engine(1).requests().execute(request("early", "a")))
        .isCompletedExceptionally();
    three.advance(4_000);
    assertThat(start(three, 1, "early", "a")).isNotCompletedExceptionally();
  }

  @Test
  void leaderOnlyOwnershipRequiresEveryMemberToBeEligible() {
    TestCluster two =
        program.on(TestCluster.unopened(2, config -> config, program.type.withRunsOn("gpu")));
    two.node(1).labels = Set.of("gpu");
    two.open().elect(1);
    two.settle();
    two.announceAll();
    assertThat(two.start("program", "order", "\"l\"").exceptionNow())
        .hasMessageContainingAll(
            "runs on nodes with label gpu", "owners=every-node", "n2 cannot run this type");
    two.crash(2);
    two.node(2).labels = Set.of("gpu");
    two.restart(2);
    two.settle();
    two.announce(2);
    assertThat(two.start("program", "order", "\"l\"")).isNotCompletedExceptionally();
    two.advance(100);
    assertThat(two.describe(2, "order").summary().status()).isEqualTo(RunStatus.COMPLETED);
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
      int present = version;
      WorkflowType<Boolean, Integer> type =
          WorkflowType.of(
              "loop",
              version,
              Boolean.class,
              Integer.class,
              (context, again) -> again ? context.continueAsNew(false) : (Integer) present);
      versions.add(version < 3 ? type : type.withRunsOn(WorkflowType.SOME_NODES));
    }
    TestCluster three =
        program.on(TestCluster.unopened(3, config -> config, versions.get(0), versions.get(1)));
    three.node(3).registered = versions;
    begun(three);
    String id = "a";
    while (owner(three, 1, new Request.Start("loop", 1, id, new byte[0])) == 3) {
      id += "a";
    }
    Request.Start old = new Request.Start("loop", 1, id, "true".getBytes(StandardCharsets.UTF_8));
    assertThat(three.engine(owner(three, 1, old)).requests().execute(old))
        .isNotCompletedExceptionally();
    three.advance(500);
    assertThat(three.describe(2, id).result()).isEqualTo("2");
  }
}
