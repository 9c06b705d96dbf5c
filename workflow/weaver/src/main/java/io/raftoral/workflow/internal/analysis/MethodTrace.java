package io.raftoral.workflow.internal.analysis;

import io.raftoral.workflow.internal.analysis.StateEvent.Context;
import io.raftoral.workflow.internal.analysis.StateEvent.Kind;
import io.raftoral.workflow.internal.analysis.StateEvent.Role;
import io.raftoral.workflow.internal.analysis.StateEvent.Storage;
import io.raftoral.workflow.internal.analysis.StateEvent.Target;
import io.raftoral.workflow.internal.bytecode.ClassIndex;
import io.raftoral.workflow.internal.bytecode.ClassIndex.Declared;
import java.lang.classfile.CodeElement;
import java.lang.classfile.Label;
import java.lang.classfile.Opcode;
import java.lang.classfile.TypeKind;
import java.lang.classfile.constantpool.ConstantPoolBuilder;
import java.lang.classfile.instruction.ArrayLoadInstruction;
import java.lang.classfile.instruction.ArrayStoreInstruction;
import java.lang.classfile.instruction.BranchInstruction;
import java.lang.classfile.instruction.ConstantInstruction;
import java.lang.classfile.instruction.ConvertInstruction;
import java.lang.classfile.instruction.ExceptionCatch;
import java.lang.classfile.instruction.FieldInstruction;
import java.lang.classfile.instruction.InvokeDynamicInstruction;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.classfile.instruction.LabelTarget;
import java.lang.classfile.instruction.LineNumber;
import java.lang.classfile.instruction.LoadInstruction;
import java.lang.classfile.instruction.LookupSwitchInstruction;
import java.lang.classfile.instruction.MonitorInstruction;
import java.lang.classfile.instruction.NewMultiArrayInstruction;
import java.lang.classfile.instruction.NewObjectInstruction;
import java.lang.classfile.instruction.NewPrimitiveArrayInstruction;
import java.lang.classfile.instruction.NewReferenceArrayInstruction;
import java.lang.classfile.instruction.OperatorInstruction;
import java.lang.classfile.instruction.ReturnInstruction;
import java.lang.classfile.instruction.StackInstruction;
import java.lang.classfile.instruction.StoreInstruction;
import java.lang.classfile.instruction.SwitchCase;
import java.lang.classfile.instruction.TableSwitchInstruction;
import java.lang.classfile.instruction.ThrowInstruction;
import java.lang.classfile.instruction.TypeCheckInstruction;
import java.lang.constant.ClassDesc;
import java.lang.constant.DirectMethodHandleDesc;
import java.lang.constant.MethodTypeDesc;
import java.lang.reflect.AccessFlag;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Traces one invocation of a method for {@link StateTrace}, in a single forward pass. It tracks
 * what each value may refer to ({@link Aliases}), and emits a {@link StateEvent} for each access to
 * the run's state.
 */
final class MethodTrace {
  private static final Pattern IMMUTABLE =
      Pattern.compile(
          "java/lang/(String|Boolean|Character|Byte|Short|Integer|Long|Float|Double|Class)"
              + "|java/(time|math)/.*|java/util/(UUID|Locale|Currency|regex/Pattern)|java/net/URI|.*Logger");

  private static final Pattern COLLECTION =
      Pattern.compile("java/util/\\w*(Collection|List|Set|Map|Queue|Deque)");

  private final StateTrace trace;
  private final Declared method;
  private final Context context;
  private final Map<Label, AliasFrame> jumps = new HashMap<>();
  private final List<ExceptionCatch> catches = new ArrayList<>();
  private final Set<Label> labelsBeforeFirstStep = new HashSet<>();
  private final Map<Label, Map<Integer, Aliases>> localsAtLabels = new HashMap<>();

  /** The index of the first event after each label that has been passed. */
  private final Map<Label, Integer> eventsAtLabels = new HashMap<>();

  private final Set<Test> tests = new LinkedHashSet<>();

  /**
   * A jump that depends on the run's state.
   *
   * @param target null for a return
   */
  private record Test(int event, Aliases.Loaded state, @Nullable Label target) {}

  private final AliasFrame exit = new AliasFrame();
  private final List<Target> heldAtExit = new ArrayList<>();
  private AliasFrame frame = new AliasFrame();
  private Aliases result = Aliases.NONE;
  private boolean reachable = true;
  private boolean followsDup;
  private int instruction;
  private int line;

