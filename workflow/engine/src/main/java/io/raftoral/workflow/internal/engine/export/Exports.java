package io.raftoral.workflow.internal.engine.export;

import io.raftoral.workflow.HistoryExporter;
import io.raftoral.workflow.internal.engine.cluster.EngineConfig;
import io.raftoral.workflow.internal.engine.cluster.GroupClock;
import io.raftoral.workflow.internal.engine.cluster.Proposer;
import io.raftoral.workflow.internal.engine.runtime.EngineRuntime;
import io.raftoral.workflow.internal.engine.state.model.ExportProgress;
import io.raftoral.workflow.internal.engine.state.store.StateReader;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;

/**
 * Manages the export of finished runs on one node. It has an {@link ExportLoop} for each exporter
 * that is configured on this node or registered in the replicated state.
 */
public final class Exports {
  /**
   * What an export needs from its node.
   *
   * @param current reads everything that has been applied
   * @param written reads without making the applier write its open batch, which would slow it down
   * @param origin the backup that the cluster was restored from; empty if there is none
   */
  public record Services(
      EngineConfig config,
      EngineRuntime runtime,
      Proposer proposer,
      GroupClock clock,
      StateReader current,
      StateReader written,
      String origin) {}

  /**
   * The metrics of one exporter on this node.
   *
   * @param lagMs the time since the oldest unexported run ended; 0 on a follower
   * @param exportedRuns the runs that this process has exported
   */
  public record Stats(long lagMs, long exportedRuns) {}

  private final Services services;
  private final Map<String, ExportLoop> loops = new ConcurrentSkipListMap<>();
  private volatile boolean stopped;

  public Exports(Services services, Map<String, HistoryExporter> configured) {
    this.services = services;
    configured.forEach(
        (name, exporter) -> loops.put(name, new ExportLoop(services, name, exporter)));
  }

  /** Called on the apply thread when entries were applied, or this node became the leader. */
  public void update(Map<String, ExportProgress> progress) {
    if (stopped || progress.isEmpty() && loops.isEmpty()) {
      return;
    }
    for (String name : progress.keySet()) {
      loops.computeIfAbsent(name, _ -> new ExportLoop(services, name, null));
    }
    loops.forEach((name, loop) -> loop.update(progress.get(name)));
  }

  /** Returns the metrics by exporter name. */
  public Map<String, Stats> stats() {
    Map<String, Stats> stats = new TreeMap<>();
    loops.forEach((name, loop) -> stats.put(name, loop.stats()));
    return stats;
  }

  /** Returns what keeps runs from being exported, or null. Only the leader reports this. */
  public @Nullable String healthProblem() {
    if (!services.proposer().isLeader()) {
      return null;
    }

    List<String> problems =
        loops.values().stream().map(ExportLoop::problem).filter(Objects::nonNull).toList();
    return problems.isEmpty() ? null : String.join("; ", problems);
  }

  /** Interrupts the calls in flight, without waiting for them. */
  public void stop() {
    stopped = true;
    loops.values().forEach(ExportLoop::stop);
  }
}
