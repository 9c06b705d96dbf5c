package io.raftoral.transactions;

import io.raftoral.workflow.ClusterStatus;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RefusedException;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Deletes the steps of runs that finished before the oldest restorable backup, which can never be
 * repeated. If the cluster has deleted a run, its end time is taken to be the first purge that did
 * not find it.
 */
final class StepPurge {
  private static final int PAGE = 1_000;

  /** How long a partitioned node may still attempt a step of a finished run. */
  private static final Duration LATE_STEP_GRACE = Duration.ofHours(1);

  private final TransactionScope scope;
  private final RaftoralClient client;
  private final ClusterIdentity cluster;
  private final long beforeMs;

  /**
   * Caches the end time of each run; null for open runs. Not every database sorts a run's steps
   * together.
   */
  private final Map<StepKey.Run, @Nullable Long> ends = new HashMap<>();

  private record Old(String key, @Nullable Long runEndedMs) {}

  StepPurge(TransactionScope scope, RaftoralClient client, Instant oldestBackup) {
    this.scope = scope;
    this.client = client;
    ClusterStatus status = client.clusterStatus(false);
    cluster = new ClusterIdentity(status.cluster(), status.clusterId());
    if (cluster.id().isEmpty()) {
      Transactions.LOG.warn(
          "cluster {} did not report its ID, so its steps are not purged: upgrade all nodes to 0.4.0 or newer",
          cluster.name());
    }
    beforeMs =
        Math.min(
            oldestBackup.toEpochMilli(), System.currentTimeMillis() - LATE_STEP_GRACE.toMillis());
  }

  /** Goes through all steps; returns how many it has deleted. */
  long run() throws SQLException {
    long deleted = 0;
    String last = "";
    while (true) {
      String from = last;
      List<Old> page = scope.inTransaction(connection -> page(connection, from));
      List<String> over = new ArrayList<>();
      Map<String, Long> ended = new HashMap<>();
      for (Old each : page) {
        Long endMs = each.runEndedMs() == null ? end(each.key()) : each.runEndedMs();
        if (endMs != null && endMs < beforeMs) {
          // The stored end time may stem from another cluster's purge. In release 0.3.0 that also
          // marked open runs of a namesake.
          if (end(each.key()) != null) {
            over.add(each.key());
          }
        } else if (endMs != null && each.runEndedMs() == null) {
          ended.put(each.key(), endMs);
        }
      }
      scope.<@Nullable Void, RuntimeException>inTransaction(
          connection -> apply(connection, over, ended));
      deleted += over.size();
      if (page.size() < PAGE) {
        return deleted;
      }
      last = page.getLast().key();
      ends.clear();
    }
  }

  private List<Old> page(Connection connection, String from) throws SQLException {
    try (PreparedStatement select =
        connection.prepareStatement(
            "SELECT operation_key, run_ended_ms FROM raftoral_steps WHERE operation_key > ? AND recorded_ms < ?"
                + " ORDER BY operation_key LIMIT "
                + PAGE)) {
      select.setString(1, from);
      select.setLong(2, beforeMs);
      List<Old> page = new ArrayList<>();
      try (ResultSet found = select.executeQuery()) {
        while (found.next()) {
          String key = found.getString(1);
          long endedMs = found.getLong(2);
          page.add(new Old(key, found.wasNull() ? null : endedMs));
        }
      }
      return page;
    }
  }

  /** When the run of a step ended; null if it is open, or another cluster's. */
  private @Nullable Long end(String key) {
    StepKey.Run run = StepKey.run(key);
    if (run == null || !run.isOf(cluster)) {
      return null;
    }
    if (!ends.containsKey(run)) {
      ends.put(run, end(run));
    }
    return ends.get(run);
  }

  private @Nullable Long end(StepKey.Run run) {
    try {
      Instant ended = client.describe(run.workflowId(), run.number()).summary().endedAt();
      return ended == null ? null : ended.toEpochMilli();
    } catch (RefusedException refused) {
      if (refused.code() == RefusedException.Code.UNKNOWN_WORKFLOW) {
        return System.currentTimeMillis();
      }
      throw refused;
    }
  }

  private static @Nullable Void apply(
      Connection connection, List<String> over, Map<String, Long> ended) throws SQLException {
    if (!over.isEmpty()) {
      try (PreparedStatement delete =
          connection.prepareStatement("DELETE FROM raftoral_steps WHERE operation_key = ?")) {
        for (String each : over) {
          delete.setString(1, each);
          delete.addBatch();
        }
        delete.executeBatch();
      }
    }
    if (!ended.isEmpty()) {
      try (PreparedStatement update =
          connection.prepareStatement(
              "UPDATE raftoral_steps SET run_ended_ms = ? WHERE operation_key = ?")) {
        for (Map.Entry<String, Long> each : ended.entrySet()) {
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
