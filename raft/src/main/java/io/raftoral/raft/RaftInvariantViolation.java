package io.raftoral.raft;

/**
 * Thrown when a Raft invariant is violated on this node, because of a bug or because storage lost
 * acknowledged writes. The node must stop, since continuing could spread the corruption.
 *
 * <p>A message that is malformed or comes from a second leader in the same term does not cause this
 * exception; it is dropped and counted. Only two kinds of message do:
 *
 * <ul>
 *   <li>The leader reports a commit index beyond this node's log. As in etcd/raft, this proves that
 *       the node's disk lost entries that the node had acknowledged.
 *   <li>The sender leads a group that was bootstrapped again by nodes that had lost their data,
 *       while this node still has data from the earlier group.
 * </ul>
 */
public final class RaftInvariantViolation extends RuntimeException {
  private static final long serialVersionUID = 1L;

  /**
   * Creates violations whose message includes the node and term. The core passes one to its
   * components that do not know them.
   */
  @FunctionalInterface
  public interface Place {
    /** Returns an exception for a violation of {@code rule} at the given log index. */
    RaftInvariantViolation violated(long index, String rule);
  }

  /**
   * Creates an exception whose message names the node, the term, the log index and the violated
   * rule.
   */
  public RaftInvariantViolation(long node, long term, long index, String rule) {
    super("node " + node + ", term " + term + ", index " + index + ": " + rule);
  }
}
