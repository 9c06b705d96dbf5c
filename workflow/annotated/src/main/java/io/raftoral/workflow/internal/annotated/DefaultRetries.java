package io.raftoral.workflow.internal.annotated;

import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.analysis.Application;
import io.raftoral.workflow.internal.analysis.StateTrace;
import io.raftoral.workflow.internal.bytecode.Annotated;
import io.raftoral.workflow.internal.bytecode.ClassIndex;
import io.raftoral.workflow.internal.bytecode.ClassIndex.Declared;
import io.raftoral.workflow.internal.bytecode.DeclaredOptions;
import io.raftoral.workflow.internal.support.ClassSource;
import io.raftoral.workflow.internal.weave.ServiceCalls;
import io.raftoral.workflow.internal.weave.WeavingGroup;
import java.lang.classfile.ClassModel;
import java.lang.classfile.CodeElement;
import java.lang.classfile.CodeModel;
import java.lang.classfile.MethodModel;
import java.lang.classfile.instruction.InvokeInstruction;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * The steps of a workflow type that get the default retry policy, because they state none.
 *
 * @param steps the annotated at-least-once side effects of the class, its superclasses and the
 *     services that it calls, each as {@code Class.method}, in alphabetical order
 * @param isComplete false if there may be other such steps: the code uses the plain API, or cannot
 *     be analyzed completely. Steps of Raftoral's libraries and tasks get no default policy
 */
public record DefaultRetries(List<String> steps, boolean isComplete) {
  /** Analyzes a type from its class files. */
  public static DefaultRetries of(WorkflowType<?, ?> type) {
    if (!(type.code() instanceof AnnotatedCode code)) {
      return new DefaultRetries(List.of(), false);
    }
    String name = code.type().getName().replace('.', '/');
    ClassIndex index = new ClassIndex(ClassSource.of(code.type().getClassLoader()));
    ClassModel model = Objects.requireNonNull(index.find(name));
    StateTrace trace =
        StateTrace.forQueries(index, model, Application.loadedWith(code.type(), name), false);
    List<Declared> methods = new ArrayList<>(trace.calledEffects);
    boolean isComplete = trace.isComplete() && !trace.hasUnknownSteps;
    // A library may call the methods that the trace did not reach.
    for (Declared each : untracedMethods(trace, model)) {
      methods.add(each);
      for (CodeElement element :
          each.method().code().map(CodeModel::elementList).orElse(List.of())) {
        InvokeInstruction call = ServiceCalls.callOf(element);
        if (call != null && !ClassIndex.isPlatform(call.owner().asInternalName())) {
          String owner = call.owner().asInternalName();
          isComplete &=
              !(owner.startsWith("io/raftoral/workflow/Workflow")
                  && call.name().equalsString("sideEffect"));
          Stream.ofNullable(
                  index.resolve(owner, call.name().stringValue(), call.type().stringValue()))
              .forEach(methods::add);
        }
      }
    }
    return new DefaultRetries(
        methods.stream()
            .filter(each -> getsDefaultRetries(trace, each))
            .map(each ->
                ClassIndex.name(each.owner()).replaceFirst(".*[/$]", "")
                    + "."
                    + each.method().methodName())
            .distinct()
            .sorted()
            .toList(),
        isComplete);
  }

  private static List<Declared> untracedMethods(StateTrace trace, ClassModel workflow) {
    List<ClassModel> classes = new ArrayList<>(trace.index.lineage(workflow));
    for (String each : WeavingGroup.of(trace.index, trace.workflow)) {
      classes.add(Objects.requireNonNull(trace.index.find(each)));
    }
    return classes.stream()
        .flatMap(owner -> owner.methods().stream().map(method -> new Declared(owner, method)))
        .filter(each -> !trace.tracedMethods.contains(each.key()) && !isOverridden(trace, each))
        .toList();
  }

  private static boolean isOverridden(StateTrace trace, Declared declared) {
    MethodModel method = declared.method();
    Declared called =
        trace.index.resolve(
            trace.workflow, method.methodName().stringValue(), method.methodType().stringValue());
    return trace.isWorkflow(ClassIndex.name(declared.owner()))
        && called != null
        && !called.key().equals(declared.key());
  }

  /** The failure of a workflow's own tool goes to the model instead. */
  private static boolean getsDefaultRetries(StateTrace trace, Declared method) {
    return Annotated.has(method.method(), "SideEffect")
        && !(Annotated.isTool(method.method()) && trace.isWorkflow(ClassIndex.name(method.owner())))
        && new DeclaredOptions(trace.index, method).isAtLeastOnceWithoutRetry();
  }
}
