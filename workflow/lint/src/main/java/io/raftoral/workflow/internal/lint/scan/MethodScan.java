package io.raftoral.workflow.internal.lint.scan;

import io.raftoral.workflow.internal.bytecode.ClassIndex;
import io.raftoral.workflow.internal.lint.scan.Value.Identity;
import io.raftoral.workflow.internal.lint.scan.Value.Known;
import io.raftoral.workflow.internal.lint.scan.Value.Nondeterminism;
import io.raftoral.workflow.lint.Rule;
import java.lang.classfile.CodeElement;
import java.lang.classfile.Instruction;
import java.lang.classfile.Label;
import java.lang.classfile.MethodModel;
import java.lang.classfile.Opcode;
import java.lang.classfile.TypeKind;
import java.lang.classfile.constantpool.ClassEntry;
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
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Interprets a method's bytecode in order, with an abstract value for each variable. A method with
 * loops is scanned repeatedly, until the state at each loop head reaches a fixed point.
 *
 * <p>This is the part of the determinism lint that follows nondeterministic values through one
 * method; {@link CallScan} analyzes its calls. {@link Scan} defines the terms origin, taint and
 * {@code each}, and {@link UnorderedLoops} defines a value's place.
 */
final class MethodScan {
  /** Enough passes for typical code. */
  private static final int MAX_PASSES = 5;

  private static final Set<String> ITERATORS = Set.of("iterator", "elements", "keys");

  private final Visit visit;
  private final List<CodeElement> code;
  private UnorderedLoops loops;
  private CallScan calls;

  /** The merged frames of the jumps to each label. */
  private Map<Label, Frame> incomingFrames = new HashMap<>();

  /** The merged frames of backward jumps, with which the next pass starts. */
  private final Map<Label, Frame> loopHeadFrames = new HashMap<>();

  private final Set<Label> visitedLabels = new HashSet<>();

  /** Whether the state at a loop head has changed, so that another pass is needed. */
  private boolean needsAnotherPass;

  private final Map<Label, List<Label>> handlers = new HashMap<>();
  private final List<ExceptionCatch> catches = new ArrayList<>();
  private final List<Known.Lambda> lambdas = new ArrayList<>();
  private final List<Integer> lambdaLines = new ArrayList<>();
  private final List<Condition> conditions = new ArrayList<>();

  /**
   * The state at the current instruction; null after an unconditional jump, a return or a throw.
   */
  private @Nullable Frame frame = new Frame();

  private int index;
  private int line;
  private @Nullable Value returnValue;

  /** The exclusive end of the code that a log level check guards; negative outside such code. */
  private int logGuardEnd = -1;

  MethodScan(Visit visit) {
    this.visit = visit;
    code = visit.scan().code(visit.in());
    loops = new UnorderedLoops(code, visit.each());
    calls = new CallScan(visit, loops, Map.of());
  }

  /**
   * The result of scanning a method.
   *
   * @param result the return value
   * @param unorderedArguments the arguments that it filled in a nondeterministic order, by
   *     parameter index
   * @param unorderedCaptures the same for the captured values of lambdas that are declared
   *     elsewhere, by declaration site
   */
  record Outcome(
      Value result,
      Map<Integer, Nondeterminism> unorderedArguments,
      Map<String, Map<Integer, Nondeterminism>> unorderedCaptures) {
    static final Outcome UNKNOWN = of(Value.ANY);

    static Outcome of(Value result) {
      return new Outcome(result, Map.of(), Map.of());
    }
  }

  /** Scans the method with these arguments, the receiver first. */
  Outcome scan(List<Value> parameters) {
    MethodModel method = visit.in().method();
    int slot = 0;
    Frame entry = new Frame();
    Map<Integer, Integer> slots = new HashMap<>();
    List<ClassDesc> types = method.methodTypeSymbol().parameterList();
    int receiver = ClassIndex.isStatic(method) ? 0 : 1;
    for (int i = 0; i < types.size() + receiver; i++) {
      String type =
          i < receiver
              ? ClassIndex.name(visit.in().owner())
              : ClassIndex.internal(types.get(i - receiver));
      int size = i < receiver ? 1 : TypeKind.from(types.get(i - receiver)).slotSize();
      Value value = i < parameters.size() ? parameters.get(i) : Value.known(size == 2);
      slots.put(slot, i);
      entry.local(slot, value.type().isEmpty() && type.length() > 1 ? value.typed(type) : value);
      slot += size;
    }
    for (CodeElement element : code) {
      if (element instanceof ExceptionCatch caught) {
        handlers
            .computeIfAbsent(caught.tryStart(), label -> new ArrayList<>())
            .add(caught.handler());
        catches.add(caught);
      }
    }
    pass(entry, slots);
    for (int i = 1; i < MAX_PASSES && needsAnotherPass; i++) {
      incomingFrames = new HashMap<>();
      loopHeadFrames.forEach((label, state) -> incomingFrames.put(label, state.copy()));
      pass(entry, slots);
    }
    for (int i = 0; i < lambdas.size(); i++) {
      calls.body(lambdas.get(i), lambdaLines.get(i));
    }
    return new Outcome(
        returnValue == null ? Value.ANY : returnValue,
        calls.unorderedArguments(),
        calls.unorderedCaptures());
  }

