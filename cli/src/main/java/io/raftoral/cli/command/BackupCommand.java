package io.raftoral.cli.command;

import io.raftoral.cli.text.Screen;
import io.raftoral.cli.text.Tone;
import io.raftoral.workflow.Backup;
import io.raftoral.workflow.RaftoralClient;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import tools.jackson.databind.node.ObjectNode;

/** The {@code backup} command. */
@Command(
    name = "backup",
    description = {
      "Back up a running cluster to a file.",
      "The backup contains every write acknowledged before it started. The cluster stays available."
    },
    mixinStandardHelpOptions = true,
    footer = {
      "",
      "Restore it with 'raftoral restore'; verify it with 'raftoral inspect --backup'."
    })
public final class BackupCommand implements Callable<Integer> {
  private final Screen screen;

  @Mixin private final ConnectionOptions options;

  @Option(
      names = "--out",
      required = true,
      paramLabel = "FILE",
      description = "The backup file to write; must not exist.")
  private Path file = Path.of("");

  @Option(
      names = "--stale",
      description = {
        "Back up one node's local state, which may be stale, without contacting a quorum.",
        "Use this if the cluster has permanently lost its quorum, with a surviving node in --peers."
      })
  private boolean stale;

  /** Creates the command. The environment variables supply defaults for its options. */
  public BackupCommand(Screen screen, Map<String, String> environment) {
    this.screen = screen;
    options = new ConnectionOptions(environment);
  }

  @Override
  public Integer call() {
    try (RaftoralClient client = options.connect()) {
      Backup backup = client.backup(file, stale);
      if (options.json()) {
        screen.line(Json.text(json(file, backup)));
      } else {
        print(screen, backup);
        screen.line("Complete and durable: " + file.toAbsolutePath(), Tone.GOOD);
      }
    }
    return ExitCode.OK;
  }

  static void print(Screen screen, Backup backup) {
    screen.line("backup     " + backup.id());
    screen.line(
        "cluster    "
            + backup.cluster()
            + (backup.origin().isEmpty() ? "" : ", restored from " + backup.origin()));
    screen.line("taken      " + backup.takenAt() + " by " + backup.node());
    screen.line("contains   the log up to " + backup.index() + ", in term " + backup.term());
    screen.line("size       " + backup.bytes() + " bytes");
  }

  static ObjectNode json(Path file, Backup backup) {
    return Json.object()
        .put("file", file.toAbsolutePath().toString())
        .put("id", backup.id())
        .put("cluster", backup.cluster())
        .put("origin", backup.origin())
        .put("node", backup.node())
        .put("takenAt", backup.takenAt().toString())
        .put("index", backup.index())
        .put("term", backup.term())
        .put("bytes", backup.bytes());
  }
}
