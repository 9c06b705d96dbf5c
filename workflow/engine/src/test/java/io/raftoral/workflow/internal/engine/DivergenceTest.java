package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.ReplicatedVar;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunProblem;
import io.raftoral.workflow.RunReplica;
import io.raftoral.workflow.RunSearch;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.Standby;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * A divergence, which is a mismatch between the workflow code and the journal, is detected on the
 * node where it occurs and affects nothing else.
 */
class DivergenceTest {

  private static WorkflowType<String, String> type(WorkflowCode<String, String> code) {
    return WorkflowType.of("w", 1, String.class, String.class, code);
  }

  private static String originalCode(io.raftoral.workflow.WorkflowContext context, String input) {
    ReplicatedVar<String> step = context.replicated("step", String.class, "");
    step.set("one");
    step.set("two");
    return input;
  }

  static Stream<Arguments> wrongWays() {
    return Stream.of(
        Arguments.of(
            "another value",
            type((context, input) -> {
              ReplicatedVar<String> step = context.replicated("step", String.class, "");
              step.set("one");
              step.set("three");
              return input;
            }),
            2,
            "assign step = \"two\"",
            "assign step = \"three\""),
        Arguments.of(
            "another name",
            type((context, input) -> {
              context.replicated("stage", String.class, "").set("one");
              return input;
            }),
            1,
            "assign step = \"one\"",
            "assign stage = \"one\""),
        Arguments.of(
            "another kind",
            type((context, input) -> {
              context.now();
              return input;
            }),
            1,
            "assign step = \"one\"",
            "now"),
        Arguments.of(
            "an early end",
            type((context, input) -> {
              context.replicated("step", String.class, "").set("one");
              return input;
            }),
            2,
            "assign step = \"two\"",
            "end \"in\""),
        Arguments.of(
            "a late end",
            type((context, input) -> {
              originalCode(context, input);
              context.replicated("step", String.class, "").set("three");
              return input;
            }),
            3,
            "end \"in\"",
            "assign step = \"three\""),
        Arguments.of(
            "another result",
            type((context, input) -> {
              originalCode(context, input);
              return "other";
            }),
            3,
            "end \"in\"",
            "end \"other\""),
        Arguments.of(
            "an exception",
            type((context, input) -> {
              originalCode(context, input);
              throw new IllegalStateException("only here");
            }),
            3,
            "end \"in\"",
            "end with java.lang.IllegalStateException"));
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("wrongWays")
  @Tag("long")
  void aDivergingReplicaIsBlockedAndReportsWhere(
      String name,
      WorkflowType<String, String> diverging,
      int position,
      String expected,
      String actual) {
    TestCluster cluster =
        TestCluster.unopened(3, UnaryOperator.identity(), type(DivergenceTest::originalCode));
    cluster.node(2).registered = List.of(diverging);
    cluster.open();
    cluster.elect(1);
    cluster.settle();
    cluster.submit("w", "w", "\"in\"");
    cluster.settle();

    assertThat(cluster.node(2).blocked).as(name).hasSize(1);
    assertThat(cluster.node(2).blocked.getFirst())
        .contains("position " + position + ":", expected, actual)
        .containsPattern("DivergenceTest\\.java:\\d+|its end");
    assertThat(cluster.node(1).blocked).isEmpty();
    assertThat(cluster.node(3).blocked).isEmpty();
    for (int node = 1; node <= 3; node++) {
      assertThat(cluster.describe(node, "w").summary().status()).isEqualTo(RunStatus.COMPLETED);
    }
    assertThat(cluster.digests()).containsOnly(cluster.digests().getFirst());
  }

  @Test
  void aBlockedReplicaStaysBlockedWithoutAffectingOtherReplicasOrRuns() {
    WorkflowCode<String, String> original =
        (context, input) -> {
          context.replicated("a", String.class, "").set(input);
          context.sleep(java.time.Duration.ofSeconds(1));
          return input;
        };
    WorkflowCode<String, String> diverging =
        (context, input) -> {
          context.replicated("a", String.class, "").set(input.equals("bad") ? "else" : input);
          context.sleep(java.time.Duration.ofSeconds(1));
          return input;
        };
    TestCluster cluster = TestCluster.unopened(3, UnaryOperator.identity(), type(original));
    cluster.node(2).registered = List.of(type(diverging));
    cluster.open();
    cluster.elect(1);
    cluster.settle();
    cluster.submit("w", "good", "\"good\"");
    cluster.submit("w", "bad", "\"bad\"");
    cluster.settle();

    assertThat(cluster.engine(2).status().blockedRuns()).isEqualTo(1);
    assertThat(cluster.describe(2, "bad").problem()).contains("diverged at journal position 1");
    assertThat(cluster.describe(2, "good").problem()).isNull();
    assertThat(cluster.describe(1, "bad").problem()).isNull();

    // The run waits while the node on which it is blocked leads. Other runs continue.
    cluster.elect(2);
    cluster.advance(2_000);
    assertThat(cluster.describe(2, "good").summary().status()).isEqualTo(RunStatus.COMPLETED);
    assertThat(cluster.describe(2, "bad").summary().status()).isEqualTo(RunStatus.RUNNING);

    cluster.elect(3);
    cluster.advance(2_000);
    assertThat(cluster.describe(2, "bad").summary().status()).isEqualTo(RunStatus.COMPLETED);
    assertThat(cluster.engine(2).status().blockedRuns()).isZero();
  }

  private static TestCluster clusterWithDivergingNode(AtomicBoolean diverging) {
    WorkflowCode<String, String> code =
        (context, input) -> {
          context.replicated("a", String.class, "").set(diverging.get() ? "else" : input);
          context.sleep(Duration.ofSeconds(1));
          return input;
        };
    TestCluster cluster =
        TestCluster.unopened(3, UnaryOperator.identity(), type(DivergenceTest::sleeper));
    cluster.node(2).registered = List.of(type(code));
    cluster.open();
    cluster.elect(1);
    cluster.settle();
    cluster.submit("w", "w", "\"in\"");
    cluster.settle();
    return cluster;
  }

  private static String sleeper(WorkflowContext context, String input) {
    context.replicated("a", String.class, "").set(input);
    context.sleep(Duration.ofSeconds(1));
    return input;
  }

  @Test
  void aBlockedReplicaIsReportedWithPositionOperationsAndLine() {
    TestCluster cluster = clusterWithDivergingNode(new AtomicBoolean(true));

    RunReplica replica = cluster.engine(2).views().replica("w");
    assertThat(replica.state()).isEqualTo(RunReplica.State.BLOCKED);
    RunProblem problem = Objects.requireNonNull(replica.problem());
    assertThat(problem.kind()).isEqualTo(RunProblem.Kind.DIVERGED);
    assertThat(problem.position()).isEqualTo(1);
    assertThat(problem.expected()).isEqualTo("assign a = \"in\"");
    assertThat(problem.actual()).isEqualTo("assign a = \"else\"");
    assertThat(problem.line()).contains("DivergenceTest.java:");
    assertThat(cluster.engine(1).views().replica("w"))
        .isEqualTo(new RunReplica("n1", RunReplica.State.ACTIVE, null, List.of(), 2));
    assertThat(cluster.engine(3).views().replica("w"))
        .isEqualTo(new RunReplica("n3", RunReplica.State.SHADOW, null, List.of(), 2));
    assertThat(cluster.engine(3).views().replica("other").state())
        .isEqualTo(RunReplica.State.UNKNOWN);
  }

  @Test
  void aRunThatWaitsIsNotStuckBecauseOneReplicaIsBlocked() {
    WorkflowCode<String, String> diverging =
        (context, input) -> {
          context.replicated("a", String.class, "").set("else");
          return input;
        };
    TestCluster cluster =
        TestCluster.unopened(
            3,
            UnaryOperator.identity(),
            type((context, input) -> {
              context.replicated("a", String.class, "").set(input);
              return context.receive("go", String.class);
            }));
    cluster.node(2).registered = List.of(type(diverging));
    cluster.open();
    cluster.elect(1);
    cluster.settle();
    cluster.submit("w", "w", "\"in\"");
    cluster.settle();
    cluster.advance(120_000);

    RunSearch stuck = RunSearch.ALL.withFilter(RunFilter.ALL.withStuckFor(Duration.ofSeconds(30)));
    assertThat(cluster.engine(2).status().blockedRuns()).isEqualTo(1);
    assertThat(cluster.engine(2).views().answer(new Request.Search(stuck)))
        .isInstanceOfSatisfying(
            Answer.Matches.class, found -> assertThat(found.page().matches()).isEmpty());
  }

  @Test
  void anOperatorCanRebuildABlockedReplica() {
    AtomicBoolean diverging = new AtomicBoolean(true);
    TestCluster cluster = clusterWithDivergingNode(diverging);
    assertThat(cluster.engine(2).views().resolveBlocked("w", true).problem()).isNull();
    cluster.settle();
    // Nothing has changed: it diverges again.
    assertThat(cluster.engine(2).views().replica("w").state()).isEqualTo(RunReplica.State.BLOCKED);

    diverging.set(false);
    cluster.engine(2).views().resolveBlocked("w", true);
    cluster.settle();
    assertThat(cluster.engine(2).views().replica("w").state()).isEqualTo(RunReplica.State.SHADOW);
    assertThat(cluster.engine(2).status().blockedRuns()).isZero();
    cluster.elect(2);
    cluster.advance(2_000);
    assertThat(cluster.describe(2, "w").summary().status()).isEqualTo(RunStatus.COMPLETED);
  }

  @Test
  void anOperatorSkipsABlockedReplicaUntilItsNodeHasToRunIt() {
    AtomicBoolean diverging = new AtomicBoolean(true);
    TestCluster cluster = clusterWithDivergingNode(diverging);
    assertThat(cluster.engine(2).views().resolveBlocked("w", false).state())
        .isEqualTo(RunReplica.State.COLD);
    assertThat(cluster.engine(2).status().blockedRuns()).isZero();
    cluster.settle();
    assertThat(cluster.node(2).blocked).hasSize(1);

    diverging.set(false);
    cluster.elect(2);
    cluster.advance(2_000);
    assertThat(cluster.describe(2, "w").summary().status()).isEqualTo(RunStatus.COMPLETED);
  }

  @Test
  void aColdStandbyTypeHasThreadsOnlyOnItsOwner() {
    AtomicInteger executions = new AtomicInteger();
    WorkflowType<String, String> cold =
        type(
                (context, input) -> {
                  executions.incrementAndGet();
                  return sleeper(context, input);
                })
            .withStandby(Standby.COLD);
    TestCluster cluster = TestCluster.of(3, cold);
    cluster.elect(1);
    cluster.settle();
    cluster.submit("w", "w", "\"in\"");
    cluster.settle();
    assertThat(executions).hasValue(1);
    assertThat(cluster.engine(3).views().replica("w").state()).isEqualTo(RunReplica.State.COLD);

    cluster.elect(3);
    cluster.settle();
    assertThat(executions).hasValue(2);
    assertThat(cluster.engine(1).views().replica("w").state()).isEqualTo(RunReplica.State.COLD);
    assertThat(cluster.engine(3).views().replica("w").state()).isEqualTo(RunReplica.State.ACTIVE);
    cluster.advance(2_000);
    for (int node = 1; node <= 3; node++) {
      assertThat(cluster.engine(node).views().replica("w").state())
          .isEqualTo(RunReplica.State.ENDED);
    }
    assertThat(executions).hasValue(2);
    assertThat(cluster.digests()).containsOnly(cluster.digests().getFirst());
  }

  @Test
  void aRunWhoseTypeIsMissingOnANodeIsBlockedThereAndSaysSo() {
    TestCluster cluster = TestCluster.of(3, type(DivergenceTest::originalCode));
    cluster.elect(1);
    cluster.crash(3);
    cluster.node(3).registered = List.of();
    cluster.restart(3);
    cluster.settle();
    cluster.submit("w", "w", "\"in\"");
    cluster.runtime.runUntilIdle();
    cluster.commit();
    cluster.deliver(3);

    assertThat(cluster.describe(3, "w").problem())
        .contains("w version 1 is not registered on node n3");
    cluster.settle();
    assertThat(cluster.node(3).blocked).hasSize(1);
    assertThat(cluster.digests()).containsOnly(cluster.digests().getFirst());
  }
}
