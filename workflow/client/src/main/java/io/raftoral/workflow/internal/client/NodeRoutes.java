package io.raftoral.workflow.internal.client;

import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.internal.spi.HostPort;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Function;

/**
 * Chooses where to send a request for a specific node. A client behind a load balancer or a port
 * forward cannot reach the addresses that nodes advertise, and the name of a restarted pod resolves
 * to its old address until the DNS caches expire. After a direct request has failed, requests
 * therefore go to one of the configured addresses, whose node forwards them, until the advertised
 * address responds to a probe.
 */
final class NodeRoutes {
  private static final long PROBE_INTERVAL_MS = 2_000;

  private final List<HostPort> configured;

  private final Function<HostPort, CompletableFuture<?>> probe;

  /** The avoided addresses, each with the time of its next probe. */
  private final Map<String, Deadline> detours = new ConcurrentHashMap<>();

  /** The index of the configured address in use. */
  private volatile int gateway;

  NodeRoutes(List<HostPort> configured, Function<HostPort, CompletableFuture<?>> probe) {
    this.probe = probe;
    this.configured = configured;
    gateway = ThreadLocalRandom.current().nextInt(configured.size());
  }

  /**
   * Returns where to send a request for the node with this advertised address, or for any node if
   * it is empty.
   */
  HostPort choose(String address) {
    try {
      return address.isEmpty() || isAvoided(HostPort.parse("node", address))
          ? configured.get(gateway)
          : HostPort.parse("node", address);
    } catch (ConfigurationException malformed) {
      return configured.get(gateway);
    }
  }

  /** Records whether the request for {@code address} got a response from {@code target}. */
  void onResponse(String address, HostPort target, boolean responded) {
    if (responded) {
      return;
    }
    int current = gateway;
    if (configured.get(current).equals(target)) {
      gateway = (current + 1) % configured.size();
    }
    if (!target.toString().equals(address)) {
      detours.remove(address);
    } else {
      avoid(target);
    }
  }

  void avoid(HostPort address) {
    detours.put(address.toString(), Deadline.afterMs(0));
  }

  /**
   * Returns whether the address has failed and not responded since. Sends a probe if one is due.
   */
  boolean isAvoided(HostPort address) {
    String key = address.toString();
    Deadline nextProbe = detours.get(key);
    if (nextProbe != null
        && nextProbe.isOver()
        && detours.replace(key, nextProbe, Deadline.afterMs(PROBE_INTERVAL_MS))) {
      var ignored = probe.apply(address).thenRun(() -> detours.remove(key));
    }
    return nextProbe != null;
  }
}
