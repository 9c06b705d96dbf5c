package io.raftoral.workflow.internal.engine.replica;

import io.raftoral.workflow.internal.engine.replica.InboxIndex.Header;
import io.raftoral.workflow.internal.engine.runtime.ShortLock;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.engine.state.model.RunHead;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.SequencedSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Decides which event the owner of a cooperative run records first if several are due, as after an
 * outage. Messages come first, in arrival order, and timers fire in the order of their deadlines.
 * Otherwise a timeout could win against the signal that arrived in time. An event does not wait for
 * messages that arrive after it is due. An update follows the cancellation of a race's losers, so
 * that its validator sees what the code does with the winner's result. Replay follows the journal,
 * so this order is not part of the format.
 *
 * <p>An event wakes only the branch that is next, so its cost does not depend on how many wait.
 */
final class EventOrder {
  private final Incarnation incarnation;
  private final RunHost host;

  /** The waits during which handlers may start, oldest first. */
  @GuardedByRun private final Map<BranchTurn, Waiter> dispatchers = new LinkedHashMap<>(2);

  /** The waits for a signal by its name, oldest first. */
  @GuardedByRun
  private final Map<String, SequencedMap<BranchTurn, Waiter>> receivers = new HashMap<>();

  /** The branches whose event has to follow an older message, or the exclusive handler. */
  @GuardedByRun private final Set<BranchTurn> postponed = new LinkedHashSet<>();

  /** The postponed branches whose event precedes later messages, in the order of those events. */
  @GuardedByRun private final SequencedSet<BranchTurn> overdue = new LinkedHashSet<>(2);

  /** The waits that a cancellation is about to end, whatever else happens. */
  @GuardedByRun private final SequencedSet<BranchTurn> losers = new LinkedHashSet<>(2);

  @GuardedByRun private final NavigableSet<Waiter> timers = new TreeSet<>(Waiter.BY_DEADLINE);
  @GuardedByRun private long nextSequence;

  /** A branch and the operation in which it waits. */
  record Waiter(BranchTurn turn, Operation operation, long sequence) {
    private static final Comparator<Waiter> BY_DEADLINE =
        Comparator.comparingLong(Waiter::deadlineMs).thenComparingLong(Waiter::sequence);

    private long deadlineMs() {
      return operation instanceof Operation.Wait wait ? wait.span().untilMs() : RunHead.NEVER;
    }

    /** Whether this is the engine's wait for an empty inbox, whose timer has always been due. */
    boolean drainsInbox() {
      return deadlineMs() == 0;
    }

    /** False for the waits that may defer a cancellation until messages have been handled. */
    private boolean endsOnCancel() {
      return operation instanceof Operation.Wait wait
          && wait.purpose() != Operation.Purpose.CHILD
          && !drainsInbox();
    }

    /** The signal that ends the wait, or empty. */
    private String signal() {
      return operation instanceof Operation.Wait wait && wait.purpose() == Operation.Purpose.SIGNAL
          ? wait.name()
          : "";
    }

    /**
     * False if the gate has closed during a side effect, which cannot be interrupted as a wait is.
     */
    boolean isCurrent() {
      return !(operation instanceof Operation.Effect
          && turn.branch().incarnation().handlerGate().isClosedFor(turn.branch()));
    }

    private boolean handles(String name) {
      return !signal().equals(name) && operation.signals().contains(name) && isCurrent();
    }
  }

  EventOrder(Incarnation incarnation) {
    this.incarnation = incarnation;
    host = incarnation.host();
  }

  Waiter add(BranchTurn turn, Operation operation) {
    try (ShortLock _ = host.hold()) {
      Waiter waiter = new Waiter(turn, operation, nextSequence++);
      boolean receives = !waiter.signal().isEmpty();
      if (receives) {
        receivers.computeIfAbsent(waiter.signal(), _ -> new LinkedHashMap<>(2)).put(turn, waiter);
      }
      if (operation.signals().size() > (receives ? 1 : 0)) {
        dispatchers.put(turn, waiter);
      }
      if (waiter.deadlineMs() != RunHead.NEVER) {
        timers.add(waiter);
      }
      noteIfCancelled(waiter);
      return waiter;
    }
  }

