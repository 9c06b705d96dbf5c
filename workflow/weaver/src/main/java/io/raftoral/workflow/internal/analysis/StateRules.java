package io.raftoral.workflow.internal.analysis;

import io.raftoral.workflow.internal.analysis.StateEvent.Context;
import io.raftoral.workflow.internal.analysis.StateEvent.Kind;
import io.raftoral.workflow.internal.analysis.StateEvent.Role;
import io.raftoral.workflow.internal.analysis.StateEvent.Target;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Searches the events of a {@link StateTrace} for unrecorded mutations and conflicting accesses.
 */
public final class StateRules {
  private final StateTrace trace;

  /** The events of the code that every replica executes. */
  private final List<StateEvent> events;

  private final boolean hasForks;

  public StateRules(StateTrace trace) {
    this.trace = trace;
    events = trace.events.stream().filter(each -> each.context().isWorkflowCode()).toList();
    hasForks = any(Kind.FORK);
  }

  /**
   * Returns the mutations of replicated values that no assignment records before the code yields.
   */
  public List<StateEvent> unrecordedMutations() {
    List<StateEvent> unrecorded = new ArrayList<>();
    Map<Context, Set<Target>> assignedNext = new HashMap<>();
    for (StateEvent event : events.reversed()) {
      Set<Target> assigned = assignedNext.computeIfAbsent(event.context(), _ -> new HashSet<>());
      if (event.yields()) {
        assigned.clear();
      } else if (event.kind() == Kind.REASSIGN) {
        assigned.add(event.target());
      } else if (event.kind() == Kind.MUTATE
          && event.target().isReplicated()
          && (!assigned.contains(event.target()) || trace.unrecordedOnSomePath.contains(event))) {
        unrecorded.add(event);
      }
    }
    return unrecorded.reversed();
  }

  public boolean isInBranch(StateEvent event) {
    return hasForks && event.context().role() == Role.BRANCH;
  }

  /** Returns the yields at which the code holds a lock that other code of the run then needs. */
  public Stream<StateEvent> blockingYields() {
    return select(held ->
        held.kind() == Kind.YIELD_WITH_LOCK
            && select(each -> each.kind() == Kind.LOCK && each.target().equals(held.target()))
                .anyMatch(each -> mayRunDuring(held, each)));
  }

  private boolean mayRunDuring(StateEvent held, StateEvent other) {
    if (held.context().isHandler() || other.context().isHandler()) {
      return true;
    }
    if (other.context().role() != Role.BRANCH) {
      return false;
    }
    if (held.context().role() == Role.MAIN) {
      return held.what().matches(".*[.](all|allSettled|any|race)[(][)]");
    }
    String method = held.in().key();
    return !(trace.singleBranches.contains(method) && other.in().key().equals(method))
        && trace.forks.stream().anyMatch(fork -> fork.contains(held) && fork.contains(other));
  }

  /**
   * Returns the reads of state that only handlers change, if it is used before any handler has run.
   */
  public Stream<StateEvent> readsBeforeHandlers() {
    Set<Target> state =
        targets(each ->
            each.context().isHandler()
                && each.changes()
                && (each.assigns()
                    || each.target().isReplicated()
                    || trace.mutableFields.contains(each.target())));
    state.removeAll(
        targets(each ->
            each.changes()
                && !each.context().isHandler()
                && each.context().role() != Role.CONSTRUCTOR));
    state.remove(Target.UNNAMED);
    return trace.isComplete() ? trace.firstStep.unguardedReads(state) : Stream.empty();
  }

  /** Whether the body of a side effect may be using an object while this event changes it. */
  public boolean mayOverlapABody(StateEvent change) {
    List<Set<StateEvent>> forks =
        trace.forks.stream().filter(each -> each.contains(change)).toList();
    // The main code's steps before and after a fork do not overlap it, but those of handlers may.
    return trace.events.stream()
        .filter(each -> each.context().role() == Role.BODY && each.target().equals(change.target()))
        .anyMatch(use ->
            forks.isEmpty()
                || change.context().isHandler()
                || !use.context().entry().equals(change.context().entry())
                || forks.stream().anyMatch(fork -> fork.contains(use)));
  }

  public boolean any(Kind kind) {
    return events.stream().anyMatch(each -> each.kind() == kind);
  }

  public Stream<StateEvent> select(Predicate<StateEvent> test) {
    return events.stream().filter(test);
  }

  public Set<Target> targets(Predicate<StateEvent> test) {
    return trace.events.stream()
        .filter(test)
        .map(StateEvent::target)
        .collect(Collectors.toCollection(HashSet::new));
  }
}
