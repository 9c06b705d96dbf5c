package io.raftoral.proto.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the bounded task queue of {@link Workers}. */
@Timeout(60)
class WorkersTest {
  @Test
  void theQueueIsBoundedAndFifoAndFreesCapacityWhenTasksStart() {
    List<Integer> completedTasks = new CopyOnWriteArrayList<>();
    Semaphore taskStarted = new Semaphore(0);
    Semaphore finishFirstTask = new Semaphore(0);
    try (Workers workers = Workers.occasional(2, Thread.ofPlatform().daemon().factory())) {
      workers.execute(() -> {
        taskStarted.release();
        finishFirstTask.acquireUninterruptibly();
      });
      taskStarted.acquireUninterruptibly();
      workers.execute(() -> completedTasks.add(1));
      workers.execute(taskStarted::release);
      try {
        assertThatThrownBy(() -> workers.execute(() -> completedTasks.add(0)))
            .isInstanceOf(RejectedExecutionException.class);
      } finally {
        finishFirstTask.release();
      }
      taskStarted.acquireUninterruptibly();
      workers.execute(() -> completedTasks.add(2));
      workers.execute(() -> completedTasks.add(3));
    }
    assertThat(completedTasks).containsExactly(1, 2, 3);
  }

  @Test
  void aTaskThatGetsNoThreadUsesNoCapacity() throws Exception {
    AtomicBoolean exhausted = new AtomicBoolean(true);
    try (Workers limited =
        Workers.occasional(
            0,
            task -> {
              if (exhausted.getAndSet(false)) {
                throw new OutOfMemoryError("unable to create native thread");
              }
              return Thread.ofPlatform().unstarted(task);
            })) {
      assertThatThrownBy(() -> limited.execute(() -> {})).isInstanceOf(OutOfMemoryError.class);

      assertThat(limited.submit(() -> 1).get()).isOne();
    }
  }
}
