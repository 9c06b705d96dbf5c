package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunMatches;
import io.raftoral.workflow.RunPage;
import io.raftoral.workflow.RunSearch;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The search index stays within its heap budget, prefers open and recent runs, and says what it
 * omits.
 */
class IndexBudgetTest {
  private static final long BUDGET_BYTES = 256 << 10;
  private static final long RETENTION_MS = 3_600_000;
  private static final int RUNS = 3_000;
  private static final int RUNS_PER_MILLISECOND = 50;

  /** Finishes at once, unless its input tells it to wait. */
  private static final WorkflowType<Boolean, String> TYPE =
      WorkflowType.of(
          "order",
          1,
          Boolean.class,
          String.class,
          (context, waits) -> waits ? context.receive("finish", String.class) : "done");

  private final TestCluster cluster =
      TestCluster.of(
          1,
          config ->
              config
                  .withLimits(config.limits().withMaxIndexBytes(BUDGET_BYTES))
                  .withRetentionMs(RETENTION_MS),
          TYPE);

  IndexBudgetTest() {
    cluster.elect(1);
    cluster.settle();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Tag("long")
  void openAndRecentRunsAreFoundAndTheRestIsReportedAsOmitted(boolean builtBeforeTheRuns) {
    if (builtBeforeTheRuns) {
      assertThat(search(RunSearch.ALL).index().complete()).isTrue();
    }
    cluster.submit("order", "old and open", "true");
    start("finished-", RUNS, false);

    RunMatches all = search(RunSearch.ALL);

    assertThat(all.matches().getFirst().run().workflowId()).isEqualTo("finished-" + (RUNS - 1));
    assertThat(all.index().complete()).isFalse();
    assertThat(all.index().runs()).isBetween(RUNS / 10L, RUNS / 2L);
    assertThat(all.index().runs() + all.index().omitted()).isEqualTo(RUNS + 1);
    RunMatches open = search(RunSearch.ALL.withStatuses(Set.of(RunStatus.RUNNING)));
    assertThat(ids(open)).containsExactly("old and open");
    assertThat(open.index().complete()).isTrue();
    assertThatEveryRunIsFoundSince(all.index().completeSince());
  }

  @Test
  @Tag("long")
  void aSearchForOpenRunsSaysSoWhenEvenThoseExceedTheBudget() {
    start("open-", RUNS, true);

    RunMatches open = search(RunSearch.ALL.withStatuses(Set.of(RunStatus.RUNNING)));

    assertThat(open.index().complete()).isFalse();
    assertThat(open.total() + open.index().omitted()).isEqualTo(RUNS);
    assertThatEveryRunIsFoundSince(open.index().completeSince());
  }

  @Test
  void longIdsCountAgainstTheBudget() {
    start("x".repeat(200), RUNS, false);

    assertThat(search(RunSearch.ALL).index().runs()).isBetween(1L, BUDGET_BYTES / 2 / 200);
  }

  @Test
  @Tag("long")
  void theIndexIsCompleteAgainOnceRetentionHasDeletedEnoughRuns() {
    start("finished-", RUNS, false);
    assertThat(search(RunSearch.ALL).index().omitted()).isPositive();

    cluster.advance(2 * RETENTION_MS);
    cluster.submit("order", "new", "false");
    cluster.settle();

    RunMatches all = search(RunSearch.ALL);
    assertThat(all.index()).isEqualTo(new RunMatches.IndexState(true, 1, 0, null));
    assertThat(ids(all)).containsExactly("new");
  }

  private void assertThatEveryRunIsFoundSince(@Nullable Instant since) {
    RunFilter filter =
        RunFilter.ALL
            .withStarted(Objects.requireNonNull(since), null)
            .withPageSize(RunFilter.MAX_PAGE_SIZE);
    RunMatches recent = search(RunSearch.ALL.withFilter(filter));

    assertThat(recent.index().complete()).isTrue();
    assertThat(recent.total()).isPositive().isEqualTo(countStored(filter));
  }

  /** Counts without the index. */
  private long countStored(RunFilter filter) {
    RunPage page = cluster.engine(1).views().list(filter);
    return page.runs().size()
        + (page.nextPageToken().isEmpty()
            ? 0
            : countStored(filter.withPageToken(page.nextPageToken())));
  }

  private void start(String prefix, int runs, boolean waiting) {
    IntStream.range(0, runs)
        .forEach(run -> {
          cluster.submit("order", prefix + run, String.valueOf(waiting));
          if (run % RUNS_PER_MILLISECOND == 0) {
            cluster.advance(1);
          }
        });
    cluster.settle();
  }

  /** Repeats the search until the index is built, and returns the result. */
  private RunMatches search(RunSearch search) {
    return await()
        .until(
            () ->
                ((Answer.Matches) cluster.engine(1).views().answer(new Request.Search(search)))
                    .page(),
            page -> page.index().complete() || page.index().omitted() > 0);
  }

  private static List<String> ids(RunMatches page) {
    return page.matches().stream().map(match -> match.run().workflowId()).toList();
  }
}
