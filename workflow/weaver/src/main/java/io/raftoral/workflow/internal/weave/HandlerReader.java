package io.raftoral.workflow.internal.weave;

import io.raftoral.workflow.internal.bytecode.Annotated;
import io.raftoral.workflow.internal.bytecode.ClassIndex;
import io.raftoral.workflow.internal.weave.HandlerMethod.Kind;
import java.lang.classfile.Annotation;
import java.lang.classfile.ClassModel;
import java.lang.classfile.MethodModel;
import java.lang.classfile.Opcode;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.reflect.AccessFlag;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Reads the {@code @Signal}, {@code @Update} and {@code @Query} methods of a workflow class and its
 * superclasses.
 */
final class HandlerReader {
  private final List<ClassModel> lineage;
  private final Problems problems;
  private final List<HandlerMethod> handlers = new ArrayList<>();

  HandlerReader(List<ClassModel> lineage, Problems problems) {
    this.lineage = lineage;
    this.problems = problems;
  }

  List<HandlerMethod> read() {
    Set<String> overridden = new HashSet<>();
    Set<String> bridged = new HashSet<>();
    Map<String, String> names = new HashMap<>();
    List<MethodModel> inherited = new ArrayList<>();
    for (ClassModel owner : lineage) {
      for (MethodModel method : owner.methods()) {
        String signature = method.methodName().stringValue() + method.methodType().stringValue();
        // Bridge methods repeat their target's annotations. Unless a bridge only makes a method
        // public, it marks the generic method of the superclass as overridden.
        if (method.flags().has(AccessFlag.BRIDGE)) {
          (callsSuper(method) ? bridged : overridden).add(signature);
        } else if (overridden.add(signature)) {
          if (bridged.contains(signature)) {
            inherited.add(method);
          } else {
            read(method, names, false);
          }
        }
      }
    }
    for (MethodModel method : inherited) {
      List<String> errors = new ArrayList<>();
      HandlerReader reader = new HandlerReader(lineage, (_, _, message) -> errors.add(message));
      reader.read(method, names, true);
      if (errors.isEmpty()) {
        handlers.addAll(reader.handlers);
      }
    }
    return handlers;
  }

  private static boolean callsSuper(MethodModel bridge) {
    return bridge.code().stream()
        .flatMap(code -> code.elementStream())
        .anyMatch(each ->
            each instanceof InvokeInstruction call
                && call.opcode() == Opcode.INVOKESPECIAL
                && call.type().equals(bridge.methodType()));
  }

  private void read(MethodModel method, Map<String, String> names, boolean isBridged) {
    for (Kind kind : Kind.values()) {
      Annotation annotation = Annotated.find(method, kind.annotation());
      if (annotation != null) {
        read(method.parent().orElseThrow(), method, kind, annotation, names, isBridged);
      }
    }
  }

  private void read(
      ClassModel owner,
      MethodModel method,
      Kind kind,
      Annotation annotation,
      Map<String, String> names,
      boolean isBridged) {
    String handlerLabel =
        "@"
            + kind.annotation()
            + " "
            + WorkflowShape.simple(ClassIndex.name(owner))
            + "."
            + method.methodName();
    boolean returnsNothing = method.methodType().stringValue().endsWith(")V");
    if (ClassIndex.isStatic(method)) {
      problems.add(
          owner,
          method.methodName().stringValue(),
          handlerLabel + " is static, and belongs to no run: remove \"static\"");
    } else if (kind == Kind.SIGNAL && !returnsNothing) {
      problems.add(
          owner,
          method.methodName().stringValue(),
          handlerLabel
              + " returns a value, but signals have no result: make it void, or an @Update");
    } else if (kind == Kind.QUERY && returnsNothing) {
      problems.add(
          owner,
          method.methodName().stringValue(),
          handlerLabel
              + " returns nothing: return the query result, or make it a @Signal if it changes state");
    }
    String name = Annotated.string(annotation, "name", "");
    name = name.isEmpty() ? method.methodName().stringValue() : name;
    // Signals and updates share an inbox, and therefore a namespace.
    String other = names.putIfAbsent((kind == Kind.QUERY ? "query " : "") + name, handlerLabel);
    if (other != null) {
      problems.add(
          owner,
          method.methodName().stringValue(),
          handlerLabel + " and " + other + " have the same name: rename one with name = \"…\"");
    }
    String validator = Annotated.string(annotation, "validator", "");
    handlers.add(
        new HandlerMethod(
            kind,
            name,
            reference(owner, method),
            validator.isEmpty() ? null : validator(owner, method, handlerLabel, validator),
            isBridged));
  }

  private WorkflowShape.@Nullable Method validator(
      ClassModel owner, MethodModel method, String handlerLabel, String validator) {
    String type = method.methodType().stringValue();
    String parameters = type.substring(0, type.indexOf(')') + 1);
    List<MethodModel> candidates =
        lineage.stream()
            .flatMap(each -> each.methods().stream())
            .filter(each ->
                each.methodName().equalsString(validator)
                    && each.methodType().stringValue().startsWith(parameters)
                    && !ClassIndex.isStatic(each))
            .toList();
    if (!candidates.isEmpty()) {
      MethodModel chosen = candidates.getFirst();
      ClassModel chosenOwner = chosen.parent().orElseThrow();
      // The method that the handler's own class sees under that name.
      MethodModel meant =
          candidates.stream()
              .filter(
                  each -> lineage.indexOf(each.parent().orElseThrow()) >= lineage.indexOf(owner))
              .findFirst()
              .orElse(chosen);
      if (!meant.equals(chosen)
          && (meant.flags().has(AccessFlag.PRIVATE) || chosen.flags().has(AccessFlag.PRIVATE))) {
        problems.add(
            chosenOwner,
            validator,
            WorkflowShape.simple(ClassIndex.name(chosenOwner))
                + "."
                + validator
                + " would replace the validator of "
                + handlerLabel
                + ", although it does not override it: rename it, or make both methods protected");
      }
      return reference(chosenOwner, chosen);
    }
    problems.add(
        owner,
        method.methodName().stringValue(),
        handlerLabel
            + ": validator = \""
            + validator
            + "\" names no method of the class that takes the same parameters: add"
            + " one that throws to reject the update");
    return null;
  }

  private static WorkflowShape.Method reference(ClassModel owner, MethodModel method) {
    return new WorkflowShape.Method(
        ClassIndex.name(owner),
        method.methodName().stringValue(),
        method.methodType().stringValue());
  }
}
