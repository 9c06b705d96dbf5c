package io.raftoral.benchmarks.count;

import io.raftoral.benchmarks.load.ChildJvm;
import io.raftoral.benchmarks.load.ChildProcess;
import io.raftoral.benchmarks.load.ScratchDirectories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** Runs {@link StepCounts} or {@link GrowthCounts} in a child JVM with fixed flags. */
public final class CountingProcess {
  private static final Duration TIMEOUT = Duration.ofMinutes(10);

  /** Uses only C1, because C2's escape analysis makes allocation counts depend on the warm-up. */
  private static final List<String> FLAGS =
      List.of(
          "-XX:TieredStopAtLevel=1",
          "-XX:+UseSerialGC",
          "-Xms1g",
          "-Xmx1g",
          "--add-opens=java.base/java.lang=ALL-UNNAMED",
          "-Djdk.trackAllThreads=false");

  private CountingProcess() {}

  public static Counts count() throws IOException, InterruptedException {
    return Counts.parse(run(StepCounts.class));
  }

  public static List<Growth> countGrowth() throws IOException, InterruptedException {
    return run(GrowthCounts.class).stream().map(Growth::parse).toList();
  }

  private static List<String> run(Class<?> main) throws IOException, InterruptedException {
    List<String> command = ChildJvm.command(FLAGS, ChildJvm.CLASS_PATH, main.getName(), List.of());
    Path directory = Files.createTempDirectory("raftoral-counts");
    // The few lines of output fit in the pipe's buffer.
    try (ChildProcess process = ChildProcess.startPiped("step-counts", directory, command)) {
      if (process.awaitExit(TIMEOUT) != 0) {
        throw process.failure("failed");
      }
      return process.stdout().lines().toList();
    } finally {
      ScratchDirectories.delete(directory);
    }
  }
}
