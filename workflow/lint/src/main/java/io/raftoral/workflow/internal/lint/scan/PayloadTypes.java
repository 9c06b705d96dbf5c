package io.raftoral.workflow.internal.lint.scan;

import io.raftoral.workflow.internal.bytecode.Annotated;
import io.raftoral.workflow.internal.bytecode.ClassIndex;
import io.raftoral.workflow.internal.bytecode.ClassIndex.Declared;
import io.raftoral.workflow.internal.payload.NonDataTypes;
import io.raftoral.workflow.internal.weave.HandlerMethod;
import io.raftoral.workflow.internal.weave.ShapeReader;
import io.raftoral.workflow.internal.weave.WorkflowShape;
import io.raftoral.workflow.lint.Rule;
import java.lang.classfile.AttributedElement;
import java.lang.classfile.Attributes;
import java.lang.classfile.ClassModel;
import java.lang.classfile.FieldModel;
import java.lang.classfile.MethodModel;
import java.lang.classfile.MethodSignature;
import java.lang.classfile.Signature;
import java.lang.reflect.AccessFlag;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Finds parameters, results and replicated fields whose types cannot be serialized as JSON, such as
 * streams, threads, functions and cyclic object graphs.
 */
public final class PayloadTypes {
  private static final Pattern CLASS_NAME = Pattern.compile("L([^;<]+)[;<]");

  private final ClassIndex index;
  private final List<LintMessage> problems = new ArrayList<>();

  private PayloadTypes(ClassIndex index) {
    this.index = index;
  }

  /** Checks all payload types of a workflow class. */
  public static List<LintMessage> of(ClassIndex index, ClassModel workflow) {
    if (Suppressions.allows(index, workflow, Rule.VALUE)) {
      return List.of();
    }
    PayloadTypes types = new PayloadTypes(index);
    WorkflowShape shape = ShapeReader.read(index, workflow);
    types.method(workflow, shape.entry());
    for (HandlerMethod each : shape.handlers()) {
      types.method(workflow, each.method());
    }
    for (ClassModel each : index.lineage(workflow)) {
      for (MethodModel method : each.methods()) {
        if (Annotated.has(method, "SideEffect")) {
          String signature = signature(method, method.methodType().stringValue());
          types.check(
              each,
              method.methodName().stringValue(),
              "result",
              signature.substring(signature.indexOf(')')));
        }
      }
      for (FieldModel field : each.fields()) {
        if (Annotated.has(field, "Replicated")) {
          types.check(
              each,
              field.fieldName().stringValue(),
              "value",
              signature(field, field.fieldType().stringValue()));
        }
      }
    }
    return types.problems;
  }

  private static String signature(AttributedElement element, String descriptor) {
    return element
        .findAttribute(Attributes.signature())
        .map(each -> each.signature().stringValue())
        .orElse(descriptor);
  }

  private void method(ClassModel workflow, WorkflowShape.@Nullable Method method) {
    Declared found =
        method == null
            ? null
            : index.resolve(ClassIndex.name(workflow), method.name(), method.descriptor());
    if (method != null && found != null) {
      String signature = signature(found.method(), method.descriptor());
      int end = signature.indexOf(')');
      // Skip the type variable bounds that precede the parameters.
      String parameters = signature.substring(signature.indexOf('('), end);
      check(found.owner(), method.name(), "parameter", parameters);
      check(found.owner(), method.name(), "result", signature.substring(end));
    }
  }

  private void check(ClassModel owner, String member, String role, String signature) {
    Matcher names = CLASS_NAME.matcher(signature);
    String problem =
        names
            .results()
            .map(each -> promise(each.group(1)))
            .filter(each -> !each.isEmpty())
            .findFirst()
            .orElse("");
    boolean isPromise = !problem.isEmpty();
    problem = isPromise ? problem : find(signature, new HashSet<>(), List.of());
    if (!problem.isEmpty() && !isPromise) {
      problem += "; use records, enums, strings, numbers, java.time types and collections of them";
    }
    for (Signature type : problem.isEmpty() ? types(signature) : List.<Signature>of()) {
      problem =
          problem.isEmpty()
              ? Objects.requireNonNullElse(ValueTypes.problem(index, type), "")
              : problem;
    }
    if (!problem.isEmpty() && !Suppressions.allows(index, owner, Rule.VALUE)) {
      problems.add(
          new LintMessage(
              Rule.VALUE,
              ClassIndex.name(owner),
              0,
              member,
              "the "
                  + role
                  + " of "
                  + MethodCall.shown(ClassIndex.name(owner))
                  + "."
                  + member
                  + " cannot be sent as JSON: "
                  + problem));
    }
  }

  /** Returns the problem with a future-like class; empty for any other class. */
  static String promise(String name) {
    return NonDataTypes.promise(name)
        ? "a "
            + MethodCall.shown(name)
            + " is asynchronous and cannot be serialized: wait for its result, and return that"
        : "";
  }

  /**
   * Parses the types in a field signature, or in the parameter or result part of a method
   * signature.
   */
  private static List<Signature> types(String signature) {
    return switch (signature.charAt(0)) {
      case '(' -> MethodSignature.parseFrom(signature + ")V").arguments();
      case ')' -> List.of(MethodSignature.parseFrom("(" + signature).result());
      default -> List.of(Signature.parseFrom(signature));
    };
  }

  /** What is wrong with the classes in a signature; empty if nothing is. */
  private String find(String signature, Set<String> seen, List<String> enclosingTypes) {
    Matcher names = CLASS_NAME.matcher(signature);
    while (names.find()) {
      String name = names.group(1);
      if (NonDataTypes.isBehavior(name)) {
        return "a " + MethodCall.shown(name) + " is not serializable";
      }
      // A list of the same class is a tree, but a direct reference to an enclosing class is a
      // cycle.
      boolean isCycle =
          signature.startsWith("L" + name)
              && enclosingTypes.contains(name)
              && !enclosingTypes.getLast().equals(name);
      if (isCycle) {
        return MethodCall.shown(enclosingTypes.getLast())
            + " refers back to "
            + MethodCall.shown(name)
            + ", so the JSON would be infinite";
      }
      String problem = seen.add(name) ? findInside(name, seen, enclosingTypes) : "";
      if (!problem.isEmpty()) {
        return problem;
      }
    }
    return "";
  }

  private String findInside(String name, Set<String> seen, List<String> enclosingTypes) {
    ClassModel model = ClassIndex.isPlatform(name) ? null : index.find(name);
    if (model == null
        || model.flags().has(AccessFlag.ENUM)
        || model.flags().has(AccessFlag.INTERFACE)
        || ValueTypes.hasOwnMapping(index, name)) {
      return "";
    }
    // Records are immutable, so they cannot form a cycle.
    boolean isRecord = model.findAttribute(Attributes.record()).isPresent();
    List<String> inner = new ArrayList<>(isRecord ? List.of() : enclosingTypes);
    if (!isRecord) {
      inner.add(name);
    }
    for (FieldModel field : model.fields()) {
      boolean isSerialized =
          !field.flags().has(AccessFlag.STATIC)
              && !field.flags().has(AccessFlag.TRANSIENT)
              && !field.flags().has(AccessFlag.SYNTHETIC)
              && field.findAttribute(Attributes.runtimeVisibleAnnotations()).isEmpty();
      String problem =
          isSerialized ? find(signature(field, field.fieldType().stringValue()), seen, inner) : "";
      if (!problem.isEmpty()) {
        return problem;
      }
    }
    return "";
  }
}
