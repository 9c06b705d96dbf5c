package io.raftoral.benchmarks.workflow;

import io.raftoral.workflow.internal.payload.Payloads;
import java.math.BigDecimal;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.Warmup;

/** The cost of checking values for lost state, which format 5 does not do. */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@Warmup(iterations = 5, time = 1)
@Measurement(iterations = 5, time = 1)
@Fork(3)
public class ValuesBenchmark {
  /** The format of the run. */
  @Param({"5", "6"})
  public int format;

  private final ArgumentsBenchmark.Order order =
      new ArgumentsBenchmark.Order(
          "order-4711",
          "Ann Example",
          Instant.EPOCH,
          List.of(
              new ArgumentsBenchmark.Line("tea", 2, BigDecimal.TEN),
              new ArgumentsBenchmark.Line("cup", 1, BigDecimal.ONE)));

  /** Writes and reads a small record, as the owner does with a side effect's result. */
  @Benchmark
  public @Nullable Object recordRoundTrip() {
    Payloads payloads = Payloads.of(format);
    return payloads.decode(
        "order", order.getClass(), payloads.encode("order", order.getClass(), order));
  }
}
