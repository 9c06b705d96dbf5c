package io.raftoral.workflow.engine.run;

import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.engine.runtime.EngineRuntime;
import io.raftoral.workflow.engine.state.Command;
import io.raftoral.workflow.engine.state.Lending;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Places that a busy process passes from one of its side effects to the next, without a command. The group counts such a place as taken all
 * the while and one body has it at a time, so the limit holds as for any other.
 *
 * <p>How long a loan lasts is {@linkplain Lending the queue's word}. The process tells the group now and then who has the place, and gives
 * back those that it does not need. While the queue is full, most effects wait for them without asking: see {@link WaitingEffects}.
 *
 * <p>Places are known by the numbers that {@link Places} gives them, and guarded by its lock.
 */
final class LentPlaces {
  /** In place of a number. */
  static final long NONE = 0;

  /** How often {@link #sweep} is due. */
  static final long SWEEP_MS = 20;

  /** How long a loan lasts while others wait. Under load it takes about as long until the group knows that those of this process do not. */
  private static final long BRIEF_NANOS = 25_000_000;

  /** How long it lasts at most if the place has not served a {@linkplain WaitingEffects party} by then. */
  private static final long PARTY_NANOS = 250_000_000;

  /** How often the group is told who has a place. */
  private static final long REPORT_NANOS = 250_000_000;

  /** So many places stay spare though they are not used: one effect that finds none holds up all that come behind it. */
  private static final int RESERVE = 8;

  /** In which time effects are counted, to see whether the process is busy. */
  private static final long BUSY_NANOS = 100_000_000;

  /** What is left to {@link Places}. */
  interface Borrower extends WaitingEffects.Effects {
    /** Tells the group which effect has a place, and how often it was passed on. */
    void report(long number, Command.Ref run, String effect, long passes);

    /** Gives back a place that nobody has. */
    void giveBackSpare(long number);
  }

  private final EngineRuntime runtime;
  private final Borrower borrower;
  private final int busyEffects;
  private final Map<QueueEntry, Line> lines = new LinkedHashMap<>();
  private final Map<Long, Loan> loans = new LinkedHashMap<>();
  private boolean closed;

  /** For a process that is busy when so many effects want a place of one queue in a tenth of a second. */
  LentPlaces(EngineRuntime runtime, int busyEffects, Borrower borrower) {
    this.runtime = runtime;
    this.busyEffects = busyEffects;
    this.borrower = borrower;
  }

  /** The effects of this process with one queue and priority, and without a key. */
  private final class Line {
    final WaitingEffects waiting = new WaitingEffects(borrower);

    /** The one that was used last is at the end, so that those which are too many stay unused. */
    final ArrayDeque<Loan> spare = new ArrayDeque<>();

    final Set<Loan> loans = new LinkedHashSet<>();

    /** Whether effects that come are held back: the queue has no room, or had none a moment ago, and its places serve parties. */
    boolean isFull;

    long countedFromNanos;
    int effects;
    int effectsBefore;
  }

  private static final class Loan {
    final Line line;
    final long number;
    Lending lending = Lending.FREELY;

    /** Since when others wait, and how often it had been passed on by then. */
    long wantedNanos;

    long wantedPasses;
    long passes;
    long reportedNanos;

    /** Who has had it last, unless the group knows that. */
    Command.@Nullable Ref run;

    String effect = "";
    boolean spare;
    boolean spareAtSweep;

    Loan(Line line, long number, long nowNanos) {
      this.line = line;
      this.number = number;
      reportedNanos = nowNanos;
    }

    void lasts(Lending changed, long nowNanos) {
      if (lending == Lending.FREELY) {
        wantedNanos = nowNanos;
        wantedPasses = passes;
      }
      lending = changed;
    }

    boolean isOver(long nowNanos) {
      boolean serves = lending == Lending.TO_A_PARTY && !spare && passes - wantedPasses < WaitingEffects.PARTY - 1;
      return lending != Lending.FREELY && nowNanos - wantedNanos >= (serves ? PARTY_NANOS : BRIEF_NANOS);
    }
  }

  /** Whether an effect that waits so may find a place without asking, and before a party has had one. */
  boolean isQuick(QueueEntry entry) {
    Line line = lines.get(entry);
    return line != null && !line.loans.isEmpty() && !line.waiting.holdsAParty();
  }

  /** Whether there is anything to {@link #sweep}. */
  boolean needsSweep() {
    for (Line line : lines.values()) {
      if (line.isFull || line.waiting.hidesAny()) {
        return true;
      }
    }
    return !loans.isEmpty();
  }

  /** An effect wants a place. Returns a spare one, which it has from now on, or {@link #NONE}. */
  long take(QueueEntry entry, Command.Ref run, String effect) {
    if (!entry.key().isEmpty()) {
      return NONE;
    }
    long nowNanos = runtime.nanoTime();
    Line line = line(entry);
    count(line, nowNanos);
    for (Loan loan = line.spare.pollLast(); loan != null; loan = line.spare.pollLast()) {
      if (!loan.isOver(nowNanos)) {
        pass(loan, run, effect);
        return loan.number;
      }
      end(loan);
    }
    return NONE;
  }

  private static void count(Line line, long nowNanos) {
    long passedNanos = nowNanos - line.countedFromNanos;
    if (line.effects == 0 || passedNanos >= BUSY_NANOS) {
      line.effectsBefore = passedNanos < 2 * BUSY_NANOS ? line.effects : 0;
      line.effects = 0;
      line.countedFromNanos = nowNanos;
    }
    line.effects++;
  }

  private boolean isBusy(Line line, long nowNanos) {
    return nowNanos - line.countedFromNanos < 2 * BUSY_NANOS && Math.max(line.effects, line.effectsBefore) >= busyEffects;
  }

  /** An effect has asked the group under this number. */
  void asked(QueueEntry entry, long number) {
    if (entry.key().isEmpty()) {
      line(entry).waiting.asked(number);
    }
  }

  /** Whether an effect that has found no spare place is to be {@linkplain #holdBack held back}, and not to ask. */
  boolean isFull(QueueEntry entry) {
    Line line = entry.key().isEmpty() ? lines.get(entry) : null;
    return line != null && line.isFull;
  }

  /** An effect waits under this number, and has not asked. */
  void holdBack(QueueEntry entry, long number) {
    line(entry).waiting.holdBack(number, runtime.nanoTime());
  }

  /** The {@linkplain #firstWaiting first} effect does not wait for the answer to its question any more. Returns whether another one does. */
  boolean bequeaths(QueueEntry entry, long question) {
    return line(entry).waiting.bequeaths(question);
  }

  private Line line(QueueEntry entry) {
    return lines.computeIfAbsent(entry, _ -> new Line());
  }

  /** The queue lends its places so to the effects of a line. */
  private static void lends(Line line, Lending lending) {
    switch (lending) {
      case TO_A_PARTY -> {
        line.isFull |= !line.loans.isEmpty();
        line.waiting.askIfTooFew();
      }
      case FREELY -> line.isFull = line.waiting.askMore();
      case BRIEFLY, NOT -> {
        line.isFull = false;
        line.waiting.askAll();
      }
    }
  }

  /** The group has given a place. It is passed on if it may be, and this process is busy. */
  void given(QueueEntry entry, long number, Lending lending) {
    Line line = entry.key().isEmpty() ? lines.get(entry) : null;
    if (line == null || loans.containsKey(number)) {
      return;
    }
    long nowNanos = runtime.nanoTime();
    boolean lent = lending != Lending.NOT && !closed && isBusy(line, nowNanos);
    if (lent) {
      Loan loan = new Loan(line, number, nowNanos);
      loan.lasts(lending, nowNanos);
      loans.put(number, loan);
      line.loans.add(loan);
    }
    lends(line, lent ? lending : Lending.NOT);
  }

  /** A place was given to the heir of a question, of whom the group does not know. */
  void givenTo(long number, Command.Ref run, String effect) {
    Loan loan = loans.get(number);
    if (loan == null) {
      borrower.report(number, run, effect, 0);
    } else {
      loan.run = run;
      loan.effect = effect;
    }
  }

  /** A queue lends its places otherwise. Whoever has begun to wait for a spare one is not of this process, and gets it. */
  void changed(String queue, Lending lending) {
    long nowNanos = runtime.nanoTime();
    for (int priority = QueueEntry.FIRST; priority <= QueueEntry.LAST && !lines.isEmpty(); priority++) {
      Line line = lines.get(QueueEntry.in(queue).withPriority(priority));
      if (line == null) {
        continue;
      }
      for (Loan loan : List.copyOf(line.loans)) {
        if (lending == Lending.NOT || (lending != Lending.FREELY && loan.spare)) {
          end(loan);
        } else {
          loan.lasts(lending, nowNanos);
        }
      }
      lends(line, lending);
    }
  }

  /** Whether the effect that has this place may pass it on now. */
  boolean mayPass(long number) {
    Loan loan = loans.get(number);
    return loan != null && !loan.spare && !loan.isOver(runtime.nanoTime());
  }

  /** The number of the effect that is next to have such a place, or {@link #NONE}. */
  long firstWaiting(QueueEntry entry) {
    Line line = lines.get(entry);
    return line == null ? NONE : line.waiting.first();
  }

  /** Another effect has a place that {@linkplain #mayPass may be passed on}. */
  void pass(long number, Command.Ref run, String effect) {
    pass(loan(number), run, effect);
  }

  private static void pass(Loan loan, Command.Ref run, String effect) {
    loan.passes++;
    loan.run = run;
    loan.effect = effect;
    loan.spare = false;
    loan.spareAtSweep = false;
  }

  /** A place that {@linkplain #mayPass may be passed on} is kept for the next effect that comes. */
  void spare(long number) {
    Loan loan = loan(number);
    loan.spare = true;
    loan.line.spare.add(loan);
  }

  private Loan loan(long number) {
    Loan loan = loans.get(number);
    if (loan == null) {
      throw new IllegalStateException("place " + number + " is not lent");
    }
    return loan;
  }

  /** Ends the loans that are over or of no use, and tells the group of the others. */
  void sweep() {
    long nowNanos = runtime.nanoTime();
    for (Loan loan : List.copyOf(loans.values())) {
      if (loan.isOver(nowNanos) || !isBusy(loan.line, nowNanos) || (loan.spareAtSweep && loan.line.spare.size() > RESERVE)) {
        end(loan);
      } else if (nowNanos - loan.reportedNanos >= REPORT_NANOS) {
        loan.reportedNanos = nowNanos;
        report(loan);
      }
      loan.spareAtSweep = loan.spare;
    }
    for (Line line : lines.values()) {
      line.waiting.showOverdue(nowNanos);
      if (!isBusy(line, nowNanos)) {
        lends(line, Lending.NOT);
      }
    }
  }

  private void report(Loan loan) {
    if (loan.run != null) {
      borrower.report(loan.number, loan.run, loan.effect, loan.passes);
      loan.run = null;
    }
  }

  private void end(Loan loan) {
    forget(loan.number);
    if (loan.spare) {
      borrower.giveBackSpare(loan.number);
    }
  }

  /** A place is not passed on any more, if it was lent at all. */
  void forget(long number) {
    Loan loan = loans.remove(number);
    if (loan != null) {
      loan.line.loans.remove(loan);
      if (loan.spare) {
        loan.line.spare.remove(loan);
      }
      report(loan);
    }
  }

  /** No place that the process has now is passed on any more: the group may not count it. Those that are held back are left to the caller. */
  void endAll() {
    List.copyOf(loans.values()).forEach(this::end);
    lines.values().forEach(line -> line.isFull = false);
  }

  /** The same for good: what a process has when it ends is idle for long. */
  void close() {
    closed = true;
    endAll();
    askAll();
  }

  /** All effects ask that were held back. */
  void askAll() {
    lines.values().forEach(line -> line.waiting.askAll());
  }

  /** Lets go of what is known about effects that wait no more, and queues that are not used. */
  void tidy() {
    long nowNanos = runtime.nanoTime();
    lines.values().removeIf(line -> line.waiting.tidy() && line.loans.isEmpty() && !isBusy(line, nowNanos));
  }
}
