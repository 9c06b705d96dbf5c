package io.raftoral.workflow.internal.support;

import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.regex.Pattern;

/** Quotes the arguments of commands that an operator may paste into a shell. */
public final class ShellWords {
  private static final Pattern PLAIN = Pattern.compile("[A-Za-z0-9_@%+=:,./-]+");
  private static final Pattern UNPRINTABLE = Pattern.compile("[\\p{Cc}\\p{Cf}\\v]");

  private ShellWords() {}

  /** Quotes a string as one word of any POSIX shell. */
  public static String quote(String text) {
    return PLAIN.matcher(text).matches() ? text : "'" + text.replace("'", "'\\''") + "'";
  }

  /**
   * Like {@link #quote}, but escapes the characters that cannot be copied from a line of a
   * terminal.
   */
  public static String printable(String text) {
    if (!UNPRINTABLE.matcher(text).find()) {
      return quote(text);
    }
    StringBuilder word = new StringBuilder("$'");
    for (byte each : text.getBytes(StandardCharsets.UTF_8)) {
      String character = Character.toString(each & 0xff);
      word.append(
          PLAIN.matcher(character).matches()
              ? character
              : String.format(Locale.ROOT, "\\%03o", each & 0xff));
    }
    return word + "'";
  }

  /** Returns an operand with its options, each of which starts with a space. */
  public static String operand(String text, String options) {
    return text.startsWith("-")
        ? (options + " " + operand(text)).stripLeading()
        : operand(text) + options;
  }

  /** Returns the last argument of a command, which is not mistaken for an option. */
  public static String operand(String text) {
    return (text.startsWith("-") ? "-- " : "") + printable(text);
  }
}
