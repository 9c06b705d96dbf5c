package io.raftoral.cli.storm;

import io.raftoral.cli.process.NodeProcesses;
import io.raftoral.cli.text.EventLog;
import io.raftoral.cli.text.Tone;
import io.raftoral.workflow.NodeStatus;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralException;
import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.random.RandomGenerator;

/**
 * Kills nodes with {@code kill -9} and restarts them: mostly leaders, and sometimes all at once.
 * Each such fault is a <em>strike</em>, during which the killer holds the monitor of {@code nodes}.
 * Runs on one thread.
 */
final class NodeKiller {
  /** The maximum downtime of a killed node. */
  private static final int MAX_DOWN_MS = 2_000;

  /** How long a node is paused, which is enough for others to take over its workflows. */
  private static final Duration FREEZE_DURATION = Duration.ofSeconds(4);

  private final NodeProcesses nodes;
  private final RaftoralClient client;
  private final EventLog events;
  private final RandomGenerator random;
  private final int plannedStrikes;
  private final Duration pause;
  private final List<Target> targets;
  private int strikes;
  private boolean finished;

  /** The target of a strike. */
  private enum Target {
    LEADER,
    FOLLOWER,
    ALL,
    /** Any node, whose data is deleted before it restarts. */
    DISK,
    /**
     * Any node, which is paused until others have taken over its workflows, and is then resumed.
     */
    FROZEN
  }

  /** The targets rotate, so that even a short test covers all of them. */
  private static final List<Target> TARGETS =
      List.of(Target.LEADER, Target.ALL, Target.FOLLOWER, Target.LEADER);

  private static final List<Target> ROUGH_TARGETS =
      List.of(
          Target.LEADER,
          Target.FROZEN,
          Target.DISK,
          Target.ALL,
          Target.FOLLOWER,
          Target.FROZEN,
          Target.DISK,
          Target.LEADER);

  /**
   * Creates a killer.
   *
   * @param plannedStrikes the number of strikes
   * @param pause the delay before each strike, once all nodes are running
   * @param rough whether nodes are also paused and lose their data
   */
  NodeKiller(
      NodeProcesses nodes,
      RaftoralClient client,
      EventLog events,
      RandomGenerator random,
      int plannedStrikes,
      Duration pause,
      boolean rough) {
    this.nodes = nodes;
    this.client = client;
    this.events = events;
    this.random = random;
    this.plannedStrikes = plannedStrikes;
    this.pause = pause;
    targets = rough ? ROUGH_TARGETS : TARGETS;
  }

  /** Executes all planned strikes. Every node is running when this returns. */
  void run() throws IOException, InterruptedException {
    try {
      for (int i = 0; i < plannedStrikes; i++) {
        Thread.sleep(pause);
        strike(targets.get(i % targets.size()));
      }
    } finally {
      markFinished();
    }
  }

  private void strike(Target target) throws IOException, InterruptedException {
    if (target == Target.DISK) {
      awaitVoters();
    }
    String leader = target == Target.ALL ? "" : awaitLeader();
    synchronized (nodes) {
      List<String> victims = victims(target, leader);
      if (target == Target.FROZEN) {
        events.event(
            victims.getFirst() + " is frozen for " + FREEZE_DURATION.toSeconds() + " s",
            Tone.STRONG);
        recordStrike();
        nodes.process(victims.getFirst()).freeze(true);
        Thread.sleep(FREEZE_DURATION);
        nodes.process(victims.getFirst()).freeze(false);
        return;
      }
      nodes.kill(victims);
      recordStrike();
      String description =
          target == Target.ALL
              ? "all nodes"
              : victims.getFirst() + (victims.contains(leader) ? " (leader)" : " (follower)");
      events.event(
          "kill -9 " + description + (target == Target.DISK ? ", and its data is deleted" : ""),
          Tone.STRONG);
      if (target == Target.DISK) {
        nodes.wipe(victims.getFirst());
      }
      Thread.sleep(random.nextInt(MAX_DOWN_MS));
      nodes.start(victims);
    }
  }

  private List<String> victims(Target target, String leader) {
    List<String> followers = nodes.names().stream().filter(name -> !name.equals(leader)).toList();
    return switch (target) {
      case ALL -> nodes.names();
      case LEADER -> nodes.names().contains(leader) ? List.of(leader) : followers.subList(0, 1);
      case FOLLOWER -> followers.subList(0, 1);
      case DISK, FROZEN -> List.of(nodes.names().get(random.nextInt(nodes.names().size())));
    };
  }

  /**
   * Waits until all voters are healthy, which a node needs in order to rejoin after losing its
   * data.
   */
  private void awaitVoters() throws InterruptedException {
    while (true) {
      try {
        if (client.clusterStatus().nodes().stream()
            .allMatch(node -> node.reachable() && !node.role().equals("learner"))) {
          return;
        }
      } catch (RaftoralException e) {
        events.progress(() -> "cannot determine the voters: " + e.getMessage());
      }
      Thread.sleep(100);
    }
  }

  /** Waits for an active node, and returns the one with the highest term. */
  private String awaitLeader() throws InterruptedException {
    while (true) {
      try {
        NodeStatus active =
            client.clusterStatus().nodes().stream()
                .filter(NodeStatus::active)
                .max(Comparator.comparingLong(NodeStatus::term))
                .orElse(null);
        if (active != null) {
          return active.node();
        }
      } catch (RaftoralException e) {
        events.progress(() -> "cannot determine the leader: " + e.getMessage());
      }
      Thread.sleep(100);
    }
  }

  private synchronized void recordStrike() {
    strikes++;
    notifyAll();
  }

  private synchronized void markFinished() {
    finished = true;
    notifyAll();
  }

  /** Whether there will be no more strikes. */
  synchronized boolean isFinished() {
    return finished;
  }

  /** Waits for {@code count} strikes, or for the last one. */
  synchronized void awaitStrikes(int count) throws InterruptedException {
    while (strikes < count && !finished) {
      wait();
    }
  }
}
