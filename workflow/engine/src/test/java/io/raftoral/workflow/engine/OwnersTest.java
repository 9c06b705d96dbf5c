package io.raftoral.workflow.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.raft.ProposalResult;
import io.raftoral.raft.driver.Group.ProposalListener;
import io.raftoral.raft.membership.ConfState;
import io.raftoral.workflow.EffectBody;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.engine.state.codec.CommandCodec;
import io.raftoral.workflow.engine.state.codec.KeyLayout;
import io.raftoral.workflow.engine.state.model.Command;
import io.raftoral.workflow.engine.state.model.Epoch;
import io.raftoral.workflow.engine.state.model.OwnerTable;
import io.raftoral.workflow.wire.Answer;
import io.raftoral.workflow.wire.Holder;
import io.raftoral.workflow.wire.Request;
import io.raftoral.workflow.wire.TypeVersion;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Each node owns a share of the workflows. */
class OwnersTest {
  private final ProgramWorkflow program = new ProgramWorkflow();

  /** Three nodes that share the workflows; the first one leads. */
  private TestCluster three() {
    TestCluster three = program.shared(3);
    three.elect(1);
    three.settle();
    three.announceAll();
    three.advance(3_000);
    return three;
  }

  private static OwnerTable owners(TestCluster cluster, int node) {
    return cluster.engine(node).ownership().owners();
  }

  /** How many slots each node has. */
  private static Map<Long, Integer> shares(TestCluster cluster, int node) {
    return owners(cluster, node).shares().entrySet().stream()
        .collect(
            Collectors.toMap(
                share -> share.getKey().node(), Map.Entry::getValue, Integer::sum, TreeMap::new));
  }

  private static int owner(TestCluster cluster, int asked, String id) {
    Holder holder = Objects.requireNonNull(owners(cluster, asked).owner(KeyLayout.slot(id)));
    return (int) holder.node();
  }

  /** Returns a workflow ID that the node owns. */
  private static String idOf(TestCluster cluster, int node, String prefix) {
    for (int i = 0; ; i++) {
      if (owner(cluster, node, prefix + i) == node) {
        return prefix + i;
      }
    }
  }

  private static CompletableFuture<Answer> start(
      TestCluster cluster, int node, String id, String operations) {
    byte[] input = ("\"" + operations + "\"").getBytes(StandardCharsets.UTF_8);
    return cluster.engine(node).requests().execute(new Request.Start("program", 0, id, input));
  }

  private static List<String> nodesThatCalled(TestCluster cluster, String id) {
    return cluster.world.calls().stream()
        .filter(call -> call.context().workflowId().equals(id))
        .map(call -> call.context().node())
        .toList();
  }

  @Test
  void workflowsSpreadOverAllNodesOnceEveryMemberOptsIn() {
    TestCluster three = program.shared(3);
    three.elect(1);
    three.settle();
    three.announce(1);
    three.announce(2);
    three.advance(2_000);
    assertThat(owners(three, 1).isInEffect()).isFalse();

    three.announce(3);
    three.advance(3_000);
    assertThat(shares(three, 1))
        .hasSize(3)
        .allSatisfy((node, slots) -> assertThat(slots).isBetween(1_300, 1_430));
    assertThat(owners(three, 2)).isEqualTo(owners(three, 1));
    assertThat(three.digests().stream().distinct()).hasSize(1);
  }

  @Test
  void aNewClusterSharesItsWorkOutBeforeTheFirstWorkflowsBegin() {
    TestCluster three = program.shared(3);
    three.elect(1);
    three.settle();
    three.announceAll();
    assertThat(three.engine(1).isInitialAssignmentPending()).isTrue();
    three.advance(400);
    assertThat(shares(three, 1)).hasSize(3);
    assertThat(three.engine(1).isInitialAssignmentPending()).isFalse();
  }

  @Test
  void aSlowElectionMovesNoWorkflowOffALiveNode() {
    TestCluster three = three();
    int slot = KeyLayout.slot(idOf(three, 2, "order-"));
    Epoch epoch = owners(three, 3).epoch(slot);
    three.crash(1);
    three.advance(3_000);
    three.quietNanos = 3_000_000_000L;
    for (int phase = 0; phase < 10; phase++) {
      // Nodes renew their leases at different times.
      three.elect(3);
      three.advance(130);
    }
    three.advance(3_000);
    assertThat(shares(three, 3)).containsOnlyKeys(2L, 3L);
    assertThat(owners(three, 3).epoch(slot)).isEqualTo(epoch);
  }

