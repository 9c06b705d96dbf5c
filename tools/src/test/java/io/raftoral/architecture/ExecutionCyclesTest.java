package io.raftoral.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Limits how many of the classes that execute workflows can only be understood together. */
class ExecutionCyclesTest {
  private static final Path ENGINE =
      Path.of(System.getProperty("raftoral.root", ".."))
          .resolve("workflow/engine/src/main/java/io/raftoral/workflow/internal/engine");

  /** An unqualified type name. Comments and strings match as a whole, which hides their words. */
  private static final Pattern TOKEN =
      Pattern.compile("//.*|/\\*(?s:.*?)\\*/|\"(?:[^\"\\\\\\n]++|\\\\.)*+\"|(?<![.\\w])[A-Z]\\w*");

  @ParameterizedTest
  @CsvSource({"replica, 26", "operation, 16"})
  void theLargestClassCycleDoesNotGrow(String layer, int limit) throws IOException {
    Map<String, Set<String>> reachable = new TreeMap<>();
    try (Stream<Path> files = Files.list(ENGINE.resolve(layer))) {
      for (Path file : files.toList()) {
        reachable.put(String.valueOf(file.getFileName()).replace(".java", ""), typeNames(file));
      }
    }
    // Warshall's transitive closure.
    reachable.forEach((via, onward) ->
        reachable.values().stream()
            .filter(targets -> targets.contains(via))
            .forEach(targets -> targets.addAll(onward)));

    List<String> largest =
        reachable.entrySet().stream()
            .map(from ->
                from.getValue().stream()
                    .filter(to -> reachable.getOrDefault(to, Set.of()).contains(from.getKey()))
                    .toList())
            .max(Comparator.comparingInt(List::size))
            .orElseThrow();

    assertThat(largest).hasSizeBetween(2, limit);
  }

  /** Reads the source, because class files do not show the use of an inlined constant. */
  private static Set<String> typeNames(Path source) throws IOException {
    return TOKEN
        .matcher(Files.readString(source))
        .results()
        .map(MatchResult::group)
        .collect(Collectors.toCollection(TreeSet::new));
  }
}
