package io.raftoral.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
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
    // The subpackages of raft were reshaped before they became public API.
    Path conflicts = release.fixture("api-conflicts.txt");

    assertThat(ApiDifferences.between(before, Api.current(before)))
        .as(
            "what would break programs of release %s; restore what is missing, and see docs/compatibility.md",
            release)
        .containsExactlyElementsOf(
            Files.exists(conflicts) ? Files.readAllLines(conflicts) : List.of());
  }

  @Test
  void everyPackageThatTheManualPromisesIsChecked() throws IOException {
    Path root = Path.of(System.getProperty("raftoral.root"));
    List<String> promised =
        Files.readAllLines(root.resolve("docs/compatibility.md")).stream()
            .dropWhile(line -> !line.contains("Packages under"))
            .skip(1)
            .takeWhile(line -> line.startsWith("|"))
            .flatMap(line -> Pattern.compile("`(.*?)`").matcher(line).results())
            .map(name -> "io.raftoral." + name.group(1))
            .toList();

    assertThat(Api.packages()).containsExactlyInAnyOrderElementsOf(promised);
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
