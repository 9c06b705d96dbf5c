package io.raftoral.proto;

import io.raftoral.raft.message.Message;

/**
 * The kinds of {@link Message}, each with the field number of its body in the protobuf message
 * {@code RaftMessage}. Codecs and message counters use this enum.
 */
public enum MessageKind {
  APPEND_REQUEST(4),
  APPEND_ACCEPTED(5),
  APPEND_REJECTED(6),
  HEARTBEAT(7),
  HEARTBEAT_RESPONSE(8),
  VOTE_REQUEST(9),
  VOTE_RESPONSE(10),
  PRE_VOTE_REQUEST(11),
  PRE_VOTE_RESPONSE(12),
  INSTALL_SNAPSHOT(13),
  TIMEOUT_NOW(14),
  FORWARDED_PROPOSAL(15, true),
  FORWARDED_CONF_CHANGE(16, true),
  READ_INDEX_REQUEST(17, true),
  READ_INDEX_RESPONSE(18),
  FORWARDED_TRANSFER(19, true),
  SNAPSHOT_REQUEST(20, true),
  SNAPSHOT_PART(21, true);

  private static final MessageKind[] ALL = values();

  private final int field;
  private final boolean forwarded;

  MessageKind(int field) {
    this(field, false);
  }

  MessageKind(int field, boolean forwarded) {
    this.field = field;
    this.forwarded = forwarded;
  }

  /** The kind of a message. */
  public static MessageKind of(Message message) {
    return switch (message) {
      case Message.AppendRequest ignored -> APPEND_REQUEST;
      case Message.AppendAccepted ignored -> APPEND_ACCEPTED;
      case Message.AppendRejected ignored -> APPEND_REJECTED;
      case Message.Heartbeat ignored -> HEARTBEAT;
      case Message.HeartbeatResponse ignored -> HEARTBEAT_RESPONSE;
      case Message.VoteRequest ignored -> VOTE_REQUEST;
      case Message.VoteResponse ignored -> VOTE_RESPONSE;
      case Message.PreVoteRequest ignored -> PRE_VOTE_REQUEST;
      case Message.PreVoteResponse ignored -> PRE_VOTE_RESPONSE;
      case Message.InstallSnapshot ignored -> INSTALL_SNAPSHOT;
      case Message.TimeoutNow ignored -> TIMEOUT_NOW;
      case Message.ForwardedProposal ignored -> FORWARDED_PROPOSAL;
      case Message.ForwardedConfChange ignored -> FORWARDED_CONF_CHANGE;
      case Message.ReadIndexRequest ignored -> READ_INDEX_REQUEST;
      case Message.ReadIndexResponse ignored -> READ_INDEX_RESPONSE;
      case Message.ForwardedTransfer ignored -> FORWARDED_TRANSFER;
      case Message.SnapshotRequest ignored -> SNAPSHOT_REQUEST;
      case Message.SnapshotPart ignored -> SNAPSHOT_PART;
    };
  }

  /** The number of this kind's body in {@code RaftMessage}. */
  int field() {
    return field;
  }

  /** Whether a field of {@code RaftMessage} is a body that this version knows. */
  static boolean isBody(int field) {
    return field >= ALL[0].field && field <= ALL[ALL.length - 1].field;
  }

  /** The kind whose body has this number; {@link #isBody} must hold. */
  static MessageKind ofField(int field) {
    return ALL[field - ALL[0].field];
  }

  /** Whether this is a forwarded request, which has term 0 and is valid in any term. */
  boolean forwarded() {
    return forwarded;
  }
}
