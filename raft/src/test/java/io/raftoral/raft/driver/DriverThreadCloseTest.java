package io.raftoral.raft.driver;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

/** Tests that closing waits for the state machine, whatever the name of the calling thread. */
class DriverThreadCloseTest {
  @Test
  void anotherThreadOfTheNodeWaitsForTheApplyThread() throws InterruptedException {
    DriverThread host = new DriverThread("n1", DriverConfig.defaults(1), 1, failure -> {});
    CompletableFuture<Boolean> release = new CompletableFuture<>();
    List<String> events = new CopyOnWriteArrayList<>();
    host.runApply(
        1,
        () -> {
          release.join();
          events.add("applied");
        });
    Thread closer =
        Thread.ofPlatform()
            .name("raftoral-n1-listener")
            .start(() -> {
              host.close();
              events.add("closed");
            });
    while (closer.isAlive() && closer.getState() != Thread.State.TIMED_WAITING) {
      Thread.onSpinWait();
    }
    release.complete(true);
    closer.join();
    assertThat(events).containsExactly("applied", "closed");
  }
}
