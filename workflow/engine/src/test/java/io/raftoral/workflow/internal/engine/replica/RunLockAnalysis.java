package io.raftoral.workflow.internal.engine.replica;

import java.lang.classfile.Attributes;
import java.lang.classfile.ClassModel;
import java.lang.classfile.CodeElement;
import java.lang.classfile.FieldModel;
import java.lang.classfile.Label;
import java.lang.classfile.MethodModel;
import java.lang.classfile.attribute.CodeAttribute;
import java.lang.classfile.instruction.ExceptionCatch;
import java.lang.classfile.instruction.FieldInstruction;
import java.lang.classfile.instruction.InvokeDynamicInstruction;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.classfile.instruction.LabelTarget;
import java.lang.constant.DirectMethodHandleDesc;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Finds the call paths that reach a {@link GuardedByRun} field without the run's lock. A method
 * needs the lock if it uses such a field, or a method that needs the lock, outside a {@code try
 * (hold())} block. That is an error if the method has no known caller, or is a lambda that may run
 * later. The analysis does not distinguish the locks of different runs.
 */
final class RunLockAnalysis {
  private static final String PACKAGE = "io/raftoral/workflow/internal/engine/replica/";

  /** The methods of this package that evaluate their {@code BooleanSupplier} under the lock. */
  private static final Set<String> EVALUATES_LOCKED =
      Set.of(
          "parkUntil",
          "parkForEvent",
          "poll",
          "awaitGrantOr",
          "awaitOutputCommitUnless",
          "awaitIfOverdue",
          "awaitOverdueAncestors");

  private final Set<String> guardedFields = new TreeSet<>();
  private final Set<String> usedMembers = new HashSet<>();
  private final Set<String> deferredLambdas = new HashSet<>();

  /** For each field or method, the methods that use it without taking the lock. */
  private final Map<String, Set<String>> unlockedUsers = new HashMap<>();

  RunLockAnalysis(List<ClassModel> classes) {
    for (ClassModel type : classes) {
      String owner = type.thisClass().asInternalName();
      type.fields().stream()
          .filter(RunLockAnalysis::isGuarded)
          .forEach(field -> guardedFields.add(owner + "." + field.fieldName()));
      for (MethodModel method : type.methods()) {
        String name = owner + "." + method.methodName() + method.methodType();
        method.findAttribute(Attributes.code()).ifPresent(code -> scan(owner, name, code));
      }
    }
    for (ClassModel type : classes) {
      linkInterfaces(type);
    }
  }

  int guardedFieldCount() {
    return guardedFields.size();
  }

  /** Returns one path for each entry point that lacks the lock. */
  List<String> violations() {
    Map<String, String> paths = new TreeMap<>();
    guardedFields.forEach(field -> paths.put(field, shorten(field)));
    Deque<String> pending = new ArrayDeque<>(guardedFields);
    List<String> violations = new ArrayList<>();
    while (!pending.isEmpty()) {
      String used = pending.remove();
      for (String user : unlockedUsers.getOrDefault(used, Set.of())) {
        String path = shorten(user) + " -> " + paths.get(used);
        if (paths.putIfAbsent(user, path) == null) {
          pending.add(user);
          if (deferredLambdas.contains(user) || !usedMembers.contains(user)) {
            violations.add(path);
          }
        }
      }
    }
    return violations;
  }

  private static String shorten(String member) {
    return member.replaceAll("\\(.*", "").replaceAll(".*/", "");
  }

  private static boolean isGuarded(FieldModel field) {
    return field.findAttribute(Attributes.runtimeInvisibleAnnotations()).stream()
        .flatMap(all -> all.annotations().stream())
        .anyMatch(each -> each.className().equalsString(GuardedByRun.class.descriptorString()));
  }

  /** Treats an interface method as a caller of its implementations. */
  private void linkInterfaces(ClassModel type) {
    for (MethodModel method : type.methods()) {
      String signature = "." + method.methodName() + method.methodType();
      type.interfaces().stream()
          .map(each -> each.asInternalName() + signature)
          .filter(usedMembers::contains)
          .forEach(declared -> use(declared, type.thisClass().asInternalName() + signature, false));
    }
  }

