package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.raft.ProposalResult;
import io.raftoral.workflow.internal.engine.cluster.EngineConfig;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Random programs under random faults: elections, zombie leaders, crashes, snapshots, and delayed,
 * rejected or lost proposals. All invariants must hold and every run must finish. A failure reports
 * the seed that reproduces it.
 *
 * <p>The simulator checks the same invariants with the real Raft driver, which keeps proposals in
 * order and responds to each. This test shows that the engine does not depend on those guarantees:
 * proposals are reordered or dropped silently, an active leader gets not-leader rejections, and
 * leases are lost at any step.
 */
class RandomFaultsTest {
  private static final int SEEDS = 400;
  private static final int STEPS = 120;
  private static final String OPERATIONS = "aaacclmnut";

  /** The workflow type "program", which runs one operation for each letter of its input. */
  private final ProgramWorkflow program = new ProgramWorkflow();

  @Test
  @Tag("long")
  void theRulesHoldUnderRandomFaults() {
    for (int seed = 1; seed <= SEEDS; seed++) {
      // With even seeds, a run is suspended as soon as it waits for a timer.
      run(seed, seed % 2 == 0 ? new EngineConfig.Sleep(0, 1) : EngineConfig.Sleep.DEFAULT);
    }
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void theSameSeedGivesTheSameState(long seed) {
    EngineConfig.Sleep sleepConfig = new EngineConfig.Sleep(0, 1);
    assertThat(run(seed, sleepConfig)).isEqualTo(run(seed, sleepConfig));
  }

  private String run(long seed, EngineConfig.Sleep sleepConfig) {
    Random random = new Random(seed);
    TestCluster cluster =
        program.on(TestCluster.of(3, config -> config.withSleep(sleepConfig), program.type));
    List<String> startedIds = new ArrayList<>();
    List<TestGroup.Held> heldProposals = new ArrayList<>();
    try {
      cluster.elect(1);
      cluster.settle();
      for (int step = 0; step < STEPS; step++) {
        step(random, cluster, startedIds, heldProposals);
      }
      heal(cluster, heldProposals);
      for (String id : startedIds) {
        if (cluster.engine(cluster.leader()).views().describe(id) != null) {
          for (int node = 1; node <= 3; node++) {
            ProgramWorkflow.check(cluster, node, id);
          }
        }
      }
      assertThat(cluster.digests()).hasSize(3).containsOnly(cluster.digests().getFirst());
      for (int node = 1; node <= 3; node++) {
        assertThat(cluster.node(node).blocked).as("blocked runs on node %s", node).isEmpty();
      }
      return cluster.digests().getFirst();
    } catch (AssertionError | RuntimeException failed) {
      throw new AssertionError("seed " + seed + ": " + failed.getMessage(), failed);
    }
  }

  private static void step(
      Random random,
      TestCluster cluster,
      List<String> startedIds,
      List<TestGroup.Held> heldProposals) {
    int node = 1 + random.nextInt(3);
    boolean up = cluster.node(node).engine != null;
    switch (random.nextInt(16)) {
      case 0 -> {
        if (cluster.leader() != 0
            && cluster.engine(cluster.leader()).status().active()
            && !cluster.engine(cluster.leader()).status().overloaded()) {
          String id = "w" + startedIds.size();
          startedIds.add(id);
          cluster.submit("program", id, "\"" + randomProgram(random) + "\"");
        }
      }
      case 1 -> {
        if (up && random.nextInt(3) == 0) {
          takeHeld(cluster, heldProposals);
          cluster.elect(node, random.nextInt(cluster.uncommitted() + 1));
        }
      }
      case 2 -> cluster.tellRoleIfUp(node);
      case 3 -> {
        if (up && cluster.nodesUp() == 3 && random.nextInt(3) == 0) {
          cluster.crash(node, random.nextInt(20));
        }
      }
      case 4 -> {
        if (!up) {
          cluster.restart(node);
        }
      }
      case 5 -> cluster.node(node).group.mode(TestGroup.Mode.HOLD);
      case 6 -> {
        if (random.nextInt(4) == 0) {
          cluster.node(node).group.mode(TestGroup.Mode.LOSE);
        }
      }
      case 7 ->
          cluster
              .node(node)
              .group
              .refuse(
                  random.nextBoolean()
                      ? ProposalResult.Reason.OVERLOADED
                      : ProposalResult.Reason.NOT_LEADER);
      case 8, 9 -> cluster.node(node).group.mode(TestGroup.Mode.APPEND);
      case 10 -> {
        takeHeld(cluster, heldProposals);
        if (!heldProposals.isEmpty() && cluster.leader() != 0) {
          cluster.release(heldProposals.remove(random.nextInt(heldProposals.size())));
        }
      }
      case 11 -> {
        if (up
            && cluster.leader() != 0
            && cluster.leader() != node
            && random.nextInt(3) == 0
            && cluster.engine(cluster.leader()).applied().index() > cluster.node(node).delivered) {
          cluster.tellRole(node);
          cluster.sendSnapshot(cluster.leader(), node);
        }
      }
      case 12 -> {
        long next = cluster.runtime.nextAlarmMs();
        if (next >= 0) {
          cluster.runtime.pass(Math.min(next, 1_000));
        }
      }
      case 13 -> cluster.node(node).group.lease(random.nextBoolean() ? Long.MIN_VALUE : null);
      default -> {
        if (cluster.leader() != 0) {
          cluster.commit(random.nextInt(cluster.uncommitted() + 1));
        }
        if (up) {
          cluster.deliver(node, 1 + random.nextInt(5));
        }
      }
    }
    if (random.nextBoolean()) {
      cluster.runtime.runUntilIdle();
    }
    if (random.nextBoolean()) {
      cluster.runLater();
    }
  }

  private static void takeHeld(TestCluster cluster, List<TestGroup.Held> heldProposals) {
    for (int node = 1; node <= 3; node++) {
      heldProposals.addAll(cluster.node(node).group.held());
      cluster.node(node).group.held().clear();
    }
  }

  private static String randomProgram(Random random) {
    StringBuilder text = new StringBuilder();
    int length = 1 + random.nextInt(20);
    for (int i = 0; i < length; i++) {
      text.append(OPERATIONS.charAt(random.nextInt(OPERATIONS.length())));
    }
    return text.toString();
  }

  /**
   * Ends all faults, restarts crashed nodes, elects a leader to resolve lost proposals, and
   * advances the clock.
   */
  private static void heal(TestCluster cluster, List<TestGroup.Held> heldProposals) {
    takeHeld(cluster, heldProposals);
    for (int node = 1; node <= 3; node++) {
      cluster.node(node).group.mode(TestGroup.Mode.APPEND);
      cluster.node(node).group.lease(null);
      if (cluster.node(node).engine == null) {
        cluster.restart(node);
      }
    }
    cluster.elect(1 + cluster.leader() % 3);
    heldProposals.forEach(cluster::release);
    cluster.advance(60_000);
  }
}
