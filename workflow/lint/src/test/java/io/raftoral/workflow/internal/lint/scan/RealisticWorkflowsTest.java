package io.raftoral.workflow.internal.lint.scan;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.internal.lint.scan.Programs.Program;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the lint on realistic order, payment and onboarding workflows with helpers, records and
 * services.
 */
class RealisticWorkflowsTest {
  @TempDir private Path directory;

  private List<String> findFalseNegatives(String file) throws IOException {
    List<Program> programs = Programs.read(file);
    Programs.assertCompiles(Programs.compile(directory, programs, List.of("-proc:none")));
    List<String> falseNegatives = new ArrayList<>();
    for (Program program : programs) {
      List<Finding> findings = Programs.scan(directory, program.name());
      if (findings.stream().noneMatch(each -> each.rule().id().equals(program.rules()))) {
        falseNegatives.add(program.rules() + " in " + program.name() + ", but " + findings);
      }
    }
    return falseNegatives;
  }

  private List<String> findFalsePositives(String file) throws IOException {
    List<Program> programs = Programs.read(file);
    Programs.assertCompiles(Programs.compile(directory, programs, List.of("-proc:none")));
    List<String> falsePositives = new ArrayList<>();
    for (Program program : programs) {
      List<Finding> findings = Programs.scan(directory, program.name());
      if (!findings.isEmpty()) {
        falsePositives.add(program.name() + ": " + findings);
      }
    }
    return falsePositives;
  }

  @Test
  void nonDeterministicWorkflowsAreReported() throws IOException {
    assertThat(findFalseNegatives("teams-nondeterministic.txt")).isEmpty();
    assertThat(findFalseNegatives("later-nondeterministic.txt")).isEmpty();
    assertThat(findFalseNegatives("kinds-nondeterministic.txt")).isEmpty();
  }

  @Test
  @Tag("long")
  void deterministicWorkflowsAreAccepted() throws IOException {
    assertThat(findFalsePositives("teams-innocent.txt")).isEmpty();
    assertThat(findFalsePositives("later-innocent.txt")).isEmpty();
    assertThat(findFalsePositives("kinds-innocent.txt")).isEmpty();
  }
}
