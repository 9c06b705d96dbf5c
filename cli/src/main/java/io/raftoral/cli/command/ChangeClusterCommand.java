package io.raftoral.cli.command;

import io.raftoral.proto.v1.ServerProto.Admin;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.internal.spi.HostPort;
import io.raftoral.workflow.internal.spi.Names;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code cluster} subcommands that change members, accept builds and manage exporters. */
abstract class ChangeClusterCommand extends ClientCommand {

  @Command(
      name = "add",
      description = {
        "Add a node. Then start it with node --join instead of --peers; it catches up and becomes a voter.",
        "To replace a failed node, add the new node first, and remove the failed one when the new node is a voter."
      })
  static final class Add extends ChangeClusterCommand {
    @Parameters(
        index = "0",
        paramLabel = "NAME=HOST:PORT",
        description = "An unused node name, and the node's advertised address.")
    private String node = "";

    @Option(
        names = "--learner",
        description = "Add the node as a non-voting learner; see cluster promote.")
    private boolean learner;

    @Override
    String change(RaftoralClient cluster) {
      String name = name(node);
      cluster.addNode(name, address(node), !learner);
      return name
          + " is a member; start it with: raftoral node --id "
          + name
          + " --join … (the address of any member)"
          + (learner ? "; for a standby, which executes nothing, add --standby" : "");
    }

    @Override
    String change(ServerAdminClient servers) throws InterruptedException {
      servers.change(
          learner ? Admin.Kind.KIND_ADD_LEARNER : Admin.Kind.KIND_ADD_VOTER,
          name(node),
          address(node));
      return name(node) + " is a member; start it with RaftServerBuilder.join";
    }
  }

  @Command(
      name = "move",
      description = {
        "Change a member's address, before or after it is restarted there.",
        "Needs a quorum; without one, restart the nodes with --addresses."
      })
  static final class Move extends ChangeClusterCommand {
    @Parameters(
        index = "0",
        paramLabel = "NAME=HOST:PORT",
        description = "The member's name and its new address.")
    private String node = "";

    @Override
    String change(RaftoralClient cluster) {
      cluster.updateAddress(name(node), address(node));
      return name(node) + " is now at " + address(node);
    }

    @Override
    String change(ServerAdminClient servers) throws InterruptedException {
      servers.change(Admin.Kind.KIND_MOVE, name(node), address(node));
      return name(node) + " is now at " + address(node);
    }
  }

  @Command(
      name = "promote",
      description = "Promote a learner to voter. Waits until it has caught up.")
  static final class Promote extends ChangeClusterCommand {
    @Parameters(index = "0", paramLabel = "NAME", description = "The node's name.")
    private String node = "";

    @Override
    String change(RaftoralClient cluster) {
      cluster.promoteNode(node);
      return node + " is a voter";
    }

    @Override
    String change(ServerAdminClient servers) throws InterruptedException {
      servers.change(Admin.Kind.KIND_PROMOTE, node, "");
      return node + " is a voter";
    }
  }

  @Command(
      name = "remove",
      description = {
        "Permanently remove a node, whether or not it is running. Stop it afterwards; its data cannot be reused.",
        "Rejected if the remaining nodes could not form a quorum."
      })
  static final class Remove extends ChangeClusterCommand {
    @Parameters(index = "0", paramLabel = "NAME", description = "The node's name.")
    private String node = "";

    @Override
    String change(RaftoralClient cluster) {
      cluster.removeNode(node);
      return node + " is no longer a member";
    }

    @Override
    String change(ServerAdminClient servers) throws InterruptedException {
      servers.change(Admin.Kind.KIND_REMOVE, node, "");
      return node + " is no longer a member";
    }
  }

  @Command(
      name = "drain",
      description = {
        "Move workflows and leadership away from a node until cluster undrain, also across restarts.",
        "The node keeps voting and serving requests, and keeps the work that no other node can take."
      })
  static final class Drain extends ChangeClusterCommand {
    @Parameters(index = "0", paramLabel = "NAME", description = "The node's name.")
    private String node = "";

    @Override
    String change(RaftoralClient cluster) {
      cluster.drainNode(node);
      return node + " is draining; raftoral cluster status shows its remaining share";
    }
  }