  private void pass(Frame entry, Map<Integer, Integer> slots) {
    loops = new UnorderedLoops(code, visit.each());
    calls = new CallScan(visit, loops, slots);
    lambdas.clear();
    lambdaLines.clear();
    visitedLabels.clear();
    needsAnotherPass = false;
    returnValue = null;
    conditions.clear();
    logGuardEnd = -1;
    frame = entry.copy();
    for (index = 0; index < code.size(); index++) {
      loops.reach(index);
      leaveConditions();
      switch (code.get(index)) {
        case LabelTarget target -> enterLabel(target.label());
        case LineNumber number -> line = number.line();
        case CodeElement element -> {
          Frame currentFrame = frame;
          if (currentFrame != null) {
            step(currentFrame, element);
          }
        }
      }
    }
  }

  private void enterLabel(Label label) {
    visitedLabels.add(label);
    Frame targetFrame = incomingFrames.get(label);
    Frame currentFrame = frame;
    if (currentFrame == null) {
      frame = targetFrame == null ? new Frame() : targetFrame.copy();
    } else if (targetFrame != null) {
      currentFrame.join(targetFrame);
    }
    for (Label handler : handlers.getOrDefault(label, List.of())) {
      Frame tryFrame = frame;
      if (tryFrame != null) {
        mergeIntoTarget(handler, tryFrame.handler());
      }
    }
  }

  private void mergeIntoTarget(Label label, Frame from) {
    boolean isBackwardJump = visitedLabels.contains(label);
    Map<Label, Frame> frames = isBackwardJump ? loopHeadFrames : incomingFrames;
    Frame targetFrame = frames.get(label);
    boolean isNew = targetFrame == null;
    if (targetFrame == null) {
      frames.put(label, from.copy());
    } else {
      isNew = targetFrame.join(from);
    }
    needsAnotherPass |= isBackwardJump && isNew;
  }

