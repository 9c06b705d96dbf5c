package io.raftoral.cli.command;

import io.raftoral.cli.text.Screen;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** A command that connects to a cluster, and prints to a screen. */
@Command(mixinStandardHelpOptions = true)
abstract class ClientCommand implements Callable<Integer> {
  final Screen screen;
  @Mixin final ConnectionOptions client;

  ClientCommand(Screen screen, ConnectionOptions client) {
    this.screen = screen;
    this.client = client;
  }
}
