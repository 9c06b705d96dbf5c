package io.raftoral.workflow.internal.payload;

import io.raftoral.workflow.ValueCodec;
import java.nio.ByteBuffer;

/**
 * Hashes the value of a signal or update, so that the applier can compare it with an earlier one.
 * The hashes are stored, so the algorithm must never change, and depends on no JSON library.
 *
 * @param basis what was hashed: JSON, a reference, or a digest under some key. Hashes with another
 *     basis are not comparable
 * @param content ignores the order of properties and of array elements, because a retry may
 *     serialize a map or a set in another order
 * @param order differs if the content or the order of array elements does
 */
public record MessageHash(int basis, long content, int order) {
  /** Comparable with no other hash. */
  public static final MessageHash NONE = new MessageHash(0, 0, 0);

  private static final int JSON = 1;
  private static final int DIGEST_BYTES = Long.BYTES + Integer.BYTES;

  /** Hashes a value in its stored form. */
  public static MessageHash of(byte[] stored) {
    ValueReference reference = ValueReference.of(stored);
    if (reference == null) {
      return Envelopes.isSealed(stored) ? Envelopes.messageHash(stored) : ofJson(stored);
    }
    // The checksum of ciphertext differs on every attempt.
    boolean isPlain = reference.keyId().isEmpty();
    return new MessageHash(
        basis(isPlain ? "plain reference" : "encrypted reference"),
        reference.jsonBytes(),
        isPlain ? reference.sha256().hashCode() : 0);
  }

  /** Whether the values certainly differ. */
  public boolean differsFrom(MessageHash other) {
    return basis == other.basis && content != other.content;
  }

  /** Whether the values differ, if only in an order that need not matter. */
  public boolean mayDifferFrom(MessageHash other) {
    return basis == other.basis && !equals(other);
  }

  /**
   * Returns the digest for a message's envelope, which is empty if the codec has none for this
   * text: a codec may expect JSON. It includes the request ID, so that it does not reveal which
   * messages have equal values.
   */
  static byte[] digest(ValueCodec codec, String requestId, byte[] json) {
    MessageHash plain = ofJson(json);
    byte[] content;
    byte[] order;
    try {
      content = codec.digest(Payloads.bytes("content " + plain.content + " " + requestId));
      order = codec.digest(Payloads.bytes("order " + plain.order + " " + requestId));
    } catch (Exception | AssertionError notJson) {
      return new byte[0];
    }
    return content.length == 0
        ? content
        : ByteBuffer.allocate(DIGEST_BYTES)
            .putLong(hash(content, 0, content.length))
            .putInt((int) hash(order, 0, order.length))
            .array();
  }

  static MessageHash ofDigest(String keyId, byte[] digest) {
    ByteBuffer bytes = ByteBuffer.wrap(digest);
    return digest.length == DIGEST_BYTES
        ? new MessageHash(basis("key " + keyId), bytes.getLong(), bytes.getInt())
        : NONE;
  }

  private static int basis(String name) {
    return name.hashCode() << 2 | 2;
  }

  static MessageHash ofJson(byte[] json) {
    Scanner scanner = new Scanner(json);
    scanner.scanItems('[', 0);
    return new MessageHash(JSON, scanner.content, (int) scanner.order);
  }

  /** FNV-1a. */
  private static long hash(byte[] bytes, int from, int to) {
    long hash = 0xCBF29CE484222325L;
    for (int i = from; i < to; i++) {
      hash = (hash ^ bytes[i]) * 0x100000001B3L;
    }
    return mix(hash);
  }

  /** Scrambles a hash, so that sums of similar hashes do not collide. */
  private static long mix(long hash) {
    long mixed = (hash ^ hash >>> 32) * 0x9E3779B97F4A7C15L;
    mixed = (mixed ^ mixed >>> 29) * 0xBF58476D1CE4E5B9L;
    return mixed ^ mixed >>> 32;
  }

  /** Accepts any bytes. Each scan leaves the two hashes of what it has read in the fields. */
  private static final class Scanner {
    /** Bounds the recursion. Deeper brackets are hashed like other characters. */
    private static final int MAX_DEPTH = 200;

    private final byte[] json;
    private int at;
    private long content;
    private long order;

    Scanner(byte[] json) {
      this.json = json;
    }

    /** Reads the elements or properties up to a closing bracket. */
    void scanItems(int opener, int depth) {
      long contents = opener;
      long orders = opener;
      while (hasItem(depth)) {
        scanValue(depth);
        long name = content;
        if (opener == '{' && hasItem(depth)) {
          scanValue(depth);
          contents += mix(31 * name + content);
          orders += mix(31 * name + order);
        } else {
          contents += content;
          orders = mix(orders) + order;
        }
      }
      at++;
      content = mix(contents);
      order = mix(orders);
    }

    private boolean hasItem(int depth) {
      while (at < json.length && isSeparator(json[at])) {
        at++;
      }
      return at < json.length && (depth == 0 || !isCloser(json[at]));
    }

    private void scanValue(int depth) {
      int start = at++;
      if ((json[start] == '{' || json[start] == '[') && depth < MAX_DEPTH) {
        scanItems(json[start], depth + 1);
        return;
      }
      if (json[start] == '"') {
        while (at < json.length && json[at] != '"') {
          at += json[at] == '\\' ? 2 : 1;
        }
        at = Math.min(at + 1, json.length);
      } else {
        while (at < json.length && !isSeparator(json[at]) && !isCloser(json[at])) {
          at++;
        }
      }
      content = hash(json, start, at);
      order = content;
    }

    private static boolean isSeparator(byte each) {
      return each == ',' || each == ':' || (each >= 0 && each <= ' ');
    }

    private static boolean isCloser(byte each) {
      return each == '}' || each == ']';
    }
  }
}
