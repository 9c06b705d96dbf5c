package io.raftoral.benchmarks.command;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Runs the benchmarks briefly, and checks that they report results and delete their data. */
@NullMarked
@Execution(ExecutionMode.CONCURRENT)
@Tag("long")
class BenchCommandTest {
  @TempDir private Path temporary;

  private final StringWriter out = new StringWriter();
  private final StringWriter err = new StringWriter();

  /** Splits {@code line} at spaces, and appends {@code more} unchanged. */
  private int bench(String line, String... more) throws IOException {
    Path directory = temporary.resolve("nodes");
    Files.createDirectories(directory);
    List<String> all = new ArrayList<>();
    if (!line.isEmpty()) {
      all.addAll(List.of(line.split(" ", -1)));
      all.addAll(List.of(more));
      all.addAll(1, List.of("--dir", directory.toString(), "--json", json().toString()));
    }
    int code =
        new CommandLine(new BenchCommand())
            .setOut(new PrintWriter(out))
            .setErr(new PrintWriter(err))
            .execute(all.toArray(String[]::new));
    try (Stream<Path> remainingFiles = Files.list(directory)) {
      assertThat(remainingFiles).as("data directories that the benchmark did not delete").isEmpty();
    }
    return code;
  }

  private void runSuccessfully(String line, String... more) throws IOException {
    assertThat(bench(line, more)).as("%s", err).isZero();
  }

  private Path json() {
    return temporary.resolve("figures.jsonl");
  }

  private List<JsonNode> results() throws IOException {
    return Files.readAllLines(json()).stream().map(JsonMapper.shared()::readTree).toList();
  }

  @Test
  void checkpointsAreCommittedByAllNodesAndCounted() throws IOException {
    runSuccessfully("checkpoints --outstanding 4,64 --seconds 1 --warm 1 --prewarm 0");

    assertThat(results())
        .extracting(each -> each.path("outstanding").asInt())
        .containsExactly(4, 64);
    for (JsonNode each : results()) {
      assertThat(each.path("ops_per_s").asDouble()).isPositive();
      assertThat(each.path("p99_us").asDouble())
          .isGreaterThanOrEqualTo(each.path("p50_us").asDouble());
      // Three nodes write every value to their logs.
      assertThat(each.path("log_bytes_per_op").asDouble()).isGreaterThan(3 * 256);
      assertThat(each.path("ops_per_entry").asDouble()).isGreaterThanOrEqualTo(1);
      assertThat(each.path("machine").path("cores").asInt()).isPositive();
    }
    assertThat(out.toString()).contains("ops/s", "synced, map: heap");
  }

  @Test
  void checkpointsBenchmarkSupportsSeveralGroupsAndTheStateStore() throws IOException {
    runSuccessfully(
        "checkpoints --outstanding 32 --seconds 1 --warm 1 --prewarm 0 --groups 3 --state rocksdb --durable false");

    assertThat(results())
        .singleElement()
        .satisfies(each -> assertThat(each.path("ops_per_s").asDouble()).isPositive());
    assertThat(out.toString()).contains("NOT synced");
  }

  @Test
  void checkpointsAreMeasuredOnEachLogInOneRun() throws IOException {
    runSuccessfully(
        "checkpoints --outstanding 16 --seconds 1 --warm 1 --prewarm 0 --log segments,rocksdb");

    assertThat(results())
        .extracting(each -> each.path("log").asString())
        .containsExactly("segments", "rocksdb");
    assertThat(results())
        .allSatisfy(each -> assertThat(each.path("ops_per_s").asDouble()).isPositive());
    assertThat(out.toString())
        .containsPattern("rocksdb against segments, ops/s: [0-9.]+ at 16 outstanding");
  }

  @Test
  void workflowsBenchmarkReportsThroughputAndCpuTime() throws IOException {
    runSuccessfully(
        "workflows --concurrent 4 --kind mixed --steps 20 --seconds 1 --warm 1 --prewarm 0");

    assertThat(results())
        .singleElement()
        .satisfies(each -> {
          assertThat(each.path("steps_per_s").asDouble()).isPositive();
          assertThat(each.path("cpu_us_per_step").asDouble()).isPositive();
        });
  }

  @Test
  void limitsBenchmarkComparesEachQueueLimitWithNoLimit() throws IOException {
    runSuccessfully("limits --concurrent 2 --http --rounds 1 --warm-rounds 0");

    assertThat(results())
        .extracting(each -> each.path("limit").asString())
        .containsExactly("none", "running", "rate", "key", "both");
    assertThat(results())
        .allSatisfy(each -> assertThat(each.path("cpu_us_per_effect").asDouble()).isPositive());
    assertThat(results().getFirst().path("times").asDouble()).isEqualTo(1);
  }

  @Test
  void latencyIsReportedForSequentialAndFixedRateArrivals() throws IOException {
    runSuccessfully("latency --effects 3 --rate 20 --seconds 1 --warm 1");

    assertThat(results())
        .extracting(each -> each.path("arrivals").asString())
        .containsExactly("alone", "paced");
    assertThat(results())
        .allSatisfy(each -> assertThat(each.path("p50_units").asDouble()).isPositive());
    assertThat(results().getLast().path("workflows_per_s").asDouble()).isPositive();
  }

