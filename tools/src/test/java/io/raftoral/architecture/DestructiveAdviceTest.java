package io.raftoral.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * A node cannot know whether its directory is the only copy, so no message may advise losing it.
 */
class DestructiveAdviceTest {
  private static final List<String> MODULES =
      List.of("raft", "storage", "transport", "server", "workflow/engine", "cli", "tools");

  private static final Pattern LITERAL = Pattern.compile("\"((?:[^\"\\\\\n]++|\\\\.)*+)\"");
  private static final Pattern DESTROYS =
      Pattern.compile(
          "(?i)\\b(empty|wipe|delete|remove) (its|the|this)( [\\w']+){0,4} (directory|volumes?)\\b"
              + "|\\bempty (it|the state)\\b");
  private static final Pattern REPLACES =
      Pattern.compile("(?i)\\ban empty (data )?directory|\\brestore (a|the same) backup");
  private static final Pattern PRESERVES = Pattern.compile("(?i)\\b(aside|keep)\\b");

  @Test
  void adviceToReplaceDataSaysToKeepTheOldDirectory() throws IOException {
    List<String> messages = new ArrayList<>();
    for (String module : MODULES) {
      try (Stream<Path> files = Files.walk(Path.of("..", module, "src/main"))) {
        for (Path file : files.filter(each -> each.toString().endsWith(".java")).toList()) {
          Stream.of(Files.readString(file).split(";\n"))
              .map(statement -> file.getFileName() + ": " + literals(statement))
              .forEach(messages::add);
        }
      }
    }

    assertThat(messages.stream().filter(DESTROYS.asPredicate())).isEmpty();
    List<String> replacing = messages.stream().filter(REPLACES.asPredicate()).toList();
    assertThat(replacing).isNotEmpty();
    assertThat(replacing.stream().filter(PRESERVES.asPredicate().negate())).isEmpty();
  }

  private static String literals(String statement) {
    return LITERAL
        .matcher(statement)
        .results()
        .map(match -> match.group(1))
        .collect(Collectors.joining());
  }
}
