package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.Owners;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunSearch;
import io.raftoral.workflow.RunSummary;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A run whose cleanup holds a message back is stuck, whichever node is asked. */
class HeldMessageTest {
  private static final WorkflowType<String, String> CHILD =
      WorkflowType.of(
          "child", 1, String.class, String.class, (run, _) -> run.receive("stop", String.class));
  private static final WorkflowType<String, String> PARENT =
      WorkflowType.of("parent", 1, String.class, String.class, HeldMessageTest::parent);

  private static String parent(WorkflowContext run, String input) {
    var child = run.startChild(CHILD, run.workflowId() + "-child", input);
    run.onSignal("stop", String.class, value -> child.signal("stop", value));
    try {
      return run.continueAsNew(input);
    } finally {
      var _ = Workflow.shielded(() -> child.result());
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void everyRunThatHoldsASignalIsListedAsStuck(boolean everyNode) {
    Owners owners = everyNode ? Owners.EVERY_NODE : Owners.LEADER;
    try (VirtualCluster cluster =
        VirtualCluster.of(3).owners(owners).register(PARENT, CHILD).open()) {
      List<String> ids = List.of("a", "b", "c", "d", "e", "f");
      cluster.start(PARENT, "without-signal", "");
      ids.forEach(id -> cluster.start(PARENT, id, ""));
      var _ = cluster.session().runFor(Duration.ofSeconds(1), () -> false);
      ids.forEach(id -> cluster.client().handle(id).signal("stop", ""));
      RunFilter stuck = RunFilter.ALL.withStuckFor(Duration.ofSeconds(1));
      for (int seconds : new int[] {3, 30}) {
        var _ = cluster.session().runFor(Duration.ofSeconds(seconds), () -> false);
        assertThat(cluster.client().list(stuck).runs())
            .extracting(RunSummary::workflowId)
            .containsExactlyInAnyOrderElementsOf(ids);
        assertThat(cluster.client().search(RunSearch.ALL.withFilter(stuck)).matches())
            .hasSameSizeAs(ids);
      }
    }
  }
}
