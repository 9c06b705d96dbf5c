package io.raftoral.workflow.internal.analysis;

import io.raftoral.workflow.internal.analysis.StateEvent.Context;
import io.raftoral.workflow.internal.analysis.StateEvent.Kind;
import io.raftoral.workflow.internal.analysis.StateEvent.Role;
import io.raftoral.workflow.internal.analysis.StateEvent.Storage;
import io.raftoral.workflow.internal.analysis.StateEvent.Target;
import io.raftoral.workflow.internal.analysis.StepSites.Failure;
import io.raftoral.workflow.internal.bytecode.Annotated;
import io.raftoral.workflow.internal.bytecode.ClassIndex;
import io.raftoral.workflow.internal.bytecode.ClassIndex.Declared;
import io.raftoral.workflow.internal.bytecode.SourceNames;
import java.lang.classfile.Annotation;
import java.lang.classfile.Attributes;
import java.lang.classfile.ClassModel;
import java.lang.classfile.MethodModel;
import java.lang.classfile.Opcode;
import java.lang.classfile.constantpool.ClassEntry;
import java.lang.constant.DirectMethodHandleDesc;
import java.lang.reflect.AccessFlag;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Traces one call for {@link StateTrace}. It enters application code, and models the workflow API
 * and the JDK's collections.
 *
 * @param caller the trace of the calling method
 * @param operands the receiver, unless the call is static, and the arguments
 */
