package io.raftoral.workflow.internal.lint.scan;

import io.raftoral.workflow.internal.analysis.StateTrace;
import io.raftoral.workflow.internal.bytecode.Annotated;
import io.raftoral.workflow.internal.bytecode.ClassIndex;
import io.raftoral.workflow.internal.bytecode.ClassIndex.Declared;
import io.raftoral.workflow.internal.bytecode.DeclaredOptions;
import io.raftoral.workflow.internal.weave.ServiceCalls;
import java.lang.classfile.Attributes;
import java.lang.classfile.CodeElement;
import java.lang.classfile.Instruction;
import java.lang.classfile.Opcode;
import java.lang.classfile.instruction.InvokeDynamicInstruction;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.classfile.instruction.ThrowInstruction;
import java.lang.reflect.AccessFlag;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Proves that only annotated side effects can throw an exception class into a {@code catch} block.
 * It follows helper methods and the lambdas in a call's arguments, and assumes that any code that
 * it cannot see throws the exception.
 */
final class ExceptionSources {
  private static final int MAX_METHODS = 200;
  private static final String API = "io/raftoral/workflow/";

  /** The functions whose exceptions reach the caller of the method that takes them. */
  private static final Pattern FUNCTIONS =
      Pattern.compile(
          "java/util/(function/.*|Comparator|concurrent/Callable)|java/lang/Runnable|"
              + API
              + "(BranchTask|Saga[$]Steps|Shielded[$].*)");

  /** The JDK's classes that run code which was created elsewhere. */
  private static final Pattern INDIRECT =
      Pattern.compile(
          "java/util/((function|stream|concurrent)/.*|Comparator)|java/lang/(Runnable|(reflect|invoke)/.*)");

  private static final Pattern HARMLESS =
      Pattern.compile(
          "(org/slf4j/|kotlin/jvm/internal/Intrinsics|"
              + API
              + "(internal/weave/|Saga[.])|java/lang/(Object|Record)[.]<init>|java/util/List[.]of[(]"
              + "|java/lang/[A-Za-z]+[.](valueOf[(].[)]|[a-z]+Value[(])).*");

  private final StateTrace trace;
  private final ClassIndex index;
  private final String exception;
  private final Set<String> visited = new HashSet<>();
  private final Set<Declared> effects = new LinkedHashSet<>();

  private ExceptionSources(StateTrace trace, String exception) {
    this.trace = trace;
    this.exception = exception;
    index = trace.index;
  }

  /**
   * Returns the side effects that may throw an exception in a part of a method, or an empty list if
   * other code may throw it too.
   *
   * @param isCovered selects the elements of the method's code
   */
  static List<Declared> onlyEffects(
      StateTrace trace, Declared method, IntPredicate isCovered, String exception) {
    ExceptionSources sources = new ExceptionSources(trace, exception);
    return sources.mayThrow(method, isCovered) ? List.of() : List.copyOf(sources.effects);
  }

  private boolean mayThrow(Declared method, IntPredicate isCovered) {
    List<CodeElement> code = method.method().code().orElseThrow().elementList();
    List<CodeElement> earlierCalls = new ArrayList<>();
    for (int i = 0; i < code.size(); i++) {
      CodeElement each = isCovered.test(i) ? code.get(i) : null;
      // Only the class of a new exception is known, and its constructor call was checked.
      if (each instanceof ThrowInstruction && !isCall(code.get(i - 1), "<init>")
          || each instanceof InvokeInstruction call && mayThrow(call, earlierCalls)) {
        return true;
      }
      if (each != null && ServiceCalls.callOf(each) != null) {
        earlierCalls.add(each);
      }
    }
    return false;
  }

