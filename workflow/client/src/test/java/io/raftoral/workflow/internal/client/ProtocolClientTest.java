package io.raftoral.workflow.internal.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunPage;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunSummary;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;

class ProtocolClientTest {
  /** How many runs the node looks at for each request. */
  private static final int RUNS_PER_REQUEST = 10;

  private final List<Integer> requestedPageSizes = new ArrayList<>();

  /** Simulates a node that lists the runs numbered 0 to 99, of which the last fifteen match. */
  private RunPage node(RunFilter filter) {
    requestedPageSizes.add(filter.pageSize());
    int from = filter.pageToken().isEmpty() ? 0 : Integer.parseInt(filter.pageToken());
    List<RunSummary> found =
        IntStream.range(from, Math.min(100, from + RUNS_PER_REQUEST))
            .filter(run -> run >= 85)
            .limit(filter.pageSize())
            .mapToObj(ProtocolClientTest::run)
            .toList();
    int next =
        found.size() == filter.pageSize()
            ? (int) found.getLast().run() + 1
            : from + RUNS_PER_REQUEST;
    return new RunPage(found, next < 100 ? String.valueOf(next) : "");
  }

  private static RunSummary run(int run) {
    return new RunSummary(
        "w" + run, run, "t", 1, RunStatus.RUNNING, Instant.EPOCH, null, 0, null, 0);
  }

  private RunPage list(int pageSize, String token, Duration time) {
    return ProtocolClient.fullPage(
        RunFilter.ALL.withPageSize(pageSize).withPageToken(token), time, this::node);
  }

  @Test
  void aPageIsFilledEvenIfTheFirstResponseIsEmpty() {
    RunPage first = list(8, "", Duration.ofDays(1));
    assertThat(first.runs())
        .extracting(RunSummary::run)
        .containsExactly(85L, 86L, 87L, 88L, 89L, 90L, 91L, 92L);
    assertThat(requestedPageSizes).endsWith(8, 3);
    RunPage last = list(8, first.nextPageToken(), Duration.ofDays(1));
    assertThat(last.runs()).hasSize(7);
    assertThat(last.nextPageToken()).isEmpty();
  }

  @Test
  void aSearchThatTimesOutReturnsAContinuationToken() {
    RunPage page = list(8, "", Duration.ZERO);
    assertThat(page.runs()).isEmpty();
    assertThat(page.nextPageToken()).isEqualTo("10");
  }

  /** A null ID must not be reported as a node failure. */
  @Test
  @SuppressWarnings("NullAway") // deliberately passes null
  void nullArgumentsAreRejectedByNameBeforeSending() {
    Requester failingRequester =
        new Requester() {
          @Override
          public Answer ask(Request request, Deadline deadline) {
            throw new AssertionError(request + " was sent");
          }

          @Override
          public void close() {}
        };
    RaftoralClient client =
        new ProtocolClient(failingRequester, Duration.ofSeconds(1), List.of(), null);
    Map<String, ThrowingCallable> calls =
        Map.of(
            "workflowId must not be null", () -> client.start("order", null, "{}"),
            "type must not be null", () -> client.start((String) null, "o-1", "{}"),
            "name must not be null", () -> client.signal("o-1", null, "r-1", "{}"),
            "requestId must not be null", () -> client.signal("o-1", "paid", null, "{}"),
            "reason must not be null", () -> client.cancel("o-1", null, "r-1"));
    calls.forEach((message, call) ->
        assertThatThrownBy(call)
            .isInstanceOf(NullPointerException.class)
            .hasMessageStartingWith(message));
    assertThatThrownBy(() -> client.describe(null))
        .hasMessageStartingWith("workflowId must not be null");
    assertThatThrownBy(
            () -> client.start("order", null, "{}", StartOptions.DEFAULT.withRequestId("r")))
        .hasMessageStartingWith("workflowId must not be null");
  }
}
