package io.raftoral.cli.command;

import io.raftoral.cli.text.Screen;
import io.raftoral.cli.text.Tone;
import io.raftoral.workflow.Backup;
import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.internal.node.NodeStarter;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** The {@code restore} command. */
@Command(
    name = "restore",
    description = {
      "Restore one node's data directory from a backup.",
      "Restore every node of the new cluster from the same backup before starting any of them."
    },
    mixinStandardHelpOptions = true,
    footer = {
      "",
      "Then start the nodes with the same --id, --peers, --data and --cluster.",
      "Nodes that were not restored from this backup are rejected."
    })
public final class RestoreCommand implements Callable<Integer> {
  private final Screen screen;

  @Option(
      names = "--from",
      required = true,
      paramLabel = "FILE",
      description = "A file that 'raftoral backup' wrote.")
  private Path file = Path.of("");

  @Option(
      names = "--id",
      required = true,
      paramLabel = "NAME",
      description = "The node's name, as listed in --peers.")
  private String id = "";

  @Option(
      names = "--peers",
      required = true,
      paramLabel = "LIST",
      description =
          "All nodes of the new cluster: n1=host:port,n2=host:port,n3=host:port. They may differ from the original nodes.")
  private String peers = "";

  @Option(
      names = "--data",
      required = true,
      paramLabel = "DIR",
      description = "The data directory to restore into; must be new or empty.")
  private Path data = Path.of("");

  @Option(
      names = "--cluster",
      paramLabel = "NAME",
      description = "The new cluster's name (default: ${DEFAULT-VALUE}).")
  private String cluster = "raftoral";

  @Option(
      names = "--rejoin",
      description = {
        "Restore a node that lost its data, so that it rejoins the running cluster that the backup was taken from.",
        "All other nodes must be up."
      })
  private boolean rejoin;

  @Option(
      names = "--hold",
      description =
          "Execute no workflow until 'raftoral recovery resume'. Recommended; use it on every node.")
  private boolean hold;

  @Option(
      names = "--restore-id",
      paramLabel = "ID",
      description =
          "Keeps out nodes of an earlier restore of this file. Recommended; use the same ID on every node, and a new one for each restore.")
  private @Nullable String restoreId;

  @Spec private @Nullable CommandSpec spec;

  @Option(names = "--json", description = "Print one JSON object.")
  private boolean json;

  /** Creates the command, which prints to {@code screen}. */
  public RestoreCommand(Screen screen) {
    this.screen = screen;
  }

  @Override
  public Integer call() {
    Logging.quiet();
    NodeBuilder node = Raftoral.node(id).peers(peers).dataDir(data).cluster(cluster);
    CommandLine command = Objects.requireNonNull(spec).commandLine();
    if (rejoin && hold) {
      throw new CommandLine.ParameterException(
          command, "--hold cannot be used with --rejoin: the node takes its cluster's state");
    }
    if (restoreId != null) {
      if (rejoin) {
        throw new CommandLine.ParameterException(
            command, "--restore-id cannot be used with --rejoin: the node takes its cluster's ID");
      }
      node.restoreId(restoreId);
    }
    Backup backup =
        rejoin ? node.rejoin(file) : hold ? node.restoreAndHold(file) : node.restore(file);
    boolean held = hold || (!rejoin && NodeStarter.holdsAll(data));
    if (!rejoin && !held) {
      command.getErr().println("Warning: " + NodeStarter.WITHOUT_HOLD + ".");
    }
    if (!cluster.equals(backup.cluster())
        && !command.getParseResult().hasMatchedOption("--cluster")) {
      command
          .getErr()
          .printf(
              "Warning: the restored cluster is named %s instead of %2$s, which changes all operation keys."
                  + " To keep them, restore into an empty directory with --cluster %2$s.%n",
              cluster, backup.cluster());
    }
    if (json) {
      screen.line(
          Json.text(
              BackupCommand.json(file, backup).put("directory", data.toAbsolutePath().toString())));
    } else {
      BackupCommand.print(screen, backup);
      screen.line("Restored for " + id + " in " + data.toAbsolutePath(), Tone.GOOD);
      if (held) {
        screen.line("All workflows are held. Start the nodes, then see: raftoral recovery status");
      }
    }
    return ExitCode.OK;
  }
}
