package io.raftoral.workflow.internal.metrics;

import io.raftoral.raft.Status;
import io.raftoral.raft.driver.RaftDriver.DriverStats;
import io.raftoral.raft.driver.TransferStatus;
import io.raftoral.storage.log.LogStats;
import io.raftoral.transport.NodeCondition;
import io.raftoral.transport.TransportStats;
import io.raftoral.workflow.BuildStatus;
import io.raftoral.workflow.ImpairedNode;
import io.raftoral.workflow.QueueDescription;
import io.raftoral.workflow.TaskStatus;
import io.raftoral.workflow.internal.engine.EngineStatus;
import io.raftoral.workflow.internal.engine.HealthChecks;
import io.raftoral.workflow.internal.engine.export.Exports;
import io.raftoral.workflow.internal.engine.state.store.WaitingStepTable;
import io.raftoral.workflow.internal.wire.Answer.Refusal;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SortedMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot of the counters and gauges of all layers of a node, read at about the same time.
 *
 * @param raft the group's status as the driver loop reports it
 * @param logBytes the size of the log on disk and in memory
 * @param stateBytes the size of the state on disk and in memory
 * @param leaderChanges how many leader changes this node has observed
 * @param snapshotsInstalled how many received snapshots have replaced this node's state
 * @param proposalMicros the latency from proposing a command until it is applied, both on this node
 * @param refusedStarts how many starts by this node's clients were rejected, by {@linkplain
 *     #refusalCauses cause}
 * @param condition the free disk space
 * @param clockSkewSeconds how far this node's wall clock is ahead of the voters' median; NaN if
 *     unknown
 * @param timeAheadSeconds how far workflow time is ahead of real time
 * @param certificateRemainingSeconds the remaining validity of this node's certificate; NaN if it
 *     has none
 * @param queues the queues by name
 * @param tasks the open tasks of this node
 * @param expiredLeases how many leases of workers have expired, by task name
 * @param failingSteps the cluster's steps that are being retried or wait for an operator
 * @param warnings the number of warnings that {@code raftoral cluster status} shows for this node
 * @param healthChecks the result of every health check
 * @param build the result of the replay check
 * @param standbyLagSeconds see {@link StandbyMonitor}
 * @param impairment how this node is impaired; null if it is not
 */
public record Measurements(
    String cluster,
    String node,
    Status raft,
    DriverStats driver,
    TransferStatus transfers,
    LogStats log,
    long logBytes,
    long stateBytes,
    TransportStats transport,
    EngineStatus engine,
    long leaderChanges,
    long snapshotsInstalled,
    LogStats.Histogram proposalMicros,
    SortedMap<String, Long> refusedStarts,
    NodeCondition condition,
    double clockSkewSeconds,
    double timeAheadSeconds,
    double certificateRemainingSeconds,
    Map<String, QueueDescription> queues,
    TaskStatus tasks,
    Map<String, Long> expiredLeases,
    List<WaitingStepTable.Group> failingSteps,
    int warnings,
    Map<String, Exports.Stats> exports,
    List<HealthChecks.CheckResult> healthChecks,
    BuildStatus build,
    double standbyLagSeconds,
    @Nullable ImpairedNode impairment) {
  /** Returns the tag values of all rejection causes. */
  public static List<String> refusalCauses() {
    return Stream.of(Refusal.values()).map(Measurements::causeTag).toList();
  }

  public static String causeTag(Refusal refusal) {
    return refusal.name().toLowerCase(Locale.ROOT);
  }
}
