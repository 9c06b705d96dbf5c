package io.raftoral.raft.driver;

import io.raftoral.raft.driver.Proposals.Proposal;
import io.raftoral.raft.driver.StateMachine.CommandReader;
import java.util.AbstractList;
import java.util.Arrays;
import java.util.List;
import java.util.RandomAccess;
import org.jspecify.annotations.Nullable;

/**
 * Encodes several commands as the data of one log entry, in the following format.
 *
 * <pre>
 *   version   1 byte, 1
 *   count     varint
 *   lengths   count varints
 *   commands  one after the other
 * </pre>
 *
 * <p>Varints hold seven bits a byte, the lowest first, and have at most five bytes. The lengths
 * must add up to exactly what follows. Empty data is the blank entry of a new leader and holds no
 * command.
 */
final class CommandPack {
  private static final byte VERSION = 1;

  /** No entry holds more commands than this. */
  static final int MAX_COMMANDS = 1 << 16;

  private CommandPack() {}

  /** Returns the number of bytes that a command of this size adds to an entry. */
  static int packedBytes(int commandBytes) {
    return varintBytes(commandBytes) + commandBytes;
  }

  /** Packs the commands of {@code proposals} from {@code from} up to, not including, {@code to}. */
  static byte[] pack(List<Proposal> proposals, int from, int to) {
    int size = 1 + varintBytes(to - from);
    for (int i = from; i < to; i++) {
      size += packedBytes(proposals.get(i).command.length);
    }
    byte[] data = new byte[size];
    data[0] = VERSION;
    int offset = putVarint(data, 1, to - from);
    for (int i = from; i < to; i++) {
      offset = putVarint(data, offset, proposals.get(i).command.length);
    }
    for (int i = from; i < to; i++) {
      byte[] command = proposals.get(i).command;
      System.arraycopy(command, 0, data, offset, command.length);
      offset += command.length;
    }
    return data;
  }

  /**
   * A view of an entry's commands that copies a command only when {@code get} requests it. Not
   * thread-safe.
   */
  static final class Packed extends AbstractList<byte[]> implements RandomAccess {
    private final byte[] data;

    /** The end offset of each command. The first command starts after the lengths. */
    private final int[] ends;

    private final int begin;

    /** The cached copies of the commands requested so far. */
    private byte @Nullable [] @Nullable [] copies;

    private Packed(byte[] data, int begin, int[] ends) {
      this.data = data;
      this.begin = begin;
      this.ends = ends;
    }

    private int begin(int i) {
      return i == 0 ? begin : ends[i - 1];
    }

    @Override
    public byte[] get(int i) {
      if (copies == null) {
        copies = new byte[ends.length][];
      }
      byte[] copy = copies[i];
      if (copy == null) {
        copy = Arrays.copyOfRange(data, begin(i), ends[i]);
        copies[i] = copy;
      }
      return copy;
    }

    @Override
    public int size() {
      return ends.length;
    }

    long sizeBytes() {
      return ends.length == 0 ? 0 : ends[ends.length - 1] - begin;
    }

    void read(CommandReader reader) {
      for (int i = 0; i < ends.length; i++) {
        reader.read(data, begin(i), ends[i] - begin(i));
      }
    }
  }

  /**
   * Returns the commands encoded by {@link #pack}, as a view of {@code data}.
   *
   * @throws IllegalArgumentException if {@code data} is malformed or has an unsupported version
   */
  static List<byte[]> unpack(byte[] data) {
    if (data.length == 0) {
      return List.of();
    }
    if (data[0] != VERSION) {
      throw new IllegalArgumentException(
          "entry has format version "
              + data[0]
              + ", but this node supports only version "
              + VERSION
              + "; run a newer release");
    }
    Cursor cursor = new Cursor(data, 1);
    int count = cursor.varint();
    if (count > MAX_COMMANDS || count > data.length) {
      throw new IllegalArgumentException(
          "entry of " + data.length + " bytes claims to hold " + count + " commands");
    }
    int[] ends = new int[count];
    long sum = 0;
    for (int i = 0; i < count; i++) {
      sum += cursor.varint();
      ends[i] = (int) sum;
    }
    int begin = cursor.offset;
    if (sum != data.length - begin) {
      throw new IllegalArgumentException(
          "commands of an entry claim "
              + sum
              + " bytes, but "
              + (data.length - begin)
              + " are present");
    }
    for (int i = 0; i < count; i++) {
      ends[i] += begin;
    }
    return new Packed(data, begin, ends);
  }

  private static int varintBytes(int value) {
    return value < 1 << 7 ? 1 : value < 1 << 14 ? 2 : value < 1 << 21 ? 3 : value < 1 << 28 ? 4 : 5;
  }

  private static int putVarint(byte[] data, int offset, int value) {
    int rest = value;
    int next = offset;
    while (rest >= 1 << 7) {
      data[next++] = (byte) (rest | 0x80);
      rest >>>= 7;
    }
    data[next++] = (byte) rest;
    return next;
  }

  /** Reads varints one after the other. */
  private static final class Cursor {
    private final byte[] data;
    private int offset;

    Cursor(byte[] data, int offset) {
      this.data = data;
      this.offset = offset;
    }

    int varint() {
      long value = 0;
      for (int shift = 0; shift < 35; shift += 7) {
        if (offset == data.length) {
          throw new IllegalArgumentException(
              "entry of " + data.length + " bytes ends inside a length");
        }
        byte next = data[offset++];
        value |= (long) (next & 0x7f) << shift;
        if (next >= 0) {
          if (value > Integer.MAX_VALUE) {
            break;
          }
          return (int) value;
        }
      }
      throw new IllegalArgumentException("entry holds a length beyond " + Integer.MAX_VALUE);
    }
  }
}
