package io.raftoral.cli.command;

import io.raftoral.cli.text.Screen;
import io.raftoral.workflow.RaftoralClient;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code cluster add}, {@code promote}, {@code remove} and {@code accept-build}. */
abstract class MemberCommand implements Callable<Integer> {
  private final Screen screen;
  @Mixin private final ConnectionOptions client;

  private MemberCommand(Screen screen, ConnectionOptions client) {
    this.screen = screen;
    this.client = client;
  }

  @Command(
      name = "add",
      description = {
        "Add a node. Start it afterwards, with node --join instead of --peers: it catches up, and then votes.",
        "To replace a dead node, add the new one first, and remove the dead one when the new one votes."
      },
      mixinStandardHelpOptions = true)
  static final class Add extends MemberCommand {
    @Parameters(
        index = "0",
        paramLabel = "NAME=HOST:PORT",
        description = "A new name, and where others reach the node.")
    private String node = "";

    @Option(names = "--learner", description = "It only follows, until cluster promote.")
    private boolean learner;

    Add(Screen screen, ConnectionOptions client) {
      super(screen, client);
    }

    @Override
    String change(RaftoralClient cluster) {
      int equals = node.indexOf('=');
      if (equals < 1) {
        throw new UsageException("\"" + node + "\" is not name=host:port");
      }
      String name = node.substring(0, equals);
      cluster.addNode(name, node.substring(equals + 1), !learner);
      return name
          + " is a member; start it with: raftoral node --id "
          + name
          + " --join … (the address of any member)";
    }
  }

  @Command(
      name = "promote",
      description = "Give a vote to a node that only follows. Waits until it has caught up.",
      mixinStandardHelpOptions = true)
  static final class Promote extends MemberCommand {
    @Parameters(index = "0", paramLabel = "NAME", description = "The node.")
    private String node = "";

    Promote(Screen screen, ConnectionOptions client) {
      super(screen, client);
    }

    @Override
    String change(RaftoralClient cluster) {
      cluster.promoteNode(node);
      return node + " votes";
    }
  }

  @Command(
      name = "remove",
      description = {
        "Remove a node for ever, dead or alive. Stop it afterwards; its data is of no use any more.",
        "Refused if those that are left could not decide anything."
      },
      mixinStandardHelpOptions = true)
  static final class Remove extends MemberCommand {
    @Parameters(index = "0", paramLabel = "NAME", description = "The node.")
    private String node = "";

    Remove(Screen screen, ConnectionOptions client) {
      super(screen, client);
    }

    @Override
    String change(RaftoralClient cluster) {
      cluster.removeNode(node);
      return node + " is no member any more";
    }
  }

  @Command(
      name = "accept-build",
      description = {
        "Let a node take work although its replay check has failed. Runs that it cannot replay will block.",
        "Other nodes with the same build follow while this node is running."
      },
      mixinStandardHelpOptions = true)
  static final class AcceptBuild extends MemberCommand {
    @Parameters(index = "0", paramLabel = "NAME", description = "The node.")
    private String node = "";

    AcceptBuild(Screen screen, ConnectionOptions client) {
      super(screen, client);
    }

    @Override
    String change(RaftoralClient cluster) {
      cluster.acceptBuild(node);
      return "The build of " + node + " is accepted";
    }
  }

  /** Makes the change; returns what it was, for people. */
  abstract String change(RaftoralClient cluster);

  @Override
  public Integer call() {
    String changed;
    try (RaftoralClient cluster = client.connect()) {
      changed = change(cluster);
    }
    screen.line(client.json() ? Json.text(Json.object().put("changed", true)) : changed);
    return ExitCode.OK;
  }
}
