package io.raftoral.workflow.internal.analysis;

import io.raftoral.workflow.internal.analysis.StateEvent.Context;
import io.raftoral.workflow.internal.analysis.StateEvent.Role;
import io.raftoral.workflow.internal.analysis.StateEvent.Storage;
import io.raftoral.workflow.internal.analysis.StateEvent.Target;
import io.raftoral.workflow.internal.bytecode.Annotated;
import io.raftoral.workflow.internal.bytecode.ClassIndex;
import io.raftoral.workflow.internal.bytecode.ClassIndex.Declared;
import io.raftoral.workflow.internal.bytecode.DataClasses;
import io.raftoral.workflow.internal.weave.HandlerMethod;
import io.raftoral.workflow.internal.weave.ShapeReader;
import io.raftoral.workflow.internal.weave.WorkflowShape;
import java.lang.classfile.ClassModel;
import java.lang.classfile.CodeElement;
import java.lang.classfile.FieldModel;
import java.lang.classfile.MethodModel;
import java.lang.classfile.Opcode;
import java.lang.classfile.instruction.FieldInstruction;
import java.lang.reflect.AccessFlag;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Lists what a workflow's code does to its state, in source order and with calls inlined. Unlike
 * the lint, it also enters queries and the bodies of side effects, and it ignores lint settings,
 * because its result decides how queries and stored runs are executed.
 */
public final class StateTrace {
  private static final int MAX_VISITS = 20_000;
  private static final int MAX_DEPTH = 80;

  /** The second pass knows what the first found in fields. */
  private static final int PASSES = 2;

  public final ClassIndex index;

  /** The annotated class; empty for the plain API. */
  public final String workflow;

  public final List<StateEvent> events = new ArrayList<>();

  public final DrainLoops drainLoops = new DrainLoops(events);

  public final Set<StateEvent> untimedAwaits = new HashSet<>();

  /** The local objects that handlers of the plain API have captured. Only in exact traces. */
  final Set<Target> handlerObjects = new HashSet<>();

  /** What any object of a class may hold in a field, by class and field name. */
  final Map<String, Aliases> fields = new HashMap<>();

  /** The classes of the objects in fields of JDK types, with the keys of {@link #fields}. */
  final Map<String, Aliases> fieldClasses = new HashMap<>();

  final Set<String> instantiated = new LinkedHashSet<>();

  boolean registersCompensation;

  /** The plain fields in which the constructor stores a mutable object of the run's own. */
  public final Set<Target> mutableFields = new HashSet<>();

  /** The objects and fields of which the constructor may have made each field a view. */
  final Map<Target, Set<Target>> backingState = new HashMap<>();

  /** The objects that are stored in a field of another object. */
  final Set<Aliases.Alias> storedObjects = new HashSet<>();

  /** Mutations after which a conditional assignment can be skipped. */
  final Set<StateEvent> unrecordedOnSomePath = new HashSet<>();

  /**
   * The primitive arrays and application objects that are created outside branches and handlers.
   */
  public final Set<Target> objectsOfMainCode = new HashSet<>();

  /** The annotated side effects that workflow code calls. */
  public final Set<Declared> calledEffects = new LinkedHashSet<>();

  /** Whether workflow code creates side effects through the plain API, or calls code that may. */
  public boolean hasUnknownSteps;

  /** The keys of the methods that the trace has entered. */
  public final Set<String> tracedMethods = new HashSet<>();

  final FirstStep firstStep = new FirstStep();
  final ConstantArrays arrays = new ConstantArrays();

  /**
   * Whether this trace follows an object only where it is certainly the same one, and also follows
   * it into the bodies of side effects. Such a trace can justify rejecting code. The other kind
   * errs towards finding too many changes, which is safe for queries.
   */
  final boolean isExact;

  /**
   * Whether this trace also sees bridged handlers, fields that were woven at build time, and the
   * application's own loggers. Other traces must not, because they decide how stored runs continue,
   * and reject code.
   */
  boolean isForQueries;

  /** Whether a constructor uses the workflow API in a way that a query may not. */
  boolean constructorNeedsRun;

  /** The steps that each call reaches. */
  public final StepSites steps = new StepSites();

  /** The methods of lambdas that are listed as exactly one branch each. */
  public final Set<String> singleBranches = new HashSet<>();

  /**
   * The changes that side effects make to the run's objects, each with its side effect's method.
   */
  public final Map<StateEvent, Declared> effectWrites = new LinkedHashMap<>();

  /** The fields through which an object of the run refers to one that all runs share. */
  final Set<@Nullable FieldModel> sharedFields = new HashSet<>();

  /** The outermost annotated side effect whose body is being traced. */
  @Nullable Declared currentEffect;

  /** The events in the branches of each outermost fork. */
  final List<Set<StateEvent>> forks = new ArrayList<>();

  final Set<StateEvent> eventsUnderLock = new HashSet<>();

  /** The methods that the engine calls. */
  public final Set<String> entryMethods = new HashSet<>();

  boolean hasHandlers;

  /** What ended the trace early, or null. */
  @Nullable Throwable failure;

