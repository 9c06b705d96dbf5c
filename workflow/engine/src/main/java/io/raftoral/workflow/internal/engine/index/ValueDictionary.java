package io.raftoral.workflow.internal.engine.index;

import io.raftoral.workflow.internal.payload.JsonMatch;
import io.raftoral.workflow.internal.payload.JsonMatch.Decision;
import io.raftoral.workflow.internal.payload.SearchValues;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.IntFunction;

/**
 * A dictionary that assigns a number to each distinct searchable value. A value is stored once,
 * however many runs share it, with about 20 bytes of overhead. Not thread-safe.
 */
final class ValueDictionary {
  /** The number for runs without a value. */
  static final int NONE = 0;

  private static final byte ELLIPSIS_FIRST_BYTE = (byte) 0xE2;

  private byte[] bytes = new byte[1024];

  /**
   * The end offset of each value in {@link #bytes}; a value starts where the previous one ends.
   * Index 0 is {@link #NONE}.
   */
  private int[] ends = new int[64];

  private int size = 1;

  /** The number of {@link EncryptedFields#MARKER}; negative until a value is encrypted. */
  private int encryptedMarkerNumber = -1;

  /** An open-addressing hash table of value numbers, at most two thirds full. */
  private int[] buckets = new int[64];

  /** The heap size of the dictionary. */
  long heapBytes() {
    return bytes.length + (long) Integer.BYTES * (ends.length + buckets.length);
  }

  /**
   * Returns the number of a value, adding it if it is new. Returns {@link #NONE} if the value is
   * empty or the dictionary is full.
   */
  int intern(String json) {
    byte[] text = json.getBytes(StandardCharsets.UTF_8);
    if (text.length == 0) {
      return NONE;
    }
    int bucket = findBucket(buckets, text, 0, text.length);
    if (buckets[bucket] != NONE) {
      return buckets[bucket];
    }
    int start = ends[size - 1];
    if (Integer.MAX_VALUE - 8 - start < text.length) {
      return NONE;
    }
    if (start + text.length > bytes.length) {
      bytes =
          Arrays.copyOf(
              bytes,
              (int)
                  Math.min(
                      Integer.MAX_VALUE - 8L,
                      Math.max(start + text.length, bytes.length * 3L / 2)));
    }
    if (size == ends.length) {
      ends = Arrays.copyOf(ends, size + (size >> 1));
    }
    System.arraycopy(text, 0, bytes, start, text.length);
    ends[size] = start + text.length;
    if (json.equals(EncryptedFields.MARKER)) {
      encryptedMarkerNumber = size;
    }
    buckets[bucket] = size++;
    if (size * 3L > buckets.length * 2L) {
      int[] largerBuckets = new int[Math.toIntExact(buckets.length * 2L)];
      for (int number = 1; number < size; number++) {
        largerBuckets[findBucket(largerBuckets, bytes, ends[number - 1], ends[number])] = number;
      }
      buckets = largerBuckets;
    }
    return size - 1;
  }

  /** Returns the bucket that holds a value, or the empty bucket where it belongs. */
  private int findBucket(int[] table, byte[] in, int from, int to) {
    int hash = 0;
    for (int i = from; i < to; i++) {
      hash = 31 * hash + in[i];
    }
    // Mix the bits; otherwise sequentially numbered values would cluster.
    hash *= 0x9E3779B9;
    int bucket = (hash ^ hash >>> 15) & table.length - 1;
    while (table[bucket] != NONE
        && !Arrays.equals(bytes, ends[table[bucket] - 1], ends[table[bucket]], in, from, to)) {
      bucket = bucket + 1 & table.length - 1;
    }
    return bucket;
  }

  boolean isEncrypted(int number) {
    return number == encryptedMarkerNumber;
  }

  String text(int number) {
    return number == NONE
        ? ""
        : new String(
            bytes, ends[number - 1], ends[number] - ends[number - 1], StandardCharsets.UTF_8);
  }

  /** Whether a value contains {@code part}, ignoring the enclosing quotes. */
  private boolean contains(int number, TextQuery part) {
    for (int i = ends[number - 1]; i < ends[number]; i++) {
      // Only a string with an escape or a digest needs decoding. A truncated string ends with an
      // ellipsis and a digest.
      if (bytes[i] == '\\' || bytes[i] == ELLIPSIS_FIRST_BYTE) {
        return part.matches(SearchValues.plainText(text(number)));
      }
    }
    int quote = bytes[ends[number - 1]] == '"' ? 1 : 0;
    return part.matches(bytes, ends[number - 1] + quote, ends[number] - quote);
  }

  /**
   * A predicate on value numbers that caches its results, so that each value is tested only once.
   */
  final class CachingMatcher {
    private static final int UNKNOWN = 0;

    /** The distinct results. They are few, because a mismatch names only the kind of a value. */
    private final List<Decision> results = new ArrayList<>();

    /** For each value, one more than the index of its result. */
    private final byte[] cachedResults = new byte[size];

    private final IntFunction<Decision> decide;

    private CachingMatcher(IntFunction<Decision> decide) {
      this.decide = decide;
    }

    Decision test(int number) {
      if (number == NONE || isEncrypted(number)) {
        return Decision.NO;
      }
      if (cachedResults[number] == UNKNOWN) {
        Decision result = decide.apply(number);
        if (!results.contains(result)) {
          results.add(result);
        }
        cachedResults[number] = (byte) (results.indexOf(result) + 1);
      }
      return results.get(cachedResults[number] - 1);
    }
  }

  /** Returns a matcher for the values that contain {@code part}. */
  CachingMatcher containing(TextQuery part) {
    return new CachingMatcher(number -> contains(number, part) ? Decision.YES : Decision.NO);
  }

  /** Returns a matcher for the values that meet a condition. */
  CachingMatcher matching(JsonMatch match) {
    return new CachingMatcher(
        number -> match.decide(Arrays.copyOfRange(bytes, ends[number - 1], ends[number])));
  }
}
