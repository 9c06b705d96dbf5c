package io.raftoral.workflow.node;

import io.raftoral.raft.Status;
import io.raftoral.raft.driver.RaftDriver.DriverStats;
import io.raftoral.storage.log.LogStats;
import io.raftoral.transport.NodeCondition;
import io.raftoral.transport.TransportStats;
import io.raftoral.workflow.QueueDescription;
import io.raftoral.workflow.engine.EngineStatus;
import io.raftoral.workflow.engine.HealthChecks;
import io.raftoral.workflow.wire.Answer.Refusal;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SortedMap;
import java.util.stream.Stream;

/**
 * What all layers of a node have counted, taken at about the same time.
 *
 * @param raft the group as the loop sees it
 * @param logBytes what the log takes on disk and in memory
 * @param stateBytes what the state takes on disk and in memory
 * @param leaderChanges how often this node learned of another leader than the last one
 * @param snapshotsInstalled states that were received and have taken the place of this node's own
 * @param proposalMicros how long commands took from being proposed here until they were applied here
 * @param refusedStarts how many starts were refused to those who asked this node, by {@linkplain #refusals cause}
 * @param condition how much room the disk has
 * @param clockOffSeconds how far this node's wall clock is ahead of the voters' median; NaN if that is not known
 * @param timeAheadSeconds how far the time of workflows is ahead of real time
 * @param certificateSeconds for how long this node's certificate is valid; NaN if it has none
 * @param queues in which runs wait, by name
 * @param warnings how many things an operator should see to, as {@code raftoral cluster status} says
 * @param healthChecks the result of every health check
 */
public record Measurements(
    String cluster,
    String node,
    Status raft,
    DriverStats driver,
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
    double clockOffSeconds,
    double timeAheadSeconds,
    double certificateSeconds,
    Map<String, QueueDescription> queues,
    int warnings,
    List<HealthChecks.CheckResult> healthChecks) {
  /** Every cause that a refusal may have. */
  public static List<String> refusals() {
    return Stream.of(Refusal.values()).map(Measurements::cause).toList();
  }

  static String cause(Refusal refusal) {
    return refusal.name().toLowerCase(Locale.ROOT);
  }
}
