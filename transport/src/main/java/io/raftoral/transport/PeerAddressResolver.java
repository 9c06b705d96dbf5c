package io.raftoral.transport;

import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the address at which to dial a node: the configured address, the source of its last
 * inbound connection, or an address reported by other nodes.
 *
 * <p>The JVM caches DNS results, by default for 30 seconds, so the name of a node that restarts
 * elsewhere keeps resolving to its old address. That node dials its peers immediately, however, so
 * they can dial back. The name is still tried first, with a short timeout, because it may use a
 * better network. The node must prove its identity at any address.
 *
 * <p>A wrong configured address could go unnoticed until the leader fails, and the two followers
 * cannot elect a new one. If the configured address has never responded, reported addresses are
 * therefore tried too. If one responds, the node is known to be up, and the configured address is
 * retried once before it is considered wrong.
 */
final class PeerAddressResolver {
  /** The maximum number of reported addresses to keep. */
  private static final int MAX_REPORTED_ADDRESSES = 4;

  /** Long enough for the JVM's DNS cache to expire. */
  private static final long DNS_RECHECK_DELAY_MS = 35_000;

  private final String host;
  private final int port;

  /** The source address of the node's last connection, with its advertised port. */
  private volatile @Nullable InetSocketAddress lastSourceAddress;

  /** Unresolved addresses reported by other nodes, newest last. */
  private volatile List<InetSocketAddress> reportedAddresses = List.of();

  /** The result of the last lookup of the configured name. */
  private volatile List<InetAddress> resolvedAddresses = List.of();

  /** Whether the configured port has ever responded. If so, other ports are not tried. */
  private volatile boolean configuredPortResponded;

  /** Whether the node last responded at an address other than the configured one. */
  private volatile boolean respondedAtOtherAddress;

  /** The node's actual address, if the configured one is wrong. */
  private volatile @Nullable String correction;

  /** The currently connected address. */
  private volatile @Nullable InetSocketAddress connectedAddress;

  /**
   * An address to dial.
   *
   * @param isProbablyStale whether to use a short timeout, because the node was last seen elsewhere
   */
  record DialTarget(InetSocketAddress address, boolean isProbablyStale) {}

  PeerAddressResolver(String host, int port) {
    this.host = host;
    this.port = port;
  }

  /**
   * Records the source address of a connection whose identity was verified.
   *
   * @param listenPort the node's advertised port, or 0 if unknown
   */
  void recordSourceAddress(InetAddress from, int listenPort) {
    lastSourceAddress = new InetSocketAddress(from, listenPort == 0 ? port : listenPort);
  }

  /** Records an address reported by another node or by the node itself. */
  synchronized void recordReportedAddress(String otherHost, int otherPort) {
    InetSocketAddress address = InetSocketAddress.createUnresolved(otherHost, otherPort);
    if (!reportedAddresses.contains(address) && !(otherHost.equals(host) && otherPort == port)) {
      List<InetSocketAddress> next = new ArrayList<>(reportedAddresses);
      next.add(address);
      reportedAddresses =
          List.copyOf(next.subList(Math.max(0, next.size() - MAX_REPORTED_ADDRESSES), next.size()));
    }
  }

  /**
   * Returns the address at which the node last responded if its configured address is wrong, or
   * null.
   */
  @Nullable String correction() {
    return correction;
  }

  /**
   * Whether the node last connected from a host other than {@code address}, which is null while
   * unresolved.
   */
  boolean wasSeenAtOtherHost(@Nullable InetSocketAddress address) {
    InetSocketAddress source = lastSourceAddress;
    return source != null && (address == null || !source.getAddress().equals(address.getAddress()));
  }

  /** Records a successful connection to {@code address}. */
  void recordConnected(@Nullable InetSocketAddress address) {
    connectedAddress = address;
    if (address == null) {
      return;
    }
    configuredPortResponded |= address.getPort() == port;
    respondedAtOtherAddress = !mayBeConfigured(address);
    correction = respondedAtOtherAddress ? LogText.address(address) : null;
    if (!respondedAtOtherAddress && !resolvedAddresses.contains(address.getAddress())) {
      // The name resolves elsewhere or not at all, which is expected until the DNS cache expires.
      CompletableFuture.delayedExecutor(
              DNS_RECHECK_DELAY_MS, TimeUnit.MILLISECONDS, Thread::startVirtualThread)
          .execute(() -> recheckHostName(address));
    }
  }

  /**
   * Whether {@code address} could be the configured one. A host name may resolve to any IP address.
   */
  private boolean mayBeConfigured(InetSocketAddress address) {
    InetAddress literal = NetUtil.createInetAddressFromIpAddressString(host);
    return address.getPort() == port && (literal == null || literal.equals(address.getAddress()));
  }

