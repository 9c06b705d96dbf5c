package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunMatches;
import io.raftoral.workflow.RunSearch;
import io.raftoral.workflow.VariableCondition.Comparison;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Searches match exactly, even where the index shortens or normalizes values. */
class ExactSearchTest {
  record Order(int day, String error) {}

  private static final WorkflowType<Order, String> ORDER =
      WorkflowType.<Order, String>of(
              "order",
              1,
              Order.class,
              String.class,
              (context, order) -> {
                if (order.error().equals("later")) {
                  context.sleep(Duration.ofHours(1));
                }
                if (order.error().equals("retry")) {
                  return context
                      .<String>sideEffect(
                          "pay",
                          String.class,
                          _ -> {
                            throw new IllegalStateException("down");
                          })
                      .withTimeout(Duration.ofHours(1))
                      .withRetry(RetryPolicy.exponential(3, Duration.ofSeconds(30)))
                      .call();
                }
                throw new IllegalStateException(order.error());
              })
          .withSearchable("day", "error");

  private final TestCluster cluster = TestCluster.of(1, ORDER);

  private void startFailingOrders(int from, int to, IntFunction<String> error) {
    cluster.elect(1);
    cluster.settle();
    for (int day = from; day < to; day++) {
      cluster.submit(
          "order", "" + day, "{\"day\":" + day + ",\"error\":\"" + error.apply(day) + "\"}");
      cluster.settle();
    }
  }

  private RunMatches search(RunSearch search) {
    return ((Answer.Matches) cluster.engine(1).views().answer(new Request.Search(search))).page();
  }

  private void assertFinds(String failure, String... ids) {
    RunMatches page = search(RunSearch.ALL.withFailure(failure).withGroupBy("day"));
    assertThat(page.matches().stream().map(match -> match.run().workflowId()))
        .as(failure)
        .containsExactlyInAnyOrder(ids);
    assertThat(page.total()).isEqualTo(ids.length);
    assertThat(page.groups()).hasSize(ids.length);
  }

  @Test
  void numbersIdsAndTheEndsOfLongMessagesAreMatchedExactly() {
    List<String> errors =
        List.of(
            "HTTP 402",
            "HTTP 503",
            "HTTP 4021",
            "order 550e8400-e29b-41d4-a716-446655440000 (try 2)",
            "x".repeat(300) + " declined",
            "x".repeat(300) + " expired",
            "ticket #12");
    startFailingOrders(0, errors.size(), errors::get);

    assertFinds("http 402", "0");
    assertFinds("02");
    assertFinds("HTTP #", "0", "1", "2");
    assertFinds("550e8400-e29b", "3");
    assertFinds("order # (try 2)", "3");
    assertFinds("order # (try 3)");
    assertFinds("declined", "4");
    assertFinds("#12", "6");
    for (RunMatches.FailureCount group : search(RunSearch.ALL).failures()) {
      assertThat(search(RunSearch.ALL.withFailure(group.failure())).total())
          .isEqualTo(group.runs());
    }
  }

  @Test
  @Tag("long")
  void groupingReturnsAll365GroupsAndReportsTruncationOfLargerResults() {
    startFailingOrders(0, 365, _ -> "declined");
    RunMatches year = search(RunSearch.ALL.withGroupBy("day"));
    assertThat(year.groups()).hasSize(365);
    assertThat(year.groupsTruncated()).isFalse();
    assertThat(year.failuresTruncated()).isFalse();

    startFailingOrders(365, 1_001, day -> "x".repeat(day % 60));
    RunMatches more = search(RunSearch.ALL.withGroupBy("day"));
    assertThat(more.groupsTruncated()).isTrue();
    assertThat(more.failuresTruncated()).isTrue();
    assertThat(more.failures()).hasSize(50);
    assertThat(more.failures().stream().mapToLong(RunMatches.FailureCount::runs).sum())
        .isEqualTo(1_001);
  }

  private List<String> ids(RunSearch search) {
    return search(search).matches().stream().map(match -> match.run().workflowId()).toList();
  }

  private List<String> idsWhere(Comparison comparison, String json) {
    return ids(RunSearch.ALL.withFilter(RunFilter.ALL.where("error", comparison, json)));
  }

