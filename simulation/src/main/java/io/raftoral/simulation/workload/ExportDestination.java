package io.raftoral.simulation.workload;

import io.raftoral.simulation.check.Invariant;
import io.raftoral.simulation.workflow.SimRuntime;
import io.raftoral.simulation.workflow.WorkflowCluster;
import io.raftoral.simulation.world.SimRandom;
import io.raftoral.workflow.FinishedRun;
import io.raftoral.workflow.HistoryExporter;
import io.raftoral.workflow.internal.engine.state.codec.ExpiryKeys;
import io.raftoral.workflow.internal.engine.state.codec.KeyLayout;
import io.raftoral.workflow.internal.engine.state.model.ExportPosition;
import io.raftoral.workflow.internal.engine.state.store.StateReader;
import java.io.IOException;
import java.io.OutputStream;
import java.util.HashSet;
import java.util.Set;
import java.util.TreeMap;

/**
 * A slow and unreliable destination for the export of finished runs. It checks that runs first
 * arrive in order, never change, and are not deleted before they have arrived.
 */
final class ExportDestination {
  static final String NAME = "archive";

  private static final long NANOS_PER_MS = 1_000_000;

  private final WorkflowCluster cluster;
  private final SimRandom random;
  private final TreeMap<ExportPosition, String> stored = new TreeMap<>();

  /** The runs that an operator has skipped, or that expired while the exporter was detached. */
  private final Set<Long> exemptRuns = new HashSet<>();

  private boolean attached = true;
  private double failureChance;

  ExportDestination(WorkflowCluster cluster, SimRandom random, ReferenceState reference) {
    RunRules runs = reference.runs();
    this.cluster = cluster;
    this.random = random;
    failureChance = random.pick(0.0, 0.02, 0.2);
    runs.onDeleted(this::onDeleted);
    runs.onExporterChanged(change -> {
      switch (change.kind()) {
        case ATTACH -> onAttached(reference);
        case DETACH -> attached = false;
        case SKIP -> exemptRuns.add(change.run());
      }
    });
  }

  /**
   * Exempts from export the runs that expired while the exporter was detached, but are still stored
   * because their parent or children need them.
   */
  private void onAttached(ReferenceState reference) {
    StateReader state = reference.reader();
    ExpiryKeys keys = state.keys.expiryKeys();
    if (!attached) {
      for (RunRules.Run run : reference.runs().stored()) {
        long number = run.info.run();
        state.forEach(
            new KeyLayout.Range(keys.retained(number), keys.retained(number + 1)),
            (_, _) -> exemptRuns.add(number));
      }
    }
    attached = true;
  }

  private void onDeleted(RunRules.Run run) {
    if (!attached) {
      exemptRuns.add(run.info.run());
    }
    require(
        exemptRuns.contains(run.info.run())
            || stored.containsKey(new ExportPosition(run.head.endedMs(), run.info.run())),
        "a run to be exported before it is deleted",
        run);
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
      require(
          position.equals(stored.lastKey()) || exemptRuns.contains(run.run()),
          "runs to be exported in order",
          content);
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
