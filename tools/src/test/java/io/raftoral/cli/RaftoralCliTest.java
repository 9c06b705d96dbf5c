package io.raftoral.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.cli.command.CommandResult;
import io.raftoral.cli.command.ExitCode;
import io.raftoral.cli.development.DevelopmentCommands;
import io.raftoral.cli.text.Screen;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

@Tag("quick")
class RaftoralCliTest {
  private final StringWriter out = new StringWriter();
  private final StringWriter err = new StringWriter();

  @Test
  void helpNamesTheCommands() {
    assertThat(run("--help")).isZero();
    assertThat(out.toString())
        .contains("demo", "node", "workflow", "cluster", "\nTo get started")
        .doesNotContain("full distribution");
    assertThat(err.toString()).isEmpty();
  }

  @Test
  void theOperatorDistributionSaysWhereToFindEachOmittedCommand() {
    Screen screen = Screen.plain(new PrintWriter(out), new PrintWriter(err));
    RaftoralCli operator = new RaftoralCli(screen, Map.of(), List.of());

    assertThat(new DevelopmentCommands().commands(screen))
        .map(command -> command.getClass().getAnnotation(CommandLine.Command.class).name())
        .contains("node")
        .allSatisfy(name -> {
          assertThat(operator.run(name, "--help")).isEqualTo(2);
          assertThat(err.toString().lines())
              .last()
              .asString()
              .startsWith("raftoral: " + name + " is not in the operator distribution")
              .contains("full distribution", ".tar.gz");
        });
    assertThat(out.toString()).isEmpty();

    assertThat(operator.run("--help")).isZero();
    assertThat(out.toString())
        .contains("restore", "The full distribution adds: demo, node")
        .doesNotContain("raftoral demo");
  }

  @Test
  void eachCommandHasACompleteSummary() {
    assertSummaries(
        new RaftoralCli(Screen.plain(new PrintWriter(out), new PrintWriter(err)), Map.of())
            .commandLine());
  }

  @Test
  void onlyTheNamedCommandIsBuiltAndItsHelpIsThatOfTheWholeTree() {
    RaftoralCli cli =
        new RaftoralCli(Screen.plain(new PrintWriter(out), new PrintWriter(err)), Map.of());
    CommandLine workflow =
        Objects.requireNonNull(cli.commandLine().getSubcommands().get("workflow"));

    assertThat(workflow.getSubcommands())
        .containsKeys("start", "describe")
        .allSatisfy((name, whole) -> {
          CommandLine root = cli.commandLine("workflow", name, "list");
          assertThat(root.getSubcommands()).containsOnlyKeys("workflow");
          Map<String, CommandLine> built =
              Objects.requireNonNull(root.getSubcommands().get("workflow")).getSubcommands();
          assertThat(built).containsOnlyKeys(name);
          assertThat(Objects.requireNonNull(built.get(name)).getUsageMessage())
              .isEqualTo(whole.getUsageMessage());
        });
  }

  /** A list of commands shows the first line of each description. */
  private static void assertSummaries(CommandLine command) {
    for (CommandLine each : command.getSubcommands().values()) {
      assertThat(each.getCommandSpec().usageMessage().description()[0])
          .as(each.getCommandSpec().qualifiedName())
          .matches("[A-Z][a-z]*[a-rt-z] .*\\.");
      assertSummaries(each);
    }
  }

  @Test
  void anUnknownCommandPrintsUsage() {
    assertThat(run("frobnicate")).isEqualTo(2);
    assertThat(err.toString())
        .startsWith("raftoral: unknown command frobnicate")
        .contains("Usage: raftoral");
    assertThat(out.toString()).isEmpty();
  }

  @Test
  void aMissingCommandPrintsUsage() {
    assertThat(run()).isEqualTo(2);
    assertThat(err.toString()).contains("missing command: ", "Usage: raftoral");
    assertThat(run("workflow")).isEqualTo(2);
    assertThat(err.toString()).contains("missing command: start, result, signal");
  }

  @Test
  void anInvalidOptionPrintsOneLineAndAHint() {
    assertThat(run("workflow", "start", "counter", "c-1", "--inptu", "{}")).isEqualTo(2);
    assertThat(err.toString().lines())
        .hasSize(2)
        .last()
        .isEqualTo("Try: raftoral workflow start --help");
  }

  @Test
  void simulateIsAvailableAndKeepsItsOwnExitCodes() {
    assertThat(run("simulate", "--help")).isZero();
    assertThat(out.toString()).contains("--seeds");
    assertThat(run("simulate", "--sedes", "1")).isEqualTo(5);
  }

