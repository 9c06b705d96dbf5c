package io.raftoral.cli.process;

import java.io.InterruptedIOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The current network partitions of a cluster. All {@link Relay} proxies share one instance,
 * because a node's outgoing connections pass through the other nodes' relays.
 */
final class NodePartitions {
  private final Map<String, LinkCut> cuts = new HashMap<>();

  /** The blocked links, as {@code [from, to]} pairs. */
  private final Set<List<String>> blockedLinks = new HashSet<>();

  /** Cuts the links between two nodes, until either is healed. Both still reach all others. */
  synchronized void separate(String one, String other) {
    blockedLinks.add(List.of(one, other));
    blockedLinks.add(List.of(other, one));
  }

  synchronized void cut(String node, LinkCut cut) {
    cuts.put(node, cut);
    notifyAll();
  }

  synchronized void heal(String node) {
    cuts.remove(node);
    blockedLinks.removeIf(pair -> pair.contains(node));
    notifyAll();
  }

  /**
   * Waits until no partition blocks traffic from one node to another.
   *
   * @param fromCaller whether {@code from} opened the connection
   */
  synchronized void awaitLink(String from, String to, boolean fromCaller)
      throws InterruptedIOException {
    try {
      while (blocks(from, true, !fromCaller)
          || blocks(to, false, fromCaller)
          || blockedLinks.contains(List.of(from, to))) {
        wait();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException(
          "interrupted while cutting the link from " + from + " to " + to);
    }
  }

  private boolean blocks(String node, boolean sends, boolean inbound) {
    LinkCut cut = cuts.get(node);
    return cut != null && cut.blocks(sends, inbound);
  }
}
