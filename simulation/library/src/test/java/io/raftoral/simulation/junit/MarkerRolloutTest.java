package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.Owners;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowFailedException;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.internal.base.OldRules;
import io.raftoral.workflow.internal.engine.cluster.Deployments.PendingMarker;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.IntSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests version markers (calls of {@code changed} or {@code version} that select a code path)
 * during canaries, rollouts and rollbacks. A simulated cluster fails its test whenever workflow
 * code diverges from a journal.
 */
class MarkerRolloutTest {
  private static final Duration SHORT_WAIT = Duration.ofMillis(300);
  private static final List<String> CANARY = List.of("n1");

  private final List<String> effects = new ArrayList<>();

  private final WorkflowType<String, String> withoutMarker =
      order((context, id) -> {
        call(context, "charge");
        return ship(context, 0);
      });

  private final WorkflowType<String, String> withMarkerV1 =
      order((context, id) -> {
        call(context, "charge");
        return ship(context, context.changed("fee") ? 1 : 0);
      });

  private final WorkflowType<String, String> withMarkerV2 =
      order((context, id) -> {
        call(context, "charge");
        return ship(context, context.version("fee", 2));
      });

  static List<Owners> owners() {
    return List.of(Owners.LEADER, Owners.EVERY_NODE);
  }

  private static WorkflowType<String, String> order(WorkflowCode<String, String> code) {
    return WorkflowType.of("order", 1, String.class, String.class, code);
  }

  private void call(WorkflowContext context, String effect) {
    context
        .sideEffect(effect, Boolean.class, call -> effects.add(effect + " " + call.workflowId()))
        .withTimeout(Duration.ofHours(1))
        .call();
  }

  /**
   * Charges the given version of the fee, if any, and waits for payment. The wait records nothing
   * until the signal arrives.
   */
  private String ship(WorkflowContext context, int fee) {
    if (fee > 0) {
      call(context, "fee" + fee);
    }
    boolean[] paid = {false};
    context.onSignal("paid", String.class, (String note) -> paid[0] = true);
    context.await(() -> paid[0]);
    return "fee " + fee;
  }

  private static SimulatedCluster open(Owners owners, WorkflowType<?, ?> type) {
    return SimulatedCluster.of(3).owners(owners).register(type).build().open();
  }

  /** Makes a node the leader, and waits for workflow ownership to be redistributed. */
  static void makeLeader(SimulatedCluster cluster, int node) {
    if (!cluster.leader().equals("n" + node)) {
      cluster.engine(cluster.session().control().active()).transferLeadership(node);
    }
    cluster.session().runFor(Duration.ofSeconds(3), () -> false);
    assertThat(cluster.leader()).isEqualTo("n" + node);
  }

  /** Starts enough runs for every node to own some, and lets them reach their wait. */
  private List<SimulatedRun<String>> start(SimulatedCluster cluster, String prefix) {
    List<SimulatedRun<String>> runs =
        IntStream.range(0, 6).mapToObj(i -> cluster.start(withoutMarker, prefix + i, "")).toList();
    cluster.advance(SHORT_WAIT);
    return runs;
  }

  private static List<String> finish(List<SimulatedRun<String>> runs) {
    runs.forEach(run -> run.signal("paid", ""));
    return runs.stream().map(SimulatedRun::result).toList();
  }

  @ParameterizedTest
  @MethodSource("owners")
  void runsAlreadyPastANewMarkerKeepTheOldPathAndNewRunsTakeTheNewPath(Owners owners) {
    try (SimulatedCluster cluster = open(owners, withoutMarker)) {
      List<SimulatedRun<String>> old = start(cluster, "old");
      cluster.deploy(withMarkerV1);
      List<SimulatedRun<String>> newRuns = start(cluster, "young");
      cluster.restartAll();
      cluster.advance(Duration.ofSeconds(5));

      assertThat(cluster.client().list(RunFilter.ALL.withUnchanged("fee")).runs())
          .as("the runs that still need the old code")
          .hasSize(old.size())
          .allMatch(run -> run.workflowId().startsWith("old"));
      assertThat(finish(old)).containsOnly("fee 0");
      assertThat(finish(newRuns)).containsOnly("fee 1");
      assertThat(effects).noneMatch(effect -> effect.startsWith("fee1 old"));
    }
  }

