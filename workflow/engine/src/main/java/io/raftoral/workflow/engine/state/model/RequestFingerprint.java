package io.raftoral.workflow.engine.state.model;

import io.raftoral.workflow.payload.Envelopes;
import io.raftoral.workflow.payload.ValueReference;
import java.nio.charset.StandardCharsets;

/**
 * A hash of a request's content, stored with its request ID to distinguish a retry from the reuse
 * of the ID for a different request.
 *
 * <p>The hash ignores the order of a value's JSON tokens, because sets and maps may be serialized
 * in a different order on a retry. It omits encrypted values, which differ every time. It also
 * allows for a request that first reaches a node that encrypts, and is retried on one that does not
 * yet.
 */
public final class RequestFingerprint {
  /** The fingerprint of requests that were applied in an older format. It matches every request. */
  public static final int UNKNOWN = 0;

  /** Only the length of a longer value is hashed, so that the apply thread is not delayed. */
  private static final int MAX_HASHED_BYTES = 64 << 10;

  /**
   * The bits of the value's hash, which are 0 if it is unknown. The higher bits hash the kind and
   * name; the lowest bit is always set.
   */
  private static final int VALUE_MASK = 0xFFFE;

  private static final String SEPARATORS = " \t\r\n,:{}[]\"";

  private RequestFingerprint() {}

  /** Returns the fingerprint of a signal or update. */
  public static int of(boolean update, String name, byte[] value) {
    int kindHash = hash(update ? "update" : "signal") + 31 * hash(name);
    return withoutValue(kindHash)
        | (Envelopes.isSealed(value) && !isLongReference(value)
            ? 0
            : Math.max(
                2,
                foldTo16Bits(
                        isLongReference(value) ? ValueReference.sizeOf(value) : hashTokens(value))
                    & VALUE_MASK));
  }

  /** Returns the fingerprint of a request that is identified by its kind alone. */
  public static int of(String kind) {
    return withoutValue(hash(kind));
  }

  /**
   * Whether two fingerprints belong to different requests, judging by the parts that both contain.
   */
  public static boolean differ(int one, int other) {
    boolean bothHaveValueHash = (one & VALUE_MASK) != 0 && (other & VALUE_MASK) != 0;
    return one != UNKNOWN
        && other != UNKNOWN
        && ((one ^ other) & (bothHaveValueHash ? ~0 : ~VALUE_MASK)) != 0;
  }

  private static int withoutValue(int kindHash) {
    return foldTo16Bits(kindHash) << 16 | 1;
  }

  /** Folds a hash into 16 bits that depend on all of its bits. */
  private static int foldTo16Bits(int hash) {
    int mixed = mix(hash);
    return (mixed ^ mixed >>> 16) & 0xFFFF;
  }

  private static boolean isLongReference(byte[] value) {
    return ValueReference.is(value) && ValueReference.sizeOf(value) > MAX_HASHED_BYTES;
  }

  private static int hash(String text) {
    return hashTokens(text.getBytes(StandardCharsets.UTF_8));
  }

  private static int hashTokens(byte[] bytes) {
    if (bytes.length > MAX_HASHED_BYTES) {
      return bytes.length;
    }
    int sum = 0;
    int tokenHash = 0;
    for (byte each : bytes) {
      if (SEPARATORS.indexOf(each) >= 0) {
        sum += mix(tokenHash);
        tokenHash = 0;
      } else {
        tokenHash = 31 * tokenHash + each;
      }
    }
    return sum + mix(tokenHash);
  }

  /** Scrambles a token's hash, so that similar tokens do not give similar sums. Maps 0 to 0. */
  private static int mix(int tokenHash) {
    int mixed = tokenHash * 0x9E3779B9;
    return (mixed ^ mixed >>> 15) * 0x85EBCA6B;
  }
}
