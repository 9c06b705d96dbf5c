package io.raftoral.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** Every line of raft/scenarios.md names tests that exist and carry its number. */
class ScenarioListTest {
  private static final Pattern LINE =
      Pattern.compile("^\\| (\\d+) \\|.*\\| ([^|]+) \\|$", Pattern.MULTILINE);
  private static final Pattern TEST = Pattern.compile("`([^`]+)`");
  private static final Pattern NUMBERS = Pattern.compile("[Ss]cenarios? ?((\\d+(, | and |and)?)+)");

  @Test
  void everyListedScenarioHasATestWithItsNumber() throws IOException, ClassNotFoundException {
    List<Integer> lines = new ArrayList<>();
    for (MatchResult line : matches(LINE, Files.readString(Path.of("../raft/scenarios.md")))) {
      int number = Integer.parseInt(line.group(1));
      lines.add(number);
      List<MatchResult> tests = matches(TEST, line.group(2));
      assertThat(tests).as("tests of line %s", number).isNotEmpty();
      for (MatchResult test : tests) {
        assertThat(numbersIn(test.group(1))).as(test.group(1)).contains(number);
      }
    }
    assertThat(lines).hasSize(54).isSorted().doesNotHaveDuplicates().startsWith(1).endsWith(54);
  }

  /** Returns the scenario numbers that a golden file or a class's test names mention. */
  private static List<Integer> numbersIn(String test) throws IOException, ClassNotFoundException {
    String text =
        test.endsWith(".txt")
            ? Files.readString(Path.of("src/test/resources/golden", test))
                .lines()
                .filter(line -> line.startsWith("#"))
                .collect(Collectors.joining(" "))
                .replace("# ", "")
            : Arrays.stream(Class.forName("io.raftoral.raft." + test).getDeclaredMethods())
                .map(method -> method.getName())
                .collect(Collectors.joining(" "));
    return matches(NUMBERS, text).stream()
        .flatMap(found -> matches(Pattern.compile("\\d+"), found.group(1)).stream())
        .map(number -> Integer.valueOf(number.group()))
        .toList();
  }

  private static List<MatchResult> matches(Pattern pattern, String text) {
    return pattern.matcher(text).results().toList();
  }
}
