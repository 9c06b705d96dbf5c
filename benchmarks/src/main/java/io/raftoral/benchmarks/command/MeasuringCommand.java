package io.raftoral.benchmarks.command;

import io.raftoral.benchmarks.load.Machine;
import io.raftoral.benchmarks.load.ScratchDirectories;
import io.raftoral.benchmarks.load.TextTable;
import java.io.Console;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/** The base of the benchmarks: common options, validation, the data directory and the output. */
@Command(mixinStandardHelpOptions = true)
abstract class MeasuringCommand implements Callable<Integer> {
  private static final int COLUMN_WIDTH = 8;

  @Spec private CommandSpec spec = CommandSpec.create();

  @Option(
      names = "--dir",
      paramLabel = "DIR",
      description =
          "Parent of the nodes' temporary data directory; determines which disk is measured (default: the"
              + " system's temporary directory).")
  private Path parent = Path.of(System.getProperty("java.io.tmpdir"));

  @Option(
      names = "--json",
      paramLabel = "FILE",
      description = "Append the results to FILE, one JSON object per line.")
  private @Nullable Path json;

  private @Nullable Path directory;
  private String lastHeader = "";

  /** Runs the benchmark and returns the exit code. */
  abstract int run() throws IOException, InterruptedException;

  @Override
  public final Integer call() throws IOException, InterruptedException {
    try {
      return run();
    } finally {
      deleteDirectory();
    }
  }

  /** The entry point for {@code benchmarks/versus}. */
  final void main(String[] args) {
    System.exit(new CommandLine(this).execute(args));
  }

  /** Returns the checkout whose launcher started this JVM. */
  static Path root() {
    return Path.of(System.getProperty("raftoral.root", "")).toAbsolutePath();
  }

  final Path parentDirectory() {
    if (!Files.isDirectory(parent)) {
      throw usage("--dir " + parent + " is not a directory");
    }
    return parent;
  }

  /** Returns an empty data directory, and deletes the one that the previous call returned. */
  final Path freshDirectory() throws IOException {
    deleteDirectory();
    directory = ScratchDirectories.create(parentDirectory());
    return directory;
  }

  private void deleteDirectory() throws IOException {
    if (directory != null) {
      ScratchDirectories.delete(directory);
      directory = null;
    }
  }

  final void checkRange(String option, int value, int min, int max) {
    if (value < min || value > max) {
      throw usage(option + " must be " + min + " to " + max + ", but is " + value);
    }
  }

  final ParameterException usage(String problem) {
    return new ParameterException(spec.commandLine(), problem);
  }

  /** Shows the current activity. On a terminal, the next output overwrites it. */
  final void progress(String activity) {
    PrintWriter err = spec.commandLine().getErr();
    if (Optional.ofNullable(System.console()).map(Console::isTerminal).orElse(false)) {
      err.printf("\r%-100s\r", activity);
    } else if (!activity.isEmpty()) {
      err.println("  … " + activity);
    }
    err.flush();
  }

  /** Prints what is measured, and on which machine. */
  final void printTitle(String title) {
    print(title, Machine.here().line(), "");
  }

  final void print(String... lines) {
    progress("");
    PrintWriter out = spec.commandLine().getOut();
    List.of(lines).forEach(out::println);
    out.flush();
  }

  /** Prints a row, with a header if its columns differ from those of the previous row. */
  final void print(ResultRow row) {
    TextTable table = new TextTable(COLUMN_WIDTH, row.headings());
    if (!table.header().equals(lastHeader)) {
      lastHeader = table.header();
      print(lastHeader);
    }
    print(table.row(row.cells()));
  }

  /** Appends a result and the machine's description to the {@code --json} file, if any. */
  final void save(ObjectNode result) throws IOException {
    if (json != null) {
      result.set("machine", JsonMapper.shared().valueToTree(Machine.here()));
      String line = JsonMapper.shared().writeValueAsString(result) + "\n";
      Files.writeString(json, line, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
    }
  }

  final void report(ResultRow row) throws IOException {
    print(row);
    save(row.json());
  }
}
