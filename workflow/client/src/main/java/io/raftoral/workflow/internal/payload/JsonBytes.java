package io.raftoral.workflow.internal.payload;

/**
 * Works around a JIT compiler bug (seen with Temurin 25.0.3). If Jackson's byte parser is compiled
 * after seeing only inputs of two or three bytes, it once treats a shorter input as four bytes long
 * and throws {@link ArrayIndexOutOfBoundsException}. A single-digit value would then fail a
 * workflow on one replica.
 */
final class JsonBytes {
  private JsonBytes() {}

  /** Pads JSON to at least two bytes. */
  static byte[] padded(byte[] json) {
    return json.length >= 2 ? json : new byte[] {json.length == 1 ? json[0] : (byte) ' ', ' '};
  }
}
