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
  private static final int MAX_TOLD = 4;

  /** Long enough for the JVM's DNS cache to expire. */
  private static final long LOOK_AGAIN_MS = 35_000;

  private final String host;
  private final int port;

  /** The source address of the node's last connection, with its advertised port. */
  private volatile @Nullable InetSocketAddress seen;

  /** Unresolved addresses reported by other nodes, newest last. */
  private volatile List<InetSocketAddress> told = List.of();

  /** The result of the last lookup of the configured name. */
  private volatile List<InetAddress> named = List.of();

  /** Whether the configured port has ever responded. If so, other ports are not tried. */
  private volatile boolean answered;

  /** Whether the node last responded at an address other than the configured one. */
  private volatile boolean misplaced;

  /** The node's actual address, if the configured one is wrong. */
  private volatile @Nullable String correction;

  /** The currently connected address. */
  private volatile @Nullable InetSocketAddress reached;

  /**
   * An address to dial.
   *
   * @param isDoubtful whether to use a short timeout, because the node was last seen elsewhere
   */
  record DialTarget(InetSocketAddress address, boolean isDoubtful) {}

  PeerAddressResolver(String host, int port) {
    this.host = host;
    this.port = port;
  }

  /**
   * Records the source address of a connection whose identity was verified.
   *
   * @param listenPort the node's advertised port, or 0 if unknown
   */
  void cameFrom(InetAddress from, int listenPort) {
    seen = new InetSocketAddress(from, listenPort == 0 ? port : listenPort);
  }

  /** Records an address reported by another node or by the node itself. */
  synchronized void toldAt(String otherHost, int otherPort) {
    InetSocketAddress place = InetSocketAddress.createUnresolved(otherHost, otherPort);
    if (!told.contains(place) && !(otherHost.equals(host) && otherPort == port)) {
      List<InetSocketAddress> next = new ArrayList<>(told);
      next.add(place);
      told = List.copyOf(next.subList(Math.max(0, next.size() - MAX_TOLD), next.size()));
    }
  }

  /**
   * Where the node was found when it last answered, if the configuration is wrong about it; null
   * otherwise.
   */
  @Nullable String correction() {
    return correction;
  }

  /**
   * Whether the node last connected from a host other than {@code address}, which is null while
   * unresolved.
   */
  boolean isElsewhere(@Nullable InetSocketAddress address) {
    InetSocketAddress last = seen;
    return last != null && (address == null || !last.getAddress().equals(address.getAddress()));
  }

  /** Records a successful connection to {@code address}. */
  void reachedAt(@Nullable InetSocketAddress address) {
    reached = address;
    if (address == null) {
      return;
    }
    answered |= address.getPort() == port;
    misplaced = !mayBeConfigured(address);
    correction = misplaced ? LogText.address(address) : null;
    if (!misplaced && !named.contains(address.getAddress())) {
      // The name resolves elsewhere or not at all, which is expected until the DNS cache expires.
      CompletableFuture.delayedExecutor(
              LOOK_AGAIN_MS, TimeUnit.MILLISECONDS, Thread::startVirtualThread)
          .execute(() -> compareName(address));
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
  boolean staysAt(@Nullable InetSocketAddress address) {
    boolean stays = misplaced || address == null || mayBeConfigured(address);
    misplaced = true;
    return stays;
  }

  /**
   * Records a correction if the name still does not resolve to the connected {@code address}. May
   * block.
   */
  void compareName(InetSocketAddress address) {
    boolean right;
    try {
      right = List.of(InetAddress.getAllByName(host)).contains(address.getAddress());
    } catch (UnknownHostException e) {
      right = false;
    }
    if (!right && address.equals(reached)) {
      correction = LogText.address(address);
    }
  }

  /** Whether {@code address} is that of the last connection that was kept. */
  boolean isAt(@Nullable InetSocketAddress address) {
    return address != null && address.equals(reached);
  }

  /** Records a failed attempt, and forgets the last seen address if it is the one that failed. */
  void notAt(@Nullable InetSocketAddress address) {
    reached = null;
    InetSocketAddress last = seen;
    if (last != null && (answered ? !isElsewhere(address) : last.equals(address))) {
      seen = null;
    }
  }

  /** Forgets the connected address after a disconnect, because the node may have moved. */
  void lost() {
    reached = null;
  }

  /**
   * Returns the next address to dial.
   *
   * @param attempt the zero-based attempt number; attempts rotate through the name's addresses,
   *     interleaved with the last seen address
   * @param all whether to include addresses reported by other nodes
   */
  CompletableFuture<DialTarget> next(int attempt, boolean all) {
    InetSocketAddress sure = reached;
    if (sure != null) {
      return CompletableFuture.completedFuture(new DialTarget(sure, false));
    }
    List<InetSocketAddress> others = others(all && !answered);
    int turn = attempt / (others.size() + 1);
    int place = attempt % (others.size() + 1);
    if (place == 0) {
      return resolve(host, port, turn)
          .thenApply(
              address -> {
                named = List.of(address.getAddress());
                return new DialTarget(address, isElsewhere(address));
              });
    }
    InetSocketAddress other = others.get(place - 1);
    return (other.isUnresolved()
            ? resolve(other.getHostString(), other.getPort(), turn)
            : CompletableFuture.completedFuture(other))
        .thenApply(address -> new DialTarget(address, false));
  }

  /** Returns the fallbacks for the configured address. */
  private List<InetSocketAddress> others(boolean all) {
    InetSocketAddress last = seen;
    List<InetSocketAddress> others = new ArrayList<>();
    if (last != null) {
      // A router may forward the configured port to the node's listening port.
      others.add(new InetSocketAddress(last.getAddress(), port));
      if (all && last.getPort() != port) {
        others.add(last);
      }
    }
    if (all) {
      others.addAll(told);
    }
    return others;
  }

  /**
   * Resolves a name off the event loop, which a slow DNS server would block.
   *
   * @param turn selects among several addresses, round-robin
   */
  private static CompletableFuture<InetSocketAddress> resolve(String host, int port, int turn) {
    InetAddress literal = NetUtil.createInetAddressFromIpAddressString(host);
    if (literal != null) {
      return CompletableFuture.completedFuture(new InetSocketAddress(literal, port));
    }
    CompletableFuture<InetSocketAddress> result = new CompletableFuture<>();
    Thread.ofVirtual()
        .name("raftoral-resolve-" + host)
        .start(
            () -> {
              try {
                InetAddress[] all = InetAddress.getAllByName(host);
                result.complete(new InetSocketAddress(all[Math.floorMod(turn, all.length)], port));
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
    return host + ":" + port;
  }
}
