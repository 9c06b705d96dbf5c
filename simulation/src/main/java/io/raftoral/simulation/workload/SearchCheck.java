package io.raftoral.simulation.workload;

import io.raftoral.simulation.check.Marks;
import io.raftoral.simulation.check.Marks.Mark;
import io.raftoral.simulation.world.SimRandom;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunMatches;
import io.raftoral.workflow.RunSearch;
import io.raftoral.workflow.VariableCondition;
import io.raftoral.workflow.internal.engine.read.EngineViews;
import io.raftoral.workflow.internal.payload.Payloads;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Compares random searches of a node's run index with a plain scan of the {@link ReferenceState}.
 */
final class SearchCheck {
  private final ReferenceState reference;
  private final SimRandom random;
  private final Marks marks;
  private final boolean encrypted;

  SearchCheck(ReferenceState reference, SimRandom random, Marks marks, boolean encrypted) {
    this.reference = reference;
    this.random = random;
    this.marks = marks;
    this.encrypted = encrypted;
  }

  /** Runs a search whose conditions derive from {@code sample}, so that they often match. */
  void check(EngineViews views, RunRules.Run sample, ReadCheck.Expectation expect) {
    RunSearch search = generate(sample);
    List<RunRules.Run> expected =
        reference.runs().stored().stream()
            .filter(run -> matches(search, run))
            .sorted(order(search.order()))
            .toList();
    List<Long> found = new ArrayList<>();
    RunMatches page = null;
    do {
      if (!(views.answer(new Request.Search(page == null ? search : search.after(page)))
          instanceof Answer.Matches(RunMatches next))) {
        throw new IllegalStateException("no result for " + search);
      }
      page = next;
      page.matches().forEach(match -> found.add(match.run().run()));
    } while (!page.nextPageToken().isEmpty() && found.size() <= expected.size());
    expect.equal(search, expected.stream().map(run -> run.info.run()).toList(), found);
    expect.equal(
        "the state of the index",
        new RunMatches.IndexState(true, reference.runs().stored().size(), 0, null),
        page.index());
    if (!search.filter().diverged()) {
      expect.equal(List.of("the total", search), (long) expected.size(), page.total());
      if (!search.groupBy().isEmpty()) {
        expect.equal(
            List.of("the groups", search),
            expected.stream().collect(Collectors.groupingBy(this::step, Collectors.counting())),
            page.groups().stream()
                .collect(Collectors.toMap(RunMatches.Group::value, RunMatches.Group::runs)));
      }
    }
    if (found.size() > search.filter().pageSize()) {
      marks.hit(Mark.SEARCH_PAGED);
    }
  }

  private RunSearch generate(RunRules.Run sample) {
    RunSearch search =
        RunSearch.ALL
            .withOrder(random.pick(RunSearch.Order.values()))
            .withFilter(RunFilter.ALL.withPageSize(random.pick(2, 5, 100)))
            .withGroupBy(!encrypted && random.chance(0.3) ? OperatedWorkflow.STEP : "");
    String id = sample.info.workflowId();
    Instant time = Instant.ofEpochMilli(Math.max(sample.info.startedMs(), sample.head.endedMs()));
    for (int conditions = random.nextInt(3); conditions > 0; conditions--) {
      RunFilter filter = search.filter();
      search =
          switch (random.nextInt(encrypted ? 7 : 8)) {
            case 0 -> search.withStatuses(Set.of(sample.head.status()));
            case 1 -> search.withIdPrefix(id.substring(0, 1 + random.nextInt(id.length())));
            case 2 -> search.withEnded(time, null);
            case 3 -> search.withParent(id);
            case 4 -> search.withFilter(filter.withStarted(null, time));
            case 5 -> search.withFilter(filter.withNewest());
            case 6 -> search.withFilter(filter.withDiverged());
            default ->
                step(sample).isEmpty()
                    ? search
                    : search.withFilter(
                        filter.where(
                            OperatedWorkflow.STEP,
                            VariableCondition.Comparison.EQUAL,
                            step(sample)));
          };
    }
    return search;
  }

  private boolean matches(RunSearch search, RunRules.Run run) {
    RunFilter filter = search.filter();
    RunRules.Run parent = reference.runs().newest(search.parent());
    return (search.statuses().isEmpty() || search.statuses().contains(run.head.status()))
        && run.info.workflowId().startsWith(search.idPrefix())
        && (search.endedFrom() == null || run.head.endedMs() >= search.endedFrom().toEpochMilli())
        && (search.parent().isEmpty()
            || parent != null && run.info.origin().parent() == parent.info.family())
        && (filter.startedBefore() == null
            || run.info.startedMs() < filter.startedBefore().toEpochMilli())
        && (!filter.newest() || reference.runs().isNewest(run))
        && (!filter.diverged() || !run.divergences.isEmpty())
        && filter.variables().stream().allMatch(condition -> condition.json().equals(step(run)));
  }

  private String step(RunRules.Run run) {
    byte[] json = reference.reader().variable(run.info, OperatedWorkflow.STEP);
    return json == null ? "" : Payloads.text(json);
  }

  private static Comparator<RunRules.Run> order(RunSearch.Order order) {
    Comparator<RunRules.Run> byStart = Comparator.comparingLong(run -> run.info.run());
    Comparator<RunRules.Run> byId = Comparator.comparing(run -> run.info.workflowId());
    Comparator<RunRules.Run> byEnd =
        Comparator.comparingLong(run -> run.isOpen() ? Long.MAX_VALUE : run.head.endedMs());
    return switch (order) {
      case OLDEST, TYPE -> byStart;
      case NEWEST, TYPE_DESCENDING -> byStart.reversed();
      case ID -> byId.thenComparing(byStart);
      case ID_DESCENDING -> byId.thenComparing(byStart).reversed();
      case ENDED_FIRST -> byEnd.thenComparing(byStart);
      case ENDED_LAST -> byEnd.thenComparing(byStart).reversed();
    };
  }
}
