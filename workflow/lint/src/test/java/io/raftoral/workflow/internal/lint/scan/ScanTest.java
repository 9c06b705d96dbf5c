package io.raftoral.workflow.internal.lint.scan;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.internal.lint.scan.Programs.Program;
import io.raftoral.workflow.lint.Rule;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the lint on small deterministic and non-deterministic programs. */
class ScanTest {
  @TempDir private Path directory;

  @Test
  void nonDeterministicProgramsAreReported() throws IOException {
    List<Program> programs = Programs.read("nondeterministic.txt");
    Programs.assertCompiles(Programs.compile(directory, programs, List.of("-proc:none")));
    List<String> falseNegatives = new ArrayList<>();
    for (Program program : programs) {
      List<Finding> findings = Programs.scan(directory, program.name());
      if (findings.stream().noneMatch(each -> each.rule().id().equals(program.rules()))) {
        falseNegatives.add(program.rules() + ": " + program.body() + " -> " + findings);
      }
      assertThat(findings).allMatch(each -> each.line() > 0 || each.rule() == Rule.LOCK);
    }
    assertThat(programs).hasSizeGreaterThan(90);
    assertThat(falseNegatives).isEmpty();
  }

  @Test
  void deterministicProgramsAreAccepted() throws IOException {
    List<Program> programs = Programs.read("innocent.txt");
    Programs.assertCompiles(Programs.compile(directory, programs, List.of("-proc:none")));
    List<String> falsePositives = new ArrayList<>();
    for (Program program : programs) {
      Programs.scan(directory, program.name())
          .forEach(each -> falsePositives.add(program.body() + " -> " + each.message()));
    }
    assertThat(programs).hasSizeGreaterThan(55);
    assertThat(falsePositives).isEmpty();
  }
}
