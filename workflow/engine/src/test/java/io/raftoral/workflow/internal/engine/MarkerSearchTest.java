package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.ContinueOptions;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunMatches;
import io.raftoral.workflow.RunPage;
import io.raftoral.workflow.RunSearch;
import io.raftoral.workflow.RunSummary;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.base.OldRules;
import io.raftoral.workflow.internal.engine.cluster.EngineConfig;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Format;
import io.raftoral.workflow.internal.wire.Request;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests the search for open runs that still need the old code path of a version marker, here the
 * call {@code changed("sms")}.
 */
class MarkerSearchTest {
  private static final RunFilter OLD_PATH = RunFilter.ALL.withUnchanged("sms");
  private static final RunFilter NEW_PATH = RunFilter.ALL.withChanged("sms");

  private static String effect(WorkflowContext context, String name) {
    return context
        .sideEffect(name, String.class, call -> name)
        .withTimeout(Duration.ofHours(1))
        .call();
  }

  private static String oldStep(WorkflowContext context) {
    return effect(context, "mail");
  }

  private static String newStep(WorkflowContext context) {
    return context.changed("sms") ? effect(context, "sms") : effect(context, "mail");
  }

  /** Returns a workflow that waits for a signal before and after {@code changedStep}. */
  private static WorkflowType<String, String> order(Function<WorkflowContext, String> changedStep) {
    return WorkflowType.of(
        "order",
        1,
        String.class,
        String.class,
        (context, input) -> {
          context.receive("begin", String.class);
          String stepResult = changedStep.apply(context);
          context.receive("pay", String.class);
          return stepResult;
        });
  }

  private int requests;

  /** Returns three nodes that suspend idle runs quickly. */
  private static TestCluster startCluster(WorkflowType<?, ?>... types) {
    TestCluster cluster =
        TestCluster.of(3, config -> config.withSleep(new EngineConfig.Sleep(100, 500)), types);
    cluster.elect(1);
    cluster.settle();
    cluster.announceAll();
    return cluster;
  }

  private static void deploy(TestCluster cluster, WorkflowType<?, ?>... code) {
    for (int node = 1; node <= 3; node++) {
      cluster.engine(node).makeDurable();
      cluster.crash(node);
      cluster.node(node).registered = List.of(code);
      cluster.restart(node);
    }
    cluster.elect(2);
    cluster.advance(5_000);
  }

  private void signal(TestCluster cluster, String id, String name) {
    byte[] value = "\"\"".getBytes(StandardCharsets.UTF_8);
    var _ =
        cluster
            .engine(cluster.leader())
            .requests()
            .execute(new Request.Signal(id, "r" + ++requests, name, value, false));
    cluster.settle();
  }

  private void startRuns(TestCluster cluster, String type, String... ids) {
    for (String id : ids) {
      cluster.submit(type, id, "\"\"");
      cluster.settle();
    }
  }

  /** Retries a request until the node has replayed the journals. */
  private static <T> T retryWhileUnavailable(TestCluster cluster, Supplier<T> request) {
    for (int attempt = 0; ; attempt++) {
      try {
        return request.get();
      } catch (RefusedException e) {
        if (e.code() != RefusedException.Code.UNAVAILABLE || attempt == 100) {
          throw e;
        }
        cluster.settle();
      }
    }
  }

  private static List<String> listIds(TestCluster cluster, int node, RunFilter filter) {
    List<String> ids = new ArrayList<>();
    String token = "";
    do {
      RunFilter page = filter.withPageToken(token);
      RunPage found = retryWhileUnavailable(cluster, () -> cluster.engine(node).views().list(page));
      found.runs().stream().map(RunSummary::workflowId).forEach(ids::add);
      token = found.nextPageToken();
    } while (!token.isEmpty());
    return ids;
  }

  private static List<String> searchIds(TestCluster cluster, int node, RunFilter filter) {
    List<String> ids = new ArrayList<>();
    String token = "";
    do {
      RunSearch search = RunSearch.ALL.withFilter(filter.withPageToken(token));
      RunMatches found =
          retryWhileUnavailable(
              cluster,
              () ->
                  ((Answer.Matches) cluster.engine(node).views().answer(new Request.Search(search)))
                      .page());
      found.matches().stream().map(match -> match.run().workflowId()).forEach(ids::add);
      token = found.nextPageToken();
    } while (!token.isEmpty());
    return ids;
  }

