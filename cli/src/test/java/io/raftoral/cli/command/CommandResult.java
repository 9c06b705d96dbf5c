package io.raftoral.cli.command;

import io.raftoral.cli.RaftoralCli;
import io.raftoral.cli.text.Screen;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.Map;

/** The exit code and output of a command that ran in this process. */
public record CommandResult(int exitCode, String out, String err) {
  public static CommandResult of(String... args) {
    StringWriter out = new StringWriter();
    StringWriter err = new StringWriter();
    int exitCode =
        new RaftoralCli(Screen.plain(new PrintWriter(out), new PrintWriter(err)), Map.of())
            .run(args);
    return new CommandResult(exitCode, out.toString(), err.toString());
  }
}
