package io.raftoral.workflow.payload;

/**
 * Keeps Jackson's parser of bytes from a fault of the JVM's optimizing compiler (seen with Temurin 25.0.3). Compiled while it has only met
 * JSON of two or three bytes, the parser takes a shorter one for four bytes long, once, and throws {@link ArrayIndexOutOfBoundsException}.
 * That would fail a workflow whose value is a single digit, on one replica alone.
 */
final class JsonBytes {
  private JsonBytes() {}

  /** The same JSON in two bytes at least. */
  static byte[] padded(byte[] json) {
    return json.length >= 2 ? json : new byte[] {json.length == 1 ? json[0] : (byte) ' ', ' '};
  }
}