  @Test
  void failoverTimeIncludesTheLeaderLease() throws IOException {
    runSuccessfully("failover --history 10 --open 2 --kills 1 --election-timeout-ms 300");

    // A failover before the killed leader's lease expires would be a bug.
    assertThat(results())
        .singleElement()
        .satisfies(each -> assertThat(each.path("min_ms").asLong()).isGreaterThan(100));
  }

  @Test
  void memoryBenchmarkReportsTheCostOfOpenAndFinishedRuns() throws IOException {
    runSuccessfully("memory --open 200 --ended 20 --rehearse 100");
    assertThat(results())
        .satisfiesExactly(
            open ->
                assertThat(
                        List.of(
                            open.path("cold_start_ms").asLong(),
                            open.path("node_start_ms").asLong()))
                    .allMatch(ms -> ms > 0),
            disk -> {
              assertThat(disk.path("log_bytes_each").asDouble()).isGreaterThan(256);
              assertThat(List.of("state_bytes_per_run", "index_build_ms", "wiped_node_ms"))
                  .allMatch(field -> disk.path(field).asDouble() > 0);
            });
  }

  @Test
  void recoveryReportsRestartAndCatchUpTimes() throws IOException {
    runSuccessfully("recovery --mib 1 --election-timeout-ms 300");
    assertThat(results())
        .singleElement()
        .satisfies(each -> {
          assertThat(each.path("killed_node_ms").asLong()).isPositive();
          assertThat(each.path("missed_all_ms").asLong()).isPositive();
          assertThat(each.path("state_bytes").asLong()).isGreaterThan(1 << 20);
        });
  }

  @Test
  void soakReportsStallsAndResourceGrowth() throws IOException {
    runSuccessfully("soak --minutes 0.02 --slice 1 --warm 0 --outstanding 32 --percent 20");

    assertThat(results()).isNotEmpty();
    assertThat(out.toString()).contains("stalls of over 50 ms", "open files: ");
  }

  @Test
  void compareSavesResultsThatCanBeChartedLater() throws IOException {
    Path chart = temporary.resolve("chart.svg");
    runSuccessfully(
        "compare --only raftoral --rounds 1 --outstanding 16 --seconds 1 --warm 1 --prewarm 0 --heap 512m");

    assertThat(results())
        .singleElement()
        .satisfies(each -> {
          assertThat(each.path("system").asString()).isEqualTo("raftoral");
          assertThat(each.path("outstanding").asInt()).isEqualTo(16);
          assertThat(each.path("cores").asDouble()).isPositive();
        });

    assertThat(bench("compare --from", json().toString(), "--chart", chart.toString())).isZero();
    assertThat(chart).content().contains("<svg");
  }

  @ParameterizedTest
  @ValueSource(strings = {"raftoral-five", "raftoral-five-workers", "raftoral-five-processes"})
  void fiveStepWorkflowsRunToCompletion(String system) throws IOException {
    // The trial fails unless every workflow that it started returns its result, however slow the
    // machine is.
    runSuccessfully(
        "compare --rounds 1 --outstanding 4 --seconds 1 --warm 0 --prewarm 0 --heap 512m --only",
        system);

    assertThat(results())
        .singleElement()
        .satisfies(each -> {
          assertThat(each.path("system").asString()).isEqualTo(system);
          assertThat(each.path("outstanding").asInt()).isEqualTo(4);
        });
  }

  @Test
  void invalidOptionsAreUsageErrors() throws IOException {
    assertThat(bench("")).isEqualTo(CommandLine.ExitCode.USAGE);
    assertThat(bench("checkpoints --outstanding 0")).isEqualTo(CommandLine.ExitCode.USAGE);
    assertThat(bench("checkpoints --state paper")).isEqualTo(CommandLine.ExitCode.USAGE);
    assertThat(bench("checkpoints --log paper")).isEqualTo(CommandLine.ExitCode.USAGE);
    assertThat(bench("compare --only abacus")).isEqualTo(CommandLine.ExitCode.USAGE);
    assertThat(bench("compare --workflows --transactions")).isEqualTo(CommandLine.ExitCode.USAGE);
    assertThat(bench("compare --only dbos,dbos-rows")).isEqualTo(CommandLine.ExitCode.USAGE);
    assertThat(bench("compare --five-steps --workflows")).isEqualTo(CommandLine.ExitCode.USAGE);
    assertThat(bench("compare --temporal", temporary.toString()))
        .isEqualTo(CommandLine.ExitCode.USAGE);
    assertThat(bench("failover --nodes 2")).isEqualTo(CommandLine.ExitCode.USAGE);
    assertThat(bench("workers --node-cores 0")).isEqualTo(CommandLine.ExitCode.USAGE);
    assertThat(err.toString())
        .contains(
            "Specify a benchmark",
            "--outstanding must be 1",
            "--state must be heap or rocksdb",
            "--log: unknown log store \"paper\"; valid values are segments and rocksdb",
            "--nodes must be 3",
            "--node-cores must be 0.001 to 1",
            "--five-steps cannot be combined",
            "is not an executable file",
            "unknown system \"abacus\"",
            "--workflows and --transactions compare different things",
            "--only names systems that do different things");
  }

  @Test
  void pagesBenchmarkComparesThroughputWithAndWithoutOpenConsolePages() throws IOException {
    runSuccessfully("pages --runs 100 --troubled 10 --rounds 1 --seconds 1 --warm 1");

    assertThat(results())
        .last()
        .satisfies(each -> assertThat(each.path("ratio").asDouble()).isPositive());
    assertThat(out.toString()).contains("status=FAILED", "with 5 pages");
  }
}
