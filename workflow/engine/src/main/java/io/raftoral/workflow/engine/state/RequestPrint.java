package io.raftoral.workflow.engine.state;

import io.raftoral.workflow.payload.Envelopes;
import java.nio.charset.StandardCharsets;

/**
 * A hash of what a request asks for, kept with its id: an id that comes again with something else was used twice, and is no repetition.
 * Sets and maps may be written in another order the next time, so that of the parts of a value does not matter. Nor does a value that is
 * encrypted, which differs each time: a node that encrypts may get the request first, and one that does not yet when it is repeated.
 */
final class RequestPrint {
  /** Of requests that an older format has applied: they are compared with nothing. */
  static final int UNKNOWN = 0;

  /** Of longer values the length counts alone: the thread that applies has no time. */
  private static final int MAX_BYTES = 64 << 10;

  /** Where the value's hash stands, 0 if it is not known. Above it is that of the rest, and below a bit that all have. */
  private static final int VALUE = 0xFFFE;

  private static final String SEPARATORS = " \t\r\n,:{}[]\"";

  private RequestPrint() {}

  /** Of a signal or update. */
  static int of(boolean update, String name, byte[] value) {
    int what = hash(update ? "update" : "signal") + 31 * hash(name);
    return print(what) | (Envelopes.isSealed(value) ? 0 : Math.max(2, folded(parts(value)) & VALUE));
  }

  /** Of a request that has nothing else to it than its kind. */
  static int of(String kind) {
    return print(hash(kind));
  }

  /** Whether two prints are of different requests, as far as both tell. */
  static boolean differ(int one, int other) {
    boolean values = (one & VALUE) != 0 && (other & VALUE) != 0;
    return one != UNKNOWN && other != UNKNOWN && ((one ^ other) & (values ? ~0 : ~VALUE)) != 0;
  }

  private static int print(int what) {
    return folded(what) << 16 | 1;
  }

  /** Half of the bits, with something of all. */
  private static int folded(int hash) {
    int mixed = mixed(hash);
    return (mixed ^ mixed >>> 16) & 0xFFFF;
  }

  private static int hash(String text) {
    return parts(text.getBytes(StandardCharsets.UTF_8));
  }

  private static int parts(byte[] bytes) {
    if (bytes.length > MAX_BYTES) {
      return bytes.length;
    }
    int sum = 0;
    int part = 0;
    for (byte each : bytes) {
      if (SEPARATORS.indexOf(each) >= 0) {
        sum += mixed(part);
        part = 0;
      } else {
        part = 31 * part + each;
      }
    }
    return sum + mixed(part);
  }

  /** Sums of similar parts would be similar otherwise. Nothing stays nothing. */
  private static int mixed(int part) {
    int mixed = part * 0x9E3779B9;
    return (mixed ^ mixed >>> 15) * 0x85EBCA6B;
  }
}
