package io.raftoral.simulation.trace;

import io.raftoral.simulation.trace.Trace.TraceLine;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Records the events of a run, either all or the most recent, and optionally passes them to a
 * listener.
 */
public final class Trace {
  /** The size of the ring buffer of recent lines. */
  public static final int RECENT = 512;

  private static final int COLUMN = 34;

  private final TraceLine[] ring;
  private final @Nullable List<TraceLine> all;
  private final @Nullable Consumer<TraceLine> listener;
  private long count;

  private Trace(@Nullable List<TraceLine> all, @Nullable Consumer<TraceLine> listener) {
    this.ring = new TraceLine[RECENT];
    this.all = all;
    this.listener = listener;
  }

  /** A trace that keeps only the last lines, to be shown if the run fails. */
  public static Trace recent() {
    return new Trace(null, null);
  }

  /** Returns a trace that keeps every line. */
  public static Trace full() {
    return new Trace(new ArrayList<>(), null);
  }

  /** Hands every line to {@code listener} at once, and keeps the last ones. */
  public static Trace following(Consumer<TraceLine> listener) {
    return new Trace(null, listener);
  }

  public void add(long atNanos, TraceLine.Kind kind, int node, int peer, @Nullable Object subject) {
    TraceLine line = new TraceLine(atNanos, kind, node, peer, subject);
    ring[(int) (count++ % RECENT)] = line;
    if (all != null) {
      all.add(line);
    }
    if (listener != null) {
      listener.accept(line);
    }
  }

  /** Returns the retained lines, oldest first. */
  @SuppressWarnings("MixedMutabilityReturnType")
  public List<TraceLine> lines() {
    if (all != null) {
      return List.copyOf(all);
    }
    List<TraceLine> lines = new ArrayList<>();
    for (long i = Math.max(0, count - RECENT); i < count; i++) {
      lines.add(ring[(int) (i % RECENT)]);
    }
    return lines;
  }

  /** Formats lines as a table, with the time and one column per node. */
  public static String columns(List<TraceLine> lines, int nodes) {
    StringBuilder text = new StringBuilder(String.format(Locale.ROOT, "%12s ", "ms"));
    for (int node = 1; node <= nodes; node++) {
      text.append(pad("node " + node));
    }
    text.append('\n');
    for (TraceLine line : lines) {
      text.append(line(line)).append('\n');
    }
    return text.toString();
  }

  /** A line of the trace as text, in its node's column. */
  public static String line(TraceLine line) {
    String time = String.format(Locale.ROOT, "%12.3f ", line.atNanos() / 1e6);
    String what = what(line);
    if (line.node() == 0) {
      return time + "---- " + what;
    }
    return time + " ".repeat(COLUMN * (line.node() - 1)) + what;
  }

  private static String what(TraceLine line) {
    String text = Describe.subject(line.subject());
    return switch (line.kind()) {
      case SEND -> "-> " + line.peer() + " " + text;
      case RECEIVE -> "<- " + line.peer() + " " + text;
      case DROP -> "x> " + line.peer() + " " + text;
      case ROLE -> "* " + text;
      case DURABLE -> "= disk " + text;
      case APPLY -> "= apply " + text;
      case SNAPSHOT -> "= snapshot " + text;
      case CLIENT -> "? " + text;
      case FAULT -> "!! " + text;
      case PROCESS -> "## " + text;
      case WORKFLOW -> "~ " + text;
      case VIOLATION -> "XX " + text;
    };
  }

  private static String pad(String text) {
    return text.length() >= COLUMN ? text + " " : text + " ".repeat(COLUMN - text.length());
  }

  /**
   * One event, which is formatted only when it is read.
   *
   * @param node the node on which it occurred, or 0
   * @param peer the other node of a message, or 0
   * @param subject the event's details, shown with {@code toString}
   */
  public record TraceLine(long atNanos, Kind kind, int node, int peer, @Nullable Object subject) {

    public enum Kind {
      SEND,
      RECEIVE,
      DROP,
      ROLE,
      DURABLE,
      APPLY,
      SNAPSHOT,
      CLIENT,
      FAULT,
      PROCESS,
      WORKFLOW,
      VIOLATION
    }
  }
}
