package io.raftoral.cli.command;

import io.raftoral.cli.text.Screen;
import io.raftoral.cli.text.Tone;
import io.raftoral.workflow.Backup;
import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.Raftoral;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The {@code restore} command. */
@Command(
    name = "restore",
    description = {
      "Restore one node's data directory from a backup.",
      "Restore every node of the new cluster from the same backup before starting any of them.",
      "The new cluster executes no workflow until 'raftoral recovery resume'."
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
      description =
          "The new cluster's name. Another name changes all operation keys (default: the backup's; with --rejoin, raftoral).")
  private @Nullable String cluster;

  @Option(
      names = "--rejoin",
      description = {
        "Restore a node that lost its data, so that it rejoins the running cluster that the backup was taken from.",
        "All other nodes must be up."
      })
  private boolean rejoin;

  // Every restore holds. Runbooks that were written for 0.10.0 pass this flag.
  @Option(names = "--hold", hidden = true)
  private boolean hold;

  @Option(
      names = "--restore-id",
      paramLabel = "ID",
      description =
          "Keeps out nodes of an earlier restore of this file. Required without --rejoin; use the same ID on every node, and a new one for each restore.")
  private @Nullable String restoreId;

  @Option(names = "--json", description = "Print one JSON object.")
  private boolean json;

  /** Creates the command, which prints to {@code screen}. */
  public RestoreCommand(Screen screen) {
    this.screen = screen;
  }

  @Override
  public Integer call() {
    Logging.quiet();
    NodeBuilder node = Raftoral.node(id).peers(peers).dataDir(data);
    if (cluster != null) {
      node.cluster(cluster);
    }
    if (rejoin && (hold || restoreId != null)) {
      throw new UsageException(
          "--hold and --restore-id cannot be used with --rejoin: the node takes its cluster's state and ID");
    }
    if (!rejoin && restoreId == null) {
      throw new UsageException(
          "--restore-id is required: choose a new name for this restore, such as attempt-1, and pass it on every node");
    }
    Backup backup = restoreId == null ? node.rejoin(file) : node.restoreId(restoreId).restore(file);
    if (json) {
      screen.line(
          Json.text(
              BackupCommand.json(file, backup).put("directory", data.toAbsolutePath().toString())));
    } else {
      BackupCommand.print(screen, backup);
      screen.line("Restored for " + id + " in " + data.toAbsolutePath(), Tone.GOOD);
      if (!rejoin) {
        screen.line(
            "All workflows are held. Start the nodes with the cluster name "
                + Objects.requireNonNullElse(cluster, backup.cluster())
                + ", then see: raftoral recovery status");
      }
    }
    return ExitCode.OK;
  }
}
