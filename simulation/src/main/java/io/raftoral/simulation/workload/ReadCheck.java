package io.raftoral.simulation.workload;

import io.raftoral.simulation.check.Invariant;
import io.raftoral.simulation.check.Marks;
import io.raftoral.simulation.check.Marks.Mark;
import io.raftoral.simulation.workflow.WorkflowCluster;
import io.raftoral.simulation.world.SimRandom;
import io.raftoral.workflow.HistoryPage;
import io.raftoral.workflow.RunDescription;
import io.raftoral.workflow.RunStatistics;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.internal.engine.WorkflowEngine;
import io.raftoral.workflow.internal.engine.read.EngineViews;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * Compares a node's searches, statistics, descriptions and histories with the {@link
 * ReferenceState}.
 */
final class ReadCheck {
  private static final int SECONDS = 5;

  /** Reports a value that differs from the expected one. */
  interface Expectation {
    void equal(Object subject, Object expected, Object actual);
  }

  /**
   * A period in which an engine applies every entry itself, because it neither restarts nor
   * installs a snapshot.
   */
  private record Period(WorkflowEngine engine, long snapshotsInstalled) {}

  private final WorkflowCluster cluster;
  private final ReferenceState reference;
  private final SimRandom random;
  private final Marks marks;
  private final SearchCheck searches;

  /** For each period, the first second of cluster time for which its statistics are complete. */
  private final Map<Period, Long> firstSeconds = new HashMap<>();

  ReadCheck(
      WorkflowCluster cluster,
      ReferenceState reference,
      SimRandom random,
      Marks marks,
      boolean encrypted) {
    this.cluster = cluster;
    this.reference = reference;
    this.random = random;
    this.marks = marks;
    searches = new SearchCheck(reference, random, marks, encrypted);
  }

  /** Checks a node, unless it is behind the reference state. */
  void check(int node, WorkflowEngine engine) {
    if (engine.status().appliedIndex() != reference.appliedIndex()) {
      return;
    }
    Expectation expect =
        (subject, expected, actual) -> {
          if (!expected.equals(actual)) {
            cluster.violated(
                Invariant.COMMANDS, node, subject + " to be " + expected, actual.toString());
          }
        };
    checkStatistics(engine, expect);
    List<RunRules.Run> stored = List.copyOf(reference.runs().stored());
    if (!stored.isEmpty()) {
      RunRules.Run run = stored.get(random.nextInt(stored.size()));
      searches.check(engine.views(), run, expect);
      checkDescription(engine.views(), run, expect);
      if (reference.runs().isNewest(run)) {
        checkHistory(engine.views(), run, expect);
      }
    }
  }

  private void checkStatistics(WorkflowEngine engine, Expectation expect) {
    RunStatistics statistics =
        ((Answer.Statistics) engine.views().answer(new Request.AskStatistics(SECONDS)))
            .statistics();
    RunRules runs = reference.runs();
    expect.equal("the run counts", count(runs.stored().stream()), byStatus(statistics.counts()));
    expect.equal(
        "the workflow counts",
        count(runs.stored().stream().filter(runs::isNewest)),
        byStatus(statistics.workflows()));
    long first =
        firstSeconds.computeIfAbsent(
            new Period(engine, engine.snapshotsInstalled()),
            _ -> engine.clock().appliedMs() / 1000 + 1);
    for (int i = 0; i < SECONDS; i++) {
      long second = statistics.from().getEpochSecond() + i;
      if (second >= first) {
        expect.equal(
            "the activity in second " + second,
            runs.activityIn(second),
            statistics.seconds().get(i));
        marks.hit(Mark.ACTIVITY_CHECKED);
      }
    }
  }

  private static Map<RunStatus, Long> count(Stream<RunRules.Run> runs) {
    return runs.collect(
        Collectors.groupingBy(run -> run.head.status(), TreeMap::new, Collectors.counting()));
  }

  private static Map<RunStatus, Long> byStatus(List<RunStatistics.Count> counts) {
    return new TreeMap<>(
        counts.stream()
            .collect(Collectors.toMap(RunStatistics.Count::status, RunStatistics.Count::runs)));
  }

  private static void checkDescription(EngineViews views, RunRules.Run run, Expectation expect) {
    Request.Describe request = new Request.Describe(run.info.workflowId(), run.info.run());
    RunDescription found = ((Answer.Described) views.answer(request)).description();
    expect.equal(
        request,
        List.of(
            run.info.run(),
            run.head.status(),
            run.head.checkpoints(),
            run.info.origin().headers(),
            List.copyOf(run.divergences.values())),
        List.of(
            found.summary().run(),
            found.summary().status(),
            found.summary().checkpoints(),
            found.headers(),
            found.divergences()));
  }

  private void checkHistory(EngineViews views, RunRules.Run run, Expectation expect) {
    List<Long> positions = new ArrayList<>();
    String token = "";
    do {
      Request.History request =
          new Request.History(run.info.workflowId(), token, random.pick(1, 3, 20));
      HistoryPage page = ((Answer.History) views.answer(request)).page();
      page.entries().forEach(entry -> positions.add(entry.position()));
      token = page.nextPageToken();
    } while (!token.isEmpty() && positions.size() <= run.head.checkpoints());
    expect.equal(
        List.of("the history", run),
        LongStream.rangeClosed(1, run.head.checkpoints()).boxed().toList(),
        positions);
  }
}