  @ParameterizedTest
  @MethodSource("owners")
  void aPartialRolloutKeepsTheOldPathSoFailoverAndRollbackWork(Owners owners) {
    try (SimulatedCluster cluster = open(owners, withoutMarker)) {
      cluster.deployTo(List.of("n1", "n2"), withMarkerV1);
      makeLeader(cluster, 1);
      List<SimulatedRun<String>> failedOver = start(cluster, "a");
      List<SimulatedRun<String>> rolledBack = start(cluster, "b");
      assertThat(cluster.engine(3).views().deployments().pendingMarkers())
          .containsExactly(new PendingMarker("order", 1, "fee", List.of("n3")));

      makeLeader(cluster, 3);
      assertThat(finish(failedOver)).containsOnly("fee 0");
      cluster.rollBack();
      assertThat(finish(rolledBack)).containsOnly("fee 0");
      assertThat(
              IntStream.rangeClosed(1, 3)
                  .mapToLong(node -> cluster.engine(node).status().divergences()))
          .containsOnly(0L);
    }
  }

  @ParameterizedTest
  @MethodSource("owners")
  void runsThatPassedTheMarkerDuringARollbackKeepTheOldPathAfterTheNextRollout(Owners owners) {
    try (SimulatedCluster cluster = open(owners, withoutMarker)) {
      cluster.deploy(withMarkerV1);
      cluster.deployTo(CANARY, withoutMarker);
      List<SimulatedRun<String>> runsDuringRollout = start(cluster, "during");
      cluster.deploy(withMarkerV1);
      List<SimulatedRun<String>> after = start(cluster, "after");

      assertThat(finish(runsDuringRollout)).containsOnly("fee 0");
      assertThat(finish(after)).containsOnly("fee 1");
    }
  }

  @ParameterizedTest
  @MethodSource("owners")
  void aVersionIsRaisedOnlyOnceAllMembersHaveIt(Owners owners) {
    try (SimulatedCluster cluster = open(owners, withMarkerV1)) {
      cluster.deployTo(List.of("n1", "n2"), withMarkerV2);
      List<SimulatedRun<String>> runsDuringRollout = start(cluster, "during");
      cluster.deployTo(List.of("n3"), withMarkerV2);
      List<SimulatedRun<String>> after = start(cluster, "after");

      assertThat(finish(runsDuringRollout)).containsOnly("fee 1");
      assertThat(finish(after)).containsOnly("fee 2");
    }
  }

  @Test
  void aRunThatTookAMarkerBlocksOnCodeWithoutThatVersion() {
    for (WorkflowType<String, String> older : List.of(withoutMarker, withMarkerV1)) {
      assertThatThrownBy(
              () -> {
                try (SimulatedCluster cluster = open(Owners.LEADER, older)) {
                  cluster.deploy(withMarkerV2);
                  start(cluster, "r");
                  cluster.rollBack();
                }
              })
          .hasMessageContaining("was started with different code than is deployed")
          .hasMessageContaining("version of fee")
          .hasMessageContaining(
              older.equals(withMarkerV1) ? "version(\"fee\", 2)" : "changed(\"fee\")");
    }
  }

  @ParameterizedTest
  @MethodSource("owners")
  void runsQueuedOrDelayedDuringTheRolloutTakeTheNewPath(Owners owners) {
    WorkflowType<String, String> before = order((context, id) -> "old");
    WorkflowType<String, String> after =
        order((context, id) -> context.changed("first") ? "new" : "old");
    try (SimulatedCluster cluster = open(owners, before)) {
      cluster.client().queues().put("orders", QueueLimits.NONE);
      cluster.client().queues().pause("orders");
      var queued =
          cluster
              .client()
              .start(before, "queued", "", StartOptions.DEFAULT.withQueue(QueueEntry.in("orders")));
      var delayed =
          cluster
              .client()
              .start(before, "delayed", "", StartOptions.DEFAULT.withDelay(Duration.ofDays(1)));
      cluster.deploy(after);
      cluster.advance(SHORT_WAIT);
      cluster.client().queues().resume("orders");

      assertThat(queued.result(Duration.ofDays(2))).isEqualTo("new");
      assertThat(delayed.result(Duration.ofDays(2))).isEqualTo("new");
    }
  }

  @DistributedWorkflow(name = "Shop")
  static class Before {
    private final List<String> effects;

    Before(List<String> effects) {
      this.effects = effects;
    }

    public String run(String order) {
      charge();
      return ship();
    }

    @SideEffect(timeout = "1h")
    private void charge() {
      effects.add("charge");
    }

    @SideEffect(timeout = "1h")
    private String ship() {
      effects.add("ship");
      return "shipped";
    }
  }

