package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.NodeProblem;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.engine.quarantine.CrashStore;
import io.raftoral.workflow.internal.wire.Request;
import java.nio.LongBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A node quarantines a run that repeatedly crashes its process, which means that it stops executing
 * the run. Other runs are not affected. In these tests, a run's input selects its behaviour.
 */
class QuarantineTest {
  private static final long TICK_MS = 100;

  private TestCluster cluster = TestCluster.of(1);
  private int size;

  /** The nodes whose processes die after the present tick. */
  private final Set<Integer> crashingNodes = new TreeSet<>();

  /** The node and workflow ID of each execution of workflow code. */
  private final List<String> executions = new ArrayList<>();

  private int crashes;
  private boolean bugIsFixed;
  private boolean serviceIsUp;

  private static final class MemoryStore implements CrashStore {
    private long[] table = {};
    private String suspects = "";

    @Override
    public long[] previousTable() {
      return table;
    }

    @Override
    public LongBuffer newTable() {
      table = new long[4_096];
      return LongBuffer.wrap(table);
    }

    @Override
    public String loadSuspects() {
      return suspects;
    }

    @Override
    public void saveSuspects(String text) {
      suspects = text;
    }
  }

  @AfterEach
  void stopNodes() {
    nodes().forEach(node -> cluster.engine(node).close());
    cluster.runtime.runUntilIdle();
  }

  private IntStream nodes() {
    return IntStream.rangeClosed(1, size);
  }

  private void open(int nodes, boolean everyNodeOwns) {
    size = nodes;
    cluster = TestCluster.unopened(nodes, config -> config);
    for (int id = 1; id <= nodes; id++) {
      int node = id;
      cluster.node(id).crashes = new MemoryStore();
      cluster.node(id).registered =
          List.of(
              WorkflowType.of(
                  "w", 1, String.class, String.class, (context, kind) -> run(node, context, kind)));
    }
    (everyNodeOwns ? cluster.share() : cluster).open().elect(1);
    cluster.settle();
    cluster.announceAll();
    cluster.advance(3_000);
  }

  private String run(int node, WorkflowContext context, String kind) throws Exception {
    executions.add(node + " " + context.workflowId());
    return switch (kind) {
      case "code" -> kill(node, 0);
      case "effect" -> effect(context, () -> kill(node, 0));
      case "handler" -> {
        var seen = context.replicated("seen", Integer.class, 0);
        context.onSignal("poke", Integer.class, seen::set);
        yield effect(context, () -> kill(node, 500));
      }
      case "delayed" -> effect(context, () -> kill(node, 7_000));
      case "branch" ->
          context
              .all(
                  List.<Callable<String>>of(
                      () -> tick(context), () -> effect(context, () -> kill(node, 500))))
              .getLast();
      case "busy sibling" ->
          context
              .all(
                  List.<Callable<String>>of(
                      () -> steps(context, 30, 300), () -> effect(context, () -> kill(node, 500))))
              .getLast();
      case "parallel steps" ->
          context
              .all(
                  List.<Callable<String>>of(
                      () -> steps(context, 30, 300), () -> steps(context, 8, 1_000)))
              .getLast();
      case "slow" -> effect(context, this::callService);
      case "steps" -> steps(context, 8, 1_000);
      default -> {
        context.sleep(Duration.ofSeconds(5));
        yield "done";
      }
    };
  }

  private String steps(WorkflowContext context, int count, long eachMs) {
    for (int step = 0; step < count; step++) {
      var _ = effect(context, () -> pause(eachMs));
    }
    return "done";
  }

  private static String effect(WorkflowContext context, Callable<String> body) {
    return context
        .sideEffect("call", String.class, _ -> body.call())
        .withTimeout(Duration.ofMinutes(10))
        .call();
  }

  /**
   * A harmless branch that makes progress after every restart. The run must still be quarantined
   * for its crashing branch.
   */
  private static String tick(WorkflowContext context) {
    for (int i = 0; i < 200; i++) {
      context.sleep(Duration.ofMillis(300));
    }
    return "done";
  }

  private String kill(int node, long afterMs) throws InterruptedException {
    WorkflowEngine process = cluster.engine(node);
    var _ = pause(afterMs);
    // The test runtime also wakes threads of a crashed engine, which must not kill its successor.
    while (!bugIsFixed && cluster.engine(node) == process) {
      crashingNodes.add(node);
      cluster.runtime.block();
    }
    return "done";
  }

