package io.raftoral.simulation.workload;

import static io.raftoral.simulation.workload.ProgramCheck.require;

import io.raftoral.workflow.HistoryEntry;
import io.raftoral.workflow.WorkflowCancelledException;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Reads one branch's journal in step with the reference interpreter ({@link BranchReplay}),
 * including its waits, handlers and cancellation. An unexpected entry means that the run was wrong.
 */
final class JournalCursor {
  /** The branch has observed a cancellation. */
  static final class Cancelled extends RuntimeException {
    private static final long serialVersionUID = 1L;

    Cancelled() {
      super("cancelled", null, false, false);
    }
  }

  /** The run was terminated or timed out here. */
  static final class Stopped extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final String how;

    Stopped(String how) {
      super(how, null, false, false);
      this.how = how;
    }

    String how() {
      return how;
    }
  }

  private static final long NEVER = Long.MAX_VALUE;

  /** The kinds of entries which show that a branch has let the others run. */
  private static final List<String> WAITS =
      List.of("effect", "timer-set", "child-end", "join", "cancel");

  /** The kinds of entries which show that a branch is more than a timer. */
  private static final List<String> ACTIONS =
      List.of("effect", "child-start", "signal", "join", "cancel");

  private final Journals journals;
  private final String label;
  private long observedHash;
  private long latestMs;
  private long updates;

  /** The waits for an update without a timeout that the program has yet to start. */
  private long updateWaitsAhead;

  // The numbers of the last received messages. An earlier run may have received the first ones.
  private long lastSignal;
  private long lastNote;
  private long lastUpdate;

  /** The highest position that was certainly applied when the latest outcome was computed. */
  private long appliedPosition;

  /** The position that decides this branch's join or an enclosing one; 0 if before its start. */
  private long lostAt = NEVER;

  /** The position at which this branch or an ancestor loses a race, unless to a timer. */
  private long lostForGoodAt = NEVER;

  /** Whether updates wait, because this code has compensated and has not carried on since. */
  private boolean holdsUpdates;

  /** Whether this code has carried on, which also ends the holds of its ancestors. */
  private boolean hasCarriedOn;

  /** Whether the current step may be in doubt in a saga, so that a cancellation waits for it. */
  private boolean mayPursue;

  /** The deadline of the latest timer. */
  private long timerDueMs = NEVER;

  /** The journal's length when the code last resumed after a wait. */
  private long resumedAt = NEVER;

  private long hashAtResumption;

  JournalCursor(Journals journals, String label, long observedHash, long latestMs) {
    this.journals = journals;
    this.label = label;
    this.observedHash = observedHash;
    this.latestMs = latestMs;
  }

  HistoryEntry next() {
    HistoryEntry entry = journals.peek(label);
    if (entry == null) {
      // A branch's journal may end anywhere when its run ends.
      throw new Stopped("cut short");
    }
    if (Journals.STOPS.contains(entry.kind())) {
      journals.pass(label);
      throw new Stopped(entry.kind());
    }
    return entry;
  }

  HistoryEntry take(String kind) {
    if (!next().kind().equals(kind) && resumedAt == length()) {
      resumedAt = NEVER;
      if (Journals.STOPS.contains(kindAfterMessages())) {
        // The run was stopped before the timer that would have marked these messages as overtaking.
        observedHash = hashAtResumption;
        handleInbox();
      }
    }
    HistoryEntry entry = next();
    require(
        entry.kind().equals(kind),
        "position "
            + label
            + entry.position()
            + " holds \""
            + entry.kind()
            + "\", not \""
            + kind
            + "\"");
    journals.pass(label);
    return entry;
  }

  /** Returns readers at the start of the branches of {@code fork}. */
  List<JournalCursor> branches(HistoryEntry fork, int count) {
    List<JournalCursor> branches =
        IntStream.range(0, count).mapToObj(number -> branch(fork, number)).toList();
    JournalCursor decider =
        Collections.min(branches, Comparator.comparingLong(branch -> branch.decidingEnd(fork)));
    long decidedAt = Math.min(lostAt, decider.decidingEnd(fork));
    long wonAt =
        !fork.kind().equals("fork-all") && decider.winsForGood()
            ? decider.decidingEnd(fork)
            : NEVER;
    boolean startsAfterDecision = false;
    for (JournalCursor branch : branches) {
      // An earlier branch may have waited for a signal, which its own entries do not show.
      HistoryEntry first = journals.peek(branch.label);
      startsAfterDecision &= first == null || first.position() > decidedAt;
      branch.lostAt = startsAfterDecision ? 0 : decidedAt;
      branch.lostForGoodAt = Math.min(lostForGoodAt, wonAt);
      if (branch.decidingEnd(fork) != NEVER
          && journals.remaining(branch.label).stream()
              .map(HistoryEntry::kind)
              .noneMatch(WAITS::contains)) {
        // The later branches start after this one has ended.
        startsAfterDecision = true;
      }
    }
    return branches;
  }

  /** Returns the position of this unread branch's end, if such an end decides {@code fork}. */
  private long decidingEnd(HistoryEntry fork) {
    return journals.remaining(label).stream()
        .filter(entry -> entry.kind().equals("branch-end"))
        .filter(end -> !fork.kind().equals(end.value().equals("null") ? "fork-all" : "fork-any"))
        .mapToLong(HistoryEntry::position)
        .findFirst()
        .orElse(NEVER);
  }

  /** Whether this unread branch neither ends by a cancellation, nor only waits for a timer. */
  private boolean winsForGood() {
    List<HistoryEntry> entries = journals.remaining(label);
    List<String> kinds = entries.stream().map(HistoryEntry::kind).toList();
    return (!kinds.contains("timer-fired") || !Collections.disjoint(kinds, ACTIONS))
        && entries.stream()
            .noneMatch(entry ->
                entry.kind().equals("branch-end")
                    && entry.value().startsWith(WorkflowCancelledException.class.getName()));
  }

  /** Continues or ends the hold on updates, after these branches have been read. */
  void onJoined(List<JournalCursor> branches) {
    if (branches.stream().anyMatch(branch -> branch.hasCarriedOn)) {
      carryOn();
    }
    holdsUpdates |= branches.stream().anyMatch(branch -> branch.holdsUpdates);
  }

  /** Records that a saga begins to compensate. */
  void holdUpdates() {
    holdsUpdates = true;
  }

  /** Records that the code opens a saga, or waits for something other than a step. */
  void carryOn() {
    holdsUpdates = false;
    hasCarriedOn = true;
  }

  void setMayPursue(boolean mayPursue) {
    this.mayPursue = mayPursue;
  }

  /** Whether the next entry has another owner than the last one that was certainly applied. */
  boolean hasNewOwner() {
    return appliedPosition > 0 && next().term() != journals.termAt(appliedPosition);
  }

  /** Returns a reader at the start of a branch of {@code fork}. */
  private JournalCursor branch(HistoryEntry fork, int number) {
    return new JournalCursor(
        journals, label + fork.position() + "." + number + ".", observedHash, latestMs);
  }

  boolean isAtEnd() {
    return journals.atEnd(label);
  }

  @Override
  public String toString() {
    return "branch " + label;
  }

  /** Returns the hash of all values observed so far. */
  long seen() {
    return observedHash;
  }

  /** Returns the number of accepted updates. */
  long updates() {
    return updates;
  }

  /** How many positions the journal has so far. */
  long length() {
    return journals.passed(label);
  }

  /** Records that an effect starts at the branch's next position, with this hash as its input. */
  EffectLedger.Place startEffect(long shown) {
    return journals.startEffect(label, shown);
  }

  /**
   * Records that the next position may hold the outcome of the effect that started at {@code
   * place}. Handlers may have run in between.
   */
  void continueEffect(EffectLedger.Place place) {
    journals.continueEffect(place);
  }

  /** Reads the branch's end, which must be its last journal entry. */
  HistoryEntry end(String kind) {
    HistoryEntry end = take(kind);
    require(isAtEnd(), "the journal of \"" + label + "\" has entries after its end");
    return end;
  }

  /** Replays a cancellation point: throws {@link Cancelled} if the next entry is a cancellation. */
  void cancellable() {
    if (next().kind().equals("cancel")) {
      journals.pass(label);
      throw new Cancelled();
    }
    if (!mayPursue) {
      journals.assumeNotArrived(label, appliedPosition, WorkflowRequests.END, NEVER);
    }
  }

  /** Marks all earlier positions as applied, which a wait or an effect requires. */
  void commits() {
    appliedPosition = length();
  }

  /** Records that the branch continues without running a handler. */
  void nothingToHandle() {
    if (handles()) {
      if (!holdsUpdates) {
        assumeNoMessage(WorkflowRequests.updateId(lastUpdate + 1));
      }
      assumeNoMessage(WorkflowRequests.noteId(lastNote + 1));
    }
  }

  /** Records that the branch waits or polls for a signal, and receives none. */
  void noSignal() {
    if (label.isEmpty()) {
      assumeNoMessage(WorkflowRequests.signalId(lastSignal + 1));
    }
  }

  private void assumeNoMessage(String requestId) {
    HistoryEntry event = journals.peek(label);
    boolean isTimer = event != null && event.kind().equals("timer-fired");
    journals.assumeNotArrived(label, appliedPosition, requestId, isTimer ? timerDueMs : NEVER);
  }

  HistoryEntry await(String... endKinds) {
    return Objects.requireNonNull(await(Long.MAX_VALUE, endKinds));
  }

  /**
   * Replays a wait, handling messages until an entry of a kind in {@code endKinds}. Returns null if
   * the update count reaches {@code targetUpdateCount} first.
   */
  @Nullable HistoryEntry await(long targetUpdateCount, String... endKinds) {
    carryOn();
    return awaitEvent(targetUpdateCount, List.of(endKinds));
  }

  private @Nullable HistoryEntry awaitEvent(long targetUpdateCount, List<String> awaited) {
    while (updates < targetUpdateCount) {
      if (!awaited.contains("child-end")) {
        // A child's end may be recorded while earlier outcomes are still in flight.
        commits();
      }
      cancellable();
      String kind = next().kind();
      if (isReceived(next())) {
        HistoryEntry signal = takeSignal();
        resume();
        return signal;
      }
      if (awaited.contains(kind) && !kind.equals("signal")) {
        nothingToHandle();
        if (awaited.contains("signal")) {
          noSignal();
        }
        return takeEvent(kind);
      }
      handled();
    }
    resume();
    return null;
  }

  /** Replays the messages that are handled between an event and the code after it. */
  private void resume() {
    // A wait for an update records only its messages, which would be mistaken for overtaking ones.
    // The run cannot end here if such a wait is ahead.
    if (updateWaitsAhead == 0) {
      var _ = handleOvertakingMessages();
      resumedAt = length();
      hashAtResumption = observedHash;
    }
  }

  void expectUpdateWaits(long count) {
    updateWaitsAhead = count;
  }

  /** Replays a wait for the next update, without a timeout. */
  void awaitUpdate() {
    updateWaitsAhead--;
    HistoryEntry unexpected = await(updates + 1);
    require(unexpected == null, "it waited for an update, and " + unexpected + " came");
  }

  /** Replays a wait that defers cancellation. */
  HistoryEntry awaitUncancellable(String end) {
    while (!next().kind().equals(end)) {
      if (!handleOvertakingMessages()) {
        handled();
      }
    }
    return takeEvent(end);
  }

  /** Reads an event after which the code resumes. */
  HistoryEntry takeEvent(String kind) {
    HistoryEntry event = take(kind);
    resume();
    return event;
  }

  /**
   * Replays the messages that have overtaken the run's end, if they are next. They are followed by
   * a timer that was never set.
   */
  private boolean handleOvertakingMessages() {
    boolean overtaken = kindAfterMessages().equals("timer-fired");
    if (overtaken) {
      handleInbox();
    }
    return overtaken;
  }

  /** Returns the kind of the entry after those of this branch's handlers, or an empty string. */
  private String kindAfterMessages() {
    if (!handles()) {
      return "";
    }
    List<String> ofHandlers = List.of("signal", "update", "assign", "answer", "branch-end");
    return journals.remaining(label).stream()
        .dropWhile(each -> ofHandlers.contains(each.kind()) && !isReceived(each))
        .map(HistoryEntry::kind)
        .findFirst()
        .orElse("");
  }

  /** Replays the handlers that run after the program has returned. */
  void handleRemainingMessages() {
    while (next().name().equals("handle remaining messages")) {
      take("compute");
      handleInbox();
    }
  }

  private void handleInbox() {
    while (!next().kind().equals("timer-fired")) {
      handled();
    }
    take("timer-fired");
  }

  /** Returns what {@code journalLength()} returns here. */
  long lengthSeenByCode() {
    return length() - journals.handlerEndsUpTo(length());
  }

  /** Replays a poll, and returns the signal or null. */
  @Nullable HistoryEntry poll() {
    if (isReceived(next())) {
      return takeSignal();
    }
    noSignal();
    take("no-signal");
    return null;
  }

  /** Whether the entry is a signal that the program receives explicitly, without a handler. */
  private static boolean isReceived(HistoryEntry entry) {
    return entry.kind().equals("signal") && entry.name().equals(Program.SIGNAL);
  }

  private HistoryEntry takeSignal() {
    HistoryEntry signal = take("signal");
    lastSignal = Long.parseLong(signal.value());
    return signal;
  }

  /** Replays the handler of the signal or update in the next entry. */
  void handled() {
    if (next().kind().equals("signal")) {
      HistoryEntry note = take("signal");
      lastNote = Long.parseLong(note.value());
      see(note.value());
      assigned(take("assign"));
    } else {
      replayUpdate();
    }
    HistoryEntry following = journals.peek(label);
    if (following != null && following.kind().equals("branch-end")) {
      take("branch-end");
    }
  }

  void replayUpdate() {
    HistoryEntry update = take("update");
    lastUpdate = Long.parseLong(update.value());
    if (Program.refuses(lastUpdate)) {
      HistoryEntry refusal = take("answer");
      require(
          refusal.value().startsWith(Program.Declined.class.getName()),
          "an update was not refused: " + refusal.value());
      journals.answered(Long.parseLong(update.value()), Program.REFUSED);
      return;
    }
    updates++;
    see(update.value());
    assigned(take("assign"));
    HistoryEntry answer = take("answer");
    require(
        answer.value().equals("" + observedHash),
        "an update returned " + answer.value() + ", not " + observedHash);
    journals.answered(Long.parseLong(update.value()), answer.value());
  }

  /** Whether this branch runs handlers. */
  boolean handles() {
    return label.isEmpty();
  }

  /** Checks that the entry assigns the current hash. */
  void assigned(HistoryEntry assigned) {
    require(
        assigned.value().equals("" + observedHash),
        "position "
            + label
            + assigned.position()
            + " assigns a wrong hash; expected "
            + observedHash);
  }

  /** Reads the next entry, and checks that it assigns this value. */
  void assigned(String value) {
    HistoryEntry assigned = take("assign");
    require(
        assigned.value().equals(value),
        "position " + label + assigned.position() + " does not assign " + value);
  }

  /** Folds an observed value into the hash. */
  void see(Object value) {
    observedHash = Program.see(observedHash, "" + value);
  }

  long timeAt(HistoryEntry entry) {
    long ms = Instant.parse(entry.value()).toEpochMilli();
    require(ms >= latestMs, "time goes back at position " + label + entry.position());
    return ms;
  }

  /** Replays the start of a timer, and returns its deadline. */
  long timer(Duration duration) {
    HistoryEntry set = take("timer-set");
    long deadlineMs = timeAt(set);
    require(
        deadlineMs >= latestMs + duration.toMillis(),
        "the timer of "
            + duration
            + " at position "
            + label
            + set.position()
            + " is too short: time was "
            + Instant.ofEpochMilli(latestMs));
    timerDueMs = deadlineMs;
    return deadlineMs;
  }

  void sleep(Duration duration) {
    long deadlineMs = timer(duration);
    fired(await("timer-fired"), deadlineMs);
  }

  /** Replays the wait between two attempts, which does not end a hold on updates. */
  void backOff(Duration duration) {
    long deadlineMs = timer(duration);
    fired(Objects.requireNonNull(awaitEvent(Long.MAX_VALUE, List.of("timer-fired"))), deadlineMs);
  }

  /** Replays the wait in which a saga receives a cancellation that a step has outlasted, if any. */
  void receiveDeferredCancellation() {
    if (journals.isAtZeroTimer(label)) {
      sleep(Duration.ZERO);
    }
  }

  /**
   * Replays the end of a saga's body. It throws {@link Cancelled} without an entry if the branch
   * has already lost.
   *
   * @param keepsLastStep whether the saga is kept unless its branch has lost a race for good
   */
  void endSaga(boolean keepsLastStep) {
    if (lostAt <= length() && (!keepsLastStep || lostForGoodAt <= length())) {
      throw new Cancelled();
    }
  }

  /** Returns whether the entry is a fired timer, and checks that it is not early. */
  boolean fired(HistoryEntry event, long deadlineMs) {
    if (!event.kind().equals("timer-fired")) {
      return false;
    }
    latestMs = timeAt(event);
    require(latestMs >= deadlineMs, "a timer fired early, at position " + label + event.position());
    return true;
  }

  /** The recorded wait that a total timeout, which started at this entry, does not include. */
  long postponedMs(HistoryEntry start) {
    return journals.postponedMs(label, start.position());
  }

  HistoryEntry now() {
    HistoryEntry read = take("now");
    latestMs = timeAt(read);
    return read;
  }
}
