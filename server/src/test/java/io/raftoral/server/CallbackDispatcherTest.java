package io.raftoral.server;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class CallbackDispatcherTest {
  private final CompletableFuture<Boolean> release = new CompletableFuture<>();

  private static CompletableFuture<?> enqueue(CallbackDispatcher dispatcher, Runnable callback) {
    CompletableFuture<Boolean> source = new CompletableFuture<>();
    CompletableFuture<?> done = dispatcher.dispatch(source).thenRun(callback);
    source.complete(true);
    return done;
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

  @Test
  void aFullBacklogRejectsRequestsUntilItHasDrained() {
    CallbackDispatcher dispatcher = new CallbackDispatcher("test", Duration.ofDays(1).toMillis());
    var blocked = enqueue(dispatcher, release::join);
    byte[] result = new byte[1 << 20];
    var requests =
        Stream.generate(() -> dispatcher.admit(() -> completedFuture(result))).limit(65).toList();
    assertThat(requests.getLast().exceptionNow())
        .isInstanceOfSatisfying(
            NotAppliedException.class,
            refusal ->
                assertThat(refusal.reason()).isEqualTo(NotAppliedException.Reason.OVERLOADED));

    release.complete(true);
    blocked.join();
    requests.subList(0, 64).forEach(CompletableFuture::join);
    assertThat(dispatcher.admit(() -> completedFuture(result)).join()).isSameAs(result);
  }
}
