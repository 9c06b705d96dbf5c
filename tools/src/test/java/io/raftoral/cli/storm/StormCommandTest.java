package io.raftoral.cli.storm;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.cli.RaftoralCli;
import io.raftoral.cli.text.Screen;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Runs a short {@link Storm} chaos test end to end. Use {@code ./raftoral storm} for longer ones.
 */
@Order(3)
@Tag("long")
class StormCommandTest {
  private final StringWriter out = new StringWriter();
  private final StringWriter err = new StringWriter();

  private int run(String... args) {
    Screen screen = Screen.plain(new PrintWriter(out), new PrintWriter(err));
    return new RaftoralCli(screen, Map.of())
        .run(Stream.concat(Stream.of("storm"), Stream.of(args)).toArray(String[]::new));
  }

  @Test
  @Timeout(600)
  void allGuaranteesHoldWhenLeadersAndAllNodesAreKilled() {
    int exitCode = run("--workflows", "150", "--strikes", "2", "--every", "1s", "--steps", "3");

    assertThat(exitCode).as(out + "\n" + err).isZero();
    assertThat(out.toString())
        .contains(
            "(leader)",
            "kill -9 all nodes",
            "150  workflows accepted",
            " 0  violations\n",
            "storm: ok");
  }

  @Test
  void invalidArgumentsAreRejected() {
    assertThat(run("--workflows", "0")).isNotZero();
    assertThat(run("--every", "often")).isNotZero();
  }
}
