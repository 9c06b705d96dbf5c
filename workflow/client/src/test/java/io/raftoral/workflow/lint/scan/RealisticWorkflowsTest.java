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
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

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

  private List<String> findFalsePositives(String file, int edition) throws IOException {
    List<Program> programs =
        Programs.read(file).stream().map(each -> each.inEdition(edition)).toList();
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

  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  void deterministicWorkflowsAreAccepted(int edition) throws IOException {
    assertThat(findFalsePositives("teams-innocent.txt", edition)).isEmpty();
    assertThat(findFalsePositives("later-innocent.txt", edition)).isEmpty();
    assertThat(findFalsePositives("kinds-innocent.txt", edition)).isEmpty();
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
