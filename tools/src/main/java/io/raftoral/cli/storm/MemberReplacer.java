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
 * Replaces members one at a time while nodes are killed, following {@code docs/failover.md}. Runs
 * on one thread.
 */
final class MemberReplacer {
  /** How long a step is retried. Every step is idempotent and resumable. */
  private static final Duration STEP_TIMEOUT = Duration.ofMinutes(3);

  private final NodeProcesses nodes;
  private final RaftoralClient client;
  private final NodeKiller killer;
  private final int strikes;
  private final EventLog events;

  /**
   * Creates the task.
   *
   * @param strikes the number of faults that {@link NodeKiller} will inject, over which the
   *     replacements are spread
   */
  MemberReplacer(
      NodeProcesses nodes, RaftoralClient client, NodeKiller killer, int strikes, EventLog events) {
    this.nodes = nodes;
    this.client = client;
    this.killer = killer;
    this.strikes = strikes;
    this.events = events;
  }

  /** Replaces one member with each spare node. */
  void run() throws IOException, InterruptedException {
    for (int i = 0; i < NodeProcesses.SPARES.size(); i++) {
      killer.awaitStrikes(1 + strikes * i / NodeProcesses.SPARES.size());
      replace(NodeProcesses.NAMES.get(i), NodeProcesses.SPARES.get(i));
    }
  }

  private void replace(String old, String replacement) throws IOException, InterruptedException {
    retry("add " + replacement, () -> client.addNode(replacement, nodes.reachedAt(replacement)));
    synchronized (nodes) {
      nodes.start(List.of(replacement));
    }
    events.event(replacement + " joins", Tone.STRONG);
    retry("let " + replacement + " vote", () -> client.promoteNode(replacement));
    retry("remove " + old, () -> client.removeNode(old));
    synchronized (nodes) {
      nodes.retire(old);
    }
    events.event(replacement + " has replaced " + old, Tone.STRONG);
  }

  private void retry(String action, Runnable step) throws InterruptedException {
    long endNanos = System.nanoTime() + STEP_TIMEOUT.toNanos();
    while (true) {
      try {
        step.run();
        return;
      } catch (RaftoralException e) {
        if (System.nanoTime() > endNanos) {
          throw new IllegalStateException(
              "could not " + action + " within " + STEP_TIMEOUT + ": " + e.getMessage(), e);
        }
        events.progress(() -> "cannot " + action + " yet: " + e.getMessage());
      }
      Thread.sleep(200);
    }
  }
}
