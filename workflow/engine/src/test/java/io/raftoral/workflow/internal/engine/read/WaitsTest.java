package io.raftoral.workflow.internal.engine.read;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.storage.memory.MemoryDisk;
import io.raftoral.storage.memory.MemoryStateStore;
import io.raftoral.workflow.NodeStoppedException;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.internal.engine.cluster.WorkflowTypes;
import io.raftoral.workflow.internal.engine.state.codec.KeyLayout;
import io.raftoral.workflow.internal.engine.state.store.StateReader;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Format;
import io.raftoral.workflow.internal.wire.Result;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Tests how callers that wait for a run's result are notified. */
class WaitsTest {
  private final Waits.Waiters<Integer, String> waiters = new Waits.Waiters<>();

  @Test
  void allWaitersInTheRangeAreNotified() {
    CompletableFuture<String> one = waiters.add(1);
    CompletableFuture<String> same = waiters.add(1);
    CompletableFuture<String> two = waiters.add(2);
    CompletableFuture<String> three = waiters.add(3);
    waiters.complete(1, 3, "here");
    assertThat(one).isCompletedWithValue("here");
    assertThat(same).isCompletedWithValue("here");
    assertThat(two).isCompletedWithValue("here");
    assertThat(three).isNotDone();
    assertThat(waiters.keys()).containsExactly(3);
  }

  @Test
  void cancellingRemovesOnlyThatWaiter() {
    CompletableFuture<String> cancelledWait = waiters.add(1);
    CompletableFuture<String> remainingWait = waiters.add(1);
    cancelledWait.cancel(false);
    assertThat(waiters.keys()).containsExactly(1);
    waiters.complete(1, 2, "here");
    assertThat(remainingWait).isCompletedWithValue("here");
    waiters.add(2).cancel(false);
    assertThat(waiters.keys()).isEmpty();
  }

  @Test
  void allWaitersAreNotifiedOfShutdown() {
    CompletableFuture<String> waiting = waiters.add(1);
    waiters.fail(new NodeStoppedException("n1 was stopped"));
    assertThat(waiting).isCompletedExceptionally();
    assertThat(waiters.keys()).isEmpty();
  }

  /** A lagging node may have the earlier run's result, and not yet know that the ID was reused. */
  @Test
  void theEndOfAnEarlierRunDoesNotCompleteTheWait() {
    StateReader emptyState =
        new StateReader(new KeyLayout(1), new MemoryStateStore(new MemoryDisk()));
    Waits waits =
        new Waits(
            emptyState,
            (id, run) -> false,
            new WorkflowTypes(List.of()),
            watch -> Answer.unknown(watch.workflowId()));
    CompletableFuture<RunEnd> second = waits.awaitEnd("a", 2);
    CompletableFuture<RunEnd> other = waits.awaitEnd("aa");
    waits.onRunEnded(
        new RunEnd("a", 1, RunStatus.COMPLETED, new Result.Value(new byte[] {'1'}), Format.NEWEST));
    assertThat(second).isNotDone();

    // The awaited run may have continued as new.
    RunEnd third =
        new RunEnd("a", 3, RunStatus.COMPLETED, new Result.Value(new byte[] {'3'}), Format.NEWEST);
    waits.onRunEnded(third);
    assertThat(second).isCompletedWithValue(third);
    assertThat(other).isNotDone();
  }
}
