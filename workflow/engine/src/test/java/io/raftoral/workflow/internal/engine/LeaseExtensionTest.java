package io.raftoral.workflow.internal.engine;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.engine.state.codec.KeyLayout;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Effects survive an unresponsive leader, however recently they started. While the leader does not
 * renew an owner's lease, a majority of the voters can extend it; these voters are the extension's
 * witnesses. Time is virtual, and node 1 leads.
 */
class LeaseExtensionTest {
  private final WorkflowType<Boolean, Boolean> type =
      WorkflowType.of(
          "call",
          1,
          Boolean.class,
          Boolean.class,
          (context, limited) -> {
            var effect =
                context.sideEffect(
                    "call",
                    Boolean.class,
                    call -> {
                      world().call(call, "");
                      return true;
                    });
            return (limited ? effect.withLimit("bank") : effect)
                .withTimeout(Duration.ofHours(1))
                .call();
          });

  private TestCluster cluster = TestCluster.shared(3, type);
  private int nextId;

  private World world() {
    return cluster.world;
  }

  @AfterEach
  void noEffectRanOnTwoNodes() {
    assertThat(world().overlaps()).isEmpty();
  }

  private void startCluster() {
    cluster.elect(1);
    cluster.settle();
    cluster.announceAll();
    cluster.advance(3_000);
    world().block();
  }

  private long owner(String id) {
    var table = cluster.engine(cluster.leader()).ownership().owners();
    return Objects.requireNonNull(table.owner(KeyLayout.slot(id))).node();
  }

  private String startOn(int node) {
    return startOn(node, false);
  }

  private String startOn(int node, boolean limited) {
    String id;
    do {
      id = "run-" + nextId++;
    } while (owner(id) != node);
    execute(node, new Request.Start("call", 0, id, String.valueOf(limited).getBytes(UTF_8)));
    return id;
  }

  private void execute(int node, Request.Command command) {
    var _ = cluster.engine(node).requests().execute(command);
    cluster.settle();
  }

  private List<String> executions(String id) {
    return world().calls().stream()
        .filter(call -> call.context().workflowId().equals(id))
        .map(call -> call.context().node())
        .toList();
  }

  /** Partitions the given nodes, so that they reach only each other and do not receive the log. */
  private void partition(Integer... side) {
    for (int node : side) {
      IntStream.rangeClosed(1, 5)
          .filter(other -> !Set.of(side).contains(other))
          .forEach(other -> cluster.cut.addAll(List.of(10 * node + other, 10 * other + node)));
      cluster.node(node).hangs = true;
      cluster.node(node).group.quorum(false);
    }
  }

  /**
   * Partitions the leader for {@code ms}, and elects node 3 if that exceeds the election timeout.
   */
  private void loseLeaderFor(int ms) {
    partition(1);
    cluster.advance(Math.min(ms, 1_100));
    if (ms > 1_100) {
      cluster.quietNanos = 1_000_000_000;
      cluster.elect(3);
      cluster.advance(ms - 1_100);
    }
    cluster.cut.clear();
    cluster.node(1).hangs = false;
    cluster.node(1).group.quorum(true);
  }

  @ParameterizedTest
  @ValueSource(ints = {900, 1_100, 1_500, 2_000})
  void effectsOfAnyAgeContinueOnTheOtherNodes(int pauseMs) {
    startCluster();
    String older = startOn(2);
    cluster.advance(pauseMs / 7);
    List<String> ids = List.of(older, startOn(2), startOn(3));

    loseLeaderFor(pauseMs);
    cluster.advance(4_000);

    assertThat(world().interruptions()).isZero();
    assertThat(ids).allSatisfy(id -> assertThat(executions(id)).hasSize(1));
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void aFullQueueContinuesWhicheverNodeHoldsItsPermits(int holder) {
    startCluster();
    execute(1, new Request.PutQueue("bank", QueueLimits.atMost(2), false, "put"));
    List<String> ids =
        IntStream.of(holder, holder, 1, 2, 3).mapToObj(node -> startOn(node, true)).toList();
    cluster.advance(10);
    assertThat(world().calls()).hasSize(2);

    loseLeaderFor(2_000);
    world().unblock();
    cluster.advance(1_000);

    assertThat(world().interruptions()).isZero();
    assertThat(ids)
        .extracting(id -> cluster.describe(3, id).summary().status())
        .containsOnly(RunStatus.COMPLETED);
  }

  @Test
  void theSlotsOfTheUnresponsiveLeaderMoveRightAfterTheElection() {
    startCluster();
    world().unblock();
    String id = startOn(1);

    loseLeaderFor(1_300);

    assertThat(owner(id)).isNotEqualTo(1);
  }

  @Test
  void aMinorityCannotExtendALease() {
    cluster = TestCluster.shared(5, type);
    startCluster();
    String id = startOn(2);

    partition(2, 3);
    cluster.advance(1_100);

    assertThat(world().interruptions()).isOne();
    assertThat(executions(id)).hasSize(2);
  }

  @Test
  void anOwnerThatCannotReachTheLeaderKeepsItsSlotsOnlyForAGracePeriod() {
    startCluster();
    String id = startOn(2);

    partition(2);
    cluster.cut.removeAll(List.of(23, 32));
    cluster.advance(2_500);
    assertThat(world().interruptions()).isZero();
    assertThat(owner(id)).isEqualTo(2);

    cluster.advance(1_000);
    assertThat(world().interruptions()).isOne();
    assertThat(executions(id)).hasSize(2);
  }

  @Test
  void aRestartedWitnessDoesNotDenyTheExtensionThatItHasForgotten() {
    startCluster();
    String id = startOn(2);
    partition(2);
    cluster.cut.removeAll(List.of(23, 32));
    cluster.advance(1_200);

    partition(2);
    cluster.crash(3);
    cluster.restart(3);
    cluster.advance(500);
    assertThat(owner(id)).isEqualTo(2);

    cluster.advance(600);
    assertThat(executions(id)).hasSize(2);
  }

  @Test
  void noEffectStartsUnderAnExtension() {
    startCluster();
    cluster.node(1).group.quorum(false);
    cluster.advance(1_000);

    String id = startOn(2);
    cluster.advance(500);

    assertThat(executions(id)).isEmpty();
  }

  @Test
  void aWitnessRejectsAnExtensionRequestWithADifferentVoterSet() {
    startCluster();
    var owner = cluster.engine(2).ownership().self();

    var response = cluster.engine(3).serve(new Request.ExtendLease(owner, List.of(2L, 3L)));
    cluster.settle();

    assertThat(response.resultNow()).isInstanceOf(Answer.Refused.class);
  }
}
