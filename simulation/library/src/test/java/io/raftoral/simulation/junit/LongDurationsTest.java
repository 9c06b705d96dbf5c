package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertAll;

import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.RetryLaterException;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.ScheduleOptions;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.WorkflowFailedException;
import io.raftoral.workflow.WorkflowType;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Virtual time advances by years without skipping any due work. */
class LongDurationsTest {
  private static final WorkflowType<Integer, String> SLEEPER =
      WorkflowType.of(
          "sleeper",
          1,
          Integer.class,
          String.class,
          (context, days) -> {
            var slept = context.replicated("slept", Integer.class, 0);
            for (int i = 1; i <= 10; i++) {
              context.sleep(Duration.ofDays(days));
              slept.set(i);
            }
            return "awake";
          });

  @Test
  void aWorkflowSleepsForYears() {
    try (SimulatedCluster cluster = SimulatedCluster.of(3).register(SLEEPER).build().open()) {
      assertThat(cluster.start(SLEEPER, "a", 73).result()).isEqualTo("awake");
    }
  }

  @Test
  void aOneDayWaitReturnsAResultThatArrivesWithinIt() {
    try (SimulatedCluster cluster = SimulatedCluster.of(3).register(SLEEPER).build().open()) {
      for (int i = 0; i < 20; i++) {
        assertThat(cluster.client().start(SLEEPER, "run-" + i, 0).result(Duration.ofDays(1)))
            .isEqualTo("awake");
      }
    }
  }

  /** Bills the current plan every month, until the subscription is ended. */
  private static final WorkflowType<String, String> SUBSCRIPTION =
      WorkflowType.of(
          "subscription",
          1,
          String.class,
          String.class,
          (context, initialPlan) -> {
            var plan = context.replicated("plan", String.class, initialPlan);
            var ended = context.replicated("ended", Boolean.class, false);
            context.onSignal("plan", String.class, plan::set);
            context.onSignal("end", Boolean.class, ended::set);
            StringBuilder bills = new StringBuilder();
            while (!context.await(ended::get, Duration.ofDays(30))) {
              bills.append(
                  context
                      .<String>sideEffect("bill", String.class, call -> plan.get().substring(0, 1))
                      .withTimeout(Duration.ofHours(1))
                      .call());
            }
            return bills.toString();
          });

  @Test
  void requestsScheduledDaysLaterAreSentDespiteFailures() {
    try (SimulatedCluster cluster = SimulatedCluster.of(3).register(SUBSCRIPTION).build().open()) {
      AtomicInteger runs = new AtomicInteger();
      cluster
          .everyStepOf(SUBSCRIPTION, "s", "silver")
          .withRequestsAfter(Duration.ofDays(100), client -> client.handle("s").signal("end", true))
          .withRequestsAfter(
              Duration.ofDays(45), client -> client.handle("s").signal("plan", "gold"))
          .withCheck(run -> {
            runs.incrementAndGet();
            assertThat(run.result()).isEqualTo("\"sgg\"");
            assertThat(Duration.between(run.summary().startedAt(), cluster.now()))
                .isBetween(Duration.ofDays(100), Duration.ofDays(101));
          })
          .survives(Disaster.LEADER_CRASH);
      assertThat(runs).hasValueGreaterThan(8);
    }
  }

  @Test
  @Tag("long")
  void aRequestScheduledAfterTheRunEndsDoesNotFailTheTest() {
    try (SimulatedCluster cluster = SimulatedCluster.of(3).register(SLEEPER).build().open()) {
      cluster
          .everyStepOf(SLEEPER, "s", 1)
          .withRequestsAfter(Duration.ofDays(400), client -> client.handle("s").signal("late", "x"))
          .survives(Disaster.COLD_RESTART);
    }
  }

  @Test
  void foreverIsAValidLimit() {
    Duration forever = ChronoUnit.FOREVER.getDuration();
    try (SimulatedCluster cluster = SimulatedCluster.of(1).register(SLEEPER).build().open()) {
      var client = cluster.client();
      var limited = client.with(StartOptions.DEFAULT.withTimeout(forever));
      var daily = new ScheduleTiming.Every(Duration.ofDays(1));
      var catchUp = ScheduleOptions.DEFAULT.withCatchUp(forever);
      assertAll(
          () -> client.queues().put("q", QueueLimits.NONE.withLongSleep(forever)),
          () -> client.schedules().put("s", daily, "sleeper", "0", catchUp),
          () -> assertThat(limited.start(SLEEPER, "a", 1).result()).isEqualTo("awake"),
          () -> assertThat(client.list(RunFilter.ALL.withStuckFor(forever)).runs()).isEmpty(),
          () -> assertThat(client.list(RunFilter.ALL).runs()).hasSizeBetween(10, 11));
    }
  }

  @Test
  void aRetryDelayBeyondTheDeadlineFailsTheEffect() {
    AtomicInteger attempts = new AtomicInteger();
    var type =
        WorkflowType.of(
            "late",
            1,
            Duration.class,
            String.class,
            (context, delay) ->
                context
                    .<String>sideEffect(
                        "call",
                        String.class,
                        _ -> {
                          attempts.incrementAndGet();
                          throw new RetryLaterException(delay, new IllegalStateException("closed"));
                        })
                    .withRetry(RetryPolicy.exponential(3, Duration.ofSeconds(1)))
                    .withTotalTimeout(Duration.ofHours(1))
                    .call());
    try (SimulatedCluster cluster = SimulatedCluster.of(1).register(type).build().open()) {
      assertAll(
          Stream.of(
                  Duration.ofDays(1),
                  Duration.ofMillis(Long.MAX_VALUE),
                  ChronoUnit.FOREVER.getDuration())
              .map(delay ->
                  () ->
                      assertThatThrownBy(() ->
                              cluster
                                  .client()
                                  .start(type, "w" + delay, delay)
                                  .result(Duration.ofHours(2)))
                          .isInstanceOf(WorkflowFailedException.class)
                          .hasMessageContaining("closed")));
      assertThat(attempts).hasValue(3);
    }
  }
}
