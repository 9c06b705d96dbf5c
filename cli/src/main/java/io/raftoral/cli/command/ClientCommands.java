package io.raftoral.cli.command;

import io.raftoral.cli.text.Screen;
import java.util.List;
import java.util.Map;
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

  private ConnectionOptions connection() {
    return new ConnectionOptions(environment);
  }

  @Command(
      name = "workflow",
      description = "Manage workflows: start, signal, query and repair them.",
      synopsisSubcommandLabel = "COMMAND",
      mixinStandardHelpOptions = true)
  private final class WorkflowGroup extends CommandGroup {
    @Override
    protected List<Object> subcommands() {
      return List.of(
          new StartCommand(screen, connection()),
          new ResultCommand(screen, connection()),
          new SendCommand.Signal(screen, connection()),
          new SendCommand.Update(screen, connection()),
          new QueryCommand(screen, connection()),
          new EndCommand.Cancel(screen, connection()),
          new EndCommand.Terminate(screen, connection()),
          new LoadCommand(screen, connection()),
          new DescribeCommand(screen, connection()),
          new ListCommand(screen, connection()),
          new FailingCommand(screen, connection()),
          new HistoryCommand(screen, connection()),
          new ExportCommand(screen, connection()),
          new StepCommand.RetryStep(screen, connection()),
          new RetryStepsCommand(screen, connection()),
          new StepCommand.FailStep(screen, connection()),
          new RetryStepsCommand.FailSteps(screen, connection()),
          new PauseTypeCommand.Pause(screen, connection()),
          new PauseTypeCommand.Resume(screen, connection()),
          new CompleteStepCommand(screen, connection()),
          new RestartCommand(screen, connection()),
          new DeleteRunCommand(screen, connection()),
          new EraseCommand(screen, connection()),
          new ReplicasCommand.Show(screen, connection()),
          new ReplicasCommand.Retry(screen, connection()),
          new ReplicasCommand.Skip(screen, connection()));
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
      return List.of(
          new CreateScheduleCommand(screen, connection()),
          new ListSchedulesCommand(screen, connection()),
          new DescribeScheduleCommand(screen, connection()),
          new ChangeScheduleCommand.Pause(screen, connection()),
          new ChangeScheduleCommand.Resume(screen, connection()),
          new ChangeScheduleCommand.Trigger(screen, connection()),
          new ChangeScheduleCommand.Backfill(screen, connection()),
          new ChangeScheduleCommand.Delete(screen, connection()));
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
      return List.of(
          new PutQueueCommand(screen, connection()),
          new ListQueuesCommand(screen, connection()),
          new DescribeQueueCommand(screen, connection()),
          new ChangeQueueCommand.Pause(screen, connection()),
          new ChangeQueueCommand.Resume(screen, connection()),
          new ChangeQueueCommand.Drain(screen, connection()),
          new PurgeQueueCommand(screen, connection()),
          new ChangeQueueCommand.Delete(screen, connection()));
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
      return List.of(new ListTasksCommand(screen, connection()));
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
      return List.of(
          new StatusCommand(screen, connection()),
          new KeyUsageCommand(screen, connection()),
          new ChangeClusterCommand.AcceptBuild(screen, connection()),
          new ChangeClusterCommand.AcceptChange(screen, connection()),
          new ChangeClusterCommand.Add(screen, connection()),
          new ChangeClusterCommand.Drain(screen, connection()),
          new ChangeClusterCommand.Undrain(screen, connection()),
          new ChangeClusterCommand.Move(screen, connection()),
          new ChangeClusterCommand.Promote(screen, connection()),
          new ChangeClusterCommand.Remove(screen, connection()),
          new ChangeClusterCommand.DetachExporter(screen, connection()),
          new ChangeClusterCommand.AttachExporter(screen, connection()),
          new ChangeClusterCommand.SkipExport(screen, connection()));
    }
  }
}
