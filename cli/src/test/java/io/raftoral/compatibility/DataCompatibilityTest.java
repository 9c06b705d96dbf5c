package io.raftoral.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.RaftoralNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Checks that the current code opens each earlier release's data directories and backup, and
 * finishes their open runs with the same results. The workflows come from that release's {@link
 * FixtureProgram}, and {@link Fixtures} generates the data.
 */
class DataCompatibilityTest {
  @TempDir private Path root;

  static Iterable<Release> releases() {
    return Release.all();
  }

  static List<Release> previousRelease() {
    return List.of(Release.previous());
  }

  static List<Release> olderReleases() {
    return Release.all().stream().filter(each -> !each.equals(Release.previous())).toList();
  }

  static Stream<Arguments> directories() {
    return Release.all().stream()
        .flatMap(
            release -> release.directories().stream().map(data -> Arguments.of(release, data)));
  }

  /** Returns an empty data directory, with the release's payload store next to it if it has one. */
  private Path prepareDataDirectory(Release release) throws IOException {
    Path payloads = release.fixture("payloads.zip");
    if (Files.exists(payloads)) {
      Zip.extract(payloads, root.resolve("payloads"));
    }
    return Files.createDirectory(root.resolve("data"));
  }

  @ParameterizedTest
  @MethodSource("directories")
  void anOldDataDirectoryOpensAndItsRunsFinishWithTheSameResults(Release release, String data)
      throws IOException {
    Path directory = prepareDataDirectory(release);
    Zip.extract(release.fixture(data), directory);

    try (FixtureProgram program = new FixtureProgram(release);
        RaftoralNode node = program.node(directory).start()) {
      assertThat(program.visibleState(node.client()))
          .containsAll(Files.readAllLines(release.fixture("picture.txt")));
      assertThat(program.ends(node.client())).isEqualTo(RunOutcomes.fixture(release));
    }
  }

  @ParameterizedTest
  @MethodSource("previousRelease")
  void anOldBackupIsRestoredAndItsRunsFinishWithTheSameResults(Release release) throws IOException {
    Path directory = prepareDataDirectory(release);
    try (FixtureProgram program = new FixtureProgram(release)) {
      program.node(directory).restore(release.fixture("state.backup"));
      try (RaftoralNode node = program.node(directory).start()) {
        assertThat(program.ends(node.client())).isEqualTo(RunOutcomes.fixture(release));
      }
    }
  }

  @ParameterizedTest
  @MethodSource("releases")
  @Tag("long")
  void anOldBackupIsHeldAndThenFinishesWithTheSameResults(Release release) throws IOException {
    Path directory = prepareDataDirectory(release);
    try (FixtureProgram program = new FixtureProgram(release)) {
      program.node(directory).restoreAndHold(release.fixture("state.backup"));
      try (RaftoralNode node = program.node(directory).start()) {
        assertThat(node.client().recovery().status().allHeld()).isTrue();
        node.client().recovery().resumeExcept(List.of());
        assertThat(program.ends(node.client())).isEqualTo(RunOutcomes.fixture(release));
      }
    }
  }

  @ParameterizedTest
  @MethodSource("olderReleases")
  @Tag("long")
  void backupsOfOlderReleasesAreRestored(Release release) throws IOException {
    anOldBackupIsRestoredAndItsRunsFinishWithTheSameResults(release);
  }

  @ParameterizedTest
  @MethodSource("olderReleases")
  @Tag("long")
  void programsOfOlderReleasesRunWithoutRecompiling(Release release) throws IOException {
    anOldProgramRunsWithoutRecompiling(release);
  }

  @ParameterizedTest
  @MethodSource("previousRelease")
  void anOldProgramRunsWithoutRecompiling(Release release) throws IOException {
    Path directory = root.resolve("data");
    try (FixtureProgram program = new FixtureProgram(release);
        RaftoralNode node = program.node(directory).start()) {
      program.open(node.client(), "today ", 0);

      assertThat(RunOutcomes.statuses(program.finish(node.client(), "today ")))
          .isEqualTo(RunOutcomes.statuses(release, "today "));
    }
  }
}