  MethodTrace(StateTrace trace, Declared method, Context context) {
    this.trace = trace;
    this.method = method;
    this.context = context;
  }

  /** Returns the method's result, and passes its locks and assignments on to the caller. */
  Aliases run(List<Aliases> arguments, AliasFrame caller) {
    List<TypeKind> kinds = new ArrayList<>();
    if (!ClassIndex.isStatic(method.method())) {
      kinds.add(TypeKind.REFERENCE);
    }
    method
        .method()
        .methodTypeSymbol()
        .parameterList()
        .forEach(each -> kinds.add(TypeKind.from(each)));
    int slot = 0;
    for (int i = 0; i < Math.min(kinds.size(), arguments.size()); i++) {
      frame.locals.put(slot, arguments.get(i));
      slot += kinds.get(i).slotSize();
    }
    int monitor = method.method().flags().has(AccessFlag.SYNCHRONIZED) ? 1 : 0;
    frame.locks = caller.locks + monitor;
    frame.heldLocks.addAll(caller.heldLocks);
    heldAtExit.addAll(caller.heldLocks);
    if (monitor > 0) {
      lock(
          ClassIndex.isStatic(method.method())
              ? Aliases.of(new Aliases.Setting())
              : frame.locals.getOrDefault(0, Aliases.NONE));
    }
    frame.hasAssigned = caller.hasAssigned;
    frame.unrecorded.addAll(caller.unrecorded);
    for (CodeElement element : method.method().code().orElseThrow()) {
      instruction++;
      step(trace.isForQueries ? unwoven(element) : element);
      followsDup =
          element instanceof StackInstruction stack
              && (stack.opcode() == Opcode.DUP || stack.opcode() == Opcode.DUP2);
    }
    caller.locks = Math.max(0, exit.locks - monitor);
    caller.hasAssigned |= exit.hasAssigned;
    caller.unrecorded.clear();
    caller.unrecorded.addAll(exit.unrecorded);
    caller.heldLocks.retainAll(heldAtExit);
    if (trace.isExact && method.method().methodType().stringValue().endsWith(")Z")) {
      // A predicate returns constants, which its tests choose.
      tests.forEach(each ->
          result = result.or(Aliases.of(new Aliases.Loaded(each.state.target(), each.event))));
    }
    return result;
  }

  /** Returns the field access that build-time weaving has replaced, or the element itself. */
  private static CodeElement unwoven(CodeElement element) {
    if (element instanceof InvokeDynamicInstruction site
        && site.bootstrapMethod().owner().displayName().equals("Bootstraps")
        && site.bootstrapMethod().methodName().matches("read|assign")) {
      MethodTypeDesc type = site.typeSymbol();
      boolean reads = type.parameterCount() == 1;
      return FieldInstruction.of(
          reads ? Opcode.GETFIELD : Opcode.PUTFIELD,
          ConstantPoolBuilder.of()
              .fieldRefEntry(
                  type.parameterType(0),
                  site.name().stringValue(),
                  reads ? type.returnType() : type.parameterType(1)));
    }
    return element;
  }

