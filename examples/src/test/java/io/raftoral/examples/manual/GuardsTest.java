package io.raftoral.examples.manual;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.simulation.junit.FaultPlan;
import io.raftoral.simulation.junit.VirtualCluster;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Query;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.Update;
import java.time.Duration;
import java.util.List;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.ShrinkingMode;
import net.jqwik.api.constraints.IntRange;
import org.junit.jupiter.api.Test;

/** The voucher of docs/messages.md, and the computed field of docs/values.md. */
class GuardsTest {
  @DistributedWorkflow
  static class Voucher {
    private final Bank bank;
    @Replicated private String holder = "";

    Voucher(Bank bank) {
      this.bank = bank;
    }

    public String run() {
      Workflow.await(() -> !holder.isEmpty());
      return holder;
    }

    @Update(validator = "checkUnused")
    public void redeem(String caller) {
      Workflow.shielded(() -> credit(caller));
      holder = caller;
    }

    void checkUnused(String caller) {
      if (!holder.isEmpty()) throw new IllegalStateException("already redeemed");
    }

    @Query
    public String holder() {
      return holder;
    }

    @SideEffect(timeout = "10s")
    void credit(String caller) {
      bank.credit(caller, Workflow.idempotencyKey());
    }
  }

  @Property(tries = 15, seed = "1", shrinking = ShrinkingMode.FULL)
  void onlyTheHolderOfAVoucherIsCredited(
      @ForAll FaultPlan faults,
      @ForAll @IntRange(max = 4) int lostReplies,
      @ForAll @IntRange(max = 12) int cancelAfterSeconds) {
    Bank bank = new Bank();
    bank.repliesToLose = lostReplies;
    VirtualCluster.of(3)
        .register(Voucher.class, bank)
        .faults(faults)
        .run(cluster -> {
          var voucher = cluster.start(Voucher::run, "voucher");
          try {
            // A signal does not wait for its handler, so the requests overlap.
            List.of("ann", "bob", "cem").forEach(caller -> voucher.signal("redeem", caller));
          } catch (RefusedException tooLate) {
            assertThat(tooLate.code()).isEqualTo(RefusedException.Code.RUN_ENDED);
          }
          cluster.advance(Duration.ofSeconds(cancelAfterSeconds));
          Cancellations.cancelAndAwait(voucher);

          String holder = voucher.query(Voucher::holder);
          assertThat(holder).isIn("", "ann");
          assertThat(bank.bookedAccounts())
              .isEqualTo(holder.isEmpty() ? List.of() : List.of(holder));
        });
  }

  @Test
  void aRedemptionOutlastsThreeLostReplies() {
    Bank bank = new Bank();
    bank.repliesToLose = 3;
    VirtualCluster.of(3)
        .register(Voucher.class, bank)
        .run(cluster -> {
          var voucher = cluster.start(Voucher::run, "voucher");
          voucher.update(Voucher::redeem, "ann");

          assertThat(voucher.result()).isEqualTo("ann");
          assertThat(bank.bookedAccounts()).containsExactly("ann");
        });
  }

  public record Line(int quantity, long cents) {
    public long total() {
      return quantity * cents;
    }
  }

  @DistributedWorkflow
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