  @Test
  void aNewLeaderDetectsDeadOwnersImmediately() {
    TestCluster three = three();
    String id = idOf(three, 1, "order-");
    three.world.block();
    var _ = start(three, 1, id, "l");
    three.settle();
    three.world.unblock();
    three.crash(1);
    three.advance(1_200);
    three.quietNanos = 1_200_000_000L;
    three.elect(3);
    three.advance(150);
    assertThat(three.describe(3, id).summary().status()).isEqualTo(RunStatus.COMPLETED);
    assertThat(shares(three, 3)).containsOnlyKeys(2L, 3L);
  }

  @Test
  void aRemovedMemberLosesItsWorkflowsDespiteRequestingLeaseRenewals() {
    TestCluster three = three();
    String id = idOf(three, 2, "order-");
    CompletableFuture<Answer> started = start(three, 2, id, "ltl");
    three.advance(50);
    assertThat(started).isCompleted();
    three.vote(1L, 3L);
    three.deliver(1);
    three.deliver(3);
    three.node(2).delivered = Integer.MAX_VALUE; // It receives no more entries.
    three.advance(5_000);
    assertThat(shares(three, 1)).containsOnlyKeys(1L, 3L);
    assertThat(three.describe(1, id).summary().status()).isEqualTo(RunStatus.COMPLETED);
  }

