package io.raftoral.workflow.internal.lint.scan;

import io.raftoral.workflow.internal.bytecode.ClassIndex;
import io.raftoral.workflow.internal.bytecode.ClassIndex.Declared;
import io.raftoral.workflow.internal.bytecode.SourceNames;
import io.raftoral.workflow.lint.Rule;
import java.lang.classfile.Attributes;
import java.lang.classfile.ClassModel;
import java.lang.classfile.CodeElement;
import java.lang.classfile.MethodModel;
import java.lang.classfile.Signature;
import java.lang.classfile.instruction.ConstantInstruction;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.classfile.instruction.LineNumber;
import java.lang.constant.ClassDesc;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Finds types in API calls that do not survive a JSON round trip. {@link PayloadTypes} checks the
 * declarations of workflow classes.
 */
public final class LostValues {
  private static final Set<String> API =
      Set.of(
          "io/raftoral/workflow/WorkflowContext",
          "io/raftoral/workflow/Workflow",
          "io/raftoral/workflow/WorkflowType");
  private static final String TYPE_REF = "io/raftoral/workflow/TypeRef";

  private final ClassIndex index;
  private final ClassModel checkedClass;
  private final Set<LintMessage> found = new LinkedHashSet<>();

  private LostValues(ClassIndex index, ClassModel checkedClass) {
    this.index = index;
    this.checkedClass = checkedClass;
  }

  /** Checks one class, including its misused side effects. */
  public static List<LintMessage> in(ClassIndex index, ClassModel model) {
    LostValues values = new LostValues(index, model);
    model.methods().forEach(values::checkCalls);
    values.found.addAll(MisusedEffects.in(index, model));
    return List.copyOf(values.found);
  }

  /** Returns why the type with this generic signature does not survive a round trip, or null. */
  public static @Nullable String problem(ClassIndex index, String signature) {
    return ValueTypes.problem(index, Signature.parseFrom(signature));
  }

  private void checkCalls(MethodModel method) {
    List<ClassDesc> classLiterals = new ArrayList<>();
    int line = 0;
    for (CodeElement each : method.code().map(code -> code.elementList()).orElse(List.of())) {
      switch (each) {
        case LineNumber number -> line = number.line();
        case ConstantInstruction constant when constant.constantValue() instanceof ClassDesc type ->
            classLiterals.add(type);
        case InvokeInstruction call when API.contains(call.owner().asInternalName()) -> {
          int classes = call.type().stringValue().split("Ljava/lang/Class;", -1).length - 1;
          // Class literals of primitive types are not in the constant pool.
          for (ClassDesc type :
              classLiterals.subList(
                  Math.max(0, classLiterals.size() - classes), classLiterals.size())) {
            checkType(method, line, call.name().stringValue(), Signature.of(type));
          }
          classLiterals.clear();
        }
        case InvokeInstruction call when call.name().equalsString("<init>") -> {
          ClassModel createdClass = index.find(call.owner().asInternalName());
          if (createdClass != null && TYPE_REF.equals(ClassIndex.superName(createdClass))) {
            Signature known = argument(createdClass);
            if (known != null) {
              checkType(method, line, "TypeRef", known);
            }
          }
        }
        default -> {}
      }
    }
  }

  private static @Nullable Signature argument(ClassModel typeRef) {
    return typeRef
        .findAttribute(Attributes.signature())
        .map(known -> known.asClassSignature().superclassSignature().typeArgs())
        .filter(arguments -> arguments.size() == 1)
        .map(arguments ->
            arguments.getFirst() instanceof Signature.TypeArg.Bounded bounded
                ? bounded.boundType()
                : null)
        .orElse(null);
  }

  private void checkType(MethodModel method, int line, String called, Signature type) {
    String problem = ValueTypes.problem(index, type);
    if (problem != null
        && !Suppressions.allows(index, new Declared(checkedClass, method), Rule.VALUE)) {
      add(
          ClassIndex.name(checkedClass),
          line,
          called,
          called + "(…) in " + simple(checkedClass) + "." + SourceNames.method(method),
          problem);
    }
  }

  private void add(String owner, int line, String member, String where, String problem) {
    found.add(
        new LintMessage(
            Rule.VALUE,
            owner,
            line,
            member,
            where + " has a value that would be lost: " + problem));
  }

  private static String simple(ClassModel model) {
    String name = ClassIndex.name(model);
    return name.substring(name.lastIndexOf('/') + 1).replace('$', '.');
  }
}
