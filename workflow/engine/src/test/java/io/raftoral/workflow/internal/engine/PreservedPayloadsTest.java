package io.raftoral.workflow.internal.engine;

import static io.raftoral.workflow.internal.engine.DeployedCluster.IDS;
import static io.raftoral.workflow.internal.engine.DeployedCluster.build;
import static io.raftoral.workflow.internal.engine.DeployedCluster.json;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.IdReuse;
import io.raftoral.workflow.OverlapPolicy;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.Signal;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.internal.wire.Schedule;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * A node keeps the data that its build does not understand, so that a newer build still finds it.
 */
class PreservedPayloadsTest {
  private static final String WITH_COUPON = "{'coupon':'SPRING','item':'tea'}";

  record OldOrder(String item) {}

  record NewOrder(String item, @Nullable String coupon) {}

  private static final WorkflowType<OldOrder, String> OLD =
      WorkflowType.of(
          "order",
          1,
          OldOrder.class,
          String.class,
          (context, order) ->
              context.receive("go", String.class).equals("again")
                  ? context.continueAsNew(new OldOrder("more " + order.item()))
                  : order.item());

  private static final WorkflowType<NewOrder, String> NEW =
      WorkflowType.of(
          "order",
          1,
          NewOrder.class,
          String.class,
          (context, order) ->
              context.receive("go", String.class).equals("again")
                  ? context.continueAsNew(new NewOrder("more " + order.item(), order.coupon()))
                  : order.item() + " " + order.coupon());

  private static void pauseQueue(DeployedCluster cluster) {
    cluster.execute(
        new Request.PutQueue("orders", QueueLimits.NONE, false, cluster.nextRequestId()));
    cluster.execute(
        new Request.ChangeQueue("orders", Request.ChangeQueue.Kind.PAUSE, cluster.nextRequestId()));
  }

  private static void resumeQueue(DeployedCluster cluster) {
    cluster.execute(
        new Request.ChangeQueue(
            "orders", Request.ChangeQueue.Kind.RESUME, cluster.nextRequestId()));
  }

  private static void enqueue(
      DeployedCluster cluster, String id, String input, String signal, String value) {
    Request.Start start = new Request.Start("order", 0, id, json(input));
    cluster.execute(
        new Request.StartAgain(
            start,
            cluster.nextRequestId(),
            IdReuse.NEVER,
            signal,
            json(value),
            false,
            QueueEntry.in("orders")));
  }

  @ParameterizedTest
  @EnumSource
  void aQueuedInputKeepsAFieldThatTheAcceptingNodeLacks(OwnersMode owners) {
    DeployedCluster cluster = new DeployedCluster(owners, OLD);
    pauseQueue(cluster);
    IDS.forEach(id -> enqueue(cluster, id, WITH_COUPON, "go", "''"));
    cluster.deploy(NEW);
    resumeQueue(cluster);
    cluster.assertAllCompleted("'tea SPRING'");
  }

  @ParameterizedTest
  @EnumSource
  void aRepeatedStartIsRecognizedByBothBuilds(OwnersMode owners) {
    DeployedCluster cluster = new DeployedCluster(owners, OLD);
    cluster.start("a", WITH_COUPON);
    for (WorkflowType<?, ?> build : List.of(OLD, NEW, OLD)) {
      cluster.deploy(build);
      cluster.start("a", "{'item': 'tea', 'coupon': 'SPRING'}");
      assertThat(
              cluster
                  .send(
                      new Request.Start("order", 0, "a", json("{'coupon':'WINTER','item':'tea'}")))
                  .exceptionNow())
          .hasMessageContaining("with another input");
    }
    // A client whose class has lost the field repeats the same start.
    cluster.start("a", "{'item':'tea'}");
  }

  @ParameterizedTest
  @EnumSource
  void continueAsNewAndRestartKeepTheFieldDuringARollback(OwnersMode owners) {
    DeployedCluster cluster = new DeployedCluster(owners, NEW);
    cluster.startAll(WITH_COUPON);
    cluster.deploy(OLD);
    IDS.forEach(id -> cluster.execute(new Request.Restart(id, 0, 0, cluster.nextRequestId())));
    cluster.signalAll("go", "'again'");
    cluster.deploy(NEW);
    cluster.signalAll("go", "''");
    cluster.assertAllCompleted("'more tea SPRING'");
    cluster.assertNoAlert();
  }

  private static void putSchedule(DeployedCluster cluster, String input) {
    Schedule schedule =
        new Schedule(
            "s",
            "order",
            json(input),
            ScheduleTiming.every(Duration.ofMinutes(10)),
            OverlapPolicy.SKIP,
            60_000,
            Map.of(),
            0,
            Schedule.Progress.NONE);
    cluster.execute(new Request.CreateSchedule(schedule, cluster.nextRequestId(), true, ""));
  }

  @ParameterizedTest
  @EnumSource
  void aScheduleKeepsAndUpdatesAFieldThatTheNodeLacks(OwnersMode owners) {
    DeployedCluster cluster = new DeployedCluster(owners, OLD);
    for (String input :
        List.of(WITH_COUPON, "{'item':'tea'}", WITH_COUPON, "{'coupon':'WINTER','item':'tea'}")) {
      putSchedule(cluster, input);
      assertThat(cluster.three.engine(1).views().schedules().getFirst().input())
          .isEqualTo(json(input));
    }
    cluster.deploy(NEW);
    cluster.three.advance(600_000);
    String id = cluster.three.engine(3).views().schedules().getFirst().progress().lastWorkflowId();
    cluster.signal(id, "go", "''");
    assertThat(cluster.describe(id).result()).isEqualTo("\"tea WINTER\"");
  }

