package io.raftoral.raft.driver;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.raft.driver.TestCluster.Node;
import io.raftoral.raft.message.HardState;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Wipes random disks while nodes crash, restart and are partitioned. Running nodes must never mix
 * data from different bootstraps, and no node may stop unnecessarily.
 */
@Timeout(300)
class LostDisksTest {
  private static final int SEEDS = Integer.getInteger("raftoral.lostdisks.seeds", 400);
  private static final int STEPS = 60;

  @Test
  @Tag("long")
  void dataFromDifferentBootstrapsIsNeverMixed() {
    int stopped = 0;
    for (int seed = 0; seed < SEEDS; seed++) {
      stopped += new Trial(seed).run();
    }
    assertThat(stopped).as("nodes that stopped on contact with another bootstrap").isPositive();
  }

  private static final class Trial {
    private final TestCluster cluster;
    private final Random random;
    private final StringBuilder history;
    private int commands;

    /** Whether a majority has ever had a log. */
    private boolean majorityHadLog;

    /** Whether a majority later had no log, so that the group may have been bootstrapped again. */
    private boolean majorityLostLog;

    Trial(int seed) {
      this.random = new Random(seed);
      this.cluster = new TestCluster(2 + random.nextInt(4));
      this.history = new StringBuilder("seed " + seed + ", " + cluster.nodes.size() + " nodes:");
    }

    /** Returns how many nodes have stopped. */
    private int run() {
      if (random.nextBoolean()) {
        int keepEntries = random.nextInt(4);
        cluster.groups = config -> config.withCompaction(8, 1 << 20, keepEntries);
      }
      cluster.statesWriteThrough = random.nextBoolean();
      cluster.start();
      for (int i = 0; i < STEPS; i++) {
        step(cluster.node(1 + random.nextInt(cluster.nodes.size())));
        check(false);
      }
      for (Node node : cluster.all()) {
        node.isolated = false;
        if (!node.running) {
          node.start();
        }
      }
      boolean quorumExists = hasQuorum();
      for (int i = 0; i < 10; i++) {
        cluster.ticks(TestCluster.ELECTION / 2);
        propose();
        check(i > 5);
      }
      if (quorumExists) {
        assertThat(cluster.leader()).as("%s: a leader", history).isNotNull();
      }
      List<Node> stopped = cluster.all().stream().filter(node -> node.failure != null).toList();
      for (Node node : stopped) {
        assertThat(node.failure).as("%s", history).hasMessageContaining("founded anew");
        assertThat(node.failure).as("%s", history).hasMessageNotContaining("lacks committed");
        assertThat(majorityLostLog)
            .as("%s: node %s had a reason to stop: %s", history, node.id, node.failure)
            .isTrue();
      }
      return stopped.size();
    }

    private void step(Node node) {
      switch (random.nextInt(10)) {
        case 0 -> {
          if (node.running) {
            note("lost", node);
            node.loseData();
          }
        }
        case 1 -> {
          if (node.running && random.nextBoolean()) {
            note("crash", node);
            node.crash();
          }
        }
        case 2, 3 -> {
          if (!node.running) {
            note("start", node);
            node.start();
          }
        }
        case 4 -> {
          note(node.isolated ? "back" : "cut", node);
          node.isolated = !node.isolated;
        }
        case 5, 6, 7 -> propose();
        default -> {
          int ticks = 1 + random.nextInt(TestCluster.ELECTION * 2 / 3);
          history.append(" +").append(ticks);
          cluster.ticks(ticks);
        }
      }
    }

    private void note(String what, Node node) {
      history.append(' ').append(what).append(' ').append(node.id);
    }

    /** Submits a command to every node that considers itself the leader. */
    private void propose() {
      for (Node node : cluster.all()) {
        if (isUp(node) && node.leads()) {
          note("to", node);
          node.submit("command " + commands++);
        }
      }
      cluster.settle();
    }

    private static boolean isUp(Node node) {
      return node.running && node.failure == null;
    }

    /**
     * Checks that, of any two nodes, one has applied a prefix of the other's commands. Before they
     * have reconnected, or without a leader, their commands may instead be disjoint.
     */
    private void check(boolean reconnected) {
      long emptyNodes =
          cluster.all().stream()
              .filter(node -> node.disk.image(TestCluster.GROUP).lastIndex() == 0)
              .count();
      boolean majorityIsEmpty = emptyNodes > cluster.nodes.size() / 2;
      majorityLostLog |= majorityHadLog && majorityIsEmpty;
      majorityHadLog |= !majorityIsEmpty;
      boolean mustAgree = reconnected && cluster.leader() != null;
      for (Node one : cluster.all()) {
        for (Node other : cluster.all()) {
          if (isUp(one) && isUp(other)) {
            List<String> shorter = one.machine().commands();
            List<String> longer = other.machine().commands();
            if (shorter.size() <= longer.size()
                && (mustAgree || !Collections.disjoint(shorter, longer))) {
              assertThat(shorter)
                  .as("%s: node %s compared with node %s", history, one.id, other.id)
                  .isEqualTo(longer.subList(0, shorter.size()));
            }
          }
        }
      }
    }

    /**
     * Returns whether a majority has data from one bootstrap and is not recovering from data loss.
     */
    private boolean hasQuorum() {
      Map<Long, Integer> nodes = new HashMap<>();
      for (Node node : cluster.all()) {
        HardState state = node.disk.image(TestCluster.GROUP).hardState();
        if (!state.amnesic() && !state.equals(HardState.EMPTY)) {
          nodes.merge(state.founding(), 1, Integer::sum);
        }
      }
      return nodes.values().stream().anyMatch(count -> count > cluster.nodes.size() / 2);
    }
  }
}
