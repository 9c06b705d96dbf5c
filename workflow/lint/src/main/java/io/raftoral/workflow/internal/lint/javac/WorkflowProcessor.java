package io.raftoral.workflow.internal.lint.javac;

import com.sun.source.util.JavacTask;
import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.lint.LintPolicy;
import java.util.Set;
import javax.annotation.processing.AbstractProcessor;
import javax.annotation.processing.ProcessingEnvironment;
import javax.annotation.processing.RoundEnvironment;
import javax.lang.model.SourceVersion;
import javax.lang.model.element.TypeElement;
import javax.tools.Diagnostic;

/**
 * Checks workflow classes when they are compiled. It reports invalid declarations, which prevent
 * weaving (bytecode rewriting), and nondeterministic code. The option {@code raftoral.lint} sets
 * severities, as {@link LintPolicy#parse} reads them: {@code
 * -Araftoral.lint=lock=error,locale=off}.
 */
public final class WorkflowProcessor extends AbstractProcessor {
  private static final String OPTION = "raftoral.lint";

  /** Called by javac, which finds the processor by its service file. */
  public WorkflowProcessor() {}

  @Override
  public synchronized void init(ProcessingEnvironment environment) {
    super.init(environment);

    String optionValue = environment.getOptions().get(OPTION);
    try {
      LintPolicy policy = optionValue == null ? LintPolicy.DEFAULT : LintPolicy.parse(optionValue);
      JavacTask task = JavacTask.instance(environment);
      task.addTaskListener(new CompilationLint(environment, policy));
    } catch (ConfigurationException e) {
      environment
          .getMessager()
          .printMessage(
              Diagnostic.Kind.ERROR, "-A" + OPTION + "=" + optionValue + ": " + e.getMessage());
    } catch (IllegalArgumentException e) {
      environment
          .getMessager()
          .printMessage(
              Diagnostic.Kind.WARNING,
              "workflow classes are not checked by this compiler, which is not javac; they are checked at registration");
    }
  }

  @Override
  public Set<String> getSupportedOptions() {
    return Set.of(OPTION);
  }

  /**
   * Matches all sources, so that a workflow is checked again when code that it calls has changed.
   */
  @Override
  public Set<String> getSupportedAnnotationTypes() {
    return Set.of("*");
  }

  @Override
  public SourceVersion getSupportedSourceVersion() {
    return SourceVersion.latestSupported();
  }

  @Override
  public boolean process(Set<? extends TypeElement> annotations, RoundEnvironment round) {

    return false;
  }
}
