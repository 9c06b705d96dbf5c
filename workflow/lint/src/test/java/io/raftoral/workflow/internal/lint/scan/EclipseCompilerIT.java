package io.raftoral.workflow.internal.lint.scan;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.internal.lint.scan.Programs.Program;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the programs that the lint accepts from javac through the Eclipse compiler. */
class EclipseCompilerIT {
  @TempDir private Path directory;

  @ParameterizedTest
  @ValueSource(
      strings = {
        "innocent",
        "kinds-innocent",
        "later-innocent",
        "teams-innocent",
        "plain-innocent"
      })
  void theAcceptedProgramsAreAlsoAcceptedFromEcj(String file) throws Exception {
    List<Program> programs = Programs.read(file + ".txt");
    IdiomsTest.compileWithEcj(directory, programs);
    SoftAssertions softly = new SoftAssertions();
    for (Program program : programs) {
      String name = program.name();
      boolean isPlain = !program.source().contains("@DistributedWorkflow");
      softly
          .assertThat(
              isPlain ? Programs.scanPlain(directory, name) : Programs.scan(directory, name))
          .as(name)
          .isEmpty();
      if (!isPlain) {
        softly
            .assertThatCode(() -> IdiomsTest.weaveAndVerify(directory, name))
            .as(name)
            .doesNotThrowAnyException();
      }
    }
    softly.assertAll();
  }

  @ParameterizedTest
  @ValueSource(strings = {"state.txt", "cleanup-and-writes.txt"})
  void validUseOfStateAndExceptionsIsAlsoAcceptedFromEcj(String file) throws IOException {
    List<Program> programs =
        (file.equals("state.txt") ? Programs.read(file) : Programs.readWithMembers(file))
            .stream()
                .filter(each ->
                    each.body().startsWith("//\n")
                        && each.source().contains("@DistributedWorkflow"))
                .toList();
    IdiomsTest.compileWithEcj(directory, programs);

    assertThat(programs)
        .isNotEmpty()
        .flatMap(each -> IdiomsTest.findings(directory, each.name()))
        .isEmpty();
  }
}