  enum OldSpeed {
    STANDARD
  }

  enum NewSpeed {
    STANDARD,
    EXPRESS
  }

  @DistributedWorkflow(name = "order")
  static class OldShipping {
    @Replicated private String speed = "";

    public String run(String input) {
      Workflow.await(() -> !speed.isEmpty());
      return speed;
    }

    @Signal
    public void ship(OldSpeed chosen) {
      speed = chosen.name();
    }
  }

  @DistributedWorkflow(name = "order")
  static class NewShipping {
    @Replicated private String speed = "";

    public String run(String input) {
      Workflow.await(() -> !speed.isEmpty());
      return speed;
    }

    @Signal
    public void ship(NewSpeed chosen) {
      speed = chosen.name();
    }
  }

  @ParameterizedTest
  @EnumSource
  void aPendingSignalWaitsForCodeThatCanReadIt(OwnersMode owners) {
    DeployedCluster cluster = new DeployedCluster(owners, build(NewShipping.class));
    pauseQueue(cluster);
    IDS.subList(0, 3).forEach(id -> enqueue(cluster, id, "''", "ship", "'EXPRESS'"));
    for (String id : IDS.subList(3, 6)) {
      enqueue(cluster, id, "''", "", "");
      cluster.signal(id, "ship", "'EXPRESS'");
    }
    cluster.deploy(build(OldShipping.class));
    resumeQueue(cluster);
    cluster.assertAllBlocked("cannot read the pending signal ship");
    cluster.deploy(build(NewShipping.class));
    cluster.assertAllCompleted("'EXPRESS'");
  }

  @ParameterizedTest
  @EnumSource
  void aPendingSignalKeepsAnAddedFieldEvenIfItIsStrict(OwnersMode owners) {
    WorkflowType<String, String> older =
        WorkflowType.of(
            "order",
            1,
            String.class,
            String.class,
            (context, input) -> {
              context.receive("open", String.class);
              return context.receive("order", OldOrder.class).item()
                  + context.receive("go", String.class);
            });
    WorkflowType<String, String> newer =
        WorkflowType.of(
            "order",
            1,
            String.class,
            String.class,
            (context, input) -> {
              context.receive("open", String.class);
              return context.receive("order", NewOrder.class).coupon()
                  + context.receive("go", String.class);
            });
    DeployedCluster cluster = new DeployedCluster(owners, newer);
    // A node learns the signal types of a plain workflow from its runs.
    cluster.start("earlier", "''");
    cluster.signal("earlier", "open", "''");
    cluster.startAll("''");
    IDS.forEach(id ->
        cluster.execute(
            new Request.Signal(id, cluster.nextRequestId(), "order", json(WITH_COUPON), false)
                .strictly()));
    cluster.deploy(older);
    cluster.signalAll("open", "''");
    cluster.deploy(newer);
    cluster.signalAll("go", "''");
    cluster.assertAllCompleted("'SPRING'");
  }

  @Test
  void aSignalThatNoBuildCanReadIsStillIgnored() {
    DeployedCluster cluster = new DeployedCluster(OwnersMode.LEADER, build(OldShipping.class));
    pauseQueue(cluster);
    enqueue(cluster, "a", "''", "ship", "'BY_PIGEON'");
    cluster.deploy(build(NewShipping.class));
    resumeQueue(cluster);
    cluster.signal("a", "ship", "'EXPRESS'");
    assertThat(cluster.describe("a").result()).isEqualTo("\"EXPRESS\"");
  }

  @Test
  void aPendingSignalWaitsEvenIfTheChangedTypeIsOutsideTheFingerprint() {
    DeployedCluster cluster = new DeployedCluster(OwnersMode.LEADER, build(NewShipping.class));
    // As if the enum were in a library.
    cluster.three.fingerprints = type -> 1;
    cluster.deploy(build(NewShipping.class));
    pauseQueue(cluster);
    IDS.forEach(id -> enqueue(cluster, id, "''", "ship", "'EXPRESS'"));
    cluster.deploy(build(OldShipping.class));
    resumeQueue(cluster);
    cluster.assertAllBlocked("cannot read the pending signal ship");
    cluster.deploy(build(NewShipping.class));
    cluster.assertAllCompleted("'EXPRESS'");
  }

  @Test
  void anOldNodeRejectsANewEnumConstant() {
    DeployedCluster cluster =
        new DeployedCluster(
            OwnersMode.LEADER,
            build(OldShipping.class),
            WorkflowType.of("quote", 1, OldSpeed.class, String.class, (context, speed) -> ""));
    cluster.start("a", "''");
    for (Request.Command request :
        List.of(
            new Request.Start("quote", 0, "b", json("'EXPRESS'")),
            new Request.Signal("a", cluster.nextRequestId(), "ship", json("'EXPRESS'"), false))) {
      assertThat(cluster.send(request).exceptionNow())
          .isInstanceOfSatisfying(
              RefusedException.class,
              refused -> assertThat(refused.code()).isEqualTo(RefusedException.Code.BAD_REQUEST))
          .hasMessageContaining("EXPRESS");
    }
  }
}
