package io.raftoral.cli.command;

import io.raftoral.cli.text.Screen;
import io.raftoral.workflow.ClusterRecovery;
import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunDescription;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunSummary;
import io.raftoral.workflow.ScheduleDescription;
import io.raftoral.workflow.internal.client.ProtocolRecovery;
import io.raftoral.workflow.internal.payload.Envelopes;
import io.raftoral.workflow.internal.support.ShellWords;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code recovery} commands. */
@Command(
    name = "recovery",
    description = "Review and resume workflows after a restore.",
    mixinStandardHelpOptions = true)
public final class RecoveryCommands extends CommandGroup {
  private final Screen screen;
  private final Map<String, String> environment;

  public RecoveryCommands(Screen screen, Map<String, String> environment) {
    this.screen = screen;
    this.environment = environment;
  }

  @Override
  protected List<Object> subcommands() {
    return List.of(
        new Status(),
        new ReconcileCommand(screen, environment),
        new Held(),
        new Messages(),
        new Resume(),
        new ResolveCommand().attach(screen, environment),
        new Confirm());
  }

  /** Whether a held run would time out as soon as it is resumed. */
  static boolean isOverdue(RunSummary run) {
    return run.activity() != null
        && run.activity().kind().equals("held")
        && run.activity().until() != null
        && run.activity().until().isBefore(Instant.now());
  }

  /** Describes the newest run of a workflow ID; null if it has none. */
  static @Nullable RunDescription findRun(RaftoralClient client, String id) {
    try {
      return client.describe(id);
    } catch (RefusedException refused) {
      if (refused.code() != RefusedException.Code.UNKNOWN_WORKFLOW) {
        throw refused;
      }
      return null;
    }
  }

  /** Describes the work that resuming the selected workflows would drop. */
  private static List<String> overdue(RaftoralClient client, Predicate<String> selected) {
    ClusterRecovery.Status status = client.recovery().status();
    Instant now = Instant.now();
    List<String> warnings = new ArrayList<>();
    Stream<RunSummary> runs =
        status.allHeld() || status.heldIds() > 0
            ? client.stream(
                RunFilter.ALL.withStatus(RunStatus.RUNNING).withPageSize(RunFilter.MAX_PAGE_SIZE))
            : Stream.empty();
    runs.filter(run -> selected.test(run.workflowId()) && isOverdue(run))
        .forEach(run ->
            warnings.add(
                "Workflow \""
                    + run.workflowId()
                    + "\" times out when resumed, even with pending messages. To renew its timeout, keep it held and use recovery resolve --redo."));
    if (status.allHeld()) {
      for (ScheduleDescription schedule : client.schedules().list()) {
        if (schedule.next() != null && schedule.next().isBefore(now)) {
          warnings.add(
              "A schedule may skip overdue times. After resuming: raftoral schedule backfill "
                  + ShellWords.operand(schedule.id(), " --from " + schedule.next()));
        }
      }
    }
    return warnings;
  }

  @Command(name = "status", description = "Show what is held.", mixinStandardHelpOptions = true)
  private class Status implements Callable<Integer> {
    @Mixin final ConnectionOptions options = new ConnectionOptions(environment);

    @Override
    public Integer call() {
      try (RaftoralClient client = options.connect()) {
        check(client);
        run(client.recovery());
      }
      return ExitCode.OK;
    }

    void check(RaftoralClient client) {
      overdue(client, _ -> true).forEach(screen.err()::println);
    }

    void run(ClusterRecovery recovery) {
      ClusterRecovery.Status status = recovery.status();
      String time = Objects.toString(status.stateTime(), null);
      if (options.json()) {
        screen.line(
            Json.text(
                Json.object()
                    .put("allHeld", status.allHeld())
                    .put("heldIds", status.heldIds())
                    .put("stateTime", time)
                    .put("firstLostRun", status.firstLostRun())
                    .put("originalGone", status.originalGone())));
        return;
      }
      screen.line("held workflows    " + (status.allHeld() ? "all" : status.heldIds()));
      if (time != null) {
        screen.line("changes lost      after " + time + ", from run " + status.firstLostRun());
      }
      screen.line("original is gone  " + (status.originalGone() ? "confirmed" : "not confirmed"));
    }
  }

  @Command(name = "held", description = "List the IDs that 'resume --except' has left held.")
  private final class Held extends Status {
    @Override
    void run(ClusterRecovery recovery) {
      if (recovery.status().allHeld()) {
        screen.err().println("All workflows are held, including those that are not listed.");
      }
      recovery
          .heldIds()
          .forEach(id ->
              screen.line(options.json() ? Json.text(Json.object().put("workflowId", id)) : id));
    }
  }

  @Command(
      name = "messages",
      description = "List a workflow's pending messages and their request IDs.")
  private final class Messages extends Status {
    @Parameters(paramLabel = "ID", description = "The workflow ID.")
    private String id = "";

    @Override
    void check(RaftoralClient client) {}