  private static void assertPaths(TestCluster cluster, List<String> old, List<String> changed) {
    for (int node = 1; node <= 3; node++) {
      assertThat(listIds(cluster, node, OLD_PATH))
          .as("runs on the old path, listed by n%s", node)
          .containsExactlyInAnyOrderElementsOf(old);
      assertThat(searchIds(cluster, node, OLD_PATH))
          .as("runs on the old path, in the index of n%s", node)
          .containsExactlyInAnyOrderElementsOf(old);
      assertThat(listIds(cluster, node, NEW_PATH))
          .as("runs on the new path, listed by n%s", node)
          .containsExactlyInAnyOrderElementsOf(changed);
      assertThat(searchIds(cluster, node, NEW_PATH))
          .as("runs on the new path, in the index of n%s", node)
          .containsExactlyInAnyOrderElementsOf(changed);
    }
    assertThat(cluster.digests()).containsOnly(cluster.digests().getFirst());
  }

  @Test
  void runsOnTheOldPathAreFoundEvenIfSuspended() {
    TestCluster cluster = startCluster(order(MarkerSearchTest::oldStep));
    startRuns(cluster, "order", "passed", "woken", "ended", "early", "later");
    for (String id : List.of("passed", "woken", "ended")) {
      signal(cluster, id, "begin");
    }
    signal(cluster, "ended", "pay");
    cluster.advance(5_000);

    deploy(cluster, order(MarkerSearchTest::newStep));
    startRuns(cluster, "order", "fresh", "waiting");
    signal(cluster, "fresh", "begin");
    signal(cluster, "later", "begin");
    signal(cluster, "woken", "other");
    assertPaths(cluster, List.of("passed", "woken"), List.of("fresh", "later"));
    cluster.advance(5_000);
    assertThat(cluster.engine(1).status().awakeRuns()).isZero();
    assertPaths(cluster, List.of("passed", "woken"), List.of("fresh", "later"));
    assertThat(cluster.engine(1).status().awakeRuns()).isZero();

    signal(cluster, "passed", "pay");
    signal(cluster, "woken", "pay");
    signal(cluster, "fresh", "pay");
    assertPaths(cluster, List.of(), List.of("later"));
  }

  @Test
  void searchingForAMarkerThatNoRunHasReachedIsRejected() {
    TestCluster cluster = startCluster(order(MarkerSearchTest::newStep));
    assertThat(listIds(cluster, 1, OLD_PATH)).isEmpty();
    startRuns(cluster, "order", "early");

    assertThatThrownBy(() -> listIds(cluster, 1, OLD_PATH))
        .isInstanceOfSatisfying(
            RefusedException.class,
            e -> assertThat(e.code()).isEqualTo(RefusedException.Code.BAD_REQUEST))
        .hasMessageContaining("changed(\"sms\")");
    signal(cluster, "early", "begin");
    assertThat(listIds(cluster, 1, OLD_PATH)).isEmpty();
    assertThatThrownBy(() -> searchIds(cluster, 1, RunFilter.ALL.withUnchanged("smss")))
        .hasMessageContaining("changed(\"smss\")");
  }

  @Test
  void runsThatCannotBeReplayedCountAsOnTheOldPath() {
    TestCluster cluster = startCluster(order(MarkerSearchTest::oldStep));
    startRuns(cluster, "order", "passed", "early");
    signal(cluster, "passed", "begin");
    cluster.advance(5_000);

    // This build omits the old path's effect, so it diverges from the recorded journals.
    deploy(cluster, order(context -> context.changed("sms") ? effect(context, "sms") : ""));
    startRuns(cluster, "order", "fresh");
    signal(cluster, "fresh", "begin");
    assertThat(listIds(cluster, 1, OLD_PATH)).containsExactly("passed");
    assertThat(cluster.engine(1).status().divergences())
        .as("a replay for a search reports no divergence")
        .isZero();
    assertThat(cluster.node(1).blocked).isEmpty();

    deploy(cluster);
    assertThat(listIds(cluster, 1, OLD_PATH)).containsExactlyInAnyOrder("passed", "early", "fresh");
    assertThat(listIds(cluster, 1, NEW_PATH)).containsExactlyInAnyOrder("passed", "early", "fresh");
  }

  @Test
  void childrenAndContinuationsChooseTheirPathsIndependently() {
    Function<Function<WorkflowContext, String>, WorkflowType<?, ?>[]> types =
        changedStep -> {
          WorkflowType<String, String> part = order(changedStep);
          WorkflowType<String, String> all =
              WorkflowType.of(
                  "all",
                  1,
                  String.class,
                  String.class,
                  (context, input) -> {
                    String stepResult = changedStep.apply(context);
                    if (input.isEmpty()) {
                      var _ = context.startChild(part, context.workflowId() + "-part", "");
                    }
                    context.receive("go", String.class);
                    return context.continueAsNew(
                        stepResult, ContinueOptions.DEFAULT.withChildren());
                  });
          return new WorkflowType<?, ?>[] {part, all};
        };
    TestCluster cluster = startCluster(types.apply(MarkerSearchTest::oldStep));
    startRuns(cluster, "all", "a", "b");
    signal(cluster, "b-part", "begin");
    cluster.advance(5_000);

    deploy(cluster, types.apply(MarkerSearchTest::newStep));
    startRuns(cluster, "order", "fresh");
    signal(cluster, "fresh", "begin");
    assertPaths(cluster, List.of("a", "b", "b-part"), List.of("fresh"));
    signal(cluster, "a", "go");
    signal(cluster, "a-part", "begin");
    cluster.advance(5_000);
    assertPaths(cluster, List.of("b", "b-part"), List.of("fresh", "a", "a-part"));
  }

