package io.raftoral.transport;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import com.google.protobuf.WireFormat;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.netty.util.concurrent.FastThreadLocal;
import io.raftoral.proto.v1.Close;
import io.raftoral.proto.v1.CloseCode;
import io.raftoral.proto.v1.FrameType;
import io.raftoral.proto.v1.RequestRefused;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.zip.CRC32C;

/**
 * Encodes frames and parses their bodies. {@link Connection} splits the input into frames, and
 * {@code transport.proto} defines the layout. Requests and responses bypass the generated classes,
 * so that a body is copied once in each direction.
 */
final class Frames {
  /** The size of a frame's prefix, which holds its length and checksum. */
  static final int PREFIX_BYTES = 8;

  /** The size of a frame's header: the prefix and one byte for the frame type. */
  static final int HEADER_BYTES = PREFIX_BYTES + 1;

  /** The size limit for handshake frames and other frames without a payload. */
  static final int MAX_CONTROL_BYTES = 64 * 1024;

  /** The longest text in a Close; longer reasons are cut. */
  private static final int MAX_REASON_CHARS = 500;

  private static final byte[] MAGIC = "RAFTORAL".getBytes(StandardCharsets.US_ASCII);

  /** Bodies up to this size are parsed in a reusable thread-local array. */
  private static final int SCRATCH_BYTES = 128 * 1024;

  private static final FastThreadLocal<byte[]> SCRATCH =
      new FastThreadLocal<>() {
        @Override
        protected byte[] initialValue() {
          return new byte[SCRATCH_BYTES];
        }
      };

  private static final byte[] NO_BODY = new byte[0];

  private Frames() {}

  /**
   * Parses a body with a generated parser.
   *
   * @param what the expected message, as in "a Hello", for the error text
   */
  static <T> T parse(Parser<T> parser, String what, ByteBuf body) throws ProtocolException {
    try {
      return parser.parseFrom(body.nioBuffer());
    } catch (InvalidProtocolBufferException e) {
      throw ProtocolException.malformed(what + " that is not valid protobuf");
    }
  }

  /**
   * Returns a stream over a received body, valid until the next call on this thread. Protobuf would
   * allocate a temporary array for each direct buffer, so this reuses a thread-local one. Parsed
   * values are copies and do not alias it.
   */
  static CodedInputStream input(ByteBuf body) {
    int length = body.readableBytes();
    if (body.hasArray() || length > SCRATCH_BYTES) {
      return CodedInputStream.newInstance(body.nioBuffer());
    }
    byte[] scratch = SCRATCH.get();
    body.getBytes(body.readerIndex(), scratch, 0, length);
    return CodedInputStream.newInstance(scratch, 0, length);
  }

  /** Returns the magic bytes that identify the protocol, which the dialing side sends first. */
  static ByteBuf magic() {
    return Unpooled.wrappedBuffer(MAGIC).asReadOnly();
  }

  static int magicBytes() {
    return MAGIC.length;
  }

  static byte magicByte(int at) {
    return MAGIC[at];
  }

  /** Writes a body of exactly the declared size. */
  interface Body {
    void write(CodedOutputStream out) throws IOException;
  }

  static ByteBuf of(ByteBufAllocator alloc, FrameType type, MessageLite body) {
    return of(alloc, type, body.getSerializedSize(), body::writeTo);
  }

  /** Encodes a frame directly into one pooled buffer. */
  static ByteBuf of(ByteBufAllocator alloc, FrameType type, int bodyBytes, Body body) {
    ByteBuf frame = alloc.buffer(HEADER_BYTES + bodyBytes, HEADER_BYTES + bodyBytes);
    try {
      frame.writeInt(1 + bodyBytes);
      frame.writeInt(0);
      frame.writeByte(type.getNumber());
      CodedOutputStream out =
          CodedOutputStream.newInstance(frame.nioBuffer(HEADER_BYTES, bodyBytes));
      body.write(out);
      out.flush();
      out.checkNoSpaceLeft();
      frame.writerIndex(HEADER_BYTES + bodyBytes);
      CRC32C crc = new CRC32C();
      crc.update(frame.nioBuffer(PREFIX_BYTES, 1 + bodyBytes));
      frame.setInt(4, (int) crc.getValue());
      return frame;
    } catch (IOException e) {
      frame.release();
      throw new AssertionError("a frame of " + bodyBytes + " bytes does not hold its body", e);
    } catch (RuntimeException | Error e) {
      frame.release();
      throw e;
    }
  }

