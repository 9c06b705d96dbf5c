package io.raftoral.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.benchmarks.load.ChildProcess;
import io.raftoral.storage.log.LogReport;
import io.raftoral.storage.rocksdb.Inspector;
import io.raftoral.workflow.Owners;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests rolling upgrades with open runs, in a cluster of processes that mixes a release with the
 * current code.
 *
 * <p>Each wait for a node has its own deadline. The overall timeout must allow for their sum: the
 * longest test starts 15 JVMs, most of them one after another, which takes over ten minutes on half
 * a core.
 */
@Tag("long")
@Timeout(1800)
@Order(1)
@Execution(ExecutionMode.CONCURRENT)
class MixedClusterTest {
  /** The duration of timers and retry backoffs, chosen so that they expire during the upgrade. */
  private static final int PAUSE_SECONDS = 5;

  private static final Release FIRST_RELEASE = new Release("0.1.0");

  /**
   * How many runs must finish under each ownership policy. Their IDs spread them over the nodes.
   */
  private static final int RUNS_PER_POLICY = 10;

  @TempDir private Path directory;

  static List<Release> releases() {
    return Release.withJars();
  }

  /** Returns the releases whose leaders let a node rejoin after it lost its data. */
  static List<Release> releasesThatSupportRejoining() {
    return releases().stream().filter(release -> !release.equals(FIRST_RELEASE)).toList();
  }

  static List<Release> firstRelease() {
    return releases().stream().filter(FIRST_RELEASE::equals).toList();
  }

  /**
   * Covers an old leader with a new follower, and the reverse. After an upgrade from the previous
   * release, it also enables and disables {@code EVERY_NODE} ownership while runs are open.
   */
  @ParameterizedTest
  @MethodSource("releases")
  void nodesAreUpgradedOneByOneWithOpenRunsAndUnderLoad(Release release) throws Exception {
    try (FixtureProgram program = new FixtureProgram(release);
        MixedCluster cluster = new MixedCluster(release, directory);
        BackgroundWorkload load = new BackgroundWorkload(cluster.client())) {
      program.open(cluster.client(), "0 ", PAUSE_SECONDS);
      String leader = cluster.leader();
      List<String> followers =
          MixedCluster.NAMES.stream().filter(name -> !name.equals(leader)).toList();
      String last = followers.getLast();

      cluster.process(followers.getFirst()).terminate();
      cluster.startCurrent(followers.getFirst());
      rollBackAndUpgradeAgain(cluster, load, followers.getFirst());
      startMoreRuns(program, cluster, load, "1 ");

      cluster.process(leader).kill();
      cluster.startCurrent(leader);
      if (cluster.leader().equals(last)) {
        cluster.process(last).kill();
        assertThat(cluster.leader()).isNotEqualTo(last);
        cluster.startOld(last).awaitReady();
      }
      startMoreRuns(program, cluster, load, "2 ");

      if (release.equals(new Release("0.5.0"))) {
        assertThatThrownBy(() -> cluster.client().changes("load-0", "v", "", Duration.ofMinutes(1)))
            .hasMessageContaining("newer release");
      }
      cluster.process(last).terminate();
      cluster.startCurrent(last);
      startMoreRuns(program, cluster, load, "3 ");

      boolean isPreviousRelease = release.equals(Release.previous());
      if (isPreviousRelease) {
        enableEveryNodeOwnership(cluster, load);
      }
      assertThatRunsEndAsInTheRelease(release, program, cluster, "0 ", "2 ");
      if (isPreviousRelease) {
        restoreLeaderOwnership(cluster, load);
      }
      assertThatRunsEndAsInTheRelease(release, program, cluster, "1 ", "3 ");
      assertThat(load.end()).isEmpty();
      assertThat(load.done()).isPositive();
      cluster.awaitEqualStates();
      assertThat(RunOutcomes.statuses(cluster.runOldClient("old ")))
          .isEqualTo(RunOutcomes.statuses(release, "old "));
      assertRollbackIsRejectedWithoutDamage(cluster);
    }
  }

