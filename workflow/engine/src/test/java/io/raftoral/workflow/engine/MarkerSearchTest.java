package io.raftoral.workflow.engine;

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
import io.raftoral.workflow.engine.cluster.EngineConfig;
import io.raftoral.workflow.wire.Answer;
import io.raftoral.workflow.wire.Format;
import io.raftoral.workflow.wire.Request;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

/** Searches for open runs that still need the old path of a version marker. */
class MarkerSearchTest {
  private static final RunFilter OLD_PATH = RunFilter.ALL.withUnchanged("sms");
  private static final RunFilter NEW_PATH = RunFilter.ALL.withChanged("sms");

  private static String effect(WorkflowContext context, String name) {
    return context.sideEffect(name, String.class, call -> name).call();
  }

  private static String before(WorkflowContext context) {
    return effect(context, "mail");
  }

  private static String after(WorkflowContext context) {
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
          String way = changedStep.apply(context);
          context.receive("pay", String.class);
          return way;
        });
  }

  private int requests;

  /** Returns three nodes that suspend idle runs quickly. */
  private static TestCluster of(WorkflowType<?, ?>... types) {
    TestCluster three =
        TestCluster.of(3, config -> config.withSleep(new EngineConfig.Sleep(100, 500)), types);
    three.elect(1);
    three.settle();
    three.announceAll();
    return three;
  }

  private static void release(TestCluster three, WorkflowType<?, ?>... code) {
    for (int node = 1; node <= 3; node++) {
      three.engine(node).makeDurable();
      three.crash(node);
      three.node(node).registered = List.of(code);
      three.restart(node);
    }
    three.elect(2);
    three.advance(5_000);
  }

  private void signal(TestCluster three, String id, String name) {
    byte[] value = "\"\"".getBytes(StandardCharsets.UTF_8);
    var _ =
        three
            .engine(three.leader())
            .requests()
            .execute(new Request.Signal(id, "r" + ++requests, name, value, false));
    three.settle();
  }

  private void begin(TestCluster three, String type, String... ids) {
    for (String id : ids) {
      three.submit(type, id, "\"\"");
      three.settle();
    }
  }

  /** Retries a request until the node has replayed the journals. */
  private static <T> T ask(TestCluster three, Supplier<T> question) {
    for (int attempt = 0; ; attempt++) {
      try {
        return question.get();
      } catch (RefusedException e) {
        if (e.code() != RefusedException.Code.UNAVAILABLE || attempt == 100) {
          throw e;
        }
        three.settle();
      }
    }
  }

  private static List<String> ids(TestCluster three, int node, RunFilter filter) {
    List<String> ids = new ArrayList<>();
    String token = "";
    do {
      RunFilter page = filter.withPageToken(token);
      RunPage found = ask(three, () -> three.engine(node).views().list(page));
      found.runs().stream().map(RunSummary::workflowId).forEach(ids::add);
      token = found.nextPageToken();
    } while (!token.isEmpty());
    return ids;
  }

  private static List<String> found(TestCluster three, int node, RunFilter filter) {
    List<String> ids = new ArrayList<>();
    String token = "";
    do {
      RunSearch search = RunSearch.ALL.withFilter(filter.withPageToken(token));
      RunMatches found =
          ask(
              three,
              () ->
                  ((Answer.Matches) three.engine(node).views().answer(new Request.Search(search)))
                      .page());
      found.matches().stream().map(match -> match.run().workflowId()).forEach(ids::add);
      token = found.nextPageToken();
    } while (!token.isEmpty());
    return ids;
  }

  private static void assertPaths(TestCluster three, List<String> old, List<String> changed) {
    for (int node = 1; node <= 3; node++) {
      assertThat(ids(three, node, OLD_PATH))
          .as("the old way, by n%s", node)
          .containsExactlyInAnyOrderElementsOf(old);
      assertThat(found(three, node, OLD_PATH))
          .as("the old way, by the index of n%s", node)
          .containsExactlyInAnyOrderElementsOf(old);
      assertThat(ids(three, node, NEW_PATH))
          .as("the new way, by n%s", node)
          .containsExactlyInAnyOrderElementsOf(changed);
      assertThat(found(three, node, NEW_PATH))
          .as("the new way, by the index of n%s", node)
          .containsExactlyInAnyOrderElementsOf(changed);
    }
    assertThat(three.digests()).containsOnly(three.digests().getFirst());
  }

  @Test
  void runsOnTheOldPathAreFoundEvenIfSuspended() {
    TestCluster three = of(order(MarkerSearchTest::before));
    begin(three, "order", "passed", "woken", "ended", "early", "later");
    for (String id : List.of("passed", "woken", "ended")) {
      signal(three, id, "begin");
    }
    signal(three, "ended", "pay");
    three.advance(5_000);

    release(three, order(MarkerSearchTest::after));
    begin(three, "order", "fresh", "waiting");
    signal(three, "fresh", "begin");
    signal(three, "later", "begin");
    signal(three, "woken", "other");
    assertPaths(three, List.of("passed", "woken"), List.of("fresh", "later"));
    three.advance(5_000);
    assertThat(three.engine(1).status().awakeRuns()).isZero();
    assertPaths(three, List.of("passed", "woken"), List.of("fresh", "later"));
    assertThat(three.engine(1).status().awakeRuns()).isZero();

    signal(three, "passed", "pay");
    signal(three, "woken", "pay");
    signal(three, "fresh", "pay");
    assertPaths(three, List.of(), List.of("later"));
  }

  @Test
  void searchingForAMarkerThatNoRunHasReachedIsRejected() {
    TestCluster three = of(order(MarkerSearchTest::after));
    assertThat(ids(three, 1, OLD_PATH)).isEmpty();
    begin(three, "order", "early");

    assertThatThrownBy(() -> ids(three, 1, OLD_PATH))
        .isInstanceOfSatisfying(
            RefusedException.class,
            e -> assertThat(e.code()).isEqualTo(RefusedException.Code.BAD_REQUEST))
        .hasMessageContaining("changed(\"sms\")");
    signal(three, "early", "begin");
    assertThat(ids(three, 1, OLD_PATH)).isEmpty();
    assertThatThrownBy(() -> found(three, 1, RunFilter.ALL.withUnchanged("smss")))
        .hasMessageContaining("changed(\"smss\")");
  }

  @Test
  void runsThatCannotBeReplayedCountAsOnTheOldPath() {
    TestCluster three = of(order(MarkerSearchTest::before));
    begin(three, "order", "passed", "early");
    signal(three, "passed", "begin");
    three.advance(5_000);

    // This build omits the old path's effect, so it diverges from the recorded journals.
    release(three, order(context -> context.changed("sms") ? effect(context, "sms") : ""));
    begin(three, "order", "fresh");
    signal(three, "fresh", "begin");
    assertThat(ids(three, 1, OLD_PATH)).containsExactly("passed");
    assertThat(three.engine(1).status().divergences()).as("what was only asked about").isZero();
    assertThat(three.node(1).blocked).isEmpty();

    release(three);
    assertThat(ids(three, 1, OLD_PATH)).containsExactlyInAnyOrder("passed", "early", "fresh");
    assertThat(ids(three, 1, NEW_PATH)).containsExactlyInAnyOrder("passed", "early", "fresh");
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
                    String way = changedStep.apply(context);
                    var _ = context.startChild(part, context.workflowId() + "-part", "");
                    context.receive("go", String.class);
                    return context.continueAsNew(way, ContinueOptions.DEFAULT.withChildren());
                  });
          return new WorkflowType<?, ?>[] {part, all};
        };
    TestCluster three = of(types.apply(MarkerSearchTest::before));
    begin(three, "all", "a", "b");
    signal(three, "b-part", "begin");
    three.advance(5_000);

    release(three, types.apply(MarkerSearchTest::after));
    begin(three, "order", "fresh");
    signal(three, "fresh", "begin");
    assertPaths(three, List.of("a", "b", "b-part"), List.of("fresh"));
    signal(three, "a", "go");
    signal(three, "a-part", "begin");
    three.advance(5_000);
    assertPaths(three, List.of("b", "b-part"), List.of("fresh", "a", "a-part"));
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
                  var _ = context.all(List.of(() -> changedStep.apply(context), () -> "x"));
                  context.receive("go", String.class);
                  var _ = context.all(List.of(() -> changedStep.apply(context), () -> "y"));
                  context.receive("end", String.class);
                  return "";
                });
    TestCluster three = of(type.apply(MarkerSearchTest::before));
    begin(three, "branches", "both", "old");
    release(three, type.apply(MarkerSearchTest::after));
    signal(three, "both", "go");
    assertPaths(three, List.of("both", "old"), List.of("both"));
  }

  @Test
  void aRestartBeforeTheMarkerTakesTheNewPath() {
    TestCluster three = of(order(MarkerSearchTest::before));
    begin(three, "order", "again", "behind");
    signal(three, "again", "begin");
    signal(three, "behind", "begin");
    release(three, order(MarkerSearchTest::after));
    restart(three, "again", 1);
    restart(three, "behind", 2);
    three.advance(5_000);
    assertPaths(three, List.of("behind"), List.of("again"));
  }

  private void restart(TestCluster three, String id, long position) {
    var restarted =
        three
            .engine(three.leader())
            .requests()
            .execute(new Request.Restart(id, position, 0, "r" + ++requests));
    three.settle();
    assertThat(restarted).isCompleted();
  }

  @Test
  void thousandsOfRunsAreFoundPageByPage() {
    TestCluster three = of(order(MarkerSearchTest::before));
    List<String> passed = new ArrayList<>();
    for (int i = 0; i < 1_200; i++) {
      three.submit("order", "w" + i, "\"\"");
    }
    three.settle();
    for (int i = 0; i < 1_200; i += 3) {
      passed.add("w" + i);
      signal(three, "w" + i, "begin");
    }
    three.advance(5_000);
    release(three, order(MarkerSearchTest::after));
    assertThat(ids(three, 3, OLD_PATH.withPageSize(7))).containsExactlyInAnyOrderElementsOf(passed);
    assertThat(found(three, 3, OLD_PATH)).containsExactlyInAnyOrderElementsOf(passed);
  }

  @Test
  void runsInTheFirstFormatOrFromASnapshotAreAlsoFound() {
    TestCluster three = TestCluster.unopened(3, config -> config, order(MarkerSearchTest::before));
    for (int node = 1; node <= 3; node++) {
      three.node(node).format = Format.FIRST;
    }
    three.open();
    three.elect(1);
    three.settle();
    begin(three, "order", "passed", "early");
    signal(three, "passed", "begin");
    for (int node = 1; node <= 3; node++) {
      three.node(node).format = Format.NEWEST;
    }
    release(three, order(MarkerSearchTest::after));
    three.crash(3);
    begin(three, "order", "fresh");
    signal(three, "fresh", "begin");
    three.restart(3);
    three.sendSnapshot(2, 3);
    assertPaths(three, List.of("passed"), List.of("fresh"));
  }
}
