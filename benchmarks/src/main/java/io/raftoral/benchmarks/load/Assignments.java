package io.raftoral.benchmarks.load;

import java.nio.ByteBuffer;

/**
 * The commands of all replicated-map benchmarks. A command consists of a 4-byte key, an 8-byte
 * operation number and a value. It assigns the number and value to one of 100,000 keys, or fewer
 * keys if values are large. Every system gets the same bytes.
 */
public final class Assignments {
  /** The exclusive upper bound of keys. */
  public static final int KEYS = 100_000;

  /** Limits the map's size, so that replication is the bottleneck rather than snapshots. */
  private static final int MAP_BYTES = 25_600_000;

  private static final int NUMBER_OFFSET = Integer.BYTES;
  private static final int PAYLOAD_OFFSET = NUMBER_OFFSET + Long.BYTES;

  /** Values are slices of this JSON: cheap to create, and realistically compressible. */
  private static final byte[] JSON = new SampleOrders(2 << 20).nextJson();

  private Assignments() {}

  /** Returns the command of an operation, with a value of 8 bytes to 1 MiB. */
  public static byte[] command(long number, int valueBytes) {
    byte[] command = new byte[NUMBER_OFFSET + valueBytes];
    // A multiplicative hash spreads keys and values.
    long hash = number * 0x9E3779B97F4A7C15L;
    int key = (int) Long.remainderUnsigned(hash, Math.min(KEYS, MAP_BYTES / valueBytes));
    ByteBuffer.wrap(command).putInt(key).putLong(number);
    System.arraycopy(
        JSON, (int) (hash >>> 44), command, PAYLOAD_OFFSET, command.length - PAYLOAD_OFFSET);
    return command;
  }

  public static int key(byte[] command) {
    return ByteBuffer.wrap(command).getInt();
  }

  public static long number(byte[] command) {
    return ByteBuffer.wrap(command).getLong(NUMBER_OFFSET);
  }
}
