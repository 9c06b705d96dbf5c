package io.raftoral.workflow.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.IdReuse;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.engine.state.apply.Signals;
import io.raftoral.workflow.wire.Answer;
import io.raftoral.workflow.wire.Format;
import io.raftoral.workflow.wire.Request;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Children and messages during an upgrade, under overload, and with a chosen order of commands. */
class WorkflowInteractionTest extends QueueScenarios {
  private static final WorkflowCode<String, String> PARENT =
      (context, _) -> {
        context.receive("go", String.class);
        return context.startChild(CHILD, "c", "wait").result();
      };

  private static final WorkflowCode<String, String> SENDER =
      (context, _) -> {
        try {
          context.signal("c", "go", "!");
          return "sent";
        } catch (RefusedException refused) {
          return refused.code().name();
        }
      };

  @Test
  void runStartedBeforeTheUpgradeStillTerminatesItsChild() {
    TestCluster three = open(Format.FOURTH, type(PARENT), CHILD);
    accepted(three, start("w", "", null));
    upgrade(three);
    send(three, "go", "go", "", false);
    end(three, "w", false);
    assertThat(status(three, "c")).isEqualTo(RunStatus.TERMINATED);
    assertReplicasAgree(three);
  }

  @Test
  void cancellationThatOvertakesTheStartOfAChildReachesIt() {
    TestCluster three = open(Format.NEWEST, type(PARENT), CHILD);
    accepted(three, start("w", "", null));
    var _ =
        three
            .engine(1)
            .requests()
            .execute(new Request.Signal("w", "go", "go", json("null"), false));
    var _ = three.engine(1).requests().execute(new Request.Cancel("w", "stop", "stop", false));
    three.commit(1);
    three.deliver(1);
    three.runtime.runUntilIdle();
    three.settle();
    assertThat(status(three, "c")).isEqualTo(RunStatus.CANCELLED);
    assertThat(status(three, "w")).isEqualTo(RunStatus.CANCELLED);
    assertReplicasAgree(three);
  }

  @Test
  void signalWaitsUntilEveryMemberIsUpgraded() {
    TestCluster three = open(Format.FOURTH, type(SENDER), CHILD);
    three.submit("child", "c", "\"wait\"");
    accepted(three, start("w", "", null));
    three.advance(5_000);
    assertThat(three.describe(1, "w").journal()).isEmpty();
    upgrade(three);
    three.advance(1_000);
    assertThat(three.describe(1, "c").result()).isEqualTo("\"wait!\"");
    assertReplicasAgree(three);
  }

  @Test
  void updateWithStartIsRefusedInAMixedCluster() {
    TestCluster three = open(Format.FOURTH, type(PARENT), CHILD);
    assertThat(send(three, start("w", "", null).withUpdate("add", json("1"))).exceptionNow())
        .hasMessageContaining("with an update");
    assertThat(three.engine(1).views().describe("w")).isNull();
  }

  @Test
  void senderWaitsAMinuteForAFullInbox() {
    TestCluster three = open(Format.NEWEST, type(SENDER), CHILD);
    three.submit("child", "c", "\"wait\"");
    for (int i = 1; i <= Signals.MAX_PENDING; i++) {
      var _ =
          three
              .engine(1)
              .requests()
              .execute(new Request.Signal("c", requestId(), "unread", json("1"), false));
      if (i % 500 == 0) {
        three.settle();
      }
    }
    accepted(three, start("w", "", null));
    three.advance(55_000);
    assertThat(status(three, "w")).isEqualTo(RunStatus.RUNNING);
    three.advance(10_000);
    assertThat(three.describe(1, "w").result()).isEqualTo("\"OVERLOADED\"");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anotherClientsStartDoesNotAcknowledgeAnUncommittedMessage(boolean update) {
    TestCluster three = open(Format.NEWEST, type(PARENT), CHILD);
    Request.StartAgain plain = start("w", "", null);
    CompletableFuture<Answer> first = three.engine(1).requests().execute(plain);
    CompletableFuture<Answer> second =
        three
            .engine(1)
            .requests()
            .execute(
                new Request.StartAgain(
                    plain.start(), "second", IdReuse.NEVER, "add", json("1"), false, null, update));
    three.commit(1);
    three.deliver(1);
    assertThat(first).isCompleted();
    assertThat(second).isNotDone();
    three.settle();
    assertThat(second).isCompleted();
  }
}
