package io.raftoral.cli.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.ClusterStatus;
import io.raftoral.workflow.NodeStatus;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests how {@code cluster status} compares the nodes' state digests. */
class StatusCommandTest {
  private static NodeStatus node(String name, long index, String digest) {
    return new NodeStatus(
        name,
        "127.0.0.1:7101",
        true,
        "follower",
        1,
        "n1",
        false,
        index,
        index,
        index,
        digest,
        0,
        0,
        -1,
        List.of(),
        null,
        0,
        null,
        0,
        0,
        List.of(),
        null);
  }

  private static List<String> differences(NodeStatus... nodes) {
    return StatusCommand.differences(new ClusterStatus("c", List.of(nodes), ""));
  }

  @Test
  void nodesWhoseStatesDifferAtOneIndexAreNamed() {
    assertThat(differences(node("n1", 68, "a"), node("n2", 68, "b"), node("n3", 68, "a")))
        .singleElement()
        .asString()
        .startsWith("The states of n1, n3 and of n2 differ at index 68: take a backup");
  }

  @Test
  void digestsAtOtherIndexesAndTimedOutDigestsAreIgnored() {
    assertThat(differences(node("n1", 68, "a"), node("n2", 67, "b"), node("n3", 68, "a")))
        .isEmpty();
    assertThat(differences(node("n1", 68, "a"), node("n2", 68, ""))).isEmpty();
  }
}
