package io.raftoral.workflow.internal.engine.read;

import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunActivity;
import io.raftoral.workflow.RunMatches;
import java.util.Objects;

/** A position in the results of a search for due runs, which are ordered by due time and run. */
record DueCursor(long dueMs, long run) implements Comparable<DueCursor> {
  /** Returns the position of a match, whose activity must have a due time. */
  static DueCursor of(RunMatches.Match match) {
    RunActivity activity = Objects.requireNonNull(match.run().activity());
    return new DueCursor(
        Objects.requireNonNull(activity.until()).toEpochMilli(), match.run().run());
  }

  /** Decodes a page token. The empty token precedes every run. */
  static DueCursor parse(String token) {
    if (token.isEmpty()) {
      return new DueCursor(Long.MIN_VALUE, Long.MIN_VALUE);
    }
    String[] parts = token.split("\\.", -1);
    try {
      if (parts.length == 3 && parts[0].equals("due")) {
        return new DueCursor(Long.parseLong(parts[1]), Long.parseLong(parts[2]));
      }
    } catch (NumberFormatException malformed) {
      // Rejected below, like any other invalid token.
    }
    throw new RefusedException(
        RefusedException.Code.BAD_REQUEST,
        "\"" + token + "\" is not a page token from a search for due runs");
  }

  String token() {
    return "due." + dueMs + "." + run;
  }

  @Override
  public int compareTo(DueCursor other) {
    return dueMs != other.dueMs ? Long.compare(dueMs, other.dueMs) : Long.compare(run, other.run);
  }
}
