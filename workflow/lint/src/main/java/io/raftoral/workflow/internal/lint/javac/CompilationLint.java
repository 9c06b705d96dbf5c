package io.raftoral.workflow.internal.lint.javac;

import com.sun.source.util.TaskEvent;
import com.sun.source.util.TaskListener;
import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.internal.analysis.Application;
import io.raftoral.workflow.internal.analysis.PlainCode;
import io.raftoral.workflow.internal.base.RecordedRule;
import io.raftoral.workflow.internal.bytecode.ClassIndex;
import io.raftoral.workflow.internal.lint.scan.KnownCalls;
import io.raftoral.workflow.internal.lint.scan.LintMessage;
import io.raftoral.workflow.internal.lint.scan.LostValues;
import io.raftoral.workflow.internal.lint.scan.PayloadTypes;
import io.raftoral.workflow.internal.lint.scan.Scan;
import io.raftoral.workflow.internal.lint.scan.StateLint;
import io.raftoral.workflow.internal.lint.scan.Suppressions;
import io.raftoral.workflow.internal.weave.ShapeReader;
import io.raftoral.workflow.internal.weave.WorkflowShape;
import io.raftoral.workflow.lint.LintPolicy;
import io.raftoral.workflow.lint.Severity;
import java.lang.classfile.ClassModel;
import java.lang.classfile.CodeElement;
import java.lang.classfile.CodeModel;
import java.lang.classfile.Instruction;
import java.lang.classfile.MethodModel;
import java.lang.classfile.instruction.ConstantInstruction;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.classfile.instruction.LineNumber;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import javax.annotation.processing.ProcessingEnvironment;
import javax.lang.model.element.TypeElement;
import javax.tools.Diagnostic;

/**
 * Scans workflows after javac has written all class files. Previously compiled workflows are
 * included, because code that they call may have changed. Nothing is reported if the compilation
 * failed. The class file of a workflow with an error is deleted, so that an incremental build
 * compiles it again.
 */
final class CompilationLint implements TaskListener {
  private final ProcessingEnvironment environment;
  private final LintPolicy policy;
  private final CompiledClasses classes;
  private final Set<String> analyzed = new HashSet<>();

  CompilationLint(ProcessingEnvironment environment, LintPolicy policy) {
    this.environment = environment;
    this.policy = policy;
    classes = new CompiledClasses(environment.getFiler());
  }

  @Override
  public void finished(TaskEvent event) {
    TypeElement type = event.getTypeElement();
    switch (event.getKind()) {
      case ANALYZE -> {
        if (type != null && !type.getSimpleName().toString().endsWith("-info")) {
          analyzed.add(name(type));
        }
      }
      case GENERATE -> {
        if (type != null) {
          classes.add(name(type), event.getSourceFile());
        }
      }
      case COMPILATION -> {
        if (classes.isCompiled(analyzed)) {
          checkSafely();
        }
      }
      default -> {}
    }
  }

  private String name(TypeElement type) {
    return environment.getElementUtils().getBinaryName(type).toString().replace('.', '/');
  }

  /** A crash of the lint must not fail the build. Registration checks the classes again. */
  private void checkSafely() {
    try {
      check();
    } catch (ConfigurationException e) {
      environment.getMessager().printMessage(Diagnostic.Kind.ERROR, String.valueOf(e.getMessage()));
    } catch (RuntimeException e) {
      environment
          .getMessager()
          .printMessage(
              Diagnostic.Kind.WARNING,
              "workflow classes were not checked, because the lint failed at "
                  + e.getStackTrace()[0]
                  + " with "
                  + e
                  + "; please report it. They are checked when they are registered");
    }
  }

  private void check() {
    ClassIndex index = new ClassIndex(classes);
    KnownCalls rules = classes.rules();
    SourceDiagnostics diagnostics = new SourceDiagnostics(environment, classes);
    Map<String, String> types = new TreeMap<>();
    Set<String> reported = new HashSet<>();
    List<String> rejectedClasses = new ArrayList<>();
    for (String name : classes.workflows()) {
      ClassModel model = index.find(name);
      if (model != null && ShapeReader.isWorkflow(model)) {
        if (check(index, model, rules, diagnostics, types, reported)) {
          rejectedClasses.add(name);
        }
      }
    }
    for (String name : classes.users()) {
      ClassModel model = index.find(name);
      if (model != null && report(LostValues.in(index, model), diagnostics, reported)) {
        rejectedClasses.add(name);
      }
      if (model != null && checkEditions(model, diagnostics)) {
        rejectedClasses.add(name);
      }
    }
    for (String name : classes.plainWorkflows()) {
      ClassModel model = index.find(name);
      if (model != null && checkPlain(index, model, rules, diagnostics, reported)) {
        rejectedClasses.add(name);
      }
    }
    rejectedClasses.forEach(classes::delete);
  }

