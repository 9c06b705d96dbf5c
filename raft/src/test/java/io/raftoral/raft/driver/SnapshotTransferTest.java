package io.raftoral.raft.driver;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.raft.driver.TestCluster.Node;
import io.raftoral.raft.message.Entry;
import io.raftoral.raft.message.Message;
import io.raftoral.raft.message.Snapshot;
import io.raftoral.raft.message.SnapshotMetadata;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests chunked, rate-limited snapshot transfers, including broken connections and leader changes.
 */
class SnapshotTransferTest {
  private static final int COMMANDS = 200;

  /** Node 1 leads; node 3 is down and needs a snapshot of several dozen chunks. */
  private final TestCluster cluster = new TestCluster(3);

  private final Node laggingFollower = cluster.node(3);

  private Node startWithLaggingFollower() {
    cluster.groups = group -> group.withCompaction(20, 1 << 30, 5);
    cluster.statesWriteThrough = true;
    Node leader = cluster.start().elect(1);
    laggingFollower.crash();
    propose(leader, COMMANDS);
    return leader;
  }

  private void propose(Node leader, int count) {
    IntStream.range(0, count).forEach(i -> leader.propose("command number " + i));
    cluster.ticks(1);
  }

  private List<Message.SnapshotPart> parts() {
    return cluster.sent.stream()
        .filter(Message.SnapshotPart.class::isInstance)
        .map(Message.SnapshotPart.class::cast)
        .toList();
  }

  private static int restoreCount(Node node) {
    return (int)
        node.machine().events.stream().filter(event -> event.startsWith("restored")).count();
  }

  @Test
  void snapshotIsSentInBoundedChunks() {
    Node leader = startWithLaggingFollower();
    laggingFollower.start();
    cluster.ticks(40);
    assertThat(laggingFollower.machine().commands()).isEqualTo(leader.machine().commands());
    assertThat(restoreCount(laggingFollower)).isEqualTo(1);
    assertThat(parts())
        .hasSizeGreaterThan(40)
        .allMatch(part -> part.data().length <= TestCluster.PART_BYTES);
    assertThat(cluster.sent)
        .filteredOn(Message.InstallSnapshot.class::isInstance)
        .allMatch(message -> ((Message.InstallSnapshot) message).snapshot().data().length == 0);
  }

