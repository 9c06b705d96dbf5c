package io.raftoral.workflow.internal.lint.scan;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.internal.analysis.CodeAnalysis;
import io.raftoral.workflow.internal.analysis.PlainCode;
import io.raftoral.workflow.internal.bytecode.ClassIndex;
import io.raftoral.workflow.internal.lint.scan.Programs.Program;
import io.raftoral.workflow.internal.support.ClassSource;
import io.raftoral.workflow.internal.weave.ShapeReader;
import java.io.IOException;
import java.lang.classfile.ClassModel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The analysis chooses where stored edition 1 runs handle their start messages. The fixture has the
 * choices of release 0.5.0: a difference changes how those runs continue.
 */
class PinnedAnalysisTest {
  @TempDir private Path directory;

  @Test
  void theAnalysisDecidesAsInTheRelease() throws IOException {
    StringBuilder decisions = new StringBuilder();
    for (String file : List.of("state.txt", "teams-innocent.txt", "plain-innocent.txt")) {
      Path classes = Files.createDirectory(directory.resolve(file));
      List<Program> programs = Programs.read(file);
      Programs.assertCompiles(Programs.compile(classes, programs, List.of("-proc:none")));
      ClassSource compiled = ClassSource.of(classes);
      ClassIndex index = new ClassIndex(compiled.or(ClassSource.of(getClass().getClassLoader())));
      Predicate<String> application = each -> compiled.bytes(each) != null;
      for (Program program : programs) {
        ClassModel model = Objects.requireNonNull(index.find(program.name()));
        CodeAnalysis analysis =
            ShapeReader.isWorkflow(model)
                ? CodeAnalysis.of(index, model, application)
                : CodeAnalysis.of(index, PlainCode.in(index, model), application);
        var start = analysis.initialization();
        decisions.append(
            "%s %s: replay=%s; end=%s, name=%s, handlesMessages=%s, earlyRead=%s\n"
                .formatted(
                    file,
                    program.name(),
                    analysis.queryNeedsReplay("q"),
                    start.end(),
                    start.name(),
                    start.handlesMessages(),
                    start.earlyRead()));
      }
    }
    assertThat(decisions.toString().lines())
        .containsAll(Programs.text("analysis-0.5.0.txt").lines().toList());
  }
}
