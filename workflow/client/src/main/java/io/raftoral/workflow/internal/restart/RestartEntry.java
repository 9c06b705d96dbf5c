package io.raftoral.workflow.internal.restart;

import io.raftoral.proto.v1.ClientProto.RestartFacts;
import io.raftoral.workflow.HistoryEntry;
import io.raftoral.workflow.OutcomeUnknownException;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.internal.base.Texts;
import io.raftoral.workflow.internal.support.HistoryFacts;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The facts of a journal entry on which a restart point depends. The other restart classes never
 * see an entry's display text.
 *
 * @param location its branch label and its position in that branch
 * @param position the lowest restart position that keeps it
 * @param failure the first lines of a failed attempt's stack trace, the run's whole trace, or a
 *     cancellation's reason
 */
record RestartEntry(
    Kind kind,
    String name,
    String branch,
    String location,
    long position,
    RestartFacts facts,
    List<String> failure) {
  private static final int MAX_LINE_CHARS = 200;

  /** The values of {@link HistoryEntry#kind} that matter to a restart. */
  enum Kind {
    EFFECT,
    CHILD_START,
    SIGNAL_SENT,
    CANCEL_SENT,
    CHILD_END,
    SIGNAL,
    UPDATE,
    ANSWER,
    CANCEL,
    FORK_ANY,
    FORK_RACE,
    BRANCH_END,
    JOIN,
    TIMER_SET,
    TIMER_FIRED,
    NOW,
    INTENT,
    COMPLETED,
    FAILED,
    CANCELLED,
    TERMINATED,
    TIMED_OUT,
    CONTINUED_AS_NEW,
    OTHER;

    static final Set<Kind> STEPS = EnumSet.of(EFFECT, CHILD_START, SIGNAL_SENT, CANCEL_SENT);
    static final Set<Kind> WAITS = EnumSet.of(TIMER_SET, SIGNAL, UPDATE, CHILD_END, CANCEL);
    static final Set<Kind> BETWEEN_ATTEMPTS = EnumSet.of(TIMER_SET, TIMER_FIRED, NOW, INTENT);
    static final Set<Kind> EXCEPTIONAL_ENDS = EnumSet.of(FAILED, CANCELLED, TIMED_OUT);

    /** Each is named like the run's {@link RunStatus}. */
    static final Set<Kind> ENDS =
        EnumSet.of(COMPLETED, FAILED, CANCELLED, TERMINATED, TIMED_OUT, CONTINUED_AS_NEW);

    private static final Map<String, Kind> BY_LABEL =
        Arrays.stream(values()).collect(Collectors.toMap(Kind::label, kind -> kind));

    String label() {
      return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
  }

  /**
   * Converts an entry.
   *
   * @param number its number in the history, from 1
   */
  static RestartEntry of(HistoryEntry entry, long number, Map<String, RestartFacts> pageFacts) {
    Kind kind = Kind.BY_LABEL.getOrDefault(entry.kind(), Kind.OTHER);
    String location = entry.branch() + entry.position();
    RestartFacts facts = HistoryFacts.of(location, entry.value(), pageFacts);
    // A branch with its own journal counts from 1 again, and is kept or dropped with its fork.
    long position = entry.position() == number ? number : RestartJournal.path(location)[0];
    List<String> failure = failure(kind, facts, entry.value());
    return new RestartEntry(kind, entry.name(), entry.branch(), location, position, facts, failure);
  }

  private static List<String> failure(Kind kind, RestartFacts facts, String text) {
    if (Kind.EXCEPTIONAL_ENDS.contains(kind) || kind == Kind.CANCEL) {
      return List.of(text);
    }
    if (kind != Kind.EFFECT || HistoryFacts.isSuccess(facts)) {
      return List.of();
    }
    if (facts.getResult() == RestartFacts.Result.RESULT_UNKNOWN) {
      return List.of(OutcomeUnknownException.class.getName());
    }
    // Without the key, only the stack frames of a failure are legible.
    return text.lines()
        .limit(2)
        .filter(line -> !line.contains("encrypted (key "))
        .map(line -> Texts.start(line, MAX_LINE_CHARS))
        .toList();
  }

  /**
   * Whether the run's failure, which this end entry has, includes that of an attempt or a child.
   * The journal does not link them, and a node may be unable to decrypt their messages, so the
   * client compares their text.
   */
  boolean includesFailureOf(RestartEntry step) {
    List<String> parts =
        step.kind == Kind.CHILD_START
            ? List.of("child workflow \"" + step.name + "\"")
            : step.failure;
    return !parts.isEmpty()
        && failure.stream().anyMatch(trace -> parts.stream().allMatch(trace::contains));
  }

  boolean is(Kind expected) {
    return kind == expected;
  }

  boolean isIn(Set<Kind> kinds) {
    return kinds.contains(kind);
  }

  boolean isInMainBranch() {
    return branch.isEmpty();
  }

  /** Whether an attempt, child, branch or update has returned a value. */
  boolean isSuccess() {
    return HistoryFacts.isSuccess(facts);
  }

  boolean isFailedAttempt() {
    return kind == Kind.EFFECT && !isSuccess();
  }

  /** Whether this is a cancellation that interrupted a side effect, which then has no entry. */
  boolean isInterruption() {
    return kind == Kind.CANCEL && facts.getEffectInFlight() && !facts.getReadOnly();
  }

  /** Whether an attempt timed out, has an unknown outcome or was interrupted. */
  boolean mayHaveSucceeded() {
    return isInterruption()
        || (isFailedAttempt()
            && !facts.getReadOnly()
            && (facts.getResult() == RestartFacts.Result.RESULT_UNKNOWN || facts.getTimedOut()));
  }
}
