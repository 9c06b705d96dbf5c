package io.raftoral.transactions;

import io.raftoral.workflow.ClusterStatus;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunSummary;
import io.raftoral.workflow.internal.support.HistoryFacts;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Deletes the {@link StepTable} rows of runs that finished before the oldest restorable backup,
 * because their steps can never be repeated. If the cluster has deleted a run, its end time is
 * taken to be the time of the first purge that did not find it.
 */
final class StepPurge {
  private static final int PAGE_SIZE = 1_000;
  private static final long LATEST = 0;
  static final Set<RunStatus> RETRYABLE =
      Set.of(RunStatus.FAILED, RunStatus.TIMED_OUT, RunStatus.CANCELLED);

  /** How long a partitioned node may still attempt a step of a finished run. */
  private static final Duration LATE_STEP_GRACE = Duration.ofHours(1);

  static final Duration MAX_CLOCK_SKEW = Duration.ofHours(1);

  private final TransactionScope scope;
  private final RaftoralClient client;
  private final ClusterIdentity cluster;
  private final long cutoffMs;
  private final Set<String> heldIds = new HashSet<>();

  /**
   * Caches the end time of each run; null for open runs. Not every database sorts a run's steps
   * together.
   */
  private final Map<StepKey.Run, @Nullable Long> endTimesByRun = new HashMap<>();

  private final Map<StepKey.Run, Set<String>> retriedKeysByRun = new HashMap<>();

  private record Candidate(String key, @Nullable Long runEndedMs) {}

  StepPurge(TransactionScope scope, RaftoralClient client, Instant oldestBackup) {
    this.scope = scope;
    this.client = client;
    ClusterStatus status = client.clusterStatus(false);
    cluster = new ClusterIdentity(status.cluster(), status.clusterId());
    if (cluster.id().isEmpty()) {
      Transactions.LOG.warn(
          "cluster {} did not report its ID, so its steps are not purged: start all its members with release 0.10.0 or later",
          cluster.name());
    }
    cutoffMs =
        Math.min(
            oldestBackup.toEpochMilli(), System.currentTimeMillis() - LATE_STEP_GRACE.toMillis());
  }

  /** Goes through all steps; returns how many it has deleted. */
  long run() throws SQLException {
    // The rows of held workflows are the evidence for their review.
    if (client.recovery().status().allHeld()) {
      return 0;
    }
    client.recovery().heldIds().forEach(heldIds::add);
    if (heldIds.isEmpty()) {
      long sentBeforeMs = cutoffMs - MAX_CLOCK_SKEW.toMillis();
      scope.inTransaction(
          connection -> SentStartTable.purge(connection, cluster.id(), sentBeforeMs));
    }
    long deleted = 0;
    String last = "";
    while (true) {
      String from = last;
      List<Candidate> page = scope.inTransaction(connection -> page(connection, from));
      List<String> keysToDelete = new ArrayList<>();
      Map<String, Long> endTimesToStore = new HashMap<>();
      for (Candidate each : page) {
        Long endMs = each.runEndedMs() == null ? runEndMs(each.key()) : each.runEndedMs();
        if (endMs != null && endMs < cutoffMs) {
          // Confirm with the cluster: another cluster's purge may have stored the end time, and in
          // release 0.3.0 a purge also marked the open runs of other clusters with the same name as
          // ended.
          if (runEndMs(each.key()) != null && !isNeededByRetry(each.key())) {
            keysToDelete.add(each.key());
          }
        } else if (endMs != null && each.runEndedMs() == null) {
          endTimesToStore.put(each.key(), endMs);
        }
      }
      scope.<@Nullable Void, RuntimeException>inTransaction(
          connection -> apply(connection, keysToDelete, endTimesToStore));
      deleted += keysToDelete.size();
      if (page.size() < PAGE_SIZE) {
        return deleted;
      }
      last = page.getLast().key();
      endTimesByRun.clear();
      retriedKeysByRun.clear();
    }
  }

