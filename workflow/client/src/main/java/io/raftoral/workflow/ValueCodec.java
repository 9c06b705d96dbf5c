package io.raftoral.workflow;

import java.util.regex.Pattern;

/**
 * Turns the values of workflows into what is stored, and back: encrypts them, above all. {@link AesGcm} is ready to use.
 *
 * <p>Nodes and clients of a cluster need the same one: {@link NodeBuilder#valueCodec}, {@link ClientOptions#withValueCodec}. It sees
 * JSON, and messages of exceptions. Workflow code, side effects and clients' methods have the values themselves. Called by many threads
 * at a time.
 */
public interface ValueCodec {
  /**
   * An encoded value.
   *
   * @param key names what is needed to read it, for people too: 1 to 64 letters, digits, dots, dashes and underscores
   * @param bytes not to be changed
   */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  record Encoded(String key, byte[] bytes) {
    private static final Pattern KEY = Pattern.compile("[A-Za-z0-9._-]{1,64}");

    /** Checks the key. */
    public Encoded {
      if (!KEY.matcher(key).matches()) {
        throw new ConfigurationException(
            "\"" + key + "\" cannot name a key: that takes 1 to 64 letters, digits, dots, dashes and underscores");
      }
    }
  }

  /**
   * Whether new values are encoded. If not, they are stored as they are, and those that were encoded before can be read: so a cluster
   * gets its codec node by node before the first value needs it.
   */
  default boolean encodes() {
    return true;
  }

  /**
   * Encodes a value. The result may differ from call to call.
   *
   * <p>If this method or {@link #encodes} throws, nothing is stored: a workflow waits and retries, and a request is refused.
   */
  Encoded encode(byte[] value);

  /**
   * The opposite of {@link #encode}, on any node.
   *
   * @throws PayloadException if that cannot be done, saying why and what to do. A workflow that needs the value waits until it can
   */
  byte[] decode(Encoded value);

  /**
   * A hash of a value that says nothing without the key. Equal values that are encoded with the same key have the same one: by it nodes
   * recognise an input that is sent twice, without decoding it. Without it they decode both, and such starts take a little longer.
   */
  default byte[] digest(byte[] value) {
    return new byte[0];
  }
}
