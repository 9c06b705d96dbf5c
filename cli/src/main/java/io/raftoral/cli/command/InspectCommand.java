package io.raftoral.cli.command;

import io.raftoral.cli.text.Screen;
import io.raftoral.cli.text.Tone;
import io.raftoral.raft.message.HardState;
import io.raftoral.raft.message.SnapshotMetadata;
import io.raftoral.server.ServerInspection;
import io.raftoral.storage.DataDirectory;
import io.raftoral.storage.StorageException;
import io.raftoral.storage.log.LogReport;
import io.raftoral.storage.rocksdb.Inspector;
import io.raftoral.workflow.Backup;
import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.internal.node.DataInspection;
import io.raftoral.workflow.internal.wire.BackupFile;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import tools.jackson.databind.node.ObjectNode;

/** The {@code inspect} command. */
@Command(
    name = "inspect",
    description = {
      "Show the contents of the data directory or backup of a node or a RaftServer, and verify all checksums.",
      "Read-only. For a running node, shows the state that was last flushed to disk."
    },
    mixinStandardHelpOptions = true,
    footer = {
      "",
      "Exit codes: 0 intact, 1 corrupt or unreadable, 2 not a data directory or written in a newer format."
    })
public final class InspectCommand implements Callable<Integer> {
  private final Screen screen;

  @ArgGroup(exclusive = true, multiplicity = "1")
  private Source source = new Source();

  /** The data to inspect. */
  static final class Source {
    @Option(
        names = "--data",
        required = true,
        paramLabel = "DIR",
        description = "The data directory of a node, as given to 'raftoral node --data'.")
    private @Nullable Path data;

    @Option(
        names = "--backup",
        required = true,
        paramLabel = "FILE",
        description = "A file that 'raftoral backup' wrote.")
    private @Nullable Path backup;
  }

  @Option(
      names = "--no-verify",
      description = "Skip full verification; check only the data that is shown.")
  private boolean noVerify;

  @Option(names = "--json", description = "Print one JSON object.")
  private boolean json;

  /** Creates the command, which prints to {@code screen}. */
  public InspectCommand(Screen screen) {
    this.screen = screen;
  }

  @Override
  public Integer call() {
    if (source.backup != null) {
      return inspect(source.backup);
    }
    Path directory = source.data == null ? Path.of("") : source.data;
    List<Path> tables = tableFiles(directory);
    try {
      DataInspection inspection =
          Inspector.isServerDirectory(directory)
              ? Inspector.inspect(directory, inspector -> inspectServer(directory, inspector))
              : DataInspection.of(directory, !noVerify, this::progress);
      if (json) {
        screen.line(Json.text(json(directory, inspection)));
      } else {
        print(directory, inspection);
      }
      return ExitCode.OK;
    } catch (StorageException e) {
      return reportFailure(directory, e, tables.stream().anyMatch(Files::notExists));
    }
  }

  /** Lists the table files of the log and the state. A running node deletes obsolete ones. */
  private static List<Path> tableFiles(Path directory) {
    return Stream.of(DataDirectory.logPath(directory), DataDirectory.statePath(directory))
        .map(store -> store.toFile().listFiles((_, name) -> name.endsWith(".sst")))
        .filter(Objects::nonNull)
        .flatMap(Stream::of)
        .map(File::toPath)
        .toList();
  }

  /**
   * Inspects a Raft server's directory. The snapshot is read after the log, so that a running
   * server's compaction cannot look like a gap.
   */
  private DataInspection inspectServer(Path directory, Inspector inspector) {
    if (!noVerify) {
      inspector.verify(this::progress);
    }
    List<LogReport> logs = inspector.groups().stream().map(inspector::group).toList();
    SnapshotMetadata applied;
    try {
      applied = ServerInspection.ofDirectory(directory).applied();
    } catch (IOException e) {
      throw new StorageException(StorageException.Kind.DAMAGED, String.valueOf(e.getMessage()), e);
    }
    if (logs.stream().anyMatch(log -> log.firstIndex() > applied.index() + 1)) {
      throw new StorageException(
          StorageException.Kind.DAMAGED,
          "the snapshot in "
              + directory
              + " is missing or older than the start of the log. "
              + StorageException.REJOIN_ADVICE);
    }
    return new DataInspection(
        inspector.identity(),
        logs.stream().map(log -> new DataInspection.GroupData(log, applied, Map.of())).toList());
  }

  private void printServerBackup(Path file, ServerInspection backup) {
    SnapshotMetadata applied = backup.applied();
    if (json) {
      screen.line(
          Json.text(
              Json.object()
                  .put("file", file.toString())
                  .put("whole", true)
                  .put("type", "server")
                  .put("id", backup.id())
                  .put("index", applied.index())
                  .put("term", applied.term())
                  .put("bytes", backup.bytes())));
    } else {
      screen.line(
          "RaftServer backup "
              + backup.id()
              + " at index "
              + applied.index()
              + " of term "
              + applied.term()
              + ", "
              + backup.bytes()
              + " bytes");
      screen.line("All checksums are valid.", Tone.GOOD);
    }
  }

  private int inspect(Path file) {
    Backup backup;
    try {
      Optional<ServerInspection> server = ServerInspection.ofBackup(file);
      if (server.isPresent()) {
        printServerBackup(file, server.get());
        return ExitCode.OK;
      }
      backup = BackupFile.read(file, part -> {});
    } catch (ConfigurationException | IOException e) {
      return reportDamage(file, "BACKUP", String.valueOf(e.getMessage()));
    }
    if (json) {
      screen.line(Json.text(BackupCommand.json(file, backup).put("whole", true)));
    } else {
      BackupCommand.print(screen, backup);
      screen.line("All checksums are valid.", Tone.GOOD);
    }
    return ExitCode.OK;
  }

