package io.raftoral.benchmarks.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.benchmarks.load.SampleOrders;
import io.raftoral.workflow.HistoryEntry;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.WorkflowType;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@NullMarked
class OrderWorkflowTest {
  @Test
  void stepsAndAssignmentsAreRecorded(@TempDir Path directory) {
    WorkflowType<?, ?> type = WorkflowType.of(OrderWorkflow.class);
    try (var cluster = EngineCluster.start(1, directory, _ -> List.of(type), _ -> {})) {
      RaftoralClient client = cluster.client();
      client.start(OrderWorkflow::run, "order", new SampleOrders(256).next()).result();
      List<String> names = client.history("order").map(HistoryEntry::name).toList();
      assertThat(names).filteredOn("process"::equals).hasSize(OrderWorkflow.STEPS);
      assertThat(names).filteredOn("status"::equals).hasSize(OrderWorkflow.STEPS);
    }
  }
}
