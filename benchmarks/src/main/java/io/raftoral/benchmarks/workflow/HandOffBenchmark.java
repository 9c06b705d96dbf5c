package io.raftoral.benchmarks.workflow;

import io.raftoral.workflow.internal.engine.runtime.EngineRuntime;
import io.raftoral.workflow.internal.engine.runtime.VirtualThreadRuntime;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Level;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
import org.openjdk.jmh.annotations.Warmup;

/**
 * Measures the thread handoff when a workflow waits for a checkpoint. The apply thread wakes the
 * workflow's virtual thread, which resumes, requests the next checkpoint and parks again. The score
 * is the time per round trip.
 */
@State(Scope.Benchmark)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.MICROSECONDS)
@Warmup(iterations = 5, time = 1)
@Measurement(iterations = 5, time = 2)
@Fork(1)
public class HandOffBenchmark {
  private final VirtualThreadRuntime runtime = new VirtualThreadRuntime("bench");
  private volatile long applied;
  private volatile long seen;
  private volatile boolean stopped;
  private EngineRuntime.@Nullable EngineThread workflow;

  /** Starts a workflow thread that waits for checkpoints. */
  @Setup(Level.Trial)
  public void start() {
    workflow =
        runtime.spawn(
            "workflow",
            () -> {
              while (!stopped) {
                while (seen == applied && !stopped) {
                  runtime.park();
                }
                seen = applied;
              }
            });
  }

  /** Stops the workflow thread. */
  @TearDown(Level.Trial)
  public void stop() {
    stopped = true;
    wake();
    runtime.close();
  }

  private void wake() {
    if (workflow != null) {
      workflow.wake();
    }
  }

  /** Marks one checkpoint as applied and waits until the workflow has resumed. */
  @Benchmark
  @SuppressWarnings("NonAtomicVolatileUpdate") // One thread writes.
  public long round() {
    long next = applied + 1;
    applied = next;
    wake();
    while (seen != next) {
      Thread.onSpinWait();
    }
    return next;
  }
}
