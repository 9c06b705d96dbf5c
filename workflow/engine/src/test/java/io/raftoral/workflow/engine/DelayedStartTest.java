package io.raftoral.workflow.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.IdReuse;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.wire.Answer;
import io.raftoral.workflow.wire.Request;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** Runs with a start delay. */
class DelayedStartTest extends Scenarios {
  private static final long WEEK_MS = Duration.ofDays(7).toMillis();

  private final AtomicInteger reminders = new AtomicInteger();

  private TestCluster reminding() {
    TestCluster three =
        three(
            type(
                (context, input) -> {
                  Instant began = context.now();
                  context
                      .sideEffect("remind", Integer.class, effect -> reminders.incrementAndGet())
                      .call();
                  String more = context.poll("more", String.class).orElse("");
                  return input.equals("again") ? context.continueAsNew("in") : began + more;
                }));
    three.announceAll();
    return three;
  }

  private static CompletableFuture<Answer> start(
      TestCluster three, long delayMs, long timeoutMs, String input) {
    Request.Start start =
        new Request.Start("w", 0, "w", json("\"" + input + "\""), timeoutMs, Map.of(), delayMs);
    CompletableFuture<Answer> started =
        three
            .engine(three.leader())
            .requests()
            .execute(new Request.StartAgain(start, "r", IdReuse.NEVER, "", new byte[0]));
    three.settle();
    return started;
  }

  private static RunStatus status(TestCluster three) {
    return three.describe(three.leader(), "w").summary().status();
  }

  @Test
  void theCodeStartsAfterTheDelayDespiteNodeFailures() {
    for (Trouble trouble : Trouble.values()) {
      reminders.set(0);
      TestCluster three = reminding();
      Instant due = Instant.ofEpochMilli(three.runtime.nowMs() + WEEK_MS);
      assertThat(start(three, WEEK_MS, Request.Start.NO_TIMEOUT, "in")).isCompleted();
      three.advance(WEEK_MS / 2);
      make(trouble, three);
      assertThat(start(three, WEEK_MS, Request.Start.NO_TIMEOUT, "in"))
          .as("once more")
          .isCompleted();
      send(three, "more", "r1", "!", false);
      three.advance(WEEK_MS / 2 - 1_000);
      assertThat(reminders).as("%s", trouble).hasValue(0);
      assertThat(status(three)).isEqualTo(RunStatus.RUNNING);

      three.advance(2_000);
      assertThat(reminders).as("%s", trouble).hasValue(1);
      String result =
          String.valueOf(three.describe(three.leader(), "w").result()).replace("\"", "");
      assertThat(result).endsWith("!");
      assertThat(Instant.parse(result.replace("!", ""))).isBetween(due, due.plusSeconds(1));
      assertThat(three.digests()).containsOnly(three.digests().getFirst());
    }
  }

  @Test
  void aRunCancelledDuringItsDelayNeverStarts() {
    TestCluster three = reminding();
    var _ = start(three, WEEK_MS, Request.Start.NO_TIMEOUT, "in");
    var cancelled =
        three.engine(1).requests().execute(new Request.Cancel("w", "r1", "paid", false));
    three.settle();
    assertThat(cancelled).isCompleted();
    assertThat(status(three)).isEqualTo(RunStatus.CANCELLED);
    three.advance(2 * WEEK_MS);
    assertThat(reminders).hasValue(0);
  }

  @Test
  void theTimeoutCountsFromTheEndOfTheDelay() {
    TestCluster three = reminding();
    var _ = start(three, WEEK_MS, 60_000, "in");
    three.advance(WEEK_MS + 10_000);
    assertThat(status(three)).isEqualTo(RunStatus.COMPLETED);
  }

  @Test
  void aSuccessorRunIsNotDelayed() {
    TestCluster three = reminding();
    var _ = start(three, WEEK_MS, Request.Start.NO_TIMEOUT, "again");
    three.advance(WEEK_MS + 1_000);
    assertThat(reminders).as("with the run that it continues as").hasValue(2);
    assertThat(status(three)).isEqualTo(RunStatus.COMPLETED);
  }

  @Test
  void aRestartWaitsOnlyForWhatIsLeftOfTheDelay() {
    for (int position = 0; position <= 3; position++) {
      reminders.set(0);
      TestCluster three = reminding();
      var _ = start(three, WEEK_MS, Request.Start.NO_TIMEOUT, "in");
      three.advance(WEEK_MS + 1_000);
      var restarted =
          three.engine(1).requests().execute(new Request.Restart("w", position, 0, "r" + position));
      three.settle();
      assertThat(restarted)
          .as("from position %s", position)
          .isCompletedWithValueMatching(any -> true);
      three.advance(1_000);
      assertThat(status(three)).as("from position %s", position).isEqualTo(RunStatus.COMPLETED);
      assertThat(three.node(2).blocked).isEmpty();
      assertThat(reminders).hasValue(2);
    }
  }

  @Test
  void aDelayIsRejectedWhileAMemberRunsAnOlderRelease() {
    TestCluster three = three(type((context, input) -> input));
    CompletableFuture<Answer> refused = start(three, 1, Request.Start.NO_TIMEOUT, "in");
    assertThat(refused).isCompletedExceptionally();
    assertThat(refused.exceptionNow())
        .hasMessageContaining("needs every member of the cluster to run a newer release");
    three.announceAll();
    assertThat(start(three, 1, Request.Start.NO_TIMEOUT, "in")).isCompleted();
    assertThat(start(three, -1, Request.Start.NO_TIMEOUT, "in").exceptionNow())
        .hasMessageContaining("the delay of a run must be 0 to");
  }
}
