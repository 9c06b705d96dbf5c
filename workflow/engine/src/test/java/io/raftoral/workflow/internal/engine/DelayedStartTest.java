package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.IdReuse;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/**
 * Runs with a start delay.
 *
 * <p>{@link Scenarios#make} injects a leader crash, a full restart or a snapshot installation.
 */
class DelayedStartTest extends Scenarios {
  private static final long WEEK_MS = Duration.ofDays(7).toMillis();

  private final AtomicInteger reminders = new AtomicInteger();

  private TestCluster reminderCluster() {
    TestCluster testCluster =
        three(
            type((context, input) -> {
              Instant began = context.now();
              context
                  .sideEffect("remind", Integer.class, effect -> reminders.incrementAndGet())
                  .call();
              String more = context.poll("more", String.class).orElse("");
              return input.equals("again") ? context.continueAsNew("in") : began + more;
            }));
    return testCluster;
  }

  private static CompletableFuture<Answer> start(
      TestCluster testCluster, long delayMs, long timeoutMs, String input) {
    Request.Start start =
        new Request.Start("w", 0, "w", json("\"" + input + "\""), timeoutMs, Map.of(), delayMs);
    CompletableFuture<Answer> started =
        testCluster
            .engine(testCluster.leader())
            .requests()
            .execute(
                new Request.StartAgain(start, "r", IdReuse.NEVER, "", new byte[0], false, null));
    testCluster.settle();
    return started;
  }

  private static RunStatus status(TestCluster testCluster) {
    return testCluster.describe(testCluster.leader(), "w").summary().status();
  }

  @Test
  void theCodeStartsAfterTheDelayDespiteNodeFailures() {
    for (Trouble trouble : Trouble.values()) {
      reminders.set(0);
      TestCluster testCluster = reminderCluster();
      Instant due = Instant.ofEpochMilli(testCluster.runtime.nowMs() + WEEK_MS);
      assertThat(start(testCluster, WEEK_MS, Request.Start.NO_TIMEOUT, "in")).isCompleted();
      testCluster.advance(WEEK_MS / 2);
      make(trouble, testCluster);
      assertThat(start(testCluster, WEEK_MS, Request.Start.NO_TIMEOUT, "in"))
          .as("a repeated start")
          .isCompleted();
      send(testCluster, "more", "r1", "!", false);
      testCluster.advance(WEEK_MS / 2 - 1_000);
      assertThat(reminders).as("%s", trouble).hasValue(0);
      assertThat(status(testCluster)).isEqualTo(RunStatus.RUNNING);

      testCluster.advance(2_000);
      assertThat(reminders).as("%s", trouble).hasValue(1);
      String result =
          String.valueOf(testCluster.describe(testCluster.leader(), "w").result())
              .replace("\"", "");
      assertThat(result).endsWith("!");
      assertThat(Instant.parse(result.replace("!", ""))).isBetween(due, due.plusSeconds(1));
      assertThat(testCluster.digests()).containsOnly(testCluster.digests().getFirst());
    }
  }

  @Test
  void aRunCancelledDuringItsDelayNeverStarts() {
    TestCluster testCluster = reminderCluster();
    var _ = start(testCluster, WEEK_MS, Request.Start.NO_TIMEOUT, "in");
    var cancelled =
        testCluster.engine(1).requests().execute(new Request.Cancel("w", "r1", "paid", false));
    testCluster.settle();
    assertThat(cancelled).isCompleted();
    assertThat(status(testCluster)).isEqualTo(RunStatus.CANCELLED);
    testCluster.advance(2 * WEEK_MS);
    assertThat(reminders).hasValue(0);
  }

  @Test
  void theTimeoutCountsFromTheEndOfTheDelay() {
    TestCluster testCluster = reminderCluster();
    var _ = start(testCluster, WEEK_MS, 60_000, "in");
    testCluster.advance(WEEK_MS + 10_000);
    assertThat(status(testCluster)).isEqualTo(RunStatus.COMPLETED);
  }

  @Test
  void aSuccessorRunIsNotDelayed() {
    TestCluster testCluster = reminderCluster();
    var _ = start(testCluster, WEEK_MS, Request.Start.NO_TIMEOUT, "again");
    testCluster.advance(WEEK_MS + 1_000);
    assertThat(reminders).as("reminders of the run and its successor").hasValue(2);
    assertThat(status(testCluster)).isEqualTo(RunStatus.COMPLETED);
  }

  @Test
  void aRestartWaitsOnlyForWhatIsLeftOfTheDelay() {
    for (int position = 0; position <= 3; position++) {
      reminders.set(0);
      TestCluster testCluster = reminderCluster();
      var _ = start(testCluster, WEEK_MS, Request.Start.NO_TIMEOUT, "in");
      testCluster.advance(WEEK_MS + 1_000);
      var restarted =
          testCluster
              .engine(1)
              .requests()
              .execute(new Request.Restart("w", position, 0, "r" + position));
      testCluster.settle();
      assertThat(restarted)
          .as("from position %s", position)
          .isCompletedWithValueMatching(any -> true);
      testCluster.advance(1_000);
      assertThat(status(testCluster))
          .as("from position %s", position)
          .isEqualTo(RunStatus.COMPLETED);
      assertThat(testCluster.node(2).blocked).isEmpty();
      assertThat(reminders).hasValue(2);
    }
  }
}
