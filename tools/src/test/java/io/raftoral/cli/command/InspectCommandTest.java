package io.raftoral.cli.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.cli.RaftoralCli;
import io.raftoral.cli.text.Screen;
import io.raftoral.examples.samples.SampleWorkflows;
import io.raftoral.examples.service.MemoryLedger;
import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.RandomAccessFile;
import java.io.StringWriter;
import java.io.Writer;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code inspect} on a real node's data directory. */
class InspectCommandTest {
  @TempDir private Path temporary;

  private static CommandResult inspect(String... args) {
    return CommandResult.of(
        Stream.concat(Stream.of("inspect"), Stream.of(args)).toArray(String[]::new));
  }

  /** Runs a node that completes three workflows; returns its directory. */
  private Path data() throws IOException {
    Path data = temporary.resolve("n1");
    int port;
    try (ServerSocket socket = new ServerSocket(0)) {
      port = socket.getLocalPort();
    }
    String address = "127.0.0.1:" + port;
    NodeBuilder builder = Raftoral.node("n1").listen(address).peers("n1=" + address).dataDir(data);
    SampleWorkflows.all(new MemoryLedger(), Duration.ZERO).forEach(builder::register);
    try (RaftoralNode node = builder.start()) {
      for (int i = 0; i < 3; i++) {
        node.client().start("counter", "run-" + i, "{\"steps\":2,\"pauseMs\":0}").result();
      }
      CommandResult running = inspect("--data", data.toString());
      assertThat(running.exitCode()).as("while the node is running: %s", running).isZero();
    }
    return data;
  }

  @Test
  void showsTheContentsOfAnIntactDirectory() throws IOException {
    Path data = data();
    CommandResult text = inspect("--data", data.toString());
    assertThat(text.exitCode()).as(text.toString()).isZero();
    assertThat(text.out())
        .contains("node       n1, number 1", "3 completed", "All checksums are valid.");
    CommandResult json = inspect("--data", data.toString(), "--json");
    assertThat(json.exitCode()).isZero();
    assertThat(json.out())
        .contains("\"whole\":true", "\"verified\":true", "\"COMPLETED\":3")
        .hasLineCount(1);
  }

  @Test
  void corruptionHasItsOwnExitCode() throws IOException {
    Path data = data();
    Path table = newestLogTable(data);
    // A clean shutdown leaves the whole log in SST files.
    try (RandomAccessFile file = new RandomAccessFile(table.toFile(), "rw")) {
      file.seek(20);
      int original = file.read();
      file.seek(20);
      file.write(original ^ 1);
    }
    CommandResult text = inspect("--data", data.toString());
    assertThat(text.exitCode()).isEqualTo(1);
    assertThat(text.err())
        .contains(data.resolve("log").toString())
        .doesNotContain("Exception", "running node");
    CommandResult json = inspect("--data", data.toString(), "--json");
    assertThat(json.exitCode()).isEqualTo(1);
    assertThat(json.out()).contains("\"whole\":false", "\"kind\":\"DAMAGED\"");
  }

  private static Path newestLogTable(Path data) throws IOException {
    try (Stream<Path> files = Files.list(data.resolve("log"))) {
      return files
          .filter(file -> file.toString().endsWith(".sst"))
          .max(Path::compareTo)
          .orElseThrow();
    }
  }

  @Test
  void aFileThatIsDeletedDuringTheInspectionIsNoProofOfCorruption() throws IOException {
    Path data = data();
    Path table = newestLogTable(data);
    StringWriter err = new StringWriter();
    PrintWriter deletesAtFirstProgress =
        new PrintWriter(Writer.nullWriter()) {
          @Override
          public void write(String text, int offset, int length) {
            table.toFile().delete();
          }
        };
    int exitCode =
        new RaftoralCli(Screen.plain(deletesAtFirstProgress, new PrintWriter(err)), Map.of())
            .run("inspect", "--data", data.toString());
    assertThat(exitCode).isEqualTo(ExitCode.FAILED);
    assertThat(err.toString())
        .contains("running node", "inspect it again", table.getFileName().toString());
  }

  @Test
  void aDirectoryWithoutNodeDataIsInvalidInput() {
    CommandResult nowhere = inspect("--data", temporary.resolve("nowhere").toString());
    assertThat(nowhere.exitCode()).isEqualTo(2);
    assertThat(nowhere.err())
        .contains("is not the data directory of a node")
        .contains("check the path");
    assertThat(inspect().exitCode()).isEqualTo(2);
  }
}
