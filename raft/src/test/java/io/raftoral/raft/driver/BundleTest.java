package io.raftoral.raft.driver;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.raft.ProposalResult.Reason;
import io.raftoral.raft.driver.Group.ProposalListener;
import io.raftoral.raft.driver.TestCluster.Node;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests bundles: commands that are proposed together and are valid only in one term. */
class BundleTest {
  /** Records the result of each command, in order. */
  private static class ResultRecorder implements ProposalListener {
    final List<String> results = new ArrayList<>();

    @Override
    public void appended(long term, long index) {
      results.add("term " + term);
    }

    @Override
    public void refused(Reason reason, long leader) {
      results.add(reason.name());
    }
  }

  private static ResultRecorder submit(Node node, long term, String... commands) {
    ResultRecorder recorder = new ResultRecorder();
    node.group()
        .propose(
            Stream.of(commands).map(command -> command.getBytes(UTF_8)).toList(), term, recorder);
    return recorder;
  }

  @Test
  void originatingFollowerIsNotifiedOfTheCommitImmediately() {
    TestCluster cluster = TestCluster.ofThree();
    Node leader = cluster.elect(1);
    long term = leader.status().term();
    for (int i = 0; i < 100; i++) {
      // Frequent entries make the leader delay its commit notifications.
      leader.propose("step " + i);
    }
    ResultRecorder recorder =
        new ResultRecorder() {
          @Override
          public long origin() {
            return 2;
          }
        };
    leader.group().propose(List.of("mine".getBytes(UTF_8)), term, recorder);
    while (!cluster.node(2).machine().commands().contains("mine")) {
      cluster.step();
    }
    assertThat(cluster.node(3).machine().commands()).doesNotContain("mine");
  }

  @Test
  void bundledCommandsAreAppendedInOrder() {
    TestCluster cluster = TestCluster.ofThree();
    Node leader = cluster.elect(1);
    long term = leader.status().term();
    ResultRecorder recorder = submit(leader, term, "a", "b", "c");
    cluster.settle();
    assertThat(recorder.results).containsExactly("term " + term, "term " + term, "term " + term);
    assertThat(cluster.node(2).machine().commands()).endsWith("a", "b", "c");
  }

  @Test
  void bundleForAnotherTermIsRejectedEvenAfterReelection() {
    TestCluster cluster = TestCluster.ofThree();
    Node leader = cluster.elect(1);
    long term = leader.status().term();
    leader.isolated = true;
    Node successor = cluster.elect();
    leader.isolated = false;
    cluster.ticks(15);
    successor.group().transferLeadership(1);
    cluster.ticks(3);
    assertThat(leader.leads()).isTrue();
    assertThat(leader.status().term()).isGreaterThan(term);

    ResultRecorder late = submit(leader, term, "late", "later");
    ResultRecorder early = submit(leader, leader.status().term() + 1, "early");
    ResultRecorder other = submit(leader, leader.status().term(), "x");
    cluster.settle();
    assertThat(late.results).containsExactly("NOT_LEADER", "NOT_LEADER");
    assertThat(early.results).containsExactly("NOT_LEADER");
    assertThat(other.results).containsExactly("term " + leader.status().term());
    assertThat(cluster.node(2).machine().commands())
        .doesNotContain("late", "later", "early")
        .endsWith("x");
  }

  @Test
  void wholeBundleIsRejectedIfOneCommandExceedsTheQuota() {
    TestCluster cluster = TestCluster.ofThree();
    Node leader = cluster.elect(1);
    int maxProposals = DriverConfig.defaults(1).limits().maxProposals();
    String[] tooManyCommands =
        Stream.generate(() -> "x").limit(maxProposals + 1L).toArray(String[]::new);
    ResultRecorder recorder = submit(leader, leader.status().term(), tooManyCommands);
    assertThat(recorder.results).hasSize(tooManyCommands.length).containsOnly("OVERLOADED");
    assertThat(submit(leader, leader.status().term(), "y").results).isEmpty();
    cluster.settle();
    assertThat(cluster.node(2).machine().commands()).endsWith("y").doesNotContain("x");
  }
}
