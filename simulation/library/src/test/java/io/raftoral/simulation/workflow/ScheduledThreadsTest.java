package io.raftoral.simulation.workflow;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

class ScheduledThreadsTest {
  private final Queue<Runnable> turns = new ArrayDeque<>();
  private final ScheduledThreads threads = new ScheduledThreads(turns::add);

  @Test
  void aMonitorHeldByAnExternalThreadDoesNotAffectScheduling() throws InterruptedException {
    Object monitor = new Object();
    AtomicReference<Thread> simulatedThread = new AtomicReference<>();
    CountDownLatch entered = new CountDownLatch(1);
    Thread externalThread =
        Thread.ofPlatform()
            .start(
                () -> {
                  synchronized (monitor) {
                    entered.countDown();
                    while (simulatedThread.get() == null
                        || simulatedThread.get().getState() != Thread.State.BLOCKED) {
                      Thread.onSpinWait();
                    }
                  }
                });
    entered.await();
    List<String> events = new ArrayList<>();
    var _ =
        threads.spawn(
            "inside",
            () -> {
              simulatedThread.set(Thread.currentThread());
              synchronized (monitor) {
                events.add("entered");
              }
              threads.park();
              events.add("went on");
            });

    assertThat(turns).hasSize(1);
    turns.remove().run();

    assertThat(events).containsExactly("entered");
    assertThat(turns).as("waiting for the monitor schedules no extra turn").isEmpty();
    externalThread.join();
  }
}
