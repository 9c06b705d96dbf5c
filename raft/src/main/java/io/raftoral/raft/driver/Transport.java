package io.raftoral.raft.driver;

import io.raftoral.raft.message.Message;
import java.util.List;

/** The driver's interface to the network. */
public interface Transport {

  /**
   * Sends a group's messages to their destination nodes without blocking. Delivery is not
   * guaranteed: messages may be lost, delayed, duplicated or reordered. Messages that cannot be
   * queued are dropped and counted, and Raft resends them.
   *
   * @param messages the messages, in the order in which they should be sent
   */
  void send(long group, List<Message> messages);

  /**
   * Receives incoming messages and connection events from a transport. The driver implements it,
   * and it may be called on any thread.
   */
  interface Receiver {
    /** Delivers a message for {@code group} from an authenticated member of the cluster. */
    void received(long group, Message message);

    /**
     * Reports that {@code node} is currently unreachable, so that optimistic sends to it would be
     * wasted.
     */
    void unreachable(long node);

    /**
     * Reports that the process of {@code node} appears to have exited: its connections closed
     * abruptly, and its port refuses new ones. It is not called for a node that is merely
     * unresponsive.
     */
    default void gone(long node) {
      unreachable(node);
    }

    /**
     * Reports that the connection to {@code node} has become congested, or is no longer congested.
     * A congested connection has such a backlog that no appends should be added, although urgent
     * messages are still sent. Every change is reported, in order.
     */
    void congested(long node, boolean congested);

    /**
     * Reports that a snapshot of {@code group} could not be delivered to {@code node}, so that
     * another one must be sent. Successful delivery needs no report, because the follower
     * acknowledges it.
     */
    void snapshotLost(long group, long node);
  }
}
