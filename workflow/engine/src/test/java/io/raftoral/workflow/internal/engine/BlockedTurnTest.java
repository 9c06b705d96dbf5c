package io.raftoral.workflow.internal.engine;

import static io.raftoral.workflow.internal.engine.RacingCluster.type;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.raft.driver.Group.ProposalListener;
import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.Update;
import io.raftoral.workflow.internal.base.OldRules;
import io.raftoral.workflow.internal.engine.state.codec.CommandCodec;
import io.raftoral.workflow.internal.engine.state.model.Command;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Corrected code continues a blocked turn as if no side effect had been recorded during it. */
class BlockedTurnTest {
  private final List<World> bank = new ArrayList<>();
  private final List<String> ledger = new ArrayList<>();
  private boolean broken = true;

  private String charge(WorkflowContext context) {
    return context
        .sideEffect(
            "charge",
            String.class,
            call -> {
              bank.getFirst().call(call);
              return "charged";
            })
        .withDelivery(Delivery.AT_MOST_ONCE)
        .call();
  }

  private String ship(WorkflowContext context) {
    if (broken) {
      throw new NullPointerException();
    }
    return RacingCluster.call(context, ledger, context.changed("carrier") ? "new" : "old");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aMarkerAfterTheBugTakesTheActivePath(boolean inHandler) {
    assertPathAfterTheBug(OldRules.NONE, inHandler, "new");
  }

  @Test
  void aMarkerAfterTheBugTakesTheOldPathInAStoredFormat7Run() {
    assertPathAfterTheBug(OldRules.EDITION_2.inFormat(7), false, "old");
  }

  private void assertPathAfterTheBug(OldRules rules, boolean inHandler, String path) {
    WorkflowType<String, String> type =
        type(
                (context, _) -> {
                  if (inHandler) {
                    context.onSignal("go", String.class, _ -> ship(context));
                    charge(context);
                  } else {
                    context.all(
                        List.<Callable<String>>of(
                            () -> charge(context),
                            () -> charge(context),
                            () -> {
                              context.receive("go", String.class);
                              return ship(context);
                            }));
                  }
                  context.sleep(Duration.ofSeconds(40));
                  return "done";
                })
            .withSuspendOn(List.of(NullPointerException.class));
    RacingCluster run = new RacingCluster(type.withOldRules(rules));
    bank.add(run.nodes.world);
    run.nodes.world.block();
    run.start().signal("go", "");
    run.nodes.world.unblock();
    run.nodes.advance(500);
    assertThat(run.deployed.problems("w")).isNotEmpty();

    broken = false;
    run.deployed.deploy(type);

    assertThat(run.deployed.problems("w")).isEmpty();
    run.nodes.advance(40_000);
    assertThat(run.run().result()).isEqualTo("\"done\"");
    assertThat(ledger).containsExactly(path);
    assertThat(run.nodes.world.calls()).hasSize(inHandler ? 1 : 2);
  }

  @Test
  void aNewMarkerBeforeAnEffectThatWasRecordedOutOfTurnTakesTheOldPath() {
    WorkflowType<String, String> type =
        type((context, _) ->
                context
                    .all(
                        List.<Callable<String>>of(
                            () -> charge(context),
                            () -> !broken && context.changed("free") ? "free" : charge(context),
                            () -> ship(context)))
                    .toString())
            .withSuspendOn(List.of(NullPointerException.class));
    RacingCluster run = new RacingCluster(type);
    bank.add(run.nodes.world);
    run.start().nodes.advance(500);
    assertThat(run.deployed.problems("w")).isNotEmpty();
    assertThat(run.nodes.world.calls()).hasSize(2);

    broken = false;
    run.deployed.deploy(type);

    assertThat(run.run().result()).isEqualTo("\"[charged, charged, new]\"");
    assertThat(run.nodes.world.calls()).hasSize(2);
  }

  @DistributedWorkflow(name = "w")
  static class Original {
    record Tip(int cents) {}

    private final List<World> bank;
    @Replicated private int total;

    Original(List<World> bank) {
      this.bank = bank;
    }

    public int run(String input) throws InterruptedException {
      Workflow.sleep(Duration.ofSeconds(20));
      charge();
      Workflow.sleep(Duration.ofSeconds(20));
      return total;
    }

    @SideEffect(timeout = "1h", delivery = Delivery.AT_MOST_ONCE)
    private void charge() throws InterruptedException {
      bank.getFirst().call(Workflow.effect());
    }

    @Update(validator = "check")
    public void tip(Original.Tip tip) {
      total += tip.cents();
    }

    void check(Original.Tip tip) {
      if (tip.cents() < 0) {
        throw new IllegalArgumentException("negative");
      }
    }
  }

  @DistributedWorkflow(name = "w")
  static class Renamed {
    record Tip(int amount) {}

    private final List<World> bank;
    @Replicated private int total;

    Renamed(List<World> bank) {
      this.bank = bank;
    }

    public int run(String input) throws InterruptedException {
      Workflow.sleep(Duration.ofSeconds(20));
      charge();
      Workflow.sleep(Duration.ofSeconds(20));
      return total;
    }

    @SideEffect(timeout = "1h", delivery = Delivery.AT_MOST_ONCE)
    private void charge() throws InterruptedException {
      bank.getFirst().call(Workflow.effect());
    }

    @Update(validator = "check")
    public void tip(Renamed.Tip tip) {
      total += tip.amount();
    }

    void check(Renamed.Tip tip) {
      if (tip.amount() < 0) {
        throw new IllegalArgumentException("negative");
      }
    }
  }

  @ParameterizedTest
  @CsvSource({"-5,0", "5,5"})
  @Tag("long")
  void anUpdateThatHasBlockedItsRunIsStillValidated(int cents, String total) {
    WorkflowType<?, ?> original = DeployedCluster.build(Original.class, bank);
    RacingCluster run = RacingCluster.running(original);
    bank.add(run.nodes.world);
    run.nodes.world.block();
    run.deployed.deploy(DeployedCluster.build(Renamed.class, bank));
    run.nodes.advance(6_000);

    // As accepted by a node that still had the original build.
    Command tip =
        new Command.Signal(
            run.nodes.runtime.nowMs(),
            "w",
            "tip",
            "tip",
            DeployedCluster.json("{'cents':" + cents + "}"),
            true,
            0,
            false,
            "",
            true);
    run.nodes.append(run.nodes.leader(), CommandCodec.encode(tip), ProposalListener.IGNORE);
    run.nodes.advance(500);
    run.nodes.world.unblock();
    run.nodes.advance(500);
    assertThat(run.run().problem()).contains("the update tip");
    run.deployed.deploy(original);

    assertThat(run.deployed.problems("w")).isEmpty();
    run.nodes.advance(20_000);
    assertThat(run.run().result()).isEqualTo(total);
  }
}
