package io.raftoral.workflow.internal.base;

import java.io.CharConversionException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Pattern;

/** String utilities. */
public final class Texts {
  private static final Pattern SEPARATORS = Pattern.compile("\\s*[,;]\\s*|\\s+");
  private static final Pattern EQUALS = Pattern.compile("\\s*=\\s*");

  private static final Pattern QUOTED = Pattern.compile("^([\"'])(.*)\\1$", Pattern.DOTALL);

  private static final Pattern JDBC_URL = Pattern.compile("(jdbc:[\\w-]+:).+");

  private static final Pattern SECRET_PARAMETER =
      Pattern.compile(
          "(?i)((?:password|passwd|pwd|secret|token|accesskey|apikey|signature|sig)\\s?="
              + "|\"password\"\\s?:).+");

  /** Matches {@code :password@}. A driver may report it as part of an unknown host's name. */
  private static final Pattern USER_INFO = Pattern.compile("(?<=[\\w/]):(?!//)\\S{1,256}@");

  private Texts() {}

  /**
   * Removes the passwords that a message may quote from a connection string. Each line is cut after
   * the scheme of a JDBC URL, or after {@code password=}, because a password may contain spaces.
   */
  public static String withoutPasswords(String message) {
    String text = JDBC_URL.matcher(message).replaceAll("$1…");
    text = SECRET_PARAMETER.matcher(text).replaceAll("$1…");
    return USER_INFO.matcher(text).replaceAll(":…@");
  }

  /** Returns a stack trace to log instead of an exception that may quote a password. */
  public static String traceWithoutPasswords(Throwable failed) {
    StringWriter trace = new StringWriter();
    failed.printStackTrace(new PrintWriter(trace));
    return withoutPasswords(trace.toString().stripTrailing());
  }

  /**
   * Splits a user-supplied list at commas, semicolons and whitespace. Ignores spaces around equals
   * signs, and the enclosing quotes that environment files preserve. An empty item between two
   * commas is kept, because it may indicate an unset variable.
   */
  public static List<String> items(String list) {
    String plain = QUOTED.matcher(list.strip()).replaceFirst("$2").strip();
    return List.of(SEPARATORS.split(EQUALS.matcher(plain).replaceAll("="), -1));
  }

  /**
   * Truncates a string that is longer than {@code max}, with an ellipsis. Never splits a surrogate
   * pair.
   */
  public static String cut(String text, int max) {
    return text.length() <= max ? text : start(text, max) + "…";
  }

  /** Returns at most {@code max} leading characters, without splitting a surrogate pair. */
  public static String start(String text, int max) {
    if (text.length() <= max) {
      return text;
    }
    return text.substring(0, Character.isHighSurrogate(text.charAt(max - 1)) ? max - 1 : max);
  }

  /**
   * Replaces unpaired surrogates, which cannot be stored, so that all replicas have the same
   * string.
   */
  public static String storable(String text) {
    StringBuilder changed = null;
    for (int i = 0; i < text.length(); i++) {
      char each = text.charAt(i);
      if (!Character.isSurrogate(each)) {
        continue;
      }
      if (i + 1 < text.length() && Character.isSurrogatePair(each, text.charAt(i + 1))) {
        i++;
        continue;
      }
      changed = changed == null ? new StringBuilder(text) : changed;
      changed.setCharAt(i, '\ufffd');
    }
    return changed == null ? text : changed.toString();
  }

  /**
   * Decodes a file that a user supplied.
   *
   * @throws CharConversionException if a line has invalid bytes, a NUL or a byte order mark; the
   *     message does not quote the line, which may be secret
   */
  public static String fromUtf8(byte[] bytes) throws CharConversionException {
    int number = 0;
    // Latin-1 keeps each line's bytes, and only valid UTF-8 is encoded as the same bytes again.
    for (String raw : new String(bytes, StandardCharsets.ISO_8859_1).lines().toList()) {
      number++;
      byte[] encoded = raw.getBytes(StandardCharsets.ISO_8859_1);
      String line = new String(encoded, StandardCharsets.UTF_8);
      if (!Arrays.equals(line.getBytes(StandardCharsets.UTF_8), encoded)
          || line.chars().anyMatch(c -> c == 0 || c == 0xFEFF)) {
        throw new CharConversionException(
            "line " + number + " is not plain text: save it as UTF-8 without a byte order mark");
      }
    }
    return new String(bytes, StandardCharsets.UTF_8);
  }
}
