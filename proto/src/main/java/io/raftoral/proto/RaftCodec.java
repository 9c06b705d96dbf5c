package io.raftoral.proto;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.WireFormat;
import io.raftoral.raft.membership.ConfChange;
import io.raftoral.raft.membership.ConfState;
import io.raftoral.raft.message.Entry;
import io.raftoral.raft.message.Message;
import io.raftoral.raft.message.SnapshotMetadata;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Converts Raft messages to and from protobuf ({@code raft.proto}). Stateless and thread-safe.
 * Encoding is implemented here, and decoding in {@link MessageReader}.
 *
 * <p>Each direction copies a payload once. Decoding validates every value, and throws only {@link
 * DecodeException} for any input.
 */
public final class RaftCodec {
  /**
   * The largest accepted ID, term or index, which prevents counter overflow. It lasts two thousand
   * years at a million entries per second.
   */
  public static final long MAX_NUMBER = 1L << 56;

  /** The most nodes in one list of a configuration, and in one change. */
  public static final int MAX_MEMBERS = 1_024;

  /** The most entries or proposals in one message. */
  public static final int MAX_ITEMS = 1 << 20;

  /** The nesting limit, which also applies to unknown groups. The schema needs only 5 levels. */
  private static final int MAX_DEPTH = 16;

  /** The field number of the bootstrap ID. Lower numbers are reserved for message bodies. */
  static final int BOOTSTRAP_ID_FIELD = 50;

  private RaftCodec() {}

  /** The encoded size of a message in bytes. */
  public static int sizeOf(Message message) {
    return Fields.sizeOf(message, RaftCodec::message);
  }

  /** Writes a message without a length prefix. */
  public static void write(Message message, CodedOutputStream out) throws IOException {
    message(message, new Fields(out));
  }

  public static byte[] encode(Message message) {
    byte[] bytes = new byte[sizeOf(message)];
    CodedOutputStream out = CodedOutputStream.newInstance(bytes);
    try {
      write(message, out);
    } catch (IOException e) {
      throw new AssertionError("the precomputed message size is too small", e);
    }
    out.checkNoSpaceLeft();
    return bytes;
  }

  public static Message decodeMessage(byte[] bytes) throws DecodeException {
    return decodeMessage(CodedInputStream.newInstance(bytes));
  }

  public static Message decodeMessage(ByteBuffer bytes) throws DecodeException {
    return decodeMessage(CodedInputStream.newInstance(bytes));
  }

  /** Reads a message that ends at the stream's current limit. */
  public static Message decodeMessage(CodedInputStream in) throws DecodeException {
    in.setRecursionLimit(MAX_DEPTH);
    try {
      return new MessageReader().read(new FieldReader(in));
    } catch (InvalidProtocolBufferException e) {
      throw new DecodeException("a message is not valid protobuf: " + e.getMessage(), e);
    } catch (IOException e) {
      throw new DecodeException("a message cannot be read: " + e.getMessage(), e);
    }
  }

  private static void message(Message message, Fields out) throws IOException {
    out.number(1, message.from());
    out.number(2, message.to());
    out.number(3, message.term());
    out.nested(MessageKind.of(message).field(), message, RaftCodec::body);
    out.number(BOOTSTRAP_ID_FIELD, message.founding());
  }

  private static void body(Message message, Fields out) throws IOException {
    switch (message) {
      case Message.AppendRequest m -> {
        out.number(1, m.prevIndex());
        out.number(2, m.prevTerm());
        out.number(3, m.commit());
        List<Entry> entries = m.entries();
        for (int i = 0; i < entries.size(); i++) {
          out.nested(4, entries.get(i), RaftCodec::entry);
        }
      }
      case Message.AppendAccepted m -> out.number(1, m.matchIndex());
      case Message.AppendRejected m -> {
        out.number(1, m.rejectedIndex());
        out.number(2, m.hintIndex());
        out.number(3, m.hintTerm());
      }
      case Message.Heartbeat m -> {
        out.number(1, m.commit());
        out.number(2, m.round());
        out.flag(3, m.leaseless());
        out.number(4, m.graceTicks());
      }
      case Message.HeartbeatResponse m -> out.number(1, m.round());
      case Message.VoteRequest m -> {
        out.number(1, m.lastIndex());
        out.number(2, m.lastTerm());
        out.number(3, m.commit());
        out.number(4, m.commitTerm());
        out.flag(5, m.transfer());
      }
      case Message.VoteResponse m -> {
        out.flag(1, m.granted());
        out.number(2, m.commit());
        out.number(3, m.commitTerm());
        out.number(4, m.quietTicks());
      }
      case Message.PreVoteRequest m -> {
        out.number(1, m.lastIndex());
        out.number(2, m.lastTerm());
        out.number(3, m.commit());
        out.number(4, m.commitTerm());
      }
      case Message.PreVoteResponse m -> {
        out.flag(1, m.granted());
        out.number(2, m.commit());
        out.number(3, m.commitTerm());
      }
      case Message.InstallSnapshot m -> {
        out.nested(1, m.snapshot().metadata(), RaftCodec::snapshotMetadata);
        out.bytes(2, m.snapshot().data());
      }
      case Message.TimeoutNow ignored -> {}
      case Message.ForwardedProposal m -> {
        for (byte[] data : m.data()) {
          out.bytes(1, data);
        }
      }
      case Message.ForwardedConfChange m -> out.nested(1, m.change(), RaftCodec::confChange);
      case Message.ReadIndexRequest m -> {
        out.number(1, m.context());
        out.flag(2, m.withoutData());
      }
      case Message.ReadIndexResponse m -> {
        out.number(1, m.context());
        out.number(2, m.index());
        out.flag(3, m.forgotten());
      }
      case Message.ForwardedTransfer m -> out.number(1, m.transferee());
      case Message.SnapshotRequest m -> {
        out.number(1, m.index());
        out.number(2, m.indexTerm());
        out.bytes(4, m.cursor());
      }
      case Message.SnapshotPart m -> {
        out.number(1, m.index());
        out.number(2, m.indexTerm());
        out.number(3, Integer.toUnsignedLong(m.crc()));
        out.bytes(4, m.cursor());
        out.bytes(5, m.next());
        out.bytes(6, m.data());
      }
    }
  }

