package io.raftoral.workflow.internal.weave;

import io.raftoral.workflow.internal.base.RecordedRule;
import io.raftoral.workflow.internal.bytecode.Annotated;
import io.raftoral.workflow.internal.bytecode.ClassIndex;
import io.raftoral.workflow.internal.bytecode.KotlinCode;
import io.raftoral.workflow.internal.support.ClassSource;
import java.lang.classfile.Annotation;
import java.lang.classfile.Attributes;
import java.lang.classfile.ClassModel;
import java.lang.classfile.MethodModel;
import java.lang.classfile.attribute.InnerClassInfo;
import java.lang.reflect.AccessFlag;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Reads a workflow class from its class file and those of its superclasses, and returns its
 * declarations and validation errors as a {@link WorkflowShape}.
 */
public final class ShapeReader {
  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9._-]{1,128}");
  private static final List<String> ROLES = List.of("SideEffect", "Signal", "Update", "Query");

  private final ClassIndex index;
  private final ClassModel model;
  private final String className;
  private final List<WorkflowShape.Problem> problems = new ArrayList<>();

  /** The verifier and queue key methods that side effect annotations name. */
  private Set<String> namedByEffects = Set.of();

  private ShapeReader(ClassIndex index, ClassModel model) {
    this.index = index;
    this.model = model;
    className = WorkflowShape.simple(ClassIndex.name(model));
  }

  /** Reads a class. */
  public static WorkflowShape read(ClassIndex index, ClassModel model) {
    return new ShapeReader(index, model).read();
  }

  /**
   * Reads a class that was loaded.
   *
   * @return null if its file is not on the class path
   */
  public static @Nullable WorkflowShape ofLoaded(Class<?> type) {
    ClassIndex index = new ClassIndex(ClassSource.of(type.getClassLoader()));
    ClassModel model = index.find(type.getName().replace('.', '/'));
    return model == null ? null : read(index, model);
  }

  /** Whether a class is a workflow. */
  public static boolean isWorkflow(ClassModel model) {
    return Annotated.has(model, "DistributedWorkflow");
  }

  /** Returns the error for code that declares an edition, other than the current one. */
  public static String invalidEdition(String workflow, int edition, String declaration) {
    return workflow
        + " declares edition "
        + edition
        + ", but new runs have one behaviour, which differs from that edition's."
        + " Follow UPGRADING.md#remove-editions, and remove "
        + declaration;
  }

  private WorkflowShape read() {
    Annotation annotation = Annotated.find(model, "DistributedWorkflow");
    String name = className;
    int version = 1;
    if (annotation == null) {
      problem(model, "", className + " has no @DistributedWorkflow: add it, with a version");
    } else {
      String declaredName = Annotated.string(annotation, "name", "");
      name = declaredName.isEmpty() ? className : declaredName;
      version = Annotated.number(annotation, "version", 1);
      checkEdition(annotation);
    }
    if (!NAME.matcher(name).matches()) {
      problem(
          model,
          "",
          "@DistributedWorkflow(name = \""
              + name
              + "\"): letters, digits, '.', '_' and '-' only, at most 128");
    }
    if (version < 1) {
      problem(
          model,
          "",
          "@DistributedWorkflow(version = "
              + version
              + ") of "
              + className
              + ": versions start at 1");
    }
    checkKind();
    List<ClassModel> lineage = index.lineage(model);
    lineage.forEach(this::checkMethods);
    namedByEffects = EffectChecks.check(lineage, this::problem);
    EffectChecks.checkTimeLimits(index, lineage, this::problem);
    new FieldChecks(index, this::problem).check(lineage);
    List<HandlerMethod> handlers = new HandlerReader(lineage, this::problem).read();
    return new WorkflowShape(name, version, entry(lineage), handlers, problems);
  }

  /**
   * Returns the methods that compute queue keys for side effects. They are workflow code, although
   * only the engine calls them.
   */
  public static List<MethodModel> limitKeys(ClassModel owner) {
    return owner.methods().stream()
        .flatMap(method -> EffectChecks.limitKeys(owner, method).stream())
        .distinct()
        .toList();
  }

  private void checkEdition(Annotation annotation) {
    int edition = Annotated.number(annotation, "edition", RecordedRule.CURRENT_EDITION);
    if (edition != RecordedRule.CURRENT_EDITION) {
      problem(model, "", invalidEdition(className, edition, "the attribute"));
    }
  }

  private void checkKind() {
    if (model.flags().has(AccessFlag.INTERFACE) || model.flags().has(AccessFlag.ABSTRACT)) {
      problem(
          model,
          "",
          className + " is abstract: put @DistributedWorkflow on a class that can be instantiated");
    }
    String superName = ClassIndex.superName(model);
    if ("java/lang/Record".equals(superName) || "java/lang/Enum".equals(superName)) {
      problem(
          model, "", className + " is a record or enum, whose objects are values: make it a class");
    }
    Optional<InnerClassInfo> inner =
        model.findAttribute(Attributes.innerClasses()).stream()
            .flatMap(all -> all.classes().stream())
            .filter(each -> each.innerClass().asInternalName().equals(ClassIndex.name(model)))
            .findFirst();
    if (inner.isPresent()) {
      if (!inner.get().has(AccessFlag.STATIC)
          || model.findAttribute(Attributes.enclosingMethod()).isPresent()) {
        problem(
            model,
            "",
            className
                + " is an inner or local class, which needs an enclosing instance: make it static");
      }
    }
  }

  private void checkMethods(ClassModel owner) {
    for (MethodModel method : owner.methods()) {
      List<String> roles = ROLES.stream().filter(each -> Annotated.has(method, each)).toList();
      if (roles.isEmpty()) {
        continue;
      }
      String methodLabel =
          "@"
              + roles.getFirst()
              + " "
              + WorkflowShape.simple(ClassIndex.name(owner))
              + "."
              + method.methodName();
      if (method.code().isEmpty()) {
        problem(
            owner,
            method.methodName().stringValue(),
            methodLabel
                + " has no body: annotate the method that implements it, and not its declaration");
      }
      checkSuspends(
          owner, method.methodName().stringValue(), method.methodType().stringValue(), methodLabel);
      if (roles.size() > 1) {
        problem(
            owner,
            method.methodName().stringValue(),
            methodLabel
                + " is also @"
                + roles.get(1)
                + ": a method can have only one of these annotations; move shared code into a helper method");
      }
    }
  }

  private void checkSuspends(
      ClassModel owner, String method, String descriptor, String methodLabel) {
    if (KotlinCode.suspends(descriptor)) {
      problem(
          owner,
          method,
          methodLabel
              + " is a suspend function, but workflows do not support coroutines: remove \"suspend\", and wait with"
              + " Workflow.sleep and Workflow.await, or block in a @SideEffect");
    }
  }

  private WorkflowShape.@Nullable Method entry(List<ClassModel> lineage) {
    EntryCandidates candidates = new EntryCandidates();
    for (ClassModel owner : lineage) {
      owner.fields().forEach(field -> candidates.addField(field.fieldName().stringValue()));
      for (MethodModel method : owner.methods()) {
        String name = method.methodName().stringValue();
        String descriptor = method.methodType().stringValue();
        boolean hasRole =
            namedByEffects.contains(name + descriptor)
                || ROLES.stream().anyMatch(each -> Annotated.has(method, each));
        WorkflowShape.Method found =
            new WorkflowShape.Method(ClassIndex.name(owner), name, descriptor);
        candidates.add(found, method.flags().flagsMask(), hasRole);
        if (Annotated.isTool(method)) {
          candidates.addTool(found);
        }
      }
    }
    List<WorkflowShape.Method> entryMethods = candidates.left(Annotated.isKotlin(model));
    if (entryMethods.size() == 1) {
      WorkflowShape.Method entryMethod = entryMethods.getFirst();
      checkSuspends(
          model,
          entryMethod.name(),
          entryMethod.descriptor(),
          className + "." + entryMethod.name());
      return entryMethod;
    }
    if (entryMethods.isEmpty()) {
      problem(
          model,
          "",
          className
              + " has no entry method: add one public method without annotations, such as \"public Receipt"
              + " run(Order order)\"");
    } else {
      List<String> names = entryMethods.stream().map(each -> each.name() + "()").toList();
      problem(
          model,
          entryMethods.get(1).name(),
          className
              + " has "
              + names.size()
              + " candidate entry methods, "
              + String.join(", ", names)
              + ":"
              + " keep one public, and make the others private or, if they call external systems, @SideEffect");
    }
    return null;
  }

  private void problem(ClassModel owner, String member, String message) {
    problems.add(new WorkflowShape.Problem(ClassIndex.name(owner), member, message));
  }
}
