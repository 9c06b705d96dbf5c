package io.raftoral.compatibility;

import static io.raftoral.compatibility.KilledNodesRecorder.NAMES;
import static io.raftoral.compatibility.TailProgram.UNACKNOWLEDGED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.NodeStatus;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralException;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.internal.node.DataInspection;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Opens the three directories that {@link KilledNodesRecorder} left with each release. The nodes
 * have applied different prefixes of the log, so they stay equal only if the current code applies
 * the rest as that release did.
 *
 * <p>The first two nodes to start decide whether the old leader's uncommitted suffix survives.
 */
class KilledNodesTest {
  @TempDir private Path directory;

  /** These addresses replace the recorded ones, whose ports may be in use. */
  private final String peers = Fixtures.freePeers();

  private final List<RaftoralNode> nodes = new ArrayList<>();

  /** What a killed node has stored. */
  private record Stored(String name, long appliedIndex, long commitIndex, long lastIndex) {}

  static List<Release> releases() {
    return Release.all();
  }

  @AfterEach
  void stopNodes() {
    nodes.forEach(RaftoralNode::kill);
  }

  @Test
  void killedNodesOfThePreviousReleaseAgreeAndKeepAcknowledgedResults() throws IOException {
    theNodesAgreeAndKeepAcknowledgedResultsIfTheSuffixIsCommitted(Release.previous());
  }

  @ParameterizedTest
  @MethodSource("releases")
  @Tag("long")
  void theNodesAgreeAndKeepAcknowledgedResultsIfTheSuffixIsCommitted(Release release)
      throws IOException {
    List<Stored> stored = extract(release);

    List<String> ends = checkAndFinish(release, stored.get(2), stored.get(0), stored.get(1));

    assertThat(ends).isEqualTo(recordedEnds(release));
    assertThat(ends)
        .as("effects of the suffix")
        .containsAnyOf(
            UNACKNOWLEDGED + " account: COMPLETED 105 {sum=105}",
            UNACKNOWLEDGED + " cancelled: CANCELLED null {}");
  }

  @ParameterizedTest
  @MethodSource("releases")
  @Tag("long")
  void theNodesAgreeAndKeepAcknowledgedResultsIfTheSuffixIsDiscarded(Release release)
      throws IOException {
    List<Stored> stored = extract(release);

    List<String> ends = checkAndFinish(release, stored.get(1), stored.get(0), stored.get(2));

    assertThat(acknowledged(ends)).isEqualTo(acknowledged(recordedEnds(release)));
    assertThat(ends)
        .contains(
            UNACKNOWLEDGED + " account: COMPLETED 100 {}",
            UNACKNOWLEDGED + " cancelled: COMPLETED \"finished\" {}")
        .noneMatch(line -> line.startsWith(UNACKNOWLEDGED + "-ALLOW"));
  }

  @Test
  @Tag("long")
  void aClusterInAnOlderFormatRefusesRequestsUntilItsLastMemberHasStarted() throws IOException {
    Release release = new Release("0.6.0");
    List<Stored> stored = extract(release);
    RaftoralNode leader = start(stored.get(2), release);
    start(stored.get(1), release);

    try (RaftoralClient client =
        RaftoralClient.connect(List.of(leader.address()), Duration.ofSeconds(1))) {
      Runnable request = () -> client.signal("round0 account", "add", "add-2", "1");
      TailProgram.await()
          .untilAsserted(() ->
              assertThatThrownBy(request::run)
                  .hasMessageContaining("start or remove " + stored.get(0).name()));

      start(stored.get(0), release);
      TailProgram.await()
          .ignoreExceptionsInstanceOf(RaftoralException.class)
          .untilAsserted(request::run);
    }
    assertThat(new TailProgram(leader.client()).finish())
        .contains("round0 account: COMPLETED 76 {sum=76}");
  }

