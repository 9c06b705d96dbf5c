package io.raftoral.workflow.internal.node.kubernetes;

import io.raftoral.proto.Roster;
import io.raftoral.proto.log.QueuedLog;
import io.raftoral.raft.BootstrapPolicy;
import io.raftoral.storage.DataDirectory;
import io.raftoral.storage.Identity;
import io.raftoral.storage.RetiredData;
import io.raftoral.storage.StorageException;
import io.raftoral.transport.TransportException;
import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.internal.spi.NodeSettings;
import io.raftoral.workflow.internal.wire.Answer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Decides whether a pod's node starts as an initial member or joins, so that all pods can have the
 * same settings throughout a cluster's life. It never changes the members: see {@link MemberJob}.
 */
public record PodStartup(ManagedCluster cluster, String node, Path dataDir) {
  private static final Logger log = QueuedLog.of(PodStartup.class);

  /**
   * Prepares the data directory, and sets either the peers or the join addresses.
   *
   * @param policy null for the builder's default
   * @param restoreRequest the directory of the Helm release's {@link RestoreRequest}; null if it
   *     has none
   * @throws ConfigurationException if the node must not start
   */
  public void configure(
      NodeBuilder builder, @Nullable BootstrapPolicy policy, @Nullable Path restoreRequest) {
    try {
      RetiredData.completeInterrupted(dataDir);
      RestoreRequest restore = restoreRequest == null ? null : RestoreRequest.read(restoreRequest);
      if (restore != null) {
        restore.executeOnce(cluster.name(), node, dataDir);
      }
      Map<String, String> peers =
          DataDirectory.isOwned(dataDir)
              ? peersWithData(DataDirectory.readIdentity(dataDir), restore)
              : peersWithoutData(policy != BootstrapPolicy.NEVER && restoreRequest == null);
      if (peers.isEmpty()) {
        builder.join(String.join(",", cluster.pods().values()));
      } else {
        builder.peers(peers);
        if (restoreRequest != null) {
          builder.bootstrap(BootstrapPolicy.NEVER);
        } else if (policy != null) {
          builder.bootstrap(policy);
        }
      }
    } catch (StorageException | TransportException e) {
      throw new ConfigurationException("node " + node + ": " + e.getMessage(), e);
    } catch (IOException e) {
      throw new ConfigurationException(
          "node " + node + " cannot prepare its data directory " + dataDir + ": " + e, e);
    }
  }

  /** Returns the peers of an empty node, or none if it has to join. */
  private Map<String, String> peersWithoutData(boolean mayBootstrap) {
    Collection<Answer.Members> views = cluster.viewsOfOthers(node).values();
    Map<String, Long> ids = NodeSettings.ids(cluster.pods().keySet());
    boolean podsAreInitialMembers =
        views.isEmpty()
            ? mayBootstrap
            : views.stream()
                .allMatch(view ->
                    view.roster().revision() == 0
                        && view.origin().isEmpty()
                        && view.founders().equals(ids));
    if (podsAreInitialMembers && ids.containsKey(node)) {
      return cluster.pods();
    }
    log.info(
        "Node {} has no data, and joins cluster {}. If most nodes have lost their data, take a stale backup of a survivor before you restore a backup, and keep its volume",
        node,
        cluster.name());
    return Map.of();
  }

  /** Returns the peers of a node that has an identity, or none if it has to join. */
  private Map<String, String> peersWithData(Identity stored, @Nullable RestoreRequest restore)
      throws IOException {
    // Another node's volume is left alone here. The node rejects it when it opens the directory.
    boolean belongsToThisNode =
        stored.cluster().equals(cluster.name()) && stored.node().equals(node);
    if (belongsToThisNode && retireIfObsolete(stored, restore)) {
      return Map.of();
    }
    Map<String, String> peers = new TreeMap<>(cluster.pods());
    peers.keySet().retainAll(stored.initialMembers().keySet());
    // If this node or the pods no longer match the initial members, the node starts as a joining
    // node, which reads the current members from its directory.
    boolean startsAsInitialMember =
        peers.size() == stored.initialMembers().size()
            && stored.initialMembers().getOrDefault(node, 0L) == stored.nodeId();
    return startsAsInitialMember ? peers : Map.of();
  }

  /** Empties the directory if a quorum confirms that another member has this node's name. */
  private boolean retireIfObsolete(Identity stored, @Nullable RestoreRequest restore)
      throws IOException {
    // The cluster that a restore replaces may still be running.
    boolean justRestored = restore != null && restore.origin().equals(stored.origin());
    Map<String, Answer.Members> conflictingViews = new TreeMap<>(cluster.viewsOfOthers(node));
    conflictingViews.values().removeIf(view -> !isObsolete(stored, view, justRestored));
    if (conflictingViews.isEmpty()) {
      return false;
    }
    Answer.Members confirmed;
    try {
      confirmed = cluster.confirmedMembers(conflictingViews.keySet());
    } catch (RefusedException e) {
      log.warn(
          "Node {} keeps its data: {} do not count it as a member, but no quorum confirms that ({})",
          node,
          conflictingViews.keySet(),
          e.getMessage());
      return false;
    }
    if (!isObsolete(stored, confirmed, justRestored)) {
      return false;
    }
    if (confirmed.roster().member(node).isEmpty()) {
      throw new ConfigurationException(
          "node "
              + node
              + " is no longer a member of cluster "
              + cluster.name()
              + ". Run `helm upgrade`, which adds or stops it according to nodes.count");
    }
    if (isSameCluster(stored, confirmed)) {
      log.info(
          "Node {} was removed and added again, so it deletes the removed member's data", node);
      RetiredData.discard(dataDir);
    } else {
      Path retired = RetiredData.retire(dataDir);
      log.warn(
          "Node {} had the data of another cluster, such as the one before a restore. That data is now in {}",
          node,
          retired);
    }
    return true;
  }

  private static boolean isObsolete(Identity stored, Answer.Members view, boolean justRestored) {
    return isSameCluster(stored, view)
        ? view.roster()
            .node(stored.nodeId())
            .filter(member -> member.standing() == Roster.Standing.REMOVED)
            .isPresent()
        : !justRestored;
  }

  private static boolean isSameCluster(Identity stored, Answer.Members view) {
    return view.origin().equals(stored.origin()) && view.founders().equals(stored.initialMembers());
  }
}