  @Test
  void branchesOfOneRunMayTakeDifferentPaths() {
    Function<Function<WorkflowContext, String>, WorkflowType<String, String>> type =
        changedStep ->
            WorkflowType.of(
                "branches",
                1,
                String.class,
                String.class,
                (context, input) -> {
                  var _ =
                      context.all(
                          List.of(
                              () -> changedStep.apply(context),
                              () ->
                                  context.receive("go", String.class) + changedStep.apply(context)),
                          1);
                  context.receive("end", String.class);
                  return "";
                });
    TestCluster cluster = startCluster(type.apply(MarkerSearchTest::oldStep));
    startRuns(cluster, "branches", "both", "old");
    deploy(cluster, type.apply(MarkerSearchTest::newStep));
    signal(cluster, "both", "go");
    assertPaths(cluster, List.of("both", "old"), List.of("both"));
  }

  @Test
  void aLaterForkKeepsTheRunOnTheOldPath() {
    Function<Function<WorkflowContext, String>, WorkflowType<String, String>> type =
        changedStep ->
            WorkflowType.of(
                "forks",
                1,
                String.class,
                String.class,
                (context, input) -> {
                  var _ = context.all(List.of(() -> changedStep.apply(context), () -> "x"));
                  context.receive("go", String.class);
                  var _ = context.all(List.of(() -> changedStep.apply(context), () -> "y"));
                  return context.receive("end", String.class);
                });
    TestCluster cluster = startCluster(type.apply(MarkerSearchTest::oldStep));
    startRuns(cluster, "forks", "old");
    deploy(cluster, type.apply(MarkerSearchTest::newStep));
    startRuns(cluster, "forks", "fresh");
    signal(cluster, "old", "go");
    signal(cluster, "fresh", "go");
    assertPaths(cluster, List.of("old"), List.of("fresh"));
  }

  @Test
  void aRestartBeforeTheMarkerTakesTheNewPath() {
    TestCluster cluster = startCluster(order(MarkerSearchTest::oldStep));
    startRuns(cluster, "order", "again", "behind");
    signal(cluster, "again", "begin");
    signal(cluster, "behind", "begin");
    deploy(cluster, order(MarkerSearchTest::newStep));
    restart(cluster, "again", 1);
    restart(cluster, "behind", 2);
    cluster.advance(5_000);
    assertPaths(cluster, List.of("behind"), List.of("again"));
  }

  private void restart(TestCluster cluster, String id, long position) {
    var restarted =
        cluster
            .engine(cluster.leader())
            .requests()
            .execute(new Request.Restart(id, position, 0, "r" + ++requests));
    cluster.settle();
    assertThat(restarted).isCompleted();
  }

  @Test
  @Tag("long")
  void thousandsOfRunsAreFoundPageByPage() {
    TestCluster cluster = startCluster(order(MarkerSearchTest::oldStep));
    List<String> idsPastTheMarker = new ArrayList<>();
    for (int i = 0; i < 1_200; i++) {
      cluster.submit("order", "w" + i, "\"\"");
    }
    cluster.settle();
    for (int i = 0; i < 1_200; i += 3) {
      idsPastTheMarker.add("w" + i);
      signal(cluster, "w" + i, "begin");
    }
    cluster.advance(5_000);
    deploy(cluster, order(MarkerSearchTest::newStep));
    assertThat(listIds(cluster, 3, OLD_PATH.withPageSize(7)))
        .containsExactlyInAnyOrderElementsOf(idsPastTheMarker);
    assertThat(searchIds(cluster, 3, OLD_PATH))
        .containsExactlyInAnyOrderElementsOf(idsPastTheMarker);
  }

  @Test
  void storedFormat1RunsAndRunsFromASnapshotAreAlsoFound() {
    TestCluster cluster =
        TestCluster.of(
            3,
            order(MarkerSearchTest::oldStep).withOldRules(OldRules.THREADS.inFormat(Format.FIRST)));
    cluster.elect(1);
    startRuns(cluster, "order", "passed", "early");
    signal(cluster, "passed", "begin");

    deploy(cluster, order(MarkerSearchTest::newStep));
    cluster.announceAll();
    cluster.crash(3);
    startRuns(cluster, "order", "fresh");
    signal(cluster, "fresh", "begin");
    cluster.restart(3);
    cluster.sendSnapshot(2, 3);
    assertPaths(cluster, List.of("passed"), List.of("fresh"));
  }
}
