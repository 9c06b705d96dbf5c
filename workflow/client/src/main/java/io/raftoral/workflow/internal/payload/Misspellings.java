package io.raftoral.workflow.internal.payload;

import java.util.Locale;
import java.util.regex.Pattern;

/** Tells a misspelled name from another name. */
public final class Misspellings {
  private static final Pattern SEPARATORS = Pattern.compile("[^\\p{L}\\p{N}]");
  private static final Pattern DOUBLED = Pattern.compile("(\\p{L})\\1");

  private Misspellings() {}

  /**
   * Whether two names differ only in case and separators, and in doubled letters or one edit of a
   * letter. Short names must be closer, because "date" and "data" are both words. Digits must
   * agree.
   */
  public static boolean resembles(String name, String other) {
    String one = normalize(name);
    String two = normalize(other);
    int shorter = Math.min(one.length(), two.length());
    int start = 0;
    while (start < shorter && one.charAt(start) == two.charAt(start)) {
      start++;
    }
    int end = 0;
    while (start + end < shorter
        && one.charAt(one.length() - 1 - end) == two.charAt(two.length() - 1 - end)) {
      end++;
    }
    String removed = one.substring(start, one.length() - end);
    String added = two.substring(start, two.length() - end);
    boolean isOneEdit =
        switch (removed.length() + added.length()) {
          case 0 -> true;
          case 1 -> shorter >= 3;
          case 2 -> shorter >= 5 && removed.length() == 1;
          case 4 -> shorter >= 3 && added.contentEquals(new StringBuilder(removed).reverse());
          default -> false;
        };
    return isOneEdit && (removed + added).chars().allMatch(Character::isLetter)
        || undouble(one).equals(undouble(two));
  }

  private static String normalize(String name) {
    return SEPARATORS.matcher(name).replaceAll("").toLowerCase(Locale.ROOT);
  }

  private static String undouble(String name) {
    return DOUBLED.matcher(name).replaceAll("$1");
  }
}
