package io.raftoral.workflow;

import io.raftoral.workflow.internal.base.Texts;
import java.time.Instant;
import java.time.temporal.ChronoUnit;

/**
 * The operation recorded at one position of a run's journal.
 *
 * @param branch the branch path, empty for the main branch; each fork appends {@code
 *     position.child.}
 * @param position the position within the run or, with {@link Scheduling#THREADS}, within the
 *     branch, starting at 1
 * @param time the cluster time at which the outcome was applied
 * @param kind the kind of operation, such as {@code assign} or {@code effect}
 * @param name the name of the variable, side effect, computation or other target; empty if there is
 *     none
 * @param value the outcome as JSON, or the stack trace of a failure. For a replicated collection,
 *     it may be only the change
 * @param term the Raft term of the leader that computed the outcome, or the owner's epoch if
 *     workflows are distributed (see {@link Owners})
 * @param key the {@link EffectContext#attemptKey} of a side effect attempt, which for the first
 *     attempt equals {@link EffectContext#operationKey}. Empty for other operations or if unknown
 * @param input the side effect's {@linkplain Effect#withRecordedInput recorded input} as JSON, on
 *     its first attempt; otherwise empty
 */
public record HistoryEntry(
    String branch,
    long position,
    Instant time,
    String kind,
    String name,
    String value,
    long term,
    String key,
    String input) {

  /** The maximum number of characters of a value that {@link #text()} shows. */
  public static final int SHOWN_CHARS = 200;

  /** Formats the entry as one human-readable line. */
  public String text() {
    // Drop a failure's stack frames, so that its causes fit in the line.
    String shortValue = Texts.cut(value.replaceAll("\n\t+at [^\n]*", ""), SHOWN_CHARS);
    return branch
        + position
        + "  "
        + time.truncatedTo(ChronoUnit.MILLIS)
        + "  term "
        + term
        + "  "
        + kind
        + (name.isEmpty() ? "" : " " + name)
        + (input.isEmpty() ? "" : "(" + Texts.cut(input, SHOWN_CHARS) + ")")
        + (shortValue.isEmpty() ? "" : " = " + shortValue.replaceAll("\\s+", " "));
  }
}
