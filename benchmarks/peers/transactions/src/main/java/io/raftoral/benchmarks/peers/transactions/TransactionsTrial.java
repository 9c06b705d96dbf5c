package io.raftoral.benchmarks.peers.transactions;

import com.zaxxer.hikari.HikariDataSource;
import io.raftoral.benchmarks.cluster.WorkflowLoad;
import io.raftoral.benchmarks.compare.Postgres;
import io.raftoral.benchmarks.compare.StepRows;
import io.raftoral.benchmarks.compare.Trial;
import io.raftoral.benchmarks.compare.TrialPlan;
import io.raftoral.benchmarks.load.ClosedLoop;
import io.raftoral.benchmarks.load.SampleOrder;
import io.raftoral.benchmarks.load.SampleOrders;
import io.raftoral.benchmarks.load.Workload;
import io.raftoral.transactions.Transactions;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import java.time.Duration;

/**
 * Benchmarks Raftoral's transactional steps on three nodes in this JVM. Each step commits an
 * application row in PostgreSQL.
 */
public final class TransactionsTrial implements Workload {
  private static final int NODES = 3;

  private final Postgres postgres;
  private final HikariDataSource pool = new HikariDataSource();
  private final StepRows rows;
  private final Transactions transactions;
  private final WorkflowLoad workflows;
  private final SampleOrders values;
  private final int stepsPerWorkflow;

  private TransactionsTrial(TrialPlan plan) throws Exception {
    postgres = Postgres.start(plan.directory());
    pool.setJdbcUrl(postgres.url());
    pool.setUsername(Postgres.USER);
    pool.setMaximumPoolSize(Postgres.POOL_SIZE);
    rows = new StepRows(pool);
    transactions = Transactions.of(pool);
    transactions.createTables();
    values = new SampleOrders(plan.valueBytes());
    stepsPerWorkflow = plan.steps();
    WorkflowType<Integer, Integer> type =
        WorkflowType.of("rows", 1, Integer.class, Integer.class, this::run);
    workflows = new WorkflowLoad(NODES, plan.directory(), type, stepsPerWorkflow, _ -> {});
  }

  public static void main(String[] arguments) {
    Trial.main(arguments, TransactionsTrial::new);
  }

  private int run(WorkflowContext context, int steps) {
    for (int i = 0; i < steps; i++) {
      int step = i;
      context
          .sideEffect("pay", SampleOrder.class, effect -> pay(effect.workflowId(), step))
          .withTimeout(Duration.ofMinutes(1))
          .call();
    }
    return steps;
  }

  private SampleOrder pay(String workflow, int step) throws Exception {
    return transactions.once(
        SampleOrder.class,
        connection -> {
          SampleOrder value = values.next();
          StepRows.insert(connection, workflow, step, value.json());
          return value;
        });
  }

  @Override
  public ClosedLoop.Outcome run(int outstanding, double warmSeconds, double seconds)
      throws InterruptedException {
    ClosedLoop.Outcome outcome = workflows.run(outstanding, warmSeconds, seconds);
    rows.check(workflows.runs() * stepsPerWorkflow);
    return outcome;
  }

  @Override
  public void close() {
    workflows.close();
    pool.close();
    postgres.close();
  }
}