  private final Predicate<String> application;
  private final Map<String, Boolean> applicationClasses = new HashMap<>();
  private final Map<Call, Aliases> callsWithoutEvents = new HashMap<>();
  private final Set<Call> activeCalls = new HashSet<>();

  final Set<String> entryClasses = new HashSet<>();

  private int visits;
  private int endOfLastFork;
  private boolean complete = true;

  private record Call(
      String method, List<Aliases> arguments, Context context, boolean hasAssigned) {}

  private StateTrace(
      ClassIndex index, String workflow, Predicate<String> application, boolean isExact) {
    this.isExact = isExact;
    this.index = index;
    this.workflow = workflow;
    this.application = application;
  }

  public static StateTrace ofClass(
      ClassIndex index, ClassModel model, Predicate<String> application, boolean isExact) {
    return new StateTrace(index, ClassIndex.name(model), application, isExact).traceClass(model);
  }

  public static StateTrace forQueries(
      ClassIndex index, ClassModel model, Predicate<String> application, boolean isExact) {
    StateTrace trace = new StateTrace(index, ClassIndex.name(model), application, isExact);
    trace.isForQueries = true;
    return trace.traceClass(model);
  }

  private StateTrace traceClass(ClassModel model) {
    WorkflowShape shape = ShapeReader.read(index, model);
    instantiated.add(workflow);
    repeat(() -> enterClass(model, shape));
    return this;
  }

  public static StateTrace ofPlain(
      ClassIndex index, List<PlainCode> code, Predicate<String> application, boolean isExact) {
    StateTrace trace = new StateTrace(index, "", application, isExact);
    trace.repeat(
        () -> code.forEach(each -> trace.enter(each.method(), Role.MAIN, each.method().key())));
    return trace;
  }

  /** Returns the trace of code that cannot be read. */
  static StateTrace unknown(ClassIndex index, String type, @Nullable Throwable failure) {
    StateTrace trace = new StateTrace(index, "", _ -> false, false);
    trace.complete = false;
    trace.failure = failure;
    trace.entryClasses.add(type);
    return trace;
  }

  /**
   * Returns the non-replicated fields that are assigned in methods that the trace did not reach. A
   * library may still call those methods.
   */
  Set<Target> fieldsAssignedByCallbacks() {
    Set<Target> assigned = new HashSet<>();
    ClassModel model = workflow.isEmpty() ? null : index.find(workflow);
    for (ClassModel type : model == null ? List.<ClassModel>of() : index.lineage(model)) {
      for (MethodModel method : type.methods()) {
        if (!method.methodName().equalsString("<init>")
            && !tracedMethods.contains(new Declared(type, method).key())) {
          method.code().ifPresent(code -> code.forEach(each -> addIfAssigned(each, assigned)));
        }
      }
    }
    return assigned;
  }

  private void addIfAssigned(CodeElement element, Set<Target> assigned) {
    if (element instanceof FieldInstruction field) {
      Target target = target(field.owner().asInternalName(), field.name().stringValue());
      if (target != null && target.storage() == Storage.PLAIN_FIELD) {
        arrays.assign(target, false);
        if (field.opcode() == Opcode.PUTFIELD) {
          assigned.add(target);
        }
      }
    }
  }

  private void repeat(Runnable pass) {
    try {
      for (int i = 0; i < PASSES; i++) {
        events.clear();
        drainLoops.clear();
        calledEffects.clear();
        hasUnknownSteps = false;
        forks.clear();
        effectWrites.clear();
        endOfLastFork = 0;
        callsWithoutEvents.clear();
        pass.run();
      }
    } catch (RuntimeException | StackOverflowError failed) {
      // A failure of the analysis must not keep a service from starting.
      complete = false;
      failure = failed;
    }
  }

  private void enterClass(ClassModel model, WorkflowShape shape) {
    for (MethodModel method : model.methods()) {
      if (method.methodName().equalsString("<init>")) {
        enter(new Declared(model, method), Role.CONSTRUCTOR, "");
      }
    }
    firstStep.traceEntry(() -> enter(resolve(shape.entry()), Role.MAIN, ""));
    for (ClassModel each : index.lineage(model)) {
      each.methods().stream()
          .filter(Annotated::isTool)
          .forEach(tool ->
              enter(
                  new Declared(each, tool),
                  Annotated.has(tool, "SideEffect") ? Role.BODY : Role.MAIN,
                  tool.methodName().stringValue()));
    }
    for (HandlerMethod handler : isForQueries ? shape.handlers() : shape.unbridgedHandlers()) {
      Role role =
          switch (handler.kind()) {
            case SIGNAL -> Role.SIGNAL;
            case UPDATE -> Role.UPDATE;
            case QUERY -> Role.QUERY;
          };
      hasHandlers |= role != Role.QUERY;
      enter(resolve(handler.validator()), role, handler.name());
      enter(resolve(handler.method()), role, handler.name());
    }
  }

  private @Nullable Declared resolve(WorkflowShape.@Nullable Method method) {
    return method == null ? null : index.resolve(workflow, method.name(), method.descriptor());
  }

