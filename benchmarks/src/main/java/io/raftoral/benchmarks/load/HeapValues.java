package io.raftoral.benchmarks.load;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;

/**
 * The replicated map on one node's heap. Values are overwritten in place: with an object per
 * assignment, every young collection would copy most of the map, in pauses of 25 to 50 ms.
 *
 * <p>Only one thread may write. A concurrent reader may see a partially written value.
 */
public final class HeapValues {
  private final byte[][] values = new byte[Assignments.KEYS][0];

  /** Returns the array into which the caller copies a command, including its key. */
  public byte[] bufferFor(int key, int length) {
    byte[] buffer = values[key];
    if (buffer.length != length) {
      buffer = new byte[length];
      values[key] = buffer;
    }
    return buffer;
  }

  public void assign(byte[] command) {
    System.arraycopy(
        command, 0, bufferFor(Assignments.key(command), command.length), 0, command.length);
  }

  /** Returns the key's latest command, or an empty array. The caller must not modify it. */
  public byte[] get(int key) {
    return values[key];
  }

  /** Writes every key's length and value. */
  public void writeTo(OutputStream out) throws IOException {
    DataOutputStream data = new DataOutputStream(out);
    for (byte[] value : values) {
      data.writeInt(value.length);
      data.write(value);
    }
  }

  /** Replaces all values with those that {@link #writeTo} wrote. */
  public void readFrom(InputStream in) throws IOException {
    DataInputStream data = new DataInputStream(in);
    for (int key = 0; key < values.length; key++) {
      data.readFully(bufferFor(key, data.readInt()));
    }
  }
}
