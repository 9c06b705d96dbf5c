package io.raftoral.benchmarks.workflow;

import io.raftoral.workflow.internal.weave.Journaled;
import io.raftoral.workflow.internal.weave.Twin;
import io.raftoral.workflow.internal.weave.Woven;
import java.util.concurrent.TimeUnit;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.Warmup;

/**
 * Measures the overhead that bytecode weaving adds to {@code count++} on a replicated field.
 * Weaving rewrites the workflow class so that it reports each assignment to its run. This class
 * stands in for the run, so the cost of the checkpoint itself is excluded.
 */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@Warmup(iterations = 5, time = 1)
@Measurement(iterations = 5, time = 1)
@Fork(1)
public class FieldWriteBenchmark implements Journaled {
  private final IntSupplier plain = new CountingWorkflow();
  private final IntSupplier wovenOutsideRun = woven();
  private final IntSupplier wovenInRun = woven();

  /** Prevents the JIT compiler from eliminating the assignment. */
  public @Nullable Object last;

  /** Attaches one instance to a run whose journal accepts every assignment immediately. */
  @Setup
  public void join() {
    ((Woven) wovenInRun).raftoral$run(this);
  }

  private static IntSupplier woven() {
    try {
      return (IntSupplier) Twin.of(CountingWorkflow.class).getDeclaredConstructor().newInstance();
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException(e);
    }
  }

  @Override
  public void assign(
      String variable, Class<?> type, @Nullable Object present, @Nullable Object assigned) {
    last = assigned;
  }

  /** The baseline: the class without weaving. */
  @Benchmark
  public int plain() {
    return plain.getAsInt();
  }

  /** Woven, on an object that belongs to no run. */
  @Benchmark
  public int wovenOutsideRun() {
    return wovenOutsideRun.getAsInt();
  }

  /** Woven and attached to a run, up to the point where the engine would create the checkpoint. */
  @Benchmark
  public int wovenInRun() {
    return wovenInRun.getAsInt();
  }
}
