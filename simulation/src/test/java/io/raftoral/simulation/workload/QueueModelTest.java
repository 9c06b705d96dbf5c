package io.raftoral.simulation.workload;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.simulation.check.Marks;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.engine.state.model.PermitReuse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class QueueModelTest {
  private static final QueueEntry PLAIN = QueueEntry.in("queue");
  private static final QueueLimits TEN_A_SECOND =
      QueueLimits.NONE.withRate(10, Duration.ofSeconds(1)).withBurst(2);

  private final List<String> broken = new ArrayList<>();
  private final QueueModel model =
      new QueueModel((invariant, node, expected, actual) -> broken.add(expected), new Marks());

  private void take(QueueEntry entry, String... ids) {
    for (String id : ids) {
      model.enqueue(id, entry);
    }
  }

  private void begin(long nowMs, String... ids) {
    for (String id : ids) {
      model.dispatch(id, nowMs);
    }
  }

  /** Asserts that no rule was violated so far, and that the step violates exactly this one. */
  private void breaks(String rule, Runnable step) {
    assertThat(broken).isEmpty();
    step.run();
    assertThat(broken).hasSize(1);
    assertThat(broken.removeFirst()).contains(rule);
  }

  @Test
  void aWorkflowIsEnqueuedOnceAndStartsOnce() {
    take(PLAIN, "a");
    begin(0, "a");
    breaks("to be dispatched once", () -> begin(0, "a"));
    model.ends("a", false);
    assertThat(model.counts()).isEqualTo(new QueueModel.Counts(0, 0, 1));
    breaks("taken once", () -> take(PLAIN, "a"));
  }

  @Test
  void workflowThatIsLeftWaitingOrDroppedIsFound() {
    model.put(QueueLimits.atMost(1));
    take(PLAIN, "a", "b");
    begin(0, "a");
    model.settled();
    model.ends("a", false);
    breaks("when there is capacity", model::settled);
    breaks("to wait until it begins", () -> model.ends("b", true));
  }

  @Test
  void loweredLimitHoldsFromThenOn() {
    model.put(QueueLimits.atMost(3));
    take(PLAIN, "a", "b", "c");
    begin(0, "a", "b");
    model.put(QueueLimits.atMost(1));
    model.ends("a", false);
    breaks("1 to run at a time", () -> begin(0, "c"));
  }

  @Test
  void thePerKeyLimitDoesNotApplyToUnkeyedWorkflows() {
    model.put(QueueLimits.NONE.withRunningPerKey(1));
    take(PLAIN, "a", "b");
    begin(0, "a", "b");
    take(PLAIN.withKey("k"), "c", "d");
    begin(0, "c");
    model.settled();
    breaks("of a key to run", () -> begin(0, "d"));
  }

  @Test
  void rateAllowsItsBurstAndNotAMillisecondMore() {
    model.put(TEN_A_SECOND);
    take(PLAIN, "a", "b", "c", "d");
    begin(0, "a", "b");
    begin(100, "c");
    model.put(TEN_A_SECOND.withRunning(9));
    breaks("the rate", () -> begin(199, "d"));
  }

  @Test
  void idleTimeAccruesAtMostTheBurstAndARateChangeResetsTheCount() {
    model.put(TEN_A_SECOND);
    take(PLAIN, "a", "b", "c", "d", "e");
    begin(0, "a");
    begin(9_000, "b", "c");
    breaks("the rate", () -> begin(9_000, "d"));
    model.put(TEN_A_SECOND.withBurst(1));
    begin(9_000, "e");
    assertThat(broken).isEmpty();
  }

  @Test
  void overtakingWithinAPerKeyQueueIsDetected() {
    take(PLAIN, "a", "b");
    breaks("order of their starts", () -> begin(0, "b"));
  }

  @Test
  void keysAreServedRoundRobin() {
    take(PLAIN.withKey("many"), "a", "b", "c");
    take(PLAIN.withKey("few"), "x", "y");
    begin(0, "a", "x", "b");
    breaks("take turns", () -> begin(0, "c"));
  }

  @Test
  void higherPriorityGoesFirstUnlessItsKeyIsAtItsLimit() {
    model.put(QueueLimits.NONE.withRunningPerKey(1));
    take(PLAIN, "a", "b");
    take(PLAIN.withKey("k").withPriority(1), "x", "y");
    begin(0, "x", "a");
    model.ends("x", false);
    breaks("better priority", () -> begin(0, "b"));
  }

  private void giveNinePlacesPast(String id) {
    take(PLAIN.withPriority(9), id);
    take(PLAIN, "1", "2", "3", "4", "5", "6", "7", "8", "9", "10");
    begin(0, "1", "2", "3", "4", "5", "6", "7", "8", "9");
  }

  @Test
  void everyTenthPermitGoesToTheOldestWaiter() {
    giveNinePlacesPast("old");
    begin(0, "old", "10");
    assertThat(broken).isEmpty();
  }

  @Test
  void grantingTheTenthPermitByPriorityIsDetected() {
    giveNinePlacesPast("old");
    breaks("every tenth permit", () -> begin(0, "10"));
  }

  @Test
  void aDeduplicationKeyIsHeldOnlyWhileItsWorkflowIsQueued() {
    QueueEntry entry = PLAIN.withDeduplicationKey("cart");
    take(entry, "a");
    model.refusesAsDuplicate("b", entry);
    begin(0, "a");
    breaks("to be free", () -> model.refusesAsDuplicate("b", entry));
    take(entry, "b");
    breaks("one workflow to wait", () -> take(entry, "c"));
  }

  @Test
  void aPausedQueueAcceptsWorkflowsButStartsNone() {
    model.pause();
    take(PLAIN, "a", "b");
    model.settled();
    breaks("paused", () -> begin(0, "a"));
    model.resume();
    begin(0, "b");
    assertThat(broken).isEmpty();
  }

  @Test
  void aDrainingQueueStartsWorkflowsButAcceptsNone() {
    take(PLAIN, "a");
    model.drain();
    begin(0, "a");
    model.refusesAsDraining("b");
    breaks("to accept nothing", () -> take(PLAIN, "b"));
    model.resume();
    breaks("does not drain", () -> model.refusesAsDraining("c"));
  }

  @Test
  void aPurgeEndsTheCurrentlyQueuedWorkflows() {
    model.pause();
    take(PLAIN, "a");
    model.purge("first");
    model.ends("a", true);
    take(PLAIN, "b");
    model.purge("first");
    model.settled();
    model.purge("second");
    breaks("to end all queued workflows", model::settled);
    model.resume();
    breaks("never to be dispatched", () -> begin(0, "b"));
  }

  @Test
  void aStartIsRejectedOnlyWhileTheQueueIsFull() {
    model.put(QueueLimits.NONE.withWaiting(2));
    take(PLAIN, "a");
    breaks("until 2 wait", () -> model.refusesAsFull("b"));
    breaks("not full", () -> model.refuses("b"));
    take(PLAIN, "b");
    model.refusesAsFull("c");
    model.enqueueChild("a/1", PLAIN);
    model.requeue("a");
    breaks("2 to wait at most", () -> take(PLAIN, "c"));
  }

  @Test
  void aPermitIsReleasedForALongSleepButNotForAQueuedEffect() {
    model.put(QueueLimits.atMost(1));
    take(PLAIN, "a", "b");
    begin(0, "a");
    model.sleeps("a", Long.MAX_VALUE, false);
    model.put(QueueLimits.atMost(1).withLongSleep(Duration.ofSeconds(1)));
    model.sleeps("a", 999, false);
    model.sleeps("a", Long.MAX_VALUE, true);
    model.settled();
    model.sleeps("a", 1_000, false);
    breaks("when there is capacity", model::settled);
    assertThat(model.isOpen("a")).isTrue();
  }

  @Test
  void aRestartKeepsARunningWorkflowsPermitAndRequeuesOthers() {
    take(PLAIN, "a", "b", "c");
    begin(0, "a");
    model.restartWithoutQueueing("a");
    breaks("without waiting again", () -> model.requeue("a"));
    breaks("to wait for a permit", () -> model.restartWithoutQueueing("b"));
    model.ends("a", false);
    breaks("to wait for a permit", () -> model.restartWithoutQueueing("a"));
    model.requeue("b");
    breaks("order of their starts", () -> begin(0, "b"));
  }

  @Test
  void permitReuseStaysWithinOnePerKeyQueueAndIsBriefIfAnotherWaits() {
    take(PLAIN, "a", "b");
    model.allowReuse("a", PermitReuse.ONE_BATCH);
    model.put(QueueLimits.atMost(1));
    begin(0, "a");
    model.allowReuse(PermitReuse.ONE_BATCH);
    model.settled();
    take(PLAIN.withPriority(1), "c");
    breaks("to be short", model::settled);
    breaks("ahead of another subqueue", () -> model.allowReuse("c", PermitReuse.BRIEF));
  }
}
