package io.raftoral.benchmarks.peers.dbos;

import dev.dbos.transact.DBOS;
import dev.dbos.transact.txstep.JdbcStepFactory;
import dev.dbos.transact.workflow.Workflow;
import io.raftoral.benchmarks.compare.StepRows;
import io.raftoral.benchmarks.load.SampleOrder;
import io.raftoral.benchmarks.load.SampleOrders;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Objects;
import java.util.concurrent.atomic.LongAdder;

/** Runs sequential steps that each commit a row and store a value. */
public final class RowsWorkflow implements Steps {
  private final JdbcStepFactory transactions;
  private final SampleOrders values;
  private final LongAdder done = new LongAdder();

  RowsWorkflow(JdbcStepFactory transactions, SampleOrders values) {
    this.transactions = transactions;
    this.values = values;
  }

  /** Returns the number of steps that all runs have completed so far. */
  long done() {
    return done.sum();
  }

  @Override
  @Workflow(name = "rows")
  public int run(int steps) {
    for (int i = 0; i < steps; i++) {
      int step = i;
      try {
        transactions.txStep((Connection connection) -> pay(connection, step), "pay");
      } catch (SQLException failed) {
        throw new IllegalStateException(failed);
      }
      done.increment();
    }
    return steps;
  }

  private SampleOrder pay(Connection connection, int step) throws SQLException {
    SampleOrder value = values.next();
    StepRows.insert(connection, Objects.requireNonNull(DBOS.workflowId()), step, value.json());
    return value;
  }
}
