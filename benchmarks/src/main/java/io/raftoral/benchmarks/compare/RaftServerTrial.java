package io.raftoral.benchmarks.compare;

import io.raftoral.benchmarks.load.AssignmentMap;
import io.raftoral.benchmarks.load.Assignments;
import io.raftoral.benchmarks.load.Await;
import io.raftoral.benchmarks.load.ClosedLoop;
import io.raftoral.benchmarks.load.FreePorts;
import io.raftoral.benchmarks.load.Workload;
import io.raftoral.server.RaftClient;
import io.raftoral.server.RaftServer;
import io.raftoral.server.RaftServerBuilder.LogStorageType;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Measures the public {@link RaftServer} API: three servers that take snapshots, with commands
 * submitted to the leader. Every command returns a result, which is checked. The plan's variant is
 * the name of the log store, or {@link #REMOTE}.
 */
final class RaftServerTrial implements Workload {
  /**
   * The variant that submits through a {@link RaftClient} over loopback, with the default log
   * store.
   */
  static final String REMOTE = "remote";

  private static final List<String> NAMES = List.of("n1", "n2", "n3");

  /** As for the other systems: long enough that a busy machine causes no election. */
  private static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(2);

  /**
   * Above the highest {@code --outstanding} and its bytes, so that backpressure rejects nothing.
   */
  private static final int MAX_PENDING = 65_536;

  private static final long MAX_PENDING_BYTES = 4L << 30;

  private final int valueBytes;
  private final List<RaftServer> servers = new ArrayList<>();
  private final RaftServer leader;
  private final @Nullable RaftClient client;

  private RaftServerTrial(TrialPlan plan) {
    valueBytes = plan.valueBytes();
    boolean remote = plan.variant().equals(REMOTE);
    String peers =
        NAMES.stream()
            .map(name -> name + "=127.0.0.1:" + FreePorts.next())
            .collect(Collectors.joining(","));
    for (String name : NAMES) {
      servers.add(
          RaftServer.builder(name)
              .peers(peers)
              .dataDir(plan.directory().resolve(name))
              .logStore(remote ? LogStorageType.ROCKSDB : LogStorageType.valueOf(plan.variant()))
              .acceptClients()
              .snapshotThresholdBytes(Trial.SNAPSHOT_BYTES)
              .electionTimeout(ELECTION_TIMEOUT)
              .maxPending(MAX_PENDING, MAX_PENDING_BYTES)
              .stateMachine(new AssignmentMap())
              .start());
    }
    leader = Await.first("a leader", servers, server -> server.status().isLeader());
    client =
        remote
            ? RaftClient.builder(peers.substring(peers.lastIndexOf('=') + 1))
                .maxPending(MAX_PENDING, MAX_PENDING_BYTES)
                .build()
            : null;
  }

  public static void main(String[] arguments) {
    Trial.main(arguments, RaftServerTrial::new);
  }

  @Override
  public ClosedLoop.Outcome run(int outstanding, double warmSeconds, double seconds)
      throws InterruptedException {
    return new ClosedLoop(outstanding, this::submit).run(warmSeconds, seconds);
  }

  private void submit(long number, ClosedLoop loop) {
    byte[] command = Assignments.command(number, valueBytes);
    var _ =
        (client == null ? leader.submit(command) : client.submit(command))
            .whenComplete((result, failure) -> finish(number, result, failure, loop));
  }

  private static void finish(
      long number, byte[] result, @Nullable Throwable failure, ClosedLoop loop) {
    if (failure != null) {
      loop.failed(failure);
    } else if (ByteBuffer.wrap(result).getLong() != number) {
      loop.failed(
          new IllegalStateException(
              "command " + number + " received the result of another command"));
    } else {
      loop.completed(number);
    }
  }

  @Override
  public void close() {
    if (client != null) {
      client.close();
    }
    servers.forEach(RaftServer::close);
  }
}