  /**
   * Returns whether to keep a new connection to {@code address}. If not, the configured address is
   * retried once, because the node may have been down during the last attempt.
   */
  boolean shouldKeepConnection(@Nullable InetSocketAddress address) {
    boolean keepConnection = respondedAtOtherAddress || address == null || mayBeConfigured(address);
    respondedAtOtherAddress = true;
    return keepConnection;
  }

  /**
   * Records a correction if the name still does not resolve to the connected {@code address}. May
   * block.
   */
  void recheckHostName(InetSocketAddress address) {
    boolean nameMatches;
    try {
      nameMatches = List.of(InetAddress.getAllByName(host)).contains(address.getAddress());
    } catch (UnknownHostException e) {
      nameMatches = false;
    }
    if (!nameMatches && address.equals(connectedAddress)) {
      correction = LogText.address(address);
    }
  }

  /** Whether {@code address} is that of the last connection that was kept. */
  boolean isAt(@Nullable InetSocketAddress address) {
    return address != null && address.equals(connectedAddress);
  }

  /** Records a failed attempt, and forgets the last seen address if it is the one that failed. */
  void recordFailedAttempt(@Nullable InetSocketAddress address) {
    connectedAddress = null;
    InetSocketAddress source = lastSourceAddress;
    if (source != null
        && (configuredPortResponded ? !wasSeenAtOtherHost(address) : source.equals(address))) {
      lastSourceAddress = null;
    }
  }

  /** Forgets the connected address after a disconnect, because the node may have moved. */
  void recordDisconnected() {
    connectedAddress = null;
  }

  /**
   * Returns the next address to dial.
   *
   * @param attempt the zero-based attempt number; attempts rotate through the name's addresses,
   *     interleaved with the last seen address
   * @param includeReported whether to include addresses reported by other nodes
   */
  CompletableFuture<DialTarget> next(int attempt, boolean includeReported) {
    InetSocketAddress currentAddress = connectedAddress;
    if (currentAddress != null) {
      return CompletableFuture.completedFuture(new DialTarget(currentAddress, false));
    }
    List<InetSocketAddress> fallbacks = fallbacks(includeReported && !configuredPortResponded);
    int round = attempt / (fallbacks.size() + 1);
    int candidateIndex = attempt % (fallbacks.size() + 1);
    if (candidateIndex == 0) {
      return resolve(host, port, round)
          .thenApply(address -> {
            resolvedAddresses = List.of(address.getAddress());
            return new DialTarget(address, wasSeenAtOtherHost(address));
          });
    }
    InetSocketAddress fallback = fallbacks.get(candidateIndex - 1);
    return (fallback.isUnresolved()
            ? resolve(fallback.getHostString(), fallback.getPort(), round)
            : CompletableFuture.completedFuture(fallback))
        .thenApply(address -> new DialTarget(address, false));
  }

  /** Returns the fallbacks for the configured address. */
  private List<InetSocketAddress> fallbacks(boolean includeReported) {
    InetSocketAddress source = lastSourceAddress;
    List<InetSocketAddress> fallbacks = new ArrayList<>();
    if (source != null) {
      // A router may forward the configured port to the node's listening port.
      fallbacks.add(new InetSocketAddress(source.getAddress(), port));
      if (includeReported && source.getPort() != port) {
        fallbacks.add(source);
      }
    }
    if (includeReported) {
      fallbacks.addAll(reportedAddresses);
    }
    return fallbacks;
  }

  /**
   * Resolves a name off the event loop, which a slow DNS server would block.
   *
   * @param round selects among several addresses, round-robin
   */
  private static CompletableFuture<InetSocketAddress> resolve(String host, int port, int round) {
    InetAddress literal = NetUtil.createInetAddressFromIpAddressString(host);
    if (literal != null) {
      return CompletableFuture.completedFuture(new InetSocketAddress(literal, port));
    }
    CompletableFuture<InetSocketAddress> result = new CompletableFuture<>();
    Thread.ofVirtual()
        .name("raftoral-resolve-" + host)
        .start(() -> {
          try {
            InetAddress[] addresses = InetAddress.getAllByName(host);
            result.complete(
                new InetSocketAddress(addresses[Math.floorMod(round, addresses.length)], port));
          } catch (UnknownHostException e) {
            result.completeExceptionally(e);
          }
        });
    return result;
  }

  /** Whether the host is a loopback name or address, without resolving it. */
  static boolean isLoopback(String host) {
    InetAddress literal = NetUtil.createInetAddressFromIpAddressString(host);
    return literal == null
        ? host.equals("localhost") || host.endsWith(".localhost")
        : literal.isLoopbackAddress();
  }

  @Override
  public String toString() {
    return new NetworkAddress(host, port).toString();
  }
}