  /** As in figure 8 of the Raft paper, a third leader commits an entry that the second lacked. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void fetchesASnapshotOfAnEntryThatItHasOverwritten(boolean overwriteIsDurable) {
    TestCluster five = new TestCluster(5);
    five.start().elect(1);
    Node follower = five.node(3);
    follower.isolated = true;
    for (long term = 1; term <= 2; term++) {
      List<Entry> entries = List.of(Entry.Normal.blank(term, 2));
      follower
          .driver()
          .received(TestCluster.GROUP, new Message.AppendRequest(term, 3, term, 1, 1, 1, entries));
      five.settle();
      follower.disk.stalled = !overwriteIsDurable;
    }
    Snapshot snapshot =
        new Snapshot(new SnapshotMetadata(2, 1, follower.status().confState()), new byte[0]);

    follower.driver().received(TestCluster.GROUP, new Message.InstallSnapshot(1, 3, 3, snapshot));
    five.settle();

    assertThat(follower.failure).isNull();
    assertThat(five.sent).contains(new Message.SnapshotRequest(3, 1, 2, 1, new byte[0]));
  }

  @Test
  void transferRespectsTheRateLimit() {
    Node leader = startWithLaggingFollower();
    int bytes = String.join("\n", leader.machine().commands()).length();
    laggingFollower.start();
    int perTick = 0;
    int ticks = 0;
    while (restoreCount(laggingFollower) == 0) {
      int before = parts().size();
      cluster.ticks(1);
      perTick = Math.max(perTick, parts().size() - before);
      assertThat(++ticks).isLessThan(1000);
    }
    assertThat(perTick).isEqualTo(10);
    assertThat(ticks).isGreaterThanOrEqualTo(bytes / (10 * TestCluster.PART_BYTES));
  }

  @Test
  void transferResumesAfterAReconnection() {
    Node leader = startWithLaggingFollower();
    laggingFollower.start();
    cluster.ticks(4);
    int before = parts().size();
    assertThat(before).isPositive();
    assertThat(restoreCount(laggingFollower)).isZero();
    laggingFollower.isolated = true;
    leader.driver().snapshotLost(TestCluster.GROUP, 3);
    leader.driver().unreachable(3);
    cluster.ticks(8);
    laggingFollower.isolated = false;
    cluster.ticks(40);
    assertThat(restoreCount(laggingFollower)).isEqualTo(1);
    assertThat(laggingFollower.machine().commands()).isEqualTo(leader.machine().commands());
    assertThat(laggingFollower.machine().stagings)
        .as("the transfer was started only once")
        .isEqualTo(1);
    assertThat(leader.machine().viewsOpened).isEqualTo(1);
    long distinctChunks =
        parts().stream()
            .map(part -> List.of(part.cursor().length, part.data().length, part.crc()))
            .distinct()
            .count();
    assertThat(parts().size() - distinctChunks).as("parts sent twice").isLessThanOrEqualTo(2);
  }

  @Test
  void transferRestartsWhenItsLeaderAnnouncesItInALaterTerm() {
    startWithLaggingFollower();
    laggingFollower.start();
    cluster.ticks(4);
    assertThat(parts()).isNotEmpty();
    Message.InstallSnapshot first =
        cluster.sent.stream()
            .filter(Message.InstallSnapshot.class::isInstance)
            .map(Message.InstallSnapshot.class::cast)
            .toList()
            .getLast();

    laggingFollower
        .driver()
        .received(
            TestCluster.GROUP,
            new Message.InstallSnapshot(
                first.from(), first.to(), first.term() + 1, first.snapshot(), first.founding()));
    cluster.ticks(2);

    assertThat(laggingFollower.machine().stagings).isEqualTo(2);
  }

  @Test
  void lostChunkIsRequestedAgain() {
    Node leader = startWithLaggingFollower();
    int[] count = {0};
    cluster.lost =
        message ->
            (message instanceof Message.SnapshotPart || message instanceof Message.SnapshotRequest)
                && ++count[0] % 3 == 0;
    laggingFollower.start();
    cluster.ticks(400);
    assertThat(laggingFollower.machine().commands()).isEqualTo(leader.machine().commands());
    assertThat(laggingFollower.machine().stagings).isEqualTo(1);
  }

  @Test
  void dropsCorruptAndUnexpectedChunks() {
    Node leader = startWithLaggingFollower();
    List<Message.SnapshotPart> damaged = new ArrayList<>();
    cluster.lost =
        message -> {
          if (message instanceof Message.SnapshotPart part && damaged.size() < 3) {
            byte[] data = part.data().clone();
            data[0] ^= 1;
            Message.SnapshotPart bad =
                new Message.SnapshotPart(
                    part.from(),
                    part.to(),
                    part.index(),
                    part.indexTerm(),
                    part.cursor(),
                    part.next(),
                    data,
                    part.crc());
            damaged.add(bad);
            laggingFollower.driver().received(TestCluster.GROUP, bad);
            return true;
          }
          return false;
        };
    laggingFollower.start();
    cluster.ticks(100);
    assertThat(damaged).hasSize(3);
    assertThat(laggingFollower.machine().commands()).isEqualTo(leader.machine().commands());
    // Late chunks and invalid requests are harmless.
    laggingFollower.driver().received(TestCluster.GROUP, damaged.getFirst());
    leader
        .driver()
        .received(
            TestCluster.GROUP,
            new Message.SnapshotRequest(3, 1, damaged.getFirst().index(), 99, new byte[] {1}));
    leader
        .driver()
        .received(
            TestCluster.GROUP,
            new Message.SnapshotRequest(3, 1, damaged.getFirst().index(), 1, new byte[77]));
    cluster.ticks(1);
    assertThat(leader.failure).isNull();
    assertThat(laggingFollower.failure).isNull();
  }

  @Test
  void transferRestartsAfterALeaderChange() {
    Node leader = startWithLaggingFollower();
    laggingFollower.start();
    cluster.ticks(4);
    assertThat(laggingFollower.machine().stagings).isEqualTo(1);
    assertThat(restoreCount(laggingFollower)).isZero();
    leader.crash();
    Node next = cluster.elect();
    cluster.ticks(100);
    assertThat(laggingFollower.machine().stagings).isEqualTo(2);
    assertThat(laggingFollower.machine().commands())
        .isEqualTo(next.machine().commands())
        .hasSize(COMMANDS);
  }

  @Test
  void transferRestartsAfterTheReceiverCrashes() {
    Node leader = startWithLaggingFollower();
    laggingFollower.start();
    cluster.ticks(4);
    laggingFollower.crash();
    laggingFollower.start();
    cluster.ticks(100);
    assertThat(laggingFollower.machine().stagings).isEqualTo(2);
    assertThat(laggingFollower.machine().commands()).isEqualTo(leader.machine().commands());
  }

  @Test
  void retainsTheLogAfterTheSnapshotUntilTheFollowerCatchesUp() {
    Node leader = startWithLaggingFollower();
    laggingFollower.start();
    cluster.ticks(3);
    propose(leader, 100);
    long first = leader.disk.image(TestCluster.GROUP).firstIndex();
    assertThat(restoreCount(laggingFollower)).as("the transfer is still in progress").isZero();
    cluster.ticks(60);
    assertThat(restoreCount(laggingFollower)).as("one snapshot was enough").isEqualTo(1);
    assertThat(laggingFollower.machine().commands())
        .isEqualTo(leader.machine().commands())
        .hasSize(COMMANDS + 100);
    propose(leader, 30);
    assertThat(leader.disk.image(TestCluster.GROUP).firstIndex()).isGreaterThanOrEqualTo(first);
  }

  @Test
  void closesAnUnusedSnapshotView() {
    cluster.drivers = config -> config.withTransfer(TestCluster.transfer(60));
    Node leader = startWithLaggingFollower();
    laggingFollower.start();
    cluster.ticks(40);
    assertThat(restoreCount(laggingFollower)).isEqualTo(1);
    assertThat(leader.machine().viewsClosed).isZero();
    cluster.ticks(60);
    assertThat(leader.machine().viewsClosed).isEqualTo(1);
    propose(leader, 60);
    assertThat(leader.machine().appliedIndex() - leader.disk.image(TestCluster.GROUP).firstIndex())
        .isLessThan(40);
  }

  @Test
  void servesSeveralFollowersFromOneView() {
    TestCluster fiveNodeCluster = new TestCluster(5);
    fiveNodeCluster.groups = group -> group.withCompaction(20, 1 << 30, 5);
    fiveNodeCluster.statesWriteThrough = true;
    Node leader = fiveNodeCluster.start().elect(1);
    fiveNodeCluster.node(4).crash();
    fiveNodeCluster.node(5).crash();
    IntStream.range(0, COMMANDS).forEach(i -> leader.propose("command number " + i));
    fiveNodeCluster.ticks(1);
    fiveNodeCluster.node(4).start();
    fiveNodeCluster.node(5).start();
    fiveNodeCluster.ticks(100);
    assertThat(leader.machine().viewsOpened).isEqualTo(1);
    assertThat(fiveNodeCluster.node(4).machine().commands()).isEqualTo(leader.machine().commands());
    assertThat(fiveNodeCluster.node(5).machine().commands()).isEqualTo(leader.machine().commands());
  }

  /** The first retry is due after 5 ticks, and the transfer times out after 100. */
  @ParameterizedTest
  @ValueSource(ints = {4, 6, 11, 23, 45})
  void slowLinkCarriesFewChunksTwice(int ticksPerChunk) {
    cluster.drivers = config -> config.withTransfer(TestCluster.transfer(100));
    Node leader = startWithLaggingFollower();
    Queue<Message> link = new ArrayDeque<>();
    cluster.lost = message -> message instanceof Message.SnapshotPart && link.add(message);
    int chunks = String.join("\n", leader.machine().commands()).length() / TestCluster.PART_BYTES;

    laggingFollower.start();
    for (int i = 0; i < chunks * 5 / 4; i++) {
      cluster.ticks(ticksPerChunk);
      if (!link.isEmpty()) {
        laggingFollower.driver().received(TestCluster.GROUP, link.remove());
        cluster.settle();
      }
    }

    assertThat(restoreCount(laggingFollower)).isOne();
    assertThat(laggingFollower.machine().commands()).isEqualTo(leader.machine().commands());
  }

