package io.raftoral.workflow.internal.analysis;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.analysis.StateEvent.Role;
import io.raftoral.workflow.internal.analysis.StateEvent.Storage;
import io.raftoral.workflow.internal.analysis.StateEvent.Target;
import io.raftoral.workflow.internal.base.LambdaSites;
import io.raftoral.workflow.internal.bytecode.ClassIndex;
import io.raftoral.workflow.internal.bytecode.CodeFingerprint;
import io.raftoral.workflow.internal.support.ClassSource;
import io.raftoral.workflow.internal.weave.ShapeReader;
import java.lang.classfile.ClassModel;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * What the engine needs to know about a workflow's use of its state, such as which queries need a
 * replay. Thread-safe.
 */
public final class CodeAnalysis {
  private static final Logger LOG = QueuedLog.of(CodeAnalysis.class);

  private static final ClassValue<CodeAnalysis> CACHE =
      new ClassValue<>() {
        @Override
        protected CodeAnalysis computeValue(Class<?> code) {
          return new CodeAnalysis(trace(code, true, false), () -> trace(code, false, false));
        }
      };

  private static final ClassValue<Set<StateEvent.Target>> DRAINS =
      new ClassValue<>() {
        @Override
        protected Set<StateEvent.Target> computeValue(Class<?> code) {
          return trace(code, true, true).drainLoops.drainedLast();
        }
      };

  private final boolean annotated;

  private final boolean complete;
  private final boolean constructorNeedsRun;
  private final boolean mayCompensate;
  private final Set<Target> mutatedInPlace;
  private final Set<String> mutatingQueries;

  /** The annotated queries that read state which only a replay restores. */
  private final Set<String> replayedQueries;

  /** Only stored runs need this trace. It never changes, so that the other one can be improved. */
  private final Supplier<StateTrace> pinnedTrace;

  private volatile @Nullable Initialization initialization;

  private CodeAnalysis(StateTrace trace, Supplier<StateTrace> pinnedTrace) {
    this.pinnedTrace = pinnedTrace;
    constructorNeedsRun = trace.constructorNeedsRun;
    annotated = !trace.workflow.isEmpty();
    complete = trace.isComplete();
    mayCompensate = !complete || trace.registersCompensation;
    if (!complete) {
      LOG.warn(
          "the code of {} could not be analyzed completely; please report it. Its queries may replay the run",
          trace.entryClasses,
          trace.failure);
    }
    mutatedInPlace =
        new StateRules(trace)
            .unrecordedMutations().stream().map(StateEvent::target).collect(Collectors.toSet());
    Set<Target> unrecorded = new HashSet<>(mutatedInPlace);
    unrecorded.addAll(trace.fieldsAssignedByCallbacks());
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

    addViews(trace, unrecorded);
    replayedQueries =
        queries(trace, event -> constructorNeedsRun || unrecorded.contains(event.target()));

    mutatingQueries = queries(trace, StateEvent::changes);
  }

  /** Adds the fields that may be views of this unrecorded state, and the objects behind them. */
  private static void addViews(StateTrace trace, Set<Target> unrecorded) {
    int before;
    do {
      before = unrecorded.size();
      trace.backingState.forEach((field, backing) -> {
        if (unrecorded.contains(field) || backing.stream().anyMatch(unrecorded::contains)) {
          unrecorded.add(field);
          backing.stream()
              .filter(each ->
                  each.storage() == Storage.LOCAL
                      || each.storage() == Storage.PLAIN_FIELD
                          && trace.mutableFields.contains(each))
              .forEach(unrecorded::add);
        }
      });
    } while (unrecorded.size() > before);
  }

  private static Set<String> queries(StateTrace trace, Predicate<StateEvent> test) {
    return trace.events.stream()
        .filter(event -> event.context().role() == Role.QUERY && test.test(event))
        .map(event -> event.context().entry())
        .collect(Collectors.toSet());
  }

  /** Analyzes a registered type. Reads its class files on the first call. */
  public static CodeAnalysis of(WorkflowType<?, ?> type) {
    return CACHE.get(classOf(type));
  }

  /**
   * Whether the code ends with one of the {@link DrainLoops}. Reads it on the first call.
   *
   * @param orPolls whether a loop counts that only polls, and so needs no handler's work
   */
  public static boolean endsByDraining(WorkflowType<?, ?> type, boolean orPolls) {
    return DRAINS.get(classOf(type)).stream()
        .anyMatch(each -> orPolls || !each.equals(DrainLoops.INBOX));
  }

  private static Class<?> classOf(WorkflowType<?, ?> type) {
    Object code = type.code();
    return code instanceof CodeFingerprint.Written written ? written.type() : code.getClass();
  }

  /** Analyzes a workflow class from its class file. */
  public static CodeAnalysis of(
      ClassIndex index, ClassModel workflow, Predicate<String> isApplication) {
    return new CodeAnalysis(
        StateTrace.forQueries(index, workflow, isApplication, false),
        () -> StateTrace.ofClass(index, workflow, isApplication, false));
  }

  /** Analyzes code of the plain API from its class file. */
  public static CodeAnalysis of(
      ClassIndex index, List<PlainCode> code, Predicate<String> isApplication) {
    StateTrace trace = StateTrace.ofPlain(index, code, isApplication, false);
    return new CodeAnalysis(trace, () -> trace);
  }

  private static StateTrace trace(Class<?> code, boolean isForQueries, boolean isExact) {
    String name = LambdaSites.hostName(code).replace('.', '/');
    ClassIndex index = new ClassIndex(ClassSource.of(code.getClassLoader()));
    try {
      ClassModel model = index.find(name);
      if (model == null) {
        return StateTrace.unknown(index, name, null);
      }
      Predicate<String> application = Application.loadedWith(code, name);
      if (code.isHidden() || !ShapeReader.isWorkflow(model)) {
        return StateTrace.ofPlain(index, PlainCode.of(index, model, code), application, isExact);
      }
      return isForQueries
          ? StateTrace.forQueries(index, model, application, isExact)
          : StateTrace.ofClass(index, model, application, isExact);
    } catch (RuntimeException failed) {
      return StateTrace.unknown(index, name, failed);
    }
  }

  /** Whether a query handler may read state that the stored variables do not have. */
  public boolean queryNeedsReplay(String query) {
    return annotated
        ? !complete || constructorNeedsRun || replayedQueries.contains(query)
        : !mutatedInPlace.isEmpty();
  }

  /** Whether a variable may differ from its last assigned value. */
  public boolean variableNeedsReplay(String variable) {
    return mutatedInPlace.stream()
        .anyMatch(each ->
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

  /**
   * Returns where a stored edition 1 run handles its start messages. Computed on the first call.
   */
  public Initialization initialization() {
    Initialization result = initialization;
    if (result == null) {
      result = Initialization.of(pinnedTrace.get());
      initialization = result;
    }
    return result;
  }
}
