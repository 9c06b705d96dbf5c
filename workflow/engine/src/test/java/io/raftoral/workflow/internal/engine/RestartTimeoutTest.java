package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.internal.wire.Request.ChangeQueue.Kind;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * A restarted run gets the full timeout of its start again.
 *
 * <p>{@link Scenarios#make} injects a leader crash, a full restart or a snapshot installation.
 */
class RestartTimeoutTest extends QueueScenarios {
  private static final long MINUTE = 60_000;
  private static final long TIMEOUT = 10 * MINUTE;
  private static final QueueEntry QUEUE = QueueEntry.in("q");

  /**
   * Starts a cluster whose runs never finish. With the input "continue", they first continue as new
   * after four minutes.
   */
  private TestCluster open() {
    TestCluster testCluster =
        three(
            type((context, input) -> {
              if (input.equals("continue")) {
                context.sleep(Duration.ofMinutes(4));
                return context.continueAsNew("wait");
              }
              return context.receive("never", String.class);
            }));
    putQueue(testCluster, "q", QueueLimits.atMost(1));
    return testCluster;
  }

  private void restart(TestCluster testCluster, long position) {
    accepted(testCluster, new Request.Restart("w", position, 0, requestId()));
  }

  private static void assertTimesOutAfter(TestCluster testCluster, long ms) {
    testCluster.advance(ms - 5_000);
    assertThat(status(testCluster, "w"))
        .as("shortly before the deadline")
        .isEqualTo(RunStatus.RUNNING);
    testCluster.advance(10_000);
    assertThat(status(testCluster, "w")).isEqualTo(RunStatus.TIMED_OUT);
    assertReplicasAgree(testCluster);
  }

  @ParameterizedTest
  @EnumSource
  void aRestartedRunTimesOutAndReleasesItsPermit(Trouble trouble) {
    TestCluster testCluster = open();
    accepted(testCluster, start("w", "wait", QUEUE, TIMEOUT, 0));
    accepted(testCluster, start("next", "wait", QUEUE));
    testCluster.advance(7 * MINUTE);
    restart(testCluster, 0);
    make(trouble, testCluster);
    assertTimesOutAfter(testCluster, TIMEOUT);
    assertThat(testCluster.describe(1, "next").activities().getFirst().kind()).isEqualTo("signal");
  }

  @Test
  void aRunThatTimedOutGetsItsFullTimeoutAgain() {
    TestCluster testCluster = open();
    accepted(testCluster, start("w", "continue", null, TIMEOUT, 0));
    assertTimesOutAfter(testCluster, TIMEOUT);
    restart(testCluster, 0);
    assertTimesOutAfter(testCluster, TIMEOUT);
  }

  @Test
  void timeInTheQueueDoesNotCount() {
    TestCluster testCluster = open();
    changeQueue(testCluster, "q", Kind.PAUSE);
    accepted(testCluster, start("w", "wait", QUEUE, TIMEOUT, 0));
    restart(testCluster, 0);
    testCluster.advance(2 * TIMEOUT);
    changeQueue(testCluster, "q", Kind.RESUME);
    assertTimesOutAfter(testCluster, TIMEOUT);
  }

  @Test
  void theRestOfAStartDelayDoesNotCount() {
    TestCluster testCluster = open();
    accepted(testCluster, start("w", "wait", null, TIMEOUT, 30 * MINUTE));
    testCluster.advance(5 * MINUTE);
    restart(testCluster, 1);
    assertTimesOutAfter(testCluster, 25 * MINUTE + TIMEOUT);
  }

  @Test
  void aRunWithoutATimeoutGetsNone() {
    TestCluster testCluster = open();
    accepted(testCluster, start("w", "wait", QUEUE));
    restart(testCluster, 0);
    testCluster.advance(3 * TIMEOUT);
    assertThat(status(testCluster, "w")).isEqualTo(RunStatus.RUNNING);
  }
}
