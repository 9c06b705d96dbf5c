package io.raftoral.workflow.internal.engine;

import static io.raftoral.workflow.internal.engine.DeployedCluster.json;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.IdReuse;
import io.raftoral.workflow.LaterSignals;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.wire.Request;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A restarted run keeps its own children and completions, and gets nobody else's. */
class RestartedParentTest {
  private final OutageCluster cluster = new OutageCluster();
  private final List<String> tokens = new ArrayList<>();

  /** Returns its input. If that starts with "loop", it continues as new until it is told to end. */
  private final WorkflowType<String, String> child =
      RacingCluster.type(
          "child",
          (context, input) ->
              input.startsWith("loop") && !context.receive("next", String.class).equals("end")
                  ? context.continueAsNew(input + "+")
                  : input);

  private void run(WorkflowCode<String, String> parent) {
    cluster.run(child, RacingCluster.type(parent));
    cluster.down.clear();
  }

  private void signal(String id, String name, String value) {
    cluster.client.handle(id).signal(name, value);
    cluster.racing.finish();
  }

  private void reuse(String id, String type, String input) {
    cluster.racing.propose(
        new Request.StartAgain(
            new Request.Start(type, 1, id, json("'" + input + "'")),
            cluster.racing.deployed.nextRequestId(),
            IdReuse.IF_ENDED,
            "",
            new byte[0],
            false,
            null));
    cluster.racing.finish();
  }

  @Test
  void aRunThatHasReusedAChildsIdIsNotTakenForTheChild() {
    run((context, _) -> {
      var own = context.startChild(child, "c", "own");
      cluster.step(context, "charge").call();
      return own.result();
    });
    reuse("c", "child", "stranger");
    cluster.client.retryStep("w", "");

    cluster.racing.assertResult("own");
  }

  @Test
  void aRunThatHasReusedAChildsIdGetsNoMessageForTheChild() {
    run((context, _) -> {
      var own = context.startChild(child, "c", "own");
      cluster.step(context, "charge").call();
      own.cancel("no longer needed");
      return "";
    });
    reuse("c", "child", "loop");
    cluster.client.retryStep("w", "");
    cluster.racing.finish();

    assertThat(cluster.client.describe("c").summary().status()).isEqualTo(RunStatus.RUNNING);
  }

  @Test
  void aRunThatHasReusedAChildsIdDoesNotHideItsCancellation() {
    run((context, _) -> {
      var own = context.startChild(child, "c", "loop");
      cluster.step(context, "charge").call();
      return own.result();
    });
    reuse("c", "child", "stranger");

    assertThatThrownBy(() -> cluster.client.retryStep("w", ""))
        .hasMessageContaining("that child was cancelled");
  }

  @Test
  void aChildOfAnEarlierLineageIsNotTakenOver() {
    run((context, input) ->
        input.isEmpty()
            ? context.startChild(child, "c", "earlier").result()
            : context.receive("go", String.class) + context.child("c", String.class).result());
    reuse("w", "w", "second");
    cluster.client.restart("w", 0);
    signal("w", "go", "");

    assertThat(cluster.racing.run().failureMessage())
        .contains("a run that this one has not started");
  }

  @ParameterizedTest
  @CsvSource({"1, 1", "1, 3", "2, 1"})
  void aChildThatContinuesAsNewAfterTheRestartIsAdopted(int restarts, int continuations) {
    run((context, _) -> {
      context.receive("go", String.class);
      return context.startChild(child, "c", "loop").result();
    });
    signal("w", "go", "");
    for (int i = 0; i < restarts; i++) {
      cluster.client.restart("w", 0, LaterSignals.DROP, "restart" + i);
    }
    for (int i = 0; i < continuations; i++) {
      signal("c", "next", "");
    }
    signal("w", "go", "");
    signal("c", "next", "end");

    cluster.racing.assertResult("loop" + "+".repeat(continuations));
    assertThat(cluster.warnings()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"2, 0", "2, 1", "3, 0", "3, 1", "3, 2"})
  void aChildIsAdoptedAlthoughTheRunsBetweenTheRestartsAreDeleted(int restarts, int startedAfter) {
    run((context, _) -> {
      context.receive("go", String.class);
      return context.startChild(child, "c", "loop").result();
    });
    List<Long> restarted = new ArrayList<>();
    for (int i = 0; i < restarts; i++) {
      if (i == startedAfter) {
        signal("w", "go", "");
      }
      restarted.add(cluster.client.describe("w").summary().run());
      cluster.client.restart("w", 0, LaterSignals.DROP, "restart" + i);
    }
    for (long run : restarted.subList(1, restarts)) {
      assertThat(cluster.client.delete("w", run)).isTrue();
    }
    signal("w", "go", "");
    signal("c", "next", "end");

    cluster.racing.assertResult("loop");
    assertThat(cluster.warnings()).isEmpty();
  }

  /** Publishes a token, and returns the response once it is told to. */
  private long runUntilAnswered() {
    run((context, _) -> {
      var reply = context.completion("reply", String.class);
      String token = reply.token();
      context.sideEffect("publish", Boolean.class, _ -> tokens.add(token)).call();
      return reply.await(Duration.ofDays(1)).orElse("late") + context.receive("go", String.class);
    });
    long wait = cluster.client.history("w", "", 100).entries().getLast().position();
    cluster.client.complete(tokens.getFirst(), "yes");
    cluster.racing.finish();
    return wait;
  }

  private void assertResponseRefused(RefusedException.Code code) {
    assertThatThrownBy(() -> cluster.client.complete(tokens.getFirst(), "other"))
        .isInstanceOfSatisfying(
            RefusedException.class, refused -> assertThat(refused.code()).isEqualTo(code));
  }

  @ParameterizedTest
  @CsvSource({"no, 1", "yes, 1", "no, 2"})
  void aCompletionWhoseResponseWasDroppedAcceptsAnother(String response, int restarts) {
    long wait = runUntilAnswered();
    for (int i = 0; i < restarts; i++) {
      cluster.client.restart("w", wait, LaterSignals.DROP, "restart" + i);
    }
    cluster.client.complete(tokens.getFirst(), response);
    assertResponseRefused(RefusedException.Code.ID_IN_USE);
    signal("w", "go", "");

    cluster.racing.assertResult(response);
  }

  @ParameterizedTest
  @CsvSource({"0, DELIVER_AGAIN", "1, DROP"})
  void aResponseThatTheRestartKeepsRemainsTheFirst(int laterPositions, LaterSignals later) {
    cluster.client.restart("w", runUntilAnswered() + laterPositions, later, "restart");
    assertResponseRefused(RefusedException.Code.ID_IN_USE);
    signal("w", "go", "");

    cluster.racing.assertResult("yes");
  }

  @Test
  void aReopenedCompletionEndsWithItsToken() {
    cluster.client.restart("w", runUntilAnswered(), LaterSignals.DROP, "first");
    cluster.client.restart("w", 0, LaterSignals.DROP, "second");
    assertResponseRefused(RefusedException.Code.RUN_ENDED);
  }
}
