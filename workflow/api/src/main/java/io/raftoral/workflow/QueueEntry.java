package io.raftoral.workflow;

import java.nio.charset.StandardCharsets;

/**
 * Specifies the queue, concurrency key and priority with which a run or side effect requests a
 * permit; see {@link StartOptions#withQueue(QueueEntry)}.
 *
 * @param queue the name of an existing queue; see {@link Queues#put}
 * @param key the concurrency key, such as a customer ID, of at most {@value #MAX_KEY_BYTES} bytes;
 *     empty for none. Keys are served round-robin, and a queue can limit the number of concurrent
 *     runs per key
 * @param priority from {@value #FIRST} (served first) to {@value #LAST} (served last)
 * @param deduplicationKey while a run is queued under this key, other starts with the same key are
 *     refused; empty for none
 */
public record QueueEntry(String queue, String key, int priority, String deduplicationKey) {
  /** The highest priority, which is served first. */
  public static final int FIRST = 1;

  /** The lowest priority, which is served last. */
  public static final int LAST = 9;

  /** The default priority. */
  public static final int DEFAULT_PRIORITY = 5;

  /** The maximum length of a queue name, in bytes of UTF-8. */
  public static final int MAX_NAME_BYTES = 100;

  /** The maximum length of a concurrency key or deduplication key, in bytes of UTF-8. */
  public static final int MAX_KEY_BYTES = 256;

  /** Validates the lengths and the priority. */
  public QueueEntry {
    checkName(queue);
    check("a key", key);
    check("a deduplication key", deduplicationKey);
    if (priority < FIRST || priority > LAST) {
      throw new ConfigurationException(
          "a priority is " + FIRST + " to " + LAST + ", not " + priority);
    }
  }

  /** Returns an entry for the named queue, with no keys and priority {@value #DEFAULT_PRIORITY}. */
  public static QueueEntry in(String queue) {
    return new QueueEntry(queue, "", DEFAULT_PRIORITY, "");
  }

  /** Returns a copy with the given concurrency key. */
  public QueueEntry withKey(String changed) {
    return new QueueEntry(queue, changed, priority, deduplicationKey);
  }

  /**
   * Returns a copy with the given priority, from {@value #FIRST} (served first) to {@value #LAST}.
   */
  public QueueEntry withPriority(int changed) {
    return new QueueEntry(queue, key, changed, deduplicationKey);
  }

  /** Returns a copy with the given deduplication key. */
  public QueueEntry withDeduplicationKey(String changed) {
    return new QueueEntry(queue, key, priority, changed);
  }

  /** Throws if the queue name is invalid. */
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
    // This runs for each queued side effect on every node, so avoid encoding short strings: a char
    // takes at most three bytes of UTF-8.
    if (text.length() > max / 3 && utf8Bytes(text) > max || hasUnpairedSurrogate(text)) {
      throw new ConfigurationException(
          what
              + " is text of at most "
              + max
              + " bytes of UTF-8, but this one has "
              + utf8Bytes(text));
    }
  }

  private static int utf8Bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8).length;
  }

  private static boolean hasUnpairedSurrogate(String text) {
    for (int at = 0; at < text.length(); at++) {
      if (Character.isSurrogate(text.charAt(at))) {
        return !StandardCharsets.UTF_8.newEncoder().canEncode(text);
      }
    }
    return false;
  }
}
