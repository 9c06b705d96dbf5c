package io.raftoral.cli.storm;

import io.raftoral.cli.process.LinkCut;
import io.raftoral.cli.process.NodeProcesses;
import io.raftoral.cli.text.EventLog;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.random.RandomGenerator;

/**
 * Alternates between partitioning a node and saturating the disk, while nodes are being killed.
 * Runs on one thread.
 */
final class NetworkAndDiskFaults {
  private static final int MAX_DURATION_MS = 3_000;
  private static final int MAX_PAUSE_MS = 1_000;
  private static final List<LinkCut> CUTS = List.of(LinkCut.values());

  /** The bytes written per sync, which are enough to delay the nodes' syncs. */
  private static final int BURST_BYTES = 32 * 1024 * 1024;

  private final NodeProcesses nodes;
  private final NodeKiller killer;
  private final Path directory;
  private final EventLog events;
  private final RandomGenerator random;

  /**
   * Creates the fault injector.
   *
   * @param directory a directory on the same disk as the nodes' data
   */
  NetworkAndDiskFaults(
      NodeProcesses nodes,
      NodeKiller killer,
      Path directory,
      EventLog events,
      RandomGenerator random) {
    this.nodes = nodes;
    this.killer = killer;
    this.directory = directory;
    this.events = events;
    this.random = random;
  }

  /** Injects faults until the last kill. */
  void run() throws IOException, InterruptedException {
    while (!killer.isFinished()) {
      Thread.sleep(random.nextInt(MAX_PAUSE_MS));
      long durationMs = random.nextInt(MAX_DURATION_MS);
      if (random.nextBoolean()) {
        cut(durationMs);
      } else {
        keepDiskBusy(durationMs);
      }
    }
  }

  private void cut(long durationMs) throws InterruptedException {
    List<String> names = nodes.names();
    String victim = names.get(random.nextInt(names.size()));
    LinkCut cut = CUTS.get(random.nextInt(CUTS.size()));
    String what =
        switch (cut) {
          case CANNOT_RECEIVE -> victim + " cannot receive";
          case CANNOT_SEND -> victim + " cannot send";
          case UNREACHABLE -> "the links to " + victim + " are cut";
        };
    events.event(what + " for " + durationMs + " ms");
    nodes.cut(victim, cut);
    try {
      Thread.sleep(durationMs);
    } finally {
      nodes.heal(victim);
    }
  }

  private void keepDiskBusy(long durationMs) throws IOException {
    events.event("the disk is slow for " + durationMs + " ms");
    long endNanos = System.nanoTime() + durationMs * 1_000_000;
    ByteBuffer burst = ByteBuffer.allocateDirect(BURST_BYTES);
    try (FileChannel file =
        FileChannel.open(
            directory.resolve("burden"),
            StandardOpenOption.CREATE,
            StandardOpenOption.WRITE,
            StandardOpenOption.DELETE_ON_CLOSE)) {
      while (System.nanoTime() < endNanos) {
        burst.clear();
        for (long at = 0; burst.hasRemaining(); at = burst.position()) {
          file.write(burst, at);
        }
        file.force(true);
      }
    }
  }
}