  private void step(CodeElement element) {
    switch (element) {
      case ExceptionCatch caught -> catches.add(caught);
      case LineNumber number -> line = number.line();
      case LabelTarget target -> enterLabel(target.label());
      case ConstantInstruction constant ->
          frame.push(
              constant.typeKind(),
              constant.constantValue() instanceof String text
                  ? Aliases.of(new Aliases.Literal(text))
                  : Aliases.NONE);
      case LoadInstruction load ->
          frame.push(load.typeKind(), frame.locals.getOrDefault(load.slot(), Aliases.NONE));
      case StoreInstruction store -> frame.locals.put(store.slot(), frame.pop(store.typeKind()));
      case ArrayLoadInstruction load -> {
        frame.pop();
        Aliases array = frame.pop();
        frame.push(load.typeKind(), array.elements().or(readElement(array)));
      }
      case ArrayStoreInstruction store -> storeElement(store);
      case StackInstruction stack -> frame.shuffle(stack.opcode());
      case OperatorInstruction operator -> operate(operator);
      case ConvertInstruction convert ->
          frame.push(convert.toType(), frame.pop(convert.fromType()));
      case TypeCheckInstruction check -> push(check.type().asSymbol(), frame.pop());
      case NewObjectInstruction created -> {
        if (trace.isApplication(created.className().asInternalName())) {
          recordIfInMainCode();
        }
        frame.push(
            newObject().or(Aliases.of(new Aliases.Instance(created.className().asInternalName()))));
      }
      case NewPrimitiveArrayInstruction _ -> {
        recordIfInMainCode();
        newArray(1);
      }
      case NewReferenceArrayInstruction _ -> newArray(1);
      case NewMultiArrayInstruction array -> newArray(array.dimensions());
      case FieldInstruction field -> accessField(field);
      case InvokeInstruction call -> invoke(call);
      case InvokeDynamicInstruction dynamic -> link(dynamic);
      case MonitorInstruction monitor -> {
        Aliases object = frame.pop();
        if (monitor.opcode() == Opcode.MONITORENTER) {
          frame.locks++;
          lock(object);
        } else {
          frame.locks--;
          unlock();
        }
      }
      case BranchInstruction branch -> branch(branch);
      case LookupSwitchInstruction choice -> traceSwitch(choice.cases(), choice.defaultTarget());
      case TableSwitchInstruction choice -> traceSwitch(choice.cases(), choice.defaultTarget());
      case ReturnInstruction returned -> {
        result = result.or(frame.pop(returned.typeKind()));
        exit.merge(frame);
        addGuardedJump(null);
        heldAtExit.retainAll(frame.heldLocks);
        reachable = false;
      }
      case ThrowInstruction _ -> throwException(frame.pop());
      default -> {}
    }
  }

  private void enterLabel(Label label) {
    if (trace.firstStep.isPending()) {
      labelsBeforeFirstStep.add(label);
    }
    AliasFrame incomingFrame = jumps.remove(label);
    if (incomingFrame != null) {
      frame = reachable ? frame.merge(incomingFrame) : incomingFrame;
      reachable = true;
    }
    localsAtLabels.put(label, Map.copyOf(frame.locals));
    eventsAtLabels.put(label, trace.events.size());
    for (ExceptionCatch caught : catches) {
      if (caught.tryStart().equals(label)) {
        AliasFrame handler = frame.withEmptyStack();
        handler.push(Aliases.NONE);
        jumps.merge(caught.handler(), handler, AliasFrame::merge);
      }
    }
  }

  private void branch(BranchInstruction branch) {
    String name = branch.opcode().name();
    reachable = !name.startsWith("GOTO");
    if (reachable) {
      Aliases operands = name.startsWith("IF_") ? frame.pop().or(frame.pop()) : frame.pop();
      trace.firstStep.onCondition(operands);
      operands
          .only(Aliases.Loaded.class)
          .forEach(each -> tests.add(new Test(trace.events.size(), each, branch.target())));
    } else if (!eventsAtLabels.containsKey(branch.target())) {
      addGuardedJump(branch.target());
    }
    Integer start = eventsAtLabels.get(branch.target());
    if (start != null && trace.isExact && !context.isHandler() && context.isWorkflowCode()) {
      trace.drainLoops.onLoop(start, testedByExits(start, reachable ? branch.target() : null));
    }
    jump(branch.target());
  }

  /** A {@code break} or {@code return} depends on the tests that jump over it. */
  private void addGuardedJump(@Nullable Label target) {
    List.copyOf(tests).stream()
        .filter(each -> each.target != null && !eventsAtLabels.containsKey(each.target))
        .forEach(each -> tests.add(new Test(each.event, each.state, target)));
  }

  /** Returns the state that decides whether the loop that ends here is left, or repeated. */
  private Map<Target, Integer> testedByExits(int start, @Nullable Label repeat) {
    return tests.stream()
        .filter(each -> each.event >= start)
        .filter(
            each -> !eventsAtLabels.containsKey(each.target) || Objects.equals(each.target, repeat))
        .map(Test::state)
        .collect(Collectors.toMap(Aliases.Loaded::target, Aliases.Loaded::event, Math::min));
  }

  private void traceSwitch(List<SwitchCase> cases, Label defaultTarget) {
    trace.firstStep.onCondition(frame.pop());
    cases.forEach(each -> jump(each.target()));
    jump(defaultTarget);
    reachable = false;
  }

