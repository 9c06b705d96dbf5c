package io.raftoral.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Checks the fixtures against the released jars. {@code -Draftoral.compatibility=VERSION}
 * regenerates those of one release.
 */
class ReleaseFixturesTest {
  private static final String MADE_ANEW = "raftoral.compatibility";

  static List<Release> releases() {
    return Release.withJars();
  }

  static List<Release> madeAnew() {
    return Release.all().stream()
        .filter(release -> release.name().equals(System.getProperty(MADE_ANEW)))
        .toList();
  }

  @ParameterizedTest
  @MethodSource("releases")
  void theApiFixtureMatchesTheReleasedJars(Release release) throws IOException {
    assertThat(Api.of(release.jars())).isEqualTo(Files.readAllBytes(release.kept("api.jar")));
  }

  @ParameterizedTest(allowZeroInvocations = true)
  @MethodSource("madeAnew")
  void regeneratesAllFixtures(Release release, @TempDir Path directory) throws Exception {
    Fixtures fixtures = new Fixtures(release, directory);
    fixtures.writeApi();
    fixtures.writeProgram();
    if (release.hasRaftServer()) {
      fixtures.writeServerData();
    }
    fixtures.writeData();

    assertThat(release.kept("ends.txt")).isNotEmptyFile();
  }
}
