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

/** Runs a short {@link Sale} chaos test end to end. Use {@code ./raftoral sale} for longer ones. */
@Order(3)
@Tag("long")
class SaleCommandTest {
  private final StringWriter out = new StringWriter();
  private final StringWriter err = new StringWriter();

  private int run(String... args) {
    Screen screen = Screen.plain(new PrintWriter(out), new PrintWriter(err));
    return new RaftoralCli(screen, Map.of())
        .run(Stream.concat(Stream.of("sale"), Stream.of(args)).toArray(String[]::new));
  }

  @Test
  @Timeout(600)
  void thePaymentServiceIsNotOverrunWhileNodesAreKilledAndTheLimitIsChanged() {
    int exitCode =
        run(
            "--customers",
            "30",
            "--orders",
            "8",
            "--running",
            "10",
            "--lowered",
            "2",
            "--every",
            "3s",
            "--kept-for",
            "5s");

    assertThat(exitCode).as(out + "\n" + err).isZero();
    assertThat(out.toString())
        .contains(
            "kill -9 n",
            "payment concurrency is limited to 2",
            "240  orders accepted in ",
            "nodes killed",
            " 0  violations\n",
            "sale: ok");
  }

  @Test
  void invalidArgumentsAreRejected() {
    assertThat(run("--customers", "0")).isNotZero();
    assertThat(run("--lowered", "51")).isNotZero();
    assertThat(run("--latency", "5s", "--kept-for", "5s")).isNotZero();
    assertThat(err.toString()).contains("--lowered must be 1 to 50");
  }
}
