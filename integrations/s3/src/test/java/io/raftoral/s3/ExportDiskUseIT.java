package io.raftoral.s3;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.transport.testing.DatabaseServer;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.WorkflowType;
import java.io.File;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that disk usage levels off during five minutes of continuous load, with one minute of
 * retention and export to PostgreSQL.
 */
class ExportDiskUseIT {
  private static final int RUNS_PER_SECOND = 25;
  private static final int VALUE_BYTES = 100_000;
  private static final int WINDOW_SECONDS = 100;
  private static final int WINDOWS = Integer.getInteger("raftoral.export.windows", 3);
  private static final WorkflowType<Integer, Integer> DOWNLOAD =
      WorkflowType.of(
          "download",
          1,
          Integer.class,
          Integer.class,
          (context, seed) ->
              context
                  .sideEffect("fetch", byte[].class, _ -> incompressible(seed))
                  .withTimeout(Duration.ofMinutes(1))
                  .call()
                  .length);

  private static byte[] incompressible(int seed) {
    byte[] bytes = new byte[VALUE_BYTES];
    new SplittableRandom(seed).nextBytes(bytes);
    return bytes;
  }

  @Test
  void diskUseLevelsOff(@TempDir Path directory) throws Exception {
    try (DatabaseServer postgres = DatabaseServer.postgres();
        RaftoralNode node =
            Raftoral.node("n1")
                .listen("127.0.0.1:0")
                .peers("n1=127.0.0.1:0")
                .dataDir(directory)
                .clientTimeout(Duration.ofMinutes(1))
                .retention(Duration.ofMinutes(1))
                .exporter("db", new ExportDatabase(postgres.url()).exporter())
                .register(DOWNLOAD)
                .start()) {
      long[] peakBytes = new long[WINDOWS];
      int runs = 0;
      for (int second = 0; second < WINDOWS * WINDOW_SECONDS; second++) {
        long nextNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(1);
        for (int i = 0; i < RUNS_PER_SECOND; i++, runs++) {
          node.client().start(DOWNLOAD, "d" + runs, runs);
        }
        long bytes = size(directory.toFile());
        peakBytes[second / WINDOW_SECONDS] = Math.max(peakBytes[second / WINDOW_SECONDS], bytes);
        if (second % 20 == 0) {
          System.out.println("After " + runs + " runs: " + (bytes >> 20) + " MiB");
        }
        // Paces the load.
        TimeUnit.NANOSECONDS.sleep(nextNanos - System.nanoTime());
      }
      new ExportDatabase(postgres.url()).awaitRuns(runs);
      System.out.println("Peak bytes per window: " + Arrays.toString(peakBytes));
      long writtenPerWindow = (long) WINDOW_SECONDS * RUNS_PER_SECOND * VALUE_BYTES;
      assertThat(peakBytes[WINDOWS - 1]).isLessThan(peakBytes[1] + writtenPerWindow / 3);
    }
  }

  /** Unlike {@code Files.walk}, this tolerates files that are deleted meanwhile. */
  private static long size(File file) {
    File[] children = file.listFiles();
    return children == null
        ? file.length()
        : Stream.of(children).mapToLong(ExportDiskUseIT::size).sum();
  }
}
