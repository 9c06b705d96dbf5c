package io.raftoral.benchmarks.peers.dbos;

import com.zaxxer.hikari.HikariDataSource;
import dev.dbos.transact.DBOS;
import dev.dbos.transact.config.DBOSConfig;
import dev.dbos.transact.context.WorkflowOptions;
import dev.dbos.transact.workflow.StepOptions;
import dev.dbos.transact.workflow.Workflow;
import io.raftoral.benchmarks.compare.OrderLoad;
import io.raftoral.benchmarks.compare.Postgres;
import io.raftoral.benchmarks.compare.Trial;
import io.raftoral.benchmarks.compare.TrialPlan;
import io.raftoral.benchmarks.load.SampleOrder;
import io.raftoral.benchmarks.load.Workload;
import java.time.Duration;

/**
 * Benchmarks the order workflow on DBOS Transact, which publishes its status as an event. The
 * plan's variant is the size of the connection pool, or empty for DBOS's own pool.
 */
public final class DbosOrdersTrial {
  private static final StepOptions PROCESS = new StepOptions("process").withMaxAttempts(3);

  private DbosOrdersTrial() {}

  /** The interface that DBOS proxies. */
  public interface Orders {
    SampleOrder run(SampleOrder order);
  }

  /** The workflow's code. */
  public record OrderWorkflow(DBOS dbos) implements Orders {
    @Override
    @Workflow(name = "order")
    public SampleOrder run(SampleOrder order) {
      SampleOrder last = order;
      for (int step = 1; step <= 5; step++) {
        SampleOrder argument = last;
        last = dbos.runStep(() -> OrderLoad.process(argument), PROCESS);
        dbos.setEvent("status", "STEP_" + step);
      }
      return last;
    }
  }

  static HikariDataSource pool(String url, int size) {
    HikariDataSource pool = new HikariDataSource();
    pool.setJdbcUrl(url);
    pool.setUsername(Postgres.USER);
    pool.setMaximumPoolSize(size);
    return pool;
  }

  static SampleOrder call(Orders orders, String id, SampleOrder order) {
    try (var _ = new WorkflowOptions(id).withTimeout(Duration.ofMinutes(5)).setContext()) {
      return orders.run(order);
    }
  }

  private static Workload start(TrialPlan plan) throws Exception {
    Postgres postgres = Postgres.start(plan.directory());
    DBOSConfig config = DbosTrial.config(postgres);
    if (!plan.variant().isEmpty()) {
      config = config.withDataSource(pool(postgres.url(), Integer.parseInt(plan.variant())));
    }
    DBOS dbos = new DBOS(config);
    Orders orders = dbos.registerProxy(Orders.class, new OrderWorkflow(dbos));
    dbos.launch();
    return new OrderLoad(
        plan,
        (id, order) -> call(orders, id, order),
        id -> dbos.<String>getEvent(id, "status", Duration.ofSeconds(5)).orElse("NEW"),
        () -> {
          dbos.shutdown();
          postgres.close();
        });
  }

  public static void main(String[] arguments) {
    Trial.main(arguments, DbosOrdersTrial::start);
  }
}
