package io.raftoral.benchmarks.load;

import java.nio.ByteBuffer;

/**
 * The operations of all benchmarks of replicated maps: {@code key:4 number:8 value…} assigns the
 * value, number included, to one of 100 000 keys, or of fewer where values are long. Whatever is
 * compared is given the same bytes.
 */
public final class Assignments {
  /** Keys are from 0 up to this. */
  public static final int KEYS = 100_000;

  /**
   * What a map has at most. Each node writes its own out now and then; where that takes longer than
   * filling the log, it is what is measured, and not replication.
   */
  private static final int MAP_BYTES = 25_600_000;

  private static final int NUMBER_AT = Integer.BYTES;
  private static final int FILLING_AT = NUMBER_AT + Long.BYTES;

  /** Values are parts of this, so that they neither compress into nothing nor cost time to make. */
  private static final byte[] JSON = new SampleOrders(2 << 20).nextJson();

  private Assignments() {}

  /** The operation {@code number}, with a value of {@code valueBytes}: from 8 to 1 MiB. */
  public static byte[] command(long number, int valueBytes) {
    byte[] command = new byte[NUMBER_AT + valueBytes];
    // A multiplicative hash spreads keys and values.
    long hash = number * 0x9E3779B97F4A7C15L;
    int key = (int) Long.remainderUnsigned(hash, Math.min(KEYS, MAP_BYTES / valueBytes));
    ByteBuffer.wrap(command).putInt(key).putLong(number);
    System.arraycopy(JSON, (int) (hash >>> 44), command, FILLING_AT, command.length - FILLING_AT);
    return command;
  }

  /** Which key an operation assigns to. */
  public static int key(byte[] command) {
    return ByteBuffer.wrap(command).getInt();
  }

  /** The number of an operation. */
  public static long number(byte[] command) {
    return ByteBuffer.wrap(command).getLong(NUMBER_AT);
  }
}