  private static void entry(Entry entry, Fields out) throws IOException {
    out.number(1, entry.term());
    out.number(2, entry.index());
    switch (entry) {
      case Entry.Normal normal -> out.bytes(3, normal.data());
      case Entry.Membership membership -> out.nested(4, membership.change(), RaftCodec::confChange);
    }
  }

  private static void snapshotMetadata(SnapshotMetadata metadata, Fields out) throws IOException {
    out.number(1, metadata.index());
    out.number(2, metadata.term());
    out.nested(3, metadata.confState(), RaftCodec::confState);
  }

  private static void confState(ConfState state, Fields out) throws IOException {
    ids(1, state.voters(), out);
    ids(2, state.learners(), out);
    ids(3, state.votersOutgoing(), out);
    ids(4, state.learnersNext(), out);
    out.flag(5, state.autoLeave());
  }

  /**
   * Writes IDs as an unpacked repeated field: the lists are short, and a reader of the schema
   * accepts both forms.
   */
  private static void ids(int field, List<Long> ids, Fields out) throws IOException {
    for (long id : ids) {
      out.number(field, id);
    }
  }

  private static void confChange(ConfChange change, Fields out) throws IOException {
    out.number(
        1,
        switch (change.transition()) {
          case AUTO -> 1;
          case JOINT_IMPLICIT -> 2;
          case JOINT_EXPLICIT -> 3;
        });
    for (ConfChange.Change memberChange : change.changes()) {
      out.nested(2, memberChange, RaftCodec::oneChange);
    }
  }

  private static void oneChange(ConfChange.Change change, Fields out) throws IOException {
    out.number(
        1,
        switch (change.kind()) {
          case ADD_VOTER -> 1;
          case ADD_LEARNER -> 2;
          case REMOVE -> 3;
        });
    out.number(2, change.nodeId());
  }

  /**
   * Writes a record's fields in schema order, or only counts their bytes if there is no stream.
   * Sharing this code keeps size and content consistent. Default values are omitted, as in proto3.
   */
  private static final class Fields {
    private final @Nullable CodedOutputStream out;
    private long size;

    Fields(@Nullable CodedOutputStream out) {
      this.out = out;
    }

    /** Passes each field of a record to a {@link Fields} instance. */
    interface Description<T> {
      void describe(T record, Fields out) throws IOException;
    }

    static <T> int sizeOf(T record, Description<T> fields) {
      Fields sizeCounter = new Fields(null);
      try {
        fields.describe(record, sizeCounter);
      } catch (IOException e) {
        throw new AssertionError("counting does no I/O", e);
      }
      if (sizeCounter.size > Integer.MAX_VALUE) {
        throw new IllegalArgumentException(
            "a record of " + sizeCounter.size + " bytes is larger than protobuf allows");
      }
      return (int) sizeCounter.size;
    }

    void number(int field, long value) throws IOException {
      if (value == 0) {
        return;
      }
      if (out != null) {
        out.writeUInt64(field, value);
      } else {
        size += CodedOutputStream.computeUInt64Size(field, value);
      }
    }

    void flag(int field, boolean value) throws IOException {
      number(field, value ? 1 : 0);
    }

    /**
     * Writes a bytes field even if it is empty: presence has a meaning in a {@code oneof} and in a
     * repeated field.
     */
    void bytes(int field, byte[] value) throws IOException {
      if (out != null) {
        out.writeByteArray(field, value);
      } else {
        size += CodedOutputStream.computeByteArraySize(field, value);
      }
    }

    /** Writes a nested record even if it is empty, as {@link #bytes} does. */
    <T> void nested(int field, T record, Description<T> fields) throws IOException {
      int length = sizeOf(record, fields);
      if (out != null) {
        out.writeTag(field, WireFormat.WIRETYPE_LENGTH_DELIMITED);
        out.writeUInt32NoTag(length);
        fields.describe(record, this);
      } else {
        size +=
            CodedOutputStream.computeTagSize(field)
                + CodedOutputStream.computeUInt32SizeNoTag(length)
                + length;
      }
    }
  }
}
