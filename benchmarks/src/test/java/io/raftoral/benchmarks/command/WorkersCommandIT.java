package io.raftoral.benchmarks.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;
import static org.junit.jupiter.api.Assumptions.abort;

import io.raftoral.benchmarks.load.CpuQuota;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Runs {@code bench workers} briefly. It is not part of {@link BenchCommandTest} because its seven
 * processes have priority for the CPU, and would starve concurrent tests.
 */
@NullMarked
@Timeout(value = 10, unit = TimeUnit.MINUTES)
class WorkersCommandIT {
  @Test
  void reportsThroughputByWorkersAndLatencyByOwner(@TempDir Path temporary) throws IOException {
    try (CpuQuota trial = CpuQuota.create()) {
      trial.limit(1);
    } catch (IOException denied) {
      abort("cannot set CPU quotas: " + denied);
    }
    Path nodes = Files.createDirectory(temporary.resolve("nodes"));
    Path json = temporary.resolve("figures.jsonl");
    StringWriter out = new StringWriter();
    StringWriter err = new StringWriter();

    int code =
        new CommandLine(new BenchCommand())
            .setOut(new PrintWriter(out))
            .setErr(new PrintWriter(err))
            .execute(
                "workers",
                "--dir=" + nodes,
                "--json=" + json,
                "--workflows=12",
                "--prewarm=1",
                "--rounds=1",
                "--seconds=2");

    assertThat(code).as("%s%s", out, err).isZero();
    List<JsonNode> figures =
        Files.readAllLines(json).stream().map(JsonMapper.shared()::readTree).toList();
    assertThat(figures).hasSize(6);
    assertThat(figures.subList(0, 4))
        .allSatisfy(each -> {
          assertThat(each.path("tasks_per_s").asDouble()).isPositive();
          assertThat(each.path("node_cpu_us_per_task").asDouble()).isPositive();
        })
        .extracting(each -> each.path("task_ms").asInt(), each -> each.path("workers").asInt())
        .containsExactly(tuple(10, 1), tuple(10, 2), tuple(10, 4), tuple(0, 4));
    assertThat(figures.subList(4, 6))
        .allSatisfy(each -> {
          assertThat(each.path("local_p50_ms").asDouble()).isPositive();
          assertThat(each.path("task_p50_ms").asDouble()).isPositive();
        })
        .extracting(each -> each.path("owner").asString())
        .containsExactly("leader", "follower");
    assertThat(out.toString()).contains("speedup", "added");
    assertThat(nodes).isEmptyDirectory();
  }
}
