package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.IdReuse;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.internal.engine.state.apply.Signals;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests child workflows, signals and updates under overload, and with a chosen order of commands.
 */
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
  void cancellationThatOvertakesTheStartOfAChildReachesIt() {
    TestCluster threeNodes = three(type(PARENT), CHILD);
    accepted(threeNodes, start("w", "", null));
    var _ =
        threeNodes
            .engine(1)
            .requests()
            .execute(new Request.Signal("w", "go", "go", json("null"), false));
    var _ = threeNodes.engine(1).requests().execute(new Request.Cancel("w", "stop", "stop", false));
    threeNodes.commit(1);
    threeNodes.deliver(1);
    threeNodes.runtime.runUntilIdle();
    threeNodes.settle();
    assertThat(status(threeNodes, "c")).isEqualTo(RunStatus.CANCELLED);
    assertThat(status(threeNodes, "w")).isEqualTo(RunStatus.CANCELLED);
    assertReplicasAgree(threeNodes);
  }

  @Test
  void senderWaitsAMinuteForAFullInbox() {
    TestCluster threeNodes = three(type(SENDER), CHILD);
    threeNodes.submit("child", "c", "\"wait\"");
    for (int i = 1; i <= Signals.MAX_PENDING; i++) {
      var _ =
          threeNodes
              .engine(1)
              .requests()
              .execute(new Request.Signal("c", requestId(), "unread", json("1"), false));
      if (i % 500 == 0) {
        threeNodes.settle();
      }
    }
    accepted(threeNodes, start("w", "", null));
    threeNodes.advance(55_000);
    assertThat(status(threeNodes, "w")).isEqualTo(RunStatus.RUNNING);
    threeNodes.advance(10_000);
    assertThat(threeNodes.describe(1, "w").result()).isEqualTo("\"OVERLOADED\"");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anotherClientsStartDoesNotAcknowledgeAnUncommittedMessage(boolean update) {
    TestCluster threeNodes = three(type(PARENT), CHILD);
    Request.StartAgain plain = start("w", "", null);
    CompletableFuture<Answer> first = threeNodes.engine(1).requests().execute(plain);
    CompletableFuture<Answer> second =
        threeNodes
            .engine(1)
            .requests()
            .execute(
                new Request.StartAgain(
                    plain.start(), "second", IdReuse.NEVER, "add", json("1"), false, null, update));
    threeNodes.commit(1);
    threeNodes.deliver(1);
    assertThat(first).isCompleted();
    assertThat(second).isNotDone();
    threeNodes.settle();
    assertThat(second).isCompleted();
  }
}
