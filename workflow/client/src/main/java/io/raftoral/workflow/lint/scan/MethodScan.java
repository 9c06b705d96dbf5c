package io.raftoral.workflow.lint.scan;

import io.raftoral.workflow.bytecode.ClassIndex;
import io.raftoral.workflow.lint.Rule;
import io.raftoral.workflow.lint.scan.Value.Identity;
import io.raftoral.workflow.lint.scan.Value.Known;
import io.raftoral.workflow.lint.scan.Value.Nondeterminism;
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
 */
final class MethodScan {
  /** Enough passes for typical code. */
  private static final int MAX_PASSES = 5;

  private static final Set<String> ITERATORS = Set.of("iterator", "elements", "keys");

  private final Visit visit;
  private final List<CodeElement> code;
  private UnorderedLoops loops;
  private CallScan calls;
  private Map<Label, Frame> arriving = new HashMap<>();
  private final Map<Label, Frame> returning = new HashMap<>();
  private final Set<Label> passed = new HashSet<>();

  /** Whether the state at a loop head has changed, so that another pass is needed. */
  private boolean learned;

  private final Map<Label, List<Label>> handlers = new HashMap<>();
  private final List<ExceptionCatch> catches = new ArrayList<>();
  private final List<Known.Lambda> lambdas = new ArrayList<>();
  private final List<Integer> lambdaLines = new ArrayList<>();
  private final List<Condition> conditions = new ArrayList<>();
  private @Nullable Frame frame = new Frame();
  private int index;
  private int line;
  private @Nullable Value returned;

  /** The exclusive end of the code that a log level check guards; negative outside such code. */
  private int levelEnd = -1;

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
   * @param left the same for the captured values of lambdas that are declared elsewhere, by
   *     declaration site
   */
  record Outcome(
      Value result,
      Map<Integer, Nondeterminism> unorderedArguments,
      Map<String, Map<Integer, Nondeterminism>> left) {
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
          i < receiver ? ClassIndex.name(visit.in().owner()) : internal(types.get(i - receiver));
      int size = i < receiver ? 1 : TypeKind.from(types.get(i - receiver)).slotSize();
      Value known = i < parameters.size() ? parameters.get(i) : Value.known(size == 2);
      slots.put(slot, i);
      entry.local(slot, known.type().isEmpty() && type.length() > 1 ? known.typed(type) : known);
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
    for (int i = 1; i < MAX_PASSES && learned; i++) {
      arriving = new HashMap<>();
      returning.forEach((label, known) -> arriving.put(label, known.copy()));
      pass(entry, slots);
    }
    for (int i = 0; i < lambdas.size(); i++) {
      calls.body(lambdas.get(i), lambdaLines.get(i));
    }
    return new Outcome(
        returned == null ? Value.ANY : returned, calls.unorderedArguments(), calls.left());
  }

  private void pass(Frame entry, Map<Integer, Integer> slots) {
    loops = new UnorderedLoops(code, visit.each());
    calls = new CallScan(visit, loops, slots);
    lambdas.clear();
    lambdaLines.clear();
    passed.clear();
    learned = false;
    returned = null;
    conditions.clear();
    levelEnd = -1;
    frame = entry.copy();
    for (index = 0; index < code.size(); index++) {
      loops.reach(index);
      leaveConditions();
      switch (code.get(index)) {
        case LabelTarget target -> arrive(target.label());
        case LineNumber number -> line = number.line();
        case CodeElement element -> {
          Frame here = frame;
          if (here != null) {
            step(here, element);
          }
        }
      }
    }
  }

  private void arrive(Label label) {
    passed.add(label);
    Frame known = arriving.get(label);
    Frame here = frame;
    if (here == null) {
      frame = known == null ? new Frame() : known.copy();
    } else if (known != null) {
      here.join(known);
    }
    for (Label handler : handlers.getOrDefault(label, List.of())) {
      Frame now = frame;
      if (now != null) {
        reach(handler, now.handler());
      }
    }
  }

  private void reach(Label label, Frame from) {
    boolean isBack = passed.contains(label);
    Map<Label, Frame> all = isBack ? returning : arriving;
    Frame known = all.get(label);
    boolean isNew = known == null;
    if (known == null) {
      all.put(label, from.copy());
    } else {
      isNew = known.join(from);
    }
    learned |= isBack && isNew;
  }