  private void jump(Label target) {
    // A loop is traced once, so an array that a variable carries into the next iteration is lost.
    localsAtLabels
        .getOrDefault(target, Map.of())
        .forEach((slot, before) -> {
          Aliases now = frame.locals.getOrDefault(slot, before);
          if (!now.equals(before)) {
            trace.arrays.escape(now);
          }
        });
    if (labelsBeforeFirstStep.contains(target)) {
      trace.firstStep.discard();
    }
    jumps.merge(target, frame.copy(), AliasFrame::merge);
  }

  private void operate(OperatorInstruction operator) {
    String name = operator.opcode().name();
    Aliases right = Aliases.NONE;
    if (!name.endsWith("NEG") && operator.opcode() != Opcode.ARRAYLENGTH) {
      right = frame.pop(name.contains("SH") ? TypeKind.INT : operator.typeKind());
    }
    Aliases left = frame.pop(operator.typeKind());
    frame.push(
        name.contains("CMP") ? TypeKind.INT : operator.typeKind(),
        combine(List.of(left, right), left.or(right)));
  }

  /**
   * Returns the result of an operation. If one operand is a target's current value, as in {@code
   * units -= billed}, the result keeps what others have assigned, so earlier reads do not matter.
   */
  private Aliases combine(List<Aliases> operands, Aliases result) {
    if (!trace.isExact) {
      return result;
    }
    Set<Target> current = new HashSet<>();
    for (Aliases operand : operands) {
      List<Aliases.Loaded> reads = operand.only(Aliases.Loaded.class);
      for (Aliases.Loaded read : reads) {
        if (result.all().contains(read)
            && reads.stream()
                .allMatch(each -> !each.target().equals(read.target()) || isCurrent(each))) {
          current.add(read.target());
        }
      }
    }
    return result.map(alias ->
        alias instanceof Aliases.Loaded read && current.contains(read.target()) && !isCurrent(read)
            ? null
            : alias);
  }

  /** The body of a side effect reads before other code runs, although it is traced afterwards. */
  private boolean isCurrent(Aliases.Loaded read) {
    return trace.events.subList(read.event(), trace.events.size()).stream()
        .noneMatch(each -> letsOthersRun(each) || each.context().role() == Role.BODY);
  }

  private void recordIfInMainCode() {
    if (context.role() == Role.MAIN) {
      trace.objectsOfMainCode.add(new Target(Storage.LOCAL, site()));
    }
  }

  private void newArray(int dimensions) {
    for (int i = 0; i < dimensions; i++) {
      frame.pop();
    }
    frame.push(newObject());
  }

  private void storeElement(ArrayStoreInstruction store) {
    Aliases element = frame.pop(store.typeKind());
    frame.pop();
    Aliases array = frame.pop();
    trace.arrays.escape(element);
    checkStaleElement(array, element);
    mutate(array, "assignment to an array element");
    frame.addToSame(array, element.copy());
  }

  private void throwException(Aliases exception) {
    // The compiler generates rethrows, and the exceptions of exhaustive switches and assertions.
    boolean explicit =
        exception.only(Aliases.Instance.class).stream()
            .anyMatch(each ->
                !each.type().matches("java/lang/(MatchException|AssertionError)|kotlin/.*"));
    if (explicit
        && frame.hasAssigned
        && context.role() == Role.UPDATE
        && trace.isEntryClass(ClassIndex.name(method.owner()))) {
      emit(Kind.THROW_AFTER_ASSIGNMENT, Target.NONE, "");
    }
    reachable = false;
  }

