package io.raftoral.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.benchmarks.load.ChildProcess;
import io.raftoral.storage.log.LogReport;
import io.raftoral.storage.rocksdb.Inspector;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.internal.wire.Format;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import shop.Origin;
import shop.Shop;

/**
 * Tests rolling upgrades with open runs, in a cluster of processes that mixes the previous release
 * with the current code.
 *
 * <p>Each wait for a node has its own deadline. The overall timeout must allow for their sum: the
 * longest test starts ten JVMs, most of them one after another, which takes over ten minutes on
 * half a core.
 */
@Tag("long")
@Timeout(1800)
@Order(1)
@Execution(ExecutionMode.CONCURRENT)
class MixedClusterTest {
  /** The duration of timers and retry backoffs, chosen so that they expire during the upgrade. */
  private static final int PAUSE_SECONDS = 5;

  private static final Release RELEASE = Release.previous();

  /** The newest format that the release reads. */
  private static final int RELEASE_FORMAT = Format.TENTH;

  /**
   * How many runs must finish under each ownership policy. Their IDs spread them over the nodes.
   */
  private static final int RUNS_PER_POLICY = 10;

  private static Path oldProgram;

  @TempDir private Path directory;

  @BeforeAll
  static void compileTheOldProgram(@TempDir Path classes) throws IOException {
    oldProgram = RELEASE.compileProgram(classes);
  }

  /** Covers an old leader with a new follower, and the reverse. */
  @Test
  void nodesAreUpgradedOneByOneWithOpenRunsAndUnderLoad() throws Exception {
    try (MixedCluster cluster = new MixedCluster(oldProgram, directory, Owners.LEADER);
        OpenPayments payments = new OpenPayments(cluster.client());
        BackgroundWorkload load = new BackgroundWorkload(cluster.client())) {
      Shop.open(cluster.client(), "old ", PAUSE_SECONDS);
      assertThat(payments.start("old ")).containsOnly(1, 2, 3);
      String leader = cluster.leader();
      List<String> followers =
          MixedCluster.NAMES.stream().filter(name -> !name.equals(leader)).toList();
      String first = followers.getFirst();
      String last = followers.getLast();

      cluster.process(first).terminate();
      cluster.startCurrent(first);
      rollBackAndUpgradeAgain(cluster, load, first);
      startMoreRuns(cluster, load, "mixed ");
      payments.start("one upgraded ");

      cluster.process(leader).kill();
      cluster.startCurrent(leader);
      if (cluster.leader().equals(last)) {
        cluster.process(last).kill();
        assertThat(cluster.leader()).isNotEqualTo(last);
        cluster.startOld(last).awaitReady();
      }
      payments.start("two upgraded ");
      assertStatusesOfMixedRuns(
          "client ",
          cluster.runOldClient("client ", List.of(first, leader)),
          RunOutcomes.statuses(RELEASE, "client "));

      cluster.process(last).terminate();
      cluster.startCurrent(last);
      startMoreRuns(cluster, load, "new ");
      assertThat(payments.start("new ")).containsOnly(3);
      payments.finishAndCheckLedger();

      assertThatRunsEndAsInTheRelease(cluster, "old ");
      assertStatusesOfMixedRuns(
          "mixed ",
          Shop.finish(cluster.client(), "mixed ", Origin.CURRENT),
          RunOutcomes.statusesOfCurrentProgram(RELEASE, "mixed "));
      assertThat(RunOutcomes.statuses(Shop.finish(cluster.client(), "new ", Origin.CURRENT)))
          .isEqualTo(RunOutcomes.statusesOfNewRuns("new "));
      assertThat(load.end()).isEmpty();
      cluster.awaitEqualStates();
      if (Format.NEWEST > RELEASE_FORMAT) {
        assertRollbackIsRejectedWithoutDamage(cluster);
      }
    }
  }

