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
    AtomicReference<Thread> inside = new AtomicReference<>();
    CountDownLatch entered = new CountDownLatch(1);
    Thread outside =
        Thread.ofPlatform()
            .start(
                () -> {
                  synchronized (monitor) {
                    entered.countDown();
                    while (inside.get() == null
                        || inside.get().getState() != Thread.State.BLOCKED) {
                      Thread.onSpinWait();
                    }
                  }
                });
    entered.await();
    List<String> seen = new ArrayList<>();
    var _ =
        threads.spawn(
            "inside",
            () -> {
              inside.set(Thread.currentThread());
              synchronized (monitor) {
                seen.add("entered");
              }
              threads.park();
              seen.add("went on");
            });

    assertThat(turns).hasSize(1);
    turns.remove().run();

    assertThat(seen).containsExactly("entered");
    assertThat(turns).as("as if it had not waited").isEmpty();
    outside.join();
  }
}