  /** Two views of one state may differ in their bytes, for example in a timestamp. */
  @ParameterizedTest
  @ValueSource(ints = {0, 1, 50})
  void pausedFollowerNeverJoinsTheChunksOfTwoViews(int commandsDuringPause) {
    cluster.drivers = config -> config.withTransfer(TestCluster.transfer(60));
    Node leader = startWithLaggingFollower();
    laggingFollower.start();
    cluster.ticks(4);
    assertThat(parts()).isNotEmpty();

    laggingFollower.paused = true;
    cluster.ticks(200);
    propose(leader, commandsDuringPause);
    laggingFollower.paused = false;
    cluster.ticks(200);

    assertThat(laggingFollower.machine().commands()).isEqualTo(leader.machine().commands());
    assertThat(leader.machine().viewsOpened)
        .isEqualTo(laggingFollower.machine().stagings)
        .isEqualTo(leader.machine().viewsClosed);
  }

  /** A view may block the state machine, and the leader would then be replaced for not serving. */
  @Test
  void newLeaderAppliesItsFirstEntryBeforeItOpensAView() {
    Node first = startWithLaggingFollower();
    Node next = cluster.node(2);
    laggingFollower.start();
    cluster.ticks(2);
    cluster.lost = message -> message instanceof Message.AppendAccepted && message.to() == next.id;

    first.group().transferLeadership(next.id);
    cluster.ticks(5);
    assertThat(next.leads()).isTrue();
    assertThat(next.machine().viewsOpened).isZero();

    cluster.lost = _ -> false;
    cluster.ticks(2);
    assertThat(next.machine().viewsOpened).isOne();
  }
}