    @Override
    void run(ClusterRecovery recovery) {
      Envelopes envelopes = Envelopes.of(options.codec());
      for (var message : ((ProtocolRecovery) recovery).pendingMessages(id)) {
        screen.line(
            options.json()
                ? Json.text(
                    Json.object()
                        .put("requestId", message.getRequestId())
                        .put("name", message.getName())
                        .put("value", envelopes.showText(message.getValue())))
                : ReviewReport.line(message, envelopes));
      }
    }
  }

  @Command(
      name = "resume",
      description = "Resume held workflows that lost no steps. This cannot be undone.")
  private final class Resume extends Status {
    @Parameters(paramLabel = "ID", description = "Workflows that --except has left held.")
    private @Nullable List<String> ids;

    @Option(
        names = "--except",
        paramLabel = "FILE",
        description = "Resume all but these IDs, one per line. Earlier exceptions stay held too.")
    private @Nullable Path except;

    @Option(names = "--all", description = "Resume every workflow, including earlier exceptions.")
    private boolean all;

    @Option(
        names = "--allow-overdue",
        description = "Let overdue runs time out, and schedules skip times.")
    private boolean allowOverdue;

    @Option(
        names = "--dry-run",
        description = "Only show how many runs would resume, IDs without a run, and overdue work.")
    private boolean dryRun;

    private List<String> exceptions = List.of();

    @Override
    void check(RaftoralClient client) {
      if ((ids == null ? 0 : 1) + (except == null ? 0 : 1) + (all ? 1 : 0) != 1) {
        throw new ConfigurationException("give either workflow IDs, --except FILE or --all");
      } else if (ids != null && client.recovery().status().allHeld()) {
        if (dryRun) {
          throw new ConfigurationException("all workflows are held: first use --except FILE");
        }
        return; // The cluster refuses this.
      }
      exceptions =
          except == null
              ? List.of()
              : WorkflowIdFile.read(
                  except,
                  id -> findRun(client, id) != null,
                  id ->
                      screen
                          .err()
                          .println(
                              "No run has the ID \""
                                  + id
                                  + "\". It stays held, in case it is started later."));
      Set<String> named = Set.copyOf(ids == null ? List.of() : ids);
      Set<String> held = new HashSet<>(exceptions);
      client.recovery().heldIds().forEach(held::add);
      List<String> unknown = named.stream().filter(id -> !held.contains(id)).sorted().toList();
      if (!unknown.isEmpty()) {
        throw new ConfigurationException("nothing was resumed: these IDs are not held: " + unknown);
      }
      Predicate<String> selected = id -> all || named.contains(id) || !held.contains(id);
      if (dryRun) {
        preview(client, held, selected);
      }
      if (except != null) {
        warnOfLargeRuns(client, held);
      }
      List<String> warnings = overdue(client, selected);
      warnings.forEach(screen.err()::println);
      if (!warnings.isEmpty() && !allowOverdue) {
        throw new ConfigurationException(
            "nothing was resumed: to accept this, add --allow-overdue");
      }
    }

    /** The report lacks the IDs that were added by hand, and the messages resent since. */
    private void warnOfLargeRuns(RaftoralClient client, Set<String> held) {
      long firstLostRun = client.recovery().status().firstLostRun();
      held.stream()
          .sorted()
          .filter(id -> ResolveCommand.isTooLarge(client, findRun(client, id), firstLostRun))
          .forEach(id ->
              screen.err().println("Workflow \"" + id + "\" " + ResolveCommand.TOO_LARGE + "."));
    }

    private void preview(RaftoralClient client, Set<String> held, Predicate<String> selected) {
      boolean allHeld = client.recovery().status().allHeld();
      Map<Boolean, Long> runs =
          client.stream(
                  RunFilter.ALL.withStatus(RunStatus.RUNNING).withPageSize(RunFilter.MAX_PAGE_SIZE))
              .map(RunSummary::workflowId)
              .filter(id -> allHeld || held.contains(id))
              .collect(Collectors.partitioningBy(selected, Collectors.counting()));
      if (options.json()) {
        screen.line(
            Json.text(
                Json.object()
                    .put("wouldResume", runs.get(true))
                    .put("wouldStayHeld", runs.get(false))));
      } else {
        screen.line("Dry run: nothing was resumed.");
        screen.line("open runs that would resume     " + runs.get(true));
        screen.line("open runs that would stay held  " + runs.get(false));
      }
    }

    @Override
    void run(ClusterRecovery recovery) {
      if (dryRun) {
        return;
      }
      if (ids != null) {
        recovery.resume(ids);
      } else if (except != null) {
        recovery.resumeExcept(exceptions);
      } else {
        recovery.resumeExcept(List.of());
        recovery.resume(recovery.heldIds().toList());
      }
      super.run(recovery);
    }
  }

  @Command(
      name = "confirm-original-gone",
      description = "Let this cluster delete the original cluster's unused large values.")
  private final class Confirm extends Status {
    @Override
    void run(ClusterRecovery recovery) {
      recovery.confirmOriginalGone();
      super.run(recovery);
    }
  }
}
