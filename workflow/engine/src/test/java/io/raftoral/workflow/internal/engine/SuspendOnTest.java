package io.raftoral.workflow.internal.engine;

import static io.raftoral.workflow.internal.engine.DeployedCluster.IDS;
import static io.raftoral.workflow.internal.engine.DeployedCluster.build;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.RunDescription;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.Signal;
import io.raftoral.workflow.internal.wire.Request;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * An exception that {@code suspendOn} lists blocks the run, and records nothing, until fixed code
 * arrives.
 */
class SuspendOnTest {
  private static final List<Class<? extends Throwable>> BUGS = List.of(NullPointerException.class);

  /** The names of the side effects that have run, in order. */
  private final List<String> world = new ArrayList<>();

  @DistributedWorkflow(suspendOn = RuntimeException.class)
  static class Order {
    private final List<String> world;
    private final String bug;
    @Replicated private boolean approved;

    Order(List<String> world, String bug) {
      this.world = world;
      this.bug = bug;
    }

    public String run(String input) throws Exception {
      reach("entry");
      return Workflow.saga(saga -> {
        charge();
        saga.compensateWith(() -> {
          reach("compensation");
          refund();
        });
        reach("saga");
        Workflow.all(List.<Callable<String>>of(() -> reach("branch"), () -> ""));
        Workflow.await(() -> approved);
        return ship(input);
      });
    }

    @Signal
    public void approve(String by) {
      reach("handler");
      approved = true;
    }

    private String reach(String place) {
      if (bug.equals(place)) {
        throw new NullPointerException("bug in " + place);
      }
      return place;
    }

    @SideEffect(timeout = "10m")
    void charge() {
      world.add("charge");
    }

    @SideEffect(timeout = "10m")
    void refund() {
      world.add("refund");
    }

    @SideEffect(timeout = "10m", notOn = NullPointerException.class)
    String ship(String address) {
      if (address.isEmpty()) {
        throw new NullPointerException("no address");
      }
      return "shipped";
    }
  }

  @ParameterizedTest
  @EnumSource
  @Tag("long")
  void aBugWaitsForFixedCode(OwnersMode owners) {
    for (String place : List.of("entry", "saga", "branch", "handler")) {
      world.clear();
      DeployedCluster cluster = new DeployedCluster(owners, build(Order.class, world, place));
      cluster.startAll("'home'");
      cluster.signalAll("approve", "'me'");
      assertThat(world).doesNotContain("refund");
      cluster.assertAllBlocked(
          "NullPointerException: bug in " + place, "SuspendOnTest.java:", "Deploy a fix");

      cluster.deploy(build(Order.class, world, "none"));
      cluster.assertAllCompleted("'shipped'");
      assertThat(world).as(place).containsOnly("charge").hasSameSizeAs(IDS);
      assertThat(cluster.describe("a").divergences()).isEmpty();
    }
  }

  @ParameterizedTest
  @EnumSource
  void aFailureOfAnEffectStillCompensates(OwnersMode owners) {
    DeployedCluster cluster = new DeployedCluster(owners, build(Order.class, world, "none"));
    cluster.start("a", "''");
    cluster.signal("a", "approve", "'me'");
    assertThat(cluster.describe("a").failureType()).isEqualTo(NullPointerException.class.getName());
    assertThat(world).containsExactly("charge", "refund");
    cluster.assertNeverBlocked();
  }

  @Test
  void aBugInACompensationWaitsForFixedCode() {
    DeployedCluster cluster =
        new DeployedCluster(OwnersMode.LEADER, build(Order.class, world, "compensation"));
    cluster.start("a", "'home'");
    cluster.execute(new Request.Cancel("a", "cancel", "changed my mind", false));
    assertThat(cluster.problems("a")).singleElement().asString().contains("bug in compensation");
    cluster.deploy(build(Order.class, world, "none"));
    assertThat(cluster.describe("a").summary().status()).isEqualTo(RunStatus.CANCELLED);
    assertThat(world).containsExactly("charge", "refund");
  }

  private WorkflowType<String, String> plain(AtomicBoolean broken) {
    return WorkflowType.of(
        "order",
        1,
        String.class,
        String.class,
        (context, input) ->
            context.saga(saga -> {
              context
                  .sideEffect("charge", Boolean.class, call -> world.add("charge"))
                  .withTimeout(Duration.ofMinutes(10))
                  .call();
              saga.compensateWith(() -> {
                context
                    .sideEffect("refund", Boolean.class, call -> world.add("refund"))
                    .withTimeout(Duration.ofMinutes(10))
                    .call();
                context.receive("refunded", String.class);
              });
              if (broken.get()) {
                throw input.equals("listed")
                    ? new NullPointerException()
                    : new IllegalStateException();
              }
              return "shipped";
            }));
  }

  @Test
  void retryContinuesWithoutRepeatingAnEffect() {
    AtomicBoolean broken = new AtomicBoolean(true);
    DeployedCluster cluster =
        new DeployedCluster(OwnersMode.LEADER, plain(broken).withSuspendOn(BUGS));
    cluster.start("a", "'listed'");
    assertThat(cluster.describe("a").journal())
        .extracting(RunDescription.Checkpoint::name)
        .containsExactly("charge");
    broken.set(false);
    cluster.three.engine(1).views().resolveBlocked("a", true);
    cluster.three.advance(500);
    assertThat(cluster.describe("a").result()).isEqualTo("\"shipped\"");
    assertThat(world).containsExactly("charge");
  }