  private List<Candidate> page(Connection connection, String from) throws SQLException {
    try (PreparedStatement select =
        connection.prepareStatement(
            "SELECT operation_key, run_ended_ms FROM raftoral_steps WHERE operation_key > ? AND recorded_ms < ?"
                + " ORDER BY operation_key LIMIT "
                + PAGE_SIZE)) {
      select.setString(1, from);
      select.setLong(2, cutoffMs);
      List<Candidate> page = new ArrayList<>();
      try (ResultSet resultSet = select.executeQuery()) {
        while (resultSet.next()) {
          String key = resultSet.getString(1);
          long endedMs = resultSet.getLong(2);
          page.add(new Candidate(key, resultSet.wasNull() ? null : endedMs));
        }
      }
      return page;
    }
  }

  /** When the run of a step ended; null if it is open, held or another cluster's. */
  private @Nullable Long runEndMs(String key) {
    StepKey.Run run = StepKey.run(key);
    if (run == null || !run.isOf(cluster) || heldIds.contains(run.workflowId())) {
      return null;
    }
    if (!endTimesByRun.containsKey(run)) {
      endTimesByRun.put(run, runEndMs(run));
    }
    return endTimesByRun.get(run);
  }

  private @Nullable Long runEndMs(StepKey.Run run) {
    RunSummary found = find(run.workflowId(), run.number());
    if (found == null) {
      return System.currentTimeMillis();
    }
    Instant endedAt = found.endedAt();
    return endedAt == null ? null : endedAt.toEpochMilli();
  }

  private boolean isNeededByRetry(String key) {
    return retriedKeysByRun
        .computeIfAbsent(Objects.requireNonNull(StepKey.run(key)), this::retriedKeys)
        .contains(key);
  }

  /**
   * Returns the keys that {@link RaftoralClient#retryStep} has passed on from a run, or still may,
   * also after a restore. A step can have a row although it failed, if its commit was in doubt.
   */
  private Set<String> retriedKeys(StepKey.Run source) {
    String id = source.workflowId();
    Set<String> keys = new HashSet<>();
    RunSummary run = find(id, source.number());
    if (run == null) {
      run = find(id, LATEST);
    }
    while (run != null) {
      boolean failed = RETRYABLE.contains(run.status());
      RunSummary next = failed && run.successor() != 0 ? find(id, run.successor()) : null;
      if (next == null && failed && run.successor() != 0) {
        next = find(id, LATEST);
      }
      Instant endedAt = run.endedAt();
      boolean retryable = failed && (next == null || next.startedAt().toEpochMilli() >= cutoffMs);
      if (run.run() == source.number()) {
        if (retryable) {
          RecordedAttempts.forEach(
              client,
              id,
              run.run(),
              (entry, succeeded) -> {
                if (!succeeded) {
                  keys.add(StepKey.of(entry.key()));
                }
              });
        }
      } else if ((retryable || endedAt == null || endedAt.toEpochMilli() >= cutoffMs)
          && client.historyDetails(id, run.run() + ".", 1) instanceof HistoryFacts facts) {
        facts.inheritedKeys().forEach(key -> keys.add(StepKey.of(key)));
      }
      run = next != null && next.run() > run.run() ? next : null;
    }
    return keys;
  }

  private @Nullable RunSummary find(String id, long run) {
    try {
      return (run == LATEST ? client.describe(id) : client.describe(id, run)).summary();
    } catch (RefusedException refused) {
      if (refused.code() == RefusedException.Code.UNKNOWN_WORKFLOW) {
        return null;
      }
      throw refused;
    }
  }

  private static @Nullable Void apply(
      Connection connection, List<String> keysToDelete, Map<String, Long> endTimesToStore)
      throws SQLException {
    if (!keysToDelete.isEmpty()) {
      try (PreparedStatement delete =
          connection.prepareStatement("DELETE FROM raftoral_steps WHERE operation_key = ?")) {
        for (String each : keysToDelete) {
          delete.setString(1, each);
          delete.addBatch();
        }
        delete.executeBatch();
      }
    }
    if (!endTimesToStore.isEmpty()) {
      try (PreparedStatement update =
          connection.prepareStatement(
              "UPDATE raftoral_steps SET run_ended_ms = ? WHERE operation_key = ?")) {
        for (Map.Entry<String, Long> each : endTimesToStore.entrySet()) {
          update.setLong(1, Objects.requireNonNull(each.getValue()));
          update.setString(2, each.getKey());
          update.addBatch();
        }
        update.executeBatch();
      }
    }
    return null;
  }
}
