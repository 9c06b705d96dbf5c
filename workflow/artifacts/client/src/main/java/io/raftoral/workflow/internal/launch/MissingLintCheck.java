package io.raftoral.workflow.internal.launch;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import javax.annotation.processing.AbstractProcessor;
import javax.annotation.processing.RoundEnvironment;
import javax.lang.model.SourceVersion;
import javax.lang.model.element.TypeElement;
import javax.lang.model.util.ElementFilter;

/**
 * Fails a build that asks for the determinism lint, but cannot find it. {@code -proc:full} searches
 * the compile class path, which has this jar, whereas the lint is a runtime dependency.
 */
public final class MissingLintCheck extends AbstractProcessor {
  private static final String OPTION = "raftoral.lint";
  private static final String LINT =
      "io/raftoral/workflow/internal/lint/javac/WorkflowProcessor.class";

  /** Matches a source that may define a workflow. */
  private static final Pattern WORKFLOW =
      Pattern.compile("\\b(DistributedWorkflow|WorkflowCode|WorkflowContext|WorkflowType)\\b");

  /** Called by javac, which finds the processor by its service file. */
  public MissingLintCheck() {}

  @Override
  public Set<String> getSupportedOptions() {
    return Set.of(OPTION);
  }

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
    if (getClass().getClassLoader().getResource(LINT) == null
        && !"off".equals(processingEnv.getOptions().get(OPTION))
        && ElementFilter.typesIn(round.getRootElements()).stream().anyMatch(this::usesWorkflows)) {
      String version = MissingLintCheck.class.getPackage().getImplementationVersion();
      processingEnv
          .getMessager()
          .printError(advice(Objects.requireNonNullElse(version, "VERSION")));
    }
    return false;
  }

  private static String advice(String version) {
    return """
    Raftoral's determinism lint is not on the annotation processor path.
    With Maven, replace <proc>full</proc> in the configuration of maven-compiler-plugin by these lines, \
    and add a <path> for each other processor that you use:
      <annotationProcessorPaths>
        <path><groupId>io.raftoral</groupId><artifactId>raftoral-client</artifactId><version>VERSION</version></path>
      </annotationProcessorPaths>
    With Gradle, add the dependency annotationProcessor("io.raftoral:raftoral-client:VERSION").
    To compile without the lint, pass -Araftoral.lint=off.\
    """
        .replace("VERSION", version);
  }

  private boolean usesWorkflows(TypeElement type) {
    try {
      String source =
          processingEnv.getElementUtils().getFileObjectOf(type).getCharContent(true).toString();
      return source.contains("io.raftoral.workflow") && WORKFLOW.matcher(source).find();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (UnsupportedOperationException _) {
      // The lint does not run in this compiler anyway, which is not javac.
      return false;
    }
  }
}
