package io.raftoral.raft.driver;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.raft.driver.DriverConfig.SnapshotTransfer;
import io.raftoral.raft.driver.TestCluster.Node;
import io.raftoral.raft.membership.ConfChange;
import io.raftoral.raft.message.Message;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;

/** A wiped follower needs only one snapshot, however much is written while it catches up. */
class CatchUpUnderLoadTest {
  private static final int TIMEOUT_TICKS = 40;
  private static final int LOG_BYTES = 256;

  private final TestCluster cluster = new TestCluster(5, 3);
  private final Node leader = cluster.node(1);
  private final Node wipedFollower = cluster.node(3);

  CatchUpUnderLoadTest() {
    cluster.groups = group -> group.withCompaction(20, LOG_BYTES, 4);
    cluster.drivers =
        config -> config.withTransfer(new SnapshotTransfer(64, 640, 5, TIMEOUT_TICKS));
    cluster.statesWriteThrough = true;
    cluster.start().elect(1);
    runUnderLoad(200);
    wipedFollower.loseData();
    wipedFollower.start();
  }

  @Test
  void transferOutlastsManyCompactionThresholds() {
    awaitTransfer();
    for (int i = 0; i < 100; i++) {
      leader.propose("x".repeat(LOG_BYTES));
    }
    assertCatchesUpFromOneSnapshot();
  }

  @Test
  void installationOutlastsTheTimeout() {
    wipedFollower.machine().beforeRestore = () -> wipedFollower.disk.stalled = true;
    loadUntil(() -> wipedFollower.disk.stalled);
    runUnderLoad(5 * TIMEOUT_TICKS);
    wipedFollower.disk.stalled = false;
    assertCatchesUpFromOneSnapshot();
  }

  @Test
  void backlogOutlastsTheTimeout() {
    awaitTransfer();
    cluster.lost =
        message -> message instanceof Message.AppendRequest && message.to() == wipedFollower.id;
    runUnderLoad(5 * TIMEOUT_TICKS);
    assertThat(leader.machine().viewsClosed).as("the installed snapshot is released").isEqualTo(1);
    cluster.lost = _ -> false;
    assertCatchesUpFromOneSnapshot();
  }

  @Test
  void writingTheSnapshotOutlastsTheTimeout() {
    leader.machine().delaysViews = true;
    runUnderLoad(5 * TIMEOUT_TICKS);
    leader.machine().delaysViews = false;
    leader.machine().delayedViews.forEach(Runnable::run);
    assertCatchesUpFromOneSnapshot();
  }

  @Test
  void transferSurvivesAShortPartition() {
    awaitTransfer();
    wipedFollower.isolated = true;
    leader.driver().unreachable(wipedFollower.id);
    runUnderLoad(TIMEOUT_TICKS / 2);
    wipedFollower.isolated = false;
    assertCatchesUpFromOneSnapshot();
  }

  @Test
  void acknowledgementFromAnEarlierTermDoesNotEndTheTransfer() {
    awaitTransfer();
    leader
        .driver()
        .received(
            TestCluster.GROUP,
            new Message.AppendAccepted(
                wipedFollower.id,
                leader.id,
                leader.status().term() - 1,
                leader.status().lastIndex()));
    assertCatchesUpFromOneSnapshot();
  }

  @Test
  void membersAddedDuringATransferCatchUpToo() {
    awaitTransfer();
    leader.change(ConfChange.simple(ConfChange.Kind.ADD_LEARNER, 4));
    runUnderLoad(3);
    leader.change(ConfChange.simple(ConfChange.Kind.ADD_LEARNER, 5));
    loadUntil(() -> cluster.all().stream().allMatch(this::isCaughtUp));
    assertThat(cluster.all()).allMatch(node -> node.machine().stagings <= 1);
  }

  @Test
  void deadFollowerReleasesTheLogOfAnIdleLeader() {
    awaitTransfer();
    wipedFollower.crash();
    runUnderLoad(TIMEOUT_TICKS - 5);
    assertThat(leader.group().transfers().followers()).containsExactly(wipedFollower.id);
    assertThat(leader.group().transfers().heldLogBytes()).isGreaterThan(LOG_BYTES);
    cluster.ticks(10);
    assertLogIsReleased();
    assertThat(leader.machine().viewsClosed).isEqualTo(1);
    assertThat(leader.group().transfers().abandoned()).isEqualTo(1);
    assertThat(leader.group().transfers().failures().get(wipedFollower.id))
        .contains("stopped responding");
  }

  @Test
  void lowDiskSpaceAbandonsTheTransferAndIsReportedUntilTheFollowerCatchesUp() {
    awaitTransfer();
    wipedFollower.applyStalled = true;
    runUnderLoad(100);
    leader.disk.maxHeldBytes = 4 * LOG_BYTES;
    loadUntil(() -> leader.group().transfers().abandoned() == 1);
    assertThat(logEntries()).isLessThan(25);
    runUnderLoad(10);
    assertThat(leader.group().transfers().failures().get(wipedFollower.id)).contains("disk space");

    leader.disk.maxHeldBytes = Long.MAX_VALUE;
    wipedFollower.applyStalled = false;
    loadUntil(() -> isCaughtUp(wipedFollower));
    runUnderLoad(1);
    assertThat(leader.group().transfers().failures()).isEmpty();
  }

  @Test
  void fullDiskDoesNotPreventATransferThatHoldsNoExtraLog() {
    leader.disk.maxHeldBytes = 0;
    awaitTransfer();
    cluster.ticks(100);
    assertCatchesUpFromOneSnapshot();
  }

  @Test
  void removedFollowerReleasesTheLog() {
    awaitTransfer();
    wipedFollower.applyStalled = true;
    runUnderLoad(100);
    leader.change(ConfChange.simple(ConfChange.Kind.REMOVE, wipedFollower.id));
    runUnderLoad(2);
    assertLogIsReleased();
    assertThat(leader.group().transfers().abandoned()).isZero();
  }

  @Test
  void formerLeaderReleasesTheLog() {
    awaitTransfer();
    wipedFollower.applyStalled = true;
    runUnderLoad(100);
    leader.group().transferLeadership(2);
    cluster.ticks(5);
    assertLogIsReleased();
  }

  private void runUnderLoad(int ticks) {
    for (int i = 0; i < ticks; i++) {
      leader.propose("a command of the continuous load");
      cluster.ticks(1);
    }
  }

  private void loadUntil(BooleanSupplier done) {
    for (int ticks = 0; !done.getAsBoolean(); ticks++) {
      assertThat(ticks).as("ticks under load").isLessThan(1_000);
      runUnderLoad(1);
    }
  }

  private void awaitTransfer() {
    loadUntil(() -> wipedFollower.machine().stagings == 1);
  }

  private boolean isCaughtUp(Node node) {
    return node.machine().commands().equals(leader.machine().commands());
  }

  private long logEntries() {
    return leader.status().lastIndex() - leader.disk.image(TestCluster.GROUP).firstIndex();
  }

  private void assertCatchesUpFromOneSnapshot() {
    loadUntil(() -> isCaughtUp(wipedFollower));
    assertThat(wipedFollower.machine().stagings).as("snapshots received").isEqualTo(1);
    assertThat(leader.machine().viewsOpened).as("snapshots created").isEqualTo(1);
    runUnderLoad(2 * TIMEOUT_TICKS);
    assertLogIsReleased();
  }

  private void assertLogIsReleased() {
    assertThat(logEntries()).isLessThan(25);
    assertThat(leader.group().transfers().followers()).isEmpty();
    assertThat(leader.group().transfers().heldLogBytes()).isZero();
  }
}
