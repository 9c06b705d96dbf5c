package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.simulation.workflow.EngineThreads;
import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.AllowNondeterminism;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.SideEffect;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Error messages for common mistakes in workflows and their tests. */
class UserErrorsTest {
  private static final AtomicInteger RUNS = new AtomicInteger();

  private @Nullable RaftoralClient client;

  private static WorkflowType<String, String> code(Supplier<Object> code) {
    return WorkflowType.of(
        "code", 1, String.class, String.class, (context, text) -> String.valueOf(code.get()));
  }

  private static WorkflowType<String, String> effect(Supplier<Object> effect) {
    return WorkflowType.of(
        "effect",
        1,
        String.class,
        String.class,
        (context, text) ->
            context
                .<String>sideEffect("call", String.class, call -> String.valueOf(effect.get()))
                .withTimeout(Duration.ofHours(1))
                .call());
  }

  private static final WorkflowType<String, String> OTHER =
      WorkflowType.of(
          "other",
          1,
          String.class,
          String.class,
          (context, text) -> {
            context.sleep(Duration.ofSeconds(20));
            return text + context.receive("more", String.class);
          });

  /**
   * Runs a workflow on a new cluster, and then closes the cluster, which checks for divergences.
   */
  private String run(WorkflowType<String, String> type) {
    try (SimulatedCluster cluster = SimulatedCluster.of(3).register(type, OTHER).build().open()) {
      client = cluster.client();
      return cluster.start(type, "w", "").result();
    }
  }

  private RaftoralClient client() {
    return Objects.requireNonNull(client);
  }

  @Test
  void waitingForARunOfAReplacedClusterSaysThatItIsGone() {
    try (VirtualCluster cluster = VirtualCluster.of(1).register(OTHER).open()) {
      SimulatedRun<String> run = cluster.start(OTHER, "w", "");
      cluster.open();
      assertThatThrownBy(run::result).hasMessageContaining("no run has this ID");
    }
  }

  @Test
  void readingTheClockInWorkflowCodeIsReportedAsAUserError() {
    WorkflowType<String, String> clock =
        WorkflowType.of(
            "clock",
            1,
            String.class,
            String.class,
            (context, text) -> {
              context.replicated("at", Long.class, 0L).set(System.nanoTime());
              return context.receive("never", String.class);
            });
    assertThatThrownBy(() -> run(clock))
        .isInstanceOf(AssertionError.class)
        .hasMessageMatching(
            "(?s)workflow w is not deterministic: \\[clock] System.nanoTime\\(\\) in .*\\(UserErrorsTest.java:\\d+\\): .*; use"
                + " context.now\\(\\).*\nat .*")
        .hasMessageContaining("assign at = ");
  }

  @Test
  void teardownReportsFollowersWithADifferentResult() {
    assertThatThrownBy(() -> run(code(RUNS::incrementAndGet)))
        .isInstanceOf(AssertionError.class)
        .hasMessageStartingWith("workflow w is not deterministic")
        .hasMessageContaining("\"end ");
  }

  /**
   * Nondeterminism that the lint cannot find: a field of an object that all simulated nodes share.
   */
  @AllowNondeterminism(reason = "tested")
  @DistributedWorkflow
  static class Payout {
    public String run(String account) {
      return pay(account + RUNS.incrementAndGet());
    }

    @SideEffect(timeout = "1h")
    String pay(String what) {
      return "paid";
    }
  }

  @Test
  void teardownReportsFollowersWithDifferentEffectArguments() {
    assertThatThrownBy(
            () -> {
              try (SimulatedCluster cluster =
                  SimulatedCluster.of(3).register(Payout.class).build().open()) {
                assertThat(cluster.start(Payout::run, "w", "a").result()).isEqualTo("paid");
              }
            })
        .isInstanceOf(AssertionError.class)
        .hasMessageStartingWith("workflow w is not deterministic")
        .hasMessageContaining("argument what of @SideEffect Payout.pay")
        .hasMessageContaining("UserErrorsTest$Payout.run(UserErrorsTest.java:");
  }

  @Test
  void teardownFiresNoTimerAndStartsNoSideEffect() {
    AtomicInteger effects = new AtomicInteger();
    WorkflowType<String, String> reminding =
        WorkflowType.of(
            "reminding",
            1,
            String.class,
            String.class,
            (context, text) -> {
              context
                  .sideEffect("first", Integer.class, call -> effects.incrementAndGet())
                  .withTimeout(Duration.ofHours(1))
                  .call();
              context.sleep(Duration.ofMillis(5));
              context
                  .sideEffect("second", Integer.class, call -> effects.incrementAndGet())
                  .withTimeout(Duration.ofHours(1))
                  .call();
              return "";
            });
    try (SimulatedCluster cluster = SimulatedCluster.of(3).register(reminding).build().open()) {
      cluster.start(reminding, "w", "");
    }
    assertThat(effects.get()).isLessThan(2);
  }

  @Test
  void aSideEffectMayCallTheClusterBack() {
    assertThat(
            run(
                effect(() -> {
                  var other = client().start(OTHER, "other", "a");
                  other.signal("more", "b");
                  return other.result();
                })))
        .isEqualTo("ab");
  }

