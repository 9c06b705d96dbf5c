package io.raftoral.workflow.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.ObjectStore;
import io.raftoral.workflow.PayloadStore;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.WorkflowType;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Clusters with one name and one payload store, restored from one backup. */
class RestoredErasureTest {
  private static final String LARGE = "x".repeat(1_200_000);
  private static final WorkflowType<String, String> ECHO =
      WorkflowType.of("echo", 1, String.class, String.class, (_, input) -> input);

  @TempDir Path data;
  @TempDir Path bucket;

  @Test
  void aCopyErasesOnlyItsOwnObjectsUntilTheOriginalIsGone() throws IOException {
    try (RaftoralNode original = builder("original").start()) {
      original.client().start(ECHO, "inherited", LARGE).result();
      original.client().backup(data.resolve("backup"), false);
    }
    List<String> inherited = objects();
    try (RaftoralNode copy = restore("copy");
        RaftoralNode sibling = restore("sibling")) {
      sibling.client().start(ECHO, "new", LARGE).result();
      List<String> ofOthers = objects();
      copy.client().start(ECHO, "new", LARGE).result();
      assertThat(copy.client().handle("inherited", String.class).result()).isEqualTo(LARGE);

      assertThatThrownBy(() -> copy.client().erase("inherited"))
          .hasMessageContainingAll("incomplete", "confirm-original-gone");
      // A temporary object does not tell which cluster it belongs to.
      for (String transfer : ObjectStore.directory(bucket).list("transfers/", "", 100)) {
        ObjectStore.directory(bucket).delete(transfer);
      }
      copy.client().erase("new");
      assertThatThrownBy(() -> copy.client().erase("inherited")).hasMessageContaining("values/");
      assertThat(objects()).isEqualTo(ofOthers);

      copy.client().recovery().confirmOriginalGone();
      copy.client().erase("inherited");
      copy.client().erase("new");
      assertThat(objects()).doesNotContainAnyElementsOf(inherited);
      assertThat(sibling.client().handle("new", String.class).result()).isEqualTo(LARGE);
    }
  }

  private List<String> objects() throws IOException {
    return ObjectStore.directory(bucket).list("values/", "", 100);
  }

  private RaftoralNode restore(String directory) {
    builder(directory).restoreId("test").restore(data.resolve("backup"));
    RaftoralNode node = builder(directory).start();
    node.client().recovery().resumeExcept(List.of());
    return node;
  }

  private NodeBuilder builder(String directory) {
    return Raftoral.node("n1")
        .listen("127.0.0.1:0")
        .peers("n1=127.0.0.1:0")
        .dataDir(data.resolve(directory))
        .clientTimeout(Duration.ofMinutes(1))
        .payloadStore(PayloadStore.of(ObjectStore.directory(bucket)))
        .register(ECHO);
  }
}
