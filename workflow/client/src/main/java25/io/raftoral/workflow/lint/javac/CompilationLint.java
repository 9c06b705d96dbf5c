package io.raftoral.workflow.lint.javac;

import com.sun.source.util.TaskEvent;
import com.sun.source.util.TaskListener;
import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.Scheduling;
import io.raftoral.workflow.analysis.Application;
import io.raftoral.workflow.analysis.PlainCode;
import io.raftoral.workflow.base.EditionFeature;
import io.raftoral.workflow.bytecode.ClassIndex;
import io.raftoral.workflow.lint.LintPolicy;
import io.raftoral.workflow.lint.Severity;
import io.raftoral.workflow.lint.scan.EditionAdvice;
import io.raftoral.workflow.lint.scan.Finding;
import io.raftoral.workflow.lint.scan.KnownCalls;
import io.raftoral.workflow.lint.scan.LostValues;
import io.raftoral.workflow.lint.scan.Misuse;
import io.raftoral.workflow.lint.scan.PayloadTypes;
import io.raftoral.workflow.lint.scan.Scan;
import io.raftoral.workflow.lint.scan.StateLint;
import io.raftoral.workflow.weave.ShapeReader;
import io.raftoral.workflow.weave.WorkflowShape;
import java.lang.classfile.ClassModel;
import java.lang.classfile.CodeElement;
import java.lang.classfile.Instruction;
import java.lang.classfile.Opcode;
import java.lang.classfile.constantpool.FieldRefEntry;
import java.lang.classfile.constantpool.PoolEntry;
import java.lang.classfile.instruction.InvokeInstruction;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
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
    boolean isRefused = false;
    List<PlainCode> workflows = PlainCode.in(index, model);
    List<Integer> editions = declaredEditions(model);
    // Registration checks a class whose types have different editions.
    int edition =
        editions.size() >= workflows.size() ? editions.stream().min(Integer::compare).orElse(1) : 1;
    Scheduling scheduling =
        editions.stream().anyMatch(EditionFeature.ALWAYS_COOPERATIVE::isIn)
            ? Scheduling.COOPERATIVE
            : declaredScheduling(model);
    for (PlainCode code : workflows) {
      if (editions.isEmpty() && !code.workflow().isEmpty()) {
        noteUndeclaredEdition(model, code.workflow(), false);
      }
      Predicate<String> application = Application.of(ClassIndex.name(model), classes::isOwn);
      StateLint state = StateLint.of(index, List.of(code), scheduling, edition, application);
      isRefused |= advise(state, diagnostics, reported);
      for (Finding finding :
          state.withoutSafeSharing(Scan.of(index, code, application, rules, edition))) {
        isRefused |= report(finding, finding.plainMessage(), diagnostics, reported);
      }
    }
    return isRefused;
  }

  /** Reports a finding unless it is a duplicate, and returns whether it is an error. */
  private boolean report(
      Finding finding, String message, SourceDiagnostics diagnostics, Set<String> reported) {
    Severity severity = policy.severity(finding.rule());
    if (severity != Severity.OFF
        && reported.add(finding.owner() + finding.line() + finding.what())) {
      diagnostics.report(severity, finding.owner(), finding.line(), finding.member(), message);
    }
    return severity == Severity.ERROR;
  }

  /** Reports API misuse, and returns whether there is an error. */
  private boolean report(
      List<Misuse> misuses, SourceDiagnostics diagnostics, Set<String> reported) {
    Severity severity = severityOfErrors();
    if (severity == Severity.OFF) {
      return false;
    }
    for (Misuse each : misuses) {
      if (reported.add(each.message())) {
        diagnostics.report(severity, each.owner(), each.line(), each.member(), each.message());
      }
    }
    return severity == Severity.ERROR && !misuses.isEmpty();
  }

  /**
   * Returns the severity of API misuse, which has no rule of its own: the highest severity of any
   * rule.
   */
  private Severity severityOfErrors() {
    Collection<Severity> severities = policy.severities().values();
    return severities.contains(Severity.ERROR)
        ? Severity.ERROR
        : severities.contains(Severity.WARNING) ? Severity.WARNING : Severity.OFF;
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
    if (ShapeReader.declaredEdition(model) == 0) {
      noteUndeclaredEdition(model, shape.name(), true);
    }
    List<WorkflowShape.Problem> problems = new ArrayList<>(shape.problems());
    problems.addAll(PayloadTypes.of(index, model));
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
    isRefused |= advise(state, diagnostics, reported);
    for (Finding finding : state.withoutSafeSharing(scanned.findings())) {
      isRefused |= report(finding, finding.message(), diagnostics, reported);
    }
    return report(scanned.misuses(), diagnostics, reported) || isRefused;
  }

  /** Reports findings about shared state, and returns whether one is an error. */
  private boolean advise(StateLint state, SourceDiagnostics diagnostics, Set<String> reported) {
    boolean hasError = false;
    for (StateLint.Advisory each : state.advisories()) {
      Severity severity = each.severity(policy);
      if (severity != Severity.OFF && reported.add(each.message())) {
        if (each.enforcement() == StateLint.Enforcement.NEVER) {
          diagnostics.note(each.owner(), each.line(), each.message());
        } else {
          diagnostics.report(severity, each.owner(), each.line(), "", each.message());
        }
      }
      hasError |= severity == Severity.ERROR;
    }
    return hasError;
  }

  /**
   * The plain API declares its scheduler at run time, so this goes by the constants that a class
   * mentions, preferring the one with fewer findings. Registration checks the actual setting.
   */
  private static Scheduling declaredScheduling(ClassModel model) {
    Scheduling declared = Scheduling.AUTOMATIC;
    for (PoolEntry entry : model.constantPool()) {
      if (entry instanceof FieldRefEntry field
          && field.owner().name().equalsString("io/raftoral/workflow/Scheduling")
          && declared != Scheduling.COOPERATIVE) {
        declared = Scheduling.valueOf(field.name().stringValue());
      }
    }
    return declared;
  }

  /** Returns the argument of each call of {@code withEdition}, or 1 if it is not a constant. */
  private static List<Integer> declaredEditions(ClassModel model) {
    List<Integer> editions = new ArrayList<>();
    Opcode previous = Opcode.NOP;
    for (CodeElement each :
        model.methods().stream()
            .flatMap(method -> method.code().stream())
            .flatMap(code -> code.elementStream())
            .toList()) {
      if (each instanceof InvokeInstruction call && call.name().equalsString("withEdition")) {
        editions.add(previous == Opcode.ICONST_3 ? 3 : previous == Opcode.ICONST_2 ? 2 : 1);
      }
      previous = each instanceof Instruction instruction ? instruction.opcode() : previous;
    }
    return editions;
  }

  /** Prints a note, because a warning would fail builds that use {@code -Werror}. */
  private void noteUndeclaredEdition(ClassModel model, String type, boolean isAnnotated) {
    if (severityOfErrors() != Severity.OFF && classes.source(ClassIndex.name(model)) != null) {
      environment
          .getMessager()
          .printMessage(
              Diagnostic.Kind.NOTE, EditionAdvice.of("workflow type " + type, isAnnotated));
    }
  }
}