  private void scan(String owner, String method, CodeAttribute code) {
    List<CodeElement> elements = code.elementList();
    BitSet locked = lockedElements(owner, code, elements);
    for (int i = 0; i < elements.size(); i++) {
      switch (elements.get(i)) {
        case FieldInstruction field -> {
          String declaring = field.owner().asInternalName();
          use(
              method,
              declaring + "." + field.name(),
              locked.get(i) || method.startsWith(declaring + ".<init>"));
        }
        case InvokeInstruction call ->
            use(
                method,
                call.owner().asInternalName() + "." + call.name() + call.type(),
                locked.get(i));
        case InvokeDynamicInstruction lambda
            when lambda.bootstrapMethod().methodName().equals("metafactory") ->
            scanLambda(method, lambda, elements.subList(i, elements.size()), locked.get(i));
        default -> {}
      }
    }
  }

  /**
   * Records whether a lambda runs under the lock. A lambda that is passed to a collection or a
   * stream is assumed to run immediately, and one that is passed to an unknown method to run later.
   */
  private void scanLambda(
      String method, InvokeDynamicInstruction lambda, List<CodeElement> rest, boolean locked) {
    DirectMethodHandleDesc handle = (DirectMethodHandleDesc) lambda.bootstrapArgs().get(1);
    String type = handle.owner().descriptorString();
    String body =
        type.substring(1, type.length() - 1)
            + "."
            + handle.methodName()
            + handle.lookupDescriptor();
    for (CodeElement each : rest) {
      if (each instanceof InvokeInstruction call
          && call.typeSymbol().parameterList().contains(lambda.typeSymbol().returnType())) {
        String receiver = call.owner().asInternalName();
        boolean evaluatesLocked =
            receiver.startsWith(PACKAGE) && EVALUATES_LOCKED.contains(call.name().stringValue());
        if (evaluatesLocked || receiver.matches("java/util/(stream/)?\\w+")) {
          use(method, body, locked || evaluatesLocked);
          return;
        }
        break;
      }
    }
    deferredLambdas.add(body);
  }

  private void use(String user, String used, boolean locked) {
    usedMembers.add(used);
    if (!locked) {
      unlockedUsers.computeIfAbsent(used, _ -> new TreeSet<>()).add(user);
    }
  }

  /**
   * Returns the indexes of the elements inside {@code try (hold())} blocks. The body of such a
   * block is the range that its outermost exception handler covers.
   */
  private static BitSet lockedElements(
      String owner, CodeAttribute code, List<CodeElement> elements) {
    Map<Label, Integer> indexes = new HashMap<>();
    Set<Label> handlers = new HashSet<>();
    boolean acquired = false;
    for (int i = 0; i < elements.size(); i++) {
      if (elements.get(i) instanceof InvokeInstruction call) {
        acquired =
            call.name().equalsString("hold")
                && (call.owner().name().equalsString(PACKAGE + "RunLock")
                    || call.owner().name().equalsString(PACKAGE + "RunHost")
                    || call.owner().name().equalsString(PACKAGE + "BugReporter$Replica")
                    || owner.equals(PACKAGE + "RunHost"));
      } else if (elements.get(i) instanceof LabelTarget target) {
        indexes.put(target.label(), i);
        if (acquired) {
          code.exceptionHandlers().stream()
              .filter(range -> range.tryStart().equals(target.label()))
              .reduce((_, outer) -> outer)
              .ifPresent(range -> handlers.add(range.handler()));
        }
        acquired = false;
      }
    }
    BitSet locked = new BitSet();
    for (ExceptionCatch range : code.exceptionHandlers()) {
      if (handlers.contains(range.handler())) {
        locked.set(
            Objects.requireNonNull(indexes.get(range.tryStart())),
            Objects.requireNonNull(indexes.get(range.tryEnd())));
      }
    }
    return locked;
  }
}
