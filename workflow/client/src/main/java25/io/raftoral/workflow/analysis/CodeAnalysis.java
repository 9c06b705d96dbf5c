package io.raftoral.workflow.analysis;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.analysis.StateEvent.Role;
import io.raftoral.workflow.analysis.StateEvent.Storage;
import io.raftoral.workflow.analysis.StateEvent.Target;
import io.raftoral.workflow.base.LambdaSites;
import io.raftoral.workflow.bytecode.ClassIndex;
import io.raftoral.workflow.bytecode.ClassSource;
import io.raftoral.workflow.bytecode.CodeFingerprint;
import io.raftoral.workflow.weave.ShapeReader;
import java.lang.classfile.ClassModel;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * What the engine and the lint need to know about a workflow's use of its state: which queries need
 * a replay, and whether the code depends on the scheduler that gives each branch its own thread.
 * Immutable.
 */
public final class CodeAnalysis {
  private static final Logger LOG = QueuedLog.of(CodeAnalysis.class);

  private static final ClassValue<CodeAnalysis> CACHE =
      new ClassValue<>() {
        @Override
        protected CodeAnalysis computeValue(Class<?> code) {
          return analyze(code);
        }
      };

  private final @Nullable String threadsReason;
  private final boolean annotated;
  private final Initialization initialization;
  private final boolean complete;
  private final boolean constructorNeedsRun;
  private final boolean mayCompensate;
  private final Set<Target> mutatedInPlace;
  private final Set<String> mutatingQueries;
  private final Set<CaughtWait> caughtWaits;
  private final CodeOrder order;
  private final Set<Target> assignedByCallbacks;

  /** The state that each annotated query reads, and that only a replay restores. */
  private final Map<String, Set<Target>> replayedState;

  private CodeAnalysis(StateTrace trace) {
    this(trace, trace, null);
  }

  /** Only {@code pinned} decides how runs execute, so that {@code trace} can be improved. */
  private CodeAnalysis(StateTrace pinned, StateTrace trace, @Nullable String otherThreadsReason) {
    StateRules rules = new StateRules(pinned);
    threadsReason = otherThreadsReason != null ? otherThreadsReason : rules.threadsReason();
    initialization = Initialization.of(pinned, rules);
    constructorNeedsRun = trace.constructorNeedsRun;
    annotated = !trace.workflow.isEmpty();
    complete = trace.isComplete();
    mayCompensate = !complete || trace.registersCompensation;
    if (!complete) {
      LOG.warn(
          "the code of {} could not be analyzed completely; please report it. Its queries may replay the run,"
              + " and it keeps the THREADS scheduler unless it declares one",
          trace.entryClasses,
          trace.failure);
    }
    mutatedInPlace =
        new StateRules(trace)
            .unrecordedMutations().stream().map(StateEvent::target).collect(Collectors.toSet());
    Set<Target> unrecorded = new HashSet<>(mutatedInPlace);
    assignedByCallbacks = trace.fieldsAssignedByCallbacks();
    unrecorded.addAll(assignedByCallbacks);
    for (StateEvent event : trace.events) {
      // Stored elements are loaded only into the collections that the constructor creates.
      if (event.target().storage() == Storage.COLLECTION
          && event.kind() == StateEvent.Kind.ASSIGN
          && event.context().isWorkflowCode()) {
        unrecorded.add(event.target());
      }
      // Not every mutation can be seen, so any use of a mutable object in a plain field counts.
      if (event.target().storage() == Storage.PLAIN_FIELD
          && event.context().isWorkflowCode()
          && (event.changes()
              || trace.mutableFields.contains(event.target())
                  && !trace.arrays.isTracked(event.target()))) {
        unrecorded.add(event.target());
      }
    }
    caughtWaits = pinned.isComplete() ? pinned.caughtWaits : Set.of();
    order = trace.order;
    addViews(trace, unrecorded);
    replayedState =
        queries(trace, event -> constructorNeedsRun || unrecorded.contains(event.target()));
    replayedState.values().forEach(state -> addViews(trace, state));
    mutatingQueries = queries(trace, StateEvent::changes).keySet();
  }

  /** Adds the fields that may be views of this unrecorded state, and the objects behind them. */
  private static void addViews(StateTrace trace, Set<Target> unrecorded) {
    int before;
    do {
      before = unrecorded.size();
      trace.backingState.forEach(
          (field, backing) -> {
            if (unrecorded.contains(field) || backing.stream().anyMatch(unrecorded::contains)) {
              unrecorded.add(field);
              backing.stream()
                  .filter(
                      each ->
                          each.storage() == Storage.LOCAL
                              || each.storage() == Storage.PLAIN_FIELD
                                  && trace.mutableFields.contains(each))
                  .forEach(unrecorded::add);
            }
          });
    } while (unrecorded.size() > before);
  }