  private void step(Frame at, CodeElement element) {
    switch (element) {
      case ConstantInstruction constant -> at.push(constant(constant));
      case LoadInstruction load ->
          at.push(loops.loaded(load.slot(), load(at, load)), at.first(load.slot()));
      case StoreInstruction store ->
          at.store(store.slot(), conditional(loops.stored(store.slot(), at.peek())));
      case ArrayLoadInstruction load -> {
        int origin = at.origin(1);
        at.pop();
        Value array = at.pop();
        boolean isCount = isChanged() && loops.each() != null && calls.isOlder(origin, array);
        Nondeterminism nondeterminism = array.nondeterminism();
        at.push(
            Value.known(load.typeKind().slotSize() == 2)
                .nondeterminism(
                    nondeterminism == null ? null : nondeterminism.as(Value.Degree.CHOICE))
                .given(array.given())
                .at(
                    isCount
                        ? UnorderedLoops.COUNT
                        : UnorderedLoops.isSettled(array.place()) ? "" : UnorderedLoops.ELEMENT));
      }
      case ArrayStoreInstruction _ -> fill(at);
      case StackInstruction stack -> stack(at, stack.opcode());
      case OperatorInstruction operator -> operate(at, operator);
      case ConvertInstruction convert -> {
        Value from = at.pop();
        Value to =
            Value.known(convert.toType().slotSize() == 2)
                .nondeterminism(from.nondeterminism())
                .at(from.place());
        at.push(
            isRounded(convert.toType()) && !isRounded(convert.fromType())
                ? to.known(Known.Whole.WHOLE)
                : to);
      }
      case TypeCheckInstruction check -> {
        int origin = at.origin(0);
        Value value = at.pop();
        String type = internal(check.type().asSymbol());
        at.push(
            check.opcode() == Opcode.INSTANCEOF
                ? Value.ANY.at(value.place())
                : Nested.cast(visit.scan().services().cast(value.typed(type))),
            origin);
      }
      case NewObjectInstruction _ -> at.push(Value.FRESH);
      case NewPrimitiveArrayInstruction array -> {
        at.pop();
        at.push(Value.ANY.typed("[" + array.typeKind().upperBound().descriptorString()));
      }
      case NewReferenceArrayInstruction array -> {
        at.pop();
        at.push(Value.ANY.typed("[" + array.componentType().asSymbol().descriptorString()));
      }
      case NewMultiArrayInstruction array -> {
        at.pop(array.dimensions());
        at.push(Value.ANY.typed(internal(array.arrayType().asSymbol())));
      }
      case FieldInstruction field -> field(at, field);
      case InvokeInstruction invoke -> invoke(at, invoke);
      case InvokeDynamicInstruction dynamic -> dynamic(at, dynamic);
      case MonitorInstruction monitor -> {
        at.pop();
        if (monitor.opcode() == Opcode.MONITORENTER) {
          visit.report(Rule.LOCK, "synchronized block", line, false);
        }
      }
      case BranchInstruction branch -> branch(at, branch);
      case LookupSwitchInstruction choice -> choose(at, choice.cases(), choice.defaultTarget());
      case TableSwitchInstruction choice -> choose(at, choice.cases(), choice.defaultTarget());
      case ReturnInstruction back -> {
        if (back.typeKind() != TypeKind.VOID) {
          Value value = conditional(calls.sinks().returned(at.pop(), line));
          returned = returned == null ? value : returned.join(value);
        }
        frame = null;
      }
      case ThrowInstruction _ -> frame = null;
      default -> {}
    }
  }

  private void choose(Frame at, List<SwitchCase> cases, Label otherwise) {
    Value value = at.pop();
    calls.sinks().decide(value, line);
    condition(value.taint(), at, otherwise);
    cases.forEach(each -> reach(each.target(), at));
    reach(otherwise, at);
    frame = null;
  }

  /** Whether what is loaded from an array is changed there, as {@code all[i]++} does. */
  private boolean isChanged() {
    int before = index - 1;
    while (before > 0 && !(code.get(before) instanceof Instruction)) {
      before--;
    }
    return code.get(before) instanceof StackInstruction twice && twice.opcode() == Opcode.DUP2;
  }