  /** Checks the plain API workflows in a class, and returns whether there is an error. */
  private boolean checkPlain(
      ClassIndex index,
      ClassModel model,
      KnownCalls rules,
      SourceDiagnostics diagnostics,
      Set<String> reported) {
    List<LintMessage> messages = new ArrayList<>();
    for (PlainCode code : PlainCode.in(index, model)) {
      Predicate<String> application = Application.of(ClassIndex.name(model), classes::isOwn);
      StateLint state = StateLint.of(index, List.of(code), application);
      messages.addAll(state.advisories());
      state
          .withoutSafeSharing(Scan.of(index, code, application, rules))
          .forEach(each -> messages.add(each.toMessage(true)));
    }
    return report(messages, diagnostics, reported);
  }

  /** Reports the findings that are not duplicates, and returns whether any finding is an error. */
  private boolean report(
      List<LintMessage> messages, SourceDiagnostics diagnostics, Set<String> reported) {
    for (LintMessage each : messages) {
      // Several workflows may reach the same code.
      String place = each.message().replaceFirst(", called by .*", "");
      Severity severity = each.severity(policy);
      if (severity == Severity.OFF || !reported.add(each.owner() + each.line() + place)) {
        continue;
      }
      if (each.isCertain()) {
        String advice =
            severity == Severity.ERROR ? ". " + Suppressions.advice(Stream.of(each.rule())) : "";
        diagnostics.report(
            severity, each.owner(), each.line(), each.member(), each.message() + advice);
      } else {
        diagnostics.note(each.owner(), each.line(), each.message());
      }
    }
    return messages.stream().anyMatch(each -> each.severity(policy) == Severity.ERROR);
  }

  private boolean check(
      ClassIndex index,
      ClassModel model,
      KnownCalls rules,
      SourceDiagnostics diagnostics,
      Map<String, String> types,
      Set<String> reported) {
    String name = ClassIndex.name(model);
    WorkflowShape shape = ShapeReader.read(index, model);
    List<WorkflowShape.Problem> problems = shape.problems();
    problems.forEach(
        each -> diagnostics.report(Severity.ERROR, each.owner(), 0, each.member(), each.message()));
    boolean isRefused = !problems.isEmpty();
    String other = types.putIfAbsent(shape.name() + " version " + shape.version(), name);
    if (other != null) {
      isRefused = true;
      diagnostics.report(
          Severity.ERROR,
          name,
          0,
          "",
          "workflow "
              + shape.name()
              + " version "
              + shape.version()
              + " is also declared by "
              + ClassIndex.shown(other)
              + ": give one of them another name or version");
    }
    Scan.Result scanned = Scan.of(index, model, Application.of(name, classes::isOwn), rules);
    StateLint state = StateLint.of(index, model, Application.of(name, classes::isOwn));
    state.addNotes(scanned.notes());
    List<LintMessage> messages = new ArrayList<>(PayloadTypes.of(index, model));
    messages.addAll(state.advisories());
    state
        .withoutSafeSharing(scanned.findings())
        .forEach(each -> messages.add(each.toMessage(false)));
    messages.addAll(scanned.misuses());
    return report(messages, diagnostics, reported) || isRefused;
  }

  /** Reports each {@code withEdition} of an invalid constant, and returns whether there is one. */
  private static boolean checkEditions(ClassModel model, SourceDiagnostics diagnostics) {
    boolean hasError = false;
    for (MethodModel method : model.methods()) {
      Instruction previous = null;
      int line = 0;
      for (CodeElement each : method.code().map(CodeModel::elementList).orElse(List.of())) {
        if (each instanceof InvokeInstruction call
            && call.owner().name().equalsString("io/raftoral/workflow/WorkflowType")
            && call.name().equalsString("withEdition")
            && previous instanceof ConstantInstruction constant
            && constant.constantValue() instanceof Integer edition
            && edition != RecordedRule.CURRENT_EDITION) {
          hasError = true;
          diagnostics.report(
              Severity.ERROR,
              ClassIndex.name(model),
              line,
              "withEdition",
              ShapeReader.invalidEdition("a workflow type", edition, "withEdition"));
        }
        line = each instanceof LineNumber number ? number.line() : line;
        previous = each instanceof Instruction instruction ? instruction : previous;
      }
    }
    return hasError;
  }
}
