package io.raftoral.transport;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.WireFormat;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.raftoral.proto.DecodeException;
import io.raftoral.proto.RaftCodec;
import io.raftoral.proto.v1.Fragment;
import io.raftoral.proto.v1.FrameType;
import io.raftoral.raft.message.Message;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Encodes Raft messages as frames. One {@code MessageBatch} carries many messages of any Raft
 * groups, and a message too large for a frame is split into {@code Fragment}s. Like the message
 * codec, this bypasses the generated classes to copy a payload only once between entry and frame.
 *
 * <p>An instance decodes one peer's frames, and reassembles at most one message per {@linkplain
 * SendQueues.Lane lane}. The buffer grows with the bytes received, not the declared size, so a
 * false size cannot force a large allocation.
 */
final class MessageFrames {
  private static final int ENVELOPES = 1;
  private static final int GROUP = 1;
  private static final int MESSAGE = 2;

  /** Lane, group, offset, total, check sum and the payload's length take 40 bytes at most. */
  private static final int FRAGMENT_HEAD_BYTES = 64;

  private static final int INITIAL_BUFFER_BYTES = 1 << 20;

  private final int maxMessageBytes;
  private final Consumer consumer;
  private final @Nullable Partial[] lanes = new @Nullable Partial[SendQueues.Lane.values().length];

  /** Takes the messages that arrive. */
  interface Consumer {
    void accept(long group, Message message) throws ProtocolException;
  }

  MessageFrames(int maxMessageBytes, Consumer consumer) {
    this.maxMessageBytes = maxMessageBytes;
    this.consumer = consumer;
  }

  static int envelopeBytes(SendQueues.Queued queued) {
    int content = contentBytes(queued);
    return CodedOutputStream.computeTagSize(ENVELOPES)
        + CodedOutputStream.computeUInt32SizeNoTag(content)
        + content;
  }

  private static int contentBytes(SendQueues.Queued queued) {
    return CodedOutputStream.computeUInt64Size(GROUP, queued.group())
        + CodedOutputStream.computeTagSize(MESSAGE)
        + CodedOutputStream.computeUInt32SizeNoTag(queued.sizeBytes())
        + queued.sizeBytes();
  }

  static ByteBuf batch(ByteBufAllocator alloc, List<SendQueues.Queued> batch) {
    int bytes = 0;
    for (SendQueues.Queued queued : batch) {
      bytes += envelopeBytes(queued);
    }
    return Frames.of(alloc, FrameType.FRAME_TYPE_MESSAGES, bytes, out -> write(batch, out));
  }

  private static void write(List<SendQueues.Queued> batch, CodedOutputStream out)
      throws IOException {
    for (SendQueues.Queued queued : batch) {
      out.writeTag(ENVELOPES, WireFormat.WIRETYPE_LENGTH_DELIMITED);
      out.writeUInt32NoTag(contentBytes(queued));
      out.writeUInt64(GROUP, queued.group());
      out.writeTag(MESSAGE, WireFormat.WIRETYPE_LENGTH_DELIMITED);
      out.writeUInt32NoTag(queued.sizeBytes());
      RaftCodec.write(queued.message(), out);
    }
  }

  /** Delivers a frame's messages, or buffers a fragment. */
  void read(FrameType type, ByteBuf body) throws ProtocolException {
    switch (type) {
      case FRAME_TYPE_MESSAGES -> readBatch(body);
      case FRAME_TYPE_FRAGMENT -> readFragment(Frames.parse(Fragment.parser(), "a fragment", body));
      default -> throw ProtocolException.malformed("a frame " + type + " from a peer");
    }
  }

