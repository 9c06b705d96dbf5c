package io.raftoral.transactions;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.simulation.junit.VirtualCluster;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.SideEffect;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** A step that is declared to change nothing cannot commit with {@link Transactions#once}. */
class ReadOnlyStepTest {
  private final Database database = new Database(H2OnceTest.database("readOnly"));
  private final Transactions transactions = Transactions.of(database.source());

  @DistributedWorkflow
  static class Lookup {
    private final Transactions transactions;

    Lookup(Transactions transactions) {
      this.transactions = transactions;
    }

    public String run() {
      return find();
    }

    @SideEffect(timeout = "10s", readOnly = true)
    String find() {
      return transactions.once(String.class, _ -> "found");
    }
  }

  @Test
  void registrationRejectsADirectCall() {
    assertThatThrownBy(() -> WorkflowType.of(Lookup.class, transactions))
        .hasMessageContaining("Lookup.find is readOnly, but once(…) commits a transaction");
  }

  @Test
  void anyOtherCallFailsBeforeItCommits() {
    transactions.createTables();
    var type =
        WorkflowType.of(
            "lookup",
            1,
            String.class,
            String.class,
            (context, _) ->
                context
                    .sideEffect(
                        "find", String.class, _ -> transactions.once(String.class, _ -> "found"))
                    .withTimeout(Duration.ofSeconds(10))
                    .withRetry(RetryPolicy.NONE)
                    .readOnly()
                    .call());
    try (VirtualCluster cluster = VirtualCluster.of(1).register(type).open()) {
      assertThatThrownBy(cluster.start(type, "w", "")::result)
          .hasMessageContaining("is readOnly, but once(…) commits a transaction");
    }
    assertThat(database.number("SELECT count(*) FROM raftoral_steps")).isZero();
  }
}