  private void accessField(FieldInstruction field) {
    String owner = field.owner().asInternalName();
    String name = field.name().stringValue();
    String key = (trace.isWorkflow(owner) ? trace.workflow : owner) + "." + name;
    switch (field.opcode()) {
      case GETSTATIC -> push(field.typeSymbol(), Aliases.of(new Aliases.Setting()));
      case PUTSTATIC -> trace.arrays.escape(frame.pop(TypeKind.from(field.typeSymbol())));
      case GETFIELD -> {
        Aliases value = frame.pop().parts();
        if (trace.isExact
            && (trace.isTransient(field) || trace.sharedFields.contains(trace.fieldOf(field)))) {
          push(field.typeSymbol(), Aliases.of(new Aliases.Setting()));
          return;
        }
        Target target = trace.target(owner, name);
        if (target != null) {
          value =
              Aliases.of(
                      target.storage() == Storage.COLLECTION
                          ? new Aliases.Handle(target)
                          : new Aliases.Part(target))
                  .or(read(target));
          if (field.typeSymbol().isArray()) {
            value = value.or(Aliases.of(new Aliases.FieldArray(target)));
          }
          if (context.role() == Role.BODY) {
            // A flag is usually a condition, such as a request to stop.
            if (TypeKind.from(field.typeSymbol()) != TypeKind.BOOLEAN) {
              trace.firstStep.onReadInBody(trace.events.getLast());
              if (trace.isExact && trace.currentEffect != null) {
                emit(Kind.READ_IN_ATTEMPT, target, "");
              }
            }
            shareIfCollection(field.typeSymbol(), value);
          }
        } else {
          value = value.or(readElement(value));
        }
        if (context.role() == Role.QUERY) {
          value = value.or(trace.fieldClasses.getOrDefault(key, Aliases.NONE));
        }
        push(field.typeSymbol(), value.or(trace.fields.getOrDefault(key, Aliases.NONE)));
      }
      default -> putField(field, key, trace.target(owner, name));
    }
  }

  private void putField(FieldInstruction field, String key, @Nullable Target target) {
    Aliases value = frame.pop(TypeKind.from(field.typeSymbol()));
    Aliases receiver = frame.pop();
    trace.arrays.escape(value);
    if (trace.isExact && trace.isTransient(field)) {
      return;
    }
    if (value.equals(Aliases.of(new Aliases.Setting()))) {
      trace.sharedFields.add(trace.fieldOf(field));
    }
    if (trace.isForQueries && ClassIndex.isPlatform(ClassIndex.internal(field.typeSymbol()))) {
      trace.fieldClasses.merge(
          key, value.map(alias -> alias instanceof Aliases.Instance ? alias : null), Aliases::or);
    }
    trace.fields.merge(key, value.map(alias -> outlivesMethod(alias) ? alias : null), Aliases::or);
    if (target == null) {
      trace.storedObjects.addAll(value.parts().all());
      if (!method.method().methodName().equalsString("<init>")) {
        checkStaleElement(receiver, value);
        mutate(receiver, "assignment to field " + field.name().stringValue());
      }
      return;
    }
    // Most loggers have no state, so an application's logger counts only if a change of it is seen.
    if (!field.typeSymbol().isPrimitive()
        && !IMMUTABLE.matcher(ClassIndex.internal(field.typeSymbol())).matches()
        && value.only(Aliases.Part.class).stream()
            .anyMatch(part -> !trace.isExact || trace.isOwned(part.target()))) {
      trace.mutableFields.add(target);
    }
    if (context.role() == Role.CONSTRUCTOR
        && target.storage() == Storage.PLAIN_FIELD
        && !isImmutable(field.typeSymbol())) {
      Set<Target> backing = trace.backingState.computeIfAbsent(target, _ -> new HashSet<>());
      value.elements().only(Aliases.Part.class).forEach(each -> backing.add(each.target()));
      value.only(Aliases.Loaded.class).forEach(each -> backing.add(each.target()));
    }
    trace.arrays.assign(target, holdsImmutableElements(field.typeSymbol()) && isUnshared(value));
    assign(target, value);
  }

  private boolean holdsImmutableElements(ClassDesc type) {
    return type.isArray()
        && (isImmutable(type.componentType())
            || trace.index.isSubtype(ClassIndex.internal(type.componentType()), "java/lang/Enum"));
  }

  private boolean isUnshared(Aliases value) {
    return value.only(Aliases.Part.class).stream()
        .allMatch(part ->
            part.target().storage() == Storage.LOCAL
                && !trace.storedObjects.contains(part)
                && frame.locals.values().stream().noneMatch(local -> local.all().contains(part)));
  }

  private static boolean outlivesMethod(Aliases.Alias alias) {
    return switch (alias) {
      case Aliases.Part part -> part.target().storage() != Storage.LOCAL;
      case Aliases.Copy copy -> copy.target().storage() != Storage.LOCAL;
      case Aliases.Handle _, Aliases.Closure _ -> true;
      case Aliases.Literal _,
          Aliases.Instance _,
          Aliases.Setting _,
          Aliases.Self _,
          Aliases.Loaded _,
          Aliases.FieldArray _,
          Aliases.Wrapper _ ->
          false;
    };
  }

