package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.Owners;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunSummary;
import io.raftoral.workflow.WorkflowType;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests listing runs by the code path that they took at a {@code newRun} version marker. */
class OldCodePathSearchTest {
  private final AtomicBoolean newCodeDeployed = new AtomicBoolean();

  private final WorkflowType<String, String> reminder =
      WorkflowType.of(
          "reminder",
          1,
          String.class,
          String.class,
          (context, text) -> {
            String channel = newCodeDeployed.get() && context.changed("by-mail") ? "mail" : "post";
            String sent =
                context
                    .<String>sideEffect(channel, String.class, effect -> channel)
                    .withTimeout(Duration.ofHours(1))
                    .call();
            context.sleep(Duration.ofDays(30));
            return sent;
          });

  private static List<String> ids(VirtualCluster cluster, RunFilter filter) {
    return cluster.client().list(filter).runs().stream().map(RunSummary::workflowId).toList();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void runsThatNeedOldCodeAreFoundWhileTheySleep(boolean everyNodeOwns) {
    try (VirtualCluster cluster =
        VirtualCluster.of(3)
            .register(reminder)
            .owners(everyNodeOwns ? Owners.EVERY_NODE : Owners.LEADER)
            .open()) {
      SimulatedRun<String> oldRun = cluster.start(reminder, "old", "milk");
      cluster.advance(Duration.ofDays(10));
      newCodeDeployed.set(true);
      SimulatedRun<String> newRun = cluster.start(reminder, "new", "eggs");
      cluster.advance(Duration.ofDays(10));

      assertThat(ids(cluster, RunFilter.ALL.withUnchanged("by-mail"))).containsExactly("old");
      assertThat(ids(cluster, RunFilter.ALL.withChanged("by-mail"))).containsExactly("new");
      cluster.killLeader();
      assertThat(ids(cluster, RunFilter.ALL.withUnchanged("by-mail"))).containsExactly("old");
      assertThat(oldRun.result()).isEqualTo("post");
      assertThat(ids(cluster, RunFilter.ALL.withUnchanged("by-mail"))).isEmpty();
      assertThat(newRun.result()).isEqualTo("mail");
    }
  }
}
