package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.TypeRef;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.Signal;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Workflows that wait until an instant instead of for a duration. */
class WaitUntilTest {
  /** An offer with a deadline that can be changed. */
  @DistributedWorkflow
  static class Offer {
    @Replicated private Instant end = Instant.MAX;
    @Replicated private boolean taken;

    public String run(Instant first) {
      end = first;
      while (!taken && Workflow.now().isBefore(end)) {
        Instant known = end;
        Workflow.await(() -> taken || !end.equals(known), known);
      }
      return (taken ? "taken " : "over ") + Workflow.journalLength();
    }

    @Signal
    void extend(Instant later) {
      end = later;
    }

    @Signal
    void take() {
      taken = true;
    }
  }

  @Test
  void aWaitEndsAtItsDeadlineEvenIfTheDeadlineChanges() {
    try (SimulatedCluster cluster = SimulatedCluster.of(3).register(Offer.class).build().open()) {
      Instant noon = cluster.now().plus(Duration.ofHours(12));
      var expiringOffer = cluster.client().start(Offer::run, "over", noon);
      var extendedOffer = cluster.client().start(Offer::run, "late", noon);
      var unlimitedOffer = cluster.client().start(Offer::run, "open", Instant.MAX);
      extendedOffer.signal(Offer::extend, noon.plus(Duration.ofDays(20)));
      cluster.advance(Duration.ofHours(11));
      cluster.restartAll();
      assertThat(expiringOffer.describe().result()).isNull();
      assertThat(expiringOffer.result()).startsWith("over ");
      assertThat(cluster.now()).isBetween(noon, noon.plusSeconds(60));

      cluster.advance(Duration.ofDays(19));
      assertThat(extendedOffer.describe().result()).isNull();
      extendedOffer.signal(Offer::take);
      unlimitedOffer.signal(Offer::take);
      assertThat(extendedOffer.result()).startsWith("taken ");
      assertThat(unlimitedOffer.result()).startsWith("taken ");
    }
  }

  /** Sleeps twice, and returns how many seconds late it woke each time. */
  private static final WorkflowType<Instant, List<Long>> SLEEPER =
      WorkflowType.of(
          "sleeper",
          1,
          Instant.class,
          new TypeRef<>() {},
          (context, time) -> {
            context.sleepUntil(time);
            long lateSeconds = Duration.between(time, context.now()).toSeconds();
            context.sleepUntil(time);
            return List.of(lateSeconds, Duration.between(time, context.now()).toSeconds());
          });

  @Test
  void sleepUntilWakesOnTimeAndReturnsImmediatelyForAPastInstant() {
    try (SimulatedCluster cluster = SimulatedCluster.of(3).register(SLEEPER).build().open()) {
      Instant time = cluster.now().plus(Duration.ofDays(400));
      assertThat(cluster.start(SLEEPER, "s", time).result()).containsExactly(0L, 0L);
      assertThat(cluster.now()).isBetween(time, time.plusSeconds(60));
    }
  }
}
