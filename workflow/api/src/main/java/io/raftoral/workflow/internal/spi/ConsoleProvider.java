package io.raftoral.workflow.internal.spi;

import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.ConsoleOptions;
import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.ValueCodec;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Starts web consoles on behalf of {@link NodeBuilder#console}. This is a service provider
 * interface, implemented by the {@code raftoral-console} artifact and not intended for
 * applications.
 */
public interface ConsoleProvider {
  /** A running console. */
  interface Console extends AutoCloseable {
    /** Returns the console's URL, such as {@code http://127.0.0.1:7180}. */
    String url();

    @Override
    void close();
  }

  /**
   * Describes where a console is hosted: its cluster, its node and its data directory.
   *
   * @param cluster the cluster name
   * @param node the name of the node that embeds the console; null for a standalone console
   * @param host that node's advertised host; null for a standalone console
   * @param directory where the results of batch operations are stored, created on demand; null to
   *     keep them only in memory
   * @param codec encrypts the data in that directory; null to store it unencrypted
   */
  record Home(
      String cluster,
      @Nullable String node,
      @Nullable String host,
      @Nullable Path directory,
      @Nullable ValueCodec codec) {
    /** Creates the settings of a standalone console. */
    public Home(String cluster, @Nullable Path directory) {
      this(cluster, null, null, directory, null);
    }

    /** Returns a copy that encrypts stored data with the given codec. */
    public Home withCodec(@Nullable ValueCodec changed) {
      return new Home(cluster, node, host, directory, changed);
    }
  }

  /**
   * Starts a console, which may receive requests before {@code client} is able to serve them.
   *
   * @param client the client to use; the caller remains responsible for closing it
   * @throws ConfigurationException if the port or a file is unavailable; no resources are left open
   */
  Console open(ConsoleOptions options, RaftoralClient client, Home home);

  /**
   * Starts a console with access control.
   *
   * @param accessFile see {@link NodeBuilder#accessFile}; null for none
   * @param workerClient serves the tasks of callers with the worker role, and decrypts values even
   *     if {@code client} does not
   */
  Console open(
      ConsoleOptions options,
      RaftoralClient client,
      Home home,
      @Nullable Path accessFile,
      RaftoralClient workerClient);
}
