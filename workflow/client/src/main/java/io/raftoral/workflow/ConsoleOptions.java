package io.raftoral.workflow;

import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The listen address and access control settings of the web console; see {@link
 * NodeBuilder#console(ConsoleOptions)}. On loopback, every local process has full access unless
 * tokens or an access file are configured. Any other address requires TLS, and clients must present
 * a certificate or a token. The {@code with…} methods return a modified copy.
 *
 * @param listen the listen address as {@code host:port}; port 0 picks a free port
 * @param tls the console's certificate, which must match its host name for browsers, and the CA of
 *     client certificates. Null for plaintext, which is allowed only on loopback
 * @param tokens a file with one token per line, as {@code ROLE NAME TOKEN} where the role is
 *     operator, reader, starter or worker; null for none. Changes apply without a restart
 * @param readers the names of clients whose certificates grant read-only access to the console. All
 *     others are operators, so prefer {@link NodeBuilder#accessFile}
 * @param hosts additional host names through which browsers reach the console, such as that of a
 *     reverse proxy
 * @param values whether to show values encrypted by the node's {@link ValueCodec}; if false, they
 *     are only marked as encrypted
 */
public record ConsoleOptions(
    String listen,
    @Nullable Tls tls,
    @Nullable Path tokens,
    Set<String> readers,
    List<String> hosts,
    boolean values) {
  /** Validates the address and copies the collections. */
  public ConsoleOptions {
    HostPort address = HostPort.parse("console", listen);
    if (tls == null && !address.isLoopback()) {
      throw new ConfigurationException(
          "console: "
              + listen
              + " can be reached from other machines: configure certificates (--console-tls), or use a loopback address");
    }
    readers = Set.copyOf(readers);
    hosts = List.copyOf(hosts);
  }

  /** Creates options that hide encrypted values. */
  public ConsoleOptions(
      String listen,
      @Nullable Tls tls,
      @Nullable Path tokens,
      Set<String> readers,
      List<String> hosts) {
    this(listen, tls, tokens, readers, hosts, false);
  }

  /** Returns options for a plaintext console on a loopback address. */
  public static ConsoleOptions on(String listen) {
    return new ConsoleOptions(listen, null, null, Set.of(), List.of());
  }

  /** Returns options for a console that uses TLS and may listen on any address. */
  public static ConsoleOptions on(String listen, Tls tls) {
    return new ConsoleOptions(listen, tls, null, Set.of(), List.of());
  }

  /** Returns a copy that reads access tokens from the given file. */
  public ConsoleOptions withTokens(Path file) {
    return new ConsoleOptions(listen, tls, file, readers, hosts, values);
  }

  /** Returns a copy that restricts the named certificate holders to read-only access. */
  public ConsoleOptions withReaders(Set<String> names) {
    return new ConsoleOptions(listen, tls, tokens, names, hosts, values);
  }

  /** Returns a copy with the given additional host names. */
  public ConsoleOptions withHosts(List<String> names) {
    return new ConsoleOptions(listen, tls, tokens, readers, names, values);
  }

  /** Returns a copy that shows decrypted values to everyone with read access. */
  public ConsoleOptions withValues() {
    return new ConsoleOptions(listen, tls, tokens, readers, hosts, true);
  }
}
