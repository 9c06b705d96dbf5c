package io.raftoral.benchmarks.peers.microraft;

import io.microraft.RaftEndpoint;
import io.microraft.RaftNode;
import io.microraft.model.message.RaftMessage;
import io.microraft.transport.Transport;
import io.raftoral.benchmarks.compare.Trial;
import io.raftoral.benchmarks.compare.TrialPlan;
import io.raftoral.benchmarks.load.Assignments;
import io.raftoral.benchmarks.load.Await;
import io.raftoral.benchmarks.load.ClosedLoop;
import io.raftoral.benchmarks.load.Workload;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Benchmarks a replicated map on MicroRaft: three nodes with in-memory logs that pass messages by
 * reference. It shows the upper bound for a Raft core on this machine, and is not comparable with
 * the durable systems.
 */
public final class MicroRaftTrial implements Workload {
  private static final List<RaftEndpoint> MEMBERS =
      List.of(new Member("n1"), new Member("n2"), new Member("n3"));

  private final int valueBytes;
  private final Map<RaftEndpoint, RaftNode> nodes = new ConcurrentHashMap<>();
  private final RaftNode leader;

  private record Member(String id) implements RaftEndpoint {
    @Override
    public Object getId() {
      return id;
    }
  }

  private MicroRaftTrial(TrialPlan plan) {
    valueBytes = plan.valueBytes();
    for (RaftEndpoint member : MEMBERS) {
      nodes.put(
          member,
          RaftNode.newBuilder()
              .setGroupId("bench")
              .setLocalEndpoint(member)
              .setInitialGroupMembers(MEMBERS)
              .setTransport(new InMemoryTransport())
              .setStateMachine(new MapMachine())
              .build());
    }
    nodes.values().stream().map(RaftNode::start).forEach(CompletableFuture::join);
    leader =
        Await.first(
            "a leader",
            nodes.values(),
            node -> node.getLocalEndpoint().equals(node.getTerm().getLeaderEndpoint()));
  }

  private final class InMemoryTransport implements Transport {
    @Override
    public void send(RaftEndpoint target, RaftMessage message) {
      RaftNode node = nodes.get(target);
      if (node != null) {
        node.handle(message);
      }
    }

    @Override
    public boolean isReachable(RaftEndpoint endpoint) {
      return nodes.containsKey(endpoint);
    }
  }

  public static void main(String[] arguments) {
    Trial.main(arguments, MicroRaftTrial::new);
  }

  @Override
  public ClosedLoop.Outcome run(int outstanding, double warmSeconds, double seconds)
      throws InterruptedException {
    return new ClosedLoop(
            outstanding,
            (number, loop) ->
                loop.endsWith(number, leader.replicate(Assignments.command(number, valueBytes))))
        .run(warmSeconds, seconds);
  }

  @Override
  public void close() {
    nodes.values().stream().map(RaftNode::terminate).forEach(CompletableFuture::join);
  }
}
