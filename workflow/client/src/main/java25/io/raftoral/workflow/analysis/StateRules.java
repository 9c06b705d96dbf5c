package io.raftoral.workflow.analysis;

import io.raftoral.workflow.analysis.StateEvent.Context;
import io.raftoral.workflow.analysis.StateEvent.Kind;
import io.raftoral.workflow.analysis.StateEvent.Role;
import io.raftoral.workflow.analysis.StateEvent.Target;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Searches the events of a {@link StateTrace} for unrecorded mutations, and for code whose behavior
 * depends on the scheduler.
 *
 * <p>Under the {@code THREADS} scheduler, each branch has its own thread, sees a snapshot of the
 * variables taken at the fork, and cannot assign its parent's variables. Under {@code COOPERATIVE},
 * branches take turns and see current values.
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

  /** See {@link CodeAnalysis#threadsReason}. */
  public @Nullable String threadsReason() {
    return threadDependences()
        .map(each -> describeDependence(each) + " in " + each.where())
        .findFirst()
        .orElse(trace.isComplete() ? null : "its code could not be analyzed completely");
  }

  public static String describeDependence(StateEvent event) {
    return switch (event.kind()) {
      case READ ->
          "a branch reads variable " + event.target().name() + ", which a handler assigns,";
      case COMPUTE -> "a branch calls " + event.what();
      case YIELD_WITH_LOCK -> "a lock is held during " + event.what();
      default -> "the code calls " + event.what();
    };
  }

  public boolean isInBranch(StateEvent event) {
    return hasForks && event.context().role() == Role.BRANCH;
  }

  /** Returns the events whose behavior cooperative scheduling would change. */
  public Stream<StateEvent> threadDependences() {
    Stream<StateEvent> others =
        select(
            each ->
                hasForks && each.is(Kind.COMPUTE, Role.BRANCH)
                    || (hasForks || trace.hasHandlers)
                        && (each.kind() == Kind.YIELD_WITH_LOCK || each.kind() == Kind.THREAD));
    // Code that awaits a variable in a branch expects its current value: a snapshot never changes.
    Set<Target> awaited =
        targets(each -> each.is(Kind.READ, Role.BRANCH) && each.context().inCondition());
    awaited.remove(Target.UNNAMED);
    // The same holds for the variables that a handler assigns together with it.
    Set<Context> handlers =
        select(
                each ->
                    each.assigns()
                        && each.context().isHandler()
                        && each.target().isReplicated()
                        && awaited.contains(each.target()))
            .map(StateEvent::context)
            .collect(Collectors.toSet());
    Set<Target> expectedCurrent =
        targets(each -> each.assigns() && handlers.contains(each.context()));
    expectedCurrent.remove(Target.UNNAMED);
    Set<StateEvent> failingForkEvents = eventsOfAssigningForks();
    return Stream.concat(
        snapshotReads()
            .filter(each -> !failingForkEvents.contains(each))
            .filter(
                each -> !each.context().inCondition() && !expectedCurrent.contains(each.target())),
        others);
  }

  /**
   * Returns the reads for which a branch with its own thread sees a snapshot. A branch that also
   * assigns the variable cannot depend on that, because its assignment would throw.
   */
  public Stream<StateEvent> snapshotReads() {
    Set<Target> assignedByHandlers =
        targets(
            each -> each.assigns() && each.context().isHandler() && each.target().isReplicated());
    assignedByHandlers.removeAll(
        targets(
            each ->
                each.assigns()
                    && each.context().role() == Role.BRANCH
                    && !each.target().equals(Target.UNNAMED)));
    return select(
        each ->
            hasForks
                && each.is(Kind.READ, Role.BRANCH)
                && each.target().isReplicated()
                && (assignedByHandlers.contains(each.target())
                    || assignedByHandlers.contains(Target.UNNAMED)
                    || each.target().equals(Target.UNNAMED) && !assignedByHandlers.isEmpty()));
  }

  /** Returns the assignments that throw if branches have their own threads. */
  public Stream<StateEvent> assignmentsInBranches() {
    Set<Target> ownedByBranches = targets(each -> each.is(Kind.DECLARE, Role.BRANCH));
    return select(
        each ->
            isInBranch(each)
                && each.assigns()
                && each.target().isReplicated()
                && !ownedByBranches.contains(each.target()));
  }

  /** Returns the events that occur only in forks that throw if branches have their own threads. */
  private Set<StateEvent> eventsOfAssigningForks() {
    List<StateEvent> assignments =
        assignmentsInBranches().filter(each -> !each.target().equals(Target.UNNAMED)).toList();
    Set<StateEvent> failingForkEvents = new HashSet<>();
    Set<StateEvent> workingForkEvents = new HashSet<>();
    for (Set<StateEvent> fork : trace.forks) {
      (assignments.stream().anyMatch(fork::contains) ? failingForkEvents : workingForkEvents)
          .addAll(fork);
    }
    failingForkEvents.removeAll(workingForkEvents);
    return failingForkEvents;
  }

  /**
   * Returns the reads of state that only handlers change, if it is used before any handler has run.
   */
  public Stream<StateEvent> readsBeforeHandlers() {
    Set<Target> state =
        targets(
            each ->
                each.context().isHandler()
                    && each.changes()
                    && (each.assigns()
                        || each.target().isReplicated()
                        || trace.mutableFields.contains(each.target())));
    state.removeAll(
        targets(
            each ->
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
        .anyMatch(
            use ->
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
