package io.raftoral.workflow;

import java.util.regex.Pattern;

/**
 * Encodes workflow values for storage and decodes them again, typically to encrypt them. {@link
 * AesGcm} is a ready-made implementation.
 *
 * <p>All nodes and clients of a cluster need the same codec; see {@link NodeBuilder#valueCodec} and
 * {@link ClientOptions#withValueCodec}. It is applied to JSON values and exception messages.
 * Workflow code, side effects and client methods work with decoded values. Implementations must be
 * thread-safe.
 */
public interface ValueCodec {
  /**
   * An encoded value.
   *
   * @param key a human-readable ID of the key needed to decode the value: 1 to 64 letters, digits,
   *     dots, dashes and underscores
   * @param bytes the encoded bytes, which must not be modified
   */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  record Encoded(String key, byte[] bytes) {
    private static final Pattern KEY = Pattern.compile("[A-Za-z0-9._-]{1,64}");

    /** Validates the key ID. */
    public Encoded {
      if (!KEY.matcher(key).matches()) {
        throw new ConfigurationException(
            "\""
                + key
                + "\" is not a valid key ID: use 1 to 64 letters, digits, dots, dashes or underscores");
      }
    }
  }

  /**
   * Returns whether new values are encoded. If false, new values are stored unencoded, but encoded
   * values can still be read. This allows a codec to be rolled out to every node before any value
   * needs it.
   */
  default boolean encodes() {
    return true;
  }

  /**
   * Encodes a value. The result may differ from call to call.
   *
   * <p>If this method or {@link #encodes} throws, nothing is stored: a workflow waits and retries,
   * and a request is refused.
   */
  Encoded encode(byte[] value);

  /**
   * Decodes a value that {@link #encode} produced on any node.
   *
   * @throws PayloadException if decoding fails; the message should state the cause and the remedy.
   *     A workflow that needs the value waits until it can be decoded
   */
  byte[] decode(Encoded value);

  /**
   * Returns a keyed hash of a value, which reveals nothing without the key. Equal values encoded
   * with the same key must have the same hash, so that nodes can recognize a repeated input without
   * decoding it. If no hash is provided, nodes decode both inputs, and repeated starts take
   * slightly longer. They then cannot tell a repeated message from another with its request ID.
   *
   * <p>For a message, the argument is a short string that is not JSON. If this method throws on it,
   * the message is stored without a hash.
   */
  default byte[] digest(byte[] value) {
    return new byte[0];
  }
}
