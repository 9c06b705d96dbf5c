package io.raftoral.server.internal;

import io.raftoral.node.NodeTimer;
import io.raftoral.proto.Roster;
import io.raftoral.transport.PeerAddress;
import io.raftoral.transport.RequestFailedException;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;

/**
 * The process around a server's replica: timers, the network and the application's listener. No
 * method may block for long.
 */
public interface ReplicaHost extends NodeTimer {
  /**
   * Sends a request to a member. The future fails with a {@link RequestFailedException} if there is
   * no response in time.
   */
  CompletableFuture<byte[]> request(long node, byte[] body, long timeoutMs);

  /** The roster has changed; {@code peers} is empty if this node was removed. */
  void membersChanged(Roster roster, SortedMap<Long, PeerAddress> peers);

  /** The leader or the term has changed. Calls do not overlap. */
  void leadershipChanged();

  /** This node has been removed from the cluster. */
  void removed();

  /**
   * Runs a task that may block for long on the snapshot thread, after the earlier ones and never
   * within this call.
   */
  void runSnapshotTask(Runnable task);

  /** A snapshot could not be written. The replica has logged the failure and continues. */
  default void snapshotFailed(Exception cause) {}

  /** Returns whether this process's heap has no capacity for more request IDs. */
  default boolean isRequestIdMemoryFull() {
    return false;
  }

  /** Returns the limit on the sessions of remote clients; 0 if this server accepts no clients. */
  default int maxClientSessions() {
    return 0;
  }
}
