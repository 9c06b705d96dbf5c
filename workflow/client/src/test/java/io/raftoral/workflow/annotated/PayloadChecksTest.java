package io.raftoral.workflow.annotated;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonKey;
import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.ReplicatedList;
import io.raftoral.workflow.ReplicatedMap;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.ZoneId;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import tools.jackson.databind.JsonNode;

/** Registration checks the contents of replicated lists and maps. */
@Isolated
class PayloadChecksTest {
  record Sku(@JsonKey String code) {}

  record Pair(String left, String right) implements Comparable<Pair> {
    @Override
    public int compareTo(Pair other) {
      return left.compareTo(other.left);
    }
  }

  @DistributedWorkflow(edition = 3)
  static class Third {
    final ReplicatedMap<Sku, Integer> stock = new ReplicatedMap<>("stock");
    final ReplicatedMap<Pair, Integer> pairs = new ReplicatedMap<>("pairs");
    final ReplicatedMap<ZoneId, Integer> zones = new ReplicatedMap<>("zones");
    final ReplicatedList<Map<Sku, Integer>> nested = new ReplicatedList<>("nested");

    public void run() {}
  }

  @DistributedWorkflow(edition = 2)
  static class Second {
    final ReplicatedMap<Sku, Integer> stock = new ReplicatedMap<>("stock");

    public void run() {}
  }

  @DistributedWorkflow(edition = 3)
  static class Valid {
    final ReplicatedMap<Long, List<String>> numbers = new ReplicatedMap<>("numbers");
    final ReplicatedMap<String, Object> untyped = new ReplicatedMap<>("untyped");
    final ReplicatedList<JsonNode> trees = new ReplicatedList<>("trees");
    final ReplicatedList<Pair> pairs = new ReplicatedList<>("pairs");

    public void run() {}
  }

  @Test
  void editionThreeRejectsWhatCannotBeStored() {
    assertThatThrownBy(() -> WorkflowType.of(Third.class))
        .isInstanceOf(ConfigurationException.class)
        .hasMessageContainingAll(
            "Third.stock",
            "let Sku implement Comparable",
            "Third.pairs",
            "Third.zones",
            "Third.nested");
    assertThat(WorkflowType.of(Valid.class).edition()).isEqualTo(3);
  }

  @Test
  void olderEditionsWarn() {
    PrintStream original = System.err;
    ByteArrayOutputStream log = new ByteArrayOutputStream();
    System.setErr(new PrintStream(log, true, StandardCharsets.UTF_8));
    try {
      assertThat(WorkflowType.of(Second.class).edition()).isEqualTo(2);
    } finally {
      System.setErr(original);
    }
    assertThat(log.toString(StandardCharsets.UTF_8)).contains("let Sku implement Comparable");
  }
}
