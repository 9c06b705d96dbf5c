package io.raftoral.workflow.internal.engine.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class WakeupTest {
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aWakeupSurvivesAnotherWaitBeforeThePark(boolean platform) {
    CompletableFuture<Boolean> reply = new CompletableFuture<>();
    CompletableFuture<Boolean> resumed = new CompletableFuture<>();
    try (VirtualThreadRuntime runtime = new VirtualThreadRuntime("test")) {
      Runnable waiter =
          () -> {
            reply.join();
            // As in a contended ShortLock.
            LockSupport.parkNanos(1);
            runtime.park();
            resumed.complete(true);
          };
      (platform ? runtime.spawnPlatform("w", waiter) : runtime.spawn("w", waiter)).wake();
      reply.complete(true);

      assertThat(resumed).succeedsWithin(Duration.ofMinutes(1));
    }
  }
}
