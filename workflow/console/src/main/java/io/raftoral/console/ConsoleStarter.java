package io.raftoral.console;

import io.raftoral.workflow.ConsoleOptions;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.internal.spi.ConsoleProvider;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** Opens consoles, for {@link io.raftoral.workflow.NodeBuilder}. */
public final class ConsoleStarter implements ConsoleProvider {
  /** For the service loader. */
  public ConsoleStarter() {}

  @Override
  public Console open(ConsoleOptions options, RaftoralClient client, Home home) {
    return open(options, client, home, null, client);
  }

  @Override
  public Console open(
      ConsoleOptions options,
      RaftoralClient client,
      Home home,
      @Nullable Path accessFile,
      RaftoralClient workerClient) {
    return new ConsoleServer(options, client, home, accessFile, workerClient);
  }
}
