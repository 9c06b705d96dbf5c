package io.raftoral.workflow.engine.state;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;
import java.io.IOException;

/**
 * Reads a message of {@code workflow.proto} whose fields come as {@link FieldsOut} writes them: in the order of their numbers. Who asks for
 * a field that is not next gets its empty value. If anything is left in the end, the message {@linkplain #isRead is not read}, and is for
 * protoc's classes.
 */
final class FieldsIn {
  private static final byte[] NO_BYTES = {};

  private final CodedInputStream in;

  /** Of the next field; 0 at the end of a message. */
  private int tag;

  private boolean isOtherwise;

  /** What is read shares these bytes, which are never changed. */
  FieldsIn(ByteString bytes) throws IOException {
    in = bytes.newCodedInput();
    in.enableAliasing(true);
    tag = in.readTag();
  }

  /** Whether a number is next, and is this field. */
  boolean hasNumber(int field) {
    return tag == (field << 3 | WireFormat.WIRETYPE_VARINT);
  }

  /** The same for text, bytes or a message. */
  boolean has(int field) {
    return tag == (field << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED);
  }

  /** A {@code uint64} or a {@code uint32}. */
  long number(int field) throws IOException {
    if (!hasNumber(field)) {
      return 0;
    }
    long value = in.readUInt64();
    tag = in.readTag();
    return value;
  }

  /** A {@code sint64}. */
  long signed(int field) throws IOException {
    return CodedInputStream.decodeZigZag64(number(field));
  }

  String text(int field) throws IOException {
    return has(field) ? passed(in.readStringRequireUtf8()) : "";
  }

  /** A copy. */
  byte[] bytes(int field) throws IOException {
    return has(field) ? passed(in.readByteArray()) : NO_BYTES;
  }

  ByteString shared(int field) throws IOException {
    return has(field) ? passed(in.readBytes()) : ByteString.EMPTY;
  }

  private <T> T passed(T value) throws IOException {
    tag = in.readTag();
    return value;
  }

  /** The fields that follow are those of a message within this one, which has to be there. Returns what its {@link #end} takes. */
  int begin(int field) throws IOException {
    isOtherwise |= !has(field);
    int outer = in.pushLimit(has(field) ? in.readRawVarint32() : 0);
    tag = in.readTag();
    return outer;
  }

  void end(int outer) throws IOException {
    isOtherwise |= tag != 0 || in.getBytesUntilLimit() != 0;
    in.popLimit(outer);
    tag = isOtherwise ? 0 : in.readTag();
  }

  /** Whether all was as the caller has expected it. */
  boolean isRead() {
    return !isOtherwise && tag == 0;
  }
}
