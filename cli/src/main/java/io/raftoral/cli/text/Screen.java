package io.raftoral.cli.text;

import java.io.PrintWriter;
import java.util.Map;

/**
 * A command's output streams and terminal capabilities.
 *
 * @param out standard output
 * @param err standard error
 * @param interactive whether lines may be overwritten to show progress
 * @param colour whether to use colours
 * @param width in columns
 */
public record Screen(
    PrintWriter out, PrintWriter err, boolean interactive, boolean colour, int width) {
  /** The width if the output is not a terminal, or its width is unknown. */
  public static final int DEFAULT_WIDTH = 100;

  private static final int MIN_WIDTH = 40;
  private static final int MAX_WIDTH = 160;

  /**
   * Detects the terminal capabilities of this process.
   *
   * @param columns the terminal's width from the launcher, or empty if the output is not a terminal
   * @param environment the environment variables: {@code NO_COLOR} and {@code TERM=dumb} disable
   *     colours, and {@code COLUMNS} sets the width if there is no terminal
   */
  public static Screen of(
      PrintWriter out, PrintWriter err, String columns, Map<String, String> environment) {
    boolean terminal = !columns.isEmpty();
    boolean dumb = "dumb".equals(environment.get("TERM"));
    boolean colour = terminal && !dumb && environment.getOrDefault("NO_COLOR", "").isEmpty();
    int width = width(terminal ? columns : environment.getOrDefault("COLUMNS", ""));
    return new Screen(out, err, terminal && !dumb, colour, width);
  }

  /** Returns a screen without colours or progress lines, for tests. */
  public static Screen plain(PrintWriter out, PrintWriter err) {
    return new Screen(out, err, false, false, DEFAULT_WIDTH);
  }

  /** Writes a line. */
  public void line(String text) {
    out.println(text);
    out.flush();
  }

  /** Writes a line in the given style. */
  public void line(String text, Tone tone) {
    line(tone.paint(text, colour));
  }

  /** Writes a table. */
  public void table(ScreenTable table) {
    table.render(width, colour).forEach(out::println);
    out.flush();
  }

  private static int width(String columns) {
    if (!columns.matches("[1-9][0-9]{0,4}")) {
      return DEFAULT_WIDTH;
    }
    return Math.clamp(Integer.parseInt(columns), MIN_WIDTH, MAX_WIDTH);
  }
}
