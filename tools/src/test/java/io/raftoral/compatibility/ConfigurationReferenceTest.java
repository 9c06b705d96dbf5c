package io.raftoral.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.cli.RaftoralCli;
import io.raftoral.cli.text.Screen;
import io.raftoral.workflow.NodeBuilder;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/**
 * Checks that the table of node options in {@code docs/configuration.md} matches the builder and
 * the CLI. PropertiesReferenceTest checks its Spring properties.
 */
class ConfigurationReferenceTest {
  private static final Path DOCS = Path.of(System.getProperty("raftoral.root"), "docs");

  private static final int UNWRAPPED_COLUMNS = 100_000;

  @Test
  void everyBuilderOptionHasARow() throws IOException {
    List<String> options =
        Arrays.stream(NodeBuilder.class.getMethods())
            .filter(method -> method.getReturnType() == NodeBuilder.class)
            .map(Method::getName)
            .distinct()
            .toList();

    assertThat(column(0, "`(\\w+)`")).containsExactlyInAnyOrderElementsOf(options);
  }

  @Test
  void everyNamedFlagExists() throws IOException {
    StringWriter usage = new StringWriter();
    PrintWriter out = new PrintWriter(usage);
    new RaftoralCli(new Screen(out, out, false, false, UNWRAPPED_COLUMNS), Map.of())
        .run("node", "--help");

    assertThat(usage.toString().lines().findFirst().orElseThrow())
        .contains(column(2, "`(--[\\w-]+)`"));
  }

  /** The first group of every match of {@code regex} in a column of the table. */
  private static List<String> column(int number, String regex) throws IOException {
    Pattern pattern = Pattern.compile(regex);
    return Files.readAllLines(DOCS.resolve("configuration.md")).stream()
        .dropWhile(line -> !line.startsWith("| Builder method"))
        .takeWhile(line -> line.startsWith("|"))
        .skip(2)
        .flatMap(row -> pattern.matcher(row.split("\\|", -1)[number + 1]).results())
        .map(match -> match.group(1))
        .toList();
  }
}