record CallTrace(
    StateTrace trace,
    MethodTrace caller,
    Opcode opcode,
    String owner,
    String name,
    String descriptor,
    List<Aliases> operands) {
  private static final String API = "io/raftoral/workflow/";
  private static final Set<String> BRANCH_TYPES =
      Set.of("java/util/concurrent/Callable", API + "BranchTask");
  private static final Pattern MUTATORS =
      Pattern.compile(
          "(add|put|remove|offer|poll|compute|replace|set|append|delete|getAnd|compareAnd)([A-Z].*)?|.*AndGet"
              + "|clear|sort|push|pop|merge|insert|retainAll|reverse|flip|increment|decrement");
  private static final Pattern STATIC_MUTATORS =
      Pattern.compile(
          "java/util/(Collections|Arrays)\\.(sort|shuffle|reverse|swap|fill|rotate|addAll|setAll|replaceAll)");
  private static final Pattern ALLOWED_IN_QUERIES =
      Pattern.compile(
          "context|isRunning|isEffect|id|workflowId|headers?|dueTime|logger|replicated|name");
  private static final Pattern COPIES = Pattern.compile("stream|collect|clone|deepCopy|to[A-Z].*");

  private static final Pattern ELEMENT_ACCESS =
      Pattern.compile(
          "get|getFirst|getLast|getValue|iterator|next|values|entrySet|forEach|requireNonNull");

  /** Returns the call's result. */
  Aliases run() {
    if (owner.startsWith(API) && owner.indexOf('/', API.length()) < 0) {
      int stepsBefore = trace.steps.count();
      Aliases result = callApi(owner.substring(API.length()));
      if (name.matches("all|allSettled|any|race|compensateWith|onSignal|onUpdate")) {
        trace.steps.containTimeouts(stepsBefore);
      }
      if (result != null) {
        return result;
      }
    }
    Declared declared =
        trace.index.resolve(
            isVirtual() && trace.isWorkflow(owner) ? trace.workflow : owner, name, descriptor);
    if (declared != null && Annotated.has(declared.method(), "SideEffect")) {
      trace.firstStep.traceEffect(Aliases.union(arguments()), () -> callSideEffect(declared));
      return caller.newObject();
    }
    List<Aliases> results = new ArrayList<>();
    if (declared != null && declared.method().flags().has(AccessFlag.ABSTRACT)) {
      for (Aliases.Closure closure : receiver().only(Aliases.Closure.class)) {
        if (trace.index.isSubtype(closure.type(), owner)) {
          results.add(call(closure, arguments(), caller));
        }
      }
    }
    for (Declared each : implementations(declared)) {
      results.add(trace.visit(each, operands, caller.context(), caller.frame()));
    }
    trace.hasUnknownSteps |=
        results.isEmpty() && caller.context().isWorkflowCode() && mayCreateSteps(declared);
    Aliases result =
        results.isEmpty()
            ? withoutGuesses(callLibrary())
                .or(Aliases.union(operands).loads())
                .or(caller.readHandlerObjects(Aliases.union(operands)))
            : Aliases.union(results);
    if (name.equals("<init>")) {
      trace.instantiated.add(owner);
      Aliases argumentAliases = Aliases.union(arguments());
      Aliases wrapped =
          argumentAliases.map(alias ->
              alias instanceof Aliases.Part part && trace.storedObjects.contains(part)
                  ? new Aliases.Wrapper(part)
                  : null);
      caller
          .frame()
          .addToSame(
              receiver(), argumentAliases.copy().or(results.isEmpty() ? Aliases.NONE : wrapped));
    }
    return result;
  }

  /** Whether a call that is not traced may create side effects through the plain API. */
  private boolean mayCreateSteps(@Nullable Declared declared) {
    return declared != null
            && declared.method().flags().has(AccessFlag.ABSTRACT)
            && trace.isApplication(ClassIndex.name(declared.owner()))
        || !owner.startsWith("io/raftoral/") && descriptor.contains(API + "WorkflowContext;");
  }

  /** In an exact trace, only the accessors of JDK collections pass on parts of their receiver. */
  private Aliases withoutGuesses(Aliases value) {
    if (!trace.isExact) {
      return value;
    }
    Set<Aliases.Alias> parts =
        owner.startsWith("java/util/")
                && ELEMENT_ACCESS.matcher(name).matches()
                && !operands.isEmpty()
            ? operands.getFirst().parts().all()
            : Set.of();
    return value.map(alias ->
        (alias instanceof Aliases.Part || alias instanceof Aliases.Copy) && !parts.contains(alias)
            ? null
            : alias);
  }

  private void emitStep(Kind kind, Failure failure) {
    caller.emit(kind, Target.NONE, shown());
    addStep(failure, kind != Kind.COMPUTE);
  }

  private void addStep(Failure failure, boolean isCancellable) {
    if (trace.isExact && caller.context().isWorkflowCode()) {
      trace.steps.add(shown(), failure, isCancellable);
    }
  }

  private void addAnnotatedStep(Declared effect) {
    List<ClassModel> lineage = trace.index.lineage(effect.owner());
    Annotation options = Objects.requireNonNull(Annotated.sideEffect(lineage, effect.method()));
    trace.steps.addAnnotated(
        shown(),
        effect,
        hasUndeclaredTimeout(effect.method(), options),
        caller.context().role() == Role.UPDATE);
  }

  private static boolean hasUndeclaredTimeout(MethodModel effect, Annotation options) {
    // An at-most-once attempt that times out has an unknown outcome, which is unchecked.
    Stream<String> timeouts =
        Annotated.constant(options, "delivery", "").equals("AT_MOST_ONCE")
            ? Stream.of("totalTimeout")
            : Stream.of("timeout", "totalTimeout", "heartbeatTimeout");
    return timeouts.anyMatch(each -> !Annotated.string(options, each, "").isEmpty())
        && effect.findAttribute(Attributes.exceptions()).stream()
            .flatMap(declared -> declared.exceptions().stream())
            .noneMatch(type -> StepSites.TIMEOUT_TYPES.contains(type.asInternalName()));
  }

  private void callSideEffect(Declared declared) {
    caller.emit(Kind.EFFECT, Target.NONE, shown());
    if (caller.context().isWorkflowCode()) {
      trace.calledEffects.add(declared);
    }
    if (trace.isExact && caller.context().isWorkflowCode()) {
      addAnnotatedStep(declared);
    }
    MethodTrace body = caller.in(caller.context().as(Role.BODY));
    use(body, Aliases.union(arguments()));
    for (int i = 0; i < arguments().size(); i++) {
      body.shareIfCollection(
          declared.method().methodTypeSymbol().parameterType(i), arguments().get(i));
    }
    Declared outer = trace.currentEffect;
    trace.currentEffect = outer == null ? declared : outer;
    trace.visit(declared, operands, body.context(), body.frame());
    trace.currentEffect = outer;
  }

  private List<Declared> implementations(@Nullable Declared declared) {
    Set<String> types = new LinkedHashSet<>();
    if (isVirtual()) {
      receiver().only(Aliases.Instance.class).forEach(each -> types.add(each.type()));
      if (trace.isApplication(owner)) {
        types.addAll(trace.instantiated);
        types.addAll(permittedSubclasses());
      }
    }
    Map<String, Declared> found = new LinkedHashMap<>();
    Stream.concat(
            Stream.ofNullable(declared),
            types.stream()
                .filter(type -> trace.isApplication(type) && trace.index.isSubtype(type, owner))
                .flatMap(type -> Stream.ofNullable(trace.index.resolve(type, name, descriptor))))
        .filter(this::isTraced)
        .forEach(each -> found.put(each.key(), each));
    return List.copyOf(found.values());
  }

  /** Subclasses of a sealed type or enum may exist without being instantiated by workflow code. */
  private List<String> permittedSubclasses() {
    return Optional.ofNullable(trace.index.find(owner)).stream()
        .flatMap(model -> model.findAttribute(Attributes.permittedSubclasses()).stream())
        .flatMap(permitted -> permitted.permittedSubclasses().stream())
        .map(ClassEntry::asInternalName)
        .toList();
  }

  /** The services that side effects call are not entered. */
  private boolean isTraced(Declared method) {
    String type = ClassIndex.name(method.owner());
    return method.method().code().isPresent()
        && (trace.isEntryClass(type)
            || trace.isApplication(type)
                && (caller.context().role() != Role.BODY
                    || trace.isExact && trace.isData(method.owner())));
  }

  /**
   * Traces a call of the workflow API, and returns its result. Returns null for a call that behaves
   * like any library call.
   */
  private @Nullable Aliases callApi(String type) {
    Context context = caller.context();
    trace.constructorNeedsRun |=
        context.role() == Role.CONSTRUCTOR
            && type.matches("Workflow|WorkflowContext|ReplicatedVar")
            && !ALLOWED_IN_QUERIES.matcher(name).matches();
    switch (type.equals("Workflow") || type.equals("WorkflowContext") ? name : type + "." + name) {
      case "replicated" -> {
        List<Aliases.Literal> names = arguments().getFirst().only(Aliases.Literal.class);
        Target target =
            names.size() == 1
                ? new Target(Storage.VARIABLE, names.getFirst().text())
                : Target.UNNAMED;
        caller.emit(Kind.DECLARE, target, shown());
        caller.store(target, operands.getLast());
        return Aliases.of(new Aliases.Handle(target));
      }
      case "ReplicatedVar.get" -> {
        return valueOfVariables()
            .or(Aliases.union(variables().stream().map(caller::read).toList()));
      }
      case "ReplicatedVar.set" ->
          variables().forEach(each -> caller.assign(each, operands.getLast()));
      case "ReplicatedVar.update" -> {
        callFunctions(context, valueOfVariables());
        variables().forEach(each -> caller.emit(Kind.REASSIGN, each, shown()));
        return valueOfVariables();
      }
      case "onSignal", "onUpdate" -> {
        trace.hasHandlers = true;
        if (trace.isExact) {
          Aliases.union(arguments()).only(Aliases.Closure.class).stream()
              .flatMap(each -> Aliases.union(each.captured()).only(Aliases.Part.class).stream())
              .forEach(each -> trace.handlerObjects.add(each.target()));
        }
        List<Aliases.Literal> names = arguments().getFirst().only(Aliases.Literal.class);
        caller.emit(Kind.REGISTER, Target.NONE, names.size() == 1 ? names.getFirst().text() : "");
        callFunctions(
            new Context(name.equals("onSignal") ? Role.SIGNAL : Role.UPDATE, caller.site(), false),
            caller.newObject());
      }
      case "all", "allSettled", "any", "race" -> {
        emitStep(Kind.FORK, Failure.NONE);
        int start = trace.events.size();
        callFunctions(context, arguments().getFirst().elements());
        if (context.role() != Role.BRANCH) {
          trace.endFork(start);
        }
      }
      case "await" -> {
        emitStep(Kind.WAIT, Failure.NONE);
        if (arguments().size() == 1) {
          trace.untimedAwaits.add(trace.events.getLast());
        }
        Aliases tested =
            callFunctions(new Context(context.role(), context.entry(), true), Aliases.NONE);
        return caller.newObject().or(trace.isExact ? tested.loads() : Aliases.NONE);
      }
      case "sleep", "sleepUntil", "receive", "ChildWorkflow.result", "Completion.await" ->
          emitStep(Kind.WAIT, Failure.NONE);
      case "Effect.call", "startChild" -> {
        trace.firstStep.use(Aliases.union(arguments()));
        emitStep(Kind.EFFECT, name.equals("call") ? Failure.WRAPPED : Failure.NONE);
      }
      case "compute" -> {
        emitStep(Kind.COMPUTE, Failure.WRAPPED);
        callFunctions(context.as(Role.BODY), Aliases.NONE);
      }
      case "sideEffect", "Effect.withVerify", "Effect.withNoOp" -> {
        trace.hasUnknownSteps = true;
        callFunctions(context.as(Role.BODY), Aliases.NONE);
      }
      case "shielded", "Saga.compensateWith" -> {
        trace.registersCompensation |= name.equals("compensateWith");
        trace.steps.shielded(this::callLibrary);
      }

      case "Saga.step" -> {
        boolean beforeFirstStep = trace.firstStep.isPending();
        Aliases result = callFunctions(arguments().getFirst(), context, Aliases.NONE);
        if (arguments().size() > 1) {
          trace.registersCompensation = true;
          int stepsBefore = trace.steps.count();
          trace.steps.shielded(() -> callFunctions(arguments().getLast(), context, result));
          trace.steps.containTimeouts(stepsBefore);
        }
        if (beforeFirstStep) {
          trace.firstStep.discard();
        }
        return result.or(caller.newObject());
      }
      case "now" -> {
        if (trace.isExact && context.inCondition()) {
          caller.emit(Kind.CLOCK_IN_CONDITION, Target.NONE, shown());
        }
        return null;
      }
      case "poll" -> {
        if (trace.isExact) {
          caller.emit(Kind.POLL, Target.NONE, shown());
        }
        return null;
      }
      case "continueAsNew" -> {
        caller.readHandlerObjects(Aliases.union(arguments()).elements());
        caller.emit(Kind.CONTINUE_AS_NEW, Target.NONE, shown());
      }
      case "handlersFinished" -> caller.emit(Kind.HANDLERS_FINISHED, Target.NONE, shown());
      default -> {
        if (name.equals("signal") || name.equals("cancel")) {
          // A method reference only names the other workflow's handler.
          caller.emit(Kind.EFFECT, Target.NONE, shown());
          addStep(Failure.NONE, name.equals("signal"));
          return Aliases.NONE;
        }
        return null;
      }
    }
    return caller.newObject();
  }

  private List<Target> variables() {
    List<Target> known =
        receiver().only(Aliases.Handle.class).stream().map(Aliases.Handle::target).toList();
    return known.isEmpty() ? List.of(Target.UNNAMED) : known;
  }

  private Aliases valueOfVariables() {
    return Aliases.union(
        variables().stream().map(each -> Aliases.of(new Aliases.Part(each))).toList());
  }

  private Aliases callLibrary() {
    traceLocks();
    trace.firstStep.onLibraryCall(owner, name);
    Aliases receiver = receiver();
    Aliases argumentAliases = Aliases.union(arguments());
    if (owner.startsWith("java/lang/String")
        && argumentAliases.all().contains(new Aliases.Self())) {
      new CallTrace(
              trace,
              caller,
              Opcode.INVOKEVIRTUAL,
              trace.workflow,
              "toString",
              "()Ljava/lang/String;",
              List.of(Aliases.NONE))
          .run();
    }
    trace.arrays.onLibraryCall(owner, name, descriptor, Aliases.union(operands));
    if (!ClassIndex.isPlatform(owner) && !owner.matches("(org/slf4j|kotlin)/.*|" + API + "[^/]*")) {
      // A library, such as an agent integration, may call side effects through the plain API.
      addStep(Failure.WRAPPED, false);
    }
    if (owner.equals("java/util/List")
        && name.equals("of")
        && caller.context().role() == Role.MAIN) {
      for (Aliases.Closure each : argumentAliases.only(Aliases.Closure.class)) {
        if (each.method().methodName().startsWith("lambda$")) {
          trace.singleBranches.add(
              ClassIndex.internal(each.method().owner())
                  + "."
                  + each.method().methodName()
                  + each.method().lookupDescriptor());
        }
      }
    }
    Aliases computed = callFunctions(caller.context(), withoutGuesses(receiver.elements()));
    if (STATIC_MUTATORS.matcher(owner + "." + name).matches()) {
      mutate(operands.getFirst());
    } else if (MUTATORS.matcher(name).matches()
        && !owner.matches("java/(math|time)/.*|java/lang/String")
        && (!trace.isExact
            || owner.matches("java/util/.*|java/lang/StringBu.*|" + API + "Replicated.*"))) {
      // Putting back the same mutable element overwrites nothing.
      if (name.matches("put|set")
          && !arguments().isEmpty()
          && Collections.disjoint(receiver.elements().all(), operands.getLast().all())) {
        caller.checkStaleElement(receiver, operands.getLast());
      }
      mutate(receiver);
    }
    if (name.startsWith("requireNonNull")) {
      return argumentAliases;
    }
    if (owner.matches("java/util/(List|Set|Map)")
        && opcode == Opcode.INVOKESTATIC
        && argumentAliases.parts().all().isEmpty()) {
      return argumentAliases.copy();
    }
    if (opcode == Opcode.INVOKESTATIC) {
      return caller
          .newObject()
          .or(owner.startsWith("java/util/") ? argumentAliases.copy() : Aliases.NONE);
    }
    if (name.matches("map|flatMap|mapToObj")) {
      return computed.copy();
    }
    if (COPIES.matcher(name).matches()) {
      return caller.newObject().or(receiver.copy());
    }
    // Anything but an element is taken for a view, such as an iterator or a key set.
    Aliases result = descriptor.endsWith(")Ljava/lang/Object;") ? receiver.elements() : receiver;
    return result.parts().all().isEmpty() ? result.or(caller.newObject()) : result;
  }

  private void mutate(Aliases object) {
    List<Aliases.Handle> collections = object.only(Aliases.Handle.class);
    collections.forEach(each -> caller.emit(Kind.REASSIGN, each.target(), shown()));
    if (collections.isEmpty()) {
      caller.mutate(object, shown());
    }
  }

  private void traceLocks() {
    if (!owner.startsWith("java/util/concurrent/locks/")) {
      return;
    }
    caller.frame().locks +=
        name.matches("lock|lockInterruptibly|tryLock") ? 1 : name.equals("unlock") ? -1 : 0;
    if (name.matches("lock|lockInterruptibly") && !owner.endsWith("ReadLock")) {
      caller.lock(receiver());
    } else if (name.equals("unlock")) {
      caller.unlock();
    }
  }

  /**
   * Traces the functions among the arguments, which the callee may call, and returns their results.
   */
  private Aliases callFunctions(Context context, Aliases parameter) {

    boolean beforeFirstStep = trace.firstStep.isPending();
    Aliases results = callFunctions(Aliases.union(arguments()), context, parameter);
    // A stream may map its elements to branches, and collect them in a list that is not tracked.
    callFunctions(results, context, Aliases.NONE);

    if (beforeFirstStep) {
      trace.firstStep.discard();
    }
    return results;
  }

  private Aliases callFunctions(Aliases functions, Context context, Aliases parameter) {
    Aliases results = Aliases.NONE;
    List<Aliases> parameters = List.of(parameter, parameter);
    for (Aliases.Closure closure : functions.only(Aliases.Closure.class)) {
      MethodTrace callSite = caller.in(contextOf(closure.type(), context));
      if (context.role() == Role.BODY) {
        use(callSite, Aliases.union(closure.captured()));
      }
      int stepsBefore = trace.steps.count();
      results = results.or(call(closure, parameters, callSite));
      if (BRANCH_TYPES.contains(closure.type())) {
        // A list of branches is traced where it is built, before its fork.
        trace.steps.containTimeouts(stepsBefore);
      }
    }
    for (Aliases.Instance instance : functions.only(Aliases.Instance.class)) {
      ClassModel model =
          trace.isApplication(instance.type()) ? trace.index.find(instance.type()) : null;
      if (model != null) {
        callFunctionObject(model, context, parameter);
      }
    }
    return results;
  }

  private void callFunctionObject(ClassModel model, Context context, Aliases parameter) {
    for (ClassEntry type : model.interfaces()) {
      if (!trace.isApplication(type.asInternalName())) {
        MethodTrace callSite = caller.in(contextOf(type.asInternalName(), context));
        for (MethodModel method : model.methods()) {
          if (method.flags().has(AccessFlag.PUBLIC)
              && !method.methodName().equalsString("<init>")) {
            trace.visit(
                new Declared(model, method),
                List.of(Aliases.NONE, parameter),
                callSite.context(),
                callSite.frame());
          }
        }
      }
    }
  }

  /** A function that a constructor hands to a library may be called at any time later. */
  private static Context contextOf(String functionType, Context context) {
    if (context.role() != Role.MAIN && context.role() != Role.CONSTRUCTOR) {
      return context;
    }
    return context.as(BRANCH_TYPES.contains(functionType) ? Role.BRANCH : Role.MAIN);
  }

  private Aliases call(Aliases.Closure closure, List<Aliases> parameters, MethodTrace callSite) {
    DirectMethodHandleDesc method = closure.method();
    List<Aliases> all = new ArrayList<>(closure.captured());
    all.addAll(parameters);
    Opcode kind =
        switch (method.kind()) {
          case STATIC, INTERFACE_STATIC -> Opcode.INVOKESTATIC;
          case VIRTUAL, INTERFACE_VIRTUAL -> Opcode.INVOKEVIRTUAL;
          default -> Opcode.INVOKESPECIAL;
        };
    boolean constructs = method.kind() == DirectMethodHandleDesc.Kind.CONSTRUCTOR;
    int count = method.invocationType().parameterCount();
    all.addAll(Collections.nCopies(count, Aliases.NONE));
    all.subList(count, all.size()).clear();
    if (constructs) {
      all.addFirst(Aliases.NONE);
    }
    Aliases result =
        new CallTrace(
                trace,
                callSite,
                kind,
                ClassIndex.internal(method.owner()),
                method.methodName(),
                method.lookupDescriptor(),
                all)
            .run();
    return constructs ? callSite.newObject() : result;
  }

  /** Records that the body of a side effect receives these objects. */
  private static void use(MethodTrace body, Aliases objects) {
    objects.only(Aliases.Part.class).forEach(each -> body.emit(Kind.READ, each.target(), ""));
  }

  private boolean isVirtual() {
    return (opcode == Opcode.INVOKEVIRTUAL || opcode == Opcode.INVOKEINTERFACE)
        && !name.startsWith("lambda$");
  }

  private Aliases receiver() {
    return opcode == Opcode.INVOKESTATIC ? Aliases.NONE : operands.getFirst();
  }

  private List<Aliases> arguments() {
    return operands.subList(opcode == Opcode.INVOKESTATIC ? 0 : 1, operands.size());
  }

  private String shown() {
    return SourceNames.call(owner, name);
  }
}
