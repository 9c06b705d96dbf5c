package io.raftoral.cli.command;

import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.internal.client.QueuePurge;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.node.ObjectNode;

/** The {@code queue purge} command. */
@Command(
    name = "purge",
    description = "Terminate all runs that are currently queued. Started runs continue.")
final class PurgeQueueCommand extends ClientCommand {
  @Mixin private final RevisionOption revision = new RevisionOption();
  @Mixin private final RequestIdOption requestId = new RequestIdOption();

  @Parameters(index = "0", paramLabel = "NAME", description = "The queue's name.")
  private String name = "";

  @Option(names = "--dry-run", description = "Only count the runs, and show their preview token.")
  private boolean dryRun;

  @Option(
      names = "--preview",
      paramLabel = "TOKEN",
      description = "Terminate only the runs that this dry run counted, if they are still queued.")
  private @Nullable String token;

  @Override
  public Integer call() {
    if (token != null && (dryRun || revision.isGiven())) {
      throw new UsageException(
          "--preview confirms a dry run, and includes the revision: omit --dry-run and --revision");
    }
    ObjectNode json = Json.object().put("queue", name).put("accepted", !dryRun);
    String outcome = name + " is purged";
    try (RaftoralClient cluster = client.connect()) {
      QueuePurge purge = new QueuePurge(cluster, name);
      if (dryRun) {
        QueuePurge.Preview preview = purge.preview();
        json.put("total", preview.total()).put("preview", preview.token());
        outcome =
            "Queued runs: %d. To terminate only these, replace --dry-run with --preview=%s"
                .formatted(preview.total(), preview.token());
      } else if (token != null) {
        purge.confirm(token, requestId.value());
      } else {
        revision.of(cluster.queues()).purge(name, requestId.value());
      }
    }
    screen.line(client.json() ? Json.text(json) : outcome);
    return ExitCode.OK;
  }
}
