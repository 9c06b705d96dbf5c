package io.raftoral.workflow.engine.replica;

import io.raftoral.workflow.engine.runtime.ShortLock;
import io.raftoral.workflow.engine.state.model.Outcome;
import io.raftoral.workflow.engine.state.model.Outcome.InboxEntry;
import io.raftoral.workflow.engine.state.model.RunHead;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Decides which event the owner of a cooperative run records first if several are due, as after an
 * outage. Messages come first, in arrival order, and timers fire in the order of their deadlines.
 * Otherwise a timeout could win against the signal that arrived in time. Replay follows the
 * journal, so this order is not part of the format.
 */
final class EventOrder {
  private final Incarnation incarnation;
  private final RunHost host;

  /** The waits that accept messages, oldest first. */
  @GuardedByRun private final Map<BranchTurn, Waiter> listeners = new LinkedHashMap<>(2);

  @GuardedByRun private final NavigableSet<Waiter> timers = new TreeSet<>(Waiter.BY_DEADLINE);
  @GuardedByRun private long nextSequence;

  /** A branch and the operation in which it waits. */
  record Waiter(BranchTurn turn, Operation operation, long sequence) {
    private static final Comparator<Waiter> BY_DEADLINE =
        Comparator.comparingLong(Waiter::deadlineMs).thenComparingLong(Waiter::sequence);

    private long deadlineMs() {
      return operation instanceof Operation.Wait wait ? wait.span().untilMs() : RunHead.NEVER;
    }

    private boolean accepts(InboxEntry message) {
      boolean receives =
          operation instanceof Operation.Wait wait
              && wait.purpose() == Operation.Purpose.SIGNAL
              && wait.name().equals(message.name());
      return receives ? !message.update() : operation.signals().contains(message.name());
    }
  }

  EventOrder(Incarnation incarnation) {
    this.incarnation = incarnation;
    host = incarnation.host();
  }

  Waiter add(BranchTurn turn, Operation operation) {
    try (ShortLock _ = host.hold()) {
      Waiter waiter = new Waiter(turn, operation, nextSequence++);
      if (!operation.signals().isEmpty()) {
        listeners.put(turn, waiter);
      }
      if (waiter.deadlineMs() != RunHead.NEVER) {
        timers.add(waiter);
      }
      return waiter;
    }
  }

  void remove(Waiter waiter) {
    try (ShortLock _ = host.hold()) {
      listeners.remove(waiter.turn);
      timers.remove(waiter);
    }
  }

  /** Adds the names of the messages that some branch accepts. Requires the lock. */
  void addAcceptedMessages(Set<String> names) {
    listeners.values().forEach(each -> names.addAll(each.operation.signals()));
  }

  /** Wakes the branches that accept messages. Requires the lock. */
  void wakeListeners() {
    listeners.keySet().forEach(turn -> turn.branch().wakeUp());
  }

  /**
   * Returns the branch whose event must be recorded first, or null if there is none. That is the
   * waiter's own branch if it has to poll again. Reads the store.
   *
   * @param exclusive the handler that currently keeps other branches from running, or null. Its own
   *     branches must not wait for the events of those branches
   */
  @Nullable BranchTurn predecessor(Waiter waiter, Outcome event, @Nullable BranchTurn exclusive) {
    if (event instanceof Outcome.Cancelled) {
      return null;
    }
    boolean inExclusiveHandler = exclusive != null && waiter.turn.handler() == exclusive;
    if (event instanceof Outcome.Received && exclusive != null && !inExclusiveHandler) {
      return exclusive;
    }
    Predicate<Waiter> competes = other -> !inExclusiveHandler || other.turn.handler() == exclusive;
    InboxEntry oldest = oldestMessage(event, competes);
    BranchTurn listener = oldest == null ? null : listener(oldest, competes);
    if (event instanceof Outcome.Received received
        && (oldest == null
            || listener == waiter.turn && oldest.sequence() == received.entry().sequence())) {
      return null;
    }
    return listener == null && event instanceof Outcome.TimerFired fired
        ? earlierTimer(waiter, fired.atMs(), competes)
        : listener;
  }

  private @Nullable InboxEntry oldestMessage(Outcome event, Predicate<Waiter> competes) {
    try (ShortLock _ = host.hold()) {
      if (listeners.isEmpty()) {
        return null;
      }
    }
    Predicate<InboxEntry> isDeliverable =
        message ->
            listener(message, competes) != null
                && incarnation.isSignalUnclaimed(message.sequence());
    // A child's end is read from the store, which may be ahead of the run's notifications.
    return event instanceof Outcome.ChildEnded
        ? host.findStoredSignal(isDeliverable)
        : host.findSignal(isDeliverable);
  }

  private @Nullable BranchTurn listener(InboxEntry message, Predicate<Waiter> competes) {
    try (ShortLock _ = host.hold()) {
      for (Waiter each : listeners.values()) {
        if (each.accepts(message) && competes.test(each)) {
          return each.turn;
        }
      }
      return null;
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
