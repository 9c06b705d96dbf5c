package io.raftoral.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunSummary;
import io.raftoral.workflow.WorkflowType;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import shop.Fixture;
import shop.Origin;
import shop.Shop;

/**
 * Checks that the current code opens each release's data directories and backup, and that one
 * program on the current API, {@link Shop}, finishes their open runs with the recorded results.
 * {@link Fixtures} records the data.
 */
class DataCompatibilityTest {
  @TempDir private Path root;

  static List<Release> releases() {
    return Release.all();
  }

  static List<Release> olderReleases() {
    return Release.all().stream().filter(each -> !each.equals(Release.previous())).toList();
  }

  static List<Release> releasesWithoutRetryDecisions() {
    return Release.all().stream().filter(each -> !each.isAtLeast("0.4.0")).toList();
  }

  /** Returns one directory of the first release, and all of the previous release. */
  static Stream<Arguments> directories() {
    return Stream.concat(
        Stream.of(Arguments.of(Release.all().getFirst(), "data.zip")),
        Release.previous().directories().stream()
            .map(data -> Arguments.of(Release.previous(), data)));
  }

  static List<Release> olderReleasesWithTwoLogStores() {
    return olderReleases().stream().filter(each -> each.isAtLeast("0.2.0")).toList();
  }

  @ParameterizedTest
  @MethodSource("directories")
  void anOldDataDirectoryOpensAndItsRunsFinishWithTheSameResults(Release release, String data)
      throws IOException {
    extractPayloads(release);
    Zip.extract(release.fixture(data), root.resolve("data"));

    try (RaftoralNode node = builder().start()) {
      assertThat(Shop.picture(node.client(), "", new Origin(release.name())))
          .containsAll(Files.readAllLines(release.fixture("picture.txt")));
      assertThat(ends(release, node)).isEqualTo(RunOutcomes.fixture(release));
    }
  }

  @ParameterizedTest
  @MethodSource("olderReleases")
  @Tag("long")
  void theDirectoryOfEveryOlderReleaseOpens(Release release) throws IOException {
    anOldDataDirectoryOpensAndItsRunsFinishWithTheSameResults(release, "data.zip");
  }

  @ParameterizedTest
  @MethodSource("olderReleasesWithTwoLogStores")
  @Tag("long")
  void theSameRunsFinishWithTheLogInRocksDb(Release release) throws IOException {
    anOldDataDirectoryOpensAndItsRunsFinishWithTheSameResults(release, "data-rocksdb.zip");
  }

  /**
   * The default retry, which the declaration enables for stored runs, must not apply to their
   * recorded failures.
   */
  @ParameterizedTest
  @MethodSource("releasesWithoutRetryDecisions")
  @Tag("long")
  void storedFailuresWithoutARetryDecisionReplayIfTheTypesDeclareEdition3(Release release)
      throws IOException {
    Zip.extract(release.fixture("data.zip"), root.resolve("data"));

    try (RaftoralNode node = builder(type -> type.withEdition(3)).start()) {
      assertThat(ends(release, node)).isEqualTo(RunOutcomes.fixture(release));
    }
  }

  @Test
  void thePreviousReleasesBackupIsRestoredAndItsRunsFinishWithTheSameResults() throws IOException {
    anOldBackupIsHeldAndThenFinishesWithTheSameResults(Release.previous());
  }

  @ParameterizedTest
  @MethodSource("releases")
  @Tag("long")
  void anOldBackupIsHeldAndThenFinishesWithTheSameResults(Release release) throws IOException {
    extractPayloads(release);
    builder().restoreId("test").restore(release.fixture("state.backup"));
    NodeBuilder builder = builder();
    if (!release.isAtLeast("0.5.0")) {
      // The restored state does not say which types the cluster had, so newer ones are checked too.
      assertThatThrownBy(builder()::start).hasMessageContaining("state retry on Purchase.charge");
      builder = builder(WorkflowType::withDefaultRetriesAccepted);
    }

    try (RaftoralNode node = builder.start()) {
      assertThat(node.client().recovery().status().allHeld()).isTrue();
      node.client().recovery().resumeExcept(List.of());
      assertThat(ends(release, node)).isEqualTo(RunOutcomes.fixture(release));
    }
  }

  /** Releases before 0.5.0 had another index of finished runs, which the leader has to migrate. */
  @Test
  @Tag("long")
  void theFinishedRunsOfAnOldDirectoryExpire() throws IOException {
    Release release =
        releases().stream().filter(each -> each.name().equals("0.4.0")).findAny().orElseThrow();
    Zip.extract(release.fixture("data.zip"), root.resolve("data"));
    RunFilter completed = RunFilter.ALL.withStatus(RunStatus.COMPLETED);
    List<RunSummary> stored;
    try (RaftoralNode node = builder().start()) {
      stored =
          node.client().list(completed).runs().stream()
              .filter(run -> node.client().describe(run.workflowId()).parent().isEmpty())
              .toList();
    }
    assertThat(stored).hasSizeGreaterThan(2);

    try (RaftoralNode node = builder().retention(Duration.ofSeconds(1)).start()) {
      await()
          .atMost(Duration.ofMinutes(1))
          .untilAsserted(() ->
              assertThat(node.client().list(completed).runs()).doesNotContainAnyElementsOf(stored));
    }
  }

  /** The next release's fixtures are recorded with this program. */
  @Test
  @Tag("long")
  void theProgramAlsoFinishesNewRuns() throws Exception {
    try (RaftoralNode node = builder().start()) {
      Shop.open(node.client(), "new ", 0);

      assertThat(RunOutcomes.statuses(Shop.finish(node.client(), "new ", Origin.CURRENT)))
          .isEqualTo(RunOutcomes.statusesOfNewRuns("new "));
    }
  }

  /** Puts the release's payload store, if it has one, next to the data directory. */
  private void extractPayloads(Release release) throws IOException {
    Path payloads = release.fixture("payloads.zip");
    if (Files.exists(payloads)) {
      Zip.extract(payloads, root.resolve("payloads"));
    }
  }

  private NodeBuilder builder() {
    return builder(UnaryOperator.identity());
  }

  private NodeBuilder builder(UnaryOperator<WorkflowType<?, ?>> declaration) {
    return Shop.node("n1", "127.0.0.1:0", "n1=127.0.0.1:0", root.resolve("data"), declaration);
  }

  private static List<String> ends(Release release, RaftoralNode node) {
    return Fixture.ends(node.client(), new Origin(release.name()));
  }
}
