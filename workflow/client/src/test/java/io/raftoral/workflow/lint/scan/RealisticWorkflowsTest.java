package io.raftoral.workflow.lint.scan;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.lint.LintPolicy;
import io.raftoral.workflow.lint.Severity;
import io.raftoral.workflow.lint.scan.Programs.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the lint on realistic order, payment and onboarding workflows with helpers, records and
 * services.
 */
class RealisticWorkflowsTest {
  @TempDir private Path directory;

  private List<String> missed(String file) throws IOException {
    List<Program> programs = Programs.read(file);
    Programs.assertCompiles(Programs.compile(directory, programs, List.of("-proc:none")));
    List<String> missed = new ArrayList<>();
    for (Program program : programs) {
      List<Finding> findings = Programs.scan(directory, program.name());
      if (findings.stream().noneMatch(each -> each.rule().id().equals(program.rules()))) {
        missed.add(program.rules() + " in " + program.name() + ", but " + findings);
      }
    }
    return missed;
  }

  private List<String> accused(String file) throws IOException {
    List<Program> programs = Programs.read(file);
    Programs.assertCompiles(Programs.compile(directory, programs, List.of("-proc:none")));
    List<String> accused = new ArrayList<>();
    for (Program program : programs) {
      List<Finding> findings = Programs.scan(directory, program.name());
      if (!findings.isEmpty()) {
        accused.add(program.name() + ": " + findings);
      }
    }
    return accused;
  }

  @Test
  void nonDeterministicWorkflowsAreReported() throws IOException {
    assertThat(missed("teams-nondeterministic.txt")).isEmpty();
    assertThat(missed("later-nondeterministic.txt")).isEmpty();
    assertThat(missed("kinds-nondeterministic.txt")).isEmpty();
  }

  @Test
  void deterministicWorkflowsAreAccepted() throws IOException {
    assertThat(accused("teams-innocent.txt")).isEmpty();
    assertThat(accused("later-innocent.txt")).isEmpty();
    assertThat(accused("kinds-innocent.txt")).isEmpty();
  }

  /** An existing service must still start after an upgrade. */
  @Test
  void codeThatRelease010AcceptedCausesAtMostAWarningAtRegistration() throws IOException {
    Map<String, Set<String>> accepted = new TreeMap<>();
    for (String line :
        Programs.text("accepted-by-0.1.0.txt")
            .lines()
            .filter(each -> !each.startsWith("#"))
            .toList()) {
      String[] parts = line.split(" ", 2);
      accepted.computeIfAbsent(parts[0], file -> new TreeSet<>()).add(parts[1]);
    }
    List<String> refused = new ArrayList<>();
    for (Map.Entry<String, Set<String>> file : accepted.entrySet()) {
      Path classes = Files.createDirectory(directory.resolve(file.getKey()));
      Programs.assertCompiles(
          Programs.compile(classes, Programs.read(file.getKey() + ".txt"), List.of("-proc:none")));
      for (String name : file.getValue()) {
        Programs.scan(classes, name).stream()
            .filter(
                each ->
                    LintPolicy.DEFAULT.atRegistration(each.rule(), each.isWarnOnly())
                        == Severity.ERROR)
            .forEach(each -> refused.add(name + ": " + each));
      }
    }

    assertThat(accepted).hasSize(4);
    assertThat(refused).isEmpty();
  }
}
