package io.raftoral.workflow.engine.limiter;

import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.engine.runtime.EngineRuntime;
import io.raftoral.workflow.engine.state.model.Command;
import io.raftoral.workflow.engine.state.model.Lending;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Caches queue permits so that a busy process can pass them from one side effect to the next without a command. The
 * group counts a cached permit as taken, and only one body uses it at a time, so the queue's limit still holds.
 *
 * <p>The queue {@linkplain Lending decides} how long a permit may be cached. The process periodically reports which
 * effect holds each permit, and releases the permits it does not need. While the queue is full, most effects wait for
 * a cached permit without sending a request: see {@link WaitingEffects}.
 *
 * <p>Permits are identified by the numbers that {@link Places} assigns. All state is guarded by its lock.
 */
final class LentPlaces {
  /** Stands for "no permit" or "no request". */
  static final long NONE = 0;

  /** The interval between calls to {@link #sweep}. */
  static final long SWEEP_MS = 20;

  /**
   * How long a permit stays cached under contention. Under load the group needs about this long to learn that this
   * process's effects are no longer waiting.
   */
  private static final long BRIEF_NANOS = 25_000_000;

  /** The longest that a permit stays cached in order to serve a {@linkplain WaitingEffects batch}. */
  private static final long PARTY_NANOS = 250_000_000;

  /** The interval at which a permit's current holder is reported to the group. */
  private static final long REPORT_NANOS = 250_000_000;

  /** The number of idle permits to keep. An effect that finds none delays all the effects behind it. */
  private static final int RESERVE = 8;

  /** The window in which effects are counted to decide whether the process is busy. */
  private static final long BUSY_NANOS = 100_000_000;

  /** The operations that {@link Places} performs for the cache. */
  interface Borrower extends WaitingEffects.Effects {
    /** Reports to the group which effect holds a permit, and how often the permit was passed on. */
    void report(long number, Command.Ref run, String effect, long passes);

    /** Releases an idle permit. */
    void giveBackSpare(long number);
  }

  private final EngineRuntime runtime;
  private final Borrower borrower;
  private final int busyEffects;
  private final Map<QueueEntry, Line> lines = new LinkedHashMap<>();
  private final Map<Long, Loan> loans = new LinkedHashMap<>();
  private boolean closed;

  /** Creates a cache that is used once {@code busyEffects} effects request a permit of one queue within 100 ms. */
  LentPlaces(EngineRuntime runtime, int busyEffects, Borrower borrower) {
    this.runtime = runtime;
    this.busyEffects = busyEffects;
    this.borrower = borrower;
  }

  /** The cached permits and waiting effects of one queue and priority. Effects with a key are excluded. */
  private final class Line {
    final WaitingEffects waiting = new WaitingEffects(borrower);

    /** Idle permits, used in LIFO order so that surplus permits stay unused. */
    final ArrayDeque<Loan> spare = new ArrayDeque<>();

    final Set<Loan> loans = new LinkedHashSet<>();

    /** Whether new effects defer their requests: the queue is or just was full, and its permits serve batches. */
    boolean isFull;

    long countedFromNanos;
    int effects;
    int effectsBefore;
  }

  private static final class Loan {
    final Line line;
    final long number;
    Lending lending = Lending.FREELY;

    /** When contention began. The next field is the number of passes at that time. */
    long wantedNanos;

    long wantedPasses;
    long passes;
    long reportedNanos;

    /** The run that last held the permit; null if that has been reported. */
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

  /** Returns whether an effect is likely to get a cached permit with less than a batch waiting ahead of it. */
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

  /** Counts an effect that needs a permit, and assigns an idle permit to it. Returns its number, or {@link #NONE}. */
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

  /** Records that an effect has sent the request with this number. */
  void asked(QueueEntry entry, long number) {
    if (entry.key().isEmpty()) {
      line(entry).waiting.asked(number);
    }
  }

  /** Returns whether an effect that found no idle permit should {@linkplain #holdBack defer} its request. */
  boolean isFull(QueueEntry entry) {
    Line line = entry.key().isEmpty() ? lines.get(entry) : null;
    return line != null && line.isFull;
  }

  /** Records that an effect waits under this number without having sent a request. */
  void holdBack(QueueEntry entry, long number) {
    line(entry).waiting.holdBack(number, runtime.nanoTime());
  }

  /** Transfers the request of the {@linkplain #firstWaiting first} effect to another. Returns whether one took it. */
  boolean bequeaths(QueueEntry entry, long question) {
    return line(entry).waiting.bequeaths(question);
  }

  private Line line(QueueEntry entry) {
    return lines.computeIfAbsent(entry, _ -> new Line());
  }

  /** Adjusts the deferral of requests to the queue's lending mode. */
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

  /** Caches a granted permit if the queue allows it and this process is busy. */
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

  /** Notes the actual holder of a permit that was granted to an inherited request, for reporting to the group. */
  void givenTo(long number, Command.Ref run, String effect) {
    Loan loan = loans.get(number);
    if (loan == null) {
      borrower.report(number, run, effect, 0);
    } else {
      loan.run = run;
      loan.effect = effect;
    }
  }

  /** Applies a queue's new lending mode. Under contention, idle permits are released for other processes. */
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

  /** Returns whether the holder of this permit may pass it on now. */
  boolean mayPass(long number) {
    Loan loan = loans.get(number);
    return loan != null && !loan.spare && !loan.isOver(runtime.nanoTime());
  }

  /** Returns the number of the effect that is next to receive a cached permit, or {@link #NONE}. */
  long firstWaiting(QueueEntry entry) {
    Line line = lines.get(entry);
    return line == null ? NONE : line.waiting.first();
  }

  /** Assigns a permit that {@linkplain #mayPass may be passed on} to another effect. */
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

  /** Keeps a permit that {@linkplain #mayPass may be passed on} for the next effect. */
  void spare(long number) {
    Loan loan = loan(number);
    loan.spare = true;
    loan.line.spare.add(loan);
  }

  private Loan loan(long number) {
    Loan loan = loans.get(number);
    if (loan == null) {
      throw new IllegalStateException("permit " + number + " is not cached");
    }
    return loan;
  }

  /** Evicts expired and unneeded permits, and reports the holders of the others. */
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

  /** Removes a permit from the cache, if it is cached, without releasing it. */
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

  /** Evicts all permits, because the group may no longer count them. The caller handles deferred requests. */
  void endAll() {
    List.copyOf(loans.values()).forEach(this::end);
    lines.values().forEach(line -> line.isFull = false);
  }

  /** Disables the cache permanently: permits that a process holds when it exits stay unused for a long time. */
  void close() {
    closed = true;
    endAll();
    askAll();
  }

  /** Sends all deferred requests. */
  void askAll() {
    lines.values().forEach(line -> line.waiting.askAll());
  }

  /** Removes the effects that no longer wait and the queues that are unused. */
  void tidy() {
    long nowNanos = runtime.nanoTime();
    lines.values().removeIf(line -> line.waiting.tidy() && line.loans.isEmpty() && !isBusy(line, nowNanos));
  }
}