  private void enter(@Nullable Declared method, Role role, String entry) {
    if (method == null) {
      return;
    }
    List<Aliases> arguments = new ArrayList<>();
    if (!ClassIndex.isStatic(method.method())) {
      arguments.add(
          isForQueries && role == Role.QUERY ? Aliases.of(new Aliases.Self()) : Aliases.NONE);
    }
    int count = method.method().methodTypeSymbol().parameterCount();
    for (int i = 0; i < count; i++) {
      // All runs share what a lambda of the plain API has captured.
      boolean isCaptured = isExact && workflow.isEmpty() && i < count - 1;
      arguments.add(
          role == Role.CONSTRUCTOR || isCaptured
              ? Aliases.of(new Aliases.Setting())
              : local(method.key() + "#" + i));
    }
    visits = 0;
    entryClasses.add(ClassIndex.name(method.owner()));
    entryMethods.add(method.key());
    AliasFrame frame = new AliasFrame();
    firstStep.use(visit(method, arguments, new Context(role, entry, false), frame));
    unrecordedOnSomePath.addAll(frame.unrecorded);
  }

  /** Traces a call, and returns its result. The receiver is the first argument. */
  Aliases visit(Declared method, List<Aliases> arguments, Context context, AliasFrame caller) {
    Call call = new Call(method.key(), arguments, context, caller.hasAssigned);
    Aliases cachedResult = callsWithoutEvents.get(call);
    Call recursion = new Call(call.method, List.of(), context, false);
    if (cachedResult != null
        || method.method().code().isEmpty()
        || activeCalls.contains(recursion)) {
      if (cachedResult == null) {
        arguments.forEach(arrays::escape);
      }
      return cachedResult == null ? Aliases.NONE : cachedResult;
    }
    if (++visits > MAX_VISITS || activeCalls.size() > MAX_DEPTH) {
      complete = false;
      return Aliases.NONE;
    }
    int eventsBefore = events.size();
    int locksBefore = caller.locks;
    int stepsBefore = steps.count();

    activeCalls.add(recursion);
    tracedMethods.add(call.method);
    Aliases result = new MethodTrace(this, method, context).run(arguments, caller);
    activeCalls.remove(recursion);

    if (events.size() == eventsBefore
        && caller.locks == locksBefore
        && (!isExact || steps.count() == stepsBefore)) {
      callsWithoutEvents.put(call, result);
    }
    return result;
  }

  /** Records a fork whose branches were traced from the event with index {@code start}. */
  void endFork(int start) {
    // Branches that are added to a list one by one are traced there, before the fork.
    int from = start < events.size() ? start : endOfLastFork;
    endOfLastFork = events.size();
    forks.add(Set.copyOf(events.subList(from, endOfLastFork)));
  }

  /** Whether all reachable code was traced. */
  public boolean isComplete() {
    return complete;
  }

  /** Whether a class is the application's own. */
  public boolean isApplication(String type) {
    return !ClassIndex.isPlatform(type)
        && applicationClasses.computeIfAbsent(type, application::test);
  }

  /** Whether a class is the workflow's, or one of its supertypes. */
  public boolean isWorkflow(String type) {
    return !workflow.isEmpty() && !ClassIndex.isPlatform(type) && index.isSubtype(workflow, type);
  }

  /** Whether a class is the one in which the workflow is written, rather than one that it uses. */
  boolean isEntryClass(String type) {
    return entryClasses.contains(type) || isWorkflow(type);
  }

  /** Returns the state that an instance field holds, or null if it is not the workflow's. */
  @Nullable Target target(String owner, String name) {
    FieldModel field = isWorkflow(owner) ? index.field(owner, name) : null;
    if (field == null) {
      return null;
    }
    var replicated = Annotated.find(field, "Replicated");
    if (replicated != null) {
      String variable = Annotated.string(replicated, "name", "");
      return new Target(Storage.VARIABLE, variable.isEmpty() ? name : variable);
    }
    boolean isCollection =
        field.fieldType().stringValue().matches("Lio/raftoral/workflow/Replicated(List|Map);");
    return new Target(isCollection ? Storage.COLLECTION : Storage.PLAIN_FIELD, name);
  }

  /** Whether an object belongs to one run, unlike a constructor argument. */
  boolean isOwned(Target target) {
    return target.storage() != Storage.PLAIN_FIELD || mutableFields.contains(target);
  }

  boolean isTransient(FieldInstruction use) {
    FieldModel field = fieldOf(use);
    return field != null && field.flags().has(AccessFlag.TRANSIENT);
  }

  @Nullable FieldModel fieldOf(FieldInstruction use) {
    return index.field(use.owner().asInternalName(), use.name().stringValue());
  }

  /** Whether a class exposes all of its state, unlike a client or a service. */
  boolean isData(ClassModel type) {
    List<String> methods =
        type.methods().stream().map(each -> each.methodName().stringValue()).toList();
    return type.fields().stream()
        .allMatch(field ->
            !DataClasses.isHidden(
                field.fieldName().stringValue(), field.flags().flagsMask(), methods));
  }

  static Aliases local(String site) {
    return Aliases.of(new Aliases.Part(new Target(Storage.LOCAL, site)));
  }
}
