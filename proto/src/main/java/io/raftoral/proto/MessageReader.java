package io.raftoral.proto;

import io.raftoral.raft.membership.ConfChange;
import io.raftoral.raft.membership.ConfState;
import io.raftoral.raft.message.Entry;
import io.raftoral.raft.message.Message;
import io.raftoral.raft.message.Snapshot;
import io.raftoral.raft.message.SnapshotMetadata;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads and validates one {@code RaftMessage}.
 *
 * <p>Fields may arrive in any order, so they are collected first and {@link #build} creates the
 * record at the end. All message kinds share the variables for numeric fields, which are varints.
 * The few other fields have their own variables.
 */
final class MessageReader {
  private static final byte[] NO_DATA = new byte[0];

  /** The numeric fields of every body have field numbers from 1 to 5. */
  private long field1;

  private long field2;
  private long field3;
  private long field4;
  private long field5;
  private long bootstrapId;
  private @Nullable MessageKind kind;
  private @Nullable List<Entry> entries;
  private @Nullable List<byte[]> proposals;
  private @Nullable SnapshotMetadata metadata;
  private byte[] snapshotData = NO_DATA;
  private byte[] cursor = NO_DATA;
  private byte[] nextCursor = NO_DATA;
  private @Nullable ConfChange change;

  Message read(FieldReader in) throws IOException, DecodeException {
    long from = 0;
    long to = 0;
    long term = 0;
    for (int field = in.next(); field != 0; field = in.next()) {
      switch (field) {
        case 1 -> from = in.number("a message's from");
        case 2 -> to = in.number("a message's to");
        case 3 -> term = in.number("a message's term");
        case RaftCodec.BOOTSTRAP_ID_FIELD -> bootstrapId = in.number("a message's founding");
        default -> {
          if (!MessageKind.isBody(field)) {
            in.skip();
            continue;
          }
          if (kind != null) {
            throw new DecodeException(
                "a message has two bodies: " + kind + " and " + MessageKind.ofField(field));
          }
          kind = MessageKind.ofField(field);
          in.nested("a message's body", this::body);
        }
      }
    }
    if (kind == null) {
      throw new DecodeException("a message from " + from + " has no body of a known kind");
    }
    FieldReader.positive("a message's from", from);
    FieldReader.positive("a message's to", to);
    checkTerm(kind, term);
    return build(kind, from, to, term);
  }

  /**
   * Validates the term. A new node is in term 0, and may report that when it rejects a pre-vote.
   */
  private void checkTerm(MessageKind messageKind, long term) throws DecodeException {
    if (messageKind.forwarded()) {
      if (term != 0) {
        throw new DecodeException(messageKind + " has term " + term + ", want none");
      }
    } else if (term == 0 && !(messageKind == MessageKind.PRE_VOTE_RESPONSE && field1 == 0)) {
      throw new DecodeException(messageKind + " has no term");
    }
  }

  private MessageReader body(FieldReader in) throws IOException, DecodeException {
    for (int field = in.next(); field != 0; field = in.next()) {
      if (!readNonNumericField(field, in)) {
        switch (field) {
          case 1 -> field1 = readNumericField(in);
          case 2 -> field2 = readNumericField(in);
          case 3 -> field3 = readNumericField(in);
          case 4 -> field4 = readNumericField(in);
          case 5 -> field5 = readNumericField(in);
          default -> in.skip();
        }
      }
    }
    return this;
  }

  private long readNumericField(FieldReader in) throws IOException, DecodeException {
    return switch (kind) {
      // Rounds and contexts are the sender's counters, and may start at any value.
      case HEARTBEAT, HEARTBEAT_RESPONSE, READ_INDEX_REQUEST, READ_INDEX_RESPONSE ->
          in.opaqueNumber("a field of " + kind);
      case null, default -> in.number("a field of " + kind);
    };
  }

  /** Reads a non-numeric field. Returns false if {@code field} is not one. */
  private boolean readNonNumericField(int field, FieldReader in)
      throws IOException, DecodeException {
    if (kind == MessageKind.APPEND_REQUEST && field == 4) {
      entries = entries == null ? new ArrayList<>() : entries;
      checkCount(entries.size());
      entries.add(in.nested("an entry", MessageReader::entry));
      return true;
    }
    if (kind == MessageKind.FORWARDED_PROPOSAL && field == 1) {
      proposals = proposals == null ? new ArrayList<>() : proposals;
      checkCount(proposals.size());
      proposals.add(in.bytes("a proposal"));
      return true;
    }
    if (kind == MessageKind.FORWARDED_CONF_CHANGE && field == 1) {
      change = in.nested("a change", MessageReader::confChange);
      return true;
    }
    if (kind == MessageKind.INSTALL_SNAPSHOT && field == 1) {
      metadata = in.nested("a snapshot's metadata", MessageReader::snapshotMetadata);
      return true;
    }
    if (kind == MessageKind.INSTALL_SNAPSHOT && field == 2) {
      snapshotData = in.bytes("a snapshot's data");
      return true;
    }
    if (kind == MessageKind.SNAPSHOT_REQUEST && field == 4
        || kind == MessageKind.SNAPSHOT_PART && field == 4) {
      cursor = in.bytes("a cursor");
      return true;
    }
    if (kind == MessageKind.SNAPSHOT_PART && field == 5) {
      nextCursor = in.bytes("a next cursor");
      return true;
    }
    if (kind == MessageKind.SNAPSHOT_PART && field == 6) {
      snapshotData = in.bytes("a part's data");
      return true;
    }
    return false;
  }

  private static void checkCount(int count) throws DecodeException {
    if (count == RaftCodec.MAX_ITEMS) {
      throw new DecodeException("a message holds more than " + RaftCodec.MAX_ITEMS + " items");
    }
  }

  private Message build(MessageKind messageKind, long from, long to, long term)
      throws DecodeException {
    return switch (messageKind) {
      case APPEND_REQUEST -> append(from, to, term);
      case APPEND_ACCEPTED -> new Message.AppendAccepted(from, to, term, field1);
      case APPEND_REJECTED -> new Message.AppendRejected(from, to, term, field1, field2, field3);
      case HEARTBEAT ->
          new Message.Heartbeat(
              from,
              to,
              term,
              FieldReader.checked("a commit index", field1),
              field2,
              bootstrapId,
              toBoolean(field3),
              field4);
      case HEARTBEAT_RESPONSE -> new Message.HeartbeatResponse(from, to, term, field1);
      case VOTE_REQUEST ->
          new Message.VoteRequest(
              from,
              to,
              term,
              field1,
              lastTerm(term),
              field3,
              field4,
              toBoolean(field5),
              bootstrapId);
      case VOTE_RESPONSE ->
          new Message.VoteResponse(from, to, term, toBoolean(field1), field2, field3, field4);
      case PRE_VOTE_REQUEST ->
          new Message.PreVoteRequest(
              from, to, term, field1, lastTerm(term), field3, field4, bootstrapId);
      case PRE_VOTE_RESPONSE ->
          new Message.PreVoteResponse(from, to, term, toBoolean(field1), field2, field3);
      case INSTALL_SNAPSHOT -> snapshot(from, to, term);
      case TIMEOUT_NOW -> new Message.TimeoutNow(from, to, term);
      case FORWARDED_PROPOSAL -> {
        if (proposals == null) {
          throw new DecodeException("a forwarded proposal has no entries");
        }
        yield new Message.ForwardedProposal(from, to, List.copyOf(proposals));
      }
      case FORWARDED_CONF_CHANGE -> {
        if (change == null) {
          throw new DecodeException("a forwarded membership change is empty");
        }
        yield new Message.ForwardedConfChange(from, to, change);
      }
      case READ_INDEX_REQUEST -> new Message.ReadIndexRequest(from, to, field1, field2 != 0);
      case READ_INDEX_RESPONSE ->
          new Message.ReadIndexResponse(
              from, to, term, field1, FieldReader.checked("a read index", field2), field3 != 0);
      case FORWARDED_TRANSFER ->
          new Message.ForwardedTransfer(from, to, FieldReader.positive("a transferee", field1));
      case SNAPSHOT_REQUEST ->
          new Message.SnapshotRequest(
              from, to, FieldReader.positive("a snapshot's index", field1), snapshotTerm(), cursor);
      case SNAPSHOT_PART ->
          new Message.SnapshotPart(
              from,
              to,
              FieldReader.positive("a snapshot's index", field1),
              snapshotTerm(),
              cursor,
              nextCursor,
              snapshotData,
              crc());
    };
  }

  private long snapshotTerm() throws DecodeException {
    return FieldReader.positive("the term of a snapshot's index", field2);
  }

  private int crc() throws DecodeException {
    if (field3 >>> Integer.SIZE != 0) {
      throw new DecodeException("a snapshot chunk has a checksum of more than 32 bits");
    }
    return (int) field3;
  }

  /**
   * Checks the invariants of an append request (Raft paper, section 5.3), so that a malformed one
   * cannot corrupt the log.
   */
  private Message append(long from, long to, long term) throws DecodeException {
    long index = field1;
    long newestTerm = field2;
    if (newestTerm > term) {
      throw new DecodeException(
          "an append of term " + term + " follows an entry of term " + newestTerm);
    }
    if ((index == 0) != (newestTerm == 0)) {
      throw new DecodeException("an append follows index " + index + " of term " + newestTerm);
    }
    List<Entry> list = entries == null ? List.of() : List.copyOf(entries);
    for (Entry entry : list) {
      index++;
      if (entry.index() != index) {
        throw new DecodeException(
            "an append holds entry " + entry.index() + " where " + index + " belongs");
      }
      if (entry.term() < newestTerm || entry.term() > term) {
        throw new DecodeException(
            "an append of term "
                + term
                + " holds entry "
                + index
                + " of term "
                + entry.term()
                + " after "
                + newestTerm);
      }
      newestTerm = entry.term();
    }
    return new Message.AppendRequest(from, to, term, field1, field2, field3, list, bootstrapId);
  }

  private Message snapshot(long from, long to, long term) throws DecodeException {
    if (metadata == null) {
      throw new DecodeException("a snapshot's metadata is missing");
    }
    FieldReader.positive("a snapshot's index", metadata.index());
    FieldReader.positive("a snapshot's term", metadata.term());
    if (metadata.term() > term) {
      throw new DecodeException(
          "a snapshot of term " + metadata.term() + " is sent in term " + term);
    }
    if (metadata.confState().equals(ConfState.EMPTY)) {
      throw new DecodeException("a snapshot's conf_state has no members");
    }
    return new Message.InstallSnapshot(
        from, to, term, new Snapshot(metadata, snapshotData), bootstrapId);
  }

  private long lastTerm(long term) throws DecodeException {
    if (field2 > term || (field1 == 0) != (field2 == 0)) {
      throw new DecodeException(
          "a candidate of term " + term + " ends at index " + field1 + " of term " + field2);
    }
    return field2;
  }

  private static boolean toBoolean(long number) throws DecodeException {
    if (number > 1) {
      throw new DecodeException("a flag is neither true nor false: " + number);
    }
    return number == 1;
  }

  private static Entry entry(FieldReader in) throws IOException, DecodeException {
    long term = 0;
    long index = 0;
    byte @Nullable [] data = null;
    ConfChange change = null;
    for (int field = in.next(); field != 0; field = in.next()) {
      switch (field) {
        case 1 -> term = in.number("an entry's term");
        case 2 -> index = in.number("an entry's index");
        case 3 -> data = in.bytes("an entry's data");
        case 4 -> change = in.nested("an entry's conf_change", MessageReader::confChange);
        default -> in.skip();
      }
    }
    FieldReader.positive("an entry's term", term);
    FieldReader.positive("an entry's index", index);
    if (data != null && change != null) {
      throw new DecodeException("entry " + index + " has two payloads");
    }
    if (change != null) {
      return new Entry.Membership(term, index, change);
    }
    if (data == null) {
      throw new DecodeException("entry " + index + " has no payload");
    }
    return new Entry.Normal(term, index, data.length == 0 ? NO_DATA : data);
  }

  private static SnapshotMetadata snapshotMetadata(FieldReader in)
      throws IOException, DecodeException {
    long index = 0;
    long term = 0;
    ConfState confState = null;
    for (int field = in.next(); field != 0; field = in.next()) {
      switch (field) {
        case 1 -> index = in.number("the snapshot's index");
        case 2 -> term = in.number("the snapshot's term");
        case 3 -> confState = in.nested("the snapshot's conf_state", MessageReader::confState);
        default -> in.skip();
      }
    }
    if (confState == null) {
      throw new DecodeException("the snapshot's conf_state is missing");
    }
    return new SnapshotMetadata(index, term, confState);
  }

  private static ConfState confState(FieldReader in) throws IOException, DecodeException {
    List<Long> voters = new ArrayList<>();
    List<Long> learners = new ArrayList<>();
    List<Long> votersOutgoing = new ArrayList<>();
    List<Long> learnersNext = new ArrayList<>();
    boolean autoLeave = false;
    for (int field = in.next(); field != 0; field = in.next()) {
      switch (field) {
        case 1 -> readIds("voters", voters, in);
        case 2 -> readIds("learners", learners, in);
        case 3 -> readIds("voters_outgoing", votersOutgoing, in);
        case 4 -> readIds("learners_next", learnersNext, in);
        case 5 -> autoLeave = in.flag("auto_leave");
        default -> in.skip();
      }
    }
    return new ConfState(voters, learners, votersOutgoing, learnersNext, autoLeave);
  }

  /** Reads one ID or a packed list: protobuf allows both for a repeated number. */
  private static void readIds(String name, List<Long> ids, FieldReader in)
      throws IOException, DecodeException {
    if (in.isPacked()) {
      in.packed(name, id -> addId(name, ids, id));
    } else {
      addId(name, ids, in.number(name));
    }
  }

  private static void addId(String name, List<Long> ids, long id) throws DecodeException {
    FieldReader.positive("an id in " + name, id);
    if (!ids.isEmpty() && ids.getLast() >= id) {
      throw new DecodeException(name + " are not ascending: " + ids.getLast() + " before " + id);
    }
    if (ids.size() == RaftCodec.MAX_MEMBERS) {
      throw new DecodeException(name + " hold more than " + RaftCodec.MAX_MEMBERS + " nodes");
    }
    ids.add(id);
  }

  private static ConfChange confChange(FieldReader in) throws IOException, DecodeException {
    ConfChange.Transition transition = null;
    List<ConfChange.Change> changes = new ArrayList<>();
    for (int field = in.next(); field != 0; field = in.next()) {
      switch (field) {
        case 1 -> transition = transition(in.number("a change's transition"));
        case 2 -> {
          if (changes.size() == RaftCodec.MAX_MEMBERS) {
            throw new DecodeException("a change of more than " + RaftCodec.MAX_MEMBERS + " nodes");
          }
          changes.add(in.nested("a change's change", MessageReader::oneChange));
        }
        default -> in.skip();
      }
    }
    if (transition == null) {
      throw new DecodeException("a change's transition is missing");
    }
    return new ConfChange(transition, changes);
  }

  private static ConfChange.Transition transition(long number) throws DecodeException {
    return switch ((int) Math.min(number, Integer.MAX_VALUE)) {
      case 1 -> ConfChange.Transition.AUTO;
      case 2 -> ConfChange.Transition.JOINT_IMPLICIT;
      case 3 -> ConfChange.Transition.JOINT_EXPLICIT;
      default -> throw new DecodeException("a change's transition is unknown: " + number);
    };
  }

  private static ConfChange.Change oneChange(FieldReader in) throws IOException, DecodeException {
    ConfChange.Kind kind = null;
    long nodeId = 0;
    for (int field = in.next(); field != 0; field = in.next()) {
      switch (field) {
        case 1 -> kind = kind(in.number("a change's kind"));
        case 2 -> nodeId = in.number("a change's node_id");
        default -> in.skip();
      }
    }
    if (kind == null) {
      throw new DecodeException("a change's kind is missing");
    }
    return new ConfChange.Change(kind, FieldReader.positive("a change's node_id", nodeId));
  }

  private static ConfChange.Kind kind(long number) throws DecodeException {
    return switch ((int) Math.min(number, Integer.MAX_VALUE)) {
      case 1 -> ConfChange.Kind.ADD_VOTER;
      case 2 -> ConfChange.Kind.ADD_LEARNER;
      case 3 -> ConfChange.Kind.REMOVE;
      default -> throw new DecodeException("a change's kind is unknown: " + number);
    };
  }
}