  @Test
  void workflowCodeMayNotCallTheCluster() {
    assertThatThrownBy(() -> run(code(() -> client().start(OTHER, "other", ""))))
        .isInstanceOf(AssertionError.class)
        .hasMessageStartingWith("the code of workflow w uses the cluster at ")
        .hasMessageContaining("(UserErrorsTest.java:")
        .hasMessageContaining("do it in a side effect");
  }

  @Test
  void anotherThreadMayNotCallTheCluster() {
    assertThatThrownBy(() ->
            run(
                effect(() ->
                    CompletableFuture.supplyAsync(() -> client().start(OTHER, "other", ""))
                        .join())))
        .isInstanceOf(AssertionError.class)
        .hasMessageContaining("uses the simulated cluster at ")
        .hasMessageContaining("(UserErrorsTest.java:");
  }

  /** Blocks on another thread, which responds as soon as the caller is waiting. */
  private static String blockOnAnotherThread() {
    Thread caller = Thread.currentThread();
    return CompletableFuture.supplyAsync(
            () -> {
              while (caller.getState() != Thread.State.WAITING) {
                Thread.onSpinWait();
              }
              return "";
            })
        .join();
  }

  @Test
  void waitingForAnotherThreadIsReportedWithItsLocationAndAFix() {
    if (EngineThreads.Kind.best() == EngineThreads.Kind.SCHEDULED) {
      assertThatThrownBy(() -> run(effect(UserErrorsTest::blockOnAnotherThread)))
          .isInstanceOf(AssertionError.class)
          .hasMessageStartingWith("side effect call of workflow w waits for another thread, at ")
          .hasMessageContaining("(UserErrorsTest.java:")
          .hasMessageContaining("effectsMayBlock()");
      assertThatThrownBy(() -> run(code(UserErrorsTest::blockOnAnotherThread)))
          .isInstanceOf(AssertionError.class)
          .hasMessageStartingWith("the code of workflow w blocks, at ")
          .hasMessageContaining("(UserErrorsTest.java:");
    }
  }

  @Test
  void aDuplicateTypeIsRejectedAtRegistration() {
    assertThatThrownBy(() -> SimulatedCluster.of(3).register(OTHER, OTHER))
        .isInstanceOf(ConfigurationException.class)
        .hasMessage("workflow type other version 1 is registered twice");
  }

  @Test
  void aSignalWithAWrongNameOrTypeIsReported() {
    WorkflowType<String, String> approval =
        WorkflowType.of(
            "approval",
            1,
            String.class,
            String.class,
            (context, text) -> {
              context.sleep(Duration.ofSeconds(1));
              return String.valueOf(context.receive("approve", Boolean.class));
            });
    try (SimulatedCluster cluster = SimulatedCluster.of(3).register(approval).build().open()) {
      SimulatedRun<String> run = cluster.start(approval, "w", "");
      cluster.client().signal("w", "approve", "r1", "[1]");
      assertThatThrownBy(() -> cluster.client().signal("w", "aprove", "r2", "true"))
          .hasMessageContaining("it has no such signal; it receives [approve]");
      cluster.client().signal("w", "accept", "r3", "true");
      assertThatThrownBy(run::result)
          .isInstanceOf(AssertionError.class)
          .hasMessageContaining("it waits for signal approve")
          .hasMessageContaining("was sent accept, which it does not receive")
          .hasMessageContaining("could not read signal approve [1]");
    }
  }

  @Test
  void aRunThatIsNeverSignalledFailsTheTestAndReportsItsWait() {
    assertThatThrownBy(
            () -> run(WorkflowType.of("again", 1, String.class, String.class, OTHER.code())))
        .isInstanceOf(AssertionError.class)
        .hasMessageStartingWith(
            "workflow w has not ended within 10 simulated minutes: it waits for signal more");
  }

  @Test
  void theErrorForAnEndlessRunExplainsHowToEndIt() {
    WorkflowType<String, String> endless =
        WorkflowType.of(
            "endless",
            1,
            String.class,
            String.class,
            (context, text) -> {
              context.await(() -> false, Duration.ofDays(30));
              return context.continueAsNew(text);
            });
    try (SimulatedCluster cluster = SimulatedCluster.of(1).register(endless).build().open()) {
      cluster.start(endless, "w", "");
      cluster.advance(Duration.ofDays(100));
      assertThat(new UserErrors(cluster.session().control(), List.of(endless)).unfinished("w"))
          .startsWith(": it waits for a condition, since 2026-04-01")
          .endsWith(
              "; if it runs forever, end it from the test with cancel or a signal (in everyStepOf, use withRequestsAfter(…))");
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void differentEffectArgumentsAreReportedAfterTheirProcessHasEnded(boolean deploys) {
    VirtualCluster cluster = VirtualCluster.of(3).register(Payout.class).open();
    cluster.start(Payout::run, "w", "a").result();
    cluster.advance(Duration.ofSeconds(1));
    if (deploys) {
      cluster.deploy(Payout.class);
    } else {
      cluster.nodes().forEach(cluster::kill);
    }
    assertThatThrownBy(cluster::close).hasMessageStartingWith("workflow w is not deterministic");
  }

  @Test
  void aFaultAtEveryStepReportsDifferentEffectArguments() {
    VirtualCluster cluster = VirtualCluster.of(3).register(Payout.class).open();
    assertThatThrownBy(() ->
            cluster.everyStepOf(Payout::run, "crash-replay", "a").survives(Disaster.LEADER_CRASH))
        .hasMessageContaining("argument what of @SideEffect Payout.pay");
  }
}
