package io.raftoral.examples.rawnode;

import io.raftoral.raft.RoleName;
import io.raftoral.raft.message.Message;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * Runs three {@link MemoryNode}s on one thread, with a queue as the network and manual clock ticks.
 */
public final class ThreeNodes {
  final List<MemoryNode> nodes;
  private final Queue<Message> network = new ArrayDeque<>();

  ThreeNodes(Consumer<String> out) {
    List<Long> ids = List.of(1L, 2L, 3L);
    nodes = ids.stream().map(id -> new MemoryNode(id, ids, network::add, out)).toList();
  }

  /** Elects a leader, and commits a command through it. */
  public static void run(Consumer<String> out) {
    ThreeNodes cluster = new ThreeNodes(out);
    out.accept("tick() on each node until one is leader");
    MemoryNode leader = cluster.elect();
    out.accept("propose(\"x=1\") on n" + leader.id);
    CompletableFuture<Long> answer = leader.propose("x=1");
    cluster.deliver();
    out.accept("the client receives: applied at index " + answer.resultNow());
  }

  /** Ticks the nodes until there is a leader. */
  MemoryNode elect() {
    Optional<MemoryNode> leader;
    do {
      nodes.forEach(node -> node.raft.tick()); // in a service: every 100 ms, say
      deliver();
      leader =
          nodes.stream().filter(node -> node.raft.status().role() == RoleName.LEADER).findFirst();
    } while (leader.isEmpty());
    return leader.get();
  }

  /** Runs the nodes and delivers their messages until none are left. */
  void deliver() {
    nodes.forEach(MemoryNode::work);
    while (!network.isEmpty()) {
      Message message = network.remove();
      MemoryNode receiver = nodes.get((int) message.to() - 1);
      receiver.raft.step(message);
      receiver.work();
    }
  }
}
