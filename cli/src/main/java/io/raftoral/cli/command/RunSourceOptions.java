package io.raftoral.cli.command;

import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralException;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunSummary;
import io.raftoral.workflow.internal.client.ProtocolClient;
import io.raftoral.workflow.internal.node.ExportedRun;
import io.raftoral.workflow.internal.support.ShellWords;
import java.nio.file.Path;
import java.util.List;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that select where a command reads a run: the cluster, its export or a file. */
final class RunSourceOptions {
  @Option(
      names = "--exported",
      description = "Read the run from the PostgreSQL export, through the cluster.")
  private boolean exported;

  @Option(
      names = "--file",
      paramLabel = "FILE",
      description =
          "Read the run from an exported history or a JSON Lines export, without a cluster.")
  private @Nullable Path file;

  /** Returns these options for a suggested command, with a leading space. */
  String arguments() {
    return file != null
        ? " --file " + ShellWords.printable(file.toString())
        : exported ? " --exported" : "";
  }

  /**
   * Runs a command with a client for the selected source.
   *
   * @param run 0 for the latest run
   */
  int read(ConnectionOptions options, String id, long run, ToIntFunction<RaftoralClient> command) {
    if (file != null) {
      if (exported) {
        throw new UsageException("--exported and --file cannot be combined");
      }
      Logging.quiet();
      try (ExportedRun source = ExportFiles.open(file, id, run)) {
        return command.applyAsInt(
            new ProtocolClient(source, options.timeout(), List.of(), options.codec())
                .withRelayedValues());
      }
    }
    try (RaftoralClient cluster = options.connect()) {
      RaftoralClient export = ((ProtocolClient) cluster).exported(id, run);
      try {
        return command.applyAsInt(exported ? export : cluster);
      } catch (RefusedException refused) {
        if (refused.code() != RefusedException.Code.UNKNOWN_WORKFLOW) {
          throw refused;
        }
        throw new RefusedException(
            refused.code(),
            exported
                ? "workflow \""
                    + id
                    + "\" has no exported run"
                    + (run == 0 ? "" : " " + run)
                    + ", or the node has no JdbcExporter"
                : explain(refused, export, id));
      }
    }
  }

  /**
   * Points to the export. The command still fails, because scripts take that to mean that the
   * workflow ID is free.
   */
  private static String explain(RefusedException unknown, RaftoralClient export, String id) {
    try {
      RunSummary run = export.describe(id).summary();
      return "run "
          + run.run()
          + " of \""
          + id
          + "\" ended as "
          + run.status()
          + " at "
          + run.endedAt()
          + ", and is now only in the export: add --exported to read it. Starting it again repeats its side effects";
    } catch (RaftoralException failed) {
      boolean absent =
          failed instanceof RefusedException refused && refused.code() == unknown.code();
      return unknown.getMessage() + (absent ? "" : ". It may be exported: " + failed.getMessage());
    }
  }
}
