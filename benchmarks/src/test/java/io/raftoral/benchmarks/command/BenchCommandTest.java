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
  void featuresAreTimedThroughEachInterfaceThatOffersThem() throws IOException {
    // The exit code also depends on the times.
    var _ = bench("features --only sagas,updates,history --via java,http");

    assertThat(out.toString()).doesNotContain("FAILED");
    assertThat(results())
        .extracting(each -> each.path("feature").asString() + " " + each.path("via").asString())
        .containsExactly(
            "sagas java", "updates java", "updates http", "history java", "history http");
  }

  @Test
  void compareSavesItsResults() throws IOException {
    runSuccessfully(
        "compare --only raftoral --rounds 1 --outstanding 16 --seconds 1 --warm 1 --prewarm 0 --heap 512m");

    assertThat(results())
        .singleElement()
        .satisfies(each -> {
          assertThat(each.path("system").asString()).isEqualTo("raftoral");
          assertThat(each.path("outstanding").asInt()).isEqualTo(16);
          assertThat(each.path("cores").asDouble()).isPositive();
        });
  }

  @ParameterizedTest
  @ValueSource(strings = {"raftoral-five", "raftoral-five-workers", "raftoral-five-every-node"})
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
    assertThat(bench("compare --outstanding 0")).isEqualTo(CommandLine.ExitCode.USAGE);
    assertThat(bench("features --only abacus")).isEqualTo(CommandLine.ExitCode.USAGE);
    assertThat(bench("compare --only abacus")).isEqualTo(CommandLine.ExitCode.USAGE);
    assertThat(bench("compare --workflows --transactions")).isEqualTo(CommandLine.ExitCode.USAGE);
    assertThat(bench("compare --only dbos,dbos-rows")).isEqualTo(CommandLine.ExitCode.USAGE);
    assertThat(bench("compare --five-steps --workflows")).isEqualTo(CommandLine.ExitCode.USAGE);
    assertThat(bench("compare --temporal", temporary.toString()))
        .isEqualTo(CommandLine.ExitCode.USAGE);
    assertThat(err.toString())
        .contains(
            "Specify a benchmark",
            "--only accepts only steps, ",
            "--outstanding must be 1",
            "--five-steps cannot be combined",
            "is not an executable file",
            "unknown system \"abacus\"",
            "--workflows and --transactions compare different things",
            "--only names systems that do different things");
  }
}
