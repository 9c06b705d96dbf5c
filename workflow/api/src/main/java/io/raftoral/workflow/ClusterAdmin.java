package io.raftoral.workflow;

import java.nio.file.Path;
import java.util.List;

/**
 * Manages a cluster's members, backups and exporters. This part of {@link RaftoralClient} is for
 * operators and their tools.
 */
public interface ClusterAdmin {

  /**
   * Returns the status that each node reports for itself. Unresponsive nodes are marked as such.
   */
  ClusterStatus clusterStatus();

  /**
   * Returns the status of every node, optionally skipping state digests so that it can be polled
   * frequently.
   *
   * @param digests whether each node reads its entire state to compute a fresh digest; if false,
   *     the last digest is reported
   */
  ClusterStatus clusterStatus(boolean digests);

  /**
   * Returns the members that are slow, failing or drained, as the responding node sees them. For
   * nodes that are down, see {@link #clusterStatus()}.
   */
  List<ImpairedNode> impairedNodes();

  /**
   * Adds a node to the cluster. Then start the node with {@link NodeBuilder#join}; it becomes a
   * voter once it has caught up. Adding an existing member again has no effect.
   *
   * @param name a name that no current member has
   * @param address the {@code host:port} at which the other nodes reach it
   * @throws RefusedException with code {@code BAD_REQUEST} if the name or address is taken
   */
  default void addNode(String name, String address) {
    addNode(name, address, true);
  }

  /**
   * Adds a node to the cluster as a voter or a learner; see {@link #addNode(String, String)}.
   *
   * @param vote false to add a learner, which replicates but does not vote until {@link
   *     #promoteNode} is called
   */
  void addNode(String name, String address, boolean vote);

  /** Promotes a learner to a voter. Waits up to the client's timeout for it to catch up. */
  void promoteNode(String name);

  /**
   * Permanently removes a node from the cluster, even if it is down. Stop the node afterwards; its
   * data directory cannot be reused, but its name can. A leader transfers leadership before
   * removing itself. Removing a node again has no effect.
   *
   * @throws RefusedException if too many of the remaining nodes are unresponsive to form a majority
   */
  void removeNode(String name);

  /**
   * Changes the address at which other nodes and clients reach a member, before or after it is
   * restarted there. The change needs a quorum; without one, use {@link NodeBuilder#addresses}.
   *
   * @throws RefusedException if the address is in use, or the other voters could not form a
   *     majority
   */
  void updateAddress(String name, String address);

  /**
   * Moves workflows and leadership away from a node until {@link #undrainNode}, also across
   * restarts. The node keeps voting and serving requests, and keeps the work that no other node can
   * take. Returns once the decision is committed; {@link NodeStatus#share()} shows the progress.
   *
   * @throws RefusedException if the node is not a member, or is the last undrained voter
   */
  void drainNode(String name);

  /** Lets a {@linkplain #drainNode drained} node take work again. */
  void undrainNode(String name);

  /**
   * Lets a node take work although its {@linkplain ReplayCheck#ENFORCE replay check} has failed.
   * Runs that its build cannot replay will block. Other nodes that start with the same build are
   * accepted too, while a node that has accepted it is running.
   *
   * @throws RefusedException with code {@code BAD_REQUEST} if the node is not a member
   */
  void acceptBuild(String node);

  /**
   * Lets open runs continue although a deployment has changed one step's arguments, one replicated
   * field's initial value or one enum's order. The replay check still reports all other changes,
   * and a later change of the same name.
   *
   * @param name the step, field or enum, as the replay check has named it
   * @throws RefusedException with code {@code UNKNOWN_TYPE} if no node has the workflow type
   */
  void acceptChange(String type, String name);

  /**
   * Writes an online backup of the cluster that contains everything acknowledged before the call.
   * The nodes keep running. Use {@link NodeBuilder#restore} to create a new cluster from it.
   *
   * @param file the destination, which must not exist; it appears only once the backup is complete
   *     and durable
   * @param stale whether to accept one node's possibly stale state if no majority is available
   * @throws ConfigurationException if the file cannot be written
   * @throws RefusedException if no node can provide a backup
   */
  Backup backup(Path file, boolean stale);

  /** Returns the API for resuming workflows after a restore. */
  ClusterRecovery recovery();

  /**
   * Stops an {@linkplain NodeBuilder#exporter exporter}, so that retention no longer waits for it.
   * Runs that are deleted while it is detached never reach its destination. It stays detached when
   * nodes restart, and is forgotten once no member is configured with it.
   *
   * @throws RefusedException with code {@code BAD_REQUEST} if the cluster has no such exporter
   */
  void detachExporter(String name);

  /**
   * Resumes a detached exporter at the oldest remaining run that it has not exported.
   *
   * @throws RefusedException with code {@code BAD_REQUEST} if the cluster has no such exporter
   */
  void attachExporter(String name);

  /**
   * Lets an exporter continue without one finished run, such as a run that its destination rejects.
   * Does nothing if the run has been exported.
   *
   * @param name the exporter's name
   * @param id the workflow ID
   * @param run the run number
   * @throws RefusedException if the cluster has no such exporter or finished run
   */
  void skipExport(String name, String id, long run);
}