  private void invoke(InvokeInstruction call) {
    List<Aliases> arguments = frame.popArguments(call.typeSymbol());
    if (call.opcode() != Opcode.INVOKESTATIC) {
      arguments.addFirst(frame.pop());
    }
    CallTrace callee =
        new CallTrace(
            trace,
            this,
            call.opcode(),
            call.owner().asInternalName(),
            call.name().stringValue(),
            call.type().stringValue(),
            arguments);
    int stepsBefore = trace.steps.count();
    push(call.typeSymbol().returnType(), combine(arguments, callee.run()));
    trace.steps.endCall(method, instruction - 1, stepsBefore);
  }

  private void link(InvokeDynamicInstruction dynamic) {
    List<Aliases> captured = frame.popArguments(dynamic.typeSymbol());
    ClassDesc type = dynamic.typeSymbol().returnType();
    Aliases value = combine(captured, Aliases.union(captured).loads());
    if (dynamic.bootstrapMethod().owner().displayName().equals("LambdaMetafactory")
        && dynamic.bootstrapArgs().get(1) instanceof DirectMethodHandleDesc body) {
      value = Aliases.of(new Aliases.Closure(ClassIndex.internal(type), body, captured));
    }
    push(type, value);
  }

  private void push(ClassDesc type, Aliases value) {
    frame.push(TypeKind.from(type), isImmutable(type) ? value.loads() : value);
  }

  private boolean isImmutable(ClassDesc type) {
    String name = ClassIndex.internal(type);
    return type.isPrimitive()
        || IMMUTABLE.matcher(name).matches() && !(trace.isForQueries && trace.isApplication(name));
  }

  Context context() {
    return context;
  }

  AliasFrame frame() {
    return frame;
  }

  /** Returns the current instruction as the place from which code runs in another context. */
  MethodTrace in(Context other) {
    if (other.equals(context)) {
      return this;
    }
    MethodTrace callSite = new MethodTrace(trace, method, other);
    callSite.instruction = instruction;
    callSite.line = line;
    return callSite;
  }

  /** Identifies the current instruction. */
  String site() {
    return method.key() + "@" + instruction;
  }

  Aliases newObject() {
    // An object that a side effect creates is not state of the run.
    return isInExactBody() ? Aliases.NONE : StateTrace.local(site());
  }

  private boolean isInExactBody() {
    return trace.isExact && context.role() == Role.BODY;
  }

  Aliases read(Target target) {
    emit(Kind.READ, target, "");
    return Aliases.of(new Aliases.Loaded(target, trace.events.size() - 1));
  }

  /**
   * Whether other code of the run can execute during an event. None can during a handler's side
   * effects.
   */
  private boolean letsOthersRun(StateEvent event) {
    return context.isHandler() ? event.kind() == Kind.WAIT : event.yields();
  }

  private Aliases readElement(Aliases object) {
    return readForCompoundAssignment(object).or(readHandlerObjects(object));
  }

  /** Treats the local objects that handlers share like the fields of a workflow class. */
  Aliases readHandlerObjects(Aliases objects) {
    return Aliases.union(
        objects.only(Aliases.Part.class).stream()
            .map(Aliases.Part::target)
            .filter(this::isHandlerObject)
            .map(this::read)
            .toList());
  }

  private boolean isHandlerObject(Target target) {
    return context.isWorkflowCode() && trace.handlerObjects.contains(target);
  }

  /** For {@code object.field += x} and {@code array[i] += x}, javac duplicates the reference. */
  private Aliases readForCompoundAssignment(Aliases object) {
    return followsDup
        ? object.map(alias ->
            alias instanceof Aliases.Part part
                ? new Aliases.Loaded(part.target(), trace.events.size())
                : null)
        : Aliases.NONE;
  }

  /** Records a value that is stored in the object from which it was computed before a yield. */
  void checkStaleElement(Aliases object, Aliases value) {
    // A reference to the object itself does not become stale.
    Aliases contents = value.map(alias -> object.all().contains(alias) ? null : alias);
    for (Aliases.Part part : object.elements().only(Aliases.Part.class)) {
      checkStale(part.target(), contents);
    }
  }