  private void readBatch(ByteBuf body) throws ProtocolException {
    CodedInputStream in = Frames.input(body);
    try {
      for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
        if (WireFormat.getTagFieldNumber(tag) == ENVELOPES) {
          requireNested(tag);
          readEnvelope(in);
        } else {
          in.skipField(tag);
        }
      }
    } catch (IOException e) {
      throw ProtocolException.malformed("a batch that is not valid protobuf: " + e.getMessage());
    } catch (DecodeException e) {
      throw ProtocolException.malformed("a batch with a bad message: " + e.getMessage());
    }
  }

  private void readEnvelope(CodedInputStream in)
      throws IOException, DecodeException, ProtocolException {
    int envelopeEnd = in.pushLimit(in.readRawVarint32());
    long group = 0;
    @Nullable Message message = null;
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      switch (WireFormat.getTagFieldNumber(tag)) {
        case GROUP -> group = in.readUInt64();
        case MESSAGE -> {
          requireNested(tag);
          int messageEnd = in.pushLimit(in.readRawVarint32());
          message = RaftCodec.decodeMessage(in);
          in.popLimit(messageEnd);
        }
        default -> in.skipField(tag);
      }
    }
    in.popLimit(envelopeEnd);
    if (group <= 0 || message == null) {
      throw ProtocolException.malformed(
          "a batch with a message of group " + group + " that has no content");
    }
    consumer.accept(group, message);
  }

  private static void requireNested(int tag) throws ProtocolException {
    if (WireFormat.getTagWireType(tag) != WireFormat.WIRETYPE_LENGTH_DELIMITED) {
      throw ProtocolException.malformed("a batch with a field of the wrong type");
    }
  }

  /** An outgoing message that is sent in fragments. */
  static final class Large {
    final SendQueues.Queued queued;
    private final SendQueues.Lane lane;
    private final ByteBuf encoded;
    private final int totalBytes;
    private final int crc;

    Large(SendQueues.Queued queued, SendQueues.Lane lane) {
      this.queued = queued;
      this.lane = lane;
      this.encoded = Unpooled.wrappedBuffer(RaftCodec.encode(queued.message()));
      this.totalBytes = encoded.readableBytes();
      this.crc = Frames.crcOf(encoded);
    }

    boolean isDone() {
      return !encoded.isReadable();
    }

    /**
     * Writes the next fragment, in a frame of at most {@code maxFrameBytes}, and returns the
     * frame's size.
     */
    int write(Channel channel, int maxFrameBytes) {
      int offset = encoded.readerIndex();
      int length = Math.min(encoded.readableBytes(), maxFrameBytes - FRAGMENT_HEAD_BYTES);
      ByteBuf payload = encoded.readSlice(length);
      int headBytes =
          CodedOutputStream.computeUInt32Size(1, lane.number)
              + CodedOutputStream.computeUInt64Size(2, queued.group())
              + CodedOutputStream.computeUInt64Size(3, offset)
              + CodedOutputStream.computeUInt64Size(4, totalBytes)
              + CodedOutputStream.computeFixed32Size(5, crc)
              + CodedOutputStream.computeTagSize(6)
              + CodedOutputStream.computeUInt32SizeNoTag(length);
      ByteBuf head =
          Frames.head(
              channel.alloc(),
              FrameType.FRAME_TYPE_FRAGMENT,
              headBytes,
              out -> {
                out.writeUInt32(1, lane.number);
                out.writeUInt64(2, queued.group());
                out.writeUInt64(3, offset);
                out.writeUInt64(4, totalBytes);
                out.writeFixed32(5, crc);
                out.writeTag(6, WireFormat.WIRETYPE_LENGTH_DELIMITED);
                out.writeUInt32NoTag(length);
              },
              payload);
      int frameBytes = head.readableBytes() + length;
      var ignored = channel.write(head, channel.voidPromise());
      var unusedToo = channel.write(payload.retain(), channel.voidPromise());
      return frameBytes;
    }

    void release() {
      encoded.release();
    }
  }

  /** A message of which some fragments have arrived. */
  private static final class Partial {
    private final long group;
    private final int crc;
    private final int total;
    private byte[] bytes;
    private int receivedBytes;

    Partial(long group, int total, int crc) {
      this.group = group;
      this.total = total;
      this.crc = crc;
      this.bytes = new byte[Math.min(total, INITIAL_BUFFER_BYTES)];
    }

    void append(Fragment fragment) {
      int length = fragment.getData().size();
      if (receivedBytes + length > bytes.length) {
        bytes =
            Arrays.copyOf(
                bytes,
                (int) Math.min(total, Math.max(2L * bytes.length, (long) receivedBytes + length)));
      }
      fragment.getData().copyTo(bytes, receivedBytes);
      receivedBytes += length;
    }
  }

  private void readFragment(Fragment fragment) throws ProtocolException {
    int lane = fragment.getLane();
    if (lane < 0 || lane >= lanes.length) {
      throw ProtocolException.malformed("a fragment on lane " + Integer.toUnsignedString(lane));
    }
    long total = fragment.getTotal();
    if (total < 1 || total > maxMessageBytes) {
      throw ProtocolException.malformed(
          "a fragment of a message of "
              + Long.toUnsignedString(total)
              + " bytes, expected at most "
              + maxMessageBytes);
    }
    Partial partial = lanes[lane];
    if (partial == null) {
      partial = new Partial(fragment.getGroup(), (int) total, fragment.getMessageCrc());
      lanes[lane] = partial;
    }
    if (fragment.getOffset() != partial.receivedBytes
        || total != partial.total
        || fragment.getGroup() != partial.group
        || fragment.getMessageCrc() != partial.crc
        || fragment.getData().isEmpty()
        || fragment.getData().size() > partial.total - partial.receivedBytes) {
      throw ProtocolException.malformed(
          "a fragment at "
              + Long.toUnsignedString(fragment.getOffset())
              + " of "
              + total
              + " bytes of group "
              + fragment.getGroup()
              + ", expected "
              + partial.receivedBytes
              + " of "
              + partial.total
              + " of group "
              + partial.group);
    }
    partial.append(fragment);
    if (partial.receivedBytes == partial.total) {
      lanes[lane] = null;
      finish(partial);
    }
  }

  private void finish(Partial partial) throws ProtocolException {
    CRC32C crc = new CRC32C();
    crc.update(partial.bytes, 0, partial.total);
    if ((int) crc.getValue() != partial.crc) {
      throw ProtocolException.malformed("a fragmented message with a wrong checksum");
    }
    if (partial.group <= 0) {
      throw ProtocolException.malformed("a fragmented message of group " + partial.group);
    }
    try {
      consumer.accept(partial.group, RaftCodec.decodeMessage(partial.bytes));
    } catch (DecodeException e) {
      throw ProtocolException.malformed("an invalid fragmented message: " + e.getMessage());
    }
  }
}
