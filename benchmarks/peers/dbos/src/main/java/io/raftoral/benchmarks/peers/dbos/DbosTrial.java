package io.raftoral.benchmarks.peers.dbos;

import dev.dbos.transact.DBOS;
import dev.dbos.transact.config.DBOSConfig;
import io.raftoral.benchmarks.compare.Postgres;
import io.raftoral.benchmarks.compare.Trial;
import io.raftoral.benchmarks.compare.TrialPlan;
import io.raftoral.benchmarks.load.ClosedLoop;
import io.raftoral.benchmarks.load.SampleOrders;
import io.raftoral.benchmarks.load.Workload;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/**
 * Benchmarks workflow steps on DBOS Transact, which runs in this JVM and uses a temporary,
 * unreplicated PostgreSQL server.
 */
public final class DbosTrial implements Workload {
  private final Postgres postgres;
  private final DBOS dbos;
  private final StepsWorkflow workflow;
  private final Steps steps;
  private final int stepsPerWorkflow;
  private final ExecutorService clients = Executors.newVirtualThreadPerTaskExecutor();

  private DbosTrial(TrialPlan plan) throws Exception {
    postgres = Postgres.start(plan.directory());
    dbos = new DBOS(config(postgres));
    workflow = new StepsWorkflow(dbos, new SampleOrders(plan.valueBytes()));
    steps = dbos.registerProxy(Steps.class, workflow);
    stepsPerWorkflow = plan.steps();
    dbos.launch();
  }

  static DBOSConfig config(Postgres postgres) {
    return DBOSConfig.defaults("bench")
        .withDatabaseUrl(postgres.url())
        .withDbUser(Postgres.USER)
        .withDbPassword("unused: local connections are trusted")
        .withAppVersion("1");
  }

  public static void main(String[] arguments) {
    Trial.main(arguments, DbosTrial::new);
  }

  @Override
  public ClosedLoop.Outcome run(int outstanding, double warmSeconds, double seconds)
      throws InterruptedException {
    return ClosedLoop.blocking(outstanding, clients, () -> steps.run(stepsPerWorkflow))
        .counting(workflow::done)
        .run(warmSeconds, seconds);
  }

  @Override
  public void close() {
    clients.shutdownNow();
    dbos.shutdown();
    postgres.close();
  }
}