  /** Called by the holder of the turn when a wait begins, or its branch is cancelled. */
  void noteIfCancelled(Waiter waiter) {
    BranchCancellation cancellation = waiter.turn.branch().cancellation();
    if (waiter.endsOnCancel() && cancellation.isOwnCancelPending() && !cancellation.isPursuing()) {
      try (ShortLock _ = host.hold()) {
        losers.add(waiter.turn);
      }
    }
  }

  void remove(Waiter waiter) {
    try (ShortLock _ = host.hold()) {
      dispatchers.remove(waiter.turn);
      postponed.remove(waiter.turn);
      overdue.remove(waiter.turn);
      losers.remove(waiter.turn);
      timers.remove(waiter);
      SequencedMap<BranchTurn, Waiter> queue = receivers.get(waiter.signal());
      if (queue != null) {
        queue.remove(waiter.turn);
        if (queue.isEmpty()) {
          receivers.remove(waiter.signal());
        } else if (host.isActive()) {
          queue.firstEntry().getKey().pollAgain();
        }
      }
    }
  }

  /** Adds the names of the messages that some branch accepts. Requires the lock. */
  void addAcceptedMessages(Set<String> names) {
    names.addAll(receivers.keySet());
    dispatchers.values().stream()
        .filter(Waiter::isCurrent)
        .forEach(each -> names.addAll(each.operation.signals()));
  }

  @Nullable BranchTurn firstReceiver(String signal) {
    try (ShortLock _ = host.hold()) {
      SequencedMap<BranchTurn, Waiter> queue = receivers.get(signal);
      return queue == null ? null : queue.firstEntry().getKey();
    }
  }

  /**
   * Wakes the branches that may take a new message, and returns whether any may. Requires the lock.
   */
  boolean wakeListeners(String name) {
    BranchTurn receiver = firstReceiver(name);
    boolean accepted = receiver != null;
    if (receiver != null) {
      receiver.pollAgain();
    }
    for (Waiter each : dispatchers.values()) {
      if (each.handles(name)) {
        each.turn.pollAgain();
        accepted = true;
      }
    }
    return accepted;
  }

  /**
   * Called under the lock when the owner's turn becomes free. Wakes the branch that takes the
   * oldest message or, if there is none, the postponed branches.
   */
  void wakeNext(@Nullable BranchTurn exclusive) {
    if (postponed.isEmpty() && (exclusive == null || receivers.isEmpty())) {
      return;
    }
    Predicate<Waiter> competes = each -> exclusive == null || each.turn.handler() == exclusive;
    Header oldest = incarnation.inbox().peek(message -> listener(message, competes) != null);
    if (oldest == null) {
      for (Iterator<BranchTurn> all = postponed.iterator(); all.hasNext(); ) {
        BranchTurn turn = all.next();
        if (exclusive == null || turn.handler() == exclusive) {
          all.remove();
          turn.pollAgain();
        }
      }
      return;
    }
    while (exclusive == null
        && !overdue.isEmpty()
        && overdue.getFirst().lastMessageBeforeEvent() < oldest.sequence()) {
      overdue.removeFirst().pollAgain();
    }
    // A loser wakes the branches that follow it.
    boolean followsLoser = oldest.update() && exclusive == null && !losers.isEmpty();
    if (!followsLoser && oldest.sequence() <= host.lastVisibleSignal()) {
      Objects.requireNonNull(listener(oldest, competes)).pollAgain();
    }
  }

  boolean isPostponed(BranchTurn turn) {
    try (ShortLock _ = host.hold()) {
      return postponed.contains(turn);
    }
  }

  private void postpone(Waiter waiter) {
    try (ShortLock _ = host.hold()) {
      postponed.add(waiter.turn);
      if (waiter.turn.lastMessageBeforeEvent() != Long.MAX_VALUE) {
        overdue.add(waiter.turn);
      }
    }
  }

