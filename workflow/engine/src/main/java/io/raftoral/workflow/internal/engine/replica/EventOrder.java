package io.raftoral.workflow.internal.engine.replica;

import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.internal.engine.replica.InboxIndex.Header;
import io.raftoral.workflow.internal.engine.runtime.ShortLock;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.engine.state.model.RunHead;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.state.store.StateReader;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.SequencedSet;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Decides which event the owner of a cooperative run records first if several are due, as after an
 * outage or behind slow handlers. Events take effect in the order of the log: a message has the
 * time of its arrival, a timer its deadline, and a child the time of its end. A message wins a tie,
 * and one that no branch accepts delays nothing. It follows the cancellation of a race's waiting
 * losers, so that the winner takes effect first. Replay follows the journal, so this order is not
 * part of the format.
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

  /** The branches whose message follows the event of another branch, which will wake them. */
  @GuardedByRun private final Set<BranchTurn> following = new HashSet<>(2);

  /** The waits for a timer, or for a child that is known to have ended. */
  @GuardedByRun private final NavigableMap<Due, Waiter> events = new TreeMap<>();

  /** The waits for a child, by its workflow ID. */
  @GuardedByRun private final Map<String, Waiter> children = new HashMap<>(2);

  /** The waits whose child may have ended since the store was last asked. */
  @GuardedByRun private final SequencedSet<Waiter> unchecked = new LinkedHashSet<>(2);

  @GuardedByRun private long nextSequence;

  /** When a wait's event is due. Ties are in the order of the waits. */
  private record Due(long timeMs, long sequence) implements Comparable<Due> {
    @Override
    public int compareTo(Due other) {
      return timeMs == other.timeMs
          ? Long.compare(sequence, other.sequence)
          : Long.compare(timeMs, other.timeMs);
    }
  }

  /** A branch and the operation in which it waits. */
  static final class Waiter {
    private final BranchTurn turn;
    private final Operation operation;

    /** Its key in {@link #events}, unless the time is {@link RunHead#NEVER}. */
    @GuardedByRun private Due due;

    private Waiter(BranchTurn turn, Operation operation, long sequence) {
      this.turn = turn;
      this.operation = operation;
      due = new Due(RunHead.NEVER, sequence);
    }

    Operation operation() {
      return operation;
    }

    long deadlineMs() {
      return operation instanceof Operation.Wait wait ? wait.span().untilMs() : RunHead.NEVER;
    }

    /** Whether this is the engine's wait for an empty inbox, whose timer follows every message. */
    boolean drainsInbox() {
      return deadlineMs() == 0;
    }

    /** False for the waits that may defer a cancellation until messages have been handled. */
    private boolean endsOnCancel() {
      return operation instanceof Operation.Wait && child().isEmpty() && !drainsInbox();
    }

    /** The workflow ID of the awaited child, or empty. */
    private String child() {
      return operation instanceof Operation.Wait wait && wait.purpose() == Operation.Purpose.CHILD
          ? wait.name()
          : "";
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
      if (!waiter.drainsInbox()) {
        advance(waiter, waiter.deadlineMs());
      }
      if (!waiter.child().isEmpty()) {
        children.putIfAbsent(waiter.child(), waiter);
        unchecked.add(waiter);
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

  /** Requires the lock. */
  private void advance(Waiter waiter, long dueMs) {
    if (dueMs < waiter.due.timeMs) {
      events.remove(waiter.due);
      waiter.due = new Due(dueMs, waiter.due.sequence);
      events.put(waiter.due, waiter);
    }
  }

  /** Requires the lock. */
  void onChildEnded(String child) {
    Waiter waiter = children.get(child);
    if (waiter != null) {
      unchecked.add(waiter);
    }
  }

  /** Finds the children that have ended, even if their branches have yet to notice. */
  private void checkChildren() {
    while (true) {
      Waiter waiter;
      try (ShortLock _ = host.hold()) {
        if (unchecked.isEmpty()) {
          return;
        }
        waiter = unchecked.removeFirst();
      }

      long endedMs = endedMs(waiter);
      try (ShortLock _ = host.hold()) {
        advance(waiter, endedMs);
      }
    }
  }

  /** When the awaited child has ended; {@link RunHead#NEVER} if unknown. Reads the store. */
  long endedMs(Waiter waiter) {
    StateReader reader = waiter.turn.branch().services().reader();
    RunInfo child = reader.info(waiter.child());
    // The ID may still belong to an earlier child, which a start in flight is about to replace.
    RunHead head =
        child == null
                || child.origin().parent() != host.info().family()
                || reader.isChildFromBeforeRestart(host.info(), child)
            ? null
            : reader.headOrNull(child.slot(), child.run());
    return head != null && head.status().ended() && head.status() != RunStatus.CONTINUED_AS_NEW
        ? head.endedMs()
        : RunHead.NEVER;
  }

  /** Wakes the branches that may start a handler. Requires the lock. */
  void wakeDispatchers() {
    if (host.isActive()) {
      dispatchers.keySet().forEach(BranchTurn::pollAgain);
    }
  }

  void remove(Waiter waiter) {
    try (ShortLock _ = host.hold()) {
      dispatchers.remove(waiter.turn);
      postponed.remove(waiter.turn);
      overdue.remove(waiter.turn);
      following.remove(waiter.turn);
      losers.remove(waiter.turn);
      events.remove(waiter.due);
      children.remove(waiter.child(), waiter);
      unchecked.remove(waiter);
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
        && !precedes(oldest, overdue.getFirst().dueMs())) {
      overdue.removeFirst().pollAgain();
    }
    BranchTurn listener = Objects.requireNonNull(listener(oldest, competes));
    if (oldest.sequence() <= host.lastVisibleSignal() && !following.contains(listener)) {
      listener.pollAgain();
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
      if (waiter.turn.dueMs() != RunHead.NEVER && waiter.operation instanceof Operation.Wait) {
        overdue.add(waiter.turn);
      }
    }
  }

  /**
   * Returns the branch whose event must be recorded first, or null if there is none. That is the
   * waiter's own branch if it has to poll again. A waiter that follows a message is postponed until
   * {@link #wakeNext}. Reads the store.
   *
   * @param exclusive the handler that currently keeps other branches from running, or null. Its own
   *     branches must not wait for the events of those branches
   */
  @Nullable BranchTurn predecessor(Waiter waiter, Outcome event, @Nullable BranchTurn exclusive) {
    try (ShortLock _ = host.hold()) {
      postponed.remove(waiter.turn);
      following.remove(waiter.turn);
    }
    if (event instanceof Outcome.Cancelled) {
      return null;
    }
    boolean inExclusiveHandler = exclusive != null && waiter.turn.handler() == exclusive;
    if (event instanceof Outcome.Received && exclusive != null && !inExclusiveHandler) {
      postpone(waiter);
      return exclusive;
    }
    Predicate<Waiter> competes = other -> !inExclusiveHandler || other.turn.handler() == exclusive;
    Header oldest = oldestMessage(event, competes);
    BranchTurn listener = oldest == null ? null : listener(oldest, competes);
    if (event instanceof Outcome.Received received) {
      if (oldest == null) {
        return null;
      }
      if (listener == waiter.turn && oldest.sequence() == received.entry().sequence()) {
        return eventBefore(oldest, waiter, competes);
      }
    } else {
      long dueMs = waiter.turn.onEventDue(event);
      if (oldest == null || !precedes(oldest, dueMs)) {
        return waiter.drainsInbox() ? null : eventBefore(dueAt(waiter, dueMs), competes);
      }
    }

    if (listener != null) {
      postpone(waiter);
    }
    return listener;
  }

  private boolean precedes(Header message, long dueMs) {
    return host.precedes(message.sequence(), message.arrivedMs(), dueMs);
  }

  private Due dueAt(Waiter waiter, long dueMs) {
    try (ShortLock _ = host.hold()) {
      return new Due(dueMs, waiter.due.sequence);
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
          if (competes.test(each) && (oldest == null || each.due.sequence < oldest.due.sequence)) {
            return each.turn;
          }
        }
      }
      return oldest == null ? null : oldest.turn;
    }
  }

  private @Nullable BranchTurn eventBefore(
      Header message, Waiter listener, Predicate<Waiter> competes) {
    // A timer that this node's clock has not reached could not fire.
    long untilMs = Math.min(message.arrivedMs(), listener.turn.branch().services().clock().nowMs());
    BranchTurn earlier = precedes(message, 0) ? null : eventBefore(new Due(untilMs, -1), competes);
    try (ShortLock _ = host.hold()) {
      if (earlier == null && listener.turn.turns().exclusive() == null && !losers.isEmpty()) {
        earlier = losers.getFirst();
      }
      if (earlier != null) {
        following.add(listener.turn);
      }
      return earlier;
    }
  }

  /** Returns the competing branch whose timer or child is the last before this time, or null. */
  private @Nullable BranchTurn eventBefore(Due due, Predicate<Waiter> competes) {
    checkChildren();
    try (ShortLock _ = host.hold()) {
      for (Waiter earlier : events.headMap(due, false).descendingMap().values()) {
        if (competes.test(earlier)) {
          if (postponed.contains(earlier.turn)) {
            earlier.turn.pollAgain();
          }
          return earlier.turn;
        }
      }
      return null;
    }
  }
}
