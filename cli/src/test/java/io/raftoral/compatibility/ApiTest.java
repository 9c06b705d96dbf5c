package io.raftoral.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Checks binary and source compatibility with each release's API, which is stored in {@code
 * api.jar}.
 */
class ApiTest {
  static List<Release> releases() {
    return Release.all();
  }

  static List<Release> releasesWithIntegrations() {
    return Release.all().stream()
        .filter(release -> Files.exists(release.fixture("integrations.jar")))
        .toList();
  }

  @ParameterizedTest
  @MethodSource("releases")
  void theReleasedApiRemainsCompatible(Release release) throws IOException {
    byte[] before = Files.readAllBytes(release.fixture("api.jar"));

    assertThat(ApiDifferences.between(before, Api.current(before)))
        .as(
            "what would break programs of release %s; restore what is missing, and see docs/compatibility.md",
            release)
        .isEmpty();
  }

  @ParameterizedTest
  @MethodSource("releasesWithIntegrations")
  void theReleasedTransactionAndAgentApisRemainCompatible(Release release) throws IOException {
    byte[] before = Files.readAllBytes(release.fixture("integrations.jar"));

    assertThat(ApiDifferences.between(before, Api.current(before)))
        .as("what would break programs of release %s", release)
        .isEmpty();
  }
}
