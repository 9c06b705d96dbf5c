package io.raftoral.examples.samples;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.examples.service.RemoteService;
import io.raftoral.simulation.junit.Disaster;
import io.raftoral.simulation.junit.SimulatedCluster;
import io.raftoral.workflow.OverlapPolicy;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunStatus;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests the samples for child workflows, continue-as-new, schedules and money transfers. */
@Tag("long")
class MultiRunSamplesTest {
  private final RemoteService remote = RemoteService.lenient();
  private final SimulatedServices services = new SimulatedServices(remote);

  @RegisterExtension
  final SimulatedCluster cluster =
      SimulatedCluster.of(3)
          .register(MoneyTransfer.class, services)
          .register(ParcelWatch.class, services)
          .register(Newsletter.class)
          .register(Letter.class, services)
          .register(Cleanup.class, services)
          .reset(remote::clear)
          .build();

  @Test
  void noTransferIsLostWhenAllNodesDieAtAnyStep() {
    cluster
        .everyStepOf(MoneyTransfer::run, "t", new MoneyTransfer.Transfer("ann", "bob", 500))
        .withCheck(run -> assertThat(remote.effects()).containsExactly("ann -500", "bob +500"))
        .survives(Disaster.COLD_RESTART);
  }

  @Test
  void parcelTrackingContinuesAsNewEveryHundredPolls() {
    var run =
        cluster.client().start(ParcelWatch::run, "p", new ParcelWatch.Watch("a piano", 250, 0));
    cluster.advance(Duration.ofHours(10));
    cluster.restartAll();

    assertThat(run.result()).isEqualTo(250);
    assertThat(remote.effects()).hasSize(250).endsWith("a piano 250");
    assertThat(cluster.client().list(RunFilter.ALL).runs())
        .extracting(each -> each.status())
        .containsExactlyInAnyOrder(
            RunStatus.CONTINUED_AS_NEW, RunStatus.CONTINUED_AS_NEW, RunStatus.COMPLETED);
  }

  @Test
  void everySubscriberGetsTheNewsletterThoughTheLeaderDies() {
    int subscribers = 200;
    var run =
        cluster.client().start(Newsletter::run, "n", new Newsletter.Issue("spring", subscribers));
    while (remote.effects().size() < subscribers / 2) {
      cluster.advance(Duration.ofMillis(1));
    }
    assertThat(run.describe().summary().status()).isEqualTo(RunStatus.RUNNING);
    cluster.killLeader();

    assertThat(run.result()).isEqualTo(subscribers);
    assertThat(remote.effects())
        .containsExactlyInAnyOrderElementsOf(
            IntStream.range(0, subscribers).mapToObj(i -> "spring for subscriber-" + i).toList());
  }

  @Test
  void aNightlyCleanupThatTakes36HoursSkipsEverySecondNight() {
    assertThat(nights(OverlapPolicy.SKIP))
        .containsExactly("2026-01-01", "2026-01-03", "2026-01-05");
  }

  @Test
  void aNightlyCleanupThatTakes36HoursIsCancelledByTheNextOne() {
    assertThat(nights(OverlapPolicy.CANCEL_OTHER)).hasSize(5);
    assertThat(cluster.describe("cleanup@2026-01-04T02:00:00Z").summary().status())
        .isEqualTo(RunStatus.CANCELLED);
  }

  /** Returns the days on which a run started, among the first five of 2026. */
  private List<String> nights(OverlapPolicy overlap) {
    Cleanup.everyNight(cluster.client().schedules(), overlap, 36);
    cluster.advance(Duration.ofDays(5));
    return cluster.client().stream(RunFilter.ALL)
        .map(run -> run.workflowId().substring("cleanup@".length(), "cleanup@2026-01-01".length()))
        .sorted()
        .toList();
  }
}
