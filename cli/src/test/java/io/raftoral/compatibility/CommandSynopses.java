package io.raftoral.compatibility;

import io.raftoral.cli.RaftoralCli;
import io.raftoral.cli.text.Screen;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;

/**
 * Lists the usage line of every command, such as {@code raftoral cluster remove [-hV] [--json]
 * NAME}.
 */
final class CommandSynopses {
  /** A screen width at which no usage line wraps. */
  private static final int COLUMNS = 100_000;

  private static final String USAGE = "Usage: ";

  /** Computed once, because it takes seconds. */
  private static final List<String> ALL = collectAll();

  private CommandSynopses() {}

  /** Prints the usage lines of the release on the class path. */
  public static void main(String[] args) {
    all().forEach(System.out::println);
  }

  static List<String> all() {
    return ALL;
  }

  /** Runs {@code --help} for each command, and then for its subcommands. */
  private static List<String> collectAll() {
    List<String> synopses = new ArrayList<>();
    collect(List.of(), synopses);
    return List.copyOf(synopses);
  }

  private static void collect(List<String> path, List<String> synopses) {
    List<String> help = help(path);
    synopses.add(help.getFirst().substring(USAGE.length()));
    int heading = help.indexOf("Commands:");
    if (heading < 0) {
      return;
    }
    for (String line : help.subList(heading + 1, help.size())) {
      if (!line.startsWith("  ")) {
        break;
      }
      List<String> subcommand = new ArrayList<>(path);
      // Aliases follow the name after a comma.
      subcommand.add(line.strip().split("[ ,]", 2)[0]);
      collect(subcommand, synopses);
    }
  }

  private static List<String> help(List<String> path) {
    List<String> arguments = new ArrayList<>(path);
    Collections.addAll(arguments, "--help");
    StringWriter out = new StringWriter();
    StringWriter err = new StringWriter();
    Screen screen = new Screen(new PrintWriter(out), new PrintWriter(err), false, false, COLUMNS);
    new RaftoralCli(screen, Map.of()).run(arguments.toArray(String[]::new));
    List<String> lines = out.toString().lines().toList();
    if (lines.isEmpty() || !lines.getFirst().startsWith(USAGE)) {
      throw new IllegalStateException(
          "raftoral " + String.join(" ", arguments) + " shows no usage: " + out + err);
    }
    return lines;
  }
}
