package io.raftoral.cli.command;

import io.raftoral.cli.text.Screen;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Builds the groups of commands that connect to a cluster. */
public final class ClientCommands {
  private ClientCommands() {}

  /** {@code workflow} and its subcommands. */
  public static CommandLine workflow(Screen screen, Map<String, String> environment) {
    return new CommandLine(new WorkflowGroup())
        .addSubcommand(new StartCommand(screen, new ConnectionOptions(environment)))
        .addSubcommand(new ResultCommand(screen, new ConnectionOptions(environment)))
        .addSubcommand(new SendCommand.Signal(screen, new ConnectionOptions(environment)))
        .addSubcommand(new SendCommand.Update(screen, new ConnectionOptions(environment)))
        .addSubcommand(new QueryCommand(screen, new ConnectionOptions(environment)))
        .addSubcommand(new EndCommand.Cancel(screen, new ConnectionOptions(environment)))
        .addSubcommand(new EndCommand.Terminate(screen, new ConnectionOptions(environment)))
        .addSubcommand(new LoadCommand(screen, new ConnectionOptions(environment)))
        .addSubcommand(new DescribeCommand(screen, new ConnectionOptions(environment)))
        .addSubcommand(new ListCommand(screen, new ConnectionOptions(environment)))
        .addSubcommand(new FailingCommand(screen, new ConnectionOptions(environment)))
        .addSubcommand(new HistoryCommand(screen, new ConnectionOptions(environment)))
        .addSubcommand(new ExportCommand(screen, new ConnectionOptions(environment)))
        .addSubcommand(new StepCommand.RetryStep(screen, new ConnectionOptions(environment)))
        .addSubcommand(new RetryStepsCommand(screen, new ConnectionOptions(environment)))
        .addSubcommand(new StepCommand.FailStep(screen, new ConnectionOptions(environment)))
        .addSubcommand(new RetryStepsCommand.FailSteps(screen, new ConnectionOptions(environment)))
        .addSubcommand(new PauseTypeCommand.Pause(screen, new ConnectionOptions(environment)))
        .addSubcommand(new PauseTypeCommand.Resume(screen, new ConnectionOptions(environment)))
        .addSubcommand(new CompleteStepCommand(screen, new ConnectionOptions(environment)))
        .addSubcommand(new RestartCommand(screen, new ConnectionOptions(environment)))
        .addSubcommand(new DeleteRunCommand(screen, new ConnectionOptions(environment)))
        .addSubcommand(new EraseCommand(screen, new ConnectionOptions(environment)))
        .addSubcommand(new ReplicasCommand.Show(screen, new ConnectionOptions(environment)))
        .addSubcommand(new ReplicasCommand.Retry(screen, new ConnectionOptions(environment)))
        .addSubcommand(new ReplicasCommand.Skip(screen, new ConnectionOptions(environment)));
  }

  /** {@code schedule} and its subcommands. */
  public static CommandLine schedule(Screen screen, Map<String, String> environment) {
    return new CommandLine(new ScheduleGroup())
        .addSubcommand(new CreateScheduleCommand(screen, new ConnectionOptions(environment)))
        .addSubcommand(new ListSchedulesCommand(screen, new ConnectionOptions(environment)))
        .addSubcommand(new DescribeScheduleCommand(screen, new ConnectionOptions(environment)))
        .addSubcommand(new ChangeScheduleCommand.Pause(screen, new ConnectionOptions(environment)))
        .addSubcommand(new ChangeScheduleCommand.Resume(screen, new ConnectionOptions(environment)))
        .addSubcommand(
            new ChangeScheduleCommand.Trigger(screen, new ConnectionOptions(environment)))
        .addSubcommand(
            new ChangeScheduleCommand.Backfill(screen, new ConnectionOptions(environment)))
        .addSubcommand(
            new ChangeScheduleCommand.Delete(screen, new ConnectionOptions(environment)));
  }

