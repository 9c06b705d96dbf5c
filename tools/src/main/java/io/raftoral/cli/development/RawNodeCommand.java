package io.raftoral.cli.development;

import io.raftoral.cli.command.ExitCode;
import io.raftoral.cli.text.Screen;
import io.raftoral.examples.rawnode.MemoryNode;
import io.raftoral.examples.rawnode.ThreeNodes;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;

/** {@code raw-node}: runs {@link MemoryNode#alone} and {@link ThreeNodes#run}. */
@Command(
    name = "raw-node",
    description = {
      "Trace a command through the Raft core in memory, first on one node, then on three.",
      "Prints each Ready (a batch of work that the core hands to its caller) in processing order. The"
          + " source is examples/src/main/java/io/raftoral/examples/rawnode/MemoryNode.java."
    },
    mixinStandardHelpOptions = true)
final class RawNodeCommand implements Callable<Integer> {
  private final Screen screen;

  RawNodeCommand(Screen screen) {
    this.screen = screen;
  }

  @Override
  public Integer call() {
    screen.line("One node");
    MemoryNode.alone(screen::line);
    screen.line("");
    screen.line("Three nodes");
    ThreeNodes.run(screen::line);
    return ExitCode.OK;
  }
}
