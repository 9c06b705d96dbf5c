package io.raftoral.workflow;

import java.util.List;

/**
 * Copies finished runs to another system; see {@link NodeBuilder#exporter}. The package {@code
 * io.raftoral.workflow.export} has exporters for PostgreSQL and JSON Lines.
 *
 * <p>The leader passes every finished run, ordered by end time and then by run number. Delivery is
 * at least once: runs are repeated after an exception or a failover, possibly in different batches,
 * and a former leader may still be in its last call. Deduplicate by {@link FinishedRun#key}.
 */
@FunctionalInterface
public interface HistoryExporter {
  /**
   * Stores the runs, and returns only when they are durable: the cluster may then delete them. A
   * node makes one call at a time, on a dedicated platform thread. Set a timeout on remote calls,
   * because the node interrupts that thread only when it stops.
   *
   * @param runs 1 to 1,000 runs
   * @throws Exception if the runs could not be stored. The node retries from the same first run
   *     with smaller batches, and reports the run that keeps failing
   */
  void export(List<FinishedRun> runs) throws Exception;
}
