package io.raftoral.benchmarks.peers.dbos;

import dev.dbos.transact.DBOS;
import dev.dbos.transact.workflow.Workflow;
import io.raftoral.benchmarks.load.SampleOrder;
import io.raftoral.benchmarks.load.SampleOrders;
import java.util.concurrent.atomic.LongAdder;

/** Runs sequential steps that each store a value. */
public final class StepsWorkflow implements Steps {
  private final DBOS dbos;
  private final SampleOrders values;
  private final LongAdder done = new LongAdder();

  StepsWorkflow(DBOS dbos, SampleOrders values) {
    this.dbos = dbos;
    this.values = values;
  }

  /** Returns the number of steps that all runs have completed so far. */
  long done() {
    return done.sum();
  }

  @Override
  @Workflow(name = "steps")
  public int run(int steps) {
    for (int i = 0; i < steps; i++) {
      dbos.runStep(this::step, "step");
    }
    return steps;
  }

  private SampleOrder step() {
    done.increment();
    return values.next();
  }
}
