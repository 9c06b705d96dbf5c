package io.raftoral.workflow.internal.spi;

import io.raftoral.workflow.ConfigurationException;

/**
 * A network address, written as {@code host:port} with IPv6 addresses in brackets.
 *
 * @param host a host name or IP address, without brackets
 * @param port 0 to 65535
 */
public record HostPort(String host, int port) {

  /**
   * Parses an address.
   *
   * @param what the name of the setting, for error messages
   * @throws ConfigurationException if the address is malformed
   */
  public static HostPort parse(String what, String text) {
    return Providers.clients().parseAddress(what, text);
  }

  /** Returns whether this is a loopback address. Resolves host names, so it may block briefly. */
  public boolean isLoopback() {
    return Providers.clients().isLoopback(this);
  }

  /** Returns the address as {@code host:port}. */
  @Override
  public String toString() {
    return (host.contains(":") ? "[" + host + "]" : host) + ":" + port;
  }
}
