package io.raftoral.transactions;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.SideEffect;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** Registration rejects transactions in workflow code, which every replica would execute. */
class MisplacedTransactionsTest {
  private final Transactions transactions = Transactions.of(H2OnceTest.database("misplaced"));

  interface Shop {
    String pay(String order);
  }

  @DistributedWorkflow
  static class PaysInPlace {
    private final Transactions transactions;
    private final Shop shop;

    PaysInPlace(Transactions transactions, Shop shop) {
      this.transactions = transactions;
      this.shop = shop;
    }

    public String run(String order) {
      return transactions.once(String.class, connection -> shop.pay(order));
    }
  }

  @DistributedWorkflow
  static class StartsInPlace {
    private final Transactions transactions;

    StartsInPlace(Transactions transactions) {
      this.transactions = transactions;
    }

    public String run(String order) {
      transactions.start(Pays::run, order, order);
      return order;
    }
  }

  @DistributedWorkflow
  static class Pays {
    private final Transactions transactions;
    private final Shop shop;

    Pays(Transactions transactions, Shop shop) {
      this.transactions = transactions.withPatience(Duration.ofSeconds(10));
      this.shop = shop;
    }

    public String run(String order) {
      return pay(order);
    }

    @SideEffect(timeout = "1m")
    private String pay(String order) {
      return transactions.once(String.class, connection -> shop.pay(order));
    }
  }

  private static void register(Class<?> type, Object... parts) {
    Raftoral.node("n1").register(type, parts);
  }

  @Test
  void transactionsInWorkflowCodeAreRejected() {
    Shop shop = order -> order;
    assertThatThrownBy(() -> register(PaysInPlace.class, transactions, shop))
        .isInstanceOf(ConfigurationException.class)
        .hasMessageContaining("Transactions.once() in MisplacedTransactionsTest.PaysInPlace.run")
        .hasMessageContaining("move it into a @SideEffect method")
        .hasMessageNotContaining("EffectUses");
    assertThatThrownBy(() -> register(StartsInPlace.class, transactions))
        .isInstanceOf(ConfigurationException.class)
        .hasMessageContaining(
            "Transactions.start() in MisplacedTransactionsTest.StartsInPlace.run");
    assertThatCode(() -> register(Pays.class, transactions, shop)).doesNotThrowAnyException();
  }
}
