package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.ParentClosePolicy;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunSearch;
import io.raftoral.workflow.RunStatistics;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunSummary;
import io.raftoral.workflow.WorkflowType;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class RunListingTest {
  private static final WorkflowType<String, String> LOOP =
      WorkflowType.of(
          "loop",
          1,
          String.class,
          String.class,
          (context, _) ->
              context.receive("again", Boolean.class) ? context.continueAsNew("") : "done");
  private static final WorkflowType<String, String> PARENT =
      WorkflowType.of(
          "parent",
          1,
          String.class,
          String.class,
          (context, child) -> {
            var _ = context.startChild(LOOP, child, "", ParentClosePolicy.ABANDON);
            return "done";
          });

  @RegisterExtension
  final SimulatedCluster cluster = SimulatedCluster.of(1).register(LOOP).register(PARENT).build();

  @Test
  void aChildThatContinuesAfterItsParentWasDeletedHidesNoRun() {
    RaftoralClient client = cluster.client();
    assertThat(cluster.start(PARENT, "p", "child").result()).isEqualTo("done");
    assertThat(client.delete("p")).isTrue();
    String child = client.list(RunFilter.ALL).runs().getFirst().workflowId();
    client.signal(child, "again", "request", "true");
    var _ = cluster.start(LOOP, "p", "");
    cluster.advance(Duration.ofSeconds(1));

    assertThat(client.list(RunFilter.ALL).runs())
        .extracting(RunSummary::workflowId)
        .containsExactlyInAnyOrder(child, child, "p");
    assertThat(client.search(RunSearch.ALL).matches())
        .extracting(match -> match.run().workflowId())
        .containsExactlyInAnyOrder(child, child, "p");
  }

  @Test
  void aRunWhoseSuccessorWasDeletedIsNotCountedAsAWorkflow() {
    var run = cluster.start(LOOP, "loop", "");
    run.signal("again", true);
    run.signal("again", false);
    assertThat(run.result()).isEqualTo("done");
    assertThat(cluster.client().delete("loop", run.describe().summary().run())).isTrue();

    RunStatistics statistics = cluster.client().statistics(1);
    assertThat(statistics.counts())
        .containsExactly(new RunStatistics.Count("loop", RunStatus.CONTINUED_AS_NEW, 1));
    assertThat(statistics.workflows()).isEmpty();
  }

  @Test
  void aRestartCountsAsAStart() {
    var _ = cluster.start(LOOP, "loop", "");
    cluster.client().restart("loop", 0);
    cluster.advance(Duration.ofSeconds(2));

    assertThat(
            cluster.client().statistics(60).seconds().stream()
                .mapToInt(RunStatistics.Second::starts)
                .sum())
        .isEqualTo(2);
  }
}
