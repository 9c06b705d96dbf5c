package io.raftoral.cli.command;

import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** A command that only groups subcommands. Running it without one is a usage error. */
public abstract class CommandGroup implements Runnable {
  @Spec private @Nullable CommandSpec spec;

  /** Returns the picocli command objects of this group. */
  protected abstract List<Object> subcommands();

  /**
   * Builds the command tree for the arguments that follow this group's name. If the first one names
   * a subcommand, the others are left out, because picocli is slow to read their annotations.
   */
  public final CommandLine tree(List<String> args) {
    CommandLine tree = new CommandLine(this);
    List<Object> commands = subcommands();
    for (Object command : commands) {
      if (!args.isEmpty() && name(command).equals(args.getFirst())) {
        return tree.addSubcommand(subtree(command, args.subList(1, args.size())));
      }
    }
    commands.forEach(command -> tree.addSubcommand(subtree(command, List.of())));
    return tree;
  }

  private static Object subtree(Object command, List<String> args) {
    return command instanceof CommandGroup group ? group.tree(args) : command;
  }

  private static String name(Object command) {
    return Objects.requireNonNull(command.getClass().getAnnotation(Command.class)).name();
  }

  @Override
  public void run() {
    CommandSpec command = Objects.requireNonNull(spec, "picocli sets this");
    throw new ParameterException(
        command.commandLine(),
        "missing command: " + String.join(", ", command.subcommands().keySet()));
  }
}
