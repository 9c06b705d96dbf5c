package io.raftoral.workflow;

import io.raftoral.workflow.base.Texts;
import java.time.Instant;
import java.time.temporal.ChronoUnit;

/**
 * One position of a run's journal.
 *
 * @param branch the path of the branch, empty for the main one; each fork adds {@code position.child.}
 * @param position within the branch, from 1
 * @param time the group's clock when the outcome was applied
 * @param kind the operation, such as {@code assign} or {@code effect}
 * @param name of the variable, effect, computation, …; empty where there is none
 * @param value JSON, or a failure's stack trace
 * @param term of the leader that computed the outcome; where workflows have {@link Owners}, the epoch of its owner
 * @param key as what an attempt of a side effect was known outside: {@link EffectContext#idempotencyKey}, which for the first one is
 *     {@link EffectContext#operationKey} too. Empty for other operations, and where it is not known
 * @param input JSON of what a side effect was called with, at its first attempt, if it {@linkplain Effect#withRecordedInput records} that;
 *     empty otherwise
 */
public record HistoryEntry(
    String branch, long position, Instant time, String kind, String name, String value, long term, String key, String input) {

  /** How much of a value is shown in {@link #text()}, in characters. */
  public static final int SHOWN_CHARS = 200;

  /** An entry without key and input. */
  public HistoryEntry(String branch, long position, Instant time, String kind, String name, String value, long term) {
    this(branch, position, time, kind, name, value, term, "", "");
  }

  /** The entry as one line, for people. */
  public String text() {
    // Of a failure its causes matter more than its lines.
    String shown = Texts.cut(value.replaceAll("\n\t+at [^\n]*", ""), SHOWN_CHARS);
    return branch + position + "  " + time.truncatedTo(ChronoUnit.MILLIS) + "  term " + term + "  " + kind
        + (name.isEmpty() ? "" : " " + name)
        + (input.isEmpty() ? "" : "(" + Texts.cut(input, SHOWN_CHARS) + ")")
        + (shown.isEmpty() ? "" : " = " + shown.replaceAll("\\s+", " "));
  }
}