  @Test
  void invalidJsonInputIsRejectedBeforeAnythingIsSent() {
    assertThat(run("workflow", "start", "counter", "c-1", "--input", "{steps: 3}")).isEqualTo(2);
    assertThat(err.toString()).startsWith("raftoral: --input is not valid JSON: ");
    assertThat(err.toString().lines()).hasSize(1);
  }

  @Test
  void anInvalidOwnersOptionListsTheValidValues(@TempDir Path directory) {
    assertThat(
            run(
                "node",
                "--id",
                "n1",
                "--listen",
                "127.0.0.1:0",
                "--peers",
                "n1=127.0.0.1:0",
                "--data",
                directory + "/n1",
                "--owners",
                "all"))
        .isEqualTo(2);
    assertThat(err.toString())
        .startsWith("raftoral: --owners must be \"leader\" or \"every-node\", but is \"all\"");
  }

  @Test
  void anInvalidLabelIsRejected(@TempDir Path directory) {
    assertThat(
            run(
                "node",
                "--id",
                "n1",
                "--listen",
                "127.0.0.1:0",
                "--peers",
                "n1=127.0.0.1:0",
                "--data",
                directory + "/n1",
                "--label",
                "big gpu"))
        .isEqualTo(2);
    assertThat(err.toString()).startsWith("raftoral: label name \"big gpu\": only letters");
  }

  @Test
  void errorsArePrintedAsJsonWithTheJsonOption() {
    assertThat(run("workflow", "result", "x", "--peers", "nonsense", "--json")).isEqualTo(2);
    assertThat(out.toString()).startsWith("{\"error\":\"usage\",\"message\":\"--peers: ");
  }

  @Test
  void anInvalidEffectsUrlIsRejected(@TempDir Path data) {
    assertThat(
            run(
                "node",
                "--id",
                "n1",
                "--listen",
                "127.0.0.1:0",
                "--peers",
                "n1=127.0.0.1:1",
                "--data",
                data.toString(),
                "--effects-url",
                "gopher://x"))
        .isEqualTo(2);
    assertThat(err.toString()).isEqualTo("raftoral: --effects-url: not an HTTP URL: gopher://x\n");
  }

  @Test
  void anEmptyDataDirectoryPathIsRejected() {
    assertThat(
            run(
                "node",
                "--id",
                "n1",
                "--listen",
                "127.0.0.1:0",
                "--peers",
                "n1=127.0.0.1:1",
                "--data",
                ""))
        .isEqualTo(2);
    assertThat(err.toString()).contains("--data", "the path is empty. Is a shell variable unset?");
  }

  @Test
  void aNonLoopbackConsoleRequiresCertificates(@TempDir Path directory) {
    CommandResult refused =
        CommandResult.of(
            "node",
            "--id",
            "n1",
            "--listen",
            "127.0.0.1:0",
            "--peers",
            "n1=127.0.0.1:0",
            "--data",
            directory.toString(),
            "--console",
            "0.0.0.0:7180");
    assertThat(refused.exitCode()).isEqualTo(ExitCode.USAGE);
    assertThat(refused.err()).contains("--console-tls");
  }

  @Test
  void anEmptyPeersOptionIsRejected() {
    assertThat(run("cluster", "status", "--peers", "")).isEqualTo(2);
    assertThat(err.toString()).contains("--peers", "has an empty entry");
  }

  @Test
  void theDemoRejectsInvalidArguments(@TempDir Path directory) throws Exception {
    Path empty = Files.writeString(directory.resolve("empty.json"), "[]");
    Path one =
        Files.writeString(
            directory.resolve("one.json"),
            "[{\"id\":\"A\",\"customer\":\"B\",\"item\":\"C\",\"amountCents\":1}]");

    assertThat(run("demo", "--orders", empty.toString())).isEqualTo(2);
    assertThat(err.toString()).isEqualTo("raftoral: " + empty + ": contains no orders\n");
    assertThat(run("demo", "--orders", directory.resolve("absent").toString())).isEqualTo(2);
    assertThat(run("demo", "--orders", one.toString(), "--kill-after", "0")).isEqualTo(2);
    assertThat(run("demo", "--orders", one.toString(), "--kill-after", "1000")).isEqualTo(2);
    assertThat(run("demo", "--orders", one.toString(), "--base-port", "65534")).isEqualTo(2);
    assertThat(run("demo", "--orders", one.toString(), "--data", one.resolve("x").toString()))
        .isEqualTo(2);
    assertThat(err.toString().lines()).hasSize(6).allMatch(line -> line.startsWith("raftoral: "));
  }

  private int run(String... args) {
    return new RaftoralCli(Screen.plain(new PrintWriter(out), new PrintWriter(err)), Map.of())
        .run(args);
  }
}
