package io.raftoral.raft.driver;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.raft.driver.TestCluster.Node;
import io.raftoral.raft.message.Message;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The old leader returns while a second bootstrap has entries, but has committed none of them. */
@Timeout(60)
class InterruptedBootstrapTest {
  /** The message with which the old leader reaches the new logs. */
  enum Contact {
    HEARTBEAT,
    APPEND,
    SNAPSHOT
  }

  record Scenario(Contact contact, int oldCommands, int newCommands) {}

  static List<Scenario> scenarios() {
    List<Scenario> scenarios = new ArrayList<>();
    for (Contact contact : Contact.values()) {
      for (int oldCommands : List.of(1, 3, 12)) {
        for (int newCommands : List.of(0, 1, 3, 20)) {
          // After a restart, the old leader has to win an election.
          if (contact == Contact.HEARTBEAT || newCommands <= oldCommands) {
            scenarios.add(new Scenario(contact, oldCommands, newCommands));
          }
        }
      }
    }
    return scenarios;
  }

  @ParameterizedTest
  @MethodSource("scenarios")
  void aNodeAppliesTheOldLeadersCommandsOrStops(Scenario scenario) {
    TestCluster cluster = new TestCluster(3);
    cluster.statesWriteThrough = true;
    if (scenario.contact == Contact.SNAPSHOT) {
      cluster.groups = config -> config.withCompaction(2, 1 << 20, 0);
    }
    Node oldLeader = cluster.start().elect(3);
    for (int i = 0; i < scenario.oldCommands; i++) {
      oldLeader.propose("old " + i);
    }
    oldLeader.isolated = true;
    oldLeader.paused = true;
    bootstrapWithoutCommitting(cluster, scenario.newCommands);

    oldLeader.isolated = false;
    oldLeader.paused = false;
    if (scenario.contact != Contact.HEARTBEAT) {
      oldLeader.crashAndRestart();
    }
    Node follower = cluster.node(2);
    follower.crashAndRestart();
    cluster.lost = message -> message.from() == 2 && message instanceof Message.PreVoteRequest;
    cluster.ticks(5 * TestCluster.ELECTION);

    assertThat(follower.machine().commands()).noneMatch(command -> command.startsWith("new"));
    assertThat(oldLeader.failure).isNull();
    if (follower.failure == null) {
      assertThat(follower.machine().commands()).hasSize(scenario.oldCommands);
    } else {
      assertThat(follower.failure).hasMessageContaining("its directory aside");
      assertThat(scenario.newCommands > 0 || scenario.contact == Contact.HEARTBEAT).isTrue();
    }
  }

  /** Wipes nodes 1 and 2. Node 1 then leads, sends its commands to node 2, and crashes. */
  private static void bootstrapWithoutCommitting(TestCluster cluster, int commands) {
    for (long id = 1; id <= 2; id++) {
      cluster.node(id).loseData();
      cluster.node(id).start();
    }
    cluster.lost = message -> message instanceof Message.AppendRequest;
    Node leader = cluster.elect(1);
    for (int i = 0; i < commands; i++) {
      leader.propose("new " + i);
    }
    cluster.lost = message -> message instanceof Message.AppendAccepted;
    cluster.ticks(3);
    assertThat(cluster.node(2).disk.image(TestCluster.GROUP).lastIndex()).isEqualTo(1 + commands);
    leader.crash();
  }
}
