package io.raftoral.workflow.internal.payload;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * A fast path for printable ASCII strings, whose JSON is their bytes in quotes. Every replica
 * encodes each assigned value and decodes each outcome, and Jackson is ten times slower for such
 * strings.
 */
final class PlainStrings {
  /** The lowest bit of each of eight bytes. */
  private static final long ONES = 0x0101_0101_0101_0101L;

  private static final long HIGH_BITS = ONES << 7;

  private static final VarHandle EIGHT_BYTES =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.nativeOrder());

  private PlainStrings() {}

  /** Encodes a string as Jackson would; null if it is not ASCII or may need escaping. */
  static byte @Nullable [] encode(String text) {
    byte[] latin = text.getBytes(StandardCharsets.ISO_8859_1);
    if (!isPlain(latin, 0, latin.length)) {
      return null;
    }
    byte[] json = new byte[latin.length + 2];
    json[0] = '"';
    System.arraycopy(latin, 0, json, 1, latin.length);
    json[latin.length + 1] = '"';
    return json;
  }

  /** Decodes a string that {@link #encode} could have written; null for any other JSON. */
  static @Nullable String decode(byte[] json) {
    int last = json.length - 1;
    return last > 0 && json[0] == '"' && json[last] == '"' && isPlain(json, 1, last)
        ? new String(json, 1, last - 1, StandardCharsets.ISO_8859_1)
        : null;
  }

  private static boolean isPlain(byte[] latin, int from, int to) {
    int at = from;
    long specialByteMask = 0;
    for (; at <= to - Long.BYTES; at += Long.BYTES) {
      specialByteMask |= specialByteMask((long) EIGHT_BYTES.get(latin, at));
    }
    for (; at < to; at++) {
      specialByteMask |= specialByteMask(ONES * (latin[at] & 0xff));
    }
    return specialByteMask == 0;
  }

  /**
   * Not zero if one of eight bytes is not ASCII, or a control character, a quote, a backslash or a
   * question mark. Encoding replaces characters outside Latin-1 with question marks.
   */
  private static long specialByteMask(long eightBytes) {
    return (eightBytes
            | below(eightBytes, ' ')
            | below(eightBytes ^ ONES * '"', 1)
            | below(eightBytes ^ ONES * '\\', 1)
            | below(eightBytes ^ ONES * '?', 1))
        & HIGH_BITS;
  }

  /**
   * Has the highest bit of a byte set if one of the eight is less than {@code limit}, up to 128.
   */
  private static long below(long eightBytes, int limit) {
    return eightBytes - ONES * limit & ~eightBytes;
  }
}