  @Test
  void anExceptionThatIsNotListedCompensates() {
    DeployedCluster cluster =
        new DeployedCluster(OwnersMode.LEADER, plain(new AtomicBoolean(true)).withSuspendOn(BUGS));
    cluster.start("a", "'other'");
    assertThat(world).containsExactly("charge", "refund");
  }

  @ParameterizedTest
  @EnumSource
  void aCompensationThatIsAlreadyRecordedFinishes(OwnersMode owners) {
    WorkflowType<String, String> type = RacingCluster.storedBy010(plain(new AtomicBoolean(true)));
    DeployedCluster cluster = new DeployedCluster(owners, type);
    cluster.start("a", "'listed'");
    cluster.deploy(type.withSuspendOn(BUGS));
    cluster.signal("a", "refunded", "''");
    assertThat(cluster.describe("a").summary().status()).isEqualTo(RunStatus.FAILED);
    cluster.assertNeverBlocked();
  }

  @Test
  @Tag("long")
  void anAtMostOnceEffectInAnotherBranchFinishesFirst() {
    AtomicBoolean broken = new AtomicBoolean(true);
    World[] bank = new World[1];
    WorkflowType<String, String> type =
        WorkflowType.of(
            "order",
            1,
            String.class,
            String.class,
            (context, input) ->
                context
                    .all(
                        List.<Callable<String>>of(
                            () ->
                                context
                                    .sideEffect(
                                        "charge",
                                        String.class,
                                        call -> {
                                          bank[0].call(call);
                                          return "charged";
                                        })
                                    .withTimeout(Duration.ofMinutes(10))
                                    .withDelivery(Delivery.AT_MOST_ONCE)
                                    .call(),
                            () -> {
                              context.sleep(Duration.ofMillis(100));
                              if (broken.get()) {
                                throw new NullPointerException();
                              }
                              return "";
                            }))
                    .getFirst());
    DeployedCluster cluster = new DeployedCluster(OwnersMode.LEADER, type.withSuspendOn(BUGS));
    bank[0] = cluster.three.world;
    bank[0].block();
    cluster.start("a", "''");
    bank[0].unblock();
    cluster.three.advance(500);
    assertThat(cluster.problems("a")).isNotEmpty();
    broken.set(false);
    cluster.deploy(type);
    assertThat(cluster.describe("a").result()).isEqualTo("\"charged\"");
    assertThat(bank[0].calls()).hasSize(1);
  }

  @DistributedWorkflow(suspendOn = NullPointerException.class)
  static class Locking {
    private final List<String> world;
    private final boolean broken;

    Locking(List<String> world, boolean broken) {
      this.world = world;
      this.broken = broken;
    }

    public String run(String style) throws Exception {
      return Workflow.saga(saga -> {
        call("charge");
        saga.compensateWith(() -> call("refund"));
        switch (style) {
          case "finally" -> withFinally();
          case "resource" -> withResource();
          default -> {
            try {
              withFinally();
            } catch (NullPointerException expected) {
              call("fallback");
            }
          }
        }
        return "done";
      });
    }

    private void withFinally() {
      try {
        work();
      } finally {
        call("unlock");
      }
    }

    private void withResource() throws Exception {
      try (AutoCloseable _ = () -> call("unlock")) {
        work();
      }
    }

    private void work() {
      if (broken) {
        throw new NullPointerException("bug");
      }
      call("work");
    }

    @SideEffect(timeout = "10m")
    void call(String what) {
      world.add(what);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"'finally'", "'resource'"})
  void cleanupWaitsForTheFix(String style) {
    DeployedCluster cluster =
        new DeployedCluster(OwnersMode.LEADER, build(Locking.class, world, true));
    cluster.start("a", style);
    assertThat(world).containsExactly("charge");

    cluster.deploy(build(Locking.class, world, false));

    assertThat(world).containsExactly("charge", "work", "unlock");
    assertThat(cluster.describe("a").result()).isEqualTo("\"done\"");
  }

  @Test
  void cleanupRunsIfTheCodeCatchesTheException() {
    DeployedCluster cluster =
        new DeployedCluster(OwnersMode.LEADER, build(Locking.class, world, true));

    cluster.start("a", "'caught'");

    assertThat(world).containsExactly("charge", "unlock", "fallback");
  }

  private static DeployedCluster startWithTimeout(WorkflowType<?, ?> type, String input) {
    DeployedCluster cluster = new DeployedCluster(OwnersMode.LEADER, type);
    cluster.execute(new Request.Start(type.name(), 0, "a", DeployedCluster.json(input), 60_000));
    return cluster;
  }

  @Test
  void aSuspendedSagaCompensatesAtItsTimeout() {
    DeployedCluster cluster = startWithTimeout(build(Locking.class, world, true), "'finally'");

    cluster.three.advance(70_000);

    assertThat(world).containsExactly("charge", "unlock", "refund");
    assertThat(cluster.describe("a").summary().status()).isEqualTo(RunStatus.TIMED_OUT);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aSagaThatCannotCompensateOutlivesItsTimeout(boolean codeIsMissing) {
    DeployedCluster cluster = startWithTimeout(build(Order.class, world, "compensation"), "'home'");
    if (codeIsMissing) {
      cluster.deploy();
    }
    cluster.three.advance(Duration.ofHours(2).toMillis());
    assertThat(cluster.describe("a").summary().status()).isEqualTo(RunStatus.RUNNING);

    cluster.deploy(build(Order.class, world, "none"));

    assertThat(world).containsExactly("charge", "refund");
    assertThat(cluster.describe("a").summary().status()).isEqualTo(RunStatus.TIMED_OUT);
  }
}