  private static Value constant(ConstantInstruction constant) {
    if (constant.constantValue() instanceof String text) {
      return Value.ANY.typed("java/lang/String").known(new Known.Text(text));
    }
    return constant.typeKind().slotSize() == 2
        ? constant.constantValue().equals(Long.MAX_VALUE) ? Value.MOST : Value.WIDE_CONSTANT
        : constant.opcode() == Opcode.ICONST_1 ? Value.ONE : Value.CONSTANT;
  }

  private static Value load(Frame at, LoadInstruction load) {
    Value value = at.local(load.slot());
    boolean isWide = load.typeKind().slotSize() == 2;
    return value.wide() == isWide ? value : Value.known(isWide);
  }

  /** Handles an array store. In an array initializer, the array stays on the stack. */
  private void fill(Frame at) {
    Value element = at.pop();
    at.pop();
    Value array = at.pop();
    if (array.holder() != null) {
      boolean isWarnOnly = array.holder().equals(Services.SHARED);
      visit.report(
          Rule.STATIC_STATE, "assignment to an element of " + array.holder(), line, isWarnOnly);
    }
    if (!at.isEmpty() && at.peek().equals(array) && array.type().startsWith("[")) {
      at.pop();
      Identity contents = visit.scan().identity(element);
      Value filled =
          array
              .with(array.identity().join(contents))
              .nondeterminism(
                  Nondeterminism.join(array.nondeterminism(), element.nondeterminism()));
      at.push(
          filled
              .at(UnorderedLoops.combine(array.place(), element.place(), ' '))
              .tainted(element.taint()));
    }
  }

  private static void stack(Frame at, Opcode opcode) {
    switch (opcode) {
      case POP -> at.drop(1);
      case POP2 -> at.drop(2);
      case DUP -> {
        int origin = at.origin(0);
        at.push(at.peek(), origin);
      }
      case DUP_X1 -> at.dup(1, 1);
      case DUP_X2 -> at.dup(1, 2);
      case DUP2 -> at.dup2();
      case DUP2_X1 -> at.dup(2, 1);
      case DUP2_X2 -> at.dup(2, 2);
      case SWAP -> at.swap();
      default -> {}
    }
  }

