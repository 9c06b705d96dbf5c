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
 * Checks that metrics remain compatible with alerts and dashboards written for earlier releases.
 */
class MetersTest {
  static List<Release> releases() {
    return Release.all();
  }

  @ParameterizedTest
  @MethodSource("releases")
  void metersKeepTheirNamesUnitsAndTags(Release release, @TempDir Path directory)
      throws IOException {
    assertThat(Meters.all(directory))
        .containsAll(Files.readAllLines(release.fixture("meters.txt")));
  }
}