  private void step(Frame state, CodeElement element) {
    switch (element) {
      case ConstantInstruction constant -> state.push(constant(constant));
      case LoadInstruction load ->
          state.push(loops.loaded(load.slot(), load(state, load)), state.first(load.slot()));
      case StoreInstruction store ->
          state.store(store.slot(), withConditionTaint(loops.stored(store.slot(), state.peek())));
      case ArrayLoadInstruction load -> {
        int origin = state.origin(1);
        state.pop();
        Value array = state.pop();
        boolean isCount =
            isCompoundAssignment()
                && loops.each() != null
                && calls.predatesIteration(origin, array);
        Nondeterminism nondeterminism = array.nondeterminism();
        state.push(
            Value.known(load.typeKind().slotSize() == 2)
                .nondeterminism(
                    nondeterminism == null ? null : nondeterminism.as(Value.Degree.CHOICE))
                .injectedType(array.injectedType())
                .at(
                    isCount
                        ? UnorderedLoops.COUNT
                        : UnorderedLoops.isLoopIndependent(array.place())
                            ? ""
                            : UnorderedLoops.ELEMENT));
      }
      case ArrayStoreInstruction _ -> storeArrayElement(state);
      case StackInstruction stack -> stack(state, stack.opcode());
      case OperatorInstruction operator -> operate(state, operator);
      case ConvertInstruction convert -> {
        Value from = state.pop();
        Value to =
            Value.known(convert.toType().slotSize() == 2)
                .nondeterminism(from.nondeterminism())
                .at(from.place());
        state.push(
            isFloatingPoint(convert.toType()) && !isFloatingPoint(convert.fromType())
                ? to.known(Known.Whole.WHOLE)
                : to);
      }
      case TypeCheckInstruction check -> {
        int origin = state.origin(0);
        Value value = state.pop();
        String type = ClassIndex.internal(check.type().asSymbol());
        state.push(
            check.opcode() == Opcode.INSTANCEOF
                ? Value.ANY.at(value.place())
                : Nested.cast(visit.scan().services().cast(value.typed(type))),
            origin);
      }
      case NewObjectInstruction _ -> state.push(Value.UNINITIALIZED);
      case NewPrimitiveArrayInstruction array -> {
        state.pop();
        state.push(Value.ANY.typed("[" + array.typeKind().upperBound().descriptorString()));
      }
      case NewReferenceArrayInstruction array -> {
        state.pop();
        state.push(Value.ANY.typed("[" + array.componentType().asSymbol().descriptorString()));
      }
      case NewMultiArrayInstruction array -> {
        state.pop(array.dimensions());
        state.push(Value.ANY.typed(ClassIndex.internal(array.arrayType().asSymbol())));
      }
      case FieldInstruction field -> field(state, field);
      case InvokeInstruction invoke -> invoke(state, invoke);
      case InvokeDynamicInstruction dynamic -> dynamic(state, dynamic);
      case MonitorInstruction monitor -> {
        state.pop();
        if (monitor.opcode() == Opcode.MONITORENTER) {
          visit.report(Rule.LOCK, "synchronized block", line);
        }
      }
      case BranchInstruction branch -> branch(state, branch);
      case LookupSwitchInstruction choice ->
          scanSwitch(state, choice.cases(), choice.defaultTarget());
      case TableSwitchInstruction choice ->
          scanSwitch(state, choice.cases(), choice.defaultTarget());
      case ReturnInstruction instruction -> {
        if (instruction.typeKind() != TypeKind.VOID) {
          Value value = withConditionTaint(calls.sinks().returned(state.pop(), line));
          returnValue = returnValue == null ? value : returnValue.join(value);
        }
        frame = null;
      }
      case ThrowInstruction _ -> frame = null;
      default -> {}
    }
  }

  private void scanSwitch(Frame state, List<SwitchCase> cases, Label defaultTarget) {
    Value value = state.pop();
    calls.sinks().checkCondition(value, line);
    enterCondition(value.taint(), state, defaultTarget);
    cases.forEach(each -> mergeIntoTarget(each.target(), state));
    mergeIntoTarget(defaultTarget, state);
    frame = null;
  }

  /** Whether what is loaded from an array is changed there, as {@code frames[i]++} does. */
  private boolean isCompoundAssignment() {
    int before = index - 1;
    while (before > 0 && !(code.get(before) instanceof Instruction)) {
      before--;
    }
    return code.get(before) instanceof StackInstruction duplication
        && duplication.opcode() == Opcode.DUP2;
  }

  private static Value constant(ConstantInstruction constant) {
    if (constant.constantValue() instanceof String text) {
      return Value.ANY.typed("java/lang/String").known(new Known.Text(text));
    }
    return constant.typeKind().slotSize() == 2
        ? constant.constantValue().equals(Long.MAX_VALUE) ? Value.LONG_MAX : Value.WIDE_CONSTANT
        : constant.opcode() == Opcode.ICONST_1 ? Value.ONE : Value.CONSTANT;
  }

  private static Value load(Frame state, LoadInstruction load) {
    Value value = state.local(load.slot());
    boolean isWide = load.typeKind().slotSize() == 2;
    return value.wide() == isWide ? value : Value.known(isWide);
  }

  /** Handles an array store. In an array initializer, the array stays on the stack. */
  private void storeArrayElement(Frame state) {
    Value element = state.pop();
    state.pop();
    Value array = state.pop();
    if (array.holder() != null) {
      visit.report(Rule.STATIC_STATE, "assignment to an element of " + array.holder(), line);
    }
    if (!state.isEmpty() && state.peek().equals(array) && array.type().startsWith("[")) {
      state.pop();
      Identity contents = visit.scan().identity(element);
      Value filled =
          array
              .with(array.identity().join(contents))
              .nondeterminism(
                  Nondeterminism.join(array.nondeterminism(), element.nondeterminism()));
      state.push(
          filled
              .at(UnorderedLoops.combine(array.place(), element.place(), ' '))
              .tainted(element.taint()));
    }
  }

