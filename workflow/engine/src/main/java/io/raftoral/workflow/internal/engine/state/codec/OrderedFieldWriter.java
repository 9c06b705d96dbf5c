package io.raftoral.workflow.internal.engine.state.codec;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.WireFormat;
import java.io.IOException;
import java.io.UncheckedIOException;
import org.jspecify.annotations.Nullable;

/**
 * Writes a {@code workflow.proto} message with the same bytes as the generated classes, without
 * allocating their objects. The {@link Message} emits its fields twice in field-number order: once
 * to compute the size and once to write them. As in proto3, default values are omitted.
 */
public final class OrderedFieldWriter {
  /** The maximum number of nested messages in one message. */
  private static final int MAX_NESTED = 4;

  /** Emits the fields of a message. */
  interface Message {
    void emit(OrderedFieldWriter out) throws IOException;
  }

  private final Message message;
  private final int[] nestedBytes = new int[MAX_NESTED];
  private int nestedCount;
  private int size;

  /** Null during the pass that computes the size. */
  private @Nullable CodedOutputStream out;

  private OrderedFieldWriter(Message message) {
    this.message = message;
  }

  /** Computes the size of a message, which can then be {@linkplain #write written}. */
  static OrderedFieldWriter measure(Message message) {
    OrderedFieldWriter fields = new OrderedFieldWriter(message);
    fields.emitFields();
    return fields;
  }

  /** Encodes a message into a new array. */
  static byte[] encode(Message message) {
    OrderedFieldWriter fields = measure(message);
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
    nestedCount = 0;
    emitFields();
    stream.checkNoSpaceLeft();
  }

  private void emitFields() {
    try {
      message.emit(this);
    } catch (IOException e) {
      throw new UncheckedIOException("a message wrote more bytes than its computed size", e);
    }
  }

  /** Writes a {@code uint64} or a non-negative {@code uint32}. */
  void writeNumber(int field, long value) throws IOException {
    if (value != 0) {
      writeElement(field, value);
    }
  }

  /** Writes one element of a repeated number field that is not packed. */
  void writeElement(int field, long value) throws IOException {
    if (out == null) {
      size += CodedOutputStream.computeUInt64Size(field, value);
    } else {
      out.writeUInt64(field, value);
    }
  }

  /** Writes a {@code sint64}. */
  void writeSigned(int field, long value) throws IOException {
    writeNumber(field, CodedOutputStream.encodeZigZag64(value));
  }

  void writeString(int field, String value) throws IOException {
    if (value.isEmpty()) {
      return;
    }
    if (out == null) {
      size += CodedOutputStream.computeStringSize(field, value);
    } else {
      out.writeString(field, value);
    }
  }

  void writeBytes(int field, byte[] value) throws IOException {
    if (value.length > 0) {
      writeOneofBytes(field, value);
    }
  }

  /** Writes a {@code bytes} field of a {@code oneof}, even if it is empty. */
  void writeOneofBytes(int field, byte[] value) throws IOException {
    if (out == null) {
      size += CodedOutputStream.computeByteArraySize(field, value);
    } else {
      out.writeByteArray(field, value);
    }
  }

  /** Writes one element of a repeated {@code bytes} field. */
  void writeElement(int field, ByteString value) throws IOException {
    if (out == null) {
      size += CodedOutputStream.computeBytesSize(field, value);
    } else {
      out.writeBytes(field, value);
    }
  }

  /** Starts a nested message. Returns the token to pass to {@link #endMessage}. */
  int beginMessage(int field) throws IOException {
    int nestedIndex = nestedCount++;
    if (out == null) {
      size += CodedOutputStream.computeTagSize(field);
      nestedBytes[nestedIndex] = size;
    } else {
      out.writeTag(field, WireFormat.WIRETYPE_LENGTH_DELIMITED);
      out.writeUInt32NoTag(nestedBytes[nestedIndex]);
    }
    return nestedIndex;
  }

  void endMessage(int nestedIndex) {
    if (out == null) {
      nestedBytes[nestedIndex] = size - nestedBytes[nestedIndex];
      size += CodedOutputStream.computeUInt32SizeNoTag(nestedBytes[nestedIndex]);
    }
  }
}
