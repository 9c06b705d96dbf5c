package io.raftoral.proto;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;
import java.io.IOException;

/**
 * Reads and validates the fields of one protobuf message, called a record here to distinguish it
 * from a Raft message. Unknown fields are skipped, as in proto3. A known field with the wrong wire
 * type is an error.
 */
final class FieldReader {
  private final CodedInputStream in;
  private int tag;

  FieldReader(CodedInputStream in) {
    this.in = in;
  }

  /** Reads a record's fields. */
  interface Body<T> {
    T read(FieldReader in) throws IOException, DecodeException;
  }

  /** The number of the next field, 0 at the end of the record. */
  int next() throws IOException {
    tag = in.readTag();
    return WireFormat.getTagFieldNumber(tag);
  }

  boolean isPacked() {
    return WireFormat.getTagWireType(tag) == WireFormat.WIRETYPE_LENGTH_DELIMITED;
  }

  void skip() throws IOException {
    in.skipField(tag);
  }

  /** Reads a number from 0 to {@link RaftCodec#MAX_NUMBER}. */
  long number(String name) throws IOException, DecodeException {
    requireType(name, WireFormat.WIRETYPE_VARINT);
    return checked(name, in.readUInt64());
  }

  /** Reads any non-negative number, for values that only their sender interprets. */
  long opaqueNumber(String name) throws IOException, DecodeException {
    requireType(name, WireFormat.WIRETYPE_VARINT);
    long value = in.readUInt64();
    if (value < 0) {
      throw new DecodeException(name + " is negative: " + value);
    }
    return value;
  }

  boolean flag(String name) throws IOException, DecodeException {
    requireType(name, WireFormat.WIRETYPE_VARINT);
    long value = in.readUInt64();
    if (value != 0 && value != 1) {
      throw new DecodeException(name + " is neither true nor false: " + value);
    }
    return value == 1;
  }

  byte[] bytes(String name) throws IOException, DecodeException {
    requireType(name, WireFormat.WIRETYPE_LENGTH_DELIMITED);
    return in.readByteArray();
  }

  /** Consumes the elements of a packed repeated field. */
  interface NumberConsumer {
    void accept(long number) throws DecodeException;
  }

  void packed(String name, NumberConsumer consumer) throws IOException, DecodeException {
    int limit = in.pushLimit(in.readRawVarint32());
    while (in.getBytesUntilLimit() > 0) {
      consumer.accept(checked(name, in.readUInt64()));
    }
    in.popLimit(limit);
  }

  /** Reads a nested record, and leaves this reader positioned after it. */
  <T> T nested(String name, Body<T> body) throws IOException, DecodeException {
    requireType(name, WireFormat.WIRETYPE_LENGTH_DELIMITED);
    int length = in.readRawVarint32();
    int limit = in.pushLimit(length);
    T record = body.read(this);
    in.checkLastTagWas(0);
    if (in.getBytesUntilLimit() != 0) {
      throw new DecodeException(name + " does not match its declared length");
    }
    in.popLimit(limit);
    return record;
  }

  static long checked(String name, long value) throws DecodeException {
    if (value < 0 || value > RaftCodec.MAX_NUMBER) {
      throw new DecodeException(name + " is out of range: " + Long.toUnsignedString(value));
    }
    return value;
  }

  static long positive(String name, long value) throws DecodeException {
    if (value == 0) {
      throw new DecodeException(name + " is missing or 0");
    }
    return checked(name, value);
  }

  private void requireType(String name, int wireType) throws DecodeException {
    if (WireFormat.getTagWireType(tag) != wireType) {
      throw new DecodeException(
          name + " has wire type " + WireFormat.getTagWireType(tag) + ", want " + wireType);
    }
  }
}
