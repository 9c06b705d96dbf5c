package io.raftoral.node;

import static java.util.stream.Collectors.toSet;

import io.raftoral.proto.Roster;
import io.raftoral.proto.log.QueuedLog;
import io.raftoral.storage.DataDirectory;
import io.raftoral.storage.Identity;
import io.raftoral.transport.NetworkAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.slf4j.Logger;

/**
 * A node's identity and its roster at startup. An initial member derives both from its settings. A
 * joining node fetches its ID from the cluster on its first start and reads it from its data
 * directory afterwards.
 *
 * @param roster used only if the node knows of no membership change; may block on the network
 */
public record NodeIdentity(Identity identity, Supplier<Roster> roster) {
  private static final Logger log = QueuedLog.of(NodeIdentity.class);
  private static final Duration REFRESH_TIMEOUT = Duration.ofSeconds(3);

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
     * @param linearizable whether a leader must confirm the response. This is required on the first
     *     start, because the response is stored permanently and a stale node could describe a
     *     cluster that has since been restored from a backup
     */
    ClusterInfo fetch(boolean linearizable, Duration timeout);
  }

  /**
   * Returns the identity of an initial member. IDs are 1, 2, … in name order, so all nodes agree
   * without communicating.
   */
  public static NodeIdentity ofInitialMember(
      String cluster, String name, Map<String, NetworkAddress> peers) {
    SortedMap<String, Long> ids = new TreeMap<>();
    List<Roster.Node> nodes = new ArrayList<>();
    new TreeMap<>(peers)
        .forEach((peer, address) -> {
          long id = ids.size() + 1L;
          ids.put(peer, id);
          nodes.add(new Roster.Node(id, peer, address.toString(), Roster.Standing.VOTER));
        });
    Roster initial = new Roster(0, nodes);
    return new NodeIdentity(
        new Identity(cluster, name, initial.member(name).orElseThrow().id(), ids), () -> initial);
  }

  /**
   * Returns the identity of a node that has a peer list. The list names the initial members or, if
   * it names exactly the members of the {@code stored} roster, the node starts as if it joined.
   */
  public static NodeIdentity ofPeers(
      String cluster, String name, Map<String, NetworkAddress> peers, Path dataDir, Roster stored) {
    Set<String> members = stored.members().stream().map(Roster.Node::name).collect(toSet());
    return stored.revision() > 0 && members.equals(peers.keySet())
        ? new NodeIdentity(storedIdentity(cluster, name, dataDir), () -> stored)
        : ofInitialMember(cluster, name, peers);
  }

  /**
   * Returns the identity of a node that has the addresses of an existing cluster.
   *
   * @param stored the roster in the data directory, or {@link Roster#NONE}
   * @param timeout how long to wait for the cluster if the node cannot start without it
   */
  public static NodeIdentity ofJoiningNode(
      String cluster,
      String name,
      Path dataDir,
      Roster stored,
      Discovery discovery,
      Duration timeout) {
    if (DataDirectory.isOwned(dataDir)) {
      return new NodeIdentity(
          storedIdentity(cluster, name, dataDir),
          () ->
              stored.nodes().isEmpty()
                  ? discovery.fetch(false, timeout).roster()
                  : refresh(stored, discovery));
    }
    ClusterInfo info = discovery.fetch(true, timeout);
    long id = info.roster().member(name).orElseThrow().id();
    return new NodeIdentity(
        new Identity(cluster, name, id, new TreeMap<>(info.initialMembers()), info.origin()),
        info::roster);
  }

  /** Opening the directory checks the cluster name and the node name. */
  private static Identity storedIdentity(String cluster, String name, Path dataDir) {
    Identity stored = DataDirectory.readIdentity(dataDir);
    return new Identity(cluster, name, stored.nodeId(), stored.initialMembers());
  }

  /**
   * Prefers a running member's roster, because the initial members' addresses are not replicated
   * until the first membership change. No member responds if all restart together.
   */
  private static Roster refresh(Roster stored, Discovery discovery) {
    try {
      return discovery.fetch(false, REFRESH_TIMEOUT).roster();
    } catch (RuntimeException unreachable) {
      log.info("Starting with the stored addresses of the members: {}", unreachable.getMessage());
      return stored;
    }
  }
}
