package io.raftoral.workflow.internal.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.proto.Roster;
import io.raftoral.workflow.Tasks;
import io.raftoral.workflow.Worker;
import io.raftoral.workflow.internal.payload.Envelopes;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/**
 * Tests how {@link ProtocolTasks} reacts when a node answers its long poll because tasks are
 * waiting (a wake-up). Unless a {@code take} call is in progress, it declines the wake-up by
 * sending a request that takes no tasks, so that the node wakes another worker.
 */
class ProtocolTasksTest {
  private final CompletableFuture<Answer> poll = new CompletableFuture<>();
  private final List<Request.ExchangeTasks> exchanges = new ArrayList<>();
  private final Tasks tasks =
      new ProtocolTasks(new OneNode(), Envelopes.NONE, Duration.ofSeconds(1));

  /** A node that responds to the first poll when the test says so, and to no later poll. */
  private final class OneNode implements Requester {
    @Override
    public Answer ask(Request request, Deadline deadline) {
      Roster.Node node = new Roster.Node(1, "n1", "n1", Roster.Standing.VOTER);
      return new Answer.Members(new Roster(1, List.of(node)), Map.of(), "");
    }

    @Override
    public CompletableFuture<Answer> askNode(String address, Request request, long timeoutMs) {
      if (request instanceof Request.ExchangeTasks exchange) {
        exchanges.add(exchange);
        return CompletableFuture.completedFuture(new Answer.TaskBatch(List.of(), Map.of(), false));
      }
      return exchanges.isEmpty() ? poll : new CompletableFuture<>();
    }

    @Override
    public void close() {}
  }

  private List<Tasks.Execution> take() {
    return tasks.take("w1", List.of("render"), 1, Worker.DEFAULT_LEASE, Duration.ZERO, () -> true);
  }

  @Test
  void aWakeUpWithoutAPendingTakeIsDeclined() {
    assertThat(take()).isEmpty();
    poll.complete(new Answer.Accepted());

    assertThat(exchanges)
        .singleElement()
        .satisfies(exchange -> {
          assertThat(exchange.worker()).isEqualTo("w1");
          assertThat(exchange.names()).containsExactly("render");
          assertThat(exchange.takeId()).isEmpty();
        });
  }

  @Test
  void aWakeUpDuringATakeIsNotDeclined() {
    poll.complete(new Answer.Accepted());
    assertThat(take()).isEmpty();

    assertThat(exchanges).extracting(Request.ExchangeTasks::max).containsExactly(1);
  }

  @Test
  void aPollThatTimesOutIsNotDeclined() {
    assertThat(take()).isEmpty();
    poll.complete(new Answer.StillRunning());

    assertThat(exchanges).isEmpty();
  }
}
