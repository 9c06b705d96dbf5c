package io.raftoral.cli.storm;

import io.raftoral.cli.process.NodeProcesses;
import io.raftoral.cli.text.EventLog;
import io.raftoral.cli.text.Tone;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralException;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/**
 * Replaces members one at a time while nodes are killed, following {@code docs/members.md}. Runs on
 * one thread.
 */
final class Operator {
  /** How long a step is retried. Every step is idempotent and resumable. */
  private static final Duration PATIENCE = Duration.ofMinutes(3);

  private final NodeProcesses nodes;
  private final RaftoralClient client;
  private final Killer killer;
  private final int strikes;
  private final EventLog timeline;

  /**
   * Creates the task.
   *
   * @param strikes the number of planned strikes, over which the replacements are spread
   */
  Operator(
      NodeProcesses nodes, RaftoralClient client, Killer killer, int strikes, EventLog timeline) {
    this.nodes = nodes;
    this.client = client;
    this.killer = killer;
    this.strikes = strikes;
    this.timeline = timeline;
  }

  /** Replaces one member with each spare node. */
  void run() throws IOException, InterruptedException {
    for (int i = 0; i < NodeProcesses.SPARES.size(); i++) {
      killer.awaitStrikes(1 + strikes * i / NodeProcesses.SPARES.size());
      replace(NodeProcesses.NAMES.get(i), NodeProcesses.SPARES.get(i));
    }
  }

  private void replace(String old, String fresh) throws IOException, InterruptedException {
    insist("add " + fresh, () -> client.addNode(fresh, nodes.reachedAt(fresh)));
    synchronized (nodes) {
      nodes.start(List.of(fresh));
    }
    timeline.event(fresh + " joins", Tone.STRONG);
    insist("let " + fresh + " vote", () -> client.promoteNode(fresh));
    insist("remove " + old, () -> client.removeNode(old));
    synchronized (nodes) {
      nodes.retire(old);
    }
    timeline.event(fresh + " has replaced " + old, Tone.STRONG);
  }

  private void insist(String what, Runnable step) throws InterruptedException {
    long endNanos = System.nanoTime() + PATIENCE.toNanos();
    while (true) {
      try {
        step.run();
        return;
      } catch (RaftoralException e) {
        if (System.nanoTime() > endNanos) {
          throw new IllegalStateException(
              "could not " + what + " within " + PATIENCE + ": " + e.getMessage(), e);
        }
        timeline.progress(() -> "cannot " + what + " yet: " + e.getMessage());
      }
      Thread.sleep(200);
    }
  }
}
