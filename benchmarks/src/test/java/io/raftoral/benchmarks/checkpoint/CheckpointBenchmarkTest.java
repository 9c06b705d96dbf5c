package io.raftoral.benchmarks.checkpoint;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.util.Collection;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.openjdk.jmh.results.RunResult;
import org.openjdk.jmh.runner.Runner;
import org.openjdk.jmh.runner.RunnerException;
import org.openjdk.jmh.runner.options.ChainedOptionsBuilder;
import org.openjdk.jmh.runner.options.OptionsBuilder;
import org.openjdk.jmh.runner.options.TimeValue;
import org.openjdk.jmh.runner.options.VerboseMode;

/** Checks that the JMH benchmarks produce results, without asserting their speed. */
@NullMarked
@Tag("quick")
class CheckpointBenchmarkTest {
  private static final String DIRECTORY_PROPERTY = "raftoral.bench.dir";

  @TempDir private Path directory;

  @BeforeEach
  void useTemporaryDirectory() {
    System.setProperty(DIRECTORY_PROPERTY, directory.toString());
    // Nothing is timed here, so another benchmark on this machine does not matter.
    System.setProperty("jmh.ignoreLock", "true");
  }

  @AfterEach
  void assertDataIsDeleted() {
    System.clearProperty(DIRECTORY_PROPERTY);
    assertThat(directory).isEmptyDirectory();
  }

  private static ChainedOptionsBuilder shortRun(String benchmark) {
    return new OptionsBuilder()
        .include(CheckpointBenchmark.class.getSimpleName() + "\\." + benchmark + "$")
        .forks(0)
        .warmupIterations(1)
        .warmupTime(TimeValue.milliseconds(500))
        .measurementIterations(1)
        .measurementTime(TimeValue.milliseconds(500))
        .shouldFailOnError(true)
        .verbosity(VerboseMode.SILENT);
  }

  private static RunResult run(ChainedOptionsBuilder options) throws RunnerException {
    Collection<RunResult> results = new Runner(options.build()).run();
    assertThat(results).hasSize(1);
    return results.iterator().next();
  }

  @Test
  void committedAssignmentsAreCountedAndShareLogEntries() throws RunnerException {
    RunResult result = run(shortRun("assign").param("concurrency", "2"));
    assertThat(result.getSecondaryResults())
        .hasEntrySatisfying(
            "entries",
            entries ->
                assertThat(entries.getScore())
                    .isPositive()
                    .isLessThan(result.getPrimaryResult().getScore()));
  }

  @Test
  void eachThreadTimesCommitsOfItsOwnWorkflow() throws RunnerException {
    RunResult result =
        run(
            shortRun("assignAndCommit")
                .param("concurrency", "3")
                .param("store", "segments")
                .threads(2));
    assertThat(result.getPrimaryResult().getSampleCount()).isGreaterThan(2);
    assertThat(result.getPrimaryResult().getStatistics().getMin()).isPositive();
  }

  @ParameterizedTest
  @CsvSource({
    "fieldWrite, ANNOTATED",
    "fieldWrite, PLAIN",
    "sideEffect, ANNOTATED",
    "sideEffect, PLAIN"
  })
  void checkpointsOfBothApisAreCounted(String benchmark, String api) throws RunnerException {
    RunResult result =
        run(shortRun(benchmark).warmupIterations(0).param("concurrency", "2").param("api", api));
    assertThat(result.getPrimaryResult().getScore()).isPositive();
  }

  @Test
  void invalidParametersAreRejectedWithTheValidRange() {
    assertThatThrownBy(() -> run(shortRun("assign").param("concurrency", "0")))
        .hasStackTraceContaining("concurrency must be 1 to 10000, but is 0");
    assertThatThrownBy(() -> run(shortRun("assign").param("valueBytes", "1")))
        .hasStackTraceContaining("valueBytes must be 2");
    assertThatThrownBy(() -> run(shortRun("fieldWrite").param("batch", "0")))
        .hasStackTraceContaining("batch must be 1 to 10000, but is 0");
    assertThatThrownBy(() -> run(shortRun("assign").param("store", "paper")))
        .hasStackTraceContaining("unknown log store \"paper\"");
    assertThatThrownBy(() -> run(shortRun("assignAndCommit").param("concurrency", "1").threads(2)))
        .hasStackTraceContaining("2 threads need a workflow each, but concurrency is 1");
  }
}
