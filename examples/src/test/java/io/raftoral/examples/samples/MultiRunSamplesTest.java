package io.raftoral.examples.samples;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.examples.service.Ledger;
import io.raftoral.examples.service.Outside;
import io.raftoral.examples.service.ServiceCall;
import io.raftoral.simulation.junit.Disaster;
import io.raftoral.simulation.junit.SimulatedCluster;
import io.raftoral.workflow.OverlapPolicy;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowFailedException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests the samples for child workflows, continue-as-new, schedules and money transfers. */
@Tag("long")
class MultiRunSamplesTest {
  /** Names of the side effects that were executed. */
  private final List<String> effects = new ArrayList<>();

  private final Outside outside =
      new Outside(
          new Ledger() {
            @Override
            public void record(ServiceCall call) {
              effects.add(call.step());
            }

            @Override
            public void close() {}
          });

  @RegisterExtension
  final SimulatedCluster cluster =
      SimulatedCluster.of(3)
          .register(MoneyTransfer.class, outside)
          .register(ParcelWatch.class, outside)
          .register(Newsletter.class)
          .register(Letter.class, outside)
          .register(Cleanup.class, outside)
          .reset(effects::clear)
          .build();

  @Test
  void moneyIsTransferredOrRefunded() {
    var moved =
        cluster
            .client()
            .start(MoneyTransfer::run, "t1", new MoneyTransfer.Transfer("ann", "bob", 500));
    assertThat(moved.result().deposit()).startsWith("500 cents to bob");
    assertThat(effects).containsExactly("withdraw", "deposit");

    var refused =
        cluster
            .client()
            .start(MoneyTransfer::run, "t2", new MoneyTransfer.Transfer("ann", "closed-1", 500));
    assertThatThrownBy(refused::result)
        .isInstanceOf(WorkflowFailedException.class)
        .hasMessageContaining("account closed-1 takes no money");
    assertThat(effects.subList(2, effects.size())).containsExactly("withdraw", "giveBack");
  }

  @Test
  void noTransferIsLostWhenAllNodesDieAtAnyStep() {
    cluster
        .everyStepOf(MoneyTransfer::run, "t", new MoneyTransfer.Transfer("ann", "closed-1", 500))
        .withCheck(
            run -> assertThat(effects).contains("withdraw", "giveBack").doesNotContain("deposit"))
        .survives(Disaster.COLD_RESTART);
  }

  @Test
  void parcelTrackingContinuesAsNewEveryHundredPolls() {
    var run =
        cluster.client().start(ParcelWatch::run, "p", new ParcelWatch.Watch("a piano", 250, 0));
    cluster.advance(Duration.ofHours(10));
    cluster.restartAll();

    assertThat(run.result()).isEqualTo(250);
    assertThat(effects).hasSize(250);
    assertThat(cluster.client().list(RunFilter.ALL).runs())
        .extracting(each -> each.status())
        .containsExactlyInAnyOrder(
            RunStatus.CONTINUED_AS_NEW, RunStatus.CONTINUED_AS_NEW, RunStatus.COMPLETED);
  }

  @Test
  void everySubscriberGetsTheNewsletterThoughTheLeaderDies() {
    int subscribers = 500;
    var run =
        cluster.client().start(Newsletter::run, "n", new Newsletter.Issue("spring", subscribers));
    while (effects.size() < subscribers / 2) {
      cluster.advance(Duration.ofMillis(1));
    }
    assertThat(run.describe().summary().status()).isEqualTo(RunStatus.RUNNING);
    cluster.killLeader();

    assertThat(run.result()).isEqualTo(subscribers);
    assertThat(effects).hasSizeGreaterThanOrEqualTo(subscribers);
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