  private static Map<String, Set<Target>> queries(StateTrace trace, Predicate<StateEvent> test) {
    return trace.events.stream()
        .filter(event -> event.context().role() == Role.QUERY && test.test(event))
        .collect(
            Collectors.groupingBy(
                event -> event.context().entry(),
                Collectors.mapping(StateEvent::target, Collectors.toCollection(HashSet::new))));
  }

  /** Analyzes a registered type. Reads its class files on the first call. */
  public static CodeAnalysis of(WorkflowType<?, ?> type) {
    Object code = type.code();
    return CACHE.get(
        code instanceof CodeFingerprint.Written written ? written.type() : code.getClass());
  }

  /** Analyzes a workflow class from its class file. */
  public static CodeAnalysis of(
      ClassIndex index, ClassModel workflow, Predicate<String> isApplication) {
    return new CodeAnalysis(
        StateTrace.ofClass(index, workflow, isApplication, false),
        StateTrace.forQueries(index, workflow, isApplication),
        null);
  }

  /** Analyzes code of the plain API from its class file. */
  public static CodeAnalysis of(
      ClassIndex index, List<PlainCode> code, Predicate<String> isApplication) {
    return new CodeAnalysis(StateTrace.ofPlain(index, code, isApplication, false));
  }

  private static CodeAnalysis analyze(Class<?> code) {
    String name = LambdaSites.hostName(code).replace('.', '/');
    ClassIndex index = new ClassIndex(ClassSource.of(code.getClassLoader()));
    try {
      ClassModel model = index.find(name);
      if (model != null) {
        Predicate<String> application = Application.loadedWith(code, name);
        return !code.isHidden() && ShapeReader.isWorkflow(model)
            ? of(index, model, application)
            : ofLoaded(index, model, code, application);
      }
    } catch (RuntimeException failed) {
      return new CodeAnalysis(StateTrace.unknown(index, name, failed));
    }
    return new CodeAnalysis(StateTrace.unknown(index, name, null));
  }

  /**
   * Under an agent that shifts bytecode indexes, 0.7.0 chose one scheduler for all lambdas of a
   * class. Code can depend on having been given threads, so it keeps them.
   */
  private static CodeAnalysis ofLoaded(
      ClassIndex index, ClassModel host, Class<?> code, Predicate<String> isApplication) {
    List<PlainCode> byLine = PlainCode.of(index, host, code, true);
    List<PlainCode> byIndex = PlainCode.of(index, host, code, false);
    String reason =
        byIndex.equals(byLine)
            ? null
            : new StateRules(StateTrace.ofPlain(index, byIndex, isApplication, false))
                .threadsReason();
    StateTrace trace = StateTrace.ofPlain(index, byLine, isApplication, false);
    return new CodeAnalysis(trace, trace, reason);
  }

  /**
   * Returns why a type that declares no scheduler keeps a thread per branch, or null if it can be
   * scheduled cooperatively.
   */
  public @Nullable String threadsReason() {
    return threadsReason;
  }

  /** Whether a query handler may read state that the stored variables do not have. */
  public boolean queryNeedsReplay(String query) {
    return annotated
        ? !complete || constructorNeedsRun || replayedState.containsKey(query)
        : !mutatedInPlace.isEmpty();
  }

  /** Whether main code with this stack can no longer change what a replayed query reads. */
  public boolean isQueriedStateFinal(String query, List<StackTraceElement> stack) {
    Set<Target> state = replayedState.getOrDefault(query, mutatedInPlace);
    return complete
        && Collections.disjoint(state, assignedByCallbacks)
        && order.isPastChanges(state, stack);
  }

  /** Whether the main code catches an exception at a wait for a child, and at no other wait. */
  public boolean catchesOnlyAtChildWaits(Throwable thrown) {
    List<CaughtWait> matching = caughtWaits.stream().filter(each -> each.catches(thrown)).toList();
    return !matching.isEmpty() && matching.stream().allMatch(CaughtWait::guardsChildWait);
  }

  /** Whether a variable may differ from its last assigned value. */
  public boolean variableNeedsReplay(String variable) {
    return mutatedInPlace.stream()
        .anyMatch(
            each ->
                each.name().equals(variable)
                    || each.equals(Target.UNNAMED)
                    || each.storage() == Storage.COLLECTION);
  }

  /** Whether a query handler may change the workflow object, which then cannot be used again. */
  public boolean queryMutates(String query) {
    return !complete || mutatingQueries.contains(query);
  }

  /** Whether the code may register a saga compensation. */
  public boolean mayCompensate() {
    return mayCompensate;
  }

  /** Returns where messages sent with the start are handled. */
  public Initialization initialization() {
    return initialization;
  }
}
