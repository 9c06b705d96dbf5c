package io.raftoral.examples.samples;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.examples.service.MemoryLedger;
import io.raftoral.examples.service.RemoteService;
import io.raftoral.examples.service.Runs;
import io.raftoral.simulation.junit.VirtualCluster;
import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.Replayer;
import io.raftoral.workflow.RunDescription;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunSummary;
import io.raftoral.workflow.WorkflowType;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Continues runs that 0.8.0 left open at every step. {@code OpenRuns.java} explains their IDs. */
class ReleasedRunsTest {
  private static final Path BACKUP = Path.of("src/test/resources/0.8.0/samples.backup");
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  private final List<WorkflowType<?, ?>> samples =
      SampleWorkflows.all(new MemoryLedger(), Duration.ZERO);

  @Test
  void allOpenRunsReplay() {
    Replayer replayer = Replayer.ofBackup(BACKUP);
    samples.forEach(replayer::register);

    replayer.assertCompatible();
  }

  @Test
  @Tag("long")
  void openAndNewRunsHaveTheReleasedResults(@TempDir Path directory) {
    NodeBuilder builder =
        Raftoral.node("n1").listen("127.0.0.1:0").peers("n1=127.0.0.1:0").dataDir(directory);
    samples.forEach(builder::register);
    builder.restoreId("test").restore(BACKUP);
    try (RaftoralNode node = builder.start()) {
      RaftoralClient client = node.client();
      client.recovery().resumeExcept(List.of());
      List<RunSummary> runs = client.stream(RunFilter.ALL).toList();
      assertThat(runs).hasSizeGreaterThan(100);
      for (RunSummary run : runs) {
        String id = run.workflowId();
        String finished = id.replaceFirst(":.*", ":finished:0");
        if (run.type().equals("letter") || id.contains(":waiting:")) continue;
        if (id.equals(finished)) {
          client.start(run.type(), id + ":new", client.describe(id).input());
          assertThat(outcome(client, id + ":new")).as(id).isEqualTo(outcome(client, id));
        } else if (id.contains(":retried:") && run.status() == RunStatus.FAILED) {
          // The step had no retries in 0.8.0, or the whole scenario fails.
          assertThat(outcome(client, id)).as(id).containsAnyOf("HTTP 503", "takes no money");
        } else if (id.equals("loop:retried:2")) {
          assertThat(outcome(client, id)).contains("after 2 failures");
        } else if (id.contains(":cancelled:")) {
          assertThat(outcome(client, id))
              .as(id)
              .satisfiesAnyOf(
                  outcome -> assertThat(outcome).startsWith("CANCELLED"),
                  outcome -> assertThat(outcome).isEqualTo(outcome(client, finished)));
        } else {
          assertThat(outcome(client, id)).as(id).isEqualTo(outcome(client, finished));
        }
      }

      var purchase = client.handle("purchase:waiting:0", Purchase.Answer.class);
      purchase.signal("decision", Map.of("approved", true, "by", "Mia"));
      assertThat(purchase.result(TIMEOUT)).isEqualTo(new Purchase.Answer(true, 7, "Mia"));
      var approval = client.handle("approval:waiting:0", Approval.Decision.class);
      approval.signal("decide", new Approval.Decision("Ann", true));
      assertThat(approval.result(TIMEOUT)).isEqualTo(new Approval.Decision("Ann", true));
      var subscription = client.handle("subscription:waiting:0", Integer.class);
      assertThat(subscription.update("upgrade", Integer.class, 900)).isEqualTo(100);
      subscription.signal("cancel", null);
      assertThat(subscription.result(TIMEOUT)).isPositive();
    }
  }

  @Test
  void anOldSubscriptionMovesToTheCurrentVersionWithItsYear() {
    RemoteService remote = RemoteService.lenient();
    SimulatedServices services = new SimulatedServices(remote);
    VirtualCluster.of(3)
        .register(FirstVersions.Subscriptions.class, services)
        .run(cluster -> {
          cluster.start(
              FirstVersions.Subscriptions::run, "s", new Subscription.Plan("Ann", 500, 11, null));
          cluster.deploy(Subscription.class, services);
          cluster.advance(Duration.ofDays(61));

          assertThat(cluster.describe("s").summary().version()).isEqualTo(2);
          assertThat(cluster.describe("s").variables()).containsEntry("charged", "14");
          assertThat(remote.effects()).hasSize(3).containsOnly("500 from Ann");
        });
  }

  /** Waits for a run's end, and returns its outcome without the references, which hash a key. */
  private static String outcome(RaftoralClient client, String id) {
    RunStatus status = Runs.end(() -> client.handle(id, Object.class).result(TIMEOUT));
    RunDescription run = client.describe(id);
    assertThat(run.divergences()).as(id).isEmpty();
    return (status + " " + run.result() + " " + run.failureType() + " " + run.failureMessage())
        .replaceAll("[0-9a-f]{8}", "");
  }
}