  @DistributedWorkflow(name = "Shop")
  static class After {
    private final List<String> effects;

    After(List<String> effects) {
      this.effects = effects;
    }

    public String run(String order) {
      charge();
      if (Workflow.changed("screening")) {
        return "rejected";
      }
      return ship();
    }

    @SideEffect(timeout = "1h")
    private void charge() {
      effects.add("charge");
    }

    @SideEffect(timeout = "1h")
    private String ship() {
      effects.add("ship");
      return "shipped";
    }
  }

  @Test
  void aRunWhoseEffectWasInFlightPastTheMarkerKeepsTheOldPath() {
    try (SimulatedCluster cluster =
        SimulatedCluster.of(1).register(Before.class, effects).build().open()) {
      cluster.killLeader(EffectMoment.DURING, "ship");
      var run = cluster.start(Before::run, "old", "");
      cluster.session().await("the crash", () -> !cluster.session().control().isUp(1));
      cluster.deploy(After.class, effects);
      cluster.restartAll();

      assertThat(run.result()).isEqualTo("shipped");
      assertThat(effects).containsExactly("charge", "ship", "ship");
      assertThat(cluster.start(After::run, "young", "").result()).isEqualTo("rejected");
    }
  }

  @Test
  void aBuildIsFullyDeployedOnceEveryMemberHasIt() {
    try (SimulatedCluster cluster =
        SimulatedCluster.of(3).register(Before.class, effects).build().open()) {
      String first = cluster.engine(3).views().deployments().localBuild();
      cluster.deployTo(CANARY, After.class, effects);
      String second = cluster.engine(1).views().deployments().localBuild();
      assertThat(cluster.engine(3).views().deployments().buildOf(1))
          .isEqualTo(second)
          .isNotEqualTo(first);
      assertThat(cluster.engine(3).views().deployments().fullyDeployedBuilds())
          .containsExactly(first);

      cluster.deployTo(List.of("n2", "n3"), After.class, effects);
      assertThat(cluster.engine(3).views().deployments().fullyDeployedBuilds())
          .containsExactly(first, second);

      cluster.rollBack();
      cluster.rollBack();
      assertThat(cluster.engine(3).views().deployments().fullyDeployedBuilds())
          .containsExactly(second, first);
      assertThatThrownBy(cluster::rollBack).hasMessageContaining("no deployment to roll back");
    }
  }

  private String shipInBranches(WorkflowContext context, IntSupplier fee) {
    return String.join(
        ", ",
        context.all(
            List.of("a", "b"),
            1,
            parcel -> {
              int feeVersion = fee.getAsInt();
              if (feeVersion > 0) {
                call(context, "fee");
              }
              return context.receive("paid " + parcel, String.class) + feeVersion;
            }));
  }

  @ParameterizedTest
  @MethodSource("owners")
  void branchesOfAStoredThreadsRunThatWereForkedBeforeTheRolloutKeepTheOldPath(Owners owners) {
    assertThat(shipAcrossRollout(owners, OldRules.THREADS)).isEqualTo("a0, b0");
    assertThat(effects).containsExactly("fee young", "fee young");
  }

  @ParameterizedTest
  @MethodSource("owners")
  void anItemThatStartsAfterTheRolloutTakesTheNewPath(Owners owners) {
    assertThat(shipAcrossRollout(owners, OldRules.NONE)).isEqualTo("a0, b1");
    assertThat(effects).containsExactlyInAnyOrder("fee old", "fee young", "fee young");
  }

  /** Returns the result of the run that forked before the rollout. */
  private String shipAcrossRollout(Owners owners, OldRules rules) {
    WorkflowType<String, String> before =
        order((context, id) -> shipInBranches(context, () -> 0)).withOldRules(rules);
    try (SimulatedCluster cluster = open(owners, before)) {
      SimulatedRun<String> old = cluster.start(before, "old", "");
      cluster.advance(SHORT_WAIT);
      cluster.deploy(
          order((context, id) -> shipInBranches(context, () -> context.version("fee", 1)))
              .withOldRules(rules));
      SimulatedRun<String> newRuns = cluster.start(before, "young", "");
      for (String parcel : List.of("a", "b")) {
        old.signal("paid " + parcel, parcel);
        newRuns.signal("paid " + parcel, parcel);
        cluster.killLeader();
        cluster.restartAll();
      }
      assertThat(newRuns.result()).isEqualTo("a1, b1");
      return old.result();
    }
  }

