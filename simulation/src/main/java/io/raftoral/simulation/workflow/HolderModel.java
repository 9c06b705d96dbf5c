package io.raftoral.simulation.workflow;

import io.raftoral.simulation.check.Invariant;
import io.raftoral.simulation.check.Invariant.Report;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What {@code docs/queues.md} promises of a process that says nothing, written down a second time: when it loses the places of its side
 * effects and their turns, and when it does not.
 *
 * <p>A place is <i>late</i> if it came more than a tenth of a second after the process was last heard. Two seconds after the first late
 * one the process is <i>absent</i>: it loses the late places and all turns. It keeps the others until it has been silent for one and a half
 * times {@code keptFor}.
 */
final class HolderModel {
  private static final long PROMPT_MS = 100;
  private static final long UNUSED_MS = 2_000;

  /** How long a leader may take to act on a time that has come: more than one that is cut off needs to notice it. */
  private static final long PATIENCE_MS = 1_500;

  /**
   * When something happened.
   *
   * @param groupMs by the group's time, which decides what may happen
   * @param appliedMs by a clock that is right, when a node first knew of it: no leader can act sooner
   */
  record Moment(long groupMs, long appliedMs) {}

  private final Report report;
  private final String name;

  /** By number of the question, when its place came; null while it waits. */
  private final Map<Long, @Nullable Moment> asked = new LinkedHashMap<>();

  private Moment heard = new Moment(0, 0);

  HolderModel(Report report, String name) {
    this.report = report;
    this.name = name;
  }

  /** In how many places side effects may run: not in late ones. */
  long usable() {
    return asked.values().stream().filter(this::mayBeInUse).count();
  }

  void heard(Moment when) {
    if (when.groupMs() > heard.groupMs()) {
      heard = when;
    }
  }

  void asks(long number) {
    asked.put(number, null);
  }

  void gets(long number, Moment when) {
    asked.put(number, when);
  }

  /** The process has given a place or a turn back, a purge has ended the turn, or a run that sleeps keeps it. */
  void returns(long number) {
    asked.remove(number);
  }

  /** The group takes places and turns away. */
  void loses(List<Long> numbers, long nowMs, long keptForMs) {
    Moment late = firstLate();
    boolean absent = late != null && nowMs - late.groupMs() >= UNUSED_MS;
    boolean silent = nowMs - heard.groupMs() >= silenceMs(keptForMs);
    for (long number : numbers) {
      if (!silent && !absent) {
        violated("a process to lose nothing until two seconds after a late place", number + " is lost at " + nowMs);
      } else if (!silent && mayBeInUse(asked.get(number))) {
        violated("a place that may be in use to be kept", number + " is lost at " + nowMs);
      }
      asked.remove(number);
    }
    if (absent && !asked.values().stream().allMatch(this::mayBeInUse)) {
      violated("a process that does not answer to lose its late places and its turns", "it loses " + numbers + " at " + nowMs);
    }
  }

  /** The group's time has come so far, under a leader that has led since {@code ledMs}. Only where clocks are right and nodes are quick. */
  void checkOverdue(long nowMs, long ledMs, long keptForMs) {
    Moment late = firstLate();
    long silenceMs = silenceMs(keptForMs);
    if (late != null && nowMs > Math.max(late.appliedMs(), ledMs) + UNUSED_MS + PATIENCE_MS) {
      violated("a late place to be free after two seconds", "it is taken at " + nowMs);
    } else if (!asked.isEmpty() && nowMs > Math.max(heard.appliedMs() + silenceMs, ledMs + silenceMs / 2) + PATIENCE_MS) {
      violated("the places of a silent process to be free after " + silenceMs + " ms", "they are taken at " + nowMs);
    }
  }

  private static long silenceMs(long keptForMs) {
    return keptForMs * 3 / 2;
  }

  private boolean mayBeInUse(@Nullable Moment given) {
    return given != null && given.groupMs() - heard.groupMs() <= PROMPT_MS;
  }

  private @Nullable Moment firstLate() {
    Moment first = null;
    for (Moment given : asked.values()) {
      if (given != null && !mayBeInUse(given) && (first == null || given.groupMs() < first.groupMs())) {
        first = given;
      }
    }
    return first;
  }

  private void violated(String expected, String actual) {
    report.violated(Invariant.QUEUES, 0, expected, actual + "; " + name + " was heard at " + heard.groupMs() + " and has " + asked);
  }
}