  private void operate(Frame at, OperatorInstruction operator) {
    switch (operator.opcode()) {
      case INEG, LNEG, FNEG, DNEG -> {}
      case ARRAYLENGTH -> at.push(Value.ANY.at(at.pop().place()));
      default -> {
        Value right = at.pop();
        Value left = at.pop();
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
        boolean isSum = sign == '+' && isRounded(operator.typeKind());
        Nondeterminism nondeterminism =
            Nondeterminism.join(left.nondeterminism(), right.nondeterminism());
        at.push(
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

  private static boolean isRounded(TypeKind kind) {
    return kind == TypeKind.DOUBLE || kind == TypeKind.FLOAT;
  }

  private void branch(Frame at, BranchInstruction branch) {
    switch (branch.opcode()) {
      case GOTO, GOTO_W -> {
        reach(branch.target(), at);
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
        Value right = at.pop();
        Value left = at.pop();
        loops.compare(left, right);
        calls.sinks().decide(left, line);
        calls.sinks().decide(right, line);
        condition(Finding.join(left.taint(), right.taint()), at, branch.target());
        reach(branch.target(), at);
      }
      case IFNULL, IFNONNULL -> {
        condition(at.pop().taint(), at, branch.target());
        reach(branch.target(), at);
      }
      default -> {
        Value value = at.pop();
        calls.sinks().decide(value, line);
        condition(value.taint(), at, branch.target());
        if (value.known() instanceof Known.Level(String question)) {
          atLevel(question, branch.target());
        }
        reach(branch.target(), at);
      }
    }
  }

  /**
   * Handles a branch on a log level. Both paths may do the same work, for example if one only adds
   * timing.
   */
  private void atLevel(String question, Label target) {
    int middle = loops.label(target);
    if (middle <= index) {
      return;
    }
    int end = otherwise(middle);
    if (!acts(index + 1, middle) || !acts(middle, end)) {
      calls.atLevel(question);
      levelEnd = Math.max(levelEnd, end);
    }
  }

  /**
   * Returns the end of the else block that starts at {@code middle}, or {@code middle} if there is
   * none.
   */
  private int otherwise(int middle) {
    int last = middle - 1;
    while (last > index && !(code.get(last) instanceof Instruction)) {
      last--;
    }
    if (code.get(last) instanceof BranchInstruction over && over.opcode() == Opcode.GOTO) {
      int target = loops.label(over.target());
      return target < index ? endOfRound(middle, over.target()) : Math.max(middle, target);
    }
    return code.get(last) instanceof ReturnInstruction ? code.size() : middle;
  }

  /** Returns the index of the backward jump of the loop that starts at a label. */
  private int endOfRound(int from, Label begin) {
    for (int i = code.size() - 1; i > from; i--) {
      if (code.get(i) instanceof BranchInstruction back && back.target().equals(begin)) {
        return i;
      }
    }
    return from;
  }

  /** Whether code calls anything of the application or of Raftoral. */
  private boolean acts(int from, int to) {
    return code.subList(from, to).stream()
        .anyMatch(
            each ->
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
  private void condition(@Nullable Finding taint, Frame at, Label target) {
    int end = taint == null || !visit.quiet() ? -1 : loops.label(target);
    if (taint == null || end <= index) {
      return;
    }
    end = otherwise(end);
    conditions.add(new Condition(end, at.depth(), taint.warnOnly()));
    calls.under(taint.warnOnly());
  }

  private void leaveConditions() {
    if (levelEnd >= 0 && levelEnd <= index) {
      levelEnd = -1;
      calls.atLevel(null);
    }
    Frame here = frame;
    for (Condition each : conditions) {
      if (each.end == index && here != null && here.depth() > each.depth) {
        // The value of a conditional expression inherits the condition's taint.
        int origin = here.origin(0);
        here.push(here.pop().tainted(each.taint), origin);
      }
    }
    if (conditions.removeIf(each -> each.end <= index)) {
      calls.under(conditions.isEmpty() ? null : conditions.getLast().taint);
    }
  }

  private Value conditional(Value value) {
    return conditions.isEmpty()
        ? value
        : value.tainted(Finding.join(value.taint(), conditions.getLast().taint));
  }

  private void field(Frame at, FieldInstruction field) {
    String owner = field.owner().asInternalName();
    String name = field.name().stringValue();
    String type = field.type().stringValue();
    String place = "f" + owner + "." + name;
    switch (field.opcode()) {
      case GETFIELD -> {
        Value receiver = at.pop();
        Value value = visit.scan().fields().read(visit, owner, name, type, receiver, line);
        boolean isElement = UnorderedLoops.isElement(receiver.place());
        int origin = visit.scan().fields().origin(owner, name);
        at.push(value.at(loops.each() == null || isElement ? receiver.place() : place), origin);
      }
      case GETSTATIC -> {
        Value value = visit.scan().fields().read(visit, owner, name, type, null, line);
        at.push(visit.quiet() ? value.at(place) : value, visit.scan().fields().origin(owner, name));
      }
      case PUTFIELD -> {
        Value value = at.pop();
        Value receiver = at.pop();
        boolean isOwn =
            visit.scan().isWorkflow(owner)
                && !visit.in().method().methodName().equalsString("<init>");
        Value assigned = conditional(isOwn ? loops.assigned(place, value) : value.at(""));
        visit.scan().fields().write(visit, owner, name, receiver, assigned, line, loops.each());
        if (calls.level() != null && visit.scan().fields().isReplicated(owner, name)) {
          String shown = MethodCall.shown(owner) + "." + name;
          visit.report(
              Rule.ENVIRONMENT,
              "assignment to " + shown + Advice.AT_LEVEL + calls.level(),
              line,
              true);
        }
      }
      default ->
          visit.scan().fields().write(visit, owner, name, null, conditional(at.pop()), line, null);
    }
  }

  private void invoke(Frame at, InvokeInstruction invoke) {
    MethodTypeDesc type = invoke.typeSymbol();
    int count = type.parameterCount();
    boolean isStatic = invoke.opcode() == Opcode.INVOKESTATIC;
    List<Integer> origins = new ArrayList<>();
    for (int i = isStatic ? count - 1 : count; i >= 0; i--) {
      origins.add(at.origin(i));
    }
    List<Value> arguments = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      arguments.addFirst(at.pop());
    }
    Value receiver = isStatic ? null : at.pop();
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
        && loops.enter(index, nondeterminism.from(place()))) {
      at.push(Value.ANY.at(UnorderedLoops.ELEMENT).containing(receiver.inner()));
      return;
    }
    if (receiver != null
        && receiver.known() == Known.Ties.TIES
        && receiver.nondeterminism() != null) {
      boolean isAsked = call.name().equals("isEmpty") || call.name().startsWith("poll");
      if (isAsked && !loops.isEmptied(origins.getFirst())) {
        loops.empty(index, receiver.nondeterminism().from(place()), origins.getFirst());
      }
      if (Nested.takes(call) && loops.isEmptied(origins.getFirst())) {
        at.push(Value.ANY.at(UnorderedLoops.ELEMENT).containing(receiver.inner()));
        return;
      }
    }
    Value result = located(calls.invoke(call, invoke.opcode(), origins, at, line));
    visit.scan().catches().passed(visit, call, line, caught());
    if (call.name().equals("<init>")) {
      // The reference was duplicated before the arguments; the copy is what the program uses.
      if (!at.isEmpty() && at.peek().equals(Value.FRESH)) {
        at.pop();
        at.push(result);
      }
      return;
    }
    if (!type.returnType().descriptorString().equals("V")) {
      // Builder methods return their receiver.
      boolean isSame = receiver != null && CallRules.isText(call);
      boolean isInside = receiver != null && Nested.takes(call);
      at.push(
          result, isSame ? origins.getFirst() : isInside ? Frame.inside(origins.getFirst()) : -1);
    }
  }

  /** Returns the exceptions that are caught at the current instruction. */
  private List<String> caught() {
    return catches.stream()
        .filter(each -> passed.contains(each.tryStart()) && !passed.contains(each.tryEnd()))
        .flatMap(each -> each.catchType().stream())
        .map(ClassEntry::asInternalName)
        .toList();
  }

  private String place() {
    return visit.key() + ":" + line;
  }

  private Value located(Value value) {
    return value.nondeterminism() == null ? value : value.from(place());
  }

  private void dynamic(Frame at, InvokeDynamicInstruction dynamic) {
    MethodTypeDesc type = dynamic.typeSymbol();
    List<Value> captured = new ArrayList<>();
    List<Integer> origins = new ArrayList<>();
    for (int i = 0; i < type.parameterCount(); i++) {
      origins.addFirst(at.origin(0));
      captured.addFirst(at.pop());
    }
    String bootstrap = dynamic.bootstrapMethod().methodName();
    Value made = Value.ANY;
    if (bootstrap.startsWith("makeConcat")) {
      made = located(calls.concatenate(type, captured));
    } else if (bootstrap.toLowerCase(Locale.ROOT).contains("metafactory")) {
      for (var argument : dynamic.bootstrapArgs()) {
        if (argument instanceof DirectMethodHandleDesc handle) {
          Known.Lambda lambda =
              new Known.Lambda(
                  visit.key() + "@" + index,
                  handle,
                  captured.stream().map(Value::outside).toList(),
                  internal(type.returnType()),
                  dynamic.bootstrapArgs().size() > 2
                          && dynamic.bootstrapArgs().get(2) instanceof MethodTypeDesc called
                      ? called.parameterList().stream().map(MethodScan::internal).toList()
                      : List.of());
          lambdas.add(lambda);
          lambdaLines.add(line);
          calls.captured(lambda, origins);
          visit.scan().functions().written(lambda, visit, line);
          made = Value.ANY.typed(lambda.function()).known(lambda);
        }
      }
    }
    if (!type.returnType().descriptorString().equals("V")) {
      at.push(made);
    }
  }

  /** Returns a class's internal name, or the descriptor of an array or primitive. */
  static String internal(ClassDesc type) {
    String descriptor = type.descriptorString();
    return descriptor.startsWith("L")
        ? descriptor.substring(1, descriptor.length() - 1)
        : descriptor;
  }

  static String key(DirectMethodHandleDesc handle) {
    return internal(handle.owner()) + "." + handle.methodName() + handle.lookupDescriptor();
  }
}
