package io.raftoral.simulation.workload;

import io.raftoral.simulation.check.Invariant;
import io.raftoral.simulation.workflow.SimRuntime;
import io.raftoral.simulation.workflow.WorkflowCluster;
import io.raftoral.simulation.world.SimRandom;
import io.raftoral.workflow.FinishedRun;
import io.raftoral.workflow.HistoryExporter;
import io.raftoral.workflow.engine.state.model.ExportPosition;
import java.io.IOException;
import java.io.OutputStream;
import java.util.TreeMap;

/**
 * A slow and unreliable destination for finished runs. It checks that runs first arrive in order,
 * never change, and are not deleted before they have arrived.
 */
final class ExportDestination {
  private static final long NANOS_PER_MS = 1_000_000;

  private final WorkflowCluster cluster;
  private final SimRandom random;
  private final TreeMap<ExportPosition, String> stored = new TreeMap<>();
  private double failureChance;

  ExportDestination(WorkflowCluster cluster, SimRandom random, RunRules runs) {
    this.cluster = cluster;
    this.random = random;
    failureChance = random.pick(0.0, 0.02, 0.2);
    runs.onDeleted(
        run ->
            require(
                stored.containsKey(new ExportPosition(run.head.endedMs(), run.info.run())),
                "a run to be exported before it is deleted",
                run));
  }

  HistoryExporter exporter(SimRuntime runtime) {
    return runs -> {
      runtime.sleep(random.between(0, random.pick(5L, 500L)) * NANOS_PER_MS);
      for (FinishedRun run : runs) {
        if (random.chance(failureChance)) {
          throw new IOException("simulated outage of the destination");
        }
        store(run);
      }
    };
  }

  private void store(FinishedRun run) throws IOException {
    ExportPosition position = new ExportPosition(run.endedAt().toEpochMilli(), run.run());
    String content = run + " " + run.status() + " " + run.resultJson() + " " + run.variables();
    run.openHistory().transferTo(OutputStream.nullOutputStream());
    String before = stored.put(position, content);
    if (before == null) {
      require(position.equals(stored.lastKey()), "runs to be exported in order", content);
    } else {
      require(before.equals(content), "a repeated export to equal " + before, content);
    }
  }

  void heal() {
    failureChance = 0;
  }

  private void require(boolean holds, String expected, Object actual) {
    if (!holds) {
      cluster.violated(Invariant.COMMANDS, 0, expected, actual.toString());
    }
  }
}
