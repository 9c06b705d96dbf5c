package io.raftoral.workflow;

import java.nio.charset.StandardCharsets;

/**
 * Where a run waits for its turn; see {@link StartOptions#withQueue(QueueEntry)}.
 *
 * @param queue the name of the queue, which has to be there: see {@link Queues#put}
 * @param key whose run it is, such as a customer's id, of at most {@value #MAX_KEY_BYTES} bytes; empty for nobody's. Keys take turns,
 *     and a queue may limit how many runs of one key there are at a time
 * @param priority from {@value #FIRST}, which goes first, to {@value #LAST}
 * @param deduplicationKey while a run waits under it, a start of another one with the same is refused; empty for none
 */
public record QueueEntry(String queue, String key, int priority, String deduplicationKey) {
  /** The priority that goes first. */
  public static final int FIRST = 1;

  /** The priority that goes last. */
  public static final int LAST = 9;

  /** The priority of those who say nothing. */
  public static final int DEFAULT_PRIORITY = 5;

  /** How long a queue's name may be, in bytes of UTF-8. */
  public static final int MAX_NAME_BYTES = 100;

  /** How long a key may be, in bytes of UTF-8. */
  public static final int MAX_KEY_BYTES = 256;

  /** Checks lengths and the priority. */
  public QueueEntry {
    checkName(queue);
    check("a key", key);
    check("a deduplication key", deduplicationKey);
    if (priority < FIRST || priority > LAST) {
      throw new ConfigurationException("a priority is " + FIRST + " to " + LAST + ", not " + priority);
    }
  }

  /** Nobody's, with priority {@value #DEFAULT_PRIORITY}. */
  public static QueueEntry in(String queue) {
    return new QueueEntry(queue, "", DEFAULT_PRIORITY, "");
  }

  /** The same with another {@code key}. */
  public QueueEntry withKey(String changed) {
    return new QueueEntry(queue, changed, priority, deduplicationKey);
  }

  /** The same with another {@code priority}. */
  public QueueEntry withPriority(int changed) {
    return new QueueEntry(queue, key, changed, deduplicationKey);
  }

  /** The same with another {@code deduplicationKey}. */
  public QueueEntry withDeduplicationKey(String changed) {
    return new QueueEntry(queue, key, priority, changed);
  }

  /** Refuses what cannot be the name of a queue. */
  static void checkName(String name) {
    check("the name of a queue", name, MAX_NAME_BYTES);
    if (name.isBlank()) {
      throw new ConfigurationException("a queue has a name, and this one is blank");
    }
  }

  private static void check(String what, String text) {
    check(what, text, MAX_KEY_BYTES);
  }

  private static void check(String what, String text, int max) {
    // Every node checks each side effect's entry, and most are short: a character takes three bytes at most.
    if (text.length() > max / 3 && utf8Bytes(text) > max || hasHalfOfAPair(text)) {
      throw new ConfigurationException(what + " is text of at most " + max + " bytes of UTF-8, but this one has " + utf8Bytes(text));
    }
  }

  private static int utf8Bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8).length;
  }

  private static boolean hasHalfOfAPair(String text) {
    for (int at = 0; at < text.length(); at++) {
      if (Character.isSurrogate(text.charAt(at))) {
        return !StandardCharsets.UTF_8.newEncoder().canEncode(text);
      }
    }
    return false;
  }
}