  private boolean mayThrow(InvokeInstruction call, List<CodeElement> earlierCalls) {
    String owner = call.owner().asInternalName();
    String name = call.name().stringValue();
    boolean isVirtual =
        call.opcode() == Opcode.INVOKEVIRTUAL || call.opcode() == Opcode.INVOKEINTERFACE;
    boolean isOnWorkflow = isVirtual && trace.isWorkflow(owner) && !name.startsWith("lambda$");
    Declared callee =
        index.resolve(isOnWorkflow ? trace.workflow : owner, name, call.type().stringValue());
    if (HARMLESS.matcher(owner + "." + name + call.type()).matches()) {
      return false;
    }
    if (callee == null || name.equals("<init>") && index.isSubtype(owner, exception)) {
      return true;
    }
    if (Annotated.has(callee.method(), "SideEffect")) {
      if (mayThrowAsStep(callee)) {
        effects.add(callee);
      }
      return new DeclaredOptions(index, callee).has("limitKey");
    }
    String declaring = ClassIndex.name(callee.owner());
    if (trace.isApplication(declaring)) {
      return callee.method().code().isEmpty()
          || isVirtual && !isOnWorkflow && mayBeOverridden(callee)
          || visited.add(callee.key())
              && (visited.size() > MAX_METHODS || mayThrow(callee, _ -> true));
    }
    boolean isApi = declaring.matches(API + "[^/]*");
    if (!isApi && !ClassIndex.isPlatform(declaring)
        || INDIRECT.matcher(declaring).matches()
        || FUNCTIONS.matcher(declaring).matches()) {
      return true;
    }
    // The engine records the exceptions of these functions, or calls them later.
    boolean callsFunctions = !isApi || !name.matches("compute|with.*|onSignal|onUpdate");
    if (callsFunctions && mayThrowInFunctions(call, isApi, earlierCalls)) {
      return true;
    }
    return !(isApi && name.matches("saga|shielded|all|allSettled|any|race"))
        && (declares(callee) || mayThrowUndeclared(declaring));
  }

  /** Whether a class of the JDK or of the API may throw the exception without declaring it. */
  private boolean mayThrowUndeclared(String owner) {
    return switch (exception) {
      case CatchRules.UNCHECKED_IO -> owner.matches("java/n?io/.*");
      case CatchRules.EFFECT_FAILED -> owner.startsWith(API);
      default -> ClassIndex.isPlatform(exception) && isUnchecked();
    };
  }

  /** The functions are known if the lambdas are written in the call, or in its list of branches. */
  private boolean mayThrowInFunctions(
      InvokeInstruction call, boolean isApi, List<CodeElement> earlierCalls) {
    int end = earlierCalls.size();
    int count =
        (int)
            call.typeSymbol().parameterList().stream()
                .filter(each -> FUNCTIONS.matcher(ClassIndex.internal(each)).matches())
                .count();
    if (isApi && count == 0 && call.name().stringValue().matches("all|any|race")) {
      if (end == 0
          || !(earlierCalls.get(--end) instanceof InvokeInstruction list && isCall(list, "of"))
          || list.type().stringValue().contains("[")) {
        return true;
      }
      count = list.typeSymbol().parameterCount();
    }
    return count > end
        || earlierCalls.subList(end - count, end).stream()
            .anyMatch(each ->
                !(each instanceof InvokeDynamicInstruction)
                    || mayThrow(Objects.requireNonNull(ServiceCalls.callOf(each)), List.of()));
  }

  private boolean mayThrowAsStep(Declared effect) {
    return isUnchecked()
        || exception.equals(CatchRules.TIMEOUT)
        || Annotated.isKotlin(effect.owner())
        || declares(effect);
  }

  private boolean isUnchecked() {
    return index.isSubtype(exception, "java/lang/RuntimeException");
  }

  private boolean declares(Declared method) {
    return method.method().findAttribute(Attributes.exceptions()).stream()
        .flatMap(all -> all.exceptions().stream())
        .map(each -> each.asInternalName())
        .anyMatch(each -> index.isSubtype(each, exception) || index.isSubtype(exception, each));
  }

  /** A getter is taken to be final. */
  private static boolean mayBeOverridden(Declared method) {
    return !method.owner().flags().has(AccessFlag.FINAL)
        && !method.method().flags().has(AccessFlag.FINAL)
        && !method.method().flags().has(AccessFlag.PRIVATE)
        && !method
            .method()
            .code()
            .orElseThrow()
            .elementStream()
            .flatMap(each ->
                each instanceof Instruction it ? Stream.of(it.opcode().kind()) : Stream.empty())
            .toList()
            .equals(List.of(Opcode.Kind.LOAD, Opcode.Kind.FIELD_ACCESS, Opcode.Kind.RETURN));
  }

  private static boolean isCall(CodeElement element, String name) {
    return element instanceof InvokeInstruction call && call.name().equalsString(name);
  }
}
