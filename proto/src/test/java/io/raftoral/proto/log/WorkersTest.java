package io.raftoral.proto.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the bounded task queue of {@link Workers}. */
@Timeout(60)
class WorkersTest {
  @Test
  void theQueueIsBoundedAndFifoAndFreesCapacityWhenTasksStart() {
    List<Integer> done = new CopyOnWriteArrayList<>();
    Semaphore begun = new Semaphore(0);
    Semaphore mayEnd = new Semaphore(0);
    try (Workers workers = Workers.occasional(2, Thread.ofPlatform().daemon().factory())) {
      workers.execute(
          () -> {
            begun.release();
            mayEnd.acquireUninterruptibly();
          });
      begun.acquireUninterruptibly();
      workers.execute(() -> done.add(1));
      workers.execute(begun::release);
      try {
        assertThatThrownBy(() -> workers.execute(() -> done.add(0)))
            .isInstanceOf(RejectedExecutionException.class);
      } finally {
        mayEnd.release();
      }
      begun.acquireUninterruptibly();
      workers.execute(() -> done.add(2));
      workers.execute(() -> done.add(3));
    }
    assertThat(done).containsExactly(1, 2, 3);
  }
}
