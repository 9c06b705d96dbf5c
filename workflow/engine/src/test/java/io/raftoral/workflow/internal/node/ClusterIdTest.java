package io.raftoral.workflow.internal.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.raft.BootstrapPolicy;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.WorkflowType;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Idempotency keys distinguish clusters with the same name, and stay the same after a restore. */
@Timeout(120)
class ClusterIdTest {
  private static final WorkflowType<String, String> RETURN_KEY =
      WorkflowType.of(
          "key",
          1,
          String.class,
          String.class,
          (context, input) ->
              context
                  .sideEffect("charge", String.class, EffectContext::operationKey)
                  .withTimeout(Duration.ofMinutes(10))
                  .call());

  @TempDir private Path directory;

  private NodeBuilder node(String directoryName, String cluster) {
    return new TestCluster(directory.resolve(directoryName), 1, RETURN_KEY)
        .builder("n1")
        .cluster(cluster);
  }

  /** Returns the key of the run's only effect, without the run number and position. */
  private static String key(RaftoralNode node, String id) {
    String key = node.client().start(RETURN_KEY, id, "").result();
    return key.substring(0, key.indexOf("/" + id + "/"));
  }

  @Test
  @Tag("long")
  void aNewClusterWithTheSameNameUsesDifferentIdempotencyKeys() {
    List<String> keys = new ArrayList<>();
    for (String dataDirectory : List.of("former", "fresh")) {
      try (RaftoralNode node = node(dataDirectory, "shop").start()) {
        keys.add(key(node, "o-1"));
      }
    }
    assertThat(keys).doesNotHaveDuplicates().allMatch(key -> key.matches("shop-[0-9a-f]{16}"));

    try (RaftoralNode again = node("fresh", "shop").start()) {
      assertThat(key(again, "o-2")).isEqualTo(keys.getLast());
    }
  }

  @Test
  void theFirstWorkflowHasTheClusterIdEvenIfANodeStartsLate() {
    try (TestCluster threeNodes = new TestCluster(directory, 3, RETURN_KEY)) {
      threeNodes.others = (_, builder) -> builder.bootstrap(BootstrapPolicy.MAJORITY);
      threeNodes.start("n1");
      threeNodes.start("n2");
      String first = key(threeNodes.leader(), "o-1");
      assertThat(first).matches(".*-[0-9a-f]{16}");
      threeNodes.leader().client().queues().put("bank", QueueLimits.atMost(1));

      threeNodes.start("n3");
      threeNodes.converged();
      assertThat(key(threeNodes.node("n3"), "o-2")).isEqualTo(first);
    }
  }

  @Test
  @Tag("long")
  void aRestoredClusterHasTheKeysOfTheOldOneUnlessItHasAnotherName() {
    Path file = directory.resolve("backup");
    String old;
    try (RaftoralNode node = node("old", "shop").start()) {
      old = key(node, "o-1");
      node.client().backup(file, false);
    }
    NodeBuilder same = node("same", "shop");
    same.restoreId("test").restore(file);
    try (RaftoralNode node = same.start()) {
      node.client().recovery().resumeExcept(List.of());
      assertThat(key(node, "o-2")).isEqualTo(old);
    }
    List<String> copies = new ArrayList<>();
    for (String dataDirectory : List.of("copy", "copy of a second node")) {
      NodeBuilder copy = node(dataDirectory, "copy");
      copy.restoreId("test").restore(file);
      try (RaftoralNode node = copy.start()) {
        node.client().recovery().resumeExcept(List.of());
        copies.add(key(node, "o-2"));
      }
    }
    assertThat(copies.getFirst())
        .matches("copy-[0-9a-f]{16}")
        .doesNotEndWith(old.substring("shop".length()));
    assertThat(copies.getLast()).isEqualTo(copies.getFirst());
  }
}
