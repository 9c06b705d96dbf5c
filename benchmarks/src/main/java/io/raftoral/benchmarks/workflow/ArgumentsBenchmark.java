package io.raftoral.benchmarks.workflow;

import io.raftoral.workflow.internal.payload.ArgumentFingerprints;
import io.raftoral.workflow.internal.payload.Payloads;
import io.raftoral.workflow.internal.wire.Format;
import java.lang.reflect.Method;
import java.math.BigDecimal;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.Warmup;

/**
 * The per-node cost of fingerprinting a side effect's arguments, compared with serializing them to
 * JSON once.
 */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@Warmup(iterations = 3, time = 1)
@Measurement(iterations = 5, time = 1)
@Fork(1)
public class ArgumentsBenchmark {
  private static final ArgumentFingerprints.Site CHARGE =
      new ArgumentFingerprints.Site("charge", charge());

  /** How many lines the order has. */
  @Param({"2", "100", "100000"})
  public int lines;

  private Order order = order(0);

  /** A typical service argument. */
  public record Order(String id, String customer, Instant placed, List<Line> lines) {}

  /** An order line. */
  public record Line(String article, int count, BigDecimal price) {}

  private static Method charge() {
    try {
      return ArgumentsBenchmark.class.getDeclaredMethod("charge", Order.class);
    } catch (NoSuchMethodException e) {
      throw new IllegalStateException(e);
    }
  }

  static long charge(Order order) {
    return order.lines.size();
  }

  private static Order order(int lines) {
    return new Order(
        "order-4711",
        "Ann Example",
        Instant.ofEpochSecond(1_700_000_000),
        IntStream.range(0, lines)
            .mapToObj(i -> new Line("article-" + i, i, BigDecimal.valueOf(i, 2)))
            .toList());
  }

  /** Makes the order. */
  @Setup
  public void fill() {
    order = order(lines);
  }

  /** Fingerprints the arguments, as every node does for each side effect. */
  @Benchmark
  public ArgumentFingerprints compared() {
    return CHARGE.of(1, new Object[] {order});
  }

  /** The baseline: serializes the argument to JSON. */
  @Benchmark
  public byte[] json() {
    return Payloads.of(Format.NEWEST).encode("order", Order.class, order);
  }
}
