package io.raftoral.workflow.client;

import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.HostPort;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Chooses where to send a request for a specific node. A client behind a load balancer or a port
 * forward cannot reach the addresses that nodes advertise, and the name of a restarted pod resolves
 * to its old address until the DNS caches expire. After a direct request has failed, requests
 * therefore go for a while to one of the configured addresses, whose node forwards them.
 */
final class NodeRoutes {
  private static final long DETOUR_MS = 30_000;

  private final List<HostPort> configured;

  /** Until when each advertised address is avoided. */
  private final Map<String, Deadline> detours = new ConcurrentHashMap<>();

  /** The index of the configured address in use. */
  private volatile int gateway;

  NodeRoutes(List<HostPort> configured) {
    this.configured = configured;
    gateway = ThreadLocalRandom.current().nextInt(configured.size());
  }

  /**
   * Returns where to send a request for the node with this advertised address, or for any node if
   * it is empty.
   */
  HostPort choose(String address) {
    detours.values().removeIf(Deadline::isOver);
    try {
      return address.isEmpty() || detours.containsKey(address)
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
      detours.put(address, Deadline.afterMs(DETOUR_MS));
    }
  }
}
