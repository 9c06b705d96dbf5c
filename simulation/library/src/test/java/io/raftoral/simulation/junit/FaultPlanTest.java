package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.simulation.faults.FaultList;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RequestOutcomeUnknownException;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.SideEffectDefaults;
import io.raftoral.workflow.annotation.Signal;
import io.raftoral.workflow.annotation.Update;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.opentest4j.TestAbortedException;

class FaultPlanTest {
  /** Records every request that takes effect, with the node that sent it. */
  static final class Service {
    final List<String> requests = new ArrayList<>();
  }

  @DistributedWorkflow
  @SideEffectDefaults(timeout = "10s")
  public static class Monthly {
    private final Service service;

    public Monthly(Service service) {
      this.service = service;
    }

    public void run(int months) {
      for (int month = 0; month < months; month++) {
        Workflow.sleep(Duration.ofDays(30));
        charge();
      }
      ship();
    }

    @SideEffect
    void charge() {
      send();
    }

    @SideEffect
    void ship() {
      send();
    }

    private void send() {
      String request = Workflow.effect().effect();
      SimulatedCall.taking(Duration.ofMillis(20)).run(() -> service.requests.add(request));
    }
  }

  @DistributedWorkflow
  @SideEffectDefaults(timeout = "10s")
  public static class Booking {
    static final TaskType<String, String> RENDER =
        TaskType.of("render", String.class, String.class)
            .withRetry(RetryPolicy.exponential(4, Duration.ofMillis(1)));

    private final Service service;

    public Booking(Service service) {
      this.service = service;
    }

    public String run(String scenario) {
      return switch (scenario) {
        case "task" -> Workflow.task(RENDER, "ticket").withTimeout(Duration.ofMillis(2_500)).call();
        case "race" ->
            Workflow.race(
                List.<Callable<String>>of(
                    () -> sleep(Duration.ofDays(1)), () -> sleep(Duration.ofDays(2))));
        case "deadline" -> {
          try {
            yield bookAtOnce();
          } catch (Exception failed) {
            yield sleep(Duration.ofDays(1));
          }
        }
        case "message" -> {
          Workflow.find(Booking.class, Workflow.id()).signal(Booking::rebook);
          yield "";
        }
        default -> sleep(Duration.ofHours(1)) + book();
      };
    }

    private String sleep(Duration duration) {
      Workflow.sleep(duration);
      return "";
    }

    @Update
    public String change() {
      return book();
    }

    @Signal
    public void rebook() {
      book();
    }

    @SideEffect(totalTimeout = "100ms")
    String bookAtOnce() {
      return SimulatedCall.taking(Duration.ZERO).call(() -> "booked");
    }

    @SideEffect
    String book() {
      SimulatedCall.taking(Duration.ZERO).run(() -> service.requests.add("book"));
      return "booked";
    }
  }

  private final Service service = new Service();

  private SimulatedCluster.Builder under(String faults) {
    return VirtualCluster.of(3)
        .register(Monthly.class, service)
        .register(Booking.class, service)
        .worker(worker -> worker.handle(Booking.RENDER, (text, effect) -> render(effect)))
        .faults(FaultPlan.parse("seed 1; " + faults));
  }

  private String render(EffectContext task) {
    SimulatedCall.taking(Duration.ZERO).run(() -> service.requests.add("render" + task.attempt()));
    return "rendered";
  }

  private static String lostReplies(int site) {
    return IntStream.rangeClosed(1, 5)
        .mapToObj(i -> "lose-reply at call " + site + "." + i)
        .collect(Collectors.joining("; "));
  }

  private String reportOf(String faults, String id, int months) {
    return reportOf(faults, cluster -> cluster.start(Monthly::run, id, months).result());
  }

  private String reportOf(String faults, Consumer<VirtualCluster> workload) {
    return String.valueOf(
        catchThrowable(() ->
                under(faults)
                    .run(cluster -> {
                      workload.accept(cluster);
                      throw new AssertionError("expected <b>one</b> charge");
                    }))
            .getMessage());
  }

