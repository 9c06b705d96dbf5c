package io.raftoral.simulation.laws;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The long search. The simulator's README describes its {@code laws.*} system properties. */
class LawSearchIT {
  /** A search uses one core, so the seeds are divided among concurrent searches. */
  private static final int SHARDS = 3;

  static IntStream shards() {
    return IntStream.range(0, SHARDS);
  }

  @ParameterizedTest(name = "shard {0}")
  @MethodSource("shards")
  @Execution(ExecutionMode.CONCURRENT)
  @Timeout(value = 6, unit = TimeUnit.HOURS)
  void generatedProgramsKeepTheLaws(int shard, @TempDir Path directory) throws IOException {
    Path progress = Path.of(System.getProperty("laws.progress", directory + "/passed.txt"));
    LawSearch search =
        new LawSearch(
            Integer.getInteger("laws.percent", 100),
            LawSearch.Scenarios.valueOf(System.getProperty("laws.scenarios", "ALL")),
            directory,
            progress);
    List<Long> seeds =
        Programs.seeds("1..25").stream().filter(seed -> seed % SHARDS == shard).toList();
    assertThat(search.run(seeds)).isEmpty();
  }
}