  /** Returns the release's own outcomes after it had committed the suffix. */
  private static List<String> recordedEnds(Release release) throws IOException {
    return Files.readAllLines(release.fixture("killed-ends.txt"));
  }

  private static List<String> acknowledged(List<String> ends) {
    return ends.stream().filter(line -> !line.startsWith(UNACKNOWLEDGED)).toList();
  }

  /**
   * Extracts the directories, checks that they differ as intended, and returns them with the
   * shortest log first.
   */
  private List<Stored> extract(Release release) throws IOException {
    Zip.extract(release.fixture("killed.zip"), directory);
    List<Stored> stored =
        NAMES.stream()
            .map(this::inspect)
            .sorted(Comparator.comparingLong(Stored::lastIndex))
            .toList();

    assertThat(stored)
        .extracting(Stored::appliedIndex)
        .as("applied indexes of %s", stored)
        .doesNotHaveDuplicates();
    assertThat(stored)
        .extracting(Stored::lastIndex)
        .as("last indexes of %s", stored)
        .doesNotHaveDuplicates();
    long lastCommitted = stored.get(1).lastIndex();
    assertThat(stored)
        .allMatch(node -> node.appliedIndex() < lastCommitted, "has committed entries to apply");
    assertThat(stored)
        .allMatch(
            node -> node.commitIndex() <= lastCommitted,
            "has not committed the longest log's suffix");
    return stored;
  }

  private Stored inspect(String name) {
    DataInspection.GroupData group =
        DataInspection.of(directory.resolve(name), false, (_, _) -> {}).groups().getFirst();
    return new Stored(
        name, group.applied().index(), group.log().hardState().commit(), group.log().lastIndex());
  }

  /**
   * Starts {@code last} only after {@code leader} has committed its log, checks the cluster, and
   * finishes all runs.
   *
   * @return the outcomes of the runs
   */
  private List<String> checkAndFinish(Release release, Stored leader, Stored follower, Stored last)
      throws IOException {
    RaftoralNode first = start(leader, release);
    start(follower, release);
    TailProgram.await().until(() -> first.status().commitIndex() > leader.lastIndex());
    start(last, release);
    RaftoralClient client = first.client();
    TailProgram program = new TailProgram(client);

    // The picture repeats an update, which is refused until the leader has raised the format.
    assertThat(
            TailProgram.await()
                .ignoreExceptionsInstanceOf(RefusedException.class)
                .until(program::picture, _ -> true))
        .containsExactlyElementsOf(Files.readAllLines(release.fixture("killed-picture.txt")));
    for (int round = 0; round <= NAMES.size(); round++) {
      String id = "round" + round + " kept";
      assertThat(client.edition(id, client.describe(id).summary().run()))
          .isEqualTo(KilledNodesRecorder.edition(round, release.editions()));
    }
    assertEqualStates(client);

    List<String> ends = program.finish();
    assertEqualStates(client);
    return ends;
  }

  private RaftoralNode start(Stored node, Release release) {
    NodeBuilder builder =
        KilledNodesRecorder.builder(node.name(), peers, directory)
            .electionTimeout(Duration.ofMillis(500));
    for (int edition : release.editions()) {
      TailProgram.types(edition)
          .forEach(type -> builder.register(type.withDefaultRetriesAccepted()));
    }
    nodes.add(builder.start());
    return nodes.getLast();
  }

  private static void assertEqualStates(RaftoralClient client) {
    List<NodeStatus> atOneIndex =
        TailProgram.await()
            .until(
                () -> client.clusterStatus().nodes(),
                all ->
                    all.stream().allMatch(NodeStatus::reachable)
                        && all.stream().map(NodeStatus::digestIndex).distinct().count() == 1);
    assertThat(atOneIndex)
        .hasSameSizeAs(NAMES)
        .extracting(NodeStatus::stateDigest)
        .doesNotContain("")
        .containsOnly(atOneIndex.getFirst().stateDigest());
  }
}
