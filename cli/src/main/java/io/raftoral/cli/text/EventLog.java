package io.raftoral.cli.text;

import java.util.Locale;
import java.util.function.Supplier;

/**
 * Prints one line per event, and a progress line that is overwritten on interactive terminals.
 * Thread-safe.
 */
public final class EventLog {
  /** The minimum interval between progress updates on an interactive terminal. */
  private static final long INTERACTIVE_INTERVAL_NANOS = 100_000_000L;

  /** How often progress is printed where lines cannot be overwritten. */
  private static final long PLAIN_INTERVAL_NANOS = 2_000_000_000L;

  private static final String CLEAR_LINE = "\r\033[K";

  private final Screen screen;
  private final long start = System.nanoTime();
  private long lastProgressNanos = start;
  private String progressText = "";

  /** Creates a log whose timestamps are relative to now. */
  public EventLog(Screen screen) {
    this.screen = screen;
  }

  /** Prints a timestamped event. */
  public void event(String text) {
    event(text, Tone.PLAIN);
  }

  /** Prints a timestamped event in the given style. */
  public synchronized void event(String text, Tone tone) {
    clear();
    screen.line(stamp() + tone.paint(text, screen.colour()));
    redraw();
  }

  /** Shows a rate-limited progress line, which the next output replaces. */
  public synchronized void progress(Supplier<String> text) {
    long interval = screen.interactive() ? INTERACTIVE_INTERVAL_NANOS : PLAIN_INTERVAL_NANOS;
    if (System.nanoTime() - lastProgressNanos < interval) {
      return;
    }
    lastProgressNanos = System.nanoTime();
    if (screen.interactive()) {
      clear();
      progressText = text.get();
      redraw();
    } else {
      screen.line(stamp() + text.get());
    }
  }

  /** Ends the progress display. */
  public synchronized void done() {
    clear();
    progressText = "";
    screen.out().flush();
  }

  private void clear() {
    if (!progressText.isEmpty()) {
      screen.out().print(CLEAR_LINE);
    }
  }

  private void redraw() {
    if (!progressText.isEmpty()) {
      String line = stamp() + progressText;
      String truncatedLine =
          line.length() < screen.width() ? line : line.substring(0, screen.width() - 1);
      screen.out().print(Tone.FAINT.paint(truncatedLine, screen.colour()));
      screen.out().flush();
    }
  }

  private String stamp() {
    return String.format(Locale.ROOT, "%7.2f s  ", (System.nanoTime() - start) / 1e9);
  }
}
