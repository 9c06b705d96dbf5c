package io.raftoral.benchmarks.peers.dbos;

import com.zaxxer.hikari.HikariDataSource;
import dev.dbos.transact.DBOS;
import dev.dbos.transact.config.DBOSConfig;
import dev.dbos.transact.txstep.JdbcStepFactory;
import io.raftoral.benchmarks.compare.Postgres;
import io.raftoral.benchmarks.compare.StepRows;
import io.raftoral.benchmarks.compare.Trial;
import io.raftoral.benchmarks.compare.TrialPlan;
import io.raftoral.benchmarks.load.ClosedLoop;
import io.raftoral.benchmarks.load.SampleOrders;
import io.raftoral.benchmarks.load.Workload;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/**
 * Benchmarks DBOS Transact with transactional steps. Each step inserts an application row in the
 * PostgreSQL database that also holds the DBOS system tables.
 */
public final class DbosRowsTrial implements Workload {
  private final Postgres postgres;
  private final HikariDataSource pool = new HikariDataSource();
  private final StepRows rows;
  private final DBOS dbos;
  private final RowsWorkflow workflow;
  private final Steps steps;
  private final int stepsPerWorkflow;
  private final ExecutorService clients = Executors.newVirtualThreadPerTaskExecutor();
  private long runs;

  private DbosRowsTrial(TrialPlan plan) throws Exception {
    postgres = Postgres.start(plan.directory());
    pool.setJdbcUrl(postgres.url());
    pool.setUsername(Postgres.USER);
    pool.setMaximumPoolSize(Postgres.POOL_SIZE);
    rows = new StepRows(pool);
    dbos = new DBOS(DBOSConfig.defaults("bench").withDataSource(pool).withAppVersion("1"));
    workflow =
        new RowsWorkflow(new JdbcStepFactory(dbos, pool), new SampleOrders(plan.valueBytes()));
    steps = dbos.registerProxy(Steps.class, workflow);
    stepsPerWorkflow = plan.steps();
    dbos.launch();
  }

  public static void main(String[] arguments) {
    Trial.main(arguments, DbosRowsTrial::new);
  }

  @Override
  public ClosedLoop.Outcome run(int outstanding, double warmSeconds, double seconds)
      throws InterruptedException {
    ClosedLoop load = ClosedLoop.blocking(outstanding, clients, () -> steps.run(stepsPerWorkflow));
    ClosedLoop.Outcome outcome = load.counting(workflow::done).run(warmSeconds, seconds);
    runs += load.begun();
    rows.check(runs * stepsPerWorkflow);
    return outcome;
  }

  @Override
  public void close() {
    clients.shutdownNow();
    dbos.shutdown();
    pool.close();
    postgres.close();
  }
}
