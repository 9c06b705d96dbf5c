package io.raftoral.workflow.internal.engine.state.model;

import io.raftoral.workflow.internal.payload.Envelopes;
import io.raftoral.workflow.internal.payload.MessageHash;
import io.raftoral.workflow.internal.payload.ValueReference;
import java.nio.charset.StandardCharsets;

/**
 * A hash of a request's content, stored with its request ID to distinguish a retry from the reuse
 * of the ID for a different request.
 *
 * @param summary hashes the kind and name, and the value's JSON tokens in any order. It omits
 *     encrypted values, and allows for a request that first reaches a node that encrypts, and is
 *     retried on one that does not yet
 * @param value the hash of a message's value, which is stored since format 9
 */
public record RequestFingerprint(int summary, MessageHash value) {
  /** The fingerprint of requests that were applied in an older format. It matches every request. */
  public static final RequestFingerprint UNKNOWN = new RequestFingerprint(0, MessageHash.NONE);

  /** The summary hashes only the length of a longer value. */
  private static final int MAX_HASHED_BYTES = 64 << 10;

  /**
   * The bits of the value's hash, which are 0 if it is unknown. The higher bits hash the kind and
   * name; the lowest bit is always set.
   */
  private static final int VALUE_MASK = 0xFFFE;

  private static final String SEPARATORS = " \t\r\n,:{}[]\"";

  /** Returns the fingerprint of a signal or update. */
  public static RequestFingerprint of(boolean update, String name, byte[] value) {
    MessageHash hash = MessageHash.of(value);
    // The summary has only 16 bits for the name.
    long content = hash.equals(MessageHash.NONE) ? 0 : hash.content() + name.hashCode();
    return new RequestFingerprint(
        summary(update, name, value), new MessageHash(hash.basis(), content, hash.order()));
  }

  private static int summary(boolean update, String name, byte[] value) {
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
  public static RequestFingerprint of(String kind) {
    return new RequestFingerprint(withoutValue(hash(kind)), MessageHash.NONE);
  }

  /** Returns the parts that a group of this format stores. */
  public RequestFingerprint storedIn(int format) {
    if (OldLogRule.MESSAGE_HASHES.isIn(format)) {
      return this;
    }
    return OldLogRule.REQUEST_DETAILS.isIn(format)
        ? new RequestFingerprint(summary, MessageHash.NONE)
        : UNKNOWN;
  }

  /** Whether the requests certainly differ, judging by the parts that both fingerprints contain. */
  public boolean differsFrom(RequestFingerprint other) {
    return summaryDiffersFrom(other) || value.differsFrom(other.value);
  }

  /** Like {@link #differsFrom}, but judges only by the summaries. */
  public boolean summaryDiffersFrom(RequestFingerprint other) {
    boolean bothHaveValueHash = (summary & VALUE_MASK) != 0 && (other.summary & VALUE_MASK) != 0;
    return summary != UNKNOWN.summary
        && other.summary != UNKNOWN.summary
        && ((summary ^ other.summary) & (bothHaveValueHash ? ~0 : ~VALUE_MASK)) != 0;
  }

  /** Whether the summary ignores a value's content, because it is encrypted, offloaded or long. */
  public static boolean summaryIgnores(byte[] value) {
    return Envelopes.isSealed(value) || value.length > MAX_HASHED_BYTES;
  }

  /** Like {@link #differsFrom}, but also true if an array has another order, as a set's may. */
  public boolean mayDifferFrom(RequestFingerprint other) {
    return differsFrom(other) || value.mayDifferFrom(other.value);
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
