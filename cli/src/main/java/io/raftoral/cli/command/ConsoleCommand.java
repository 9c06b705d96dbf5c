package io.raftoral.cli.command;

import io.raftoral.cli.text.Screen;
import io.raftoral.console.ConsoleStarter;
import io.raftoral.workflow.ConsoleOptions;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.internal.spi.ConsoleProvider;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code console}: runs a standalone console until the process is stopped. */
@Command(
    name = "console",
    description = {
      "Run a standalone web console for inspecting and managing workflows, until Ctrl-C.",
      "The HTTP API is served at the same address, under /api/v1."
    },
    mixinStandardHelpOptions = true)
public final class ConsoleCommand implements Callable<Integer> {
  private final Screen screen;
  @Mixin private final ConnectionOptions client;
  @Mixin private final ConsoleFlags flags = new ConsoleFlags();

  @Option(
      names = "--listen",
      paramLabel = "HOST:PORT",
      description = "Address to listen on (default: ${DEFAULT-VALUE}).")
  private String listen = ConsoleFlags.DEFAULT_ADDRESS;

  @Option(
      names = "--data",
      paramLabel = "DIR",
      description =
          "Directory for the progress of batch operations, so that they can be resumed after a restart"
              + " (default: not stored).")
  private @Nullable Path data;

  /** Creates the command, which prints to {@code screen}. */
  public ConsoleCommand(Screen screen, Map<String, String> environment) {
    this.screen = screen;
    client = new ConnectionOptions(environment);
  }

  @Override
  public Integer call() throws InterruptedException {
    Logging.showAudit();
    ConsoleOptions options = flags.options(listen);
    boolean showsValues = options.values() || flags.accessFile() == null;
    try (RaftoralClient cluster = client.connect();
        RaftoralClient userClient = client.connect(showsValues ? client.codec() : null);
        ConsoleProvider.Console console =
            new ConsoleStarter()
                .open(
                    options,
                    userClient,
                    new ConsoleProvider.Home(cluster.clusterStatus(false).cluster(), data)
                        .withCodec(client.codec()),
                    flags.accessFile(),
                    cluster)) {
      screen.line("The console is at " + console.url());
      // Block until the process is stopped.
      new CountDownLatch(1).await();
      return ExitCode.OK;
    }
  }
}
