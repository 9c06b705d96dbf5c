package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.internal.engine.owners.OwnerLease;
import io.raftoral.workflow.internal.engine.state.codec.KeyLayout;
import io.raftoral.workflow.internal.engine.state.model.OwnerTable;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import java.nio.charset.StandardCharsets;
import java.util.BitSet;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Long-running effects outlast a lapsed owner lease by a grace period, and never run on two nodes.
 * The owner lease is a node's time-limited right to run the effects of its slots, which are
 * partitions of the workflow IDs. Time is virtual.
 */
class GracePeriodTest {
  /** The workflow type "program", which runs one operation for each letter of its input. */
  private final ProgramWorkflow program = new ProgramWorkflow();

  private TestCluster cluster = program.shared(3);

  @AfterEach
  void noEffectRanOnTwoNodes() {
    assertThat(cluster.world.overlaps()).isEmpty();
  }

  /** Elects node 1, waits until all nodes own slots, and makes side effects block. */
  private void startCluster() {
    cluster.elect(1);
    cluster.settle();
    cluster.announceAll();
    cluster.advance(3_000);
    cluster.world.block();
  }

  private OwnerTable table() {
    return cluster.engine(cluster.leader()).ownership().owners();
  }

  private long owner(String id) {
    return Objects.requireNonNull(table().owner(KeyLayout.slot(id))).node();
  }

  private String idOwnedBy(int node, String prefix) {
    return IntStream.range(0, 1_000)
        .mapToObj(i -> prefix + i)
        .filter(id -> owner(id) == node)
        .findFirst()
        .orElseThrow();
  }

  private String startEffect(int node, String id) {
    var _ =
        cluster
            .engine(node)
            .requests()
            .execute(new Request.Start("program", 0, id, "\"l\"".getBytes(StandardCharsets.UTF_8)));
    cluster.settle();
    assertThat(executions(id)).containsExactly("n" + node);
    return id;
  }

  private String startLongEffectOn(int node) {
    String id = startEffect(node, idOwnedBy(node, "long-"));
    cluster.advance(1_000);
    return id;
  }

  private List<String> executions(String id) {
    return cluster.world.calls().stream()
        .filter(call -> call.context().workflowId().equals(id))
        .map(call -> call.context().node())
        .toList();
  }

  /** Partitions a node, so that it neither reaches the others nor receives the log. */
  private void isolate(int node) {
    IntStream.rangeClosed(1, 3)
        .filter(other -> other != node)
        .forEach(other -> cluster.cut.addAll(List.of(10 * node + other, 10 * other + node)));
    cluster.node(node).hangs = true;
  }

  private void reconnect(int node) {
    cluster.cut.clear();
    cluster.node(node).hangs = false;
  }

  @Test
  void aLongRunningEffectSurvivesTwoSecondsWithoutTheLeaderWhileIdleSlotsMove() {
    startCluster();
    String idleId = idOwnedBy(2, "idle-");
    String id = startLongEffectOn(2);

    isolate(2);
    cluster.advance(1_100);
    assertThat(owner(idleId)).isNotEqualTo(2);
    cluster.advance(900);
    reconnect(2);
    cluster.advance(10_000);

    assertThat(cluster.world.interruptions()).isZero();
    assertThat(executions(id)).containsExactly("n2");
    cluster.world.unblock();
    cluster.advance(100);
    ProgramWorkflow.check(cluster, 1, id);
  }

  @Test
  void effectsOnAllNodesSurviveALeaderThatConfirmsNothingForTwoSeconds() {
    startCluster();
    List<String> ids = List.of(startLongEffectOn(1), startLongEffectOn(2), startLongEffectOn(3));

    cluster.node(1).group.quorum(false);
    cluster.advance(2_000);
    cluster.node(1).group.quorum(true);
    cluster.advance(5_000);

    assertThat(cluster.world.interruptions()).isZero();
    assertThat(ids).allSatisfy(id -> assertThat(executions(id)).hasSize(1));
  }

