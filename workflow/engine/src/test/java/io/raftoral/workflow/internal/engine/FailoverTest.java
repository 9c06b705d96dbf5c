package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.RunStatus;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * After the active node crashes or is deposed at any point, runs continue and effects keep their
 * delivery guarantees.
 */
@Tag("quick")
class FailoverTest {
  private static final String ALL_OPERATIONS = "acalnmauctal";

  /** The workflow type "program", which runs one operation for each letter of its input. */
  private final ProgramWorkflow program = new ProgramWorkflow();

  /** Whether the leader's uncommitted entries survive its crash. */
  private enum Uncommitted {
    LOST,
    KEPT
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theLeaderMayDieAtEveryEntryOfTheLog(boolean leaderHasApplied) {
    int entries = entriesWithoutFailure();
    for (Uncommitted uncommitted : Uncommitted.values()) {
      for (int crashEntry = 1; crashEntry <= entries; crashEntry++) {
        TestCluster cluster = program.on(3);
        cluster.elect(1);
        cluster.settle();
        cluster.submit("program", "w", "\"" + ALL_OPERATIONS + "\"");
        commitOneByOne(cluster, crashEntry, leaderHasApplied);

        cluster.crash(1);
        cluster.elect(2, uncommitted == Uncommitted.KEPT ? cluster.uncommitted() : 0);
        cluster.settle();
        if (cluster.engine(2).views().describe("w") == null) {
          // The start itself was lost: it was not reported, and is safe to repeat.
          cluster.submit("program", "w", "\"" + ALL_OPERATIONS + "\"");
        }
        cluster.advance(5_000);
        cluster.restart(1);
        cluster.settle();

        for (int node = 1; node <= 3; node++) {
          ProgramWorkflow.check(cluster, node, "w");
        }
        assertThat(cluster.digests())
            .as("killed at entry %s", crashEntry)
            .containsOnly(cluster.digests().getFirst());
        assertThat(cluster.describe(3, "w").summary().checkpoints())
            .isEqualTo(ProgramWorkflow.positions(ALL_OPERATIONS));
      }
    }
  }

  private int entriesWithoutFailure() {
    TestCluster cluster = program.on(3);
    cluster.elect(1);
    cluster.settle();
    cluster.submit("program", "w", "\"" + ALL_OPERATIONS + "\"");
    int entries = commitOneByOne(cluster, Integer.MAX_VALUE, true);
    ProgramWorkflow.check(cluster, 1, "w");
    return entries;
  }

  /**
   * Commits one entry at a time, advancing the clock when none is pending. Returns the number of
   * entries.
   */
  private static int commitOneByOne(TestCluster cluster, int limit, boolean applyTheLast) {
    int committed = 0;
    while (committed < limit) {
      cluster.runtime.runUntilIdle();
      cluster.runLater();
      if (cluster.uncommitted() == 0) {
        if (cluster.describe(cluster.leader(), "w").summary().status().ended()) {
          break;
        }
        cluster.runtime.pass(cluster.runtime.nextAlarmMs());
        continue;
      }
      cluster.commit(1);
      committed++;
      if (committed < limit || applyTheLast) {
        cluster.deliver(cluster.leader());
        cluster.runtime.runUntilIdle();
      }
    }
    return committed;
  }

  @Test
  void aPassiveReplicaRunsNothingAndHasTheSameState() {
    TestCluster cluster = program.on(3);
    cluster.elect(1);
    cluster.settle();
    cluster.submit("program", "w", "\"" + ALL_OPERATIONS + "\"");
    cluster.advance(5_000);

    assertThat(cluster.world.calls())
        .isNotEmpty()
        .allMatch(call -> call.context().node().equals("n1"));
    assertThat(cluster.digests()).hasSize(3).containsOnly(cluster.digests().getFirst());
    assertThat(cluster.engine(2).status().active()).isFalse();
  }

  @Test
  void aZombieLeadersUncommittedStateIsDiscardedAndRebuilt() {
    TestCluster cluster = program.on(3);
    cluster.elect(1);
    cluster.settle();
    cluster.submit("program", "w", "\"cacaca\"");
    // Node 1 runs the workflow to its end, but none of its steps is committed.
    cluster.runtime.runUntilIdle();
    cluster.elect(2);
    // Node 2 begins where the journal ends; node 1 still believes that it leads.
    cluster.commit();
    cluster.deliver(2);
    cluster.runtime.runUntilIdle();
    assertThat(cluster.engine(1).status().active()).isTrue();
    cluster.settle();
    assertThat(cluster.engine(2).views().describe("w")).isNull();

    cluster.submit("program", "w", "\"cacaca\"");
    cluster.settle();
    for (int node = 1; node <= 3; node++) {
      ProgramWorkflow.check(cluster, node, "w");
    }
  }

  @Test
  void aDeposedLeaderDiscardsAllUncommittedThreadState() {
    TestCluster cluster = program.on(3);
    cluster.elect(1);
    cluster.settle();
    cluster.submit("program", "w", "\"ccacta\"");
    cluster.runtime.runUntilIdle();
    cluster.commit();
    cluster.deliver(1);
    cluster.deliver(2);
    // Node 1 has computed values, which are lost with its term; then it leads again, in another
    // one.
    cluster.runtime.runUntilIdle();
    assertThat(cluster.uncommitted()).isPositive();
    cluster.elect(2);
    cluster.tellRole(1);
    cluster.elect(1);
    cluster.settle();
    cluster.advance(2_000);

    for (int node = 1; node <= 3; node++) {
      ProgramWorkflow.check(cluster, node, "w");
    }
  }

