package io.raftoral.console;

import io.raftoral.console.web.Call;
import io.raftoral.workflow.internal.support.ShellWords;
import java.util.List;

/**
 * Builds the {@code raftoral} command that is equivalent to an API call, quoted for a POSIX shell.
 */
final class Shell {
  /** Well below the system's limit of 128 KiB per argument, because longer ones are unreadable. */
  private static final int MAX_ARGUMENT_CHARS = 10_000;

  private final StringBuilder command;
  private String input = "";

  private Shell(String words) {
    command = new StringBuilder("raftoral ").append(words);
  }

  /** A command, such as {@code workflow cancel}. */
  static Shell command(String words) {
    return new Shell(words);
  }

  /** A command that passes on the call's expected revision, if it has one. */
  static Shell withRevision(String words, Call call) {
    String revision = call.condition("revision");
    return revision == null ? command(words) : command(words).option("revision", revision);
  }

  /** Adds an option. Options precede the IDs, which may start with a dash. */
  Shell option(String name, String value) {
    command.append(" --").append(name).append('=').append(ShellWords.quote(value));
    return this;
  }

  /** An option without a value. */
  Shell flag(String name) {
    command.append(" --").append(name);
    return this;
  }

  /** An option that takes JSON: long values come from standard input. */
  Shell json(String name, String value) {
    if (value.length() <= MAX_ARGUMENT_CHARS || !input.isEmpty()) {
      return option(name, value);
    }
    // No line of valid JSON can equal the delimiter.
    input = " <<'EOF'\n" + value + "\nEOF";
    return option(name, "-");
  }

  /** Appends the positional arguments, and returns the command. */
  String about(String... subjects) {
    if (List.of(subjects).stream().anyMatch(subject -> subject.startsWith("-"))) {
      command.append(" --");
    }
    for (String subject : subjects) {
      command.append(' ').append(ShellWords.quote(subject));
    }
    return command + input;
  }
}