  @Test
  void anOwnerThatHasNotAppliedTheLossOfItsIdleSlotsKeepsItsGracePeriod() {
    startCluster();
    String id = startLongEffectOn(2);

    isolate(2);
    cluster.advance(1_200);
    cluster.cut.clear();
    cluster.advance(3_000);
    reconnect(2);
    cluster.advance(5_000);

    assertThat(cluster.world.interruptions()).isZero();
    assertThat(executions(id)).containsExactly("n2");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void anOwnerWithAnApplyBacklogKeepsItsEffectsOnlyWhileItMakesProgress(boolean progress) {
    startCluster();
    String id = startLongEffectOn(2);
    cluster.node(2).hangs = true;
    for (int i = 0; i < 20; i++) {
      startEffect(1, idOwnedBy(1, "backlog-" + i + "-"));
    }

    for (int second = 0; second < 12; second++) {
      cluster.node(2).hangs = !progress;
      cluster.deliver(2, 1);
      cluster.node(2).hangs = true;
      cluster.advance(1_000);
    }

    assertThat(cluster.world.interruptions()).isEqualTo(progress ? 0 : 1);
    assertThat(executions(id)).hasSize(progress ? 1 : 2);
  }

  @Test
  void noEffectStartsDuringTheGracePeriod() {
    startCluster();
    String id = startLongEffectOn(2);
    String idInSameSlot =
        IntStream.iterate(0, i -> i + 1)
            .mapToObj(i -> "n-" + i)
            .filter(each -> KeyLayout.slot(each) == KeyLayout.slot(id))
            .findFirst()
            .orElseThrow();
    cluster.node(1).group.quorum(false);
    cluster.advance(1_000);

    var _ =
        cluster
            .engine(2)
            .requests()
            .execute(
                new Request.Start(
                    "program", 0, idInSameSlot, "\"l\"".getBytes(StandardCharsets.UTF_8)));
    cluster.advance(500);
    assertThat(executions(idInSameSlot)).isEmpty();

    cluster.node(1).group.quorum(true);
    cluster.advance(500);
    assertThat(executions(idInSameSlot)).containsExactly("n2");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theEffectMovesAfterTheGracePeriodWhoeverLeads(boolean election) {
    startCluster();
    String id = startLongEffectOn(2);

    isolate(2);
    if (election) {
      cluster.elect(3);
    }
    cluster.advance(2_500);
    assertThat(cluster.world.interruptions()).isZero();
    assertThat(owner(id)).isEqualTo(2);

    cluster.advance(1_000);
    assertThat(cluster.world.interruptions()).isOne();
    assertThat(executions(id)).hasSize(2);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void aCrashedProcessThatRefusesConnectionsGetsNoGracePeriod(int node) {
    startCluster();
    String id = startLongEffectOn(node);

    cluster.crash(node);
    IntStream.rangeClosed(1, 3)
        .filter(other -> other != node)
        .forEach(other -> cluster.refusing.add(10 * other + node));
    if (node == 1) {
      cluster.elect(3);
    }
    cluster.advance(1_100);

    assertThat(executions(id)).hasSize(2);
  }

  @Test
  void oneRefusedConnectionDoesNotEndTheGracePeriod() {
    startCluster();
    String id = startLongEffectOn(2);

    isolate(2);
    cluster.refusing.addAll(List.of(12, 21));
    cluster.advance(2_500);

    assertThat(cluster.world.interruptions()).isZero();
    assertThat(owner(id)).isEqualTo(2);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1_500})
  void aLiveProcessThatAppearsGoneStopsItsEffectsFirst(int unresponsiveMs) {
    startCluster();
    String id = startLongEffectOn(2);

    isolate(2);
    cluster.advance(unresponsiveMs);
    cluster.refusing.addAll(List.of(12, 21, 32, 23));
    cluster.advance(1_100);

    assertThat(cluster.world.interruptions()).isOne();
    assertThat(executions(id)).hasSize(2);
  }

  @Test
  void gracePeriodMarksOnSlotsAreReplicatedAndRemovedAfterTheEffectEnds() {
    startCluster();
    long version = table().version();
    String id = startLongEffectOn(2);
    assertThat(cluster.engine(3).ownership().owners().marked().stream())
        .containsExactly(KeyLayout.slot(id));
    assertThat(table().version()).isEqualTo(version);

    cluster.crash(3);
    cluster.restart(3);
    cluster.sendSnapshot(1, 3);
    assertThat(cluster.engine(3).ownership().owners().marked().stream())
        .containsExactly(KeyLayout.slot(id));

    cluster.world.unblock();
    cluster.advance(4_000);
    assertThat(table().marked().isEmpty()).isTrue();
  }

  @Test
  void aLeaderThatOwnsEverythingRequestsElectionGraceOnlyWhileAnEffectRunsLong() {
    cluster = program.on(TestCluster.of(3, program.type));
    startCluster();
    startEffect(1, "long");
    cluster.advance(100);
    assertThat(cluster.node(1).group.electionGraceMs()).isZero();

    cluster.advance(200);
    assertThat(cluster.node(1).group.electionGraceMs()).isEqualTo(2_000);

    cluster.world.unblock();
    cluster.advance(100);
    assertThat(cluster.node(1).group.electionGraceMs()).isZero();
  }

  @Test
  void aSlowRenewalDoesNotAskTheOwnerToHandOffItsSlots() {
    startCluster();
    isolate(2);
    cluster.node(1).group.confirmationDelayMs = 600;
    var response =
        cluster
            .engine(1)
            .serve(
                new Request.AskPermit(
                    cluster.engine(2).ownership().self(),
                    false,
                    false,
                    false,
                    true,
                    cluster.committedIndex(),
                    new BitSet(),
                    List.of()));

    cluster.advance(700);

    assertThat(response.getNow(null))
        .isInstanceOfSatisfying(Answer.Permit.class, permit -> assertThat(permit.give()).isZero());
  }

  @Test
  void anOwnerKeepsItsGracePeriodWhileABusyLeaderRevokesItsIdleSlots() {
    startCluster();
    String idleId = idOwnedBy(2, "idle-");
    String id = startLongEffectOn(2);
    // The leader's apply backlog delays the revocation that this pause causes.
    cluster.node(1).hangs = true;
    isolate(2);
    cluster.advance(1_300);
    cluster.cut.clear();
    cluster.advance(2_700);

    assertThat(cluster.world.interruptions()).isZero();
    assertThat(cluster.engine(2).ownership().lease().expiryNanos()).isEqualTo(OwnerLease.NONE);
    assertThat(cluster.engine(3).ownership().owners().owner(KeyLayout.slot(idleId)))
        .isNotEqualTo(cluster.engine(2).ownership().self());
    cluster.node(1).hangs = false;
    reconnect(2);
    cluster.advance(5_000);
    assertThat(executions(id)).containsExactly("n2");
  }
}
