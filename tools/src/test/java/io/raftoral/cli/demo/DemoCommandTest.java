package io.raftoral.cli.demo;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.benchmarks.load.FreePorts;
import io.raftoral.cli.RaftoralCli;
import io.raftoral.cli.text.Screen;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.channels.Channels;
import java.nio.channels.Pipe;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import org.awaitility.Awaitility;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/** Runs the whole demo on three real nodes, with few orders. */
@Timeout(180)
@Tag("long")
class DemoCommandTest {
  private final StringWriter out = new StringWriter();
  private final StringWriter err = new StringWriter();

  @TempDir private Path directory;

  @Test
  void allGuaranteesHoldWhenTheLeaderIsKilled() throws IOException {
    Path orders =
        orders(
            "{\"id\":\"Zákazník/1\",\"customer\":\"顧客\",\"item\":\"x\",\"amountCents\":1,\"waitMs\":50}");

    int exitCode =
        demo("--orders", orders.toString(), "--data", directory.resolve("data").toString());

    assertThat(out.toString().lines().toList().getLast()).as(out.toString()).isEqualTo("demo: ok");
    assertThat(exitCode).isZero();
    assertThat(err.toString()).isEmpty();
    assertThat(out.toString())
        .contains("is killed after", "its workflows resumed on other nodes", "none lost");
  }

  @Test
  void anUnexpectedOrderOutcomeFailsTheDemo() throws IOException {
    Path orders =
        orders(
            "{\"id\":\"odd\",\"customer\":\"c\",\"item\":\"x\",\"amountCents\":1,\"expected\":\"cancelled\"}");

    int exitCode =
        demo("--orders", orders.toString(), "--data", directory.resolve("data").toString());

    assertThat(exitCode).isEqualTo(1);
    List<String> lines = out.toString().lines().toList();
    assertThat(lines.getLast()).isEqualTo("demo: failed");
    assertThat(lines).contains("  - order odd: ended as shipped, not as cancelled");
  }

  @Test
  void theConsoleShowsRunsInEveryStateAndAKilledLeader() throws Exception {
    Path orders =
        orders("{\"id\":\"probe-1\",\"customer\":\"c\",\"item\":\"x\",\"amountCents\":1}");
    String address = "127.0.0.1:" + FreePorts.next();
    Pipe keyboard = Pipe.open();
    Screen screen = Screen.plain(new PrintWriter(out), new PrintWriter(err));
    CommandLine command =
        new CommandLine(new DemoCommand(screen, Channels.newInputStream(keyboard.source())));
    FutureTask<Integer> demo =
        new FutureTask<>(() ->
            command.execute(
                "--orders=" + orders,
                "--data=" + directory.resolve("data"),
                "--console=" + address));
    Thread.ofPlatform().daemon().start(demo);
    try {
      eventually(() -> assertThat(out.toString()).contains("demo: ok", "press Enter to end"));
      eventually(
          () -> assertThat(out.toString().lines()).anyMatch(line -> line.endsWith("is killed")));
      eventually(() -> assertThat(get(address, "cluster")).containsOnlyOnce("\"reachable\":false"));
      eventually(() ->
          assertThat(get(address, "runs?status=FAILED"))
              .contains("\"order-3\"", "payment declined"));
      eventually(() ->
          assertThat(get(address, "runs"))
              .contains("\"order-probe-1\"", "COMPLETED", "CANCELLED", "\"queue\"", "\"timer\"")
              .doesNotContain("sleeper"));

      keyboard.sink().write(StandardCharsets.UTF_8.encode("k\n"));
      eventually(() -> assertThat(get(address, "cluster")).doesNotContain("\"reachable\":false"));
      keyboard.sink().write(StandardCharsets.UTF_8.encode("k\n"));
      eventually(() ->
          assertThat(out.toString().lines())
              .filteredOn(line -> line.endsWith("is killed"))
              .hasSizeGreaterThan(1));
    } finally {
      keyboard.sink().write(StandardCharsets.UTF_8.encode("\n"));
      keyboard.sink().close();
    }
    assertThat(demo.get()).isZero();
  }

  private static void eventually(ThrowingRunnable assertion) {
    Awaitility.await()
        .atMost(Duration.ofMinutes(2))
        .dontCatchUncaughtExceptions()
        .ignoreExceptionsInstanceOf(IOException.class)
        .untilAsserted(assertion);
  }

  private static String get(String address, String path) throws IOException {
    try (InputStream body =
        URI.create("http://" + address + "/api/v1/" + path).toURL().openStream()) {
      return new String(body.readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  @Test
  void aPortInUseIsReportedInOneLine() throws IOException {
    try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      // The second node's port, so that the first one has to be stopped again.
      int basePort = taken.getLocalPort() - 1;

      int exitCode =
          demo(
              "--base-port",
              String.valueOf(basePort),
              "--data",
              directory.resolve("data").toString());

      assertThat(exitCode).isEqualTo(2);
      assertThat(err.toString().lines())
          .singleElement()
          .asString()
          .startsWith("raftoral: node n")
          .contains("in use");
    }
  }

  /** Writes an orders file with six ordinary orders and the JSON order {@code extraOrder}. */
  private Path orders(String extraOrder) throws IOException {
    StringBuilder json = new StringBuilder("[").append(extraOrder);
    for (int i = 0; i < 6; i++) {
      json.append(",{\"id\":\"")
          .append(i)
          .append("\",\"customer\":\"c\",\"item\":\"x\",\"amountCents\":1,\"declines\":")
          .append(i % 4)
          .append("}");
    }
    return Files.writeString(directory.resolve("orders.json"), json.append("]"));
  }

  private int demo(String... options) {
    String[] args = new String[options.length + 1];
    args[0] = "demo";
    System.arraycopy(options, 0, args, 1, options.length);
    return new RaftoralCli(Screen.plain(new PrintWriter(out), new PrintWriter(err)), Map.of())
        .run(args);
  }
}
