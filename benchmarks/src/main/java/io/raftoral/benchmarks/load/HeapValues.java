package io.raftoral.benchmarks.load;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;

/**
 * The replicated map on one node's heap. A value is written over the one before it: if each came as
 * an object of its own, every young collection would find most of the map newly made and copy it,
 * in pauses of 25 to 50 ms that say nothing about replication.
 *
 * <p>One thread assigns. Another may read meanwhile, and may then see a value that is half
 * assigned.
 */
public final class HeapValues {
  private final byte[][] values = new byte[Assignments.KEYS][0];

  /** Where to write an operation of {@code length} bytes to, key included. */
  public byte[] place(int key, int length) {
    byte[] place = values[key];
    if (place.length != length) {
      place = new byte[length];
      values[key] = place;
    }
    return place;
  }

  /** Remembers an operation. */
  public void assign(byte[] command) {
    System.arraycopy(
        command, 0, place(Assignments.key(command), command.length), 0, command.length);
  }

  /** The newest operation of a key, empty if there was none. Not to be changed. */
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
      data.readFully(place(key, data.readInt()));
    }
  }
}