  private static void stack(Frame state, Opcode opcode) {
    switch (opcode) {
      case POP -> state.drop(1);
      case POP2 -> state.drop(2);
      case DUP -> {
        int origin = state.origin(0);
        state.push(state.peek(), origin);
      }
      case DUP_X1 -> state.dup(1, 1);
      case DUP_X2 -> state.dup(1, 2);
      case DUP2 -> state.dup2();
      case DUP2_X1 -> state.dup(2, 1);
      case DUP2_X2 -> state.dup(2, 2);
      case SWAP -> state.swap();
      default -> {}
    }
  }

  private void operate(Frame state, OperatorInstruction operator) {
    switch (operator.opcode()) {
      case INEG, LNEG, FNEG, DNEG -> {}
      case ARRAYLENGTH -> state.push(Value.ANY.at(state.pop().place()));
      default -> {
        Value right = state.pop();
        Value left = state.pop();
        String name = operator.opcode().name();
        boolean isComparison = name.contains("CMP");
        if (isComparison) {
          loops.compare(left, right);
        }
        char sign =
            switch (name.substring(1)) {
              case "ADD", "SUB" -> '+';
              case "MUL" -> '*';
              case "AND" -> '&';
              case "OR" -> '|';
              case "XOR" -> '^';
              default -> ' ';
            };
        boolean isSum = sign == '+' && isFloatingPoint(operator.typeKind());
        Nondeterminism nondeterminism =
            Nondeterminism.join(left.nondeterminism(), right.nondeterminism());
        state.push(
            Value.known(!isComparison && operator.typeKind().slotSize() == 2)
                .nondeterminism(
                    isSum
                        ? Nondeterminism.join(nondeterminism, loops.rounded(left, right))
                        : nondeterminism)
                .tainted(left.taint() == null ? right.taint() : left.taint())
                .at(UnorderedLoops.combine(left.place(), right.place(), sign)));
      }
    }
  }

  private static boolean isFloatingPoint(TypeKind kind) {
    return kind == TypeKind.DOUBLE || kind == TypeKind.FLOAT;
  }

  private void branch(Frame state, BranchInstruction branch) {
    switch (branch.opcode()) {
      case GOTO, GOTO_W -> {
        mergeIntoTarget(branch.target(), state);
        frame = null;
      }
      case IF_ICMPEQ,
          IF_ICMPNE,
          IF_ICMPLT,
          IF_ICMPGE,
          IF_ICMPGT,
          IF_ICMPLE,
          IF_ACMPEQ,
          IF_ACMPNE -> {
        Value right = state.pop();
        Value left = state.pop();
        loops.compare(left, right);
        calls.sinks().checkCondition(left, line);
        calls.sinks().checkCondition(right, line);
        enterCondition(Finding.join(left.taint(), right.taint()), state, branch.target());
        mergeIntoTarget(branch.target(), state);
      }
      case IFNULL, IFNONNULL -> {
        enterCondition(state.pop().taint(), state, branch.target());
        mergeIntoTarget(branch.target(), state);
      }
      default -> {
        Value value = state.pop();
        calls.sinks().checkCondition(value, line);
        enterCondition(value.taint(), state, branch.target());
        if (value.known() instanceof Known.Level(String levelCheck)) {
          enterLogGuard(levelCheck, branch.target());
        }
        mergeIntoTarget(branch.target(), state);
      }
    }
  }

  /**
   * Handles a branch on a log level. Nodes may have different log levels, so durable operations in
   * the guarded code are reported. The branch is ignored if both paths call the application or
   * Raftoral, because they may do the same work, for example if one only adds timing.
   */
  private void enterLogGuard(String levelCheck, Label target) {
    int elseStart = loops.label(target);
    if (elseStart <= index) {
      return;
    }
    int end = endOfElse(elseStart);
    if (!callsApplicationOrApi(index + 1, elseStart) || !callsApplicationOrApi(elseStart, end)) {
      calls.atLevel(levelCheck);
      logGuardEnd = Math.max(logGuardEnd, end);
    }
  }

  /**
   * Returns the end of the else block that starts at {@code elseStart}, or {@code elseStart} if
   * there is none.
   */
  private int endOfElse(int elseStart) {
    int last = elseStart - 1;
    while (last > index && !(code.get(last) instanceof Instruction)) {
      last--;
    }
    if (code.get(last) instanceof BranchInstruction jump && jump.opcode() == Opcode.GOTO) {
      int target = loops.label(jump.target());
      return target < index ? endOfLoop(elseStart, jump.target()) : Math.max(elseStart, target);
    }
    return code.get(last) instanceof ReturnInstruction ? code.size() : elseStart;
  }

