package io.raftoral.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Checks that the CLI remains compatible with scripts written for earlier releases. */
class CommandsTest {
  static List<Release> releases() {
    return Release.all();
  }

  @ParameterizedTest
  @MethodSource("releases")
  void releasedCommandsAndOptionsStillExist(Release release) throws IOException {
    Map<String, Synopsis> current =
        CommandSynopses.all().stream()
            .map(Synopsis::parse)
            .collect(Collectors.toMap(Synopsis::command, Function.identity()));

    for (String line : Files.readAllLines(release.fixture("commands.txt"))) {
      Synopsis before = Synopsis.parse(line);
      Synopsis now = current.get(before.command());
      assertThat(now == null ? List.of(before.command() + " is gone") : now.breakingChanges(before))
          .isEmpty();
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "raftoral x [-h] --id=NAME ID                         | no longer takes --json",
        "raftoral x [-h] [--json=FILE] --id=NAME ID           | no longer takes --json",
        "raftoral x [-h] [--json] --id=NAME --to=DIR ID       | now needs --to",
        "raftoral x [-h] [--json] --id=NAME ID TYPE           | took [ID] and now takes [ID, TYPE]",
        "raftoral x [-h] [--json] --id=NAME                   | took [ID] and now takes []",
      })
  void breakingChangesAreDetected(String current, String problem) {
    Synopsis before = Synopsis.parse("raftoral x [-h] [--json] --id=NAME ID");

    assertThat(Synopsis.parse(current).breakingChanges(before))
        .singleElement()
        .asString()
        .contains(problem);
  }

  @Test
  void compatibleChangesPass() {
    Synopsis before =
        Synopsis.parse("raftoral x [-h] [--json] --id=NAME (--data=DIR | --backup=FILE) ID");

    assertThat(
            Synopsis.parse(
                    "raftoral x [-hV] [--json] [--more] [--id=NAME] (--backup=FILE | --data=DIR) ID [TYPE]")
                .breakingChanges(before))
        .isEmpty();
  }
}
