package io.raftoral.workflow.internal.engine.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.internal.engine.runtime.EngineRuntime.EngineThread;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedTransferQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/** Busy workflows do not starve the virtual threads that another thread wakes. */
@Isolated
class WakeupRoundsTest {
  private static final int WORKFLOWS = 100;

  private volatile boolean stopped;

  /** Wakes each workflow as soon as it has finished a step, as an apply thread does. */
  private void keepWorkflowsBusy(VirtualThreadRuntime runtime, CountDownLatch steps) {
    BlockingQueue<Integer> waiting = new LinkedTransferQueue<>();
    List<EngineThread> threads = new ArrayList<>();
    for (int i = 0; i < WORKFLOWS; i++) {
      int workflow = i;
      threads.add(
          runtime.spawn(
              "busy",
              () -> {
                while (!stopped) {
                  for (long start = System.nanoTime(); System.nanoTime() - start < 1_000_000; ) {
                    Thread.onSpinWait();
                  }
                  steps.countDown();
                  waiting.add(workflow);
                  runtime.park();
                }
              }));
    }
    try {
      // One step behind, so that the thread has parked by the time it is woken.
      for (int previous = waiting.take(), next; ; previous = next) {
        next = waiting.take();
        threads.get(previous).wake();
      }
    } catch (InterruptedException _) {
      threads.forEach(EngineThread::wake);
    }
  }

  @Test
  void shadowsAndHostThreadsRunWhileWorkflowsOccupyAllCarriers() throws InterruptedException {
    int appliers = 2 * Runtime.getRuntime().availableProcessors();
    List<Thread> applyThreads = new ArrayList<>();
    try (VirtualThreadRuntime runtime = new VirtualThreadRuntime("n1")) {
      for (int i = 0; i < appliers; i++) {
        CountDownLatch steps = new CountDownLatch(i < 4 ? WORKFLOWS : 0);
        applyThreads.add(Thread.ofPlatform().start(() -> keepWorkflowsBusy(runtime, steps)));
        assertThat(steps.await(1, TimeUnit.MINUTES)).as("the workflows of node %d run", i).isTrue();
      }
      CompletableFuture<Boolean> shadow = new CompletableFuture<>();
      runtime.schedule(0, () -> runtime.spawn("shadow", () -> shadow.complete(true)));

      assertThat(shadow).succeedsWithin(1, TimeUnit.MINUTES);
      assertThat(CompletableFuture.runAsync(() -> {}, Thread::startVirtualThread))
          .succeedsWithin(1, TimeUnit.MINUTES);
    } finally {
      stopped = true;
      applyThreads.forEach(Thread::interrupt);
    }
  }
}
