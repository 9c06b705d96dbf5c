package io.raftoral.simulation.linearizability;

import io.raftoral.simulation.linearizability.LinearizabilityChecker.CheckResult.Verdict;
import io.raftoral.simulation.linearizability.Model.Operation;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a history is linearizable (Herlihy and Wing, 1990): whether each operation can be
 * given one instant between its call and its response, so that the responses are those of the
 * {@link Model} run in the order of these instants.
 *
 * <p>The search is that of Wing and Gong (1993): try every operation that may come first, undo, try
 * the next. With Lowe's memoization (2016) a set of linearized operations together with a state is
 * never visited twice. Partitions of the model are checked one by one. An operation without a
 * response may be linearized anywhere after its call, or never.
 *
 * <p>The problem is NP-complete, so the search has a budget. The budget counts steps of the model
 * instead of time, so that the verdict does not depend on the machine.
 */
public final class LinearizabilityChecker {
  /** The default limit on search steps. */
  public static final long DEFAULT_BUDGET_STEPS = 20_000_000;

  private static final int SHOWN_OPERATIONS = 12;

  private final long budgetSteps;

  /** A checker with the default budget. */
  public LinearizabilityChecker() {
    this(DEFAULT_BUDGET_STEPS);
  }

  /**
   * A checker that gives up after this many steps.
   *
   * @param budgetSteps positive; for the whole history
   */
  public LinearizabilityChecker(long budgetSteps) {
    if (budgetSteps < 1) {
      throw new IllegalArgumentException("the budget must be positive, but is " + budgetSteps);
    }
    this.budgetSteps = budgetSteps;
  }

  /**
   * Checks a history, whose operations may be in any order. An illegal partition takes precedence
   * over undecided ones.
   */
  public <S, I, O> CheckResult check(Model<S, I, O> model, List<Operation<I, O>> history) {
    Map<Object, List<Operation<I, O>>> parts = new LinkedHashMap<>();
    for (Operation<I, O> operation : history) {
      parts.computeIfAbsent(model.part(operation.input()), key -> new ArrayList<>()).add(operation);
    }
    long steps = 0;
    boolean undecided = false;
    for (Map.Entry<Object, List<Operation<I, O>>> part : parts.entrySet()) {
      Search<S, I, O> search = new Search<>(model, part.getValue(), budgetSteps - steps);
      Verdict verdict = search.run();
      steps += search.steps;
      if (verdict == Verdict.ILLEGAL) {
        return new CheckResult(verdict, search.explain(part.getKey()), steps);
      }
      undecided |= verdict == Verdict.UNKNOWN;
    }
    return new CheckResult(undecided ? Verdict.UNKNOWN : Verdict.LINEARIZABLE, null, steps);
  }

  /**
   * A call or a return in the timeline, doubly linked so that an operation can be taken out and put
   * back in O(1).
   */
  private static final class TimelineEntry {
    final int operation;
    final long timeNanos;
    final boolean call;
    @Nullable TimelineEntry match;
    @Nullable TimelineEntry previous;
    @Nullable TimelineEntry next;

    TimelineEntry(int operation, long timeNanos, boolean call) {
      this.operation = operation;
      this.timeNanos = timeNanos;
      this.call = call;
    }
  }

  private record Visited<S>(BitSet linearized, S state) {}

  private record Choice<S>(TimelineEntry call, S before) {}

  private static final class Search<S, I, O> {
    private final Model<S, I, O> model;
    private final List<Operation<I, O>> operations;
    private final long budget;
    private final TimelineEntry head = new TimelineEntry(-1, Long.MIN_VALUE, false);
    private final TimelineEntry pendingHead = new TimelineEntry(-1, Long.MIN_VALUE, false);
    private final Set<Visited<S>> visited = new HashSet<>();
    private final ArrayDeque<Choice<S>> choices = new ArrayDeque<>();
    private List<Integer> deepestOrder = List.of();
    private @Nullable S deepestState;
    private int deepestBlocked = -1;
    private int deepestAnswered = -1;
    long steps;

