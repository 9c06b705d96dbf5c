package io.raftoral.benchmarks.simulation;

import io.raftoral.simulation.plan.SimPlan;
import io.raftoral.simulation.run.RunResult;
import io.raftoral.simulation.run.Simulation;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.AuxCounters;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.Warmup;

/**
 * Simulates three nodes for ten seconds without faults. {@code events} is events per second,
 * including invariant checks.
 */
@State(Scope.Thread)
@BenchmarkMode(Mode.Throughput)
@OutputTimeUnit(TimeUnit.SECONDS)
@Warmup(iterations = 5, time = 2)
@Measurement(iterations = 5, time = 2)
@Fork(
    value = 1,
    jvmArgsAppend = {"--add-opens=java.base/java.lang=ALL-UNNAMED", "-Djdk.trackAllThreads=false"})
public class SimulatorBenchmark {
  private static final int NODES = 3;
  private static final int SIMULATED_MS = 10_000;

  private long seed;

  /** Counters that JMH reports with the score. */
  @State(Scope.Thread)
  @AuxCounters(AuxCounters.Type.OPERATIONS)
  public static class Counted {
    /** The number of simulated events. */
    public long events;
  }

  /** Runs one simulation with a new seed. */
  @Benchmark
  public RunResult run(Counted counted) {
    RunResult result = Simulation.run(SimPlan.calm(++seed, NODES, SIMULATED_MS));
    if (!result.ok()) {
      throw new IllegalStateException("seed " + seed + " has failed: " + result.violation());
    }
    counted.events += result.counts().events();
    return result;
  }
}
