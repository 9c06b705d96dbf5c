package io.raftoral.workflow.internal.engine;

import static io.raftoral.workflow.internal.engine.DeployedCluster.json;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.IdReuse;
import io.raftoral.workflow.OverlapPolicy;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.ReplayCheck;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.internal.wire.Schedule;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** A cluster with runs of a {@link GeneratedCheckout}, to which another build is deployed. */
final class RefactoringScenario {
  static final String INPUT =
      "['ann','bob',{'cents':500,'speed':'FAST','items':[{'sku':'tea'}],'buyer':{'name':'Ann','phone':'1'},'unused':null}]";

  /** What the cluster holds before the deployment: open runs, a queued run or a schedule. */
  enum Stored {
    OPEN,
    QUEUED,
    SCHEDULED
  }

  final DeployedCluster cluster;
  private final List<String> externalCalls = new ArrayList<>();
  private final List<String> ids = new ArrayList<>();
  private final Set<Stored> stored;
  private boolean pendingRunsStarted;

  RefactoringScenario(Class<?> build, OwnersMode owners, Set<Stored> stored) {
    this.stored = stored;
    cluster = new DeployedCluster(owners, DeployedCluster.build(build, externalCalls));
    for (int stage = 0; stored.contains(Stored.OPEN) && stage < GeneratedCheckout.STAGES; stage++) {
      String id = "open-" + stage;
      cluster.start(id, INPUT);
      sendMessages(id);
      for (String tip : List.of("5", "99")) {
        cluster.execute(new Request.Signal(id, cluster.nextRequestId(), "tip", json(tip), true));
      }
      IntStream.range(0, stage).forEach(_ -> cluster.signal(id, "advance", "null"));
    }
    if (stored.contains(Stored.QUEUED)) {
      cluster.execute(
          new Request.PutQueue("orders", QueueLimits.NONE, false, cluster.nextRequestId()));
      cluster.execute(
          new Request.ChangeQueue(
              "orders", Request.ChangeQueue.Kind.PAUSE, cluster.nextRequestId()));
      cluster.execute(
          new Request.StartAgain(
              new Request.Start("checkout", 0, "queued", json(INPUT)),
              cluster.nextRequestId(),
              IdReuse.NEVER,
              "",
              json(""),
              false,
              QueueEntry.in("orders")));
      sendMessages("queued");
    }
    if (stored.contains(Stored.SCHEDULED)) {
      Schedule schedule =
          new Schedule(
              "yearly",
              "checkout",
              json(INPUT),
              ScheduleTiming.every(Duration.ofDays(365)),
              OverlapPolicy.SKIP,
              60_000,
              Map.of(),
              0,
              Schedule.Progress.NONE);
      cluster.execute(new Request.CreateSchedule(schedule, cluster.nextRequestId(), true, ""));
    }
  }

  private void sendMessages(String id) {
    ids.add(id);
    cluster.signal(id, "withdraw", "{'text':'broken'}");
    cluster.signal(id, "move", "['a','b']");
    cluster.signal(id, "address", "{'city':'Rome'}");
  }

  /**
   * Replaces one node after another. Stops at the first node that the replay check keeps unready
   * and returns its problem, or returns null if all nodes pass.
   */
  @Nullable String rollOut(Class<?> build, ReplayCheck check) {
    TestCluster testCluster = cluster.three;
    for (int node = 3; node >= 1; node--) {
      testCluster.engine(node).makeDurable();
      testCluster.crash(node);
      testCluster.node(node).registered = List.of(DeployedCluster.build(build, externalCalls));
      testCluster.node(node).replayCheck = check;
      testCluster.restart(node);
      if (testCluster.leader() == 0) {
        testCluster.elect(node % 3 + 1);
      }
      testCluster.settle();
      testCluster.announce(node);
      testCluster.advance(3_000);
      if (testCluster.engine(node).replayGate().withholdsReadiness()) {
        return String.valueOf(testCluster.engine(node).replayGate().problem());
      }
    }
    return null;
  }

  /**
   * Lets all runs continue as far as they can, and returns the external calls in order for each
   * run.
   */
  List<String> finish() {
    if (!pendingRunsStarted && stored.contains(Stored.QUEUED)) {
      cluster.execute(
          new Request.ChangeQueue(
              "orders", Request.ChangeQueue.Kind.RESUME, cluster.nextRequestId()));
    }
    if (!pendingRunsStarted && stored.contains(Stored.SCHEDULED)) {
      cluster.execute(
          new Request.ChangeSchedule(
              "yearly",
              Request.ChangeSchedule.Kind.TRIGGER,
              1_000,
              1_000,
              cluster.nextRequestId(),
              ""));
      ids.add("yearly@1970-01-01T00:00:01Z");
    }
    for (String id : ids) {
      // A signal is rejected if the run has finished, or if the build uses the other signal name.
      for (String name :
          id.startsWith("yearly") && !pendingRunsStarted
              ? List.of("address", "destination")
              : List.<String>of()) {
        if (!cluster
            .send(
                new Request.Signal(
                    id,
                    cluster.nextRequestId(),
                    name,
                    json("{'city':'Rome','town':'Rome'}"),
                    false))
            .isCompletedExceptionally()) {
          break;
        }
      }
      for (int stage = 0; stage < GeneratedCheckout.STAGES; stage++) {
        var _ =
            cluster.send(
                new Request.Signal(id, cluster.nextRequestId(), "advance", json("null"), false));
      }
    }
    pendingRunsStarted = true;
    return externalCalls.stream()
        .sorted(Comparator.comparing(call -> call.substring(0, call.indexOf(' '))))
        .toList();
  }

  void assertFinishes(List<String> expectedCalls) {
    List<String> calls = finish();
    ids.forEach(id ->
        assertThat(cluster.describe(id).result())
            .as("%s %s", id, cluster.problems(id))
            .isEqualTo("\"done\""));
    assertThat(calls).isEqualTo(expectedCalls);
  }
}