  /**
   * Old and new nodes must grant each other owner leases, and hand off slots (groups of workflow
   * IDs).
   */
  @Test
  void nodesThatEachOwnAShareAreUpgradedOneByOneUnderLoad() throws Exception {
    try (MixedCluster cluster = new MixedCluster(oldProgram, directory, Owners.EVERY_NODE);
        OpenPayments payments = new OpenPayments(cluster.client());
        BackgroundWorkload load = new BackgroundWorkload(cluster.client())) {
      awaitEachNodeOwnsAShare(cluster);
      Shop.open(cluster.client(), "old ", PAUSE_SECONDS);
      for (String name : MixedCluster.NAMES) {
        assertThat(payments.start("before " + name + " ")).containsOnly(1, 2, 3);
        if (name.equals("n2")) {
          cluster.process(name).kill();
        } else {
          cluster.process(name).terminate();
        }
        cluster.startCurrent(name);
        awaitEachNodeOwnsAShare(cluster);
        assertClusterMakesProgress(cluster, load);
      }

      assertThat(payments.start("new ")).containsOnly(3);
      payments.finishAndCheckLedger();
      assertThatRunsEndAsInTheRelease(cluster, "old ");
      assertThat(load.end()).isEmpty();
      cluster.awaitEqualStates();
    }
  }

  /** The upgrade also enables {@code EVERY_NODE} ownership, which a later restart disables. */
  @Test
  void theOwnershipPolicyChangesWhileRunsAreOpen() throws Exception {
    try (MixedCluster cluster = new MixedCluster(oldProgram, directory, Owners.LEADER);
        BackgroundWorkload load = new BackgroundWorkload(cluster.client())) {
      Shop.open(cluster.client(), "old ", PAUSE_SECONDS);

      enableEveryNodeOwnership(cluster, load);
      restoreLeaderOwnership(cluster, load);

      assertThatRunsEndAsInTheRelease(cluster, "old ");
      assertThat(load.end()).isEmpty();
    }
  }

  private static void awaitEachNodeOwnsAShare(MixedCluster cluster) {
    cluster.awaitEachNode(
        "a share for each node", node -> node.share() > 0.9 / MixedCluster.NAMES.size());
  }

  private static void enableEveryNodeOwnership(MixedCluster cluster, BackgroundWorkload load)
      throws Exception {
    for (String name : MixedCluster.NAMES) {
      awaitLeaderOwnsAllRuns(cluster);
      cluster.process(name).terminate();
      cluster.startCurrent(name, Owners.EVERY_NODE);
    }
    awaitEachNodeOwnsAShare(cluster);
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

  private static void assertThatRunsEndAsInTheRelease(MixedCluster cluster, String prefix)
      throws IOException {
    assertThat(RunOutcomes.statuses(Shop.finish(cluster.client(), prefix, Origin.CURRENT)))
        .isEqualTo(RunOutcomes.statusesOfCurrentProgram(RELEASE, prefix));
  }

  /**
   * Checks runs that either build may have owned. The build that starts a child chooses what its
   * parent's end does to it.
   */
  private static void assertStatusesOfMixedRuns(
      String prefix, Map<String, String> outcomes, Map<String, String> expected) {
    Map<String, String> statuses = RunOutcomes.statuses(outcomes);
    String orphan = prefix + "leaving-orphan";
    assertThat(statuses.get(orphan)).isIn("TERMINATED", "CANCELLED");
    statuses.put(orphan, "TERMINATED");
    assertThat(statuses).isEqualTo(expected);
  }

  private static void startMoreRuns(MixedCluster cluster, BackgroundWorkload load, String prefix)
      throws InterruptedException {
    load.runPaused(cluster::awaitEqualStates);
    Shop.open(cluster.client(), prefix, 0);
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

  @Test
  void oldAndNewNodesReadEachOthersSnapshots() throws Exception {
    try (MixedCluster cluster = new MixedCluster(oldProgram, directory, Owners.LEADER)) {
      Shop.open(cluster.client(), "", 0);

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

  @Test
  void aNodeThatLostItsDataRejoinsUnderALeaderOfTheOldRelease() throws Exception {
    try (MixedCluster cluster = new MixedCluster(oldProgram, directory, Owners.LEADER)) {
      Shop.open(cluster.client(), "old ", 0);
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
      assertThatRunsEndAsInTheRelease(cluster, "old ");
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
