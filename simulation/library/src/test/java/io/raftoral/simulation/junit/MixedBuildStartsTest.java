package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.IdReuse;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.ScheduleOptions;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.WorkflowFailedException;
import io.raftoral.workflow.WorkflowType;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Starts of runs, children and schedules while only some members have the workflow type or version.
 */
class MixedBuildStartsTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);
  private static final ScheduleTiming EVERY_TEN_SECONDS =
      ScheduleTiming.every(Duration.ofSeconds(10));
  private static final WorkflowType<String, String> V1 = greeting(1);
  private static final WorkflowType<String, String> V2 = greeting(2);
  private static final WorkflowType<String, String> NEW_TYPE =
      WorkflowType.of("report", 1, String.class, String.class, (context, text) -> "report " + text);

  record Visit(String name, int times) {}

  private final List<String> scheduledCalls = new ArrayList<>();

  static List<Owners> owners() {
    return List.of(Owners.LEADER, Owners.EVERY_NODE);
  }

  private static WorkflowType<String, String> greeting(int version) {
    return WorkflowType.of(
        "greeting",
        version,
        String.class,
        String.class,
        (context, name) -> "v" + version + " " + name);
  }

  /**
   * Opens a cluster in which only n1 and n2 have {@code addedTypes}. The leader is one of them if
   * {@code leaderIsNew}.
   */
  private static SimulatedCluster openMixedCluster(
      Owners owners,
      boolean leaderIsNew,
      WorkflowType<?, ?> commonType,
      WorkflowType<?, ?>... addedTypes) {
    SimulatedCluster cluster =
        SimulatedCluster.of(3).owners(owners).register(commonType).build().open();
    cluster.deployTo(List.of("n1", "n2"), addedTypes);
    MarkerRolloutTest.makeLeader(cluster, leaderIsNew ? 1 : 3);
    return cluster;
  }

  @ParameterizedTest
  @MethodSource("owners")
  void aTypedStartFallsBackToTheVersionThatAllMembersHave(Owners owners) {
    for (boolean leaderIsNew : List.of(true, false)) {
      try (SimulatedCluster cluster = openMixedCluster(owners, leaderIsNew, V1, V2)) {
        for (int i = 0; i < 6; i++) {
          assertThat(cluster.client().start(V2, "r" + i, "ann").result(TIMEOUT))
              .isEqualTo("v1 ann");
          assertThat(cluster.client().start(V2, "r" + i, "ann").result(TIMEOUT))
              .as("a retry")
              .isEqualTo("v1 ann");
        }
        StartOptions reuseOptions =
            StartOptions.DEFAULT.withIdReuse(IdReuse.IF_ENDED).withSignal("hello", "");
        assertThat(cluster.client().start(V2, "r0", "bob", reuseOptions).result(TIMEOUT))
            .isEqualTo("v1 bob");

        cluster.deployTo(List.of("n3"), V2);
        assertThat(cluster.client().start(V2, "new", "ann").result(TIMEOUT)).isEqualTo("v2 ann");
        assertThat(cluster.client().start(V1, "pinned", "ann").result(TIMEOUT)).isEqualTo("v1 ann");
      }
    }
  }

  @ParameterizedTest
  @MethodSource("owners")
  void aStartWithoutAFallbackIsRejectedPromptlyAndNamesTheMember(Owners owners) {
    WorkflowType<Visit, String> otherInput =
        WorkflowType.of("greeting", 2, Visit.class, String.class, (context, visit) -> "");
    try (SimulatedCluster cluster = openMixedCluster(owners, true, V1, NEW_TYPE, otherInput)) {
      for (int i = 0; i < 6; i++) {
        String id = "r" + i;
        for (Runnable start :
            List.<Runnable>of(
                () -> cluster.client().start(NEW_TYPE, id, ""),
                () -> cluster.client().start(otherInput, id, new Visit("ann", 1)))) {
          Instant before = cluster.now();
          assertThatThrownBy(start::run)
              .isInstanceOfSatisfying(
                  RefusedException.class,
                  e -> assertThat(e.code()).isEqualTo(RefusedException.Code.UNKNOWN_TYPE))
              .hasMessageContaining("n3");
          assertThat(Duration.between(before, cluster.now()))
              .as("simulated time")
              .isLessThan(Duration.ofSeconds(2));
        }
      }
    }
  }

  private static WorkflowType<String, String> parent() {
    return WorkflowType.of(
        "parent",
        1,
        String.class,
        String.class,
        (context, text) ->
            context.startChild(NEW_TYPE, context.workflowId() + "/child", text).result());
  }

  @ParameterizedTest
  @MethodSource("owners")
  void aParentWaitsForTheRolloutOfItsChildsTypeAndCanBeCancelledMeanwhile(Owners owners) {
    WorkflowType<String, String> parent = parent();
    try (SimulatedCluster cluster = openMixedCluster(owners, true, parent, parent, NEW_TYPE)) {
      List<SimulatedRun<String>> parents =
          IntStream.range(0, 6).mapToObj(i -> cluster.start(parent, "p" + i, "x")).toList();
      SimulatedRun<String> cancelled = cluster.start(parent, "cancelled", "x");
      cluster.advance(Duration.ofSeconds(10));
      assertThat(parents).allSatisfy(run -> assertThat(run.describe().journal()).isEmpty());

      cancelled.cancel("no longer needed");
      assertThatThrownBy(cancelled::result).isInstanceOf(WorkflowFailedException.class);
      assertThat(cancelled.describe().summary().status()).isEqualTo(RunStatus.CANCELLED);

      cluster.deployTo(List.of("n3"), parent, NEW_TYPE);
      assertThat(parents.stream().map(SimulatedRun::result)).containsOnly("report x");
    }
  }

  @ParameterizedTest
  @MethodSource("owners")
  void aNewChildTypeBehindAVersionMarkerDoesNotFailItsParent(Owners owners) {
    WorkflowType<String, String> before =
        WorkflowType.of("parent", 1, String.class, String.class, (context, text) -> "none");
    WorkflowType<String, String> after =
        WorkflowType.of(
            "parent",
            1,
            String.class,
            String.class,
            (context, text) ->
                context.changed("report")
                    ? context.startChild(NEW_TYPE, context.workflowId() + "/child", text).result()
                    : "none");
    try (SimulatedCluster cluster = openMixedCluster(owners, true, before, after, NEW_TYPE)) {
      assertThat(IntStream.range(0, 6).mapToObj(i -> cluster.start(after, "p" + i, "x").result()))
          .containsOnly("none");
      cluster.deployTo(List.of("n3"), after, NEW_TYPE);
      assertThat(cluster.start(after, "later", "x").result()).isEqualTo("report x");
    }
  }

  private <I> WorkflowType<I, Boolean> job(int version, Class<I> input) {
    return WorkflowType.of(
        "job",
        version,
        input,
        Boolean.class,
        (context, value) ->
            context
                .sideEffect(
                    "note", Boolean.class, call -> scheduledCalls.add("v" + version + " " + value))
                .withTimeout(Duration.ofHours(1))
                .call());
  }

  @ParameterizedTest
  @MethodSource("owners")
  void aScheduleOfANewTypeIsAcceptedAndFiresOnceTheRolloutCompletes(Owners owners) {
    WorkflowType<String, Boolean> job = job(1, String.class);
    for (boolean leaderIsNew : List.of(true, false)) {
      scheduledCalls.clear();
      try (SimulatedCluster cluster = openMixedCluster(owners, leaderIsNew, V1, job)) {
        cluster
            .client()
            .schedules()
            .put("nightly", EVERY_TEN_SECONDS, job, "x", ScheduleOptions.DEFAULT);
        cluster
            .client()
            .schedules()
            .put("nightly", EVERY_TEN_SECONDS, job, "x", ScheduleOptions.DEFAULT);
        cluster.advance(Duration.ofSeconds(15));
        assertThat(scheduledCalls).isEmpty();

        cluster.deployTo(List.of("n3"), job);
        cluster
            .client()
            .schedules()
            .put("nightly", EVERY_TEN_SECONDS, job, "x", ScheduleOptions.DEFAULT);
        cluster.advance(Duration.ofSeconds(15));
        assertThat(scheduledCalls).isNotEmpty().containsOnly("v1 x");
      }
    }
  }

  @ParameterizedTest
  @MethodSource("owners")
  void aScheduleWithTheInputOfANewVersionWaitsForThatVersion(Owners owners) {
    WorkflowType<Visit, Boolean> jobV2 = job(2, Visit.class);
    for (boolean leaderIsNew : List.of(true, false)) {
      scheduledCalls.clear();
      try (SimulatedCluster cluster =
          openMixedCluster(owners, leaderIsNew, job(1, String.class), jobV2)) {
        cluster
            .client()
            .schedules()
            .put("nightly", EVERY_TEN_SECONDS, jobV2, new Visit("ann", 2), ScheduleOptions.DEFAULT);
        cluster.advance(Duration.ofSeconds(15));
        assertThat(scheduledCalls).isEmpty();

        cluster.deployTo(List.of("n3"), jobV2);
        cluster.advance(Duration.ofSeconds(15));
        assertThat(scheduledCalls).isNotEmpty().containsOnly("v2 " + new Visit("ann", 2));
      }
    }
  }

  @ParameterizedTest
  @MethodSource("owners")
  void aRunContinuesAsNewInTheOldVersionUntilTheRolloutCompletes(Owners owners) {
    WorkflowType<String, String> loop =
        WorkflowType.of(
            "greeting",
            1,
            String.class,
            String.class,
            (context, name) -> context.continueAsNew(context.receive("next", String.class)));
    try (SimulatedCluster cluster = openMixedCluster(owners, true, loop, V2)) {
      SimulatedRun<String> run = cluster.start(loop, "r", "ann");
      run.signal("next", "bob");
      cluster.advance(Duration.ofSeconds(1));
      assertThat(run.describe().summary().version()).isEqualTo(1);

      cluster.deployTo(List.of("n3"), V2);
      run.signal("next", "eve");
      assertThat(run.result()).isEqualTo("v2 eve");
    }
  }

  @ParameterizedTest
  @MethodSource("owners")
  void aChildFallsBackToTheVersionThatAllMembersHave(Owners owners) {
    WorkflowType<String, String> parent =
        WorkflowType.of(
            "parent",
            1,
            String.class,
            String.class,
            (context, name) ->
                context.startChild(V2, context.workflowId() + "/child", name).result());
    try (SimulatedCluster cluster =
        SimulatedCluster.of(3).owners(owners).register(parent, V1).build().open()) {
      cluster.deployTo(List.of("n1", "n2"), V2);
      MarkerRolloutTest.makeLeader(cluster, 1);
      assertThat(
              IntStream.range(0, 6).mapToObj(i -> cluster.start(parent, "p" + i, "ann").result()))
          .containsOnly("v1 ann");
      cluster.deployTo(List.of("n3"), V2);
      assertThat(cluster.start(parent, "later", "ann").result()).isEqualTo("v2 ann");
    }
  }

  @ParameterizedTest
  @MethodSource("owners")
  void aParentThatWaitsForItsChildsTypeContinuesWithTheOldCodeAfterARollback(Owners owners) {
    WorkflowType<String, String> before =
        WorkflowType.of(
            "parent",
            1,
            String.class,
            String.class,
            (context, text) -> context.receive("go", String.class));
    try (SimulatedCluster cluster = openMixedCluster(owners, true, before, parent(), NEW_TYPE)) {
      List<SimulatedRun<String>> parents =
          IntStream.range(0, 6).mapToObj(i -> cluster.start(before, "p" + i, "x")).toList();
      cluster.advance(Duration.ofSeconds(3));
      cluster.rollBack();
      parents.forEach(run -> run.signal("go", "no child"));
      assertThat(parents.stream().map(SimulatedRun::result)).containsOnly("no child");
    }
  }

  @ParameterizedTest
  @MethodSource("owners")
  void aScheduleOfATypeThatIsRolledBackStaysAndDoesNotFire(Owners owners) {
    WorkflowType<String, Boolean> job = job(1, String.class);
    try (SimulatedCluster cluster = openMixedCluster(owners, true, V1, job)) {
      cluster
          .client()
          .schedules()
          .put("nightly", EVERY_TEN_SECONDS, job, "x", ScheduleOptions.DEFAULT);
      cluster.rollBack();
      cluster.advance(Duration.ofSeconds(30));
      assertThat(cluster.client().list(RunFilter.ALL).runs()).isEmpty();
      assertThat(cluster.client().schedules().list()).hasSize(1);
      cluster.client().schedules().delete("nightly");
      assertThat(cluster.client().schedules().list()).isEmpty();
    }
  }
}
