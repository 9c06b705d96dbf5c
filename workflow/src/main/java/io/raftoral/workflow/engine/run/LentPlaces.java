package io.raftoral.workflow.engine.run;

import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.engine.runtime.EngineRuntime;
import io.raftoral.workflow.engine.state.Command;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Places that a busy process passes from one of its side effects to the next, without a command. The group counts such a place as taken all
 * the while and one body has it at a time, so the limit holds as for any other.
 *
 * <p>A place is lent for a short time, which bounds how long others are overtaken and a changed queue goes unheeded. The process tells the
 * group who has it meanwhile, and gets more time if nobody waits. A place that nobody needs goes back soon.
 *
 * <p>Places are known by the numbers that {@link Places} gives them, and guarded by its lock.
 */
final class LentPlaces {
  /** In place of a number. */
  static final long NONE = 0;

  /** How often {@link #sweep} is due. A place goes back that was spare from one time to the next. */
  static final long SWEEP_MS = 20;

  private static final long LOAN_NANOS = 250_000_000;

  /** With how much time left more is asked for: enough for a commit under load. */
  private static final long RENEWAL_NANOS = 150_000_000;

  /** In which time effects are counted, to see whether the process is busy. */
  private static final long BUSY_NANOS = 100_000_000;

  /** What is left to {@link Places}. */
  interface Borrower {
    /** Whether an effect that has asked under this number still waits. */
    boolean waits(long number);

    /** Tells the group which effect has a place, and how often it was passed on. */
    void report(long number, Command.Ref run, String effect, long passes);

    /** Gives back a place that nobody has. */
    void giveBackSpare(long number);
  }

  private final EngineRuntime runtime;
  private final Borrower borrower;
  private final int busyEffects;
  private final Map<QueueEntry, Line> lines = new HashMap<>();
  private final Map<Long, Loan> loans = new LinkedHashMap<>();
  private boolean closed;

  /** For a process that is busy when so many effects want a place of one queue in a tenth of a second. */
  LentPlaces(EngineRuntime runtime, int busyEffects, Borrower borrower) {
    this.runtime = runtime;
    this.busyEffects = busyEffects;
    this.borrower = borrower;
  }

  /** The effects of this process with one queue and priority, and without a key. */
  private static final class Line {
    /** Numbers under which effects have asked, oldest first. Some wait no more. */
    final ArrayDeque<Long> asked = new ArrayDeque<>();

    /** The one that was used last is at the end, so that those which are too many stay unused. */
    final ArrayDeque<Loan> spare = new ArrayDeque<>();

    int loans;
    long countedFromNanos;
    int effects;
    int effectsBefore;
  }

  private static final class Loan {
    final Line line;
    final long number;
    long untilNanos;
    long passes;
    long reportedPasses;
    Command.@Nullable Ref run;
    String effect = "";
    boolean spare;
    boolean spareAtSweep;
    boolean renewing;
    boolean over;

    Loan(Line line, long number, long untilNanos) {
      this.line = line;
      this.number = number;
      this.untilNanos = untilNanos;
    }
  }

  /** Whether effects that wait so may find a place without asking. */
  boolean hasLoans(QueueEntry entry) {
    Line line = lines.get(entry);
    return line != null && line.loans > 0;
  }

  /** Whether there is anything to {@link #sweep}. */
  boolean hasLoans() {
    return !loans.isEmpty();
  }

  /** An effect wants a place. Returns a spare one, which it has from now on, or {@link #NONE}. */
  long take(QueueEntry entry, Command.Ref run, String effect) {
    if (!entry.key().isEmpty()) {
      return NONE;
    }
    long nowNanos = runtime.nanoTime();
    Line line = lines.computeIfAbsent(entry, _ -> new Line());
    count(line, nowNanos);
    for (Loan loan = line.spare.pollLast(); loan != null; loan = line.spare.pollLast()) {
      if (!loan.over && nowNanos - loan.untilNanos < 0) {
        pass(loan, run, effect);
        return loan.number;
      }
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
      Line line = lines.computeIfAbsent(entry, _ -> new Line());
      var _ = firstWaiting(line);
      line.asked.add(number);
    }
  }

  /** The group has given a place that may be passed on. It is, if this process is busy. */
  void lent(QueueEntry entry, long number) {
    Line line = lines.get(entry);
    long nowNanos = runtime.nanoTime();
    if (!closed && line != null && isBusy(line, nowNanos) && loans.putIfAbsent(number, new Loan(line, number, nowNanos + LOAN_NANOS)) == null) {
      line.loans++;
    }
  }

  /** The group lends a place for longer. */
  void renewed(long number) {
    Loan loan = loans.get(number);
    if (loan != null) {
      loan.untilNanos = runtime.nanoTime() + LOAN_NANOS;
      loan.renewing = false;
    }
  }

  /** Whether the effect that has this place may pass it on now. */
  boolean mayPass(long number) {
    Loan loan = loans.get(number);
    return loan != null && !loan.spare && runtime.nanoTime() - loan.untilNanos < 0;
  }

  /** The number of the effect that is next to have such a place, or {@link #NONE}. */
  long firstWaiting(QueueEntry entry) {
    Line line = lines.get(entry);
    return line == null ? NONE : firstWaiting(line);
  }

  private long firstWaiting(Line line) {
    while (!line.asked.isEmpty() && !borrower.waits(line.asked.getFirst())) {
      line.asked.removeFirst();
    }
    return line.asked.isEmpty() ? NONE : line.asked.getFirst();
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

  /** Ends the loans that are over or of no use, and asks for more time for the others. */
  void sweep() {
    long nowNanos = runtime.nanoTime();
    for (Loan loan : List.copyOf(loans.values())) {
      long leftNanos = loan.untilNanos - nowNanos;
      if (leftNanos <= 0 || loan.spareAtSweep) {
        end(loan);
      } else if (leftNanos <= RENEWAL_NANOS && !loan.renewing) {
        loan.renewing = report(loan);
      }
      loan.spareAtSweep = loan.spare;
    }
    lines.values().forEach(line -> line.spare.removeIf(loan -> loan.over));
  }

  /** Returns whether there was news. */
  private boolean report(Loan loan) {
    if (loan.run == null || loan.passes == loan.reportedPasses) {
      return false;
    }
    loan.reportedPasses = loan.passes;
    borrower.report(loan.number, loan.run, loan.effect, loan.passes);
    return true;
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
      loan.over = true;
      loan.line.loans--;
      var _ = report(loan);
    }
  }

  /** No place that the process has now is passed on any more: the group may not count it. */
  void endAll() {
    new ArrayList<>(loans.values()).forEach(this::end);
  }

  /** The same for good: what a process has when it ends is idle for long. */
  void close() {
    closed = true;
    endAll();
  }

  /** Lets go of what is known about effects that wait no more, and queues that are not used. */
  void tidy() {
    long nowNanos = runtime.nanoTime();
    lines.values().forEach(line -> line.asked.removeIf(number -> !borrower.waits(number)));
    lines.values().removeIf(line -> line.loans == 0 && line.asked.isEmpty() && !isBusy(line, nowNanos));
  }
}
