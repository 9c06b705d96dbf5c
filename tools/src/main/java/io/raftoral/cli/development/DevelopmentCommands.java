package io.raftoral.cli.development;

import io.raftoral.benchmarks.command.BenchCommand;
import io.raftoral.cli.CommandProvider;
import io.raftoral.cli.demo.DemoCommand;
import io.raftoral.cli.storm.SaleCommand;
import io.raftoral.cli.storm.StormCommand;
import io.raftoral.cli.text.Screen;
import io.raftoral.simulation.cli.SimulateCommand;
import java.util.List;

/** Supplies the commands that need the examples, the simulator or the benchmarks. */
public final class DevelopmentCommands implements CommandProvider {
  @Override
  public List<Object> commands(Screen screen) {
    return List.of(
        new DemoCommand(screen),
        new NodeCommand(screen),
        new StormCommand(screen),
        new SaleCommand(screen),
        new RawNodeCommand(screen),
        new SimulateCommand(),
        new BenchCommand());
  }
}
