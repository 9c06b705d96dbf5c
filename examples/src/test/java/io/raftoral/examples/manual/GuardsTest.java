package io.raftoral.examples.manual;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.simulation.junit.VirtualCluster;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.Update;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The voucher of docs/messages.md, and the computed field of docs/values.md. */
class GuardsTest {
  @DistributedWorkflow(edition = 2)
  static class Voucher {
    @Replicated private String holder = "";

    public String run() {
      Workflow.await(() -> !holder.isEmpty());
      return holder;
    }

    @Update(validator = "checkUnused")
    public void redeem(String caller) {
      credit(caller);
      holder = caller;
    }

    void checkUnused(String caller) {
      if (!holder.isEmpty()) throw new IllegalStateException("already redeemed");
    }

    @SideEffect
    void credit(String caller) {}
  }

  @DistributedWorkflow(edition = 2)
  static class Caller {
    public void run(String name) {
      Workflow.context().signal("voucher", "redeem", name);
    }
  }

  @DistributedWorkflow(edition = 2)
  static class Rush {
    public void run() {
      Workflow.all(
          List.of("a", "b", "c"), name -> Workflow.startChild(Caller::run, name, name).result());
    }
  }

  @Test
  void onlyTheFirstOfThreeCallersIsCredited() {
    try (VirtualCluster cluster =
        VirtualCluster.of(3)
            .register(Voucher.class)
            .register(Caller.class)
            .register(Rush.class)
            .open()) {
      var voucher = cluster.start(Voucher::run, "voucher");
      cluster.start(Rush::run, "rush");
      voucher.result();
      assertThat(cluster.client().history("voucher").map(entry -> entry.name()).toList())
          .containsOnlyOnce("credit")
          .filteredOn("redeem"::equals)
          .hasSize(3);
    }
  }

  public record Line(int quantity, long cents) {
    public long total() {
      return quantity * cents;
    }
  }

  @DistributedWorkflow(edition = 2)
  static class PricedOrder {
    public long run(Line line) {
      return line.total();
    }
  }

  @Test
  void aRequestCannotSetAValueThatAMethodComputes() {
    try (VirtualCluster cluster = VirtualCluster.of(1).register(PricedOrder.class).open()) {
      String forged = "{\"quantity\":3,\"cents\":500,\"total\":500}";
      assertThat(cluster.client().start("PricedOrder", "w", forged).result()).isEqualTo("1500");
    }
  }
}
