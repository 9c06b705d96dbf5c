package io.raftoral.workflow.internal.engine.deploy;

import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.state.store.StateReader;
import io.raftoral.workflow.internal.wire.TypeVersion;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Enumerates the runs that were open when the scan was created. It starts with a representative
 * sample, which the {@link ReplayGate} replays before the node takes work.
 *
 * <p>The first pass takes an equal quota of each type and version, so that a million runs of one
 * type cannot hide ten of another. Runs are visited by slot, which is a hash of the workflow ID, so
 * the sample covers all ages. The second pass takes the runs that exceeded their quota. If the
 * sample is not full yet, the first of these runs complete it. Not thread-safe.
 */
final class OpenRunScan {
  /** Bounds the reads of one call, since most of the visited runs may belong to the other pass. */
  private static final int MAX_VISITS_PER_CALL = 2_000;

  private record Position(int slot, long run) {
    static final Position START = new Position(0, 0);

    boolean isBefore(Position other) {
      return slot != other.slot ? slot < other.slot : run < other.run;
    }
  }

  private final StateReader reader;
  private final long endRun;
  private final int quota;
  private final Map<TypeVersion, Integer> sampled = new HashMap<>();

  /** For each type that has exceeded its quota, the first run that the first pass left out. */
  private final Map<TypeVersion, Position> firstLeftOut = new HashMap<>();

  private int sampleCapacity;
  private Position next = Position.START;
  private int visits;
  private boolean secondPass;
  private boolean done;

  OpenRunScan(StateReader reader, int sampleSize, int typeCount) {
    this.reader = reader;
    endRun = reader.nextRun();
    quota = Math.max(1, sampleSize / Math.max(1, typeCount));
    sampleCapacity = Math.max(sampleSize, typeCount);
  }

  /**
   * Returns up to {@code max} further runs. The list may be empty although the scan is not done.
   * Reads the store.
   */
  List<RunInfo> next(int max) {
    List<RunInfo> found = new ArrayList<>();
    if (done || max <= 0) {
      return found;
    }
    visits = 0;
    reader.scanOpenRuns(
        next.slot(),
        next.run(),
        (run, _) -> {
          next = new Position(run.slot(), run.run() + 1);
          if (run.run() < endRun && belongsToPass(run)) {
            found.add(run.withoutLargeInput());
            sampleCapacity--;
          }
          return ++visits < MAX_VISITS_PER_CALL && found.size() < max;
        });
    if (visits < MAX_VISITS_PER_CALL && found.size() < max) {
      done = secondPass || firstLeftOut.isEmpty();
      secondPass = true;
      next = Position.START;
    }
    return found;
  }

  private boolean belongsToPass(RunInfo run) {
    TypeVersion type = new TypeVersion(run.type(), run.version());
    Position position = new Position(run.slot(), run.run());
    if (secondPass) {
      Position first = firstLeftOut.get(type);
      return first != null && !position.isBefore(first);
    }
    if (sampled.merge(type, 1, Integer::sum) > quota) {
      firstLeftOut.putIfAbsent(type, position);
      return false;
    }

    return true;
  }

  /** Whether the whole sample has been returned. */
  boolean hasReturnedSample() {
    return done || sampleCapacity <= 0;
  }

  boolean isDone() {
    return done;
  }
}
