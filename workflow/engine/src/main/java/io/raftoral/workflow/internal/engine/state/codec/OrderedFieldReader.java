package io.raftoral.workflow.internal.engine.state.codec;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;
import java.io.IOException;

/**
 * Reads a {@code workflow.proto} message whose fields are in field-number order, as {@link
 * OrderedFieldWriter} writes them. Reading a field that is not next returns its default value. If
 * input remains at the end, {@link #isFullyRead} is false and the caller must fall back to the
 * generated parser.
 */
final class OrderedFieldReader {
  private static final byte[] NO_BYTES = {};

  private final CodedInputStream in;

  /** The tag of the next field; 0 at the end of a message. */
  private int tag;

  private boolean hasUnexpectedLayout;

  /** Creates a reader. Values may alias {@code bytes}, which must never be modified. */
  OrderedFieldReader(ByteString bytes) throws IOException {
    in = bytes.newCodedInput();
    in.enableAliasing(true);
    tag = in.readTag();
  }

  /** Whether the next field is {@code field} and is a varint. */
  boolean hasNumber(int field) {
    return tag == (field << 3 | WireFormat.WIRETYPE_VARINT);
  }

  /** Whether the next field is {@code field} and is a string, bytes or a message. */
  boolean hasLengthDelimited(int field) {
    return tag == (field << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED);
  }

  /** Reads a {@code uint64} or a {@code uint32}. */
  long readNumber(int field) throws IOException {
    if (!hasNumber(field)) {
      return 0;
    }
    long value = in.readUInt64();
    tag = in.readTag();
    return value;
  }

  /** Reads a {@code sint64}. */
  long readSigned(int field) throws IOException {
    return CodedInputStream.decodeZigZag64(readNumber(field));
  }

  String readString(int field) throws IOException {
    return hasLengthDelimited(field) ? advanceTag(in.readStringRequireUtf8()) : "";
  }

  /** Reads a copy of a {@code bytes} field. */
  byte[] readBytes(int field) throws IOException {
    return hasLengthDelimited(field) ? advanceTag(in.readByteArray()) : NO_BYTES;
  }

  ByteString readAliasedBytes(int field) throws IOException {
    return hasLengthDelimited(field) ? advanceTag(in.readBytes()) : ByteString.EMPTY;
  }

  private <T> T advanceTag(T value) throws IOException {
    tag = in.readTag();
    return value;
  }

  /** Enters a required nested message. Returns the token to pass to {@link #endMessage}. */
  int beginMessage(int field) throws IOException {
    hasUnexpectedLayout |= !hasLengthDelimited(field);
    int outer = in.pushLimit(hasLengthDelimited(field) ? in.readRawVarint32() : 0);
    tag = in.readTag();
    return outer;
  }

  void endMessage(int outer) throws IOException {
    hasUnexpectedLayout |= tag != 0 || in.getBytesUntilLimit() != 0;
    in.popLimit(outer);
    tag = hasUnexpectedLayout ? 0 : in.readTag();
  }

  /** Whether the whole message was read and had the expected layout. */
  boolean isFullyRead() {
    return !hasUnexpectedLayout && tag == 0;
  }
}