  private String pause(long ms) throws InterruptedException {
    long untilMs = cluster.runtime.nowMs() + ms;
    while (cluster.runtime.nowMs() < untilMs) {
      cluster.runtime.block();
    }
    return "done";
  }

  private String callService() throws InterruptedException {
    while (!serviceIsUp) {
      cluster.runtime.block();
    }
    return "done";
  }

  private void start(String id, String kind) {
    execute(new Request.Start("w", 0, id, ("\"" + kind + "\"").getBytes(StandardCharsets.UTF_8)));
  }

  /** Tries the request on each node, because only the workflow's owner accepts some requests. */
  private void execute(Request.Command request) {
    assertThat(
            nodes()
                .anyMatch(node ->
                    !cluster.engine(node).requests().execute(request).isCompletedExceptionally()))
        .isTrue();
  }

  /** Lets time pass, and restarts every process that dies. */
  private void supervise(long ms) {
    for (long elapsedMs = 0; elapsedMs < ms; elapsedMs += TICK_MS) {
      cluster.runtime.wakeAll();
      cluster.advance(TICK_MS);
      List<Integer> dead = List.copyOf(crashingNodes);
      crashes += dead.size();
      dead.forEach(this::restart);
      crashingNodes.clear();
    }
  }

  private void restart(int node) {
    int leader = cluster.leader();
    cluster.crash(node);
    cluster.restart(node);
    if (leader == node) {
      cluster.elect(node % size + 1);
    }
  }

  private RunStatus status(String id) {
    return cluster.describe(cluster.leader(), id).summary().status();
  }

  private List<String> problems(String id) {
    return nodes()
        .mapToObj(node -> cluster.describe(node, id).problem())
        .filter(problem -> problem != null)
        .toList();
  }

  private int quarantinedRunCount() {
    return nodes().map(node -> cluster.engine(node).status().quarantinedRuns()).sum();
  }

  private void release(String id) {
    nodes().forEach(node -> cluster.engine(node).views().resolveBlocked(id, true));
  }

  private void terminate(String id) {
    execute(new Request.Cancel(id, "terminate " + id, "by the test", true));
    cluster.settle();
  }

  @ParameterizedTest
  @CsvSource({
    "code,false",
    "code,true",
    "effect,false",
    "effect,true",
    "branch,false",
    "branch,true"
  })
  @Tag("long")
  void theResponsibleRunIsQuarantinedAndTheOthersFinish(String kind, boolean everyNodeOwns) {
    open(3, everyNodeOwns);
    IntStream.range(0, 12).forEach(i -> start("innocent-" + i, "slow"));
    supervise(500);
    start("poison", kind);
    supervise(60_000);

    assertThat(crashes).isBetween(3, 9);
    assertThat(problems("poison"))
        .isNotEmpty()
        .allMatch(problem ->
            problem.contains("quarantined") && problem.contains("workflow retry poison"));
    assertThat(quarantinedRunCount()).isEqualTo(problems("poison").size());
    serviceIsUp = true;
    supervise(5_000);
    assertThat(IntStream.range(0, 12).mapToObj(i -> status("innocent-" + i)))
        .containsOnly(RunStatus.COMPLETED);

    bugIsFixed = true;
    release("poison");
    supervise(70_000);
    assertThat(status("poison")).isEqualTo(RunStatus.COMPLETED);
    assertThat(quarantinedRunCount()).isZero();
  }

  @Test
  void handledSignalsDoNotClearAnEffectOfSuspicion() {
    open(1, false);
    start("poison", "handler");
    for (int i = 0; i < 50; i++) {
      supervise(300);
      cluster.settle();
      execute(
          new Request.Signal(
              "poison",
              "poke-" + i,
              "poke",
              String.valueOf(i).getBytes(StandardCharsets.UTF_8),
              false));
    }

    assertThat(quarantinedRunCount()).isOne();
    assertThat(crashes).isEqualTo(3);
  }

  @Test
  void theEffectsOfASiblingDoNotClearABranchOfSuspicion() {
    open(1, false);
    start("poison", "busy sibling");
    supervise(8_000);

    assertThat(crashes).isEqualTo(3);
    assertThat(quarantinedRunCount()).isOne();

    bugIsFixed = true;
    release("poison");
    supervise(20_000);
    assertThat(status("poison")).isEqualTo(RunStatus.COMPLETED);
  }