  @Command(name = "undrain", description = "Let a drained node take work again.")
  static final class Undrain extends ChangeClusterCommand {
    @Parameters(index = "0", paramLabel = "NAME", description = "The node's name.")
    private String node = "";

    @Override
    String change(RaftoralClient cluster) {
      cluster.undrainNode(node);
      return node + " is no longer drained";
    }
  }

  @Command(
      name = "accept-change",
      description =
          "Let open runs continue although a deployment has changed one step's arguments, one field's initial value or one enum's order.")
  static final class AcceptChange extends ChangeClusterCommand {
    @Parameters(index = "0", paramLabel = "TYPE", description = "The workflow type.")
    private String type = "";

    @Parameters(
        index = "1",
        paramLabel = "NAME",
        description = "The step, field or enum, as the replay check has named it.")
    private String changed = "";

    @Override
    String change(RaftoralClient cluster) {
      cluster.acceptChange(type, changed);
      return "The change of " + changed + " in " + type + " is accepted";
    }
  }

  @Command(
      name = "accept-build",
      description = {
        "Let a node take work although its replay check has failed. Runs that it cannot replay will block.",
        "Other nodes with the same build follow while this node is running."
      })
  static final class AcceptBuild extends ChangeClusterCommand {
    @Parameters(index = "0", paramLabel = "NAME", description = "The node's name.")
    private String node = "";

    @Override
    String change(RaftoralClient cluster) {
      cluster.acceptBuild(node);
      return "The build of " + node + " is accepted";
    }
  }

  @Command(
      name = "detach-exporter",
      description = "Stop an exporter. Retention then deletes runs that it has not exported.")
  static final class DetachExporter extends ChangeClusterCommand {
    @Parameters(index = "0", paramLabel = "NAME", description = "The exporter's name.")
    private String exporter = "";

    @Override
    String change(RaftoralClient cluster) {
      cluster.detachExporter(exporter);
      return "Exporter " + exporter + " is detached";
    }
  }

  @Command(name = "attach-exporter", description = "Resume a detached exporter.")
  static final class AttachExporter extends ChangeClusterCommand {
    @Parameters(index = "0", paramLabel = "NAME", description = "The exporter's name.")
    private String exporter = "";

    @Override
    String change(RaftoralClient cluster) {
      cluster.attachExporter(exporter);
      return "Exporter " + exporter + " is attached";
    }
  }

  @Command(name = "skip-export", description = "Let an exporter continue without one finished run.")
  static final class SkipExport extends ChangeClusterCommand {
    @Parameters(index = "0", paramLabel = "NAME", description = "The exporter's name.")
    private String exporter = "";

    @Parameters(index = "1", paramLabel = "ID", description = "The workflow ID.")
    private String id = "";

    @Parameters(index = "2", paramLabel = "RUN", description = "The run number.")
    private long run;

    @Override
    String change(RaftoralClient cluster) {
      cluster.skipExport(exporter, id, run);
      return "Exporter " + exporter + " no longer waits for run " + run + " of " + id;
    }
  }

  /** Applies the change, and returns a description of the result. */
  abstract String change(RaftoralClient cluster);

  /** Makes the change in a cluster of standalone Raft servers. */
  String change(ServerAdminClient servers) throws InterruptedException {
    throw new UsageException("this command is for workflow nodes, but --peers names Raft servers");
  }

  private static String name(String member) {
    int separatorIndex = member.indexOf('=');
    if (separatorIndex < 1) {
      throw new UsageException("\"" + member + "\" is not name=host:port");
    }
    return Names.check("node", member.substring(0, separatorIndex));
  }

  private static String address(String member) {
    return HostPort.parse("address of " + name(member), member.substring(member.indexOf('=') + 1))
        .toString();
  }

  @Override
  public Integer call() throws InterruptedException {
    String outcome;
    try (RaftoralClient cluster = client.connect();
        ServerAdminClient servers = client.servers()) {
      outcome = servers.isServerCluster() ? change(servers) : change(cluster);
    }
    screen.line(client.json() ? Json.text(Json.object().put("changed", true)) : outcome);
    return ExitCode.OK;
  }
}
