package io.raftoral.cli.process;

import java.io.InterruptedIOException;
import java.util.HashMap;
import java.util.Map;

/** Which nodes are cut off, and how. The relays of a cluster share it: what a node sends passes the relays of the others. */
final class CutNodes {
  private final Map<String, LinkCut> cuts = new HashMap<>();

  synchronized void cut(String node, LinkCut cut) {
    cuts.put(node, cut);
    notifyAll();
  }

  synchronized void heal(String node) {
    cuts.remove(node);
    notifyAll();
  }

  /**
   * Waits until bytes get from one node to another.
   *
   * @param fromCaller whether {@code from} has made the connection
   */
  synchronized void awaitWay(String from, String to, boolean fromCaller) throws InterruptedIOException {
    try {
      while (holds(from, true, !fromCaller) || holds(to, false, fromCaller)) {
        wait();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted while the way from " + from + " to " + to + " was cut");
    }
  }

  private boolean holds(String node, boolean sends, boolean called) {
    LinkCut cut = cuts.get(node);
    return cut != null && cut.holds(sends, called);
  }
}