  @Test
  void anEffectThatCrashesAfterADelayIsDistinguishedFromHarmlessOnes() {
    open(1, false);
    start("poison", "delayed");
    supervise(500);
    IntStream.range(0, 5).forEach(i -> start("innocent-" + i, "slow"));
    supervise(200_000);

    assertThat(problems("poison")).hasSize(1);
    assertThat(quarantinedRunCount()).isOne();
  }

  @Test
  void eachOfSeveralResponsibleRunsIsQuarantined() {
    open(1, false);
    start("innocent", "slow");
    IntStream.range(0, 4).forEach(i -> start("poison-" + i, "effect"));
    supervise(60_000);

    assertThat(quarantinedRunCount()).isEqualTo(4);
    assertThat(problems("innocent")).isEmpty();
  }

  @Test
  void quarantineSurvivesARestartAndOneMoreCrashRenewsItAfterARelease() {
    open(1, false);
    start("poison", "effect");
    supervise(10_000);
    assertThat(crashes).isEqualTo(3);

    restart(1);
    supervise(10_000);
    assertThat(crashes).isEqualTo(3);
    assertThat(cluster.engine(1).healthChecks().problems())
        .extracting(NodeProblem::kind)
        .containsExactly("quarantined-runs");

    release("poison");
    supervise(10_000);
    assertThat(crashes).isEqualTo(4);
    assertThat(quarantinedRunCount()).isOne();

    terminate("poison");
    assertThat(cluster.engine(1).healthChecks().problems()).isEmpty();
    restart(1);
    supervise(1_000);
    assertThat(quarantinedRunCount()).isZero();
  }

  @Test
  void unrelatedCrashesDoNotQuarantineRunsThatWaitOrMakeProgress() {
    open(1, false);
    start("steps", "steps");
    start("parallel", "parallel steps");
    start("timer", "timer");
    for (int crash = 0; crash < 6; crash++) {
      supervise(1_500);
      restart(1);
    }
    supervise(8_000);

    assertThat(List.of(status("steps"), status("parallel"), status("timer")))
        .containsOnly(RunStatus.COMPLETED);
  }

  @Test
  void oneCrashDoesNotDelayARun() {
    open(1, false);
    start("slow", "slow");
    supervise(500);
    serviceIsUp = true;
    restart(1);
    cluster.settle();

    assertThat(status("slow")).isEqualTo(RunStatus.COMPLETED);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void recoveryExecutesOnlyRunsThatAreStillOpen(boolean everyNodeOwns) {
    open(3, everyNodeOwns);
    List.of("before", "meanwhile", "open").forEach(id -> start(id, "timer"));
    cluster.settle();
    var _ = cluster.engine(3).makeDurable();
    terminate("before");
    cluster.crash(3);
    cluster.advance(2_500);
    terminate("meanwhile");
    executions.clear();

    cluster.restart(3);
    cluster.runtime.runUntilIdle();
    while (cluster.deliver(3, 1)) {
      cluster.runtime.runUntilIdle();
    }
    cluster.advance(TICK_MS);

    assertThat(executions)
        .filteredOn(execution -> execution.startsWith("3 "))
        .containsOnly("3 open");
  }

  @Test
  void safeModeExecutesNothingAndLetsRunsBeTerminated() {
    open(1, false);
    start("poison", "code");
    start("innocent", "timer");
    cluster.node(1).safeMode = true;
    supervise(TICK_MS);
    executions.clear();
    supervise(20_000);

    assertThat(executions).isEmpty();
    assertThat(problems("innocent")).singleElement().asString().contains("safe mode");
    assertThatThrownBy(() -> cluster.engine(1).views().query("innocent", "variable", new byte[0]))
        .isInstanceOfSatisfying(
            RefusedException.class, refused -> assertThat(refused.retryable()).isTrue());
    terminate("poison");

    cluster.node(1).safeMode = false;
    restart(1);
    supervise(10_000);
    assertThat(executions).containsExactly("1 innocent");
    assertThat(status("innocent")).isEqualTo(RunStatus.COMPLETED);
  }

  @Test
  void aNodeInSafeModeGetsNoShareWhileOthersCanExecute() {
    open(3, true);
    cluster.node(3).safeMode = true;
    restart(3);
    supervise(10_000);
    IntStream.range(0, 12).forEach(i -> start("run-" + i, "timer"));
    supervise(6_000);

    assertThat(IntStream.range(0, 12).mapToObj(i -> status("run-" + i)))
        .containsOnly(RunStatus.COMPLETED);
    assertThat(executions).noneMatch(execution -> execution.startsWith("3 "));
  }
}
