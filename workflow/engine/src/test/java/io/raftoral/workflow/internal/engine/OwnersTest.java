package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.raft.ProposalResult;
import io.raftoral.raft.driver.Group.ProposalListener;
import io.raftoral.raft.membership.ConfState;
import io.raftoral.workflow.EffectBody;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.engine.state.codec.CommandCodec;
import io.raftoral.workflow.internal.engine.state.codec.KeyLayout;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.engine.state.model.Epoch;
import io.raftoral.workflow.internal.engine.state.model.OwnerTable;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Holder;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.internal.wire.TypeVersion;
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

/**
 * Tests {@code Owners.EVERY_NODE}, with which each node owns a share of the workflows. Workflow IDs
 * are partitioned into slots, and the replicated {@link OwnerTable} assigns each slot to a node.
 */
class OwnersTest {
  /** The workflow type "program", which runs one operation for each letter of its input. */
  private final ProgramWorkflow program = new ProgramWorkflow();

  /** Three nodes that share the workflows; the first one leads. */
  private TestCluster startCluster() {
    TestCluster cluster = program.shared(3);
    cluster.elect(1);
    cluster.settle();
    cluster.announceAll();
    cluster.advance(3_000);
    return cluster;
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

  private static int owner(TestCluster cluster, int observerNode, String id) {
    Holder holder = Objects.requireNonNull(owners(cluster, observerNode).owner(KeyLayout.slot(id)));
    return (int) holder.node();
  }

  /** Returns a workflow ID that the node owns. */
  private static String idOwnedBy(TestCluster cluster, int node, String prefix) {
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
    TestCluster cluster = program.shared(3);
    cluster.announcesAtStart = false;
    cluster.elect(1);
    cluster.settle();
    cluster.announce(1);
    cluster.announce(2);
    cluster.advance(2_000);
    assertThat(owners(cluster, 1).isInEffect()).isFalse();

    cluster.announce(3);
    cluster.advance(3_000);
    assertThat(shares(cluster, 1))
        .hasSize(3)
        .allSatisfy((node, slots) -> assertThat(slots).isBetween(1_300, 1_430));
    assertThat(owners(cluster, 2)).isEqualTo(owners(cluster, 1));
    assertThat(cluster.digests().stream().distinct()).hasSize(1);
  }

  @Test
  void aNewClusterSharesItsWorkOutBeforeTheFirstWorkflowsBegin() {
    TestCluster cluster = program.shared(3);
    cluster.elect(1);
    cluster.settle();
    cluster.announceAll();
    assertThat(cluster.engine(1).isInitialAssignmentPending()).isTrue();
    cluster.advance(400);
    assertThat(shares(cluster, 1)).hasSize(3);
    assertThat(cluster.engine(1).isInitialAssignmentPending()).isFalse();
  }

  @Test
  void aSlowElectionMovesNoWorkflowOffALiveNode() {
    TestCluster cluster = startCluster();
    int slot = KeyLayout.slot(idOwnedBy(cluster, 2, "order-"));
    Epoch epoch = owners(cluster, 3).epoch(slot);
    cluster.crash(1);
    cluster.advance(3_000);
    cluster.quietNanos = 3_000_000_000L;
    for (int phase = 0; phase < 10; phase++) {
      // Nodes renew their leases at different times.
      cluster.elect(3);
      cluster.advance(130);
    }
    cluster.advance(3_000);
    assertThat(shares(cluster, 3)).containsOnlyKeys(2L, 3L);
    assertThat(owners(cluster, 3).epoch(slot)).isEqualTo(epoch);
  }

  @Test
  void aNewLeaderDetectsDeadOwnersImmediately() {
    TestCluster cluster = startCluster();
    String id = idOwnedBy(cluster, 1, "order-");
    cluster.world.block();
    var _ = start(cluster, 1, id, "l");
    cluster.settle();
    cluster.world.unblock();
    cluster.crash(1);
    cluster.advance(1_200);
    cluster.quietNanos = 1_200_000_000L;
    cluster.elect(3);
    cluster.advance(150);
    assertThat(cluster.describe(3, id).summary().status()).isEqualTo(RunStatus.COMPLETED);
    assertThat(shares(cluster, 3)).containsOnlyKeys(2L, 3L);
  }

  @Test
  void aRemovedMemberLosesItsWorkflowsDespiteRequestingLeaseRenewals() {
    TestCluster cluster = startCluster();
    String id = idOwnedBy(cluster, 2, "order-");
    CompletableFuture<Answer> started = start(cluster, 2, id, "ltl");
    cluster.advance(50);
    assertThat(started).isCompleted();
    cluster.vote(1L, 3L);
    cluster.deliver(1);
    cluster.deliver(3);
    cluster.node(2).delivered = Integer.MAX_VALUE; // It receives no more entries.
    cluster.advance(5_000);
    assertThat(shares(cluster, 1)).containsOnlyKeys(1L, 3L);
    assertThat(cluster.describe(1, id).summary().status()).isEqualTo(RunStatus.COMPLETED);
  }

  /** Runs workflows to completion on a node, one at a time. */
  private static void completeRuns(TestCluster cluster, int node, String prefix, int runs) {
    for (int i = 0; i < runs; i++) {
      var _ = start(cluster, node, idOwnedBy(cluster, node, prefix + i + "-"), "l");
      cluster.advance(100);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aNodeThatComesBackGetsItsShareWhenItHasCaughtUp(boolean bySnapshot) {
    TestCluster cluster = startCluster();
    cluster.crash(3);
    cluster.advance(3_000);
    completeRuns(cluster, 1, "missed-", 20);
    cluster.node(3).hangs = true;
    cluster.restart(3);
    cluster.node(3).hangs = false;
    // Node 3 has applied the owner table, but is still 40 entries behind.
    cluster.deliver(3, (int) (cluster.committedIndex() - 40 - cluster.node(3).delivered));
    cluster.node(3).hangs = true;
    cluster.advance(3_000);
    assertThat(shares(cluster, 1)).containsOnlyKeys(1L, 2L);

    if (bySnapshot) {
      cluster.sendSnapshot(1, 3);
    }
    cluster.node(3).hangs = false;
    cluster.advance(1_000);
    assertThat(shares(cluster, 1)).containsOnlyKeys(1L, 2L, 3L);
  }

  @Test
  void aNodeThatComesBackToAnIdleClusterWithAllItsStateGetsItsShare() {
    TestCluster cluster = startCluster();
    cluster.crash(3);
    cluster.advance(3_000);
    cluster.restart(3);
    cluster.deliver(3);
    assertThat(cluster.engine(3).makeDurable()).isPositive();
    cluster.crash(3);
    cluster.restart(3);
    cluster.advance(1_000);
    assertThat(shares(cluster, 1)).containsOnlyKeys(1L, 2L, 3L);
  }

  @Test
  void aStalledOwnerLosesItsWorkflowsDespiteLeaseRequestsAndLaterRegainsAShare() {
    TestCluster cluster = startCluster();
    String id = idOwnedBy(cluster, 2, "order-");
    cluster.node(2).hangs = true;
    var _ = start(cluster, 2, id, "ll");
    cluster.advance(3_000);
    assertThat(shares(cluster, 1)).as("a stall of a few seconds is tolerated").hasSize(3);

    cluster.advance(5_000);
    assertThat(cluster.describe(1, id).summary().status()).isEqualTo(RunStatus.COMPLETED);
    for (int second = 0; second < 20; second++) {
      assertThat(shares(cluster, 1)).containsOnlyKeys(1L, 3L);
      cluster.advance(1_000);
    }

    cluster.node(2).hangs = false;
    cluster.advance(2_000);
    assertThat(shares(cluster, 1)).hasSize(3);
    assertThat(nodesThatCalled(cluster, id)).hasSize(2).doesNotContain("n2");
  }

  @Test
  void anOwnerThatIsAlwaysSomeSecondsBehindKeepsItsWorkflows() {
    TestCluster cluster = startCluster();
    long version = owners(cluster, 1).version();
    for (int round = 0; round < 6; round++) {
      cluster.node(2).hangs = true;
      long earlierIndex = cluster.committedIndex();
      completeRuns(cluster, 1, "round-" + round + "-", 15);
      cluster.node(2).hangs = false;
      cluster.deliver(2, (int) (earlierIndex - cluster.node(2).delivered));
    }
    assertThat(owners(cluster, 1).version()).isEqualTo(version);
  }

  /** Stalls or resumes the node's apply thread. */
  private static void setStalled(TestCluster cluster, int node, boolean hangs) {
    cluster.node(node).hangs = hangs;
    cluster.node(node).missesRoles = hangs;
  }

  private static int transferTarget(TestCluster cluster, int leader) {
    return (int) cluster.node(leader).group.transferredTo();
  }

  @Test
  void aStalledLeaderLosesLeadershipAndItsWorkflowsAndLaterRegainsAShare() {
    TestCluster cluster = startCluster();
    String id = idOwnedBy(cluster, 1, "order-");
    setStalled(cluster, 1, true);
    var _ = start(cluster, 1, id, "ll");
    cluster.advance(4_500);
    assertThat(transferTarget(cluster, 1)).as("a stall of a few seconds is tolerated").isZero();

    cluster.advance(1_500);
    assertThat(transferTarget(cluster, 1)).isIn(2, 3);
    cluster.elect(transferTarget(cluster, 1));
    cluster.advance(2_000);
    assertThat(shares(cluster, 2)).containsOnlyKeys(2L, 3L);
    assertThat(cluster.describe(2, id).summary().status()).isEqualTo(RunStatus.COMPLETED);

    setStalled(cluster, 1, false);
    cluster.advance(2_000);
    assertThat(shares(cluster, 1)).hasSize(3);
    assertThat(nodesThatCalled(cluster, id)).hasSize(2).doesNotContain("n1");
  }

  @Test
  void aLeaderUnawareOfItsSuccessorStopsReassigningWorkflows() {
    TestCluster cluster = startCluster();
    setStalled(cluster, 1, true);
    cluster.elect(2);
    cluster.advance(2_000);
    int refused = cluster.node(1).group.refusedForTerm();
    cluster.advance(2_000);
    assertThat(cluster.node(1).group.refusedForTerm()).isPositive().isEqualTo(refused);
  }

  @Test
  void aNodeElectedWhileStalledTransfersLeadershipWithoutActivating() {
    TestCluster cluster = startCluster();
    setStalled(cluster, 2, true);
    cluster.elect(2);
    cluster.advance(6_000);
    assertThat(transferTarget(cluster, 2)).isIn(1, 3);
  }

  @Test
  void aLeadershipTransferIsRetriedUntilDoneEvenIfTheStallEnds() {
    TestCluster cluster = startCluster();
    setStalled(cluster, 1, true);
    completeRuns(cluster, 2, "order-", 1);
    cluster.advance(6_000);
    setStalled(cluster, 1, false);
    Set<Integer> transferTargets = new TreeSet<>();
    for (int second = 0; second < 6; second++) {
      transferTargets.add(transferTarget(cluster, 1));
      cluster.advance(1_000);
    }
    assertThat(transferTargets).contains(2, 3);

    cluster.elect(2);
    cluster.elect(1);
    int last = transferTarget(cluster, 1);
    for (int second = 0; second < 6; second++) {
      cluster.advance(1_000);
      assertThat(transferTarget(cluster, 1))
          .as("the transfer is not retried in the next term")
          .isEqualTo(last);
    }
  }

  @ParameterizedTest
  @CsvSource({"hangs, 2", "hangs, 3", "leaves, 2", "leaves, 3", "learns, 2", "learns, 3"})
  void aStalledLeaderSkipsUnhealthyTransferTargets(String trouble, int unhealthyNode) {
    int healthyNode = 5 - unhealthyNode;
    TestCluster cluster = startCluster();
    setStalled(cluster, 1, true);
    completeRuns(cluster, healthyNode, "before-", 1);
    switch (trouble) {
      case "hangs" -> setStalled(cluster, unhealthyNode, true);
      case "leaves" ->
          cluster.engine(unhealthyNode).ownership().lease().setDrainReason("disk", true);
      default -> cluster.vote(1L, (long) healthyNode);
    }
    completeRuns(cluster, healthyNode, "after-", 1);
    cluster.advance(6_000);
    assertThat(transferTarget(cluster, 1)).isEqualTo(healthyNode);
  }

  @Test
  void aLaggingLeaderStaysWhileItMakesProgress() {
    TestCluster cluster = startCluster();
    for (int round = 0; round < 6; round++) {
      cluster.node(1).hangs = true;
      completeRuns(cluster, 2, "round-" + round + "-", 3);
      cluster.advance(4_000);
      cluster.node(1).hangs = false;
      cluster.deliver(1, 1);
    }
    assertThat(transferTarget(cluster, 1)).isZero();
  }

  @Test
  void aLeaderStaysIfAllNodesAreStalled() {
    TestCluster cluster = startCluster();
    String id = idOwnedBy(cluster, 1, "order-");
    IntStream.rangeClosed(1, 3).forEach(node -> setStalled(cluster, node, true));
    var _ = start(cluster, 1, id, "l");
    cluster.advance(20_000);
    assertThat(transferTarget(cluster, 1)).isZero();
  }

  @Test
  void aPauseOfAllNodesDoesNotCountAsALeaderStall() {
    TestCluster cluster = startCluster();
    setStalled(cluster, 1, true);
    completeRuns(cluster, 2, "order-", 5);
    // As if the machine of all three was suspended.
    cluster.runtime.pass(60_000);
    cluster.advance(1_000);
    assertThat(transferTarget(cluster, 1)).isZero();
  }

  @Test
  void aProcessWithALowerGenerationThanItsPredecessorMakesProgress() {
    TestCluster cluster = startCluster();
    completeRuns(cluster, 2, "before-", 1);
    cluster.crash(2);
    // Simulate a lost disk after a process whose clock was ahead.
    cluster.generation = 0;
    cluster.restart(2);
    cluster.advance(6_000);

    String id = idOwnedBy(cluster, 2, "order-");
    var _ = start(cluster, 2, id, "ll");
    cluster.advance(500);
    assertThat(nodesThatCalled(cluster, id)).containsExactly("n2", "n2");
  }

  @Test
  void addingAMemberThatNeverStartsMovesNoWorkflows() {
    TestCluster cluster = startCluster();
    long version = owners(cluster, 1).version();
    cluster.configure(new ConfState(List.of(1L, 2L, 3L), List.of(), List.of(4L), List.of(), false));
    cluster.advance(5_000);
    assertThat(owners(cluster, 1).version()).isEqualTo(version);
  }

  @Test
  void nodesClosingTogetherWaitOnlyForInFlightEffects() {
    TestCluster cluster = startCluster();
    String id = idOwnedBy(cluster, 2, "order-");
    cluster.world.block();
    var _ = start(cluster, 2, id, "lll");
    cluster.settle();
    List<Integer> all = List.of(1, 2, 3);
    all.forEach(node -> cluster.engine(node).tryDrain());
    cluster.advance(1_000);
    assertThat(all.stream().filter(node -> cluster.engine(node).tryDrain()))
        .as("the outcome needs a quorum")
        .isEmpty();

    cluster.world.unblock();
    cluster.world.block();
    cluster.advance(100);
    assertThat(cluster.engine(2).tryDrain()).isTrue();
    cluster.advance(600);
    assertThat(all).allMatch(node -> cluster.engine(node).tryDrain());
    assertThat(cluster.world.calls()).as("no further effect has begun").hasSize(1);
  }

  @Test
  void aDrainedNodeStaysUpWhileAnotherClosingNodeAwaitsAnEffect() {
    TestCluster cluster = startCluster();
    cluster.world.block();
    var _ = start(cluster, 2, idOwnedBy(cluster, 2, "order-"), "l");
    cluster.settle();
    List.of(2, 3).forEach(node -> cluster.engine(node).tryDrain());
    cluster.advance(2_000);
    assertThat(shares(cluster, 1)).containsOnlyKeys(1L, 2L);
    assertThat(cluster.engine(3).tryDrain()).isFalse();

    cluster.world.unblock();
    cluster.advance(100);
    assertThat(cluster.engine(2).tryDrain()).isTrue();
    cluster.advance(100);
    assertThat(cluster.engine(3).tryDrain()).isTrue();
  }

  @Test
  void aLeaderClosesNormallyAfterRevertingToLeaderOnlyOwnership() {
    TestCluster cluster = startCluster();
    var _ =
        cluster
            .engine(1)
            .requests()
            .execute(
                new Request.Announce(
                    3, "n3", withoutOwners(cluster.engine(3).views().announcedTypes()), "no more"));
    cluster.advance(2_000);
    assertThat(shares(cluster, 1)).containsOnlyKeys(1L);
    cluster.world.block();
    var _ = start(cluster, 1, "order", "l");
    cluster.settle();

    var _ = cluster.engine(1).tryDrain();
    cluster.advance(1_000);
    assertThat(cluster.engine(1).tryDrain()).isFalse();

    cluster.world.unblock();
    cluster.settle();
    assertThat(cluster.engine(1).tryDrain()).isTrue();
  }

  private static List<TypeVersion> withoutOwners(List<TypeVersion> types) {
    return types.stream().filter(type -> !type.type().contains("owners")).toList();
  }

  @Test
  void longEffectsOfAClosingNodeDoNotDelayOtherWorkflows() {
    TestCluster cluster = startCluster();
    cluster.world.block();
    Set<Integer> busySlots = new TreeSet<>();
    for (int i = 0; i < 5; i++) {
      String id = idOwnedBy(cluster, 2, "long-" + i + "-");
      busySlots.add(KeyLayout.slot(id));
      var _ = start(cluster, 2, id, "l");
    }
    cluster.settle();

    var _ = cluster.engine(2).tryDrain();
    cluster.advance(1_000);

    assertThat(owners(cluster, 1).slots(cluster.engine(2).ownership().self()).stream())
        .containsExactlyElementsOf(busySlots);
    cluster.world.unblock();
    cluster.advance(200);
    assertThat(cluster.engine(2).tryDrain()).isTrue();
    assertThat(cluster.world.interruptions()).isZero();
  }

  @Test
  void eachNodeRunsTheEffectsOfItsOwnWorkflows() {
    TestCluster cluster = startCluster();
    for (int node = 1; node <= 3; node++) {
      String id = idOwnedBy(cluster, node, "order-");
      CompletableFuture<Answer> started = start(cluster, node, id, "lamc");
      cluster.advance(1_000);
      assertThat(started).isCompleted();
      assertThat(cluster.describe(1, id).summary().status()).isEqualTo(RunStatus.COMPLETED);
      assertThat(nodesThatCalled(cluster, id)).containsExactly("n" + node, "n" + node);
      for (int each = 1; each <= 3; each++) {
        ProgramWorkflow.check(cluster, each, id);
      }
    }
  }

  @Test
  void onlyTheWorkflowsOfADeadNodeAreReassigned() {
    TestCluster cluster = startCluster();
    String deadNodesId = idOwnedBy(cluster, 3, "dead-");
    String other = idOwnedBy(cluster, 2, "other-");
    cluster.world.block();
    var _ = start(cluster, 3, deadNodesId, "lal");
    var _ = start(cluster, 2, other, "lal");
    cluster.settle();
    assertThat(cluster.world.calls()).hasSize(2);

    cluster.crash(3);
    cluster.advance(3_000);
    assertThat(cluster.engine(2).status().effectsInFlight()).isPositive();
    cluster.world.unblock();
    cluster.advance(2_000);
    assertThat(nodesThatCalled(cluster, other)).containsExactly("n2", "n2");
    List<String> callingNodes = nodesThatCalled(cluster, deadNodesId);
    assertThat(callingNodes)
        .hasSize(3)
        .startsWith("n3")
        .endsWith(callingNodes.get(1))
        .isNotEqualTo(List.of("n3", "n3", "n3"));
    assertThat(cluster.describe(1, deadNodesId).summary().status()).isEqualTo(RunStatus.COMPLETED);
    assertThat(shares(cluster, 1)).containsOnlyKeys(1L, 2L);
  }

  @Test
  void continuouslyBusyWorkflowsMoveBetweenEffects() {
    TestCluster cluster = startCluster();
    cluster.crash(3);
    cluster.advance(3_000);
    cluster.world.block();
    List<String> ids = IntStream.range(0, 30).mapToObj(i -> "busy-" + i).toList();
    for (String id : ids) {
      var _ = start(cluster, owner(cluster, 1, id), id, "lml");
    }
    cluster.settle();
    assertThat(cluster.world.calls()).hasSize(30);

    cluster.restart(3);
    cluster.announce(3);
    cluster.advance(4_000);
    assertThat(shares(cluster, 1)).hasSize(3);
    assertThat(ids).noneMatch(id -> owner(cluster, 1, id) == 3);

    cluster.world.unblock();
    cluster.advance(2_000);
    assertThat(ids.stream().filter(id -> nodesThatCalled(cluster, id).contains("n3")))
        .hasSizeBetween(4, 16);
    assertThat(ids)
        .allSatisfy(id -> {
          assertThat(nodesThatCalled(cluster, id)).as("each effect once").hasSize(3);
          assertThat(cluster.describe(1, id).summary().status()).isEqualTo(RunStatus.COMPLETED);
        });
  }

  @Test
  void aServiceWithOneFencingHighWaterMarkAcceptsEffectsFromAllNodes() {
    TestCluster cluster = startCluster();
    cluster.crash(3);
    cluster.advance(3_000);
    for (int i = 0; i < 20; i++) {
      var _ = start(cluster, owner(cluster, 1, "order-" + i), "order-" + i, "l");
      cluster.advance(50);
    }
    assertThat(cluster.world.calls()).hasSize(20);
    assertThat(cluster.world.calls().stream().map(call -> call.context().fencingToken()))
        .isSorted();
  }

  @Test
  void anEffectThatWaitedForTheLeaseGetsACurrentFencingToken() {
    TestCluster cluster = startCluster();
    cluster.node(1).group.quorum(false);
    cluster.advance(1_000);
    String id = idOwnedBy(cluster, 1, "order-");
    var _ = start(cluster, 1, id, "l");
    cluster.settle();
    assertThat(cluster.world.calls()).isEmpty();

    OwnerTable before = owners(cluster, 1);
    Holder second =
        Objects.requireNonNull(before.owner(KeyLayout.slot(idOwnedBy(cluster, 2, "other-"))));
    Holder third =
        Objects.requireNonNull(before.owner(KeyLayout.slot(idOwnedBy(cluster, 3, "other-"))));
    assign(cluster, before.version(), before.slots(third), second);
    cluster.node(1).group.quorum(true);
    cluster.advance(500);
    assertThat(nodesThatCalled(cluster, id)).containsExactly("n1");
    assertThat(cluster.world.calls().getFirst().context().fencingToken())
        .isGreaterThan(before.version());
  }

  @Test
  void concurrentEffectsOfAWorkflowShareAFencingToken() {
    List<Long> fencingTokens = new ArrayList<>();
    AtomicReference<TestCluster> currentCluster = new AtomicReference<>();
    EffectBody<Boolean> quick = effect -> fencingTokens.add(effect.fencingToken());
    EffectBody<Boolean> slow =
        effect -> {
          while (fencingTokens.isEmpty()) {
            currentCluster.get().runtime.block();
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
                  () ->
                      context
                          .sideEffect("slow", Boolean.class, slow)
                          .withTimeout(Duration.ofHours(1))
                          .call();
              Callable<Boolean> second =
                  () -> {
                    context.sleep(Duration.ofSeconds(1));
                    return context
                        .sideEffect("quick", Boolean.class, quick)
                        .withTimeout(Duration.ofHours(1))
                        .call();
                  };
              var _ = context.all(List.of(first, second));
              return context
                  .sideEffect("after", Boolean.class, quick)
                  .withTimeout(Duration.ofHours(1))
                  .call();
            });
    TestCluster cluster = TestCluster.shared(3, type);
    currentCluster.set(cluster);
    cluster.elect(1);
    cluster.settle();
    cluster.announceAll();
    cluster.advance(3_000);
    var _ = start(cluster, 1, idOwnedBy(cluster, 1, "order-"), "");
    cluster.advance(100);
    OwnerTable before = owners(cluster, 1);
    Holder second =
        Objects.requireNonNull(before.owner(KeyLayout.slot(idOwnedBy(cluster, 2, "other-"))));
    Holder third =
        Objects.requireNonNull(before.owner(KeyLayout.slot(idOwnedBy(cluster, 3, "other-"))));

    assign(cluster, before.version(), before.slots(third), second);
    cluster.advance(2_000);
    cluster.runtime.wakeAll();
    cluster.advance(100);

    assertThat(fencingTokens)
        .containsExactly(before.version(), before.version(), owners(cluster, 1).version());
  }

  @Test
  void aNewLeaderInterruptsNoEffectOfAHealthyNode() {
    TestCluster cluster = startCluster();
    String id = idOwnedBy(cluster, 2, "order-");
    String leaderOwnedId = idOwnedBy(cluster, 1, "leader-");
    cluster.world.block();
    var _ = start(cluster, 2, id, "lala");
    var _ = start(cluster, 1, leaderOwnedId, "lala");
    cluster.settle();

    cluster.elect(3);
    cluster.advance(500);
    cluster.elect(2);
    cluster.advance(500);
    cluster.world.unblock();
    cluster.advance(1_000);
    assertThat(nodesThatCalled(cluster, id)).containsExactly("n2", "n2");
    assertThat(nodesThatCalled(cluster, leaderOwnedId)).containsExactly("n1", "n1");
    assertThat(cluster.describe(1, id).summary().status()).isEqualTo(RunStatus.COMPLETED);
    assertThat(cluster.describe(1, leaderOwnedId).summary().status())
        .isEqualTo(RunStatus.COMPLETED);
  }

  @Test
  void aWorkflowReassignedToItsOwnerDuringHandoffContinues() {
    TestCluster cluster = startCluster();
    String id = idOwnedBy(cluster, 3, "order-");
    OwnerTable before = owners(cluster, 3);
    Holder third = Objects.requireNonNull(before.owner(KeyLayout.slot(id)));
    Holder second =
        Objects.requireNonNull(before.owner(KeyLayout.slot(idOwnedBy(cluster, 2, "other-"))));
    BitSet slots = before.slots(third);
    assign(cluster, before.version(), slots, second);
    assign(cluster, before.version() + 1, slots, third);
    cluster.deliver(1);

    cluster.engine(3).handOffSlots(second, OwnerTable.SLOTS, new BitSet());
    cluster.sendSnapshot(1, 3);
    cluster.settle();
    assertThat(owner(cluster, 3, id)).isEqualTo(3);
    var _ = start(cluster, 3, id, "la");
    cluster.advance(1_000);
    assertThat(cluster.describe(1, id).summary().status()).isEqualTo(RunStatus.COMPLETED);
    assertThat(nodesThatCalled(cluster, id)).containsExactly("n3");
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
