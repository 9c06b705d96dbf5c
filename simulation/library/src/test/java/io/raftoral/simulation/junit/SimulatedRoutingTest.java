package io.raftoral.simulation.junit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.simulation.cluster.ClusterControl;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The production request server on the nodes of a simulated cluster. */
class SimulatedRoutingTest {
  private static final WorkflowType<String, String> ECHO =
      WorkflowType.of("echo", 1, String.class, String.class, (_, text) -> text);

  private static final WorkflowType<String, String> RECEIVE =
      WorkflowType.of(
          "receive",
          1,
          String.class,
          String.class,
          (context, _) -> context.receive("go", String.class));

  @RegisterExtension
  final SimulatedCluster cluster =
      SimulatedCluster.of(3).owners(Owners.EVERY_NODE).register(ECHO).register(RECEIVE).build();

  @Test
  void everyNodeRoutesAStartToEveryOwner() {
    for (int node = 1; node <= 3; node++) {
      for (int owner = 1; owner <= 3; owner++) {
        assertThat(startAt(node, idOwnedBy(owner, "from" + node)))
            .isInstanceOf(Answer.Started.class);
      }
    }
  }

  @Test
  void theLeaderRelaysACommandForAnUnreachableOwner() {
    String id = idOwnedBy(follower(1), "w");
    cluster.session().control().cut(follower(0), follower(1), true);

    assertThat(startAt(follower(0), id)).isInstanceOf(Answer.Started.class);
  }

  @Test
  void aLostResponseIsAnUnknownOutcome() {
    String id = idOwnedBy(follower(1), "w");
    cluster.session().control().cut(follower(1), follower(0), true);

    assertThat(((Answer.Refused) startAt(follower(0), id)).refusal())
        .isEqualTo(Answer.Refusal.OUTCOME_UNKNOWN);
    assertThat(cluster.client().handle(id, String.class).result()).isEqualTo("a");
  }

  @Test
  void aClientsReadTakesNoTimeAndNeedsNoQuorum() {
    String id = idOwnedBy(cluster.session().control().active(), "w");
    cluster.start(ECHO, id, "a").result();
    cluster.partition(cluster.leader());
    long beforeNanos = cluster.session().control().nowNanos();

    assertThat(cluster.client().describe(id).summary().workflowId()).isEqualTo(id);
    assertThat(cluster.session().control().nowNanos()).isEqualTo(beforeNanos);
  }

  @Test
  void aClientMayAwaitARunThatHasYetToStart() {
    var _ = cluster.session().control().serve(1, start("later"), false, 1_000);

    assertThat(cluster.client().handle("later", String.class).result()).isEqualTo("a");
  }

  @ParameterizedTest
  @ValueSource(ints = {5, Session.SNAPSHOT_ENTRIES})
  void aFormerOwnerNeverRefusesASignalThatWasExecuted(int snapshotEntries) {
    for (int cutAfterMicros : List.of(0, 500, 1_000, 1_500)) {
      cluster.open(snapshotEntries);
      ClusterControl control = cluster.session().control();
      int owner = follower(0);
      String id = idOwnedBy(owner, "w");
      SimulatedRun<String> run = cluster.start(RECEIVE, id, "");
      cluster.session().runFor(Duration.ofMillis(100), () -> false);
      Request signal = new Request.Signal(id, "s", "go", "\"a\"".getBytes(UTF_8), false);
      CompletableFuture<Answer> response = control.serve(owner, signal, true, 60_000);
      cluster.session().runFor(Duration.ofNanos(cutAfterMicros * 1_000L), () -> false);
      control.cut(control.active(), owner, true);
      assertThat(run.result()).isEqualTo("a");
      for (int i = 0; i < 20; i++) {
        cluster.start(ECHO, "filler" + i, "a").result();
      }
      cluster.heal();
      cluster.session().await("the response", response::isDone);

      if (response.resultNow() instanceof Answer.Refused refused) {
        assertThat(refused.refusal())
            .as("cut after %d microseconds", cutAfterMicros)
            .isEqualTo(Answer.Refusal.OUTCOME_UNKNOWN);
      }
    }
  }

  private int follower(int index) {
    return (cluster.session().control().active() + index) % 3 + 1;
  }

  private String idOwnedBy(int node, String prefix) {
    return IntStream.range(0, 100)
        .mapToObj(i -> prefix + "-" + i)
        .filter(id -> cluster.ownerOf(id) == node)
        .findFirst()
        .orElseThrow();
  }

  private static Request start(String id) {
    return new Request.Start("echo", 1, id, "\"a\"".getBytes(UTF_8));
  }

  private Answer startAt(int node, String id) {
    CompletableFuture<Answer> response =
        cluster.session().control().serve(node, start(id), false, 1_000);
    cluster.session().runFor(Duration.ofSeconds(2), response::isDone);
    return response.resultNow();
  }
}
