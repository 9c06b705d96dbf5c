package io.raftoral.workflow;

import java.nio.file.Path;
import java.util.SortedMap;

/**
 * Starts and restores nodes on behalf of {@link NodeBuilder}. This is a service provider interface, implemented by the
 * {@code raftoral-workflow} artifact and not intended for applications.
 */
public interface NodeProvider {
  /** Starts a node; see {@link NodeBuilder#start()}. */
  RaftoralNode start(NodeSettings settings);

  /** Starts a node with a console, which is closed together with the node. */
  default RaftoralNode start(NodeSettings settings, ConsoleProvider.Console console) {
    throw new UnsupportedOperationException("this provider starts nodes alone, and does not close " + console.url());
  }

  /**
   * Identifies the node whose data directory is restored from a backup.
   *
   * @param members the IDs of the cluster's nodes by name, including this node
   */
  record Restored(Path dataDir, String cluster, String node, SortedMap<String, Long> members) {}

  /** Restores a backup for a node of a new cluster; see {@link NodeBuilder#restore}. */
  Backup restore(Restored node, Path backup);

  /** Restores a backup for a node that rejoins its cluster; see {@link NodeBuilder#rejoin}. */
  Backup rejoin(Restored node, Path backup);
}