  private int reportFailure(Path directory, StorageException e, boolean filesWereDeleted) {
    boolean isUsageError =
        switch (e.kind()) {
          case FOREIGN, NEWER_FORMAT, LOCKED -> true;
          case DAMAGED, IO, READ_ONLY, FULL, CLOSED -> false;
        };
    String message = String.valueOf(e.getMessage());
    if (isUsageError) {
      throw new UsageException(message);
    }
    if (filesWereDeleted && e.kind() == StorageException.Kind.DAMAGED) {
      message =
          "files were deleted during the inspection, which is normal on a running node, so the data"
              + " may be intact. Stop the node and inspect it again, and ignore this error unless it recurs: "
              + message;
    }
    return reportDamage(directory, e.kind().name(), message);
  }

  private int reportDamage(Path what, String kind, String message) {
    if (json) {
      screen.line(
          Json.text(
              Json.object()
                  .put("directory", what.toString())
                  .put("whole", false)
                  .put("kind", kind)
                  .put("message", message)));
    }
    screen.err().println("raftoral: " + message);
    screen.err().flush();
    return ExitCode.FAILED;
  }

  private void progress(String what, long done) {
    if (!json) {
      screen.line("verified  " + what + " " + done, Tone.FAINT);
    }
  }

  private void print(Path directory, DataInspection inspection) {
    screen.line("directory  " + directory.toAbsolutePath());
    boolean server = Inspector.isServerDirectory(directory);
    screen.line("type       " + (server ? "RaftServer" : "workflow node"));
    screen.line("cluster    " + inspection.identity().cluster());
    screen.line(
        "node       "
            + inspection.identity().node()
            + ", number "
            + inspection.identity().nodeId());
    screen.line("bootstrap  " + inspection.identity().initialMembers());
    for (DataInspection.GroupData group : inspection.groups()) {
      LogReport log = group.log();
      HardState hardState = log.hardState();
      SnapshotMetadata applied = group.applied();
      screen.line("");
      screen.line("group " + log.group());
      screen.line(
          "  term       "
              + hardState.term()
              + ", "
              + (hardState.votedFor() == 0 ? "no vote" : "voted for number " + hardState.votedFor())
              + (hardState.amnesic() ? " (does not vote until it has caught up)" : "")
              + ", committed at least "
              + hardState.commit());
      screen.line(
          log.lastIndex() < log.firstIndex()
              ? "  log        empty, next index " + log.firstIndex()
              : "  log        "
                  + log.firstIndex()
                  + " to "
                  + log.lastIndex()
                  + ", last of term "
                  + log.lastTerm()
                  + ", "
                  + log.bytes()
                  + " bytes");
      screen.line(
          "  snapshot   "
              + (log.snapshot().index() == 0
                  ? "none was received"
                  : "received at " + log.snapshot().index() + " of term " + log.snapshot().term()));
      screen.line(
          server && applied.index() == 0
              ? "  applied    no stored snapshot; a restart replays the log"
              : "  applied    "
                  + applied.index()
                  + " of term "
                  + applied.term()
                  + ", durably; voters "
                  + applied.confState().voters());
      if (!server) {
        screen.line("  runs       " + runs(group.runs()));
      }
    }
    if (!noVerify) {
      screen.line("");
      screen.line("All checksums are valid.", Tone.GOOD);
    }
  }

  private static String runs(Map<RunStatus, Long> runs) {
    String text =
        Stream.of(RunStatus.values())
            .filter(runs::containsKey)
            .map(status -> runs.get(status) + " " + RunRows.status(status))
            .collect(Collectors.joining(", "));
    return text.isEmpty() ? "none" : text;
  }

  private ObjectNode json(Path directory, DataInspection inspection) {
    ObjectNode rootJson =
        Json.object()
            .put("directory", directory.toAbsolutePath().toString())
            .put("whole", true)
            .put("verified", !noVerify)
            .put("type", Inspector.isServerDirectory(directory) ? "server" : "workflow")
            .put("cluster", inspection.identity().cluster())
            .put("node", inspection.identity().node())
            .put("nodeId", inspection.identity().nodeId());
    ObjectNode members = rootJson.putObject("founded");
    inspection.identity().initialMembers().forEach((name, id) -> members.put(name, id.longValue()));
    for (DataInspection.GroupData group : inspection.groups()) {
      LogReport log = group.log();
      ObjectNode groupJson =
          rootJson
              .withArray("groups")
              .addObject()
              .put("group", log.group())
              .put("term", log.hardState().term())
              .put("vote", log.hardState().votedFor())
              .put("commit", log.hardState().commit())
              .put("firstIndex", log.firstIndex())
              .put("lastIndex", log.lastIndex())
              .put("lastTerm", log.lastTerm())
              .put("logBytes", log.bytes())
              .put("snapshotIndex", log.snapshot().index())
              .put("appliedIndex", group.applied().index())
              .put("appliedTerm", group.applied().term());
      ObjectNode runs = groupJson.putObject("runs");
      for (RunStatus status : RunStatus.values()) {
        runs.put(status.name(), group.runs().getOrDefault(status, 0L).longValue());
      }
    }
    return rootJson;
  }
}
