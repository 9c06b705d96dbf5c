package io.raftoral.workflow.internal.analysis;

import io.raftoral.workflow.internal.analysis.StateEvent.Kind;
import io.raftoral.workflow.internal.analysis.StateEvent.Role;
import io.raftoral.workflow.internal.analysis.StateEvent.Storage;
import io.raftoral.workflow.internal.analysis.StateEvent.Target;
import java.lang.classfile.CodeElement;
import java.lang.classfile.Label;
import java.lang.classfile.instruction.BranchInstruction;
import java.lang.classfile.instruction.LabelTarget;
import java.lang.classfile.instruction.LineNumber;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The point in a workflow's code at which it has registered its handlers and initialized the state
 * that they use. A stored edition 1 run handles the signals and updates of its start at that point,
 * so the results must never change. In this class, code <em>yields</em> when it calls a side
 * effect, waits or forks.
 *
 * @param end the kind of the last initialization step
 * @param name the variable, field or handler of that step; otherwise empty
 * @param handlesMessages false if the code waits next anyway, or a handler cannot safely run there
 * @param earlyRead describes a read of a handler's result that precedes those messages, if any
 * @param plainFields the non-replicated fields that handlers use and the main code assigns
 * @param readAfterMessages describes a read that already sees those messages, in code that waits
 *     later and may therefore expect them then
 */
public record Initialization(
    End end,
    String name,
    boolean handlesMessages,
    @Nullable String earlyRead,
    Set<String> plainFields,
    @Nullable String readAfterMessages) {
  /** The steps that the engine can observe. */
  public enum End {
    /** The call of a workflow class's entry method. */
    ENTRY,
    ASSIGNMENT,
    REGISTRATION
  }

  static Initialization of(StateTrace trace) {
    StateRules rules = new StateRules(trace);
    Set<String> handlers =
        rules
            .select(each -> each.context().isHandler())
            .map(each -> each.context().entry())
            .collect(Collectors.toSet());
    // Includes what the branches and side effects of handlers use.
    Set<Target> handlerState = rules.targets(each -> handlers.contains(each.context().entry()));
    List<StateEvent> main = rules.select(each -> each.context().role() == Role.MAIN).toList();
    List<StateEvent> beforeFirstYield = main.stream().takeWhile(each -> !each.yields()).toList();
    List<StateEvent> fromFirstYield = main.subList(beforeFirstYield.size(), main.size());
    List<StateEvent> steps =
        beforeFirstYield.stream()
            .filter(each ->
                each.kind() == Kind.REGISTER
                    || each.changes() && handlerState.contains(each.target()))
            .toList();
    boolean waits = !fromFirstYield.isEmpty() && fromFirstYield.getFirst().kind() == Kind.WAIT;
    // The first yield may be conditional, so an assignment before any yield may initialize.
    boolean initializesLater =
        fromFirstYield.stream()
            .dropWhile(each -> each.kind() != Kind.ASSIGN || !handlerState.contains(each.target()))
            .anyMatch(StateEvent::yields);
    boolean handles =
        trace.isComplete()
            && trace.hasHandlers
            && !waits
            && !initializesLater
            && endsObservably(trace, steps);
    String earlyRead = handles || waits ? null : earlyRead(rules, beforeFirstYield);
    Set<String> plainFields =
        main.stream()
            .filter(StateEvent::assigns)
            .map(StateEvent::target)
            .filter(each -> each.storage() == Storage.PLAIN_FIELD && handlerState.contains(each))
            .map(Target::name)
            .collect(Collectors.toUnmodifiableSet());
    String readAfterMessages =
        handles && main.stream().anyMatch(each -> each.kind() == Kind.WAIT)
            ? earlyRead(rules, beforeFirstYield)
            : null;
    if (steps.isEmpty()) {
      return new Initialization(End.ENTRY, "", handles, earlyRead, plainFields, readAfterMessages);
    }
    StateEvent last = steps.getLast();
    return last.kind() == Kind.REGISTER
        ? new Initialization(
            End.REGISTRATION, last.what(), handles, earlyRead, plainFields, readAfterMessages)
        : new Initialization(
            End.ASSIGNMENT,
            last.target().name(),
            handles,
            earlyRead,
            plainFields,
            readAfterMessages);
  }

  /** Whether the engine is told of the last step exactly once, while no lock is held. */
  private static boolean endsObservably(StateTrace trace, List<StateEvent> steps) {
    if (steps.isEmpty()) {
      return !trace.workflow.isEmpty();
    }
    StateEvent last = steps.getLast();
    if (trace.eventsUnderLock.contains(last)) {
      return false;
    }
    if (last.kind() == Kind.REGISTER) {
      return !last.what().isEmpty();
    }
    Storage storage = last.target().storage();
    return last.kind() == Kind.ASSIGN
        && (storage == Storage.VARIABLE || storage == Storage.PLAIN_FIELD)
        && !last.target().equals(Target.UNNAMED)
        && steps.stream().filter(each -> each.target().equals(last.target())).count() == 1
        && trace.entryMethods.contains(last.in().key())
        && !mayRepeat(last);
  }

  /** Whether its method can jump back to the event's line, or to an earlier one. */
  private static boolean mayRepeat(StateEvent event) {
    Set<Label> before = new HashSet<>();
    Set<Label> seen = new HashSet<>();
    int line = event.line();
    for (CodeElement element : event.in().method().code().orElseThrow()) {
      switch (element) {
        case LabelTarget target -> seen.add(target.label());
        case LineNumber number -> line = number.line();
        case BranchInstruction jump when before.contains(jump.target()) -> {
          return true;
        }
        default -> {
          if (line == event.line()) {
            before.addAll(seen);
          }
        }
      }
    }
    return false;
  }

  private static @Nullable String earlyRead(StateRules rules, List<StateEvent> beforeFirstYield) {
    Set<Target> results = rules.targets(each -> each.context().isHandler() && each.changes());
    return beforeFirstYield.stream()
        .filter(each -> each.kind() == Kind.READ && results.contains(each.target()))
        // A collection is also read in order to fill it.
        .filter(read ->
            beforeFirstYield.stream()
                .noneMatch(each ->
                    each.changes()
                        && each.target().equals(read.target())
                        && each.line() == read.line()))
        .map(each -> each.target().name() + " in " + each.where())
        .findFirst()
        .orElse(null);
  }
}