    Search(Model<S, I, O> model, List<Operation<I, O>> operations, long budget) {
      this.model = model;
      this.operations = operations;
      this.budget = budget;
    }

    Verdict run() {
      int unanswered = link();
      int answered = operations.size() - unanswered;
      int remaining = answered;
      S state = model.initial();
      BitSet linearized = new BitSet(operations.size());
      TimelineEntry entry = firstCandidate();
      while (remaining > 0) {
        if (entry != null) {
          if (++steps > budget) {
            return Verdict.UNKNOWN;
          }
          Operation<I, O> operation = operations.get(entry.operation);
          Optional<S> after = step(state, operation);
          // Skip a pending operation that changes nothing: it may as well never happen.
          boolean noOp = operation.pending() && after.isPresent() && after.get().equals(state);
          if (after.isPresent() && !noOp && visit(linearized, entry.operation, after.get())) {
            choices.push(new Choice<>(entry, state));
            state = after.get();
            linearized.set(entry.operation);
            removeOperation(entry);
            remaining -= operation.pending() ? 0 : 1;
            entry = firstCandidate();
          } else {
            entry = nextCandidate(entry);
          }
          continue;
        }
        // No remaining call can be linearized before the next return. Backtrack.
        recordIfDeepest(state, firstReturn(), answered - remaining);
        if (choices.isEmpty()) {
          return Verdict.ILLEGAL;
        }
        Choice<S> choice = choices.pop();
        state = choice.before();
        linearized.clear(choice.call().operation);
        restoreOperation(choice.call());
        remaining += operations.get(choice.call().operation).pending() ? 0 : 1;
        entry = nextCandidate(choice.call());
      }
      return Verdict.LINEARIZABLE;
    }

    /** Returns the first candidate. Completed operations are tried before pending ones. */
    private @Nullable TimelineEntry firstCandidate() {
      return head.next != null && head.next.call ? head.next : firstPending(pendingHead.next);
    }

    private @Nullable TimelineEntry nextCandidate(TimelineEntry call) {
      if (call.match == null) {
        return firstPending(call.next);
      }
      return call.next != null && call.next.call ? call.next : firstPending(pendingHead.next);
    }

    /**
     * Pending calls have a separate list. They are candidates if they began before the next return.
     */
    private @Nullable TimelineEntry firstPending(@Nullable TimelineEntry from) {
      TimelineEntry limit = firstReturn();
      return from != null && limit != null && from.timeNanos <= limit.timeNanos ? from : null;
    }

    private @Nullable TimelineEntry firstReturn() {
      TimelineEntry entry = head.next;
      while (entry != null && entry.call) {
        entry = entry.next;
      }
      return entry;
    }

    private Optional<S> step(S state, Operation<I, O> operation) {
      O output = operation.output();
      return output == null
          ? Optional.of(model.stepUnknown(state, operation.input()))
          : model.step(state, operation.input(), output);
    }

    private boolean visit(BitSet linearized, int operation, S after) {
      BitSet now = (BitSet) linearized.clone();
      now.set(operation);
      return visited.add(new Visited<>(now, after));
    }

    /**
     * Builds the timeline. At equal times calls precede returns, which is more permissive. Returns
     * the number of operations without a response.
     */
    private int link() {
      List<TimelineEntry> entries = new ArrayList<>(2 * operations.size());
      int unanswered = 0;
      for (int i = 0; i < operations.size(); i++) {
        Operation<I, O> operation = operations.get(i);
        TimelineEntry call = new TimelineEntry(i, operation.callNanos(), true);
        entries.add(call);
        if (operation.pending()) {
          unanswered++;
        } else {
          TimelineEntry answer = new TimelineEntry(i, operation.returnNanos(), false);
          call.match = answer;
          entries.add(answer);
        }
      }
      entries.sort(
          Comparator.<TimelineEntry>comparingLong(m -> m.timeNanos)
              .thenComparingInt(m -> m.call ? 0 : 1)
              .thenComparingInt(m -> m.operation));
      TimelineEntry last = head;
      TimelineEntry lastPending = pendingHead;
      for (TimelineEntry entry : entries) {
        boolean pending = entry.call && entry.match == null;
        TimelineEntry before = pending ? lastPending : last;
        before.next = entry;
        entry.previous = before;
        if (pending) {
          lastPending = entry;
        } else {
          last = entry;
        }
      }
      return unanswered;
    }