  /** Runs workflows to completion on a node, one at a time. */
  private static void work(TestCluster cluster, int node, String prefix, int runs) {
    for (int i = 0; i < runs; i++) {
      var _ = start(cluster, node, idOf(cluster, node, prefix + i + "-"), "l");
      cluster.advance(100);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aNodeThatComesBackGetsItsShareWhenItHasCaughtUp(boolean bySnapshot) {
    TestCluster three = three();
    three.crash(3);
    three.advance(3_000);
    work(three, 1, "missed-", 20);
    three.node(3).hangs = true;
    three.restart(3);
    three.node(3).hangs = false;
    // Node 3 has applied the owner table, but is still 40 entries behind.
    three.deliver(3, (int) (three.committedIndex() - 40 - three.node(3).delivered));
    three.node(3).hangs = true;
    three.advance(3_000);
    assertThat(shares(three, 1)).containsOnlyKeys(1L, 2L);

    if (bySnapshot) {
      three.sendSnapshot(1, 3);
    }
    three.node(3).hangs = false;
    three.advance(1_000);
    assertThat(shares(three, 1)).containsOnlyKeys(1L, 2L, 3L);
  }

  @Test
  void aNodeThatComesBackToAnIdleClusterWithAllItsStateGetsItsShare() {
    TestCluster three = three();
    three.crash(3);
    three.advance(3_000);
    three.restart(3);
    three.deliver(3);
    assertThat(three.engine(3).makeDurable()).isPositive();
    three.crash(3);
    three.restart(3);
    three.advance(1_000);
    assertThat(shares(three, 1)).containsOnlyKeys(1L, 2L, 3L);
  }

  @Test
  void aStalledOwnerLosesItsWorkflowsDespiteLeaseRequestsAndLaterRegainsAShare() {
    TestCluster three = three();
    String id = idOf(three, 2, "order-");
    three.node(2).hangs = true;
    var _ = start(three, 2, id, "ll");
    three.advance(3_000);
    assertThat(shares(three, 1)).as("a disk may stand still for seconds").hasSize(3);

    three.advance(5_000);
    assertThat(three.describe(1, id).summary().status()).isEqualTo(RunStatus.COMPLETED);
    for (int second = 0; second < 20; second++) {
      assertThat(shares(three, 1)).containsOnlyKeys(1L, 3L);
      three.advance(1_000);
    }

    three.node(2).hangs = false;
    three.advance(2_000);
    assertThat(shares(three, 1)).hasSize(3);
    assertThat(nodesThatCalled(three, id)).hasSize(2).doesNotContain("n2");
  }

  @Test
  void anOwnerThatIsAlwaysSomeSecondsBehindKeepsItsWorkflows() {
    TestCluster three = three();
    long version = owners(three, 1).version();
    for (int round = 0; round < 6; round++) {
      three.node(2).hangs = true;
      long behind = three.committedIndex();
      work(three, 1, "round-" + round + "-", 15);
      three.node(2).hangs = false;
      three.deliver(2, (int) (behind - three.node(2).delivered));
    }
    assertThat(owners(three, 1).version()).isEqualTo(version);
  }

  /** Stalls or resumes the node's apply thread. */
  private static void hang(TestCluster cluster, int node, boolean hangs) {
    cluster.node(node).hangs = hangs;
    cluster.node(node).missesRoles = hangs;
  }

  private static int successorOf(TestCluster cluster, int leader) {
    return (int) cluster.node(leader).group.transferredTo();
  }

  @Test
  void aStalledLeaderLosesLeadershipAndItsWorkflowsAndLaterRegainsAShare() {
    TestCluster three = three();
    String id = idOf(three, 1, "order-");
    hang(three, 1, true);
    var _ = start(three, 1, id, "ll");
    three.advance(4_500);
    assertThat(successorOf(three, 1)).as("a disk may stand still for seconds").isZero();

    three.advance(1_500);
    assertThat(successorOf(three, 1)).isIn(2, 3);
    three.elect(successorOf(three, 1));
    three.advance(2_000);
    assertThat(shares(three, 2)).containsOnlyKeys(2L, 3L);
    assertThat(three.describe(2, id).summary().status()).isEqualTo(RunStatus.COMPLETED);

    hang(three, 1, false);
    three.advance(2_000);
    assertThat(shares(three, 1)).hasSize(3);
    assertThat(nodesThatCalled(three, id)).hasSize(2).doesNotContain("n1");
  }

  @Test
  void aLeaderUnawareOfItsSuccessorStopsReassigningWorkflows() {
    TestCluster three = three();
    hang(three, 1, true);
    three.elect(2);
    three.advance(2_000);
    int refused = three.node(1).group.refusedForTerm();
    three.advance(2_000);
    assertThat(three.node(1).group.refusedForTerm()).isPositive().isEqualTo(refused);
  }

  @Test
  void aNodeElectedWhileStalledTransfersLeadershipWithoutActivating() {
    TestCluster three = three();
    hang(three, 2, true);
    three.elect(2);
    three.advance(6_000);
    assertThat(successorOf(three, 2)).isIn(1, 3);
  }

  @Test
  void aLeadershipTransferIsRetriedUntilDoneEvenIfTheStallEnds() {
    TestCluster three = three();
    hang(three, 1, true);
    work(three, 2, "order-", 1);
    three.advance(6_000);
    hang(three, 1, false);
    Set<Integer> asked = new TreeSet<>();
    for (int second = 0; second < 6; second++) {
      asked.add(successorOf(three, 1));
      three.advance(1_000);
    }
    assertThat(asked).contains(2, 3);

    three.elect(2);
    three.elect(1);
    int last = successorOf(three, 1);
    for (int second = 0; second < 6; second++) {
      three.advance(1_000);
      assertThat(successorOf(three, 1)).as("in its next term").isEqualTo(last);
    }
  }

  @ParameterizedTest
  @CsvSource({"hangs, 2", "hangs, 3", "leaves, 2", "leaves, 3", "learns, 2", "learns, 3"})
  void aStalledLeaderSkipsUnhealthyTransferTargets(String trouble, int unfit) {
    int fit = 5 - unfit;
    TestCluster three = three();
    hang(three, 1, true);
    work(three, fit, "before-", 1);
    switch (trouble) {
      case "hangs" -> hang(three, unfit, true);
      case "leaves" -> three.engine(unfit).ownership().lease().setDrainReason("disk", true);
      default -> three.vote(1L, (long) fit);
    }
    work(three, fit, "after-", 1);
    three.advance(6_000);
    assertThat(successorOf(three, 1)).isEqualTo(fit);
  }

  @Test
  void aLaggingLeaderStaysWhileItMakesProgress() {
    TestCluster three = three();
    for (int round = 0; round < 6; round++) {
      three.node(1).hangs = true;
      work(three, 2, "round-" + round + "-", 3);
      three.advance(4_000);
      three.node(1).hangs = false;
      three.deliver(1, 1);
    }
    assertThat(successorOf(three, 1)).isZero();
  }

  @Test
  void aLeaderStaysIfAllNodesAreStalled() {
    TestCluster three = three();
    String id = idOf(three, 1, "order-");
    IntStream.rangeClosed(1, 3).forEach(node -> hang(three, node, true));
    var _ = start(three, 1, id, "l");
    three.advance(20_000);
    assertThat(successorOf(three, 1)).isZero();
  }

  @Test
  void aPauseOfAllNodesDoesNotCountAsALeaderStall() {
    TestCluster three = three();
    hang(three, 1, true);
    work(three, 2, "order-", 5);
    // As if the machine of all three was suspended.
    three.runtime.pass(60_000);
    three.advance(1_000);
    assertThat(successorOf(three, 1)).isZero();
  }

  @Test
  void aProcessWithALowerGenerationThanItsPredecessorMakesProgress() {
    TestCluster three = three();
    work(three, 2, "before-", 1);
    three.crash(2);
    // Simulate a lost disk after a process whose clock was ahead.
    three.generation = 0;
    three.restart(2);
    three.advance(6_000);

    String id = idOf(three, 2, "order-");
    var _ = start(three, 2, id, "ll");
    three.advance(500);
    assertThat(nodesThatCalled(three, id)).containsExactly("n2", "n2");
  }

  @Test
  void addingAMemberThatNeverStartsMovesNoWorkflows() {
    TestCluster three = three();
    long version = owners(three, 1).version();
    three.configure(new ConfState(List.of(1L, 2L, 3L), List.of(), List.of(4L), List.of(), false));
    three.advance(5_000);
    assertThat(owners(three, 1).version()).isEqualTo(version);
  }

  @Test
  void nodesClosingTogetherWaitOnlyForInFlightEffects() {
    TestCluster three = three();
    String id = idOf(three, 2, "order-");
    three.world.block();
    var _ = start(three, 2, id, "lll");
    three.settle();
    List<Integer> all = List.of(1, 2, 3);
    all.forEach(node -> three.engine(node).tryDrain());
    three.advance(1_000);
    assertThat(all.stream().filter(node -> three.engine(node).tryDrain()))
        .as("the outcome needs a quorum")
        .isEmpty();

    three.world.unblock();
    three.world.block();
    three.advance(100);
    assertThat(three.engine(2).tryDrain()).isTrue();
    three.advance(600);
    assertThat(all).allMatch(node -> three.engine(node).tryDrain());
    assertThat(three.world.calls()).as("no further effect has begun").hasSize(1);
  }

  @Test
  void aDrainedNodeStaysUpWhileAnotherClosingNodeAwaitsAnEffect() {
    TestCluster three = three();
    three.world.block();
    var _ = start(three, 2, idOf(three, 2, "order-"), "l");
    three.settle();
    List.of(2, 3).forEach(node -> three.engine(node).tryDrain());
    three.advance(2_000);
    assertThat(shares(three, 1)).containsOnlyKeys(1L, 2L);
    assertThat(three.engine(3).tryDrain()).isFalse();

    three.world.unblock();
    three.advance(100);
    assertThat(three.engine(2).tryDrain()).isTrue();
    three.advance(100);
    assertThat(three.engine(3).tryDrain()).isTrue();
  }

  @Test
  void aLeaderClosesNormallyAfterRevertingToLeaderOnlyOwnership() {
    TestCluster three = three();
    var _ =
        three
            .engine(1)
            .requests()
            .execute(
                new Request.Announce(
                    3, "n3", withoutOwners(three.engine(3).views().announcedTypes()), "no more"));
    three.advance(2_000);
    assertThat(shares(three, 1)).containsOnlyKeys(1L);
    three.world.block();
    var _ = start(three, 1, "order", "l");
    three.settle();

    var _ = three.engine(1).tryDrain();
    three.advance(1_000);

    assertThat(three.engine(1).tryDrain()).as("the next leader may repeat that effect").isTrue();
  }

  private static List<TypeVersion> withoutOwners(List<TypeVersion> types) {
    return types.stream().filter(type -> !type.type().contains("owners")).toList();
  }

  @Test
  void longEffectsOfAClosingNodeDoNotDelayOtherWorkflows() {
    TestCluster three = three();
    three.world.block();
    Set<Integer> busy = new TreeSet<>();
    for (int i = 0; i < 5; i++) {
      String id = idOf(three, 2, "long-" + i + "-");
      busy.add(KeyLayout.slot(id));
      var _ = start(three, 2, id, "l");
    }
    three.settle();

    var _ = three.engine(2).tryDrain();
    three.advance(1_000);

    assertThat(owners(three, 1).slots(three.engine(2).ownership().self()).stream())
        .containsExactlyElementsOf(busy);
    three.world.unblock();
    three.advance(200);
    assertThat(three.engine(2).tryDrain()).isTrue();
    assertThat(three.world.interruptions()).isZero();
  }

  @Test
  void eachNodeRunsTheEffectsOfItsOwnWorkflows() {
    TestCluster three = three();
    for (int node = 1; node <= 3; node++) {
      String id = idOf(three, node, "order-");
      CompletableFuture<Answer> started = start(three, node, id, "lamc");
      three.advance(1_000);
      assertThat(started).isCompleted();
      assertThat(three.describe(1, id).summary().status()).isEqualTo(RunStatus.COMPLETED);
      assertThat(nodesThatCalled(three, id)).containsExactly("n" + node, "n" + node);
      for (int each = 1; each <= 3; each++) {
        ProgramWorkflow.check(three, each, id);
      }
    }
  }

  @Test
  void onlyTheWorkflowsOfADeadNodeAreReassigned() {
    TestCluster three = three();
    String dead = idOf(three, 3, "dead-");
    String other = idOf(three, 2, "other-");
    three.world.block();
    var _ = start(three, 3, dead, "lal");
    var _ = start(three, 2, other, "lal");
    three.settle();
    assertThat(three.world.calls()).hasSize(2);

    three.crash(3);
    three.advance(3_000);
    assertThat(three.engine(2).status().effectsInFlight()).isPositive();
    three.world.unblock();
    three.advance(2_000);
    assertThat(nodesThatCalled(three, other)).containsExactly("n2", "n2");
    List<String> called = nodesThatCalled(three, dead);
    assertThat(called)
        .hasSize(3)
        .startsWith("n3")
        .endsWith(called.get(1))
        .isNotEqualTo(List.of("n3", "n3", "n3"));
    assertThat(three.describe(1, dead).summary().status()).isEqualTo(RunStatus.COMPLETED);
    assertThat(shares(three, 1)).containsOnlyKeys(1L, 2L);
  }

  @Test
  void continuouslyBusyWorkflowsMoveBetweenEffects() {
    TestCluster three = three();
    three.crash(3);
    three.advance(3_000);
    three.world.block();
    List<String> ids = IntStream.range(0, 30).mapToObj(i -> "busy-" + i).toList();
    for (String id : ids) {
      var _ = start(three, owner(three, 1, id), id, "lml");
    }
    three.settle();
    assertThat(three.world.calls()).hasSize(30);

    three.restart(3);
    three.announce(3);
    three.advance(4_000);
    assertThat(shares(three, 1)).hasSize(3);
    assertThat(ids).noneMatch(id -> owner(three, 1, id) == 3);

    three.world.unblock();
    three.advance(2_000);
    assertThat(ids.stream().filter(id -> nodesThatCalled(three, id).contains("n3")))
        .hasSizeBetween(4, 16);
    assertThat(ids)
        .allSatisfy(
            id -> {
              assertThat(nodesThatCalled(three, id)).as("each effect once").hasSize(3);
              assertThat(three.describe(1, id).summary().status()).isEqualTo(RunStatus.COMPLETED);
            });
  }

  @Test
  void aServiceWithOneFencingHighWaterMarkAcceptsEffectsFromAllNodes() {
    TestCluster three = three();
    three.crash(3);
    three.advance(3_000);
    for (int i = 0; i < 20; i++) {
      var _ = start(three, owner(three, 1, "order-" + i), "order-" + i, "l");
      three.advance(50);
    }
    assertThat(three.world.calls()).hasSize(20);
    assertThat(three.world.calls().stream().map(call -> call.context().fencingToken())).isSorted();
  }

  @Test
  void anEffectThatWaitedForTheLeaseGetsACurrentFencingToken() {
    TestCluster three = three();
    three.node(1).group.quorum(false);
    three.advance(1_000);
    String id = idOf(three, 1, "order-");
    var _ = start(three, 1, id, "l");
    three.settle();
    assertThat(three.world.calls()).isEmpty();

    OwnerTable before = owners(three, 1);
    Holder second = Objects.requireNonNull(before.owner(KeyLayout.slot(idOf(three, 2, "other-"))));
    Holder third = Objects.requireNonNull(before.owner(KeyLayout.slot(idOf(three, 3, "other-"))));
    assign(three, before.version(), before.slots(third), second);
    three.node(1).group.quorum(true);
    three.advance(500);
    assertThat(nodesThatCalled(three, id)).containsExactly("n1");
    assertThat(three.world.calls().getFirst().context().fencingToken())
        .isGreaterThan(before.version());
  }

  @Test
  void concurrentEffectsOfAWorkflowShareAFencingToken() {
    List<Long> arrived = new ArrayList<>();
    AtomicReference<TestCluster> cluster = new AtomicReference<>();
    EffectBody<Boolean> quick = effect -> arrived.add(effect.fencingToken());
    EffectBody<Boolean> slow =
        effect -> {
          while (arrived.isEmpty()) {
            cluster.get().runtime.block();
          }
          return quick.run(effect);
        };
    WorkflowType<String, Boolean> type =
        WorkflowType.of(
            "program",
            1,
            String.class,
            Boolean.class,
            (context, _) -> {
              Callable<Boolean> first =
                  () -> context.sideEffect("slow", Boolean.class, slow).call();
              Callable<Boolean> second =
                  () -> {
                    context.sleep(Duration.ofSeconds(1));
                    return context.sideEffect("quick", Boolean.class, quick).call();
                  };
              var _ = context.all(List.of(first, second));
              return context.sideEffect("after", Boolean.class, quick).call();
            });
    TestCluster three = TestCluster.shared(3, type);
    cluster.set(three);
    three.elect(1);
    three.settle();
    three.announceAll();
    three.advance(3_000);
    var _ = start(three, 1, idOf(three, 1, "order-"), "");
    three.advance(100);
    OwnerTable before = owners(three, 1);
    Holder second = Objects.requireNonNull(before.owner(KeyLayout.slot(idOf(three, 2, "other-"))));
    Holder third = Objects.requireNonNull(before.owner(KeyLayout.slot(idOf(three, 3, "other-"))));

    assign(three, before.version(), before.slots(third), second);
    three.advance(2_000);
    three.runtime.wakeAll();
    three.advance(100);

    assertThat(arrived)
        .containsExactly(before.version(), before.version(), owners(three, 1).version());
  }

  @Test
  void aNewLeaderInterruptsNoEffectOfAHealthyNode() {
    TestCluster three = three();
    String id = idOf(three, 2, "order-");
    String leaders = idOf(three, 1, "leader-");
    three.world.block();
    var _ = start(three, 2, id, "lala");
    var _ = start(three, 1, leaders, "lala");
    three.settle();

    three.elect(3);
    three.advance(500);
    three.elect(2);
    three.advance(500);
    three.world.unblock();
    three.advance(1_000);
    assertThat(nodesThatCalled(three, id)).containsExactly("n2", "n2");
    assertThat(nodesThatCalled(three, leaders)).containsExactly("n1", "n1");
    assertThat(three.describe(1, id).summary().status()).isEqualTo(RunStatus.COMPLETED);
    assertThat(three.describe(1, leaders).summary().status()).isEqualTo(RunStatus.COMPLETED);
  }

  @Test
  void aWorkflowReassignedToItsOwnerDuringHandoffContinues() {
    TestCluster three = three();
    String id = idOf(three, 3, "order-");
    OwnerTable before = owners(three, 3);
    Holder third = Objects.requireNonNull(before.owner(KeyLayout.slot(id)));
    Holder second = Objects.requireNonNull(before.owner(KeyLayout.slot(idOf(three, 2, "other-"))));
    BitSet slots = before.slots(third);
    assign(three, before.version(), slots, second);
    assign(three, before.version() + 1, slots, third);
    three.deliver(1);

    three.engine(3).handOffSlots(second, OwnerTable.SLOTS, new BitSet());
    three.sendSnapshot(1, 3);
    three.settle();
    assertThat(owner(three, 3, id)).isEqualTo(3);
    var _ = start(three, 3, id, "la");
    three.advance(1_000);
    assertThat(three.describe(1, id).summary().status()).isEqualTo(RunStatus.COMPLETED);
    assertThat(nodesThatCalled(three, id)).containsExactly("n3");
  }

  private static void assign(TestCluster cluster, long from, BitSet slots, Holder to) {
    Command.AssignSlots command =
        new Command.AssignSlots(0, from, List.of(new Command.AssignSlots.Assignment(slots, to)));
    cluster.append(
        1,
        CommandCodec.encode(command),
        new ProposalListener() {
          @Override
          public void appended(long term, long index) {
            // It is committed next.
          }

          @Override
          public void refused(ProposalResult.Reason reason, long leader) {
            throw new AssertionError("refused: " + reason);
          }
        });
    cluster.commit();
  }
}
