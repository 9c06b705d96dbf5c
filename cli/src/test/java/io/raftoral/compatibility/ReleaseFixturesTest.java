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
 * Checks the stored compatibility {@link Fixtures} against the released jars. {@code
 * -Draftoral.compatibility=VERSION} regenerates those of one release.
 */
class ReleaseFixturesTest {
  private static final String REGENERATE_PROPERTY = "raftoral.compatibility";

  static List<Release> releases() {
    return Release.withJars();
  }

  static List<Release> releasesToRegenerate() {
    return Release.all().stream()
        .filter(release -> release.name().equals(System.getProperty(REGENERATE_PROPERTY)))
        .toList();
  }

  @ParameterizedTest
  @MethodSource("releases")
  void theApiFixtureMatchesTheReleasedJars(Release release) throws IOException {
    assertThat(Api.of(release.jars())).isEqualTo(Files.readAllBytes(release.fixture("api.jar")));
  }

  @ParameterizedTest(allowZeroInvocations = true)
  @MethodSource("releasesToRegenerate")
  void regeneratesAllFixtures(Release release, @TempDir Path directory) throws Exception {
    Fixtures fixtures = new Fixtures(release, directory);
    fixtures.writeApi();
    fixtures.writeProgram();
    if (release.hasRaftServer()) {
      fixtures.writeServerData();
    }
    fixtures.writeData();

    assertThat(release.fixture("ends.txt")).isNotEmptyFile();
  }
}
