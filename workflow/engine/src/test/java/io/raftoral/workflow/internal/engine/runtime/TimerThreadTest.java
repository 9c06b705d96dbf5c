package io.raftoral.workflow.internal.engine.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(300)
class TimerThreadTest {
  private final TimerThread timer = new TimerThread("timer");
  private final BlockingQueue<String> ran = new LinkedBlockingQueue<>();

  @AfterEach
  void close() {
    timer.close();
  }

  @Test
  void tasksRunInOrderUnlessCancelled() throws InterruptedException {
    Semaphore scheduled = new Semaphore(0);
    timer.schedule(0, scheduled::acquireUninterruptibly);
    timer.schedule(Long.MAX_VALUE, () -> ran.add("never due"));
    timer.schedule(-1, () -> ran.add("first"));
    timer.schedule(0, () -> ran.add("cancelled")).cancel();
    timer.schedule(0, () -> ran.add("second"));
    timer.schedule(1, () -> ran.add("third"));
    scheduled.release();

    assertThat(List.of(ran.take(), ran.take(), ran.take()))
        .containsExactly("first", "second", "third");
    assertThat(ran).isEmpty();
  }

  @Test
  void earlierTaskAlwaysWakesTheThread() throws InterruptedException {
    timer.schedule(TimeUnit.DAYS.toMillis(1), () -> {});
    for (int i = 0; i < 2_000; i++) {
      CountDownLatch done = new CountDownLatch(1);
      timer.schedule(0, done::countDown);
      assertThat(done.await(2, TimeUnit.MINUTES)).isTrue();
    }
  }

  @Test
  void failedOrInterruptedTaskDoesNotAffectTheNextOne() throws InterruptedException {
    timer.schedule(
        0,
        () -> {
          Thread.currentThread().interrupt();
          throw new IllegalStateException("expected by the test");
        });
    timer.schedule(0, () -> ran.add("interrupted: " + Thread.interrupted()));

    assertThat(ran.take()).isEqualTo("interrupted: false");
  }

  @Test
  void closeEndsTheThreadAndDropsWaitingTasks() throws InterruptedException {
    CompletableFuture<Thread> thread = new CompletableFuture<>();
    timer.schedule(
        0,
        () -> {
          timer.schedule(0, () -> ran.add("scheduled before"));
          timer.close();
          timer.schedule(0, () -> ran.add("scheduled after"));
          thread.complete(Thread.currentThread());
        });
    thread.join().join();

    assertThat(ran).isEmpty();
  }

  @Test
  void taskThatRunsOutOfMemoryIsReported() throws InterruptedException {
    timer.schedule(
        0,
        () -> {
          throw new OutOfMemoryError("injected");
        });
    timer.schedule(0, () -> ran.add("next"));
    assertThat(ran.take()).isEqualTo("next");
    assertThat(timer.failure()).hasMessage("injected");
  }
}
