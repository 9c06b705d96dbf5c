package io.raftoral.workflow.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.wire.Format;
import io.raftoral.workflow.wire.Request;
import io.raftoral.workflow.wire.Request.ChangeQueue.Kind;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A restarted run gets the full timeout of its start again. */
class RestartTimeoutTest extends QueueScenarios {
  private static final long MINUTE = 60_000;
  private static final long TIMEOUT = 10 * MINUTE;
  private static final QueueEntry QUEUE = QueueEntry.in("q");

  /** Its runs never finish. With the input "continue", they first continue as new after four minutes. */
  private TestCluster open(int format) {
    TestCluster three =
        open(
            format,
            type(
                (context, input) -> {
                  if (input.equals("continue")) {
                    context.sleep(Duration.ofMinutes(4));
                    return context.continueAsNew("wait");
                  }
                  return context.receive("never", String.class);
                }));
    putQueue(three, "q", QueueLimits.atMost(1));
    return three;
  }

  private void restart(TestCluster three, long position) {
    accepted(three, new Request.Restart("w", position, 0, requestId()));
  }

  private static void assertTimesOutAfter(TestCluster three, long ms) {
    three.advance(ms - 5_000);
    assertThat(status(three, "w")).as("shortly before the deadline").isEqualTo(RunStatus.RUNNING);
    three.advance(10_000);
    assertThat(status(three, "w")).isEqualTo(RunStatus.TIMED_OUT);
    assertReplicasAgree(three);
  }

  @ParameterizedTest
  @EnumSource
  void aRestartedRunTimesOutAndReleasesItsPermit(Trouble trouble) {
    TestCluster three = open(Format.NEWEST);
    accepted(three, start("w", "wait", QUEUE, TIMEOUT, 0));
    accepted(three, start("next", "wait", QUEUE));
    three.advance(7 * MINUTE);
    restart(three, 0);
    make(trouble, three);
    assertTimesOutAfter(three, TIMEOUT);
    assertThat(three.describe(1, "next").activities().getFirst().kind()).isEqualTo("signal");
  }

  @Test
  void aRunThatTimedOutGetsItsFullTimeoutAgain() {
    TestCluster three = open(Format.NEWEST);
    accepted(three, start("w", "continue", null, TIMEOUT, 0));
    assertTimesOutAfter(three, TIMEOUT);
    restart(three, 0);
    assertTimesOutAfter(three, TIMEOUT);
  }

  @Test
  void timeInTheQueueDoesNotCount() {
    TestCluster three = open(Format.NEWEST);
    changeQueue(three, "q", Kind.PAUSE);
    accepted(three, start("w", "wait", QUEUE, TIMEOUT, 0));
    restart(three, 0);
    three.advance(2 * TIMEOUT);
    changeQueue(three, "q", Kind.RESUME);
    assertTimesOutAfter(three, TIMEOUT);
  }

  @Test
  void theRestOfAStartDelayDoesNotCount() {
    TestCluster three = open(Format.NEWEST);
    accepted(three, start("w", "wait", null, TIMEOUT, 30 * MINUTE));
    three.advance(5 * MINUTE);
    restart(three, 1);
    assertTimesOutAfter(three, 25 * MINUTE + TIMEOUT);
  }

  @Test
  void aRunWithoutATimeoutGetsNone() {
    TestCluster three = open(Format.NEWEST);
    accepted(three, start("w", "wait", QUEUE));
    restart(three, 0);
    three.advance(3 * TIMEOUT);
    assertThat(status(three, "w")).isEqualTo(RunStatus.RUNNING);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theTimeoutOfARunFromBeforeTheUpgradeIsRecovered(boolean queued) {
    TestCluster three = open(Format.THIRD);
    accepted(three, start("w", "continue", queued ? QUEUE : null, TIMEOUT, 0));
    three.advance(6 * MINUTE);
    upgrade(three);
    restart(three, 0);
    assertTimesOutAfter(three, TIMEOUT);
  }

  @Test
  void aMixedClusterRestartsAsTheOlderReleaseDoesAlsoWhenItsLogIsReplayed() {
    TestCluster three = open(Format.THIRD);
    accepted(three, start("w", "wait", null, TIMEOUT, 0));
    restart(three, 0);
    upgrade(three);
    three.advance(2 * TIMEOUT);
    assertThat(status(three, "w")).isEqualTo(RunStatus.RUNNING);
    assertReplicasAgree(three);
  }
}
