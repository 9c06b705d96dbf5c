package io.raftoral.node;

import io.raftoral.proto.Roster;
import io.raftoral.raft.membership.ConfState;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The membership-related part of a node's replicated state. All methods may be called on any
 * thread.
 */
public interface ReplicatedMembership {
  /** Returns the applied roster; {@link Roster#NONE} if the members have never changed. */
  Roster roster();

  /** Returns the applied Raft configuration. */
  ConfState configuration();

  /**
   * Returns the leader's node ID, or {@link io.raftoral.raft.message.Message#NOBODY} if no leader
   * is known.
   */
  long leader();

  /**
   * Encodes a command that replaces the roster if {@code next} is the following revision, and
   * otherwise does nothing.
   */
  byte[] rosterCommand(Roster next);

  /** Completes when this node has applied the entry at {@code index}. */
  CompletableFuture<@Nullable Void> whenApplied(long index);

  /** Starts a leadership transfer to {@code node}. */
  void transferLeadership(long node);

  /** Returns whether a learner is a standby, which must not be promoted. */
  default boolean isStandby(long node) {
    return false;
  }
}
