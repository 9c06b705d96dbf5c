package io.raftoral.raft.driver;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.raft.driver.TestCluster.Node;
import io.raftoral.raft.message.Message;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * A member that knows of no commit crashes between writing its first snapshot's state and its log.
 * It must still tell its own group from a later one.
 */
@Timeout(60)
class FirstSnapshotCrashTest {
  private static final long MEMBER = 3;
  private static final List<String> COMMANDS = List.of("a", "b", "c", "d", "e", "f");

  /** The member's part in the bootstrap. */
  enum Past {
    ABSENT,
    VOTED,
    /** It has the group's first entry, whose term precedes the snapshot's. */
    FIRST_ENTRY,
    /** It won an earlier election, but replicated nothing. */
    RIVAL_ENTRY
  }

  /**
   * A history of the member.
   *
   * @param idleTicks how long all nodes ran before the first election
   */
  record Scenario(Past past, int idleTicks) {}

  static List<Scenario> scenarios() {
    List<Scenario> scenarios = new ArrayList<>();
    for (int idleTicks : List.of(0, 20, 200)) {
      for (Past past : Past.values()) {
        scenarios.add(new Scenario(past, idleTicks));
      }
    }
    return scenarios;
  }

  @ParameterizedTest
  @MethodSource("scenarios")
  void theMemberRejoinsItsGroup(Scenario scenario) {
    TestCluster cluster = crashDuringFirstSnapshot(scenario);
    Node member = cluster.node(MEMBER);

    member.start();
    cluster.ticks(TestCluster.ELECTION);
    cluster.elect().propose("g");
    cluster.ticks(TestCluster.ELECTION);

    assertThat(member.failure).isNull();
    assertThat(member.machine().commands()).containsExactly("a", "b", "c", "d", "e", "f", "g");
  }

  @ParameterizedTest
  @MethodSource("scenarios")
  void theMemberKeepsItsDataIfTheOthersBootstrapAgain(Scenario scenario) {
    TestCluster cluster = crashDuringFirstSnapshot(scenario);
    Node member = cluster.node(MEMBER);
    List<String> installed = List.copyOf(member.machine().commands());
    for (long id = 1; id < MEMBER; id++) {
      cluster.node(id).loseData();
      cluster.node(id).start();
    }
    Node leader = cluster.elect();
    for (int i = 0; i < 10; i++) {
      leader.propose("new " + i);
    }

    member.start();
    cluster.ticks(3 * TestCluster.ELECTION);

    assertThat(member.machine().commands()).isEqualTo(installed);
    assertThat(member.failure).hasMessageContaining("belongs to the earlier group");
  }

  private static TestCluster crashDuringFirstSnapshot(Scenario scenario) {
    TestCluster cluster = new TestCluster(3);
    cluster.statesWriteThrough = true;
    cluster.groups = config -> config.withCompaction(4, 1 << 20, 0);
    cluster.lost = _ -> true;
    cluster.start().ticks(scenario.idleTicks);
    Node member = cluster.node(MEMBER);
    if (scenario.past == Past.RIVAL_ENTRY) {
      cluster.lost = m -> m instanceof Message.AppendRequest || m instanceof Message.Heartbeat;
      cluster.elect(MEMBER);
    }
    member.isolated = scenario.past == Past.ABSENT || scenario.past == Past.RIVAL_ENTRY;
    boolean getsEntry = scenario.past == Past.FIRST_ENTRY;
    cluster.lost =
        message ->
            message.to() == MEMBER
                && switch (message) {
                  case Message.AppendRequest m -> !getsEntry || m.commit() > 0;
                  case Message.Heartbeat _ -> getsEntry;
                  default -> false;
                };
    Node leader = cluster.elect(1);
    member.isolated = scenario.past == Past.RIVAL_ENTRY;
    cluster.ticks(5);

    member.isolated = true;
    if (getsEntry) {
      leader.crashAndRestart();
      leader = cluster.elect();
    }
    for (String command : COMMANDS) {
      leader.propose(command);
      cluster.ticks(5);
    }
    member.isolated = false;
    cluster.lost = m -> m.to() == MEMBER && m instanceof Message.AppendRequest;
    for (int steps = 0; member.machine().commands().isEmpty(); steps++) {
      assertThat(steps).isLessThan(50 * TestCluster.ELECTION);
      if (!cluster.tryStep()) {
        cluster.all().forEach(Node::tick);
      }
    }
    assertThat(member.disk.image(TestCluster.GROUP).lastIndex()).isLessThan(2);
    assertThat(member.disk.image(TestCluster.GROUP).hardState().commit()).isZero();
    member.crash();
    cluster.lost = _ -> false;
    return cluster;
  }
}