  @Test
  void fencingRejectsAStaleCommandInANewEntryOfTheSameLeader() {
    TestCluster cluster = program.on(3);
    cluster.elect(1);
    cluster.settle();
    cluster.node(1).group.mode(TestGroup.Mode.APPEND);
    cluster.submit("program", "w", "\"caca\"");
    cluster.node(1).group.mode(TestGroup.Mode.HOLD);
    cluster.settle();
    assertThat(cluster.node(1).group.held()).hasSize(1);
    TestGroup.Held staleProposal = cluster.node(1).group.held().getFirst();

    // The command waits in a queue while node 1 is deposed, elected again, and computes everything
    // once more.
    cluster.elect(2);
    cluster.tellRole(1);
    cluster.elect(1);
    cluster.node(1).group.mode(TestGroup.Mode.HOLD);
    cluster.release(staleProposal);
    cluster.commit();
    cluster.deliver(1);
    assertThat(cluster.describe(1, "w").journal()).isEmpty();

    cluster.node(1).group.mode(TestGroup.Mode.APPEND);
    cluster.node(1).group.held().forEach(cluster::release);
    cluster.settle();
    ProgramWorkflow.check(cluster, 1, "w");
    ProgramWorkflow.check(cluster, 3, "w");
  }

  @Test
  void aLeaderActivatesOnlyAfterApplyingAnEntryOfItsTerm() {
    TestCluster cluster = program.on(3);
    cluster.elect(1);
    cluster.settle();
    cluster.submit("program", "w", "\"lc\"");
    cluster.commit();
    cluster.deliver(1);
    cluster.deliver(2);

    cluster.elect(2);
    cluster.runtime.runUntilIdle();
    assertThat(cluster.world.calls()).isEmpty();
    assertThat(cluster.engine(2).status().active()).isFalse();

    cluster.commit();
    cluster.deliver(2);
    cluster.runtime.runUntilIdle();
    assertThat(cluster.world.calls()).hasSize(1);
    assertThat(cluster.node(2).activations).containsExactly(2L);
  }

  @Test
  void twoRoleChangesInOneBatchCauseOneActivation() {
    TestCluster cluster = program.on(3);
    cluster.elect(1);
    cluster.settle();
    cluster.submit("program", "w", "\"ctctc\"");
    cluster.settle();
    cluster.elect(2);
    cluster.elect(1);
    cluster.elect(3);
    cluster.elect(1);
    cluster.settle();
    cluster.advance(5_000);

    assertThat(cluster.engine(1).status().active()).isTrue();
    assertThat(cluster.engine(2).status().active()).isFalse();
    for (int node = 1; node <= 3; node++) {
      ProgramWorkflow.check(cluster, node, "w");
    }
  }

  @Test
  void anEffectInFlightOnADeposedLeaderIsInterruptedAndItsLateOutcomeIsNotRecorded() {
    TestCluster cluster = program.on(3);
    cluster.elect(1);
    cluster.settle();
    cluster.submit("program", "w", "\"cala\"");
    cluster.world.block();
    cluster.settle();
    assertThat(cluster.world.calls("alo")).hasSize(1);
    assertThat(cluster.engine(1).status().effectsInFlight()).isEqualTo(1);

    cluster.elect(2);
    cluster.settle();
    assertThat(cluster.engine(1).status().effectsInFlight()).isZero();
    assertThat(cluster.world.interruptions()).isEqualTo(1);
    assertThat(cluster.world.calls("alo")).hasSize(2);
    assertThat(cluster.world.calls("alo").get(0).context().idempotencyKey())
        .isEqualTo(cluster.world.calls("alo").get(1).context().idempotencyKey());
    assertThat(cluster.world.calls("alo").get(0).context().fencingToken())
        .isLessThan(cluster.world.calls("alo").get(1).context().fencingToken());

    cluster.world.unblock();
    cluster.settle();
    for (int node = 1; node <= 3; node++) {
      ProgramWorkflow.check(cluster, node, "w");
    }
  }

  @Test
  void aResultIsReturnedOnlyAfterItIsCommitted() {
    TestCluster cluster = program.on(3);
    cluster.elect(1);
    cluster.settle();
    var started = cluster.start("program", "w", "\"c\"");
    var end = cluster.engine(1).waits().awaitEnd("w");
    cluster.runtime.runUntilIdle();
    assertThat(started).isNotDone();

    cluster.commit();
    cluster.deliver(1);
    cluster.runtime.runUntilIdle();
    assertThat(started).isCompleted();
    assertThat(end).isNotDone();
    assertThat(cluster.describe(1, "w").summary().status()).isEqualTo(RunStatus.RUNNING);

    cluster.settle();
    assertThat(end).isCompletedWithValueMatching(ended -> ended.status() == RunStatus.COMPLETED);
  }
}
