package io.raftoral.workflow;

import io.raftoral.transport.NetworkAddress;

/**
 * An address as people write it: {@code host:port}, with IPv6 addresses in brackets.
 *
 * @param host a name or an address, without brackets
 * @param port 0 to 65535
 */
public record HostPort(String host, int port) {

  /**
   * Reads an address.
   *
   * @param what the setting it was given for, for the message
   * @throws ConfigurationException if it is malformed
   */
  public static HostPort parse(String what, String text) {
    try {
      NetworkAddress address = NetworkAddress.parse(what, text);
      return new HostPort(address.host(), address.port());
    } catch (IllegalArgumentException malformed) {
      throw new ConfigurationException(String.valueOf(malformed.getMessage()));
    }
  }

  /** Whether nothing but this machine can be meant. Names are resolved, so this may block for a moment. */
  public boolean isLoopback() {
    return new NetworkAddress(host, port).isLoopback();
  }

  /** The address as it is written. */
  @Override
  public String toString() {
    return new NetworkAddress(host, port).toString();
  }
}
