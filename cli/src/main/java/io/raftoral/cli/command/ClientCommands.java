package io.raftoral.cli.command;

import io.raftoral.cli.text.Screen;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import picocli.CommandLine.Command;

/** The groups of commands that connect to a cluster. */
public final class ClientCommands {
  private final Screen screen;
  private final Map<String, String> environment;

  public ClientCommands(Screen screen, Map<String, String> environment) {
    this.screen = screen;
    this.environment = environment;
  }

  /** Returns the groups, in the order of the help. */
  public List<CommandGroup> groups() {
    return List.of(
        new WorkflowGroup(),
        new ScheduleGroup(),
        new QueueGroup(),
        new TaskGroup(),
        new ClusterGroup());
  }

  private List<Object> attached(ClientCommand... commands) {
    return Stream.of(commands).<Object>map(each -> each.attach(screen, environment)).toList();
  }

  @Command(
      name = "workflow",
      description = "Manage workflows: start, signal, query and repair them.",
      synopsisSubcommandLabel = "COMMAND",
      mixinStandardHelpOptions = true)
  private final class WorkflowGroup extends CommandGroup {
    @Override
    protected List<Object> subcommands() {
      return attached(
          new StartCommand(),
          new ResultCommand(),
          new SendCommand.Signal(),
          new SendCommand.Update(),
          new QueryCommand(),
          new EndCommand.Cancel(),
          new EndCommand.Terminate(),
          new LoadCommand(),
          new DescribeCommand(),
          new ListCommand(),
          new FailingCommand(),
          new HistoryCommand(),
          new ExportCommand(),
          new StepCommand.RetryStep(),
          new RetryStepsCommand(),
          new StepCommand.FailStep(),
          new RetryStepsCommand.FailSteps(),
          new PauseTypeCommand.Pause(),
          new PauseTypeCommand.Resume(),
          new CompleteStepCommand(),
          new RestartCommand(),
          new DeleteRunCommand(),
          new EraseCommand(),
          new ReplicasCommand.Show(),
          new ReplicasCommand.Retry(),
          new ReplicasCommand.Skip());
    }
  }

  @Command(
      name = "schedule",
      description = "Manage schedules, which start workflows by cron expression or interval.",
      synopsisSubcommandLabel = "COMMAND",
      mixinStandardHelpOptions = true)
  private final class ScheduleGroup extends CommandGroup {
    @Override
    protected List<Object> subcommands() {
      return attached(
          new CreateScheduleCommand(),
          new ListSchedulesCommand(),
          new DescribeScheduleCommand(),
          new ChangeScheduleCommand.Pause(),
          new ChangeScheduleCommand.Resume(),
          new ChangeScheduleCommand.Trigger(),
          new ChangeScheduleCommand.Backfill(),
          new ChangeScheduleCommand.Delete());
    }
  }

  @Command(
      name = "queue",
      description = "Manage queues, which enforce cluster-wide concurrency and rate limits.",
      synopsisSubcommandLabel = "COMMAND",
      mixinStandardHelpOptions = true)
  private final class QueueGroup extends CommandGroup {
    @Override
    protected List<Object> subcommands() {
      return attached(
          new PutQueueCommand(),
          new ListQueuesCommand(),
          new DescribeQueueCommand(),
          new ChangeQueueCommand.Pause(),
          new ChangeQueueCommand.Resume(),
          new ChangeQueueCommand.Drain(),
          new PurgeQueueCommand(),
          new ChangeQueueCommand.Delete());
    }
  }

  @Command(
      name = "task",
      description = "Show open tasks and connected workers.",
      synopsisSubcommandLabel = "COMMAND",
      mixinStandardHelpOptions = true)
  private final class TaskGroup extends CommandGroup {
    @Override
    protected List<Object> subcommands() {
      return attached(new ListTasksCommand());
    }
  }

  @Command(
      name = "cluster",
      description = "Show cluster status and manage membership.",
      synopsisSubcommandLabel = "COMMAND",
      mixinStandardHelpOptions = true)
  private final class ClusterGroup extends CommandGroup {
    @Override
    protected List<Object> subcommands() {
      return attached(
          new StatusCommand(),
          new KeyUsageCommand(),
          new ChangeClusterCommand.AcceptBuild(),
          new ChangeClusterCommand.AcceptChange(),
          new ChangeClusterCommand.Add(),
          new ChangeClusterCommand.Drain(),
          new ChangeClusterCommand.Undrain(),
          new ChangeClusterCommand.Move(),
          new ChangeClusterCommand.Promote(),
          new ChangeClusterCommand.Remove(),
          new ChangeClusterCommand.DetachExporter(),
          new ChangeClusterCommand.AttachExporter(),
          new ChangeClusterCommand.SkipExport());
    }
  }
}