  /** Returns the index of the backward jump of the loop that starts at a label. */
  private int endOfLoop(int from, Label begin) {
    for (int i = code.size() - 1; i > from; i--) {
      if (code.get(i) instanceof BranchInstruction instruction
          && instruction.target().equals(begin)) {
        return i;
      }
    }
    return from;
  }

  /** Whether code calls anything of the application or of Raftoral. */
  private boolean callsApplicationOrApi(int from, int to) {
    return code.subList(from, to).stream()
        .anyMatch(each ->
            each instanceof InvokeInstruction call
                && (visit.scan().isApplication(call.owner().asInternalName())
                    || call.owner().asInternalName().startsWith("io/raftoral/workflow/")));
  }

  /**
   * A block that is guarded by a tainted condition.
   *
   * @param end the block's exclusive end
   * @param depth the stack depth at the branch
   */
  private record Condition(int end, int depth, Finding taint) {}

  /** Taints the code up to {@code target}, and any else block. */
  private void enterCondition(@Nullable Finding taint, Frame state, Label target) {
    int end = taint == null || !visit.inInitializer() ? -1 : loops.label(target);
    if (taint == null || end <= index) {
      return;
    }
    end = endOfElse(end);
    conditions.add(new Condition(end, state.depth(), taint));
    calls.setConditionTaint(taint);
  }

  private void leaveConditions() {
    if (logGuardEnd >= 0 && logGuardEnd <= index) {
      logGuardEnd = -1;
      calls.atLevel(null);
    }
    Frame currentFrame = frame;
    for (Condition each : conditions) {
      if (each.end == index && currentFrame != null && currentFrame.depth() > each.depth) {
        // The value of a conditional expression inherits the condition's taint.
        int origin = currentFrame.origin(0);
        currentFrame.push(currentFrame.pop().tainted(each.taint), origin);
      }
    }
    if (conditions.removeIf(each -> each.end <= index)) {
      calls.setConditionTaint(conditions.isEmpty() ? null : conditions.getLast().taint);
    }
  }

  private Value withConditionTaint(Value value) {
    return conditions.isEmpty()
        ? value
        : value.tainted(Finding.join(value.taint(), conditions.getLast().taint));
  }

  private void field(Frame state, FieldInstruction field) {
    String owner = field.owner().asInternalName();
    String name = field.name().stringValue();
    String type = field.type().stringValue();
    String place = "f" + owner + "." + name;
    switch (field.opcode()) {
      case GETFIELD -> {
        Value receiver = state.pop();
        Value value = visit.scan().fields().read(visit, owner, name, type, receiver, line);
        boolean isElement = UnorderedLoops.isElement(receiver.place());
        int origin = visit.scan().fields().origin(owner, name);
        state.push(value.at(loops.each() == null || isElement ? receiver.place() : place), origin);
      }
      case GETSTATIC -> {
        Value value = visit.scan().fields().read(visit, owner, name, type, null, line);
        state.push(
            visit.inInitializer() ? value.at(place) : value,
            visit.scan().fields().origin(owner, name));
      }
      case PUTFIELD -> {
        Value value = state.pop();
        Value receiver = state.pop();
        boolean isWorkflowField =
            visit.scan().isWorkflow(owner)
                && !visit.in().method().methodName().equalsString("<init>");
        Value assigned =
            withConditionTaint(isWorkflowField ? loops.assigned(place, value) : value.at(""));
        visit.scan().fields().write(visit, owner, name, receiver, assigned, line, loops.each());
        if (calls.level() != null && visit.scan().fields().isReplicated(owner, name)) {
          String shown = MethodCall.shown(owner) + "." + name;
          visit.report(
              Rule.ENVIRONMENT,
              "assignment to " + shown + Advice.GUARDED_BY_LOG_LEVEL + calls.level(),
              line);
        }
      }
      default ->
          visit
              .scan()
              .fields()
              .write(visit, owner, name, null, withConditionTaint(state.pop()), line, null);
    }
  }

