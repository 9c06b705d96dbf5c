package io.raftoral.simulation.workload;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.simulation.check.Marks;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.internal.engine.state.model.PermitReuse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class QueueModelTest {
  private static final QueueEntry PLAIN = QueueEntry.in("queue");
  private static final QueueLimits TEN_PER_SECOND =
      QueueLimits.NONE.withRate(10, Duration.ofSeconds(1)).withBurst(2);

  private final List<String> violations = new ArrayList<>();
  private final QueueModel model =
      new QueueModel((invariant, node, expected, actual) -> violations.add(expected), new Marks());

  private void enqueue(QueueEntry entry, String... ids) {
    for (String id : ids) {
      model.enqueue(id, entry);
    }
  }

  private void dispatch(long nowMs, String... ids) {
    for (String id : ids) {
      model.dispatch(id, nowMs);
    }
  }

  /** Asserts that no rule was violated so far, and that the step violates exactly this one. */
  private void assertViolates(String rule, Runnable step) {
    assertThat(violations).isEmpty();
    step.run();
    assertThat(violations).hasSize(1);
    assertThat(violations.removeFirst()).contains(rule);
  }

  @Test
  void aWorkflowIsEnqueuedOnceAndStartsOnce() {
    enqueue(PLAIN, "a");
    dispatch(0, "a");
    assertViolates("to be dispatched once", () -> dispatch(0, "a"));
    model.ends("a", false);
    assertThat(model.counts()).isEqualTo(new QueueModel.Counts(0, 0, 1));
    assertViolates("enqueued once", () -> enqueue(PLAIN, "a"));
  }

  @Test
  void aStarvedOrDroppedWorkflowIsDetected() {
    model.put(QueueLimits.atMost(1));
    enqueue(PLAIN, "a", "b");
    dispatch(0, "a");
    model.settled();
    model.ends("a", false);
    assertViolates("when there is capacity", model::settled);
    assertViolates("to wait until it begins", () -> model.ends("b", true));
  }

  @Test
  void aLoweredLimitAppliesToLaterDispatches() {
    model.put(QueueLimits.atMost(3));
    enqueue(PLAIN, "a", "b", "c");
    dispatch(0, "a", "b");
    model.put(QueueLimits.atMost(1));
    model.ends("a", false);
    assertViolates("1 to run at a time", () -> dispatch(0, "c"));
  }

  @Test
  void thePerKeyLimitDoesNotApplyToUnkeyedWorkflows() {
    model.put(QueueLimits.NONE.withRunningPerKey(1));
    enqueue(PLAIN, "a", "b");
    dispatch(0, "a", "b");
    enqueue(PLAIN.withKey("k"), "c", "d");
    dispatch(0, "c");
    model.settled();
    assertViolates("of a key to run", () -> dispatch(0, "d"));
  }

  @Test
  void theRateLimitAllowsItsBurstButNoEarlyDispatch() {
    model.put(TEN_PER_SECOND);
    enqueue(PLAIN, "a", "b", "c", "d");
    dispatch(0, "a", "b");
    dispatch(100, "c");
    model.put(TEN_PER_SECOND.withRunning(9));
    assertViolates("the rate", () -> dispatch(199, "d"));
  }

  @Test
  void idleTimeAccruesAtMostTheBurstAndARateChangeResetsTheCount() {
    model.put(TEN_PER_SECOND);
    enqueue(PLAIN, "a", "b", "c", "d", "e");
    dispatch(0, "a");
    dispatch(9_000, "b", "c");
    assertViolates("the rate", () -> dispatch(9_000, "d"));
    model.put(TEN_PER_SECOND.withBurst(1));
    dispatch(9_000, "e");
    assertThat(violations).isEmpty();
  }

  @Test
  void overtakingWithinAPerKeyQueueIsDetected() {
    enqueue(PLAIN, "a", "b");
    assertViolates("order of their starts", () -> dispatch(0, "b"));
  }

  @Test
  void keysAreServedRoundRobin() {
    enqueue(PLAIN.withKey("many"), "a", "b", "c");
    enqueue(PLAIN.withKey("few"), "x", "y");
    dispatch(0, "a", "x", "b");
    assertViolates("take turns", () -> dispatch(0, "c"));
  }

  @Test
  void higherPriorityGoesFirstUnlessItsKeyIsAtItsLimit() {
    model.put(QueueLimits.NONE.withRunningPerKey(1));
    enqueue(PLAIN, "a", "b");
    enqueue(PLAIN.withKey("k").withPriority(1), "x", "y");
    dispatch(0, "x", "a");
    model.ends("x", false);
    assertViolates("better priority", () -> dispatch(0, "b"));
  }

  private void grantNinePermitsAheadOf(String id) {
    enqueue(PLAIN.withPriority(9), id);
    enqueue(PLAIN, "1", "2", "3", "4", "5", "6", "7", "8", "9", "10");
    dispatch(0, "1", "2", "3", "4", "5", "6", "7", "8", "9");
  }

  @Test
  void everyTenthPermitGoesToTheOldestWaiter() {
    grantNinePermitsAheadOf("old");
    dispatch(0, "old", "10");
    assertThat(violations).isEmpty();
  }

  @Test
  void grantingTheTenthPermitByPriorityIsDetected() {
    grantNinePermitsAheadOf("old");
    assertViolates("every tenth permit", () -> dispatch(0, "10"));
  }

  @Test
  void aDeduplicationKeyIsHeldOnlyWhileItsWorkflowIsQueued() {
    QueueEntry entry = PLAIN.withDeduplicationKey("cart");
    enqueue(entry, "a");
    model.refusesAsDuplicate("b", entry);
    dispatch(0, "a");
    assertViolates("to be free", () -> model.refusesAsDuplicate("b", entry));
    enqueue(entry, "b");
    assertViolates("one workflow to wait", () -> enqueue(entry, "c"));
  }

  @Test
  void aPausedQueueAcceptsWorkflowsButStartsNone() {
    model.pause();
    enqueue(PLAIN, "a", "b");
    model.settled();
    assertViolates("paused", () -> dispatch(0, "a"));
    model.resume();
    dispatch(0, "b");
    assertThat(violations).isEmpty();
  }

  @Test
  void aDrainingQueueStartsWorkflowsButAcceptsNone() {
    enqueue(PLAIN, "a");
    model.drain();
    dispatch(0, "a");
    model.refusesAsDraining("b");
    assertViolates("to accept nothing", () -> enqueue(PLAIN, "b"));
    model.resume();
    assertViolates("does not drain", () -> model.refusesAsDraining("c"));
  }

  @Test
  void aPurgeEndsTheCurrentlyQueuedWorkflows() {
    model.pause();
    enqueue(PLAIN, "a");
    model.purge("first");
    model.ends("a", true);
    enqueue(PLAIN, "b");
    model.purge("first");
    model.settled();
    model.purge("second");
    assertViolates("to end all queued workflows", model::settled);
    model.resume();
    assertViolates("never to be dispatched", () -> dispatch(0, "b"));
  }

  @Test
  void aStartIsRejectedOnlyWhileTheQueueIsFull() {
    model.put(QueueLimits.NONE.withWaiting(2));
    enqueue(PLAIN, "a");
    assertViolates("until 2 wait", () -> model.refusesAsFull("b"));
    assertViolates("neither full", () -> model.refuses("b"));
    enqueue(PLAIN, "b");
    model.refusesAsFull("c");
    model.enqueueChild("a/1", PLAIN);
    model.requeue("a");
    assertViolates("2 to wait at most", () -> enqueue(PLAIN, "c"));
  }

  @Test
  void aPermitIsReleasedForALongSleepButNotForAQueuedEffect() {
    model.put(QueueLimits.atMost(1));
    enqueue(PLAIN, "a", "b");
    dispatch(0, "a");
    model.sleeps("a", Long.MAX_VALUE, false);
    model.put(QueueLimits.atMost(1).withLongSleep(Duration.ofSeconds(1)));
    model.sleeps("a", 999, false);
    model.sleeps("a", Long.MAX_VALUE, true);
    model.settled();
    model.sleeps("a", 1_000, false);
    assertViolates("when there is capacity", model::settled);
    assertThat(model.isOpen("a")).isTrue();
  }

  @Test
  void aRestartKeepsARunningWorkflowsPermitAndRequeuesOthers() {
    enqueue(PLAIN, "a", "b", "c");
    dispatch(0, "a");
    model.restartWithoutQueueing("a");
    assertViolates("without waiting again", () -> model.requeue("a"));
    assertViolates("to wait for a permit", () -> model.restartWithoutQueueing("b"));
    model.ends("a", false);
    assertViolates("to wait for a permit", () -> model.restartWithoutQueueing("a"));
    model.requeue("b");
    assertViolates("order of their starts", () -> dispatch(0, "b"));
  }

  @Test
  void permitReuseStaysWithinOnePerKeyQueueAndIsBriefIfAnotherWaits() {
    enqueue(PLAIN, "a", "b");
    model.allowReuse("a", PermitReuse.ONE_BATCH);
    model.put(QueueLimits.atMost(1));
    dispatch(0, "a");
    model.allowReuse(PermitReuse.ONE_BATCH);
    model.settled();
    enqueue(PLAIN.withPriority(1), "c");
    assertViolates("to be short", model::settled);
    assertViolates("ahead of another subqueue", () -> model.allowReuse("c", PermitReuse.BRIEF));
  }
}