    private static void removeOperation(TimelineEntry call) {
      unlink(call);
      if (call.match != null) {
        unlink(call.match);
      }
    }

    private static void restoreOperation(TimelineEntry call) {
      if (call.match != null) {
        relink(call.match);
      }
      relink(call);
    }

    private static void unlink(TimelineEntry entry) {
      TimelineEntry previous = entry.previous;
      if (previous != null) {
        previous.next = entry.next;
      }
      if (entry.next != null) {
        entry.next.previous = previous;
      }
    }

    private static void relink(TimelineEntry entry) {
      if (entry.previous != null) {
        entry.previous.next = entry;
      }
      if (entry.next != null) {
        entry.next.previous = entry;
      }
    }

    private void recordIfDeepest(S state, @Nullable TimelineEntry blocked, int answeredSoFar) {
      if (answeredSoFar > deepestAnswered) {
        deepestAnswered = answeredSoFar;
        deepestState = state;
        deepestBlocked = blocked == null ? -1 : blocked.operation;
        List<Integer> order = new ArrayList<>(choices.size());
        choices.descendingIterator().forEachRemaining(choice -> order.add(choice.call().operation));
        deepestOrder = order;
      }
    }

    /** Describes the longest partial linearization, and the operation that cannot follow it. */
    String explain(Object part) {
      StringBuilder text = new StringBuilder();
      text.append("part ").append(part).append(": no order explains all answers\n");
      text.append("  longest explanation: ").append(deepestAnswered).append(" answers");
      int from = Math.max(0, deepestOrder.size() - SHOWN_OPERATIONS);
      text.append(from > 0 ? ", the last of them:\n" : ":\n");
      for (int i = from; i < deepestOrder.size(); i++) {
        append(text, "    ", operations.get(deepestOrder.get(i)));
      }
      text.append("  state then: ").append(deepestState).append('\n');
      if (deepestBlocked >= 0) {
        Operation<I, O> blocked = operations.get(deepestBlocked);
        text.append("  must come next, but cannot:\n");
        append(text, "    ", blocked);
        text.append("  beside it:\n");
        BitSet done = new BitSet();
        deepestOrder.forEach(done::set);
        int shown = 0;
        for (int i = 0; i < operations.size() && shown < SHOWN_OPERATIONS; i++) {
          Operation<I, O> other = operations.get(i);
          if (i != deepestBlocked && !done.get(i) && other.callNanos() <= blocked.returnNanos()) {
            append(text, "    ", other);
            shown++;
          }
        }
      }
      return text.toString();
    }

    private void append(StringBuilder text, String indent, Operation<I, O> operation) {
      text.append(indent)
          .append("process ")
          .append(operation.process())
          .append(": ")
          .append(model.describe(operation.input(), operation.output()))
          .append("  [")
          .append(millis(operation.callNanos()))
          .append(" .. ")
          .append(operation.pending() ? "never" : millis(operation.returnNanos()))
          .append("]\n");
    }

    private static String millis(long nanos) {
      return nanos / 1_000_000
          + "."
          + String.format(java.util.Locale.ROOT, "%03d", nanos / 1000 % 1000)
          + " ms";
    }
  }

  /**
   * What the checker found.
   *
   * @param explained why a history is illegal, for a person to read; null otherwise
   * @param steps how many steps of the model were tried
   */
  public record CheckResult(Verdict verdict, @Nullable String explained, long steps) {

    public enum Verdict {
      /** There is an order of the operations that explains every answer. */
      LINEARIZABLE,
      /** No order explains the history: it is not linearizable. */
      ILLEGAL,
      /** The budget ran out without a verdict. This is not a success. */
      UNKNOWN
    }
  }
}
