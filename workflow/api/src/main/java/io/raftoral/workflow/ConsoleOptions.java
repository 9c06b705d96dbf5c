package io.raftoral.workflow;

import io.raftoral.workflow.internal.spi.HostPort;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The listen address and access control settings of the web console; see {@link
 * NodeBuilder#console(ConsoleOptions)}. On loopback, every local process has full access unless an
 * access file is configured. Any other address requires TLS, and clients must present a certificate
 * or a token. The {@code with…} methods return a modified copy.
 *
 * @param listen the listen address as {@code host:port}; port 0 picks a free port
 * @param tls the console's certificate, which must match its host name for browsers, and the CA of
 *     client certificates. Null for plaintext, which is allowed only on loopback
 * @param hosts additional host names through which browsers reach the console, such as that of a
 *     reverse proxy
 * @param values whether to show values encrypted by the node's {@link ValueCodec}; if false, they
 *     are only marked as encrypted
 */
public record ConsoleOptions(String listen, @Nullable Tls tls, List<String> hosts, boolean values) {

  /** Validates the address and copies the host names. */
  public ConsoleOptions {
    HostPort address = HostPort.parse("console", listen);
    if (tls == null && !address.isLoopback()) {
      throw new ConfigurationException(
          "console: "
              + listen
              + " can be reached from other machines: configure certificates (--console-tls), or use a loopback address");
    }

    hosts = List.copyOf(hosts);
  }

  /** Returns options for a plaintext console on a loopback address. */
  public static ConsoleOptions on(String listen) {
    return new ConsoleOptions(listen, null, List.of(), false);
  }

  /** Returns options for a console that uses TLS and may listen on any address. */
  public static ConsoleOptions on(String listen, Tls tls) {
    return new ConsoleOptions(listen, tls, List.of(), false);
  }

  /** Returns a copy with the given additional host names. */
  public ConsoleOptions withHosts(List<String> names) {
    return new ConsoleOptions(listen, tls, names, values);
  }

  /** Returns a copy that shows decrypted values to everyone with read access. */
  public ConsoleOptions withValues() {
    return new ConsoleOptions(listen, tls, hosts, true);
  }
}
