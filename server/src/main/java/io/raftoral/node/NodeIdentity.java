package io.raftoral.node;

import io.raftoral.proto.Roster;
import io.raftoral.storage.DataDirectory;
import io.raftoral.storage.Identity;
import io.raftoral.transport.NetworkAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;

/**
 * A node's identity and its roster at startup. An initial member derives both from its settings. A joining node fetches its
 * ID from the cluster on its first start and reads it from its data directory afterwards.
 *
 * @param roster used only if the node has no stored roster; may block on the network
 */
public record NodeIdentity(Identity identity, Supplier<Roster> roster) {

  /**
   * What a cluster tells a joining node.
   *
   * @param roster contains the joining node
   * @param origin the backup that the cluster was restored from, empty if none
   */
  public record ClusterInfo(Roster roster, Map<String, Long> initialMembers, String origin) {}

  /** Queries the cluster that a node joins. */
  @FunctionalInterface
  public interface Discovery {
    /**
     * Blocks until the cluster lists this node as a member, and throws if it does not in time.
     *
     * @param linearizable whether a leader must confirm the response. This is required on the first start, because the response
     *     is stored permanently and a stale node could describe a cluster that has since been restored from a backup
     */
    ClusterInfo fetch(boolean linearizable);
  }

  /** Returns the identity of an initial member. IDs are 1, 2, … in name order, so all nodes agree without communicating. */
  public static NodeIdentity ofInitialMember(String cluster, String name, Map<String, NetworkAddress> peers) {
    SortedMap<String, Long> ids = new TreeMap<>();
    List<Roster.Node> nodes = new ArrayList<>();
    new TreeMap<>(peers)
        .forEach(
            (peer, address) -> {
              long id = ids.size() + 1L;
              ids.put(peer, id);
              nodes.add(new Roster.Node(id, peer, address.toString(), Roster.Standing.VOTER));
            });
    Roster initial = new Roster(0, nodes);
    return new NodeIdentity(new Identity(cluster, name, initial.member(name).orElseThrow().id(), ids), () -> initial);
  }

  /** Returns the identity of a node that was added to an existing cluster. */
  public static NodeIdentity ofJoiningNode(String cluster, String name, Path dataDir, Discovery discovery) {
    if (DataDirectory.isOwned(dataDir)) {
      Identity stored = DataDirectory.readIdentity(dataDir);
      // Opening the directory checks the cluster name and the node name.
      return new NodeIdentity(
          new Identity(cluster, name, stored.nodeId(), stored.initialMembers()), () -> discovery.fetch(false).roster());
    }
    ClusterInfo info = discovery.fetch(true);
    long id = info.roster().member(name).orElseThrow().id();
    return new NodeIdentity(
        new Identity(cluster, name, id, new TreeMap<>(info.initialMembers()), info.origin()), info::roster);
  }
}
