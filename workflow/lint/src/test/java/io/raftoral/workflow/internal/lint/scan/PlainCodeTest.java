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
 * Tests that plain-API workflows are linted like workflow classes, however their code is passed.
 */
class PlainCodeTest {
  @TempDir private Path directory;

  @Test
  void nonDeterministicWorkflowsAreReported() throws IOException {
    List<Program> programs = Programs.read("plain-nondeterministic.txt");
    Programs.assertCompiles(Programs.compile(directory, programs, List.of("-proc:none")));
    List<String> falseNegatives = new ArrayList<>();
    for (Program program : programs) {
      List<Finding> findings = Programs.scanPlain(directory, program.name());
      if (findings.size() != 1 || !findings.getFirst().rule().id().equals(program.rules())) {
        falseNegatives.add(program.rules() + " in " + program.name() + ", but " + findings);
      }
    }
    assertThat(falseNegatives).isEmpty();
  }

  @Test
  @Tag("long")
  void deterministicWorkflowsAreAccepted() throws IOException {
    List<Program> programs = Programs.read("plain-innocent.txt");
    Programs.assertCompiles(Programs.compile(directory, programs, List.of("-proc:none")));
    List<String> falsePositives = new ArrayList<>();
    for (Program program : programs) {
      Programs.scanPlain(directory, program.name())
          .forEach(each -> falsePositives.add(program.name() + ": " + each.message()));
    }
    assertThat(falsePositives).isEmpty();
  }
}
