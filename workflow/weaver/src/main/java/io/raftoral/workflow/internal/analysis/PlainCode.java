package io.raftoral.workflow.internal.analysis;

import io.raftoral.workflow.internal.bytecode.ClassIndex;
import io.raftoral.workflow.internal.bytecode.ClassIndex.Declared;
import io.raftoral.workflow.internal.bytecode.MarkerScanner;
import java.lang.classfile.ClassModel;
import java.lang.classfile.CodeElement;
import java.lang.classfile.MethodModel;
import java.lang.classfile.instruction.ConstantInstruction;
import java.lang.classfile.instruction.InvokeDynamicInstruction;
import java.lang.classfile.instruction.LabelTarget;
import java.lang.classfile.instruction.LineNumber;
import java.lang.constant.DirectMethodHandleDesc;
import java.lang.reflect.AccessFlag;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The code of a plain API workflow: a lambda, a method reference or a class.
 *
 * @param workflow its name; empty unless it is a constant where the type is created
 * @param method the method that runs
 * @param captured the types of the captured values, which all runs share; the receiver comes first
 */
public record PlainCode(String workflow, Declared method, List<String> captured) {
  private static final String INTERFACE = "io/raftoral/workflow/WorkflowCode";

  /** Finds the plain API workflows in a class. */
  public static List<PlainCode> in(ClassIndex index, ClassModel model) {
    List<PlainCode> found = new ArrayList<>();
    boolean isAbstract =
        model.flags().has(AccessFlag.ABSTRACT) || model.flags().has(AccessFlag.INTERFACE);
    if (!isAbstract && index.isSubtype(ClassIndex.name(model), INTERFACE)) {
      for (ClassModel each : index.lineage(model)) {
        each.methods().stream()
            .filter(method ->
                method.methodName().equalsString("run")
                    && !method.flags().has(AccessFlag.SYNTHETIC))
            .filter(method ->
                method.code().isPresent() && method.methodTypeSymbol().parameterCount() == 2)
            .map(method ->
                new PlainCode("", new Declared(each, method), List.of(ClassIndex.name(model))))
            .forEach(found::add);
      }
    }
    for (MethodModel method : model.methods()) {
      List<CodeElement> code = method.code().map(each -> each.elementList()).orElse(List.of());
      for (int i = 0; i < code.size(); i++) {
        if (code.get(i) instanceof InvokeDynamicInstruction dynamic
            && ClassIndex.internal(dynamic.typeSymbol().returnType()).equals(INTERFACE)) {
          PlainCode lambda = of(index, dynamic, name(code, i));
          if (lambda != null) {
            found.add(lambda);
          }
        }
      }
    }
    return found;
  }

  /**
   * The code that objects of a loaded class may run. {@code host} is the class that contains it.
   */
  public static List<PlainCode> of(ClassIndex index, ClassModel host, Class<?> code) {
    return code.isHidden()
        ? MarkerScanner.lambdaCandidates(host, code).stream()
            .flatMap(each -> Stream.ofNullable(of(index, each, "")))
            .toList()
        : in(index, host);
  }

  private static @Nullable PlainCode of(
      ClassIndex index, InvokeDynamicInstruction dynamic, String workflow) {
    for (var argument : dynamic.bootstrapArgs()) {
      if (argument instanceof DirectMethodHandleDesc handle) {
        Declared found =
            index.resolve(
                ClassIndex.internal(handle.owner()),
                handle.methodName(),
                handle.lookupDescriptor());
        List<String> captured =
            dynamic.typeSymbol().parameterList().stream().map(ClassIndex::internal).toList();
        return found == null || found.method().code().isEmpty()
            ? null
            : new PlainCode(workflow, found, captured);
      }
    }
    return null;
  }

  /**
   * Guesses the workflow's name: the nearest preceding string constant that is followed by a
   * version number, as in {@code WorkflowType.of("checkout", 1, …)}.
   */
  private static String name(List<CodeElement> code, int before) {
    boolean precedesVersion = false;
    for (int i = before - 1; i >= 0; i--) {
      CodeElement each = code.get(i);
      if (each instanceof InvokeDynamicInstruction other
          && ClassIndex.internal(other.typeSymbol().returnType()).equals(INTERFACE)) {
        return "";
      }
      Object constant =
          each instanceof ConstantInstruction literal ? literal.constantValue() : null;
      if (precedesVersion && constant instanceof String text) {
        return text;
      }
      boolean isPseudoInstruction = each instanceof LineNumber || each instanceof LabelTarget;
      precedesVersion = constant instanceof Integer || precedesVersion && isPseudoInstruction;
    }
    return "";
  }
}
