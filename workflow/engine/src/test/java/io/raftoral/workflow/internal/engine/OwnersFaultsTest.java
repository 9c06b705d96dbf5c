package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.internal.wire.Holder;
import io.raftoral.workflow.internal.wire.Request;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Workflow ownership under random crashes, partitions, late leader notifications, slow effects and
 * slot reassignments. A workflow's effects must run on one node at a time, and its journal must
 * stay consistent.
 */
class OwnersFaultsTest {
  /** The number of random seeds to run. A build with {@code -Dall} raises it to 60. */
  private static final int SEEDS = Integer.getInteger("owners.seeds", 10);

  /** At least six seeds, to cover every choice of one or two eligible nodes. */
  private static final int RESTRICTED_TYPE_SEEDS = Math.max(6, SEEDS / 5);

  private static final int FIRST_SEED = Integer.getInteger("owners.first", 1);
  private static final int STEPS = 600;
  private static final String OPERATIONS = "aaclllmmnut";

  /** The workflow type "program", which runs one operation for each letter of its input. */
  private final ProgramWorkflow program = new ProgramWorkflow();

  /** The number of side effects that eligible nodes have executed. */
  private int effectCount;

  @Test
  @Tag("long")
  void effectsRunOnOneNodeAtATimeAndJournalsStayConsistent() {
    for (int seed = FIRST_SEED; seed < FIRST_SEED + SEEDS; seed++) {
      run(seed, program.shared(3));
    }
  }

  @Test
  void invariantsAlsoHoldForTypesRestrictedToSomeNodes() {
    for (int seed = FIRST_SEED; seed < FIRST_SEED + RESTRICTED_TYPE_SEEDS; seed++) {
      TestCluster cluster =
          program.on(TestCluster.unopened(3, config -> config, program.type.withRunsOn("gpu")));
      // A bit mask that selects one or two nodes.
      int eligibleMask = 1 + seed % 6;
      for (int node = 1; node <= 3; node++) {
        cluster.node(node).labels = (eligibleMask >> node - 1 & 1) == 1 ? Set.of("gpu") : Set.of();
      }
      run(seed, cluster.share().open());
      assertThat(cluster.world.calls())
          .as("seed %s", seed)
          .allSatisfy(call ->
              assertThat(
                      eligibleMask >> Integer.parseInt(call.context().node().substring(1)) - 1 & 1)
                  .isOne());
      effectCount += cluster.world.calls().size();
    }
    assertThat(effectCount).isGreaterThan(RESTRICTED_TYPE_SEEDS);
  }

  private void run(int seed, TestCluster cluster) {
    Random random = new Random(seed);
    List<String> startedIds = new ArrayList<>();
    try {
      cluster.elect(1);
      cluster.settle();
      cluster.announceAll();
      cluster.advance(random.nextInt(4_000));
      for (int step = 0; step < STEPS; step++) {
        step(random, cluster, startedIds);
        assertThat(cluster.world.overlaps()).isEmpty();
      }
      heal(cluster);
      assertThat(cluster.world.overlaps()).isEmpty();
      for (String id : startedIds) {
        if (cluster.engine(cluster.leader()).views().describe(id) != null) {
          for (int node = 1; node <= 3; node++) {
            ProgramWorkflow.check(cluster, node, id);
          }
        }
      }
      assertThat(cluster.digests()).hasSize(3).containsOnly(cluster.digests().getFirst());
      for (int node = 1; node <= 3; node++) {
        assertThat(cluster.node(node).blocked)
            .as("blocked runs on node %s", node)
            .allSatisfy(problem -> assertThat(problem).startsWith("no node is up that can run"));
        assertThat(cluster.engine(node).status().blockedRuns()).isZero();
      }
    } catch (AssertionError | RuntimeException failed) {
      throw new AssertionError("seed " + seed + ": " + failed.getMessage(), failed);
    }
  }

  private static void step(Random random, TestCluster cluster, List<String> startedIds) {
    int node = 1 + random.nextInt(3);
    boolean up = cluster.node(node).engine != null;
    switch (random.nextInt(20)) {
      case 0, 1 -> {
        if (up) {
          start(cluster, node, "w" + startedIds.size(), random, startedIds);
        }
      }
      case 2 -> {
        if (up && random.nextInt(4) == 0) {
          cluster.elect(node, random.nextInt(cluster.uncommitted() + 1));
        }
      }
      case 3 -> cluster.tellRoleIfUp(node);
      case 4 -> {
        if (up && cluster.nodesUp() == 3 && random.nextInt(6) == 0) {
          cluster.crash(node, random.nextInt(20));
        }
      }
      case 5 -> {
        if (!up && random.nextBoolean()) {
          cluster.restart(node);
        }
      }
      case 6 -> {
        if (random.nextInt(3) == 0) {
          cluster.cut.add(10 * node + 1 + random.nextInt(3));
        }
      }
      case 7 -> cluster.cut.clear();
      case 8 -> {
        if (random.nextBoolean()) {
          cluster.world.block();
        } else {
          cluster.world.unblock();
        }
      }
      case 9 -> {
        if (up
            && cluster.leader() != 0
            && cluster.leader() != node
            && random.nextInt(4) == 0
            && cluster.engine(cluster.leader()).applied().index() > cluster.node(node).delivered) {
          cluster.tellRole(node);
          cluster.sendSnapshot(cluster.leader(), node);
        }
      }
      case 10, 11, 12, 13 -> {
        long next = cluster.runtime.nextAlarmMs();
        if (next >= 0) {
          cluster.runtime.pass(next);
          cluster.runtime.runUntilIdle();
        }
      }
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

  private static void start(
      TestCluster cluster, int contactNode, String id, Random random, List<String> startedIds) {
    StringBuilder text = new StringBuilder("\"");
    int length = 1 + random.nextInt(12);
    for (int i = 0; i < length; i++) {
      text.append(OPERATIONS.charAt(random.nextInt(OPERATIONS.length())));
    }
    byte[] input = text.append('"').toString().getBytes(StandardCharsets.UTF_8);
    Request.Start start = new Request.Start("program", 0, id, input);
    WorkflowEngine engine = cluster.engine(contactNode);
    Holder owner = engine.ownership().owners().owner(engine.requests().ownerSlot(start));
    int node = owner == null ? cluster.leader() : (int) owner.node();
    if (node == 0 || cluster.node(node).engine == null) {
      return;
    }
    var _ = cluster.engine(node).requests().execute(start);
    startedIds.add(id);
  }

  private static void heal(TestCluster cluster) {
    cluster.cut.clear();
    cluster.world.unblock();
    for (int node = 1; node <= 3; node++) {
      if (cluster.node(node).engine == null) {
        cluster.restart(node);
      }
    }
    cluster.elect(1 + cluster.leader() % 3);
    cluster.advance(60_000);
  }
}
