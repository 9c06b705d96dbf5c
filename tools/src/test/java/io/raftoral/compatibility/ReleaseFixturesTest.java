package io.raftoral.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Records the missing {@link Fixtures} of the releases that {@code
 * -Draftoral.compatibility=VERSION,…} names. It never replaces recorded data.
 */
@Timeout(3600)
@Execution(ExecutionMode.CONCURRENT)
class ReleaseFixturesTest {
  static List<Release> releases() {
    List<String> named = List.of(System.getProperty("raftoral.compatibility", "").split(",", -1));
    return Release.all().stream().filter(release -> named.contains(release.name())).toList();
  }

  @ParameterizedTest(allowZeroInvocations = true)
  @MethodSource("releases")
  void recordsTheMissingFixtures(Release release, @TempDir Path directory) throws Exception {
    Fixtures fixtures = new Fixtures(release, directory);
    if (!Files.exists(release.fixture("ends.txt"))) {
      Path program = release.compileProgram(directory);
      fixtures.recordServers(program);
      fixtures.recordOpenRuns(program);
    }
    if (!Files.exists(release.fixture("killed.zip"))) {
      fixtures.recordKilledNodes();
    }

    assertThat(release.fixture("ends.txt")).isNotEmptyFile();
    assertThat(release.fixture("killed-ends.txt")).isNotEmptyFile();
  }
}
