package io.raftoral.benchmarks.peers.dbos;

import dev.dbos.transact.DBOS;
import dev.dbos.transact.workflow.Workflow;
import io.raftoral.benchmarks.load.ClosedLoop;
import io.raftoral.benchmarks.load.SampleOrders;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Runs one step that stores a value, and reports its completion. */
public final class QueuedWorkflow implements Queued {
  private final DBOS dbos;
  private final SampleOrders values;
  private volatile @Nullable ClosedLoop loop;

  QueuedWorkflow(DBOS dbos, SampleOrders values) {
    this.dbos = dbos;
    this.values = values;
  }

  /** Sets the loop to which completions are reported. */
  void report(ClosedLoop listener) {
    loop = listener;
  }

  @Override
  @Workflow(name = "queued")
  public long run(long number) {
    dbos.runStep(() -> values.next(), "step");
    Objects.requireNonNull(loop).completed(number);
    return number;
  }
}