  /**
   * Old and new nodes must grant each other owner leases, and hand off slots (groups of workflow
   * IDs).
   */
  @Test
  void nodesThatEachOwnAShareAreUpgradedOneByOneUnderLoad() throws Exception {
    Release release = Release.previous();
    try (FixtureProgram program = new FixtureProgram(release);
        MixedCluster cluster = new MixedCluster(release, directory, Owners.EVERY_NODE);
        BackgroundWorkload load = new BackgroundWorkload(cluster.client())) {
      program.open(cluster.client(), "0 ", PAUSE_SECONDS);
      for (String name : MixedCluster.NAMES) {
        if (name.equals("n2")) {
          cluster.process(name).kill();
        } else {
          cluster.process(name).terminate();
        }
        cluster.startWithEveryNodeOwnership(name);
        cluster.awaitEachNode(
            "a share for each node", node -> node.share() > 0.9 / MixedCluster.NAMES.size());
        assertClusterMakesProgress(cluster, load);
      }

      assertThatRunsEndAsInTheRelease(release, program, cluster, "0 ");
      assertThat(load.end()).isEmpty();
    }
  }

  private static void enableEveryNodeOwnership(MixedCluster cluster, BackgroundWorkload load)
      throws Exception {
    for (String name : MixedCluster.NAMES) {
      awaitLeaderOwnsAllRuns(cluster);
      cluster.process(name).terminate();
      cluster.startWithEveryNodeOwnership(name);
    }
    cluster.awaitEachNode(
        "a share for each node", node -> node.share() > 0.9 / MixedCluster.NAMES.size());
    assertClusterMakesProgress(cluster, load);
  }

  /** One member without {@code EVERY_NODE} makes the leader own all runs again. */
  private static void restoreLeaderOwnership(MixedCluster cluster, BackgroundWorkload load)
      throws Exception {
    cluster.process("n1").terminate();
    cluster.startCurrent("n1");
    awaitLeaderOwnsAllRuns(cluster);
    assertClusterMakesProgress(cluster, load);
  }

  private static void awaitLeaderOwnsAllRuns(MixedCluster cluster) {
    cluster.leader();
    cluster.awaitEachNode(
        "all workflows with the leader",
        node -> node.share() == (node.role().equals("leader") ? 1 : 0));
  }

  private static void assertClusterMakesProgress(MixedCluster cluster, BackgroundWorkload load) {
    load.awaitMore(RUNS_PER_POLICY);
    load.runPaused(cluster::awaitEqualStates);
    cluster.assertNothingIsBlocked();
  }

  private static void assertThatRunsEndAsInTheRelease(
      Release release, FixtureProgram program, MixedCluster cluster, String... prefixes)
      throws Exception {
    for (String prefix : prefixes) {
      assertThat(RunOutcomes.statuses(program.finish(cluster.client(), prefix)))
          .isEqualTo(RunOutcomes.statuses(release, prefix));
    }
  }

  private static void startMoreRuns(
      FixtureProgram program, MixedCluster cluster, BackgroundWorkload load, String prefix) {
    load.runPaused(cluster::awaitEqualStates);
    program.open(cluster.client(), prefix, 0);
    assertThat(cluster.queryEachNode(prefix + "account", "double")).containsOnly(24);
    load.runPaused(cluster::awaitEqualStates);
    cluster.assertNothingIsBlocked();
  }

  /** Rolls a node back and upgrades it again, which must work while any member is still old. */
  private static void rollBackAndUpgradeAgain(
      MixedCluster cluster, BackgroundWorkload load, String name) throws Exception {
    cluster.process(name).terminate();
    cluster.startOld(name).awaitReady();
    load.runPaused(cluster::awaitEqualStates);
    cluster.process(name).terminate();
    cluster.startCurrent(name);
  }

  private static void assertRollbackIsRejectedWithoutDamage(MixedCluster cluster) throws Exception {
    cluster.process("n3").terminate();
    ChildProcess old = cluster.startOld("n3");

    assertThat(old.awaitExit()).isNotZero();
    assertThat(old.output()).contains("run a release at least as new");

    cluster.startCurrent("n3");
    cluster.awaitEqualStates();
  }