  private void invoke(Frame state, InvokeInstruction invoke) {
    MethodTypeDesc type = invoke.typeSymbol();
    int count = type.parameterCount();
    boolean isStatic = invoke.opcode() == Opcode.INVOKESTATIC;
    List<Integer> origins = new ArrayList<>();
    for (int i = isStatic ? count - 1 : count; i >= 0; i--) {
      origins.add(state.origin(i));
    }
    List<Value> arguments = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      arguments.addFirst(state.pop());
    }
    Value receiver = isStatic ? null : state.pop();
    MethodCall call =
        new MethodCall(
            invoke.owner().asInternalName(),
            invoke.name().stringValue(),
            type.descriptorString(),
            receiver,
            arguments);
    Nondeterminism nondeterminism =
        ITERATORS.contains(call.name())
            ? IterationOrder.nondeterminism(call.owner(), receiver)
            : null;
    if (receiver != null
        && nondeterminism != null
        && nondeterminism.degree() != Value.Degree.CHOICE
        && loops.enter(index, nondeterminism.from(sourceLocation()))) {
      state.push(Value.ANY.at(UnorderedLoops.ELEMENT).containing(receiver.inner()));
      return;
    }
    if (receiver != null
        && receiver.known() == Known.Ties.TIES
        && receiver.nondeterminism() != null) {
      boolean mayBeDrainCondition = call.name().equals("isEmpty") || call.name().startsWith("poll");
      if (mayBeDrainCondition && !loops.isDrained(origins.getFirst())) {
        loops.enterDrainingLoop(
            index, receiver.nondeterminism().from(sourceLocation()), origins.getFirst());
      }
      if (Nested.returnsElement(call) && loops.isDrained(origins.getFirst())) {
        state.push(Value.ANY.at(UnorderedLoops.ELEMENT).containing(receiver.inner()));
        return;
      }
    }
    Value result = withSourceLocation(calls.invoke(call, invoke.opcode(), origins, state, line));
    visit.scan().catches().afterCall(visit, call, line, caught());
    if (call.name().equals("<init>")) {
      // The reference was duplicated before the arguments; the copy is what the program uses.
      if (!state.isEmpty() && state.peek().equals(Value.UNINITIALIZED)) {
        state.pop();
        state.push(result);
      }
      return;
    }
    if (!type.returnType().descriptorString().equals("V")) {
      // Builder methods return their receiver.
      boolean returnsReceiver = receiver != null && CallRules.isText(call);
      boolean returnsElement = receiver != null && Nested.returnsElement(call);
      state.push(
          result,
          returnsReceiver
              ? origins.getFirst()
              : returnsElement ? Frame.elementOrigin(origins.getFirst()) : -1);
    }
  }

  /** Returns the exceptions that are caught at the current instruction. */
  private List<String> caught() {
    return catches.stream()
        .filter(each ->
            visitedLabels.contains(each.tryStart()) && !visitedLabels.contains(each.tryEnd()))
        .flatMap(each -> each.catchType().stream())
        .map(ClassEntry::asInternalName)
        .toList();
  }

  private String sourceLocation() {
    return visit.key() + ":" + line;
  }

  private Value withSourceLocation(Value value) {
    return value.nondeterminism() == null ? value : value.from(sourceLocation());
  }

  private void dynamic(Frame state, InvokeDynamicInstruction dynamic) {
    MethodTypeDesc type = dynamic.typeSymbol();
    List<Value> captured = new ArrayList<>();
    List<Integer> origins = new ArrayList<>();
    for (int i = 0; i < type.parameterCount(); i++) {
      origins.addFirst(state.origin(0));
      captured.addFirst(state.pop());
    }
    String bootstrap = dynamic.bootstrapMethod().methodName();
    Value result = Value.ANY;
    if (bootstrap.startsWith("makeConcat")) {
      result = withSourceLocation(calls.concatenate(type, captured));
    } else if (bootstrap.toLowerCase(Locale.ROOT).contains("metafactory")) {
      for (var argument : dynamic.bootstrapArgs()) {
        if (argument instanceof DirectMethodHandleDesc handle) {
          Known.Lambda lambda =
              new Known.Lambda(
                  visit.key() + "@" + index,
                  handle,
                  captured.stream().map(Value::outside).toList(),
                  ClassIndex.internal(type.returnType()),
                  dynamic.bootstrapArgs().size() > 2
                          && dynamic.bootstrapArgs().get(2) instanceof MethodTypeDesc callType
                      ? callType.parameterList().stream().map(ClassIndex::internal).toList()
                      : List.of());
          lambdas.add(lambda);
          lambdaLines.add(line);
          calls.captured(lambda, origins);
          visit.scan().functions().recordDeclaration(lambda, visit, line);
          result = Value.ANY.typed(lambda.function()).known(lambda);
        }
      }
    }
    if (!type.returnType().descriptorString().equals("V")) {
      state.push(result);
    }
  }

  static String key(DirectMethodHandleDesc handle) {
    return ClassIndex.internal(handle.owner())
        + "."
        + handle.methodName()
        + handle.lookupDescriptor();
  }
}
