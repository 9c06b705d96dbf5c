package io.raftoral.raft.golden;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Executes each command of the files in {@code src/test/resources/golden} (see {@link
 * GoldenCluster}), and compares its output with the indented lines that follow it. The files are
 * meant to be read.
 *
 * <p>After an intended change, {@code mvn -pl raft test -Dtest=GoldenTest
 * -Dsurefire.extra=-Draftoral.golden=write} regenerates the files; review the diff before you
 * commit it. With {@code -Draftoral.traces=DIRECTORY} the runs are written as TLA+ modules, which
 * {@code docs/spec/raft/check.sh} compares with the specification of Raft.
 */
@Tag("quick")
class GoldenTest {
  private static final Path FILES = Path.of("src/test/resources/golden");
  private static final String INDENT = "    ";

  static Stream<String> files() throws IOException {
    try (Stream<Path> files = Files.list(FILES)) {
      return files.map(file -> file.getFileName().toString()).sorted().toList().stream();
    }
  }

  @ParameterizedTest
  @MethodSource("files")
  void outputMatchesTheGoldenFile(String file) throws IOException {
    List<String> fileLines = Files.readAllLines(FILES.resolve(file));
    GoldenCluster cluster = new GoldenCluster();
    List<String> transcript = play(cluster, fileLines);
    cluster.recording().write(file.replace(".txt", "").replace('-', '_'));
    if ("write".equals(System.getProperty("raftoral.golden"))) {
      Files.write(FILES.resolve(file), transcript);
    } else {
      assertThat(String.join("\n", transcript)).isEqualTo(String.join("\n", fileLines));
    }
  }

  @Test
  void replayProducesOutputThatTheScriptLacks() {
    assertThat(play(new GoldenCluster(), List.of("nodes 1", "campaign 1", "state")))
        .contains(
            INDENT
                + "1 candidate term=1 vote=1 leader=0"
                + " commit=0 applied=0 last=0@0 voters=(1)");
  }

  private static List<String> play(GoldenCluster cluster, List<String> fileLines) {
    List<String> transcript = new ArrayList<>();
    for (String line : fileLines) {
      if (line.isBlank() || line.startsWith("#")) {
        transcript.add(line);
      } else if (!line.startsWith(" ")) {
        transcript.add(line);
        cluster.perform(line).forEach(outputLine -> transcript.add(INDENT + outputLine));
      }
    }
    return transcript;
  }
}
