package io.raftoral.workflow.internal.lint.scan;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.internal.analysis.CodeAnalysis;
import io.raftoral.workflow.internal.analysis.PlainCode;
import io.raftoral.workflow.internal.bytecode.ClassIndex;
import io.raftoral.workflow.internal.lint.javac.WorkflowProcessor;
import io.raftoral.workflow.internal.lint.scan.Programs.Program;
import io.raftoral.workflow.internal.support.ClassSource;
import io.raftoral.workflow.internal.weave.ShapeReader;
import java.io.IOException;
import java.lang.classfile.ClassModel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.function.Predicate;
import javax.tools.Diagnostic;
import javax.tools.JavaFileObject;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the lint for state that branches, handlers and queries share. */
class StateLintTest {
  @TempDir private Path directory;

  @Test
  void reportsExactlyTheExpectedFindingsOfEachProgram() throws IOException {
    List<Program> programs = Programs.read("state.txt");
    var diagnostics = compile(programs, "warning");
    Programs.assertCompiles(diagnostics);
    SoftAssertions softly = new SoftAssertions();
    for (Program program : programs) {
      List<String> found = new ArrayList<>(decisions(program.name()));
      diagnostics.stream()
          .map(each -> each.getMessage(Locale.ROOT))
          .filter(each -> each.contains("(" + program.name() + ".java"))
          .forEach(found::add);
      // Each program's first line is a comment that lists its expected findings.
      String listed = program.body().lines().findFirst().orElseThrow().substring(2).strip();
      List<String> expected = listed.isEmpty() ? List.of() : List.of(listed.split("; ", -1));
      softly.assertThat(found).as(program.name()).hasSameSizeAs(expected);
      expected.forEach(phrase ->
          softly
              .assertThat(found)
              .as(program.name() + ": " + phrase)
              .anyMatch(each -> each.contains(phrase)));
    }
    softly.assertAll();
  }

  @Test
  void sharedStateFindingsAreErrorsOnlyOnRequest() throws IOException {
    List<Program> mutation = Programs.read("state.txt").subList(0, 1);
    assertThat(compile(mutation, "replicated=error"))
        .extracting(Diagnostic::getKind)
        .containsExactly(Diagnostic.Kind.WARNING);
    assertThat(compile(mutation, "shared-state=error"))
        .extracting(Diagnostic::getKind)
        .containsExactly(Diagnostic.Kind.ERROR);
    assertThat(compile(mutation, "shared-state=off")).isEmpty();
  }

  /** Returns "replay" if the program's query {@code q} needs a replay. */
  private List<String> decisions(String name) {
    ClassSource compiled = ClassSource.of(directory);
    ClassIndex index = new ClassIndex(compiled.or(ClassSource.of(getClass().getClassLoader())));
    ClassModel model = Objects.requireNonNull(index.find(name));
    Predicate<String> application = each -> compiled.bytes(each) != null;
    CodeAnalysis analysis =
        ShapeReader.isWorkflow(model)
            ? CodeAnalysis.of(index, model, application)
            : CodeAnalysis.of(index, PlainCode.in(index, model), application);
    return analysis.queryNeedsReplay("q") ? List.of("replay") : List.of();
  }

  private List<Diagnostic<? extends JavaFileObject>> compile(
      List<Program> programs, String policy) {
    return Programs.compile(
        directory,
        programs,
        List.of("-processor", WorkflowProcessor.class.getName(), "-Araftoral.lint=" + policy));
  }
}
