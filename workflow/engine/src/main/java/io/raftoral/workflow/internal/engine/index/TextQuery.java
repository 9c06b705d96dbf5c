package io.raftoral.workflow.internal.engine.index;

import java.nio.charset.StandardCharsets;
import java.text.Normalizer;
import java.util.Locale;
import java.util.regex.Pattern;

/**
 * A search for a substring, whatever its case, Unicode composition and spacing. A space at either
 * end stands for a word boundary: a pasted {@code "order-1 "} finds order-1, but must not extend a
 * batch to order-10.
 */
public final class TextQuery {
  private static final Pattern SPACES = Pattern.compile("[\\s\\p{Z}\\u200b\\ufeff]+");

  private final Pattern pattern;
  private final byte[] core;

  public TextQuery(String query) {
    String folded = fold(query);
    core = core(folded).getBytes(StandardCharsets.UTF_8);
    pattern = Pattern.compile(bounded(folded, Pattern.quote(core(folded))));
  }

  /** Returns the form in which strings are compared. */
  static String fold(String text) {
    // The detour through upper case maps ß to ss, and the dotless ı to i.
    String lower =
        Normalizer.normalize(text, Normalizer.Form.NFC)
            .replace('İ', 'i')
            .toLowerCase(Locale.ROOT)
            .toUpperCase(Locale.ROOT)
            .toLowerCase(Locale.ROOT);
    return SPACES.matcher(lower.replace('ς', 'σ')).replaceAll(" ");
  }

  /** Strips a folded query, unless it would become empty and match everything. */
  static String core(String folded) {
    return folded.isBlank() ? folded : folded.strip();
  }

  /** Adds a folded query's word boundaries to the regular expression for its {@link #core}. */
  static String bounded(String folded, String regex) {
    return folded.isBlank()
        ? regex
        : (folded.startsWith(" ") ? "(?<![\\p{L}\\p{N}])" : "")
            + regex
            + (folded.endsWith(" ") ? "(?![\\p{L}\\p{N}])" : "");
  }

  public boolean matches(String text) {
    return pattern.matcher(fold(text)).find();
  }

  /** Searches UTF-8 bytes. Most IDs are printable ASCII, and are ruled out without decoding. */
  boolean matches(byte[] text, int start, int end) {
    for (int from = start; from < end; from++) {
      int i = 0;
      while (i < core.length && from + i < end && toLowerAscii(text[from + i]) == core[i]) {
        i++;
      }
      if (i == core.length || text[from] <= ' ') {
        return matches(new String(text, start, end - start, StandardCharsets.UTF_8));
      }
    }
    return false;
  }

  private static int toLowerAscii(byte character) {
    return character >= 'A' && character <= 'Z' ? character + 32 : character;
  }
}
