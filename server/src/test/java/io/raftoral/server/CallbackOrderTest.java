package io.raftoral.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Uses only the public API, so that it also runs against other releases. */
class CallbackOrderTest {
  private static final long WORK_NANOS = 200_000;

  @Test
  void shortCallbacksRunOneAtATimeInOrderDespiteABacklog(@TempDir Path root) {
    CompletableFuture<Boolean> registered = new CompletableFuture<>();
    Journal machine =
        new Journal() {
          @Override
          public byte[] apply(byte[] command) {
            // A callback on a completed future would run on the test's thread.
            registered.join();
            return command;
          }
        };
    AtomicInteger finished = new AtomicInteger();
    AtomicInteger outOfTurn = new AtomicInteger();
    try (TestServers servers = new TestServers(root, 1)) {
      RaftServer server =
          servers.start(
              "n1",
              builder -> builder.stateMachine(machine).requestTimeout(Duration.ofMinutes(10)));
      List<CompletableFuture<?>> callbacks = new ArrayList<>();
      for (int i = 0; i < 5_000; i++) {
        int number = i;
        callbacks.add(
            server
                .submit(new byte[1])
                .thenRun(() -> {
                  outOfTurn.addAndGet(finished.get() == number ? 0 : 1);
                  compute();
                  finished.incrementAndGet();
                }));
      }
      registered.complete(true);
      callbacks.forEach(CompletableFuture::join);
    }
    assertThat(outOfTurn).hasValue(0);
  }

  private static void compute() {
    long start = System.nanoTime();
    while (System.nanoTime() - start < WORK_NANOS) {
      Thread.onSpinWait();
    }
  }
}
