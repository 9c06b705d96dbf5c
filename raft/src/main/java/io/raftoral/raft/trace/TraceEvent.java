package io.raftoral.raft.trace;

import io.raftoral.raft.RoleName;
import io.raftoral.raft.membership.ConfState;
import io.raftoral.raft.message.Message;
import org.jspecify.annotations.Nullable;

/**
 * One state transition of a node, and its state immediately afterwards. The fields correspond to
 * the variables of the standard TLA+ specification of Raft, so that a recorded trace can be checked
 * against it step by step.
 *
 * @param kind the kind of transition
 * @param node the ID of the node
 * @param term {@code currentTerm[node]}
 * @param vote {@code votedFor[node]}, with {@link Message#NOBODY} for Nil
 * @param commit {@code commitIndex[node]}
 * @param role {@code state[node]}
 * @param logLength the index of the last entry, whether or not it is durable; this is {@code
 *     Len(log[node])} of an uncompacted log
 * @param configuration the configuration in effect
 * @param message the message that was sent or received, or null for other kinds
 */
public record TraceEvent(
    Kind kind,
    long node,
    long term,
    long vote,
    long commit,
    RoleName role,
    long logLength,
    ConfState configuration,
    @Nullable Message message) {

  /**
   * The kind of a state transition. Each constant names the corresponding action of the TLA+
   * specification in parentheses.
   */
  public enum Kind {
    /** The node starts from its durable state (Restart). */
    INIT,
    /**
     * The node becomes a follower, in a new term or the current one (UpdateTerm, BecomeFollower).
     */
    BECOME_FOLLOWER,
    /** The node starts a pre-vote (no corresponding action: a stuttering step). */
    BECOME_PRE_CANDIDATE,
    /** The node starts an election (Timeout). */
    BECOME_CANDIDATE,
    /** The node wins an election (BecomeLeader). */
    BECOME_LEADER,
    /**
     * The leader appends new entries to its own log (ClientRequest, AddNewServer, DeleteServer).
     */
    REPLICATE,
    /** A follower accepts entries or a snapshot (part of HandleAppendEntriesRequest). */
    APPEND,
    /** The commit index advanced (AdvanceCommitIndex, or part of HandleAppendEntriesRequest). */
    COMMIT,
    /** A new configuration takes effect (ApplyConfigChange). */
    APPLY_CONFIGURATION,
    /**
     * The core sends a message, either immediately or once the state behind it is durable
     * (RequestVote, AppendEntries, responses).
     */
    SEND,
    /**
     * The core is about to handle a message, and the event has the state before it does so
     * (Receive).
     */
    RECEIVE
  }
}
