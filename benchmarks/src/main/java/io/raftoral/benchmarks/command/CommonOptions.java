package io.raftoral.benchmarks.command;

import io.raftoral.benchmarks.load.Machine;
import io.raftoral.benchmarks.load.ScratchDirectories;
import io.raftoral.benchmarks.load.StatusLine;
import java.io.Console;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/** What every benchmark takes, and the ways out of it: table, progress, JSON. */
class CommonOptions {
  @Spec(Spec.Target.MIXEE)
  private CommandSpec spec = CommandSpec.create();

  @Option(
      names = "--dir",
      paramLabel = "DIR",
      description =
          "Parent of the nodes' temporary data directory; determines which disk is measured (default: the"
              + " system's temporary directory).")
  private Path directory = Path.of(System.getProperty("java.io.tmpdir"));

  @Option(
      names = "--json",
      paramLabel = "FILE",
      description = "Append the results to FILE, one JSON object per line.")
  private @Nullable Path json;

  /** {@code value}, if it is within bounds. */
  int checked(String option, int value, int least, int most) {
    if (value < least || value > most) {
      throw usage(option + " must be " + least + " to " + most + ", but is " + value);
    }
    return value;
  }

  ParameterException usage(String problem) {
    return new ParameterException(spec.commandLine(), problem);
  }

  PrintWriter out() {
    return spec.commandLine().getOut();
  }

  StatusLine progress() {
    return new StatusLine(spec.commandLine().getErr(), isTerminal());
  }

  private static boolean isTerminal() {
    return Optional.ofNullable(System.console()).map(Console::isTerminal).orElse(false);
  }

  /** Says what is measured and where. */
  void introduce(String what) {
    out().println(what);
    out().println(Machine.here().line());
    out().println();
    out().flush();
  }

  /** Prints a line of a table. */
  void print(String line) {
    out().println(line);
    out().flush();
  }

  /** Where the data of all runs goes. */
  Path directory() {
    if (!Files.isDirectory(directory)) {
      throw usage("--dir " + directory + " is not a directory");
    }
    return directory;
  }

  /** A new directory for the nodes of one cluster. */
  Path newDirectory() throws IOException {
    return ScratchDirectories.create(directory());
  }

  /** An object to be filled and given to {@link #record}. */
  static ObjectNode figures(String benchmark) {
    return JsonMapper.shared()
        .createObjectNode()
        .put("system", "raftoral")
        .put("benchmark", benchmark);
  }

  /**
   * Appends figures, with the machine they come from, to the file that was asked for, if one was.
   */
  void record(ObjectNode figures) throws IOException {
    if (json != null) {
      figures.set("machine", JsonMapper.shared().valueToTree(Machine.here()));
      Files.writeString(
          json,
          JsonMapper.shared().writeValueAsString(figures) + "\n",
          StandardOpenOption.CREATE,
          StandardOpenOption.APPEND);
    }
  }

  /** A whole number with separators. */
  static String count(double value) {
    return String.format("%,.0f", value);
  }

  /** A whole number, with its thousands apart. */
  static String count(long value) {
    return String.format("%,d", value);
  }

  /** A number with one decimal. */
  static String tenths(double value) {
    return String.format("%,.1f", value);
  }
}
