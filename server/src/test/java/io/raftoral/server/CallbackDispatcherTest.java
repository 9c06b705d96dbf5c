package io.raftoral.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class CallbackDispatcherTest {
  private final CompletableFuture<Boolean> release = new CompletableFuture<>();

  private static CompletableFuture<?> enqueue(CallbackDispatcher dispatcher, Runnable callback) {
    CompletableFuture<Boolean> source = new CompletableFuture<>();
    CompletableFuture<?> done = dispatcher.dispatch(source).thenRun(callback);
    source.complete(true);
    return done;
  }

  @Test
  void futuresCompleteDespiteAShortageOfThreads() {
    AtomicBoolean exhausted = new AtomicBoolean(true);
    CallbackDispatcher limited =
        new CallbackDispatcher(
            "test",
            task -> {
              if (exhausted.get()) {
                throw new OutOfMemoryError("unable to create native thread");
              }
              return Thread.ofPlatform().daemon().unstarted(task);
            });
    var first = limited.dispatch(CompletableFuture.completedFuture(1));
    var second = limited.dispatch(CompletableFuture.completedFuture(2));
    exhausted.set(false);
    var third = limited.dispatch(CompletableFuture.completedFuture(3));

    assertThat(third).succeedsWithin(Duration.ofSeconds(20));
    assertThat(first.join() + second.join()).isEqualTo(3);
  }

  @Test
  void manyCallbacksThatBlockBrieflyDoNotHoldUpLaterFutures() {
    CallbackDispatcher dispatcher = new CallbackDispatcher("test");
    Runnable blocking =
        () -> release.copy().completeOnTimeout(false, 50, TimeUnit.MILLISECONDS).join();
    // One after another, they would take 100 seconds.
    var callbacks = Stream.generate(() -> enqueue(dispatcher, blocking)).limit(2_000).toList();
    assertThat(callbacks.getLast()).succeedsWithin(Duration.ofMinutes(1));
  }

  /** As in 0.6.0, callbacks that cannot keep up fail no request, and do not fall behind forever. */
  @ParameterizedTest
  @ValueSource(ints = {0, 1 << 20})
  @Tag("long")
  void aBacklogOfShortCallbacksIsBoundedInTimeAndBytes(int resultBytes) {
    CallbackDispatcher dispatcher = new CallbackDispatcher("test");
    byte[] result = new byte[resultBytes];
    Runnable brief =
        () -> {
          if (!Thread.currentThread().isVirtual()) {
            var _ = release.copy().completeOnTimeout(false, 3, TimeUnit.MILLISECONDS).join();
          }
        };
    CompletableFuture<Thread> last = new CompletableFuture<>();
    // One after another, the large results would take 6 seconds, and the empty ones a minute.
    for (int i = resultBytes == 0 ? 20_000 : 2_000; i > 0; i--) {
      CompletableFuture<byte[]> source = new CompletableFuture<>();
      last = dispatcher.dispatch(source).thenRun(brief).thenApply(_ -> Thread.currentThread());
      source.complete(result);
    }

    assertThat(last.copy().join().isVirtual()).isTrue();
  }
}
