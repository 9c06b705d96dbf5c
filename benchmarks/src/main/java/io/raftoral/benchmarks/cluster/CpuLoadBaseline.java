package io.raftoral.benchmarks.cluster;

import io.raftoral.benchmarks.load.ChildProcess;
import io.raftoral.benchmarks.load.CpuWork;
import io.raftoral.benchmarks.load.QuotaProcesses;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;

/**
 * Does the CPU work of {@link CpuLoadNode} without a cluster, to find the maximum speedup on this
 * machine. Its argument is the measurement time in seconds.
 */
public final class CpuLoadBaseline {
  private static final int MICROS = 1_000;

  private CpuLoadBaseline() {}

  public static void main(String[] args) throws InterruptedException {
    LongAdder done = new LongAdder();
    Runnable compute =
        () -> {
          while (true) {
            CpuWork.spin(MICROS);
            done.increment();
          }
        };
    for (int i = 0; i < Runtime.getRuntime().availableProcessors(); i++) {
      Thread.ofPlatform().daemon().start(compute);
    }
    TimeUnit.SECONDS.sleep(CpuLoadCluster.SETTLING_SECONDS);
    long before = done.sum();
    TimeUnit.SECONDS.sleep(Long.parseLong(args[0]));
    System.out.println(done.sum() - before);
  }

  /** Returns the milliseconds of work that {@code count} such processes complete together. */
  public static long measure(Path directory, int count, double cores, int seconds)
      throws IOException, InterruptedException {
    try (QuotaProcesses processes = new QuotaProcesses(directory)) {
      for (int i = 0; i < count; i++) {
        processes.launch("bare-" + i, CpuLoadBaseline.class, List.of("" + seconds));
        processes.quota("bare-" + i).limit(cores);
      }
      long done = 0;
      for (String name : processes.names()) {
        ChildProcess process = processes.process(name);
        process.awaitExit(Duration.ofMinutes(10).plusSeconds(seconds));
        done += Long.parseLong(process.output().lines().toList().getLast());
      }
      return done;
    }
  }
}
