package io.raftoral.server;

import io.raftoral.node.BootstrapGuard;
import io.raftoral.server.internal.ReplicaOptions;
import io.raftoral.storage.LogLayout;
import io.raftoral.transport.NetworkAddress;
import io.raftoral.transport.Security;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The validated settings of a server.
 *
 * @param peers the initial members; empty if the server joins an existing cluster
 * @param join addresses of existing members; empty for an initial member
 * @param addresses local overrides of members' addresses
 * @param maxClientSessions 0 if the server accepts no remote clients
 */
record ServerSettings(
    String cluster,
    String name,
    NetworkAddress listen,
    Map<String, NetworkAddress> peers,
    List<NetworkAddress> join,
    Map<String, NetworkAddress> addresses,
    BootstrapGuard.Settings bootstrap,
    Path dataDir,
    @Nullable LogLayout logLayout,
    Security security,
    Duration electionTimeout,
    long snapshotThresholdBytes,
    long snapshotTransferBytesPerSecond,
    RequestLimits limits,
    ReplicaOptions replica,
    Duration snapshotOnClose,
    int maxClientSessions) {

  /** Returns {@code name} if it is a valid server or cluster name. */
  static String checkName(String what, String name) {
    if (!name.matches("[A-Za-z0-9._-]{1,128}")) {
      throw new IllegalArgumentException(
          what + " \"" + name + "\" must have 1 to 128 letters, digits, '.', '_' or '-'");
    }
    return name;
  }

  static NetworkAddress parseAddress(String what, String text) {
    NetworkAddress address = NetworkAddress.parse(what, text);
    if (address.port() == 0) {
      throw new IllegalArgumentException(
          what + ": other servers cannot connect to port 0 of " + address + "; choose a port");
    }
    return address;
  }

  /**
   * Rejects an address that would carry plaintext beyond this machine without the operator's
   * consent.
   */
  void checkPrivacy(NetworkAddress address) {
    checkPrivacy(security, address);
  }

  static void checkPrivacy(Security security, NetworkAddress address) {
    if (security.equals(Security.loopbackOnly()) && !address.isLoopback()) {
      throw new IllegalArgumentException(
          address
              + " is not a loopback address, and connections are not encrypted: configure tls(...), or allow plaintext with"
              + " insecure()");
    }
  }
}
