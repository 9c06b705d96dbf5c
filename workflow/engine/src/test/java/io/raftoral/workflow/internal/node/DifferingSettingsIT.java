package io.raftoral.workflow.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftoral.transport.testing.FreePorts;
import io.raftoral.workflow.AesGcm;
import io.raftoral.workflow.EncryptionKeys;
import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.RunStatus;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The cluster status names settings that must agree, until they do. */
class DifferingSettingsIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);
  private static final String DIFFERS = " must be the same on all members";

  @TempDir private Path directory;

  private final String firstAddress = "127.0.0.1:" + FreePorts.next();
  private final String secondAddress = "127.0.0.1:" + FreePorts.next();

  private NodeBuilder node(String name, String address) {
    return Raftoral.node(name)
        .listen(address)
        .peers("n1=" + firstAddress + ",n2=" + secondAddress)
        .dataDir(directory.resolve(name));
  }

  private static List<String> differingSettings(RaftoralNode node) {
    return node.client().clusterStatus(false).nodes().stream()
        .flatMap(status -> status.warnings().stream())
        .filter(warning -> warning.contains(DIFFERS))
        .map(warning -> warning.replaceFirst(".*the setting (.*)" + DIFFERS + ".*", "$1"))
        .distinct()
        .toList();
  }

  private static void awaitDifferences(RaftoralNode node, String... settings) {
    await()
        .atMost(TIMEOUT)
        .ignoreExceptions()
        .untilAsserted(
            () -> assertThat(differingSettings(node)).containsExactlyInAnyOrder(settings));
  }

  @Test
  void eachDifferenceIsNamedUntilItIsCorrected() {
    NodeBuilder different =
        node("n2", secondAddress)
            .valueCodec(AesGcm.of(EncryptionKeys.NONE.withEncrypting("k1", new byte[32])))
            .maxPayloadBytes(2 << 20)
            .owners(Owners.EVERY_NODE)
            .exporter("archive", _ -> {})
            .retention(Duration.ofDays(1))
            .retention(RunStatus.FAILED, Duration.ofDays(9));
    try (RaftoralNode first = node("n1", firstAddress).start()) {
      try (RaftoralNode _ = different.start()) {
        awaitDifferences(
            first,
            "valueCodec",
            "maxPayloadBytes",
            "owners",
            "exporters",
            "retention",
            "retention rules");
      }
      try (RaftoralNode _ = node("n2", secondAddress).start()) {
        awaitDifferences(first);
      }
    }
  }
}