  @Test
  void longStringsThatDifferOnlyAtTheirEndsAreDifferent() {
    String start = "x".repeat(200);
    startFailingOrders(0, 3, day -> start + "y".repeat(day));

    assertThat(idsWhere(Comparison.EQUAL, '"' + start + '"')).containsExactly("0");
    assertThat(idsWhere(Comparison.GREATER, '"' + start + '"')).containsExactly("2", "1");
    String longer = '"' + start + "y\"";
    assertThat(idsWhere(Comparison.EQUAL, longer)).containsExactly("1");
    assertThat(idsWhere(Comparison.NOT_EQUAL, longer)).containsExactly("2", "0");
    assertThatThrownBy(() -> idsWhere(Comparison.LESS, longer))
        .hasMessageContaining("shorter bound");
    assertThat(search(RunSearch.ALL.withGroupBy("error")).groups())
        .hasSize(3)
        .allSatisfy(group -> assertThat(idsWhere(Comparison.EQUAL, group.value())).hasSize(1));
    assertThat(ids(RunSearch.ALL.withText("a")))
        .as("a text search does not match the digests of long values")
        .isEmpty();
  }

  @Test
  void textIsMatchedWithoutJsonEscapes() {
    startFailingOrders(0, 2, List.of("corp\\\\nina", "corp\\nina")::get);
    assertThat(ids(RunSearch.ALL.withText("corp\\nina"))).containsExactly("0");
  }

  @Test
  void aSearchForDueRunsAppliesItsOtherConditions() {
    startFailingOrders(0, 2, _ -> "later");
    RunSearch due = RunSearch.ALL.withDueBefore(Instant.parse("2200-01-01T00:00:00Z"));

    RunMatches truncated = search(due.withFilter(RunFilter.ALL.withPageSize(1)));
    assertThat(truncated.matches()).hasSize(1);
    assertThat(truncated.total()).isEqualTo(2);
    assertThat(ids(due.withText("LATER"))).hasSize(2);
    assertThat(ids(due.withIdPrefix("1"))).containsExactly("1");
    assertThat(ids(due.withText("never"))).isEmpty();
    assertThat(ids(due.withFilter(RunFilter.ALL.withStuckFor(Duration.ZERO)))).isEmpty();
    assertThat(ids(due.withParent("0"))).isEmpty();
    assertThat(ids(due.withFailure("later"))).isEmpty();
  }

  @Test
  void pagesOfDueRunsContainEachRunOnceEvenIfDueTimesAreEqual() {
    startFailingOrders(0, 5, _ -> "later");
    List<String> found = new ArrayList<>();
    String token = "";
    do {
      RunMatches page = search(pageOfDueRuns(token));
      assertThat(page.total()).isEqualTo(5);
      page.matches().forEach(match -> found.add(match.run().workflowId()));
      token = page.nextPageToken();
      cluster.advance(30_000); // The runs are unloaded between pages.
    } while (!token.isEmpty());

    assertThat(found).containsExactly("0", "1", "2", "3", "4");
  }

  @Test
  void aPageOfDueRunsIsRejectedIfItsTokenIsInvalid() {
    startFailingOrders(0, 3, _ -> "later");
    for (String invalid : List.of("1.2", "due.1", "due.x.1", "due.1.2.3")) {
      assertThatThrownBy(() -> search(pageOfDueRuns(invalid)))
          .hasMessageContaining("is not a page token");
    }
  }

  private static RunSearch pageOfDueRuns(String token) {
    return RunSearch.ALL
        .withDueBefore(Instant.parse("2200-01-01T00:00:00Z"))
        .withFilter(RunFilter.ALL.withPageSize(2).withPageToken(token));
  }

  @Test
  void aSearchForDueRunsFindsThoseThatAreStuck() {
    startFailingOrders(0, 2, List.of("later", "retry")::get);
    cluster.advance(2_000);
    RunSearch due = RunSearch.ALL.withDueBefore(Instant.parse("2200-01-01T00:00:00Z"));

    assertThat(ids(due.withFilter(RunFilter.ALL.withStuckFor(Duration.ofSeconds(1)))))
        .containsExactly("1");
    assertThat(ids(due.withFilter(RunFilter.ALL.withStuckFor(Duration.ofHours(1))))).isEmpty();
  }
}
