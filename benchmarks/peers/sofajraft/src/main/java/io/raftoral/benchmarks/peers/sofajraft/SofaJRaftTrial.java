package io.raftoral.benchmarks.peers.sofajraft;

import com.alipay.remoting.rpc.RpcServer;
import com.alipay.sofa.jraft.Node;
import com.alipay.sofa.jraft.RaftGroupService;
import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.conf.Configuration;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.entity.Task;
import com.alipay.sofa.jraft.error.RaftError;
import com.alipay.sofa.jraft.option.NodeOptions;
import com.alipay.sofa.jraft.option.RaftOptions;
import com.alipay.sofa.jraft.rpc.RaftRpcServerFactory;
import com.alipay.sofa.jraft.rpc.impl.BoltRpcServer;
import io.raftoral.benchmarks.compare.Trial;
import io.raftoral.benchmarks.compare.TrialPlan;
import io.raftoral.benchmarks.load.Assignments;
import io.raftoral.benchmarks.load.Await;
import io.raftoral.benchmarks.load.ClosedLoop;
import io.raftoral.benchmarks.load.FreePorts;
import io.raftoral.benchmarks.load.Workload;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.LinkedBlockingQueue;

/**
 * Benchmarks a replicated map on SOFAJRaft: three nodes with their logs in RocksDB, Bolt over
 * loopback; commands are applied at the leader.
 */
public final class SofaJRaftTrial implements Workload {
  private static final int NODES = 3;

  /** Long enough that a saturated machine causes no election. */
  private static final int ELECTION_TIMEOUT_MS = 2_000;

  /** The default of SOFAJRaft's own key-value store, RheaKV. */
  private static final int MAX_BATCH = 100;

  private record Command(long number, ByteBuffer bytes, ClosedLoop loop) {}

  private final int valueBytes;
  private final boolean batched;
  private final BlockingQueue<Command> pending = new LinkedBlockingQueue<>();
  private final List<RaftGroupService> services = new ArrayList<>();
  private final Queue<Status> snapshots = new ConcurrentLinkedQueue<>();
  private final Node leader;

  private SofaJRaftTrial(TrialPlan plan) throws IOException {
    valueBytes = plan.valueBytes();
    batched = plan.variant().equals("batched");
    Configuration members = new Configuration();
    for (int i = 0; i < NODES; i++) {
      members.addPeer(new PeerId("127.0.0.1", FreePorts.next()));
    }
    List<Node> nodes = new ArrayList<>();
    for (PeerId member : members.getPeers()) {
      Path directory =
          Files.createDirectories(plan.directory().resolve("node-" + member.getPort()));
      // Snapshots are staggered, as those of RaftServer and of SOFAJRaft's own timer are.
      long headStartBytes = nodes.size() * Trial.SNAPSHOT_BYTES / NODES;
      MapMachine machine =
          new MapMachine(Assignments.command(0, valueBytes).length, headStartBytes);
      RaftGroupService service =
          new RaftGroupService(
              "bench", member, options(machine, members, directory), rpcServer(member));
      services.add(service);
      nodes.add(service.start());
      machine.takeSnapshotsOn(nodes.getLast(), snapshots::add);
    }
    leader = Await.first("a leader", nodes, Node::isLeader);
    Thread.ofPlatform().daemon().name("batcher").start(this::applyBatches);
  }

  /** SOFAJRaft's factory ignores the member's address, and listens on every interface. */
  private static BoltRpcServer rpcServer(PeerId member) {
    BoltRpcServer server = new BoltRpcServer(new RpcServer(member.getIp(), member.getPort(), true));
    RaftRpcServerFactory.addRaftRequestProcessors(server);
    return server;
  }

  private static NodeOptions options(MapMachine machine, Configuration members, Path directory) {
    RaftOptions raft = new RaftOptions();
    raft.setSync(true);
    NodeOptions options = new NodeOptions();
    options.setRaftOptions(raft);
    options.setElectionTimeoutMs(ELECTION_TIMEOUT_MS);
    options.setInitialConf(members);
    options.setFsm(machine);
    options.setSnapshotIntervalSecs(0);
    options.setLogUri(directory.resolve("log").toString());
    options.setRaftMetaUri(directory.resolve("meta").toString());
    options.setSnapshotUri(directory.resolve("snapshot").toString());
    return options;
  }

  public static void main(String[] arguments) {
    Trial.main(arguments, SofaJRaftTrial::new);
  }

  @Override
  public ClosedLoop.Outcome run(int outstanding, double warmSeconds, double seconds)
      throws InterruptedException {
    ClosedLoop.Outcome outcome =
        new ClosedLoop(outstanding, this::submit).run(warmSeconds, seconds);
    if (snapshots.stream()
        .anyMatch(status -> !status.isOk() && status.getRaftError() != RaftError.EBUSY)) {
      throw new IllegalStateException("a snapshot failed: " + snapshots);
    }
    return outcome;
  }

  private void submit(long number, ClosedLoop loop) {
    ByteBuffer command = ByteBuffer.wrap(Assignments.command(number, valueBytes));
    if (batched) {
      pending.add(new Command(number, command, loop));
    } else {
      apply(command, loop, number);
    }
  }

  /** Like RheaKV, batches the commands that are pending, and never waits for more. */
  private void applyBatches() {
    try {
      while (true) {
        Command first = pending.take();
        List<Command> batch = new ArrayList<>(List.of(first));
        pending.drainTo(batch, MAX_BATCH - 1);
        ByteBuffer entry = ByteBuffer.allocate(batch.size() * first.bytes().remaining());
        batch.forEach(command -> entry.put(command.bytes()));
        apply(entry.flip(), first.loop(), batch.stream().mapToLong(Command::number).toArray());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void apply(ByteBuffer entry, ClosedLoop loop, long... numbers) {
    Task task = new Task();
    task.setData(entry);
    task.setDone(status -> {
      if (status.isOk()) {
        loop.completed(numbers);
      } else {
        loop.failed(new IllegalStateException(status.toString()));
      }
    });
    leader.apply(task);
  }

  @Override
  public void close() {
    services.forEach(RaftGroupService::shutdown);
  }
}
