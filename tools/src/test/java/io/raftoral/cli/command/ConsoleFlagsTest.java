package io.raftoral.cli.command;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ConsoleFlagsTest {
  @ParameterizedTest
  @CsvSource({
    "node, --console-tokens=tokens",
    "node, --console-readers=wall",
    "console, --console-tokens=tokens",
    "console, --console-readers="
  })
  void aRemovedOptionStopsStartupAndNamesItsReplacement(String command, String option) {
    CommandResult result = CommandResult.of(command, option);
    assertThat(result.exitCode()).isEqualTo(2);
    assertThat(result.err()).contains("were removed: use --access-file");
  }
}