  /** Records that the body of a side effect uses this value, if it is a collection. */
  void shareIfCollection(ClassDesc type, Aliases value) {
    if (type.isClassOrInterface() && COLLECTION.matcher(ClassIndex.internal(type)).matches()) {
      value
          .only(Aliases.Part.class)
          .forEach(each -> emit(Kind.SHARE_COLLECTION, each.target(), ""));
    }
  }

  private void checkStale(Target target, Aliases value) {
    for (Aliases.Loaded loaded : value.only(Aliases.Loaded.class)) {
      if (loaded.target().equals(target) && loaded.event() < trace.events.size()) {
        trace.events.subList(loaded.event(), trace.events.size()).stream()
            .filter(this::letsOthersRun)
            .findFirst()
            .ifPresent(call -> emit(Kind.ASSIGN_STALE, target, call.what()));
      }
    }
  }

  void assign(Target target, Aliases value) {
    checkStale(target, value);
    emit(value.derivesFrom(target) ? Kind.REASSIGN : Kind.ASSIGN, target, "");
    Aliases.Part stored = new Aliases.Part(target);
    if (!value.derivesFrom(target)) {
      // Locals that hold the previous value no longer refer to the state.
      frame.locals.replaceAll((_, each) -> each.map(alias -> alias.equals(stored) ? null : alias));
    }
    store(target, value);
  }

  /** Records that the locals and plain fields that refer to a value now refer to the target too. */
  void store(Target target, Aliases value) {
    Aliases objects =
        value.map(alias -> alias instanceof Aliases.Wrapper each ? each.wrapped() : alias);
    Aliases stored = Aliases.of(new Aliases.Part(target));
    frame.addToSame(objects, stored);
    for (Aliases.Part part : objects.only(Aliases.Part.class)) {
      if (part.target().storage() == Storage.PLAIN_FIELD) {
        trace.fields.merge(trace.workflow + "." + part.target().name(), stored, Aliases::or);
      }
    }
  }

  void mutate(Aliases object, String what) {
    for (Aliases.Part part : object.only(Aliases.Part.class)) {
      if (part.target().storage() != Storage.LOCAL
          || context.role() == Role.BRANCH
          || isInExactBody()
          || isHandlerObject(part.target())) {
        emit(Kind.MUTATE, part.target(), what);
      }
    }
  }

  /** Records that the code acquires a lock. The workflow object has no aliases. */
  void lock(Aliases object) {
    if (trace.isExact) {
      List<Aliases.Part> parts = object.only(Aliases.Part.class);
      Target lock =
          !parts.isEmpty()
              ? parts.getFirst().target()
              : new Target(Storage.LOCAL, object.all().isEmpty() ? "this" : "shared");
      emit(Kind.LOCK, lock, "");
      frame.heldLocks.add(lock);
    }
  }

  /** Locks are almost always released in reverse order. */
  void unlock() {
    if (!frame.heldLocks.isEmpty()) {
      frame.heldLocks.removeLast();
    }
  }

  void emit(Kind kind, Target target, String what) {
    StateEvent event = new StateEvent(kind, target, context, method, line, what);
    trace.events.add(event);
    trace.constructorNeedsRun |=
        context.role() == Role.CONSTRUCTOR
            && (event.yields() || kind == Kind.REASSIGN && target.storage() == Storage.COLLECTION);

    trace.firstStep.onEvent(event);
    if (isInExactBody() && (event.assigns() || kind == Kind.MUTATE && trace.isOwned(target))) {
      trace.effectWrites.put(event, trace.currentEffect == null ? method : trace.currentEffect);
    }
    frame.hasAssigned |= event.assigns();
    if (kind == Kind.MUTATE && target.isReplicated()) {
      frame.unrecorded.add(event);
    } else if (event.assigns()) {
      frame.unrecorded.removeIf(each -> each.target().equals(target));
    } else if (event.yields()) {
      trace.unrecordedOnSomePath.addAll(frame.unrecorded);
    }
    if (frame.locks > 0) {
      trace.eventsUnderLock.add(event);
    }
    if (letsOthersRun(event)) {
      frame.heldLocks.forEach(lock -> emit(Kind.YIELD_WITH_LOCK, lock, what));
    }
  }
}
