package io.raftoral.workflow.internal.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.ClusterStatus;
import io.raftoral.workflow.internal.client.ClientCodec;
import io.raftoral.workflow.internal.client.Deadline;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Node n1 is cut off from the leader, and n2 is up to date. */
class ReadRelayTest extends RequestServerFixture {
  @Test
  void aWaitThatBeganEarlierIsRelayedUntilThePeerHasAResponse() throws Exception {
    replica.knows("id");
    CompletableFuture<Answer> wait =
        server.serve(new Request.AwaitEnd("id", 1), false, Deadline.after(LONG));
    others.add(() -> bytes(new Answer.StillRunning()));
    others.add(() -> refusal(Answer.Refusal.OVERLOADED));
    others.add(() -> refusal(Answer.Refusal.UNKNOWN_WORKFLOW));
    replica.relay = 2;
    server.relayPendingReads();
    assertRefused(wait.get(60, TimeUnit.SECONDS), Answer.Refusal.UNKNOWN_WORKFLOW);
    assertThat(forwarded).hasSize(3).allMatch(ClientCodec.Call::relayed);
  }

  @Test
  @Tag("long")
  void theClusterStatusComesFromThePeerIfItResponds() throws Exception {
    replica.relay = 2;
    Answer view = new Answer.Cluster(new ClusterStatus("c", List.of(status("n3")), ""));
    for (int i = 0; i < 3; i++) {
      others.add(() -> bytes(view));
    }
    assertThat(ask(new Request.AskCluster(true), LONG)).isEqualTo(view);
    others.clear();
    assertThat(((Answer.Cluster) ask(new Request.AskCluster(true), LONG)).status().nodes())
        .hasSize(3);
  }
}