  /**
   * Encodes a frame up to its trailing {@code payload}, which the caller then writes without
   * copying.
   *
   * @param head the part of the body that precedes the payload
   */
  static ByteBuf head(
      ByteBufAllocator alloc, FrameType type, int headBytes, Body head, ByteBuf payload) {
    ByteBuf frame = of(alloc, type, headBytes, head);
    CRC32C crc = new CRC32C();
    crc.update(frame.nioBuffer(PREFIX_BYTES, 1 + headBytes));
    update(crc, payload);
    frame.setInt(0, 1 + headBytes + payload.readableBytes());
    frame.setInt(4, (int) crc.getValue());
    return frame;
  }

  static ByteBuf close(ByteBufAllocator alloc, CloseCode code, String reason) {
    String text =
        reason.length() > MAX_REASON_CHARS ? reason.substring(0, MAX_REASON_CHARS) : reason;
    return of(
        alloc,
        FrameType.FRAME_TYPE_CLOSE,
        Close.newBuilder().setCode(code).setReason(text).build());
  }

  static int crcOf(ByteBuf bytes) {
    CRC32C crc = new CRC32C();
    update(crc, bytes);
    return (int) crc.getValue();
  }

  private static void update(CRC32C crc, ByteBuf bytes) {
    if (bytes.nioBufferCount() == 1) {
      crc.update(bytes.nioBuffer());
    } else {
      for (ByteBuffer part : bytes.nioBuffers()) {
        crc.update(part);
      }
    }
  }

  /** A decoded request. */
  record Request(long id, long timeoutMs, byte[] body) {}

  /** A decoded response. */
  record Reply(long id, byte[] body) {}

  static ByteBuf request(ByteBufAllocator alloc, long id, long timeoutMs, byte[] body) {
    int bytes =
        CodedOutputStream.computeUInt64Size(1, id)
            + CodedOutputStream.computeUInt64Size(2, timeoutMs)
            + CodedOutputStream.computeByteArraySize(3, body);
    return of(
        alloc,
        FrameType.FRAME_TYPE_REQUEST,
        bytes,
        out -> {
          out.writeUInt64(1, id);
          out.writeUInt64(2, timeoutMs);
          out.writeByteArray(3, body);
        });
  }

  static ByteBuf reply(ByteBufAllocator alloc, long id, byte[] body) {
    int bytes =
        CodedOutputStream.computeUInt64Size(1, id)
            + CodedOutputStream.computeByteArraySize(2, body);
    return of(
        alloc,
        FrameType.FRAME_TYPE_REPLY,
        bytes,
        out -> {
          out.writeUInt64(1, id);
          out.writeByteArray(2, body);
        });
  }

  static ByteBuf refused(ByteBufAllocator alloc, long id, RequestRefused.Code code, String reason) {
    return of(
        alloc,
        FrameType.FRAME_TYPE_REQUEST_REFUSED,
        RequestRefused.newBuilder().setId(id).setCode(code).setReason(reason).build());
  }

  static Request parseRequest(ByteBuf frame) throws ProtocolException {
    CodedInputStream in = input(frame);
    long id = 0;
    long timeoutMs = 0;
    byte[] body = NO_BODY;
    try {
      for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
        switch (tag) {
          case (1 << 3) | WireFormat.WIRETYPE_VARINT -> id = in.readUInt64();
          case (2 << 3) | WireFormat.WIRETYPE_VARINT -> timeoutMs = in.readUInt64();
          case (3 << 3) | WireFormat.WIRETYPE_LENGTH_DELIMITED -> body = in.readByteArray();
          default -> in.skipField(tag);
        }
      }
    } catch (IOException e) {
      throw ProtocolException.malformed("a request that is not valid protobuf");
    }
    if (id <= 0 || timeoutMs < 0) {
      throw ProtocolException.malformed(
          "a request with id " + id + " and a timeout of " + timeoutMs + " ms");
    }
    return new Request(id, timeoutMs, body);
  }

  static Reply parseReply(ByteBuf frame) throws ProtocolException {
    CodedInputStream in = input(frame);
    long id = 0;
    byte[] body = NO_BODY;
    try {
      for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
        switch (tag) {
          case (1 << 3) | WireFormat.WIRETYPE_VARINT -> id = in.readUInt64();
          case (2 << 3) | WireFormat.WIRETYPE_LENGTH_DELIMITED -> body = in.readByteArray();
          default -> in.skipField(tag);
        }
      }
    } catch (IOException e) {
      throw ProtocolException.malformed("a response that is not valid protobuf");
    }
    return new Reply(id, body);
  }
}
