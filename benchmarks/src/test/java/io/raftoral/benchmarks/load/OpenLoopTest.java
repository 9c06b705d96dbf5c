package io.raftoral.benchmarks.load;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.benchmarks.load.OpenLoop.Sample;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class OpenLoopTest {
  @Test
  void operationsStartWhileEarlierOnesAreUnfinished() {
    CompletableFuture<String> stalled = new CompletableFuture<>();
    AtomicInteger started = new AtomicInteger();
    long startNanos = System.nanoTime();
    try (OpenLoop<String> loop =
        new OpenLoop<>(
            1_000,
            () -> {
              started.incrementAndGet();
              return stalled;
            })) {
      Await.until("51 operations", () -> started.get() > 50);
      stalled.complete("done");

      List<Sample<String>> samples = loop.samples(startNanos, System.nanoTime());
      assertThat(samples).hasSizeGreaterThanOrEqualTo(50);
      assertThat(samples.getFirst().latencyNanos()).isGreaterThan(49_000_000);
    }
  }

  @Test
  void percentilesUseTheNearestRank() {
    List<Sample<String>> samples =
        LongStream.of(5, 1, 4, 2, 3).mapToObj(ms -> new Sample<>("", ms * 1_000_000)).toList();

    assertThat(OpenLoop.percentileMs(samples, 50)).isEqualTo(3);
    assertThat(OpenLoop.percentileMs(samples, 90)).isEqualTo(5);
  }
}
