package io.raftoral.workflow;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

@Isolated("changes a system property")
class SoleNodeStartTest {
  private static final String WAIT = "io.raftoral.bootstrapWaitMs";

  @Test
  @Timeout(60)
  void theDefaultClusterOfOneDoesNotListenForAnExistingCluster(@TempDir Path data) {
    String before = System.setProperty(WAIT, "3600000");
    try (RaftoralNode node = Raftoral.node().dataDir(data).start()) {
      assertThat(node.client().pausedTypes()).isEmpty();
    } finally {
      if (before == null) {
        System.clearProperty(WAIT);
      } else {
        System.setProperty(WAIT, before);
      }
    }
  }
}