  private String refundIfCancelled(WorkflowContext context, BooleanSupplier apologize) {
    return context.saga(saga -> {
      saga.compensateWith(() -> {
        if (apologize.getAsBoolean()) {
          call(context, "apologize");
        }
        context.receive("returned", String.class);
        call(context, "refund");
      });
      return ship(context, 0);
    });
  }

  @ParameterizedTest
  @MethodSource("owners")
  void aMarkerInACompensationAppliesOnlyIfTheCompensationStartsAfterTheRollout(Owners owners) {
    try (SimulatedCluster cluster =
        open(owners, order((context, id) -> refundIfCancelled(context, () -> false)))) {
      SimulatedRun<String> early = cluster.start(withoutMarker, "early", "");
      SimulatedRun<String> late = cluster.start(withoutMarker, "late", "");
      cluster.advance(SHORT_WAIT);
      early.cancel("too slow");
      cluster.advance(SHORT_WAIT);
      cluster.deploy(
          order((context, id) -> refundIfCancelled(context, () -> context.changed("apology"))));
      cluster.advance(SHORT_WAIT);
      late.cancel("too slow");
      for (SimulatedRun<String> run : List.of(late, early)) {
        run.signal("returned", "");
        assertThatThrownBy(run::result).isInstanceOf(WorkflowFailedException.class);
      }
      assertThat(effects).containsExactly("apologize late", "refund late", "refund early");
    }
  }

  @ParameterizedTest
  @MethodSource("owners")
  void aMemberThatIsDownDelaysTheMarker(Owners owners) {
    try (SimulatedCluster cluster = open(owners, withoutMarker)) {
      cluster.kill("n3");
      cluster.deployTo(List.of("n1", "n2"), withMarkerV1);
      List<SimulatedRun<String>> runsDuringRollout = start(cluster, "during");
      cluster.deployTo(List.of("n3"), withMarkerV1);
      List<SimulatedRun<String>> after = start(cluster, "after");

      assertThat(finish(runsDuringRollout)).containsOnly("fee 0");
      assertThat(finish(after)).containsOnly("fee 1");
    }
  }

  @ParameterizedTest
  @MethodSource("owners")
  void anOldRunRestartedBeforeTheMarkerTakesTheNewPath(Owners owners) {
    try (SimulatedCluster cluster = open(owners, withoutMarker)) {
      SimulatedRun<String> run = cluster.start(withoutMarker, "old", "");
      cluster.advance(SHORT_WAIT);
      cluster.deploy(withMarkerV1);
      cluster.client().restart("old", 1);
      assertThat(finish(List.of(run))).containsExactly("fee 1");
      assertThat(effects).containsExactly("charge old", "fee1 old");
    }
  }

  @ParameterizedTest
  @MethodSource("owners")
  void aLoopThatKeepsTheOldPathAfterTheRolloutHasAWarning(Owners owners) {
    WorkflowType<String, String> before =
        order((context, id) -> {
          while (context.receive("next", Boolean.class)) {
            call(context, "charge");
          }
          return id;
        });
    WorkflowType<String, String> after =
        order((context, id) -> {
          while (context.receive("next", Boolean.class)) {
            call(context, context.changed("fraud") ? "check" : "charge");
          }
          return id;
        });
    try (SimulatedCluster cluster = open(owners, before)) {
      SimulatedRun<String> old = cluster.start(before, "old", "");
      old.signal("next", true);
      cluster.advance(SHORT_WAIT);
      cluster.deployTo(List.of("n1", "n2"), after);
      old.signal("next", true);
      cluster.advance(SHORT_WAIT);
      cluster.deploy(after);
      SimulatedRun<String> fresh = cluster.start(after, "fresh", "");
      assertThat(cluster.client().warnings("old", old.describe().summary().run()))
          .as("after a canary and replays")
          .isEmpty();

      for (SimulatedRun<String> run : List.of(old, fresh)) {
        List.of(true, true, false).forEach(more -> run.signal("next", more));
        run.result();
      }

      assertThat(effects).contains("check fresh").doesNotContain("check old");
      assertThat(cluster.client().warnings("fresh", fresh.describe().summary().run())).isEmpty();
      assertThat(cluster.client().warnings("old", old.describe().summary().run()))
          .singleElement()
          .satisfies(warning -> {
            assertThat(warning.kind()).isEqualTo(RunWarning.CODE);
            assertThat(warning.count()).isOne();
            assertThat(warning.message()).contains("fraud", "continueAsNew");
          });
    }
  }
}
