package io.raftoral.examples.rawnode;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.raft.message.Message;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class RawNodeExampleTest {
  private static final Path ROOT = Path.of(System.getProperty("raftoral.root"));

  @Test
  void theDocsMatchTheReadyLoopAndTheSingleNodeOutput() throws IOException {
    String docs = Files.readString(ROOT.resolve("docs/raft-core.md"));
    String source =
        Files.readString(
            ROOT.resolve("examples/src/main/java/io/raftoral/examples/rawnode/MemoryNode.java"));
    int loop = source.indexOf("    while (raft.hasReady())");
    List<String> out = new ArrayList<>();
    MemoryNode.alone(out::add);

    assertThat(docs)
        .contains(source.substring(loop, source.indexOf("\n  }\n", loop)).stripIndent());
    assertThat(docs).contains(String.join("\n", out));
  }

  @Test
  void threeNodesApplyTheCommandsProposedToTheLeader() {
    ThreeNodes cluster = new ThreeNodes(line -> {});
    MemoryNode leader = cluster.elect();
    CompletableFuture<Long> first = leader.propose("x=1");
    CompletableFuture<Long> second = leader.propose("y=2");
    assertThat(first).isNotDone();
    cluster.deliver();

    assertThat(first).isCompletedWithValue(2L);
    assertThat(second).isCompletedWithValue(3L);
    assertThat(cluster.nodes)
        .allSatisfy(node -> assertThat(node.state).containsExactly("x=1", "y=2"));
  }

  @Test
  void aFollowerRefusesACommand() {
    ThreeNodes cluster = new ThreeNodes(line -> {});
    MemoryNode leader = cluster.elect();
    MemoryNode follower = cluster.nodes.get(leader.id == 1 ? 1 : 0);

    assertThat(follower.propose("x=1")).isCompletedExceptionally();
  }

  @Test
  void aClientIsNotifiedWhenANewLeaderOverwritesItsCommand() {
    List<Message> network = new ArrayList<>();
    List<MemoryNode> nodes =
        Stream.of(1L, 2L, 3L)
            .map(id -> new MemoryNode(id, List.of(1L, 2L, 3L), network::add, line -> {}))
            .toList();
    MemoryNode oldLeader = nodes.get(0);
    MemoryNode successor = nodes.get(1);
    oldLeader.raft.campaign();
    exchange(network, nodes);

    CompletableFuture<Long> lost = oldLeader.propose("lost");
    exchange(network, List.of(oldLeader));
    nodes.get(2).raft.forgetLeader(); // or it would refuse its vote for an election timeout
    successor.raft.campaign();
    exchange(network, nodes.subList(1, 3));
    CompletableFuture<Long> kept = successor.propose("kept");
    exchange(network, nodes.subList(1, 3));
    assertThat(kept).isCompleted();
    assertThat(lost).isNotDone();
    successor.raft.tick(); // a heartbeat, which the old leader answers
    exchange(network, nodes);

    assertThat(lost).isCompletedExceptionally();
    assertThat(nodes).allSatisfy(node -> assertThat(node.state).containsExactly("kept"));
  }

  /** Runs these nodes and delivers their messages. Messages to other nodes are dropped. */
  private static void exchange(List<Message> network, List<MemoryNode> nodes) {
    nodes.forEach(MemoryNode::work);
    while (!network.isEmpty()) {
      Message message = network.removeFirst();
      for (MemoryNode node : nodes) {
        if (node.id == message.to()) {
          node.raft.step(message);
          node.work();
        }
      }
    }
  }
}
