package io.raftoral.cli.demo;

import io.raftoral.cli.text.EventLog;
import io.raftoral.cli.text.Screen;
import io.raftoral.cli.text.Tone;
import io.raftoral.console.ConsoleStarter;
import io.raftoral.workflow.ConsoleOptions;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralException;
import io.raftoral.workflow.internal.spi.ConsoleProvider;
import java.io.InputStream;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Scanner;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The interactive part of {@code demo --console}. It serves the console under a {@link
 * LiveWorkload}, and repeats the failover while the user can watch: once automatically, and then on
 * request.
 */
final class LiveDemo {
  private static final Duration FIRST_KILL_DELAY = Duration.ofSeconds(10);
  private static final Duration DOWNTIME = Duration.ofSeconds(45);
  private static final long TICK_MS = 1_000;

  private final DemoCluster cluster;
  private final RaftoralClient client;
  private final LiveWorkload workload;
  private final EventLog timeline;
  private @Nullable String killedNode;
  private boolean refillFailing;

  /** When the next kill or restart is due, by {@link System#nanoTime}; null if none is planned. */
  private @Nullable Long dueNanos;

  LiveDemo(DemoCluster cluster, RaftoralClient client, LiveWorkload workload, EventLog timeline) {
    this.cluster = cluster;
    this.client = client;
    this.workload = workload;
    this.timeline = timeline;
  }

  /**
   * Serves the console until {@code input} has a line other than "k". If the input ends first, as
   * it does without a terminal, this continues until the process is stopped.
   */
  void run(String address, Evidence evidence, Screen screen, InputStream input)
      throws InterruptedException {
    try (ConsoleProvider.Console console =
        new ConsoleStarter()
            .open(
                ConsoleOptions.on(address),
                client,
                new ConsoleProvider.Home(DemoCluster.CLUSTER, null))) {
      refill();
      printInstructions(console.url(), evidence, screen);
      dueNanos = System.nanoTime() + FIRST_KILL_DELAY.toNanos();
      BlockingQueue<String> lines = new SynchronousQueue<>();
      Thread reader =
          Thread.ofPlatform().daemon().name("demo-input").start(() -> read(input, lines));
      try {
        handleInput(lines);
      } finally {
        reader.interrupt();
      }
    }
  }

  private static void printInstructions(String url, Evidence evidence, Screen screen) {
    screen.line("");
    screen.line("The orders are at " + url + " - press Enter to end", Tone.STRONG);
    if (!evidence.takenOver().isEmpty()) {
      String id = URLEncoder.encode(evidence.takenOver().getFirst(), StandardCharsets.UTF_8);
      screen.line("One that survived the failover: " + url + "/#/run/" + id.replace("+", "%20"));
    }
    screen.line(
        "New orders keep arriving. In %d s the leader is killed again, and stays down for %d s."
            .formatted(FIRST_KILL_DELAY.toSeconds(), DOWNTIME.toSeconds()));
    screen.line("Type k and Enter to kill the leader yourself, or to restart the killed node.");
    screen.line("");
  }

  private static void read(InputStream input, BlockingQueue<String> lines) {
    Scanner scanner = new Scanner(input, StandardCharsets.UTF_8);
    try {
      while (scanner.hasNextLine()) {
        lines.put(scanner.nextLine());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void handleInput(BlockingQueue<String> lines) throws InterruptedException {
    while (true) {
      String line = lines.poll(TICK_MS, TimeUnit.MILLISECONDS);
      if (line != null) {
        if (!line.strip().equalsIgnoreCase("k")) {
          return;
        }
        dueNanos = System.nanoTime();
      }
      if (dueNanos != null && System.nanoTime() - dueNanos >= 0) {
        killOrRestart();
      } else {
        refill();
      }
    }
  }

  /**
   * Restarts the killed node if there is one, and otherwise kills the leader. During an election,
   * the kill stays due until there is a leader.
   */
  private void killOrRestart() {
    if (killedNode == null) {
      cluster.leader().ifPresent(this::kill);
    } else {
      cluster.start(killedNode);
      timeline.event(killedNode + " is restarted");
      killedNode = null;
      dueNanos = null;
    }
  }

  private void kill(String leader) {
    cluster.kill(leader, 0, _ -> timeline.event(leader + " is killed", Tone.BAD));
    killedNode = leader;
    dueNanos = System.nanoTime() + DOWNTIME.toNanos();
  }

  /**
   * Submits more orders. A failure is only logged, because the user can delete the queue in the
   * console.
   */
  private void refill() {
    try {
      workload.refill();
      refillFailing = false;
    } catch (RaftoralException e) {
      if (!refillFailing) {
        timeline.event("cannot submit new orders, retrying: " + e.getMessage());
      }
      refillFailing = true;
    }
  }
}