  /** {@code queue} and its subcommands. */
  public static CommandLine queue(Screen screen, Map<String, String> environment) {
    return new CommandLine(new QueueGroup())
        .addSubcommand(new PutQueueCommand(screen, new ConnectionOptions(environment)))
        .addSubcommand(new ListQueuesCommand(screen, new ConnectionOptions(environment)))
        .addSubcommand(new DescribeQueueCommand(screen, new ConnectionOptions(environment)))
        .addSubcommand(new ChangeQueueCommand.Pause(screen, new ConnectionOptions(environment)))
        .addSubcommand(new ChangeQueueCommand.Resume(screen, new ConnectionOptions(environment)))
        .addSubcommand(new ChangeQueueCommand.Drain(screen, new ConnectionOptions(environment)))
        .addSubcommand(new PurgeQueueCommand(screen, new ConnectionOptions(environment)))
        .addSubcommand(new ChangeQueueCommand.Delete(screen, new ConnectionOptions(environment)));
  }

  /** {@code task} and its subcommands. */
  public static CommandLine task(Screen screen, Map<String, String> environment) {
    return new CommandLine(new TaskGroup())
        .addSubcommand(new ListTasksCommand(screen, new ConnectionOptions(environment)));
  }

  /** {@code cluster} and its subcommands. */
  public static CommandLine cluster(Screen screen, Map<String, String> environment) {
    return new CommandLine(new ClusterGroup())
        .addSubcommand(new StatusCommand(screen, new ConnectionOptions(environment)))
        .addSubcommand(new KeyUsageCommand(screen, new ConnectionOptions(environment)))
        .addSubcommand(
            new ChangeClusterCommand.AcceptBuild(screen, new ConnectionOptions(environment)))
        .addSubcommand(
            new ChangeClusterCommand.AcceptChange(screen, new ConnectionOptions(environment)))
        .addSubcommand(new ChangeClusterCommand.Add(screen, new ConnectionOptions(environment)))
        .addSubcommand(new ChangeClusterCommand.Drain(screen, new ConnectionOptions(environment)))
        .addSubcommand(new ChangeClusterCommand.Undrain(screen, new ConnectionOptions(environment)))
        .addSubcommand(new ChangeClusterCommand.Move(screen, new ConnectionOptions(environment)))
        .addSubcommand(new ChangeClusterCommand.Promote(screen, new ConnectionOptions(environment)))
        .addSubcommand(new ChangeClusterCommand.Remove(screen, new ConnectionOptions(environment)))
        .addSubcommand(
            new ChangeClusterCommand.DetachExporter(screen, new ConnectionOptions(environment)))
        .addSubcommand(
            new ChangeClusterCommand.AttachExporter(screen, new ConnectionOptions(environment)))
        .addSubcommand(
            new ChangeClusterCommand.SkipExport(screen, new ConnectionOptions(environment)));
  }

  /** A command that only groups subcommands. Running it without one is a usage error. */
  public abstract static class Group implements Runnable {
    @Spec private @Nullable CommandSpec spec;

    @Override
    public void run() {
      CommandSpec command = Objects.requireNonNull(spec, "picocli sets this");
      throw new ParameterException(
          command.commandLine(),
          "missing command: " + String.join(", ", command.subcommands().keySet()));
    }
  }

  @Command(
      name = "workflow",
      description = "Manage workflows: start, signal, query and repair them.",
      synopsisSubcommandLabel = "COMMAND",
      mixinStandardHelpOptions = true)
  private static final class WorkflowGroup extends Group {}

  @Command(
      name = "schedule",
      description = "Manage schedules, which start workflows by cron expression or interval.",
      synopsisSubcommandLabel = "COMMAND",
      mixinStandardHelpOptions = true)
  private static final class ScheduleGroup extends Group {}

  @Command(
      name = "queue",
      description = "Manage queues, which enforce cluster-wide concurrency and rate limits.",
      synopsisSubcommandLabel = "COMMAND",
      mixinStandardHelpOptions = true)
  private static final class QueueGroup extends Group {}

  @Command(
      name = "task",
      description = "Show open tasks and connected workers.",
      synopsisSubcommandLabel = "COMMAND",
      mixinStandardHelpOptions = true)
  private static final class TaskGroup extends Group {}

  @Command(
      name = "cluster",
      description = "Show cluster status and manage membership.",
      synopsisSubcommandLabel = "COMMAND",
      mixinStandardHelpOptions = true)
  private static final class ClusterGroup extends Group {}
}