  @ParameterizedTest
  @MethodSource("releases")
  void oldAndNewNodesReadEachOthersSnapshots(Release release) throws Exception {
    try (FixtureProgram program = new FixtureProgram(release);
        MixedCluster cluster = new MixedCluster(release, directory)) {
      program.open(cluster.client(), "", 0);

      stopUntilSnapshotIsNeeded(cluster, "n3");
      cluster.startCurrent("n3");
      cluster.awaitEqualStates();

      cluster.process("n2").terminate();
      cluster.startCurrent("n2");
      stopUntilSnapshotIsNeeded(cluster, "n1");
      cluster.startOld("n1").awaitReady();
      cluster.awaitEqualStates();
      cluster.assertNothingIsBlocked();
    }
  }

  @ParameterizedTest
  @MethodSource("releasesThatSupportRejoining")
  void aNodeThatLostItsDataRejoinsUnderALeaderOfTheOldRelease(Release release) throws Exception {
    try (FixtureProgram program = new FixtureProgram(release);
        MixedCluster cluster = new MixedCluster(release, directory)) {
      program.open(cluster.client(), "0 ", 0);
      String leader = cluster.leader();
      List<String> others =
          MixedCluster.NAMES.stream().filter(name -> !name.equals(leader)).toList();
      cluster.process(others.getFirst()).kill();
      cluster.wipe(others.getFirst());

      cluster.startCurrent(others.getFirst());
      cluster.awaitEqualStates();
      assertThat(cluster.leader()).isEqualTo(leader);

      cluster.process(others.getLast()).kill();
      cluster.client().start("chance", "meanwhile", "\"x\"");
      cluster.startOld(others.getLast()).awaitReady();
      assertThat(RunOutcomes.statuses(program.finish(cluster.client(), "0 ")))
          .isEqualTo(RunOutcomes.statuses(release, "0 "));
    }
  }

  /**
   * A 0.1.0 leader assumes that the node still has its log, so the node must wait for an election.
   */
  @ParameterizedTest(allowZeroInvocations = true)
  @MethodSource("firstRelease")
  void aNodeThatLostItsDataMustWaitUnderALeaderOfTheFirstRelease(Release release) throws Exception {
    try (FixtureProgram program = new FixtureProgram(release);
        MixedCluster cluster = new MixedCluster(release, directory)) {
      program.open(cluster.client(), "0 ", 0);
      String leader = cluster.leader();
      List<String> others =
          MixedCluster.NAMES.stream().filter(name -> !name.equals(leader)).toList();
      String wipedNode = others.getFirst();
      cluster.process(wipedNode).kill();
      cluster.wipe(wipedNode);

      cluster.startCurrent(wipedNode);
      cluster.awaitOutput(wipedNode, "does not vote until it has them");
      cluster.client().start("chance", "meanwhile", "\"x\"");
      assertThat(cluster.status(wipedNode).role()).isEqualTo("learner");
      assertThat(cluster.status(wipedNode).appliedIndex()).isZero();

      cluster.process(leader).terminate();
      cluster.startOld(leader).awaitReady();
      cluster.awaitEqualStates();
      cluster.awaitOutput(wipedNode, "has caught up and votes again");
      cluster.assertNothingIsBlocked();

      cluster.process(others.getLast()).kill();
      assertThat(cluster.leader())
          .as("the quorum includes the node that rejoined")
          .isNotEqualTo(others.getLast());
      cluster.startOld(others.getLast()).awaitReady();
      assertThat(RunOutcomes.statuses(program.finish(cluster.client(), "0 ")))
          .isEqualTo(RunOutcomes.statuses(release, "0 "));
    }
  }

  /**
   * Stops a node, and writes until the leader has compacted the entries that the node needs next.
   */
  private static void stopUntilSnapshotIsNeeded(MixedCluster cluster, String name)
      throws Exception {
    cluster.process(name).terminate();
    long last = Inspector.inspect(cluster.data(name), inspector -> log(inspector).lastIndex());
    String input = "\"" + "x".repeat(500_000) + "\"";
    for (int i = 0; firstLogIndex(cluster, cluster.leader()) <= last + 1; i++) {
      cluster.client().start("chance", "behind-" + name + "-" + i, input);
    }
  }

  private static long firstLogIndex(MixedCluster cluster, String name) {
    return Inspector.inspect(cluster.data(name), inspector -> log(inspector).firstIndex());
  }

  private static LogReport log(Inspector inspector) {
    return inspector.group(inspector.groups().getFirst());
  }
}
