package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.internal.engine.cluster.GroupClockTest;
import io.raftoral.workflow.internal.engine.state.model.Epoch;
import io.raftoral.workflow.internal.engine.task.TaskBoard;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.internal.wire.TaskExecution;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class WithdrawnOfferTest {
  /** A body's thread may still be encrypting the input when its run moves to another node. */
  @Test
  @SuppressWarnings("NullAway") // nothing is leased, so the owner and the context are not used
  void aLateBodyDoesNotOfferItsTaskAgain() {
    TaskBoard board = new TaskBoard(new GroupClockTest.Times(), "n1", () -> 0, null, _ -> {});
    TaskBoard.Offer offer = board.offer("render", "w", 0, () -> {});
    offer.withdraw(true);

    var execution = new TaskExecution("", new byte[0], new byte[0], null, "", Map.of(), 1);
    offer.start(execution, 0, Epoch.NONE, () -> {});

    assertThat(board.serve(new Request.AwaitTasks("n1", "worker", List.of("render")))).isNotDone();
    offer.withdraw(true);
    assertThat(board.isEmpty()).isTrue();
  }
}