  /**
   * Returns the branch whose event must be recorded first, or null if there is none. That is the
   * waiter's own branch if it has to poll again. A waiter that does not follow a timer is postponed
   * until {@link #wakeNext}. Reads the store.
   *
   * @param exclusive the handler that currently keeps other branches from running, or null. Its own
   *     branches must not wait for the events of those branches
   */
  @Nullable BranchTurn predecessor(Waiter waiter, Outcome event, @Nullable BranchTurn exclusive) {
    try (ShortLock _ = host.hold()) {
      postponed.remove(waiter.turn);
    }
    if (event instanceof Outcome.Cancelled) {
      return null;
    }
    boolean inExclusiveHandler = exclusive != null && waiter.turn.handler() == exclusive;
    if (event instanceof Outcome.Received && exclusive != null && !inExclusiveHandler) {
      postpone(waiter);
      return exclusive;
    }
    if (event instanceof Outcome.Received received && received.entry().update()) {
      try (ShortLock _ = host.hold()) {
        if (exclusive == null && !losers.isEmpty()) {
          return losers.getFirst();
        }
      }
    }
    Predicate<Waiter> competes = other -> !inExclusiveHandler || other.turn.handler() == exclusive;
    Header oldest = oldestMessage(event, competes);
    if (oldest != null
        && !(event instanceof Outcome.Received)
        && !waiter.turn.isPrecededBy(oldest.sequence(), event)) {
      if (event instanceof Outcome.TimerFired fired
          && earlierTimer(waiter, fired.atMs(), competes) != null
          && listener(oldest, competes) == waiter.turn
          && delaysAnEvent(oldest)) {
        // The earlier timer may have been found due later, and wait for this branch's message.
        waiter.turn.forgetDueEvent();
        return waiter.turn;
      }
      oldest = null;
    }
    BranchTurn listener = oldest == null ? null : listener(oldest, competes);
    if (event instanceof Outcome.Received received
        && (oldest == null
            || listener == waiter.turn && oldest.sequence() == received.entry().sequence())) {
      return null;
    }
    if (listener != null) {
      postpone(waiter);
    }
    return listener == null && event instanceof Outcome.TimerFired fired
        ? earlierTimer(waiter, fired.atMs(), competes)
        : listener;
  }

  private boolean delaysAnEvent(Header message) {
    try (ShortLock _ = host.hold()) {
      return postponed.stream()
          .anyMatch(each -> message.sequence() <= each.lastMessageBeforeEvent());
    }
  }

  private @Nullable Header oldestMessage(Outcome event, Predicate<Waiter> competes) {
    try (ShortLock _ = host.hold()) {
      if (dispatchers.isEmpty() && receivers.isEmpty()) {
        return null;
      }
    }
    // A child's end is read from the store, which may be ahead of the run's notifications.
    long last = event instanceof Outcome.ChildEnded ? Long.MAX_VALUE : host.lastVisibleSignal();
    return incarnation.inbox().findHeader(last, message -> listener(message, competes) != null);
  }

  /** Returns the competing branch that accepts the message and has waited longest, or null. */
  private @Nullable BranchTurn listener(Header message, Predicate<Waiter> competes) {
    try (ShortLock _ = host.hold()) {
      Waiter oldest = null;
      for (Waiter each : dispatchers.values()) {
        if (each.handles(message.name()) && competes.test(each)) {
          oldest = each;
          break;
        }
      }
      Map<BranchTurn, Waiter> queue = message.update() ? null : receivers.get(message.name());
      if (queue != null) {
        for (Waiter each : queue.values()) {
          if (competes.test(each) && (oldest == null || each.sequence < oldest.sequence)) {
            return each.turn;
          }
        }
      }
      return oldest == null ? null : oldest.turn;
    }
  }

  private @Nullable BranchTurn earlierTimer(
      Waiter waiter, long firedMs, Predicate<Waiter> competes) {
    try (ShortLock _ = host.hold()) {
      if (firedMs < waiter.deadlineMs()) {
        // An operator has ended a backoff, which only the timers that are due precede.
        return timers.stream()
            .takeWhile(each -> each.deadlineMs() <= firedMs)
            .filter(competes)
            .findFirst()
            .map(Waiter::turn)
            .orElse(null);
      }
      Waiter earlier = timers.lower(waiter);
      while (earlier != null && !competes.test(earlier)) {
        earlier = timers.lower(earlier);
      }
      return earlier == null ? null : earlier.turn;
    }
  }
}
