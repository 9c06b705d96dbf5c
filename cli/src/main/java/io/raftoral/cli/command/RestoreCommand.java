package io.raftoral.cli.command;

import io.raftoral.cli.text.Screen;
import io.raftoral.cli.text.Tone;
import io.raftoral.workflow.Backup;
import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.Raftoral;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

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
      "Then start the nodes with the same --id, --peers, --data and --cluster. If the cluster name is"
          + " unchanged, repeated",
      "side effects keep their idempotency keys. Nodes that were not restored from this backup are rejected."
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
    Backup backup = rejoin ? node.rejoin(file) : node.restore(file);
    if (json) {
      screen.line(
          Json.text(
              BackupCommand.json(file, backup).put("directory", data.toAbsolutePath().toString())));
    } else {
      BackupCommand.print(screen, backup);
      screen.line("Restored for " + id + " in " + data.toAbsolutePath(), Tone.GOOD);
    }
    return ExitCode.OK;
  }
}
