package io.raftoral.benchmarks.peers.ratis;

import io.raftoral.benchmarks.compare.Trial;
import io.raftoral.benchmarks.compare.TrialPlan;
import io.raftoral.benchmarks.load.Assignments;
import io.raftoral.benchmarks.load.Await;
import io.raftoral.benchmarks.load.ClosedLoop;
import io.raftoral.benchmarks.load.FreePorts;
import io.raftoral.benchmarks.load.Workload;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.apache.ratis.RaftConfigKeys;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.rpc.SupportedRpcType;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;
import org.apache.ratis.util.NetUtils;
import org.apache.ratis.util.TimeDuration;

/**
 * Benchmarks a replicated map on Apache Ratis: three servers with segmented logs, gRPC over
 * loopback; requests are handed to the leader in process.
 */
public final class RatisTrial implements Workload {
  private static final int SERVERS = 3;

  /** Long enough that a saturated machine causes no election. */
  private static final TimeDuration ELECTION_TIMEOUT = TimeDuration.ONE_SECOND.multiply(2);

  private final int valueBytes;
  private final RaftGroup group;
  private final List<RaftServer> servers = new ArrayList<>();
  private final RaftServer leader;
  private final ClientId client = ClientId.randomId();
  private long calls;

  private RatisTrial(TrialPlan plan) throws IOException {
    valueBytes = plan.valueBytes();
    List<RaftPeer> peers = new ArrayList<>();
    for (int i = 1; i <= SERVERS; i++) {
      peers.add(
          RaftPeer.newBuilder().setId("n" + i).setAddress("127.0.0.1:" + FreePorts.next()).build());
    }
    group = RaftGroup.valueOf(RaftGroupId.valueOf(new UUID(1, 2)), peers);
    for (RaftPeer peer : peers) {
      RaftServer server =
          RaftServer.newBuilder()
              .setServerId(peer.getId())
              .setGroup(group)
              .setProperties(properties(peer, plan.directory()))
              .setStateMachine(new MapMachine())
              .build();
      server.start();
      servers.add(server);
    }
    leader = Await.first("a leader", servers, this::leads);
  }

  private static RaftProperties properties(RaftPeer peer, Path directory) {
    RaftProperties properties = new RaftProperties();
    RaftConfigKeys.Rpc.setType(properties, SupportedRpcType.GRPC);
    GrpcConfigKeys.Server.setHost(properties, "127.0.0.1");
    GrpcConfigKeys.Server.setPort(
        properties, NetUtils.createSocketAddr(peer.getAddress()).getPort());
    RaftServerConfigKeys.setStorageDir(
        properties, List.of(directory.resolve(peer.getId().toString()).toFile()));
    RaftServerConfigKeys.Rpc.setTimeoutMin(properties, ELECTION_TIMEOUT);
    RaftServerConfigKeys.Rpc.setTimeoutMax(properties, ELECTION_TIMEOUT.multiply(2));
    return properties;
  }

  private boolean leads(RaftServer server) {
    try {
      return server.getDivision(group.getGroupId()).getInfo().isLeaderReady();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  public static void main(String[] arguments) {
    Trial.main(arguments, RatisTrial::new);
  }

  @Override
  public ClosedLoop.Outcome run(int outstanding, double warmSeconds, double seconds)
      throws InterruptedException {
    return new ClosedLoop(outstanding, this::submit).run(warmSeconds, seconds);
  }

  private void submit(long number, ClosedLoop loop) {
    RaftClientRequest request =
        RaftClientRequest.newBuilder()
            .setClientId(client)
            .setServerId(leader.getId())
            .setGroupId(group.getGroupId())
            .setCallId(++calls)
            .setMessage(
                Message.valueOf(
                    UnsafeByteOperations.unsafeWrap(Assignments.command(number, valueBytes))))
            .setType(RaftClientRequest.writeRequestType())
            .build();
    try {
      loop.endsWith(number, leader.submitClientRequestAsync(request).thenAccept(RatisTrial::check));
    } catch (IOException e) {
      loop.failed(e);
    }
  }

  private static void check(RaftClientReply reply) {
    if (!reply.isSuccess()) {
      throw new IllegalStateException(reply.toString(), reply.getException());
    }
  }

  @Override
  public void close() throws IOException {
    for (RaftServer server : servers) {
      server.close();
    }
  }
}
