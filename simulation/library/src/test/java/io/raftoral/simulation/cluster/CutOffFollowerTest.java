package io.raftoral.simulation.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.IdReuse;
import io.raftoral.workflow.NodeProblem;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** A follower loses its link to the leader, but still reaches the third node. */
class CutOffFollowerTest {
  private static final WorkflowType<Long, Long> ECHO =
      WorkflowType.of("echo", 1, Long.class, Long.class, (_, input) -> input);

  private final RestorableCluster cluster = new RestorableCluster(1, true, ECHO).start();
  private final int leader = cluster.leader();
  private final int follower = 1 + leader % 3;

  private void cutOff(boolean avoid) {
    for (int node = 1; node <= 3; node++) {
      cluster.engine(node).setAvoidSlowNodes(avoid);
      cluster.engine(node).startProbes();
      cluster.announce(node);
    }
    cluster.run(500);
    cluster.control.cut(leader, follower, true);
    cluster.control.cut(follower, leader, true);
    cluster.run(8_000);
  }

  private Answer ask(Request request) {
    CompletableFuture<Answer> response = cluster.control.serve(follower, request, false, 500);
    cluster.await("a response", response::isDone);
    return response.join();
  }

  @Test
  void withoutTheSwitchItIsNamedAndDeliversResults() {
    cutOff(false);
    cluster.client.start(ECHO, "a", 7L);
    assertThat(ask(new Request.AwaitEnd("a", Request.AwaitEnd.ANY)))
        .isInstanceOf(Answer.Completed.class);
    assertThat(cluster.engine(1 + follower % 3).ownership().slowNodes().impaired())
        .singleElement()
        .matches(each -> each.node().equals("n" + follower) && each.cause().equals("replication"));
    assertThat(cluster.engine(follower).healthChecks().problems()).isEmpty();
  }

  @Test
  void afterAReuseThatItMissedItRelaysTheLatestResultAndKnowsOnlyTheEarlierOne() {
    cluster.disableInstantRouting();
    long first = cluster.client.start(ECHO, "a", 7L).startedRun();
    cutOff(false);
    cluster.client.start(ECHO, "a", 8L, StartOptions.DEFAULT.withIdReuse(IdReuse.IF_ENDED));
    assertThat(resultOf(Request.AwaitEnd.ANY)).containsExactly('8');
    assertThat(resultOf(first)).containsExactly('7');

    cluster.control.kill(1 + follower % 3);
    assertThat(ask(new Request.AwaitEnd("a"))).isInstanceOf(Answer.StillRunning.class);
    assertThat(resultOf(first)).containsExactly('7');
  }

  private byte[] resultOf(long run) {
    return ((Answer.Completed) ask(new Request.AwaitEnd("a", run))).resultJson();
  }

  @Test
  void withTheSwitchItRelaysRequestsAndIsUnreadyOnlyWhileAPeerCanServe() {
    cutOff(true);
    for (String id : List.of("a", "b", "c", "d", "e", "f")) {
      assertThat(ask(new Request.Start("echo", 1, id, new byte[] {'7'})))
          .isInstanceOf(Answer.Started.class);
      assertThat(ask(new Request.Describe(id))).isInstanceOf(Answer.Described.class);
    }
    assertThat(cluster.engine(follower).healthChecks().problems())
        .extracting(NodeProblem::kind)
        .containsExactly("slow-node", "not-serving");
    cluster.control.kill(1 + follower % 3);
    cluster.run(4_000);
    assertThat(cluster.engine(follower).healthChecks().problems()).isEmpty();
  }
}
