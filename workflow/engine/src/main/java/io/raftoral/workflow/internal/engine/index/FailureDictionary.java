package io.raftoral.workflow.internal.engine.index;

import io.raftoral.workflow.RunMatches;
import io.raftoral.workflow.RunMatches.FailureCount;
import io.raftoral.workflow.internal.base.Texts;
import io.raftoral.workflow.internal.payload.Envelopes;
import io.raftoral.workflow.internal.wire.Result;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * A dictionary that assigns a number to each failure message. Messages that differ only in numbers
 * and IDs share an entry, so that runs with the same fault form one group. Not thread-safe.
 */
final class FailureDictionary {
  /** The number for runs without a failure. */
  static final int NONE = 0;

  /** Ends an entry that lacks some or all of its message. */
  static final String ELLIPSIS = RunMatches.OTHER_FAILURES;

  /**
   * Follows the class name if the message is encrypted. No other entry ends with it, because {@link
   * #normalize} replaces digits.
   */
  private static final String ENCRYPTED_SUFFIX = "0";

  private static final int MAX_TEXTS = 10_000;
  private static final int MAX_CHARS = 200;
  private static final int MAX_COUNTS = 50;

  /** Matches UUIDs, long hexadecimal IDs and decimal numbers. */
  static final Pattern NUMBERS =
      Pattern.compile("[0-9a-fA-F]{8}-[0-9a-fA-F-]{27}|\\b[0-9a-fA-F]{16,}\\b|[0-9]+");

  private final Map<String, Integer> numbers = new HashMap<>();
  private final List<String> texts = new ArrayList<>();

  FailureDictionary() {
    texts.add("");
    numbers.put("", NONE);
  }

  /** Returns the normalized failure message of a result; empty if the result is not a failure. */
  static String of(Result result) {
    if (!(result instanceof Result.Failure failure)) {
      return "";
    }
    String text = readableText(failure);
    String start = normalize(Texts.start(text, MAX_CHARS));
    if (Envelopes.isSealed(failure.message())) {
      return start + ENCRYPTED_SUFFIX;
    }
    return text.length() > MAX_CHARS ? start + ELLIPSIS : start;
  }

  /** Returns the simple class name and, unless it is encrypted, the message. */
  static String readableText(Result.Failure failure) {
    String type = failure.type().substring(failure.type().lastIndexOf('.') + 1);
    return failure.message().isEmpty() || Envelopes.isSealed(failure.message())
        ? type
        : type + ": " + failure.message();
  }

  /** Replaces the IDs and numbers in a message with {@code #}. */
  private static String normalize(String text) {
    return NUMBERS.matcher(text).replaceAll("#");
  }

  /**
   * Returns the number of a message, adding it if it is new. Once the dictionary is full, new
   * messages map to an ellipsis.
   */
  int intern(String text) {
    Integer entryNumber = numbers.get(text);
    if (entryNumber == null) {
      if (texts.size() >= MAX_TEXTS && !text.equals(RunMatches.OTHER_FAILURES)) {
        return intern(RunMatches.OTHER_FAILURES);
      }
      entryNumber = texts.size();
      texts.add(text);
      numbers.put(text, entryNumber);
    }
    return entryNumber;
  }

  String text(int number) {
    return texts.get(number);
  }

  int size() {
    return texts.size();
  }

  /** Returns, for each entry, whether it contains the string, ignoring case, numbers and IDs. */
  private boolean[] entriesContaining(String searchString) {
    String part = normalize(searchString).toLowerCase(Locale.ROOT);
    boolean[] found = new boolean[texts.size()];
    for (int i = 1; i < found.length; i++) {
      found[i] = texts.get(i).toLowerCase(Locale.ROOT).contains(part);
    }
    return found;
  }

  /** Evaluates a query for each entry. */
  FailureQuery.Verdict[] evaluate(FailureQuery query) {
    FailureQuery.Verdict[] verdicts = new FailureQuery.Verdict[texts.size()];
    Arrays.setAll(verdicts, number -> query.evaluate(displayText(number)));
    return verdicts;
  }

  boolean hasEncryptedMessage(int number) {
    return texts.get(number).endsWith(ENCRYPTED_SUFFIX);
  }

  /**
   * Whether a search needs no encrypted message: it names the class of an encrypted failure, or one
   * whole group of failures.
   */
  boolean isClassOrGroup(String searchString) {
    boolean[] matching = entriesContaining(searchString);
    for (int i = 1; i < matching.length; i++) {
      if (matching[i]
          && (hasEncryptedMessage(i) || texts.get(i).equalsIgnoreCase(normalize(searchString)))) {
        return true;
      }
    }
    return false;
  }

  /** Whether a string is a whole entry, such as the class of an encrypted failure. */
  boolean isEntry(String searchString) {
    String entry = normalize(searchString);
    return IntStream.range(1, size()).anyMatch(each -> displayText(each).equalsIgnoreCase(entry));
  }

  private String displayText(int number) {
    String text = texts.get(number);
    return hasEncryptedMessage(number)
        ? text.substring(0, text.length() - ENCRYPTED_SUFFIX.length())
        : text;
  }

  /** Returns the most frequent failures, given the number of runs for each entry. */
  List<FailureCount> mostFrequent(long[] runs) {
    List<FailureCount> found = new ArrayList<>();
    for (int i = 1; i < runs.length; i++) {
      if (runs[i] > 0 && !texts.get(i).equals(RunMatches.OTHER_FAILURES)) {
        found.add(new FailureCount(displayText(i), runs[i]));
      }
    }
    found.sort(
        Comparator.comparingLong(FailureCount::runs)
            .reversed()
            .thenComparing(FailureCount::failure));
    long failed = Arrays.stream(runs).skip(1).sum();
    if (found.size() <= MAX_COUNTS && sum(found) == failed) {
      return found;
    }
    List<FailureCount> shown =
        new ArrayList<>(found.subList(0, Math.min(MAX_COUNTS - 1, found.size())));
    shown.add(new FailureCount(RunMatches.OTHER_FAILURES, failed - sum(shown)));
    return shown;
  }

  private static long sum(List<FailureCount> counts) {
    return counts.stream().mapToLong(FailureCount::runs).sum();
  }
}
