package io.raftoral.benchmarks.load;

import java.time.Duration;
import java.util.List;
import java.util.NavigableMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Starts operations at a fixed rate until it is closed, however many are unfinished. Latency counts
 * from the scheduled start, so a stall of the generator hides nothing.
 *
 * @param <R> the result of an operation, which also describes its failure or timeout
 */
public final class OpenLoop<R> implements AutoCloseable {
  private final ExecutorService thread = Executors.newSingleThreadExecutor();
  private final NavigableMap<Long, CompletableFuture<Sample<R>>> byStartNanos =
      new ConcurrentSkipListMap<>();
  private final Future<?> generator;

  /** A finished operation. */
  public record Sample<R>(R result, long latencyNanos) {}

  /** Starts the load. {@code operation} must not block. */
  public OpenLoop(int perSecond, Supplier<CompletableFuture<R>> operation) {
    long periodNanos = TimeUnit.SECONDS.toNanos(1) / perSecond;
    generator =
        thread.submit(() -> {
          for (long nextNanos = System.nanoTime(); !thread.isShutdown(); nextNanos += periodNanos) {
            long dueNanos = nextNanos;
            Thread.sleep(Duration.ofNanos(dueNanos - System.nanoTime()));
            byStartNanos.put(
                dueNanos,
                operation
                    .get()
                    .thenApply(result -> new Sample<>(result, System.nanoTime() - dueNanos)));
          }
          return null;
        });
  }

  /** Waits for the operations that were started between two values of {@link System#nanoTime}. */
  public List<Sample<R>> samples(long fromNanos, long toNanos) {
    if (generator.state() == Future.State.FAILED) {
      throw new IllegalStateException("the load has stopped", generator.exceptionNow());
    }
    return byStartNanos.subMap(fromNanos, toNanos).values().stream()
        .map(CompletableFuture::join)
        .toList();
  }

  /** Returns a latency percentile of at least one sample, by the nearest-rank method. */
  public static double percentileMs(List<? extends Sample<?>> samples, int percentile) {
    long[] nanos = samples.stream().mapToLong(Sample::latencyNanos).sorted().toArray();
    return nanos[Math.ceilDiv(nanos.length * percentile, 100) - 1] / 1e6;
  }

  @Override
  public void close() {
    thread.close();
  }
}
