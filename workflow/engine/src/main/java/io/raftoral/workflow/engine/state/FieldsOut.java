package io.raftoral.workflow.engine.state;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.WireFormat;
import java.io.IOException;
import java.io.UncheckedIOException;
import org.jspecify.annotations.Nullable;

/**
 * Writes a message of {@code workflow.proto} byte for byte as protoc's classes do, without their objects. Its {@link Message} tells the
 * fields twice, in the order of their numbers: once to be counted and once to be written. As in proto3, empty ones are left out.
 */
final class FieldsOut {
  /** How many messages may be within one. */
  private static final int MAX_NESTED = 4;

  /** Tells the fields of a message. */
  interface Message {
    void tell(FieldsOut out) throws IOException;
  }

  private final Message message;
  private final int[] nestedBytes = new int[MAX_NESTED];
  private int nested;
  private int size;

  /** Null while fields are counted. */
  private @Nullable CodedOutputStream out;

  private FieldsOut(Message message) {
    this.message = message;
  }

  /** Counts a message, which is to be {@linkplain #write written} next. */
  static FieldsOut counted(Message message) {
    FieldsOut fields = new FieldsOut(message);
    fields.hear();
    return fields;
  }

  /** The bytes of a message. */
  static byte[] encode(Message message) {
    FieldsOut fields = counted(message);
    byte[] bytes = new byte[fields.size];
    fields.write(bytes, 0);
    return bytes;
  }

  int sizeBytes() {
    return size;
  }

  void write(byte[] into, int at) {
    CodedOutputStream stream = CodedOutputStream.newInstance(into, at, size);
    out = stream;
    nested = 0;
    hear();
    stream.checkNoSpaceLeft();
  }

  private void hear() {
    try {
      message.tell(this);
    } catch (IOException e) {
      throw new UncheckedIOException("a message has told more than was counted", e);
    }
  }

  // -------------------------------------------------------------------------------------------- fields

  /** A {@code uint64}, or a {@code uint32} that is not negative. */
  void number(int field, long value) throws IOException {
    if (value != 0) {
      element(field, value);
    }
  }

  /** One of repeated numbers that are not packed. */
  void element(int field, long value) throws IOException {
    if (out == null) {
      size += CodedOutputStream.computeUInt64Size(field, value);
    } else {
      out.writeUInt64(field, value);
    }
  }

  /** A {@code sint64}. */
  void signed(int field, long value) throws IOException {
    number(field, CodedOutputStream.encodeZigZag64(value));
  }

  void text(int field, String value) throws IOException {
    if (value.isEmpty()) {
      return;
    }
    if (out == null) {
      size += CodedOutputStream.computeStringSize(field, value);
    } else {
      out.writeString(field, value);
    }
  }

  void bytes(int field, byte[] value) throws IOException {
    if (value.length > 0) {
      chosen(field, value);
    }
  }

  /** Bytes that are one of several kinds, and are written even if there are none. */
  void chosen(int field, byte[] value) throws IOException {
    if (out == null) {
      size += CodedOutputStream.computeByteArraySize(field, value);
    } else {
      out.writeByteArray(field, value);
    }
  }

  /** One of repeated bytes. */
  void element(int field, ByteString value) throws IOException {
    if (out == null) {
      size += CodedOutputStream.computeBytesSize(field, value);
    } else {
      out.writeBytes(field, value);
    }
  }

  /** The fields that follow are those of a message within this one. Returns what its {@link #end} takes. */
  int begin(int field) throws IOException {
    int within = nested++;
    if (out == null) {
      size += CodedOutputStream.computeTagSize(field);
      nestedBytes[within] = size;
    } else {
      out.writeTag(field, WireFormat.WIRETYPE_LENGTH_DELIMITED);
      out.writeUInt32NoTag(nestedBytes[within]);
    }
    return within;
  }

  void end(int within) {
    if (out == null) {
      nestedBytes[within] = size - nestedBytes[within];
      size += CodedOutputStream.computeUInt32SizeNoTag(nestedBytes[within]);
    }
  }
}
