package io.raftoral.simulation.workload;

import io.raftoral.workflow.HistoryEntry;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A run's journal, split by branch, with a read cursor for each, and the facts collected while
 * {@link BranchReplay} replays it. {@link ProgramCheck} compares those facts with the Raft log and
 * the executed side effects.
 */
final class Journals {
  /** The entry kinds that end a run externally. */
  static final Set<String> STOPS = Set.of("terminated", "timed-out");

  private final Map<String, List<HistoryEntry>> entries = new HashMap<>();

  private final List<HistoryEntry> all;
  private final Set<Long> zeroTimers;
  private final Map<Long, Long> postponements;

  private final Map<String, Integer> cursors = new HashMap<>();
  private final Map<EffectLedger.Place, Long> expectedInputs = new HashMap<>();
  private final Map<EffectLedger.Place, EffectLedger.Place> effectStarts = new HashMap<>();
  private final Map<EffectLedger.Place, EffectLedger.Place> effectEnds = new HashMap<>();
  private final Map<Long, String> answers = new HashMap<>();
  private final List<PassedOver> passedOver = new ArrayList<>();

  /**
   * A branch continued at a position as if a request had not arrived.
   *
   * @param known the last position of the branch that was applied when it did; 0 if that is not
   *     known
   * @param dueMs the deadline of the timer at that position, which precedes later messages
   */
  record PassedOver(String branch, long position, long known, String requestId, long dueMs) {}

  Journals(List<HistoryEntry> all, Set<Long> zeroTimers, Map<Long, Long> postponements) {
    this.all = all;
    this.zeroTimers = zeroTimers;
    this.postponements = postponements;
    long count = 0;
    for (HistoryEntry entry : all) {
      count++;
      List<HistoryEntry> branch =
          entries.computeIfAbsent(entry.branch(), label -> new ArrayList<>());
      ProgramCheck.require(
          entry.position() == count,
          "position "
              + entry.position()
              + " of branch \""
              + entry.branch()
              + "\" follows "
              + (count - 1));
      branch.add(entry);
    }
  }

  /** Returns a branch's next entry, or null at its end. */
  @Nullable HistoryEntry peek(String branch) {
    List<HistoryEntry> journal = entries.getOrDefault(branch, List.of());
    int at = cursors.getOrDefault(branch, 0);
    return at < journal.size() ? journal.get(at) : null;
  }

  /** Returns the entries of a branch that have not been read. */
  List<HistoryEntry> remaining(String branch) {
    List<HistoryEntry> journal = entries.getOrDefault(branch, List.of());
    return journal.subList(cursors.getOrDefault(branch, 0), journal.size());
  }

  /** Whether the run was terminated or timed out at this position. */
  boolean isStopAt(EffectLedger.Place place) {
    List<HistoryEntry> journal = entries.getOrDefault(place.branch(), List.of());
    return journal.stream()
        .anyMatch(entry -> entry.position() == place.position() && STOPS.contains(entry.kind()));
  }

  /**
   * Maps the start of a branch to position 1, because its actual position depends on the other
   * branches. Returns other positions unchanged.
   */
  EffectLedger.Place normalize(EffectLedger.Place place) {
    List<HistoryEntry> journal = entries.getOrDefault(place.branch(), List.of());
    boolean first = journal.isEmpty() || place.position() <= journal.getFirst().position();
    return first ? new EffectLedger.Place(place.branch(), 1) : place;
  }

  /** Advances the branch's cursor by one entry. */
  void pass(String branch) {
    cursors.merge(branch, 1, Integer::sum);
  }

  /** Returns the last position of a branch that was read, or 0. */
  long passed(String branch) {
    int count = cursors.getOrDefault(branch, 0);
    return count == 0 ? 0 : entries.getOrDefault(branch, List.of()).get(count - 1).position();
  }

  long termAt(long position) {
    return all.get(Math.toIntExact(position - 1)).term();
  }

  /** Counts the recorded ends of handlers, which {@code journalLength()} omits in every branch. */
  long handlerEndsUpTo(long position) {
    return entries.getOrDefault("", List.of()).stream()
        .filter(entry -> entry.kind().equals("branch-end") && entry.position() <= position)
        .count();
  }

  /** Whether a branch's next entry sets a timer without a duration. */
  boolean isAtZeroTimer(String branch) {
    return zeroTimers.contains(next(branch).position());
  }

  /** By how much the attempts of a branch since a position have postponed their total timeout. */
  long postponedMs(String branch, long since) {
    return postponements.entrySet().stream()
        .filter(each -> each.getKey() > since && each.getKey() <= passed(branch))
        .filter(each -> all.get(Math.toIntExact(each.getKey() - 1)).branch().equals(branch))
        .mapToLong(Map.Entry::getValue)
        .max()
        .orElse(0);
  }

  boolean atEnd(String branch) {
    return peek(branch) == null;
  }

  /** Records that an effect starts at the branch's next position, with this hash as its input. */
  EffectLedger.Place startEffect(String branch, long inputHash) {
    EffectLedger.Place place = new EffectLedger.Place(branch, passed(branch) + 1);
    expectedInputs.put(place, inputHash);
    continueEffect(place);
    return place;
  }

  private EffectLedger.Place next(String branch) {
    HistoryEntry entry = peek(branch);
    return new EffectLedger.Place(branch, entry != null ? entry.position() : Long.MAX_VALUE);
  }

  /**
   * Records that the next position may hold the outcome of the effect that started at {@code
   * place}. Handlers may have run in between.
   */
  void continueEffect(EffectLedger.Place place) {
    EffectLedger.Place outcomePosition = next(place.branch());
    effectStarts.put(outcomePosition, place);
    effectEnds.put(place, outcomePosition);
  }

  /** Returns the start position of the effect whose outcome is at {@code place}. */
  EffectLedger.Place begun(EffectLedger.Place place) {
    return effectStarts.getOrDefault(place, place);
  }

  /** Returns the position at which the effect that started at {@code place} ended. */
  EffectLedger.Place done(EffectLedger.Place place) {
    return effectEnds.getOrDefault(place, place);
  }

  /** Returns the expected input of each effect, by position. */
  Map<EffectLedger.Place, Long> shown() {
    return expectedInputs;
  }

  /** Records that the branch's next position is valid only if this request had not arrived. */
  void assumeNotArrived(String branch, long known, String requestId, long dueMs) {
    if (known > 0) {
      passedOver.add(new PassedOver(branch, next(branch).position(), known, requestId, dueMs));
    }
  }

  /** Returns the positions that are valid only if a request had not arrived yet. */
  List<PassedOver> passedOver() {
    return passedOver;
  }

  void answered(long update, String answer) {
    ProgramCheck.require(
        answers.put(update, answer) == null, "update " + update + " was handled twice");
  }

  /** Returns the results of updates, by argument. */
  Map<Long, String> answers() {
    return answers;
  }
}