  /** Users keep such text in their tests. No row may be changed or removed. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          crash 1000ms after step 1.1         | charge charge ship | crashes after charge executed
          crash 1000ms after step 2.1         | charge ship ship   | crashes after ship executed
          crash 1000ms after step 1.2         | charge ship        | ship is committed
          power-cut 1000ms before step 2.1    | charge ship        | loses power before ship executes
          crash-all 1000ms at call 1.1        | charge charge ship | loses power during the call of charge
          isolate 2000ms after step 1.1       | charge charge ship | is cut off after charge
          cut-outgoing 2000ms after step 2.1  | charge ship ship   | cannot send after ship
          cut-incoming 100ms after step 1.1   | charge ship        | cannot receive after charge
          bad-network 100ms during request 1.1 | charge ship       | during the request "start Monthly"
          pause 2000ms after step 1.1         | charge charge ship | pauses after charge
          slow-disk 100ms after commit 2.1    | charge ship        | committed "timer-fired"
          lose-disk 1000ms after commit 3.1   | charge ship        | loses its disk after run committed "effect charge"
          catch-up 1000ms before step 1.1     | charge ship        | to catch up from a snapshot
          delay 15000ms at call 1.1           | charge ship charge | charge takes effect, after its caller gave up
          fail at call 1.1                    | charge ship        | the call of charge cannot connect
          lose-reply at call 2.1              | charge ship ship   | the call of ship will take effect, but lose
          """)
  void theTextOfAFaultKeepsItsMeaning(String fault, String requests, String reported) {
    assertThat(reportOf(fault, "run", 1)).contains(reported);
    assertThat(String.join(" ", service.requests)).isEqualTo(requests);
  }

  @ParameterizedTest
  @CsvSource({"refuse, true, false", "lose-request, false, false", "lose-response, false, true"})
  void aClientCallIsRefusedOrHasAnUnknownOutcome(String fault, boolean refused, boolean executed) {
    under(fault + " at client 1.1")
        .run(cluster -> {
          assertThatThrownBy(() -> cluster.client().start(Monthly::run, "run", 1))
              .isInstanceOf(
                  refused ? RefusedException.class : RequestOutcomeUnknownException.class);
          assertThat(catchThrowable(() -> cluster.describe("run")) == null).isEqualTo(executed);
        });
  }

  @Test
  void theClustersOwnHandlesAndEveryStepSeeNoInjectedErrors() {
    under("refuse at client 1.1; refuse at client 2.1; refuse at client 1.2")
        .run(cluster -> {
          var run = cluster.start(Monthly::run, "run", 1);
          run.cancel("enough");
          assertThat(run.describe().summary().workflowId()).isEqualTo("run");
          cluster.everyStepOf(Monthly::run, "run", 0).survives(Disaster.LEADER_CRASH);
        });
  }

  @Test
  void atMostThreeCallsFail() {
    under(lostReplies(1) + "; " + lostReplies(2))
        .run(cluster -> cluster.start(Monthly::run, "run", 1).result());
    assertThat(service.requests).containsExactly("charge", "charge", "charge", "charge", "ship");
  }

  @Test
  void theThreeAttemptsOfAnUpdatesStepSuffice() {
    under(lostReplies(1))
        .run(cluster -> {
          var run = cluster.start(Booking::run, "run", "step");
          assertThat(run.update(Booking::change)).isEqualTo("booked");
          assertThat(service.requests).hasSize(3);
        });
  }

  @Test
  void threeCallsOfAStepFailOnceAnUpdateHasBeenAnswered() {
    under("fail at call 1.2; fail at call 1.3; lose-reply at call 1.4")
        .run(cluster -> {
          var run = cluster.start(Booking::run, "run", "step");
          assertThat(run.update(Booking::change)).isEqualTo("booked");
          assertThat(run.result()).isEqualTo("booked");
          assertThat(service.requests).hasSize(3);
        });
  }

  @ParameterizedTest
  @CsvSource({
    "fail at call 1.1, render2",
    "lose-reply at call 1.1; lose-reply at call 1.2, render1 render2 render3",
    "delay 330000ms at call 1.1, render2 render1"
  })
  void theCallsOfATaskFailToo(String faults, String requests) {
    under(faults).run(cluster -> cluster.start(Booking::run, "run", "task").result());
    assertThat(String.join(" ", service.requests)).isEqualTo(requests);
  }

  @Test
  void theResultWaitsForTheCallOfACrashedCaller() {
    under("delay 90000ms at call 1.1; crash 100ms at call 1.1")
        .run(cluster -> {
          cluster.start(Monthly::run, "run", 0).result(Duration.ofDays(1));
          assertThat(service.requests).containsExactly("ship", "ship");
        });
  }

  @Test
  void aFaultDoesNotLastUntilTheNextTimer() {
    under("crash-all 2000ms after commit 1.1; isolate 2000ms during request 1.1")
        .run(cluster -> {
          Instant start = cluster.now();
          cluster.start(Monthly::run, "run", 1).result();
          assertThat(cluster.now()).isBefore(start.plus(Duration.ofDays(30).plusSeconds(20)));
        });
  }

  @Test
  void aFollowerCatchesUpFromASnapshotAndLeads() {
    under("catch-up 1000ms during request 1.1")
        .run(cluster -> {
          String first = cluster.leader();
          cluster.start(Monthly::run, "run", 1).result();
          assertThat(cluster.session().snapshotsInstalled()).isPositive();
          assertThat(cluster.leader()).isNotEqualTo(first);
        });
  }

  @Test
  void aDiskIsLostOnlyIfTheOtherNodesCanReplaceIt() {
    VirtualCluster.of(1)
        .register(Monthly.class, service)
        .faults(FaultPlan.parse("seed 1; lose-disk 100ms before step 2.1"))
        .run(cluster -> cluster.start(Monthly::run, "run", 1).result());
    assertThat(service.requests).containsExactly("charge", "ship");
  }

  @ParameterizedTest
  @CsvSource({
    "lose-disk 2000ms before step 1.1, true",
    "lose-disk 2000ms before step 1.1, false",
    "lose-disk 2000ms during request 1.1, true",
    "lose-disk 2000ms during request 1.1, false"
  })
  void aLostDiskAndTheTestsOwnFaultLeaveAQuorum(String fault, boolean kills) {
    under(fault)
        .run(cluster -> {
          var run = cluster.start(Booking::run, "run", "step");
          if (kills) {
            cluster.killLeader();
          } else {
            cluster.partition(cluster.leader());
          }
          assertThat(run.result()).isEqualTo("booked");
        });
  }

  @Test
  void aNodeThatTheTestKillsStaysDown() {
    under("crash 2000ms during request 1.1")
        .run(cluster -> {
          String first = cluster.leader();
          var run = cluster.start(Booking::run, "run", "step");
          cluster.kill(first);
          run.result();
          assertThat(cluster.session().control().isUp(cluster.nodes().indexOf(first) + 1))
              .isFalse();
        });
  }

  @Test
  void aReportHasThePlanAndTheStepsAndFaultsInOrder() {
    String report = reportOf("crash 1000ms after step 1.20", "run", 40);
    assertThat(report)
        .startsWith("expected <b>one</b> charge")
        .containsSubsequence(
            "FaultPlan.parse(\"seed 1; crash 1000ms after step charge #20\")",
            "charge executes, key ",
            "FAULT: crashes after charge executed, before its outcome is committed",
            "charge executes again, key ",
            "ends as COMPLETED",
            "Timeline: file:");
    assertThat(report.lines()).hasSizeLessThan(36);
  }

  @Test
  void aReportNamesBothKeysOfARetry() {
    assertThat(reportOf("lose-reply at call 1.1", "run", 0))
        .containsPattern(
            "(?s)ship executes, key (\\S+)\n.*"
                + "ship executes again, attempt 2, idempotencyKey\\(\\) \\1, attemptKey\\(\\) (?!\\1\n)")
        .doesNotContain("timer");
  }

  @Test
  void aReportExplainsTheEndOfARace() {
    assertThat(
            reportOf(
                "fail at call 1.1", cluster -> cluster.start(Booking::run, "run", "race").result()))
        .containsSubsequence(
            "run: a timer fires", "run: a branch is cancelled: another branch was decisive")
        .doesNotContain("its cancellation");
  }

  @Test
  void aReportShowsTheTimerAfterAStepThatHadNoTimeToRetry() {
    assertThat(
            reportOf(
                "fail at call 1.1",
                cluster -> cluster.start(Booking::run, "run", "deadline").result()))
        .containsSubsequence("bookAtOnce has failed", "run: a timer fires");
  }

  @Test
  void aReportShowsNoTimerForTheMessagesBeforeARunsEnd() {
    assertThat(
            reportOf(
                "fail at call 1.1",
                cluster -> cluster.start(Booking::run, "run", "message").result()))
        .contains("run: receives signal rebook")
        .doesNotContain("timer");
  }

  @Test
  void aReportShowsTheTestsOwnFaults() {
    assertThat(
            reportOf(
                "fail at call 1.1",
                cluster -> {
                  cluster.kill("n2");
                  cluster.restart("n2");
                  cluster.partition("n1", "n3");
                  cluster.heal();
                }))
        .containsSubsequence(
            "the test kills n2",
            "the test restarts n2",
            "the test cuts off n1, n3",
            "the test heals the cluster")
        .doesNotContain("restarts n1");
  }

  @Test
  void userTextStaysTextInTheTimeline() throws IOException {
    String report = reportOf("crash 1000ms after step 1.1", "<img>&amp;", 1);
    String page = Files.readString(Path.of(URI.create(report.split("Timeline: ", -1)[1])));
    assertThat(page)
        .contains("&lt;img&gt;&amp;amp;: charge executes again", "&lt;b&gt;one", ">n3")
        .doesNotContain("<img", "<b>");
  }

  @Test
  void raftoralIsSilentOnlyUnderAPlan() {
    List<Boolean> muted = new ArrayList<>();
    under("crash 100ms after step 1.1").run(cluster -> muted.add(QueuedLog.isMuted()));
    VirtualCluster.of(1).run(cluster -> muted.add(QueuedLog.isMuted()));
    assertThat(muted).containsExactly(true, false);
  }

  @Test
  void aFailedAssumptionStillSkipsTheTest() {
    assertThatThrownBy(() -> under("fail at call 1.1").run(cluster -> Assumptions.abort()))
        .isInstanceOf(TestAbortedException.class);
  }

  @Test
  void aCheckedExceptionIsThrownOrExplained() {
    IOException failure = new IOException("no such file");
    SimulatedCluster.Workload test =
        cluster -> {
          throw failure;
        };
    assertThatThrownBy(() -> VirtualCluster.of(1).run(test)).isSameAs(failure);
    assertThatThrownBy(() -> under("fail at call 1.1").run(test))
        .hasMessageStartingWith("java.io.IOException: no such file")
        .hasCause(failure);
  }

  @Test
  void aPlanIsNeverIgnored() {
    assertThatThrownBy(under("fail at call 1.1")::open).hasMessageContaining("run(cluster");
    assertThatThrownBy(() -> FaultPlan.fromSeed(1).only("crashes")).hasMessageContaining("[crash,");
  }

  @Test
  void aTestSelectsKindsOfFault() {
    FaultPlan plan = FaultPlan.parse("seed 1; fail at call 1.1; pause 1ms at call 1.1");
    assertThat(plan.only("call", "disk")).hasToString("seed 1; fail at call 1.1");
    assertThat(plan.without("call")).hasToString("seed 1; pause 1ms at call 1.1");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "seed x",
        "seed 1;",
        "seed 1; crash after step 1.1",
        "seed 1; crash 99999ms after step 1.1",
        "seed 1; fail after step 1.1",
        "seed 1; fail at call 0.1",
        "seed 1; melt 1ms after step 1.1"
      })
  void invalidTextIsRejected(String text) {
    assertThatThrownBy(() -> FaultPlan.parse(text))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("is not a fault plan");
  }

  @Test
  void everyPlanParsesBackAndDamagedTextIsParsedOrRejected() {
    Random random = new Random(1);
    for (long seed = 0; seed < 1_000; seed++) {
      FaultPlan plan = FaultPlan.fromSeed(seed);
      assertThat(FaultPlan.parse(plan.toString())).isEqualTo(plan);
      StringBuilder damaged = new StringBuilder(plan.toString());
      damaged.setCharAt(random.nextInt(damaged.length()), (char) random.nextInt(128));
      Throwable rejected = catchThrowable(() -> FaultList.parse(damaged.toString()));
      if (rejected != null) {
        assertThat(rejected).hasMessageContaining("is not a fault plan");
      }
    }
  }
}
