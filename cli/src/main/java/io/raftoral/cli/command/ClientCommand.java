package io.raftoral.cli.command;

import io.raftoral.cli.text.Screen;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/**
 * A command that connects to a cluster, and prints to a screen. Its group calls {@link #attach}.
 */
@Command(mixinStandardHelpOptions = true)
@SuppressWarnings("NullAway.Init")
abstract class ClientCommand implements Callable<Integer> {
  Screen screen;
  @Mixin ConnectionOptions client;

  /** Supplies the screen and environment before picocli reads this command, and returns it. */
  final ClientCommand attach(Screen screen, Map<String, String> environment) {
    this.screen = screen;
    client = new ConnectionOptions(environment);
    return this;
  }
}
