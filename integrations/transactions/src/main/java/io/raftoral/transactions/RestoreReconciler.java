package io.raftoral.transactions;

import io.raftoral.transactions.SentStartTable.Sent;
import io.raftoral.transactions.jdbc.ConnectionSource;
import io.raftoral.workflow.ClusterRecovery;
import io.raftoral.workflow.ClusterStatus;
import io.raftoral.workflow.HistoryEntry;
import io.raftoral.workflow.IdReuse;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.base.Texts;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Compares a restored, fully held cluster with the database, which remembers the lost interval. It
 * compares run numbers and journals, and no clocks of different machines. See decision 0094.
 *
 * <p>This type is not for applications: it is public only for {@code raftoral recovery reconcile}.
 *
 * @hidden
 */
@SuppressWarnings("InvalidBlockTag") // @hidden is a standard tag
public final class RestoreReconciler {
  /** The start of a JSON or encrypted value. A history shows a failure as its stack trace. */
  private static final Pattern SUCCESS =
      Pattern.compile("[-{\\[\"\\d]|encrypted \\(|(null|true|false)?$");

  private static final int MAX_RESULT_CHARS = 2_000;

  /**
   * A step that has taken effect, but has no result in the restored journals.
   *
   * @param name empty if unknown
   * @param time null if unknown
   * @param result for display: it may be encrypted or truncated
   */
  public record LostStep(
      String workflowId,
      long run,
      String operationKey,
      String name,
      @Nullable Instant time,
      String result) {}

  private final RaftoralClient client;
  private final ClusterIdentity cluster;
  private final ClusterRecovery.Status restored;
  private final Instant stateTime;
  private final Set<Long> runsOpenInBackup = new HashSet<>();

  /** The successors of failed runs, which may have inherited the key of the failed step. */
  private final Map<Long, Long> restartsOfFailedRuns = new HashMap<>();

  /** For each run that a resent start has returned, the lost run that it replaces. */
  private final Map<Long, Long> replacedRuns = new HashMap<>();

  private final Map<String, List<String>> lostSteps = new TreeMap<>();
  private final Map<String, List<String>> lostStarts = new TreeMap<>();
  private final List<String> warnings = new ArrayList<>();
  private long resentStarts;
  private long lastSentMs;

  /** Reads the runs of a cluster that holds all workflows. */
  public RestoreReconciler(RaftoralClient client) {
    this.client = client;
    restored = requireHold(client);
    ClusterStatus status = client.clusterStatus(false);
    cluster = new ClusterIdentity(status.cluster(), status.clusterId());
    stateTime = Objects.requireNonNull(restored.stateTime());
    client.stream(RunFilter.ALL.withPageSize(RunFilter.MAX_PAGE_SIZE))
        .forEach(
            run -> {
              // Includes the runs that were terminated or restarted during the hold.
              if (run.endedAt() == null || !run.endedAt().isBefore(stateTime)) {
                runsOpenInBackup.add(run.run());
              } else if (run.status() == RunStatus.FAILED && run.successor() != 0) {
                restartsOfFailedRuns.put(run.run(), run.successor());
              }
            });
  }

  private static ClusterRecovery.Status requireHold(RaftoralClient client) {
    ClusterRecovery.Status status = client.recovery().status();
    if (!status.allHeld()) {
      throw new IllegalStateException(
          "the cluster is executing workflows, so it cannot be reconciled: restore it with --hold,"
              + " and reconcile before you resume any workflow");
    }
    return status;
  }

  /** Resends the lost starts of one database, and returns its lost steps. */
  public List<LostStep> reconcile(ConnectionSource database) throws SQLException {
    TransactionScope scope = new DataSourceScope(database, DataSourceScope.AS_CONFIGURED);
    List<String> keys = findLostSteps(scope);
    resendLostStarts(scope);
    scope.inTransaction(connection -> StepTable.forgetRunEnds(connection, stateTime));
    return scope.inTransaction(connection -> describe(connection, keys));
  }

  /** Returns the lost steps among another service's records, which are mapped by operation key. */
  public List<LostStep> compare(Map<String, String> records) {
    return lostAmong(records.keySet().stream().map(StepKey::encode).toList()).stream()
        .map(key -> step(key, "", null, records.get(StepKey.decoded(key))))
        .toList();
  }

  private static List<LostStep> describe(Connection connection, List<String> keys)
      throws SQLException {
    String name = Tables.hasStepNames(connection) ? "coalesce(step_name, '')" : "''";
    List<LostStep> steps = new ArrayList<>();
    try (PreparedStatement select =
        connection.prepareStatement(
            "SELECT "
                + name
                + ", recorded_ms, outcome FROM raftoral_steps WHERE operation_key = ?")) {
      for (String key : keys) {
        select.setString(1, key);
        try (ResultSet row = select.executeQuery()) {
          if (row.next()) {
            steps.add(
                step(
                    key, row.getString(1), Instant.ofEpochMilli(row.getLong(2)), row.getString(3)));
          }
        }
      }
    }
    return steps;
  }

  private static LostStep step(
      String key, String name, @Nullable Instant time, @Nullable String result) {
    StepKey.Run run = Objects.requireNonNull(StepKey.run(key));
    // A truncated name can end in the middle of an escape.
    return new LostStep(
        run.workflowId(),
        run.number(),
        StepKey.decoded(key),
        StepKey.decoded(name.replaceFirst("%.?$", "")),
        time,
        Texts.cut(Objects.requireNonNullElse(result, ""), MAX_RESULT_CHARS));
  }

  /** Checks that the hold has lasted, and summarizes all comparisons. */
  public RecoveryReport finish() {
    requireHold(client);
    return new RecoveryReport(
        stateTime,
        Collections.unmodifiableMap(lostSteps),
        Collections.unmodifiableMap(lostStarts),
        resentStarts,
        List.copyOf(warnings));
  }

  private boolean isLost(long run) {
    return run >= restored.firstLostRun();
  }

  private List<String> findLostSteps(TransactionScope scope) throws SQLException {
    boolean hasOwnSteps = false;
    List<String> lost = new ArrayList<>();
    for (List<String> page = keysAfter(scope, "");
        !page.isEmpty();
        page = keysAfter(scope, page.getLast())) {
      hasOwnSteps |= page.stream().anyMatch(key -> ownRun(key) != null);
      lost.addAll(lostAmong(page));
    }
    if (!hasOwnSteps) {
      warnings.add(
          "raftoral_steps has no step of cluster "
              + cluster.name()
              + ": if it ran any, check that this is its database and that it kept its name");
    }
    return lost;
  }

  private static List<String> keysAfter(TransactionScope scope, String key) throws SQLException {
    return scope.inTransaction(connection -> StepTable.keysAfter(connection, key));
  }

  private StepKey.@Nullable Run ownRun(String key) {
    StepKey.Run run = StepKey.run(key);
    return run != null && run.isOf(cluster) ? run : null;
  }

  private List<String> lostAmong(List<String> keys) {
    Map<StepKey.Run, List<String>> keysByRun = new HashMap<>();
    for (String key : keys) {
      StepKey.Run run = ownRun(key);
      if (run != null) {
        add(keysByRun, run, key);
      }
    }
    keysByRun.forEach(this::checkSteps);
    return keysByRun.values().stream().flatMap(List::stream).toList();
  }

  /** Reports the lost keys of a run, and removes the others from the list. */
  private void checkSteps(StepKey.Run run, List<String> keys) {
    if (!isLost(run.number())) {
      List<Long> chain =
          Stream.iterate(
                  run.number(),
                  number -> number != 0,
                  number -> restartsOfFailedRuns.getOrDefault(number, 0L))
              .toList();
      if (runsOpenInBackup.contains(chain.getLast())) {
        chain.forEach(number -> keys.removeAll(succeededKeys(run.workflowId(), number)));
      } else {
        keys.clear();
      }
    }
    keys.forEach(key -> add(lostSteps, run.workflowId(), key));
  }

  /** Returns the keys of all attempts of the effects that have succeeded, at once or on a retry. */
  private Set<String> succeededKeys(String workflowId, long run) {
    Set<String> succeeded = new HashSet<>();
    Map<String, List<String>> attemptsByEffect = new HashMap<>();
    for (var journal = client.history(workflowId, run).iterator(); journal.hasNext(); ) {
      HistoryEntry entry = journal.next();
      if (!entry.key().isEmpty()) {
        String effect = entry.branch() + "/" + entry.name();
        add(attemptsByEffect, effect, StepKey.of(entry.key()));
        if (SUCCESS.matcher(entry.value()).lookingAt()) {
          succeeded.addAll(attemptsByEffect.remove(effect));
        }
      }
    }
    return succeeded;
  }

  private void resendLostStarts(TransactionScope scope) throws SQLException {
    if (!scope.inTransaction(SentStartTable::exists)) {
      warnings.add(
          "raftoral_sent_starts (migration 3) is missing, so the workflows that the outbox started"
              + " after the backup are lost: start them again from your own tables");
      return;
    }
    List<Sent> page = List.of();
    do {
      Sent last = page.isEmpty() ? null : page.getLast();
      page =
          scope.inTransaction(
              connection ->
                  SentStartTable.page(connection, cluster.id(), restored.firstLostRun(), last));
      page.forEach(this::resendIfLost);
    } while (!page.isEmpty());
    StartOutbox outbox = new StartOutbox(cluster);
    for (String id :
        scope.inTransaction(
            connection ->
                StartTable.waitingWithOptions(
                    connection, outbox.dispatchable(connection, cluster)))) {
      resentStarts += scope.inTransaction(connection -> sendWaitingSignal(connection, id)) ? 1 : 0;
    }
  }

  /** Sends a signal that the dispatchers have held back, so that it follows the lost ones. */
  private boolean sendWaitingSignal(Connection connection, String id) throws SQLException {
    StartTable.Row row = StartTable.lock(connection, id);
    if (row == null || row.options().signal() == null) {
      return false;
    }
    try {
      long run =
          client.start(row.type(), row.workflowId(), row.input(), row.options()).startedRun();
      lastSentMs = Math.max(lastSentMs + 1, System.currentTimeMillis());
      SentStartTable.insert(connection, List.of(new Sent(lastSentMs, cluster.id(), run, row)));
      StartTable.delete(connection, List.of(row));
      return true;
    } catch (RefusedException refused) {
      warnings.add(
          "start "
              + id
              + " stays in raftoral_starts until workflows resume: "
              + refused.getMessage());
      return false;
    }
  }

  private void resendIfLost(Sent sent) {
    lastSentMs = Math.max(lastSentMs, sent.sentMs());
    StartTable.Row start = sent.start();
    StartOptions options = start.options();
    boolean mayLackSignal = options.signal() != null && runsOpenInBackup.contains(sent.run());
    if (!isLost(sent.run()) && !mayLackSignal && sent.run() != 0) {
      return;
    }
    String failure = "start " + start.id() + " in raftoral_sent_starts had no effect: ";
    if (sent.clusterId().isEmpty() || sent.run() == 0) {
      add(
          lostStarts,
          start.workflowId(),
          failure + "its dispatcher did not know its cluster or run");
      return;
    }
    try {
      long run =
          client.start(start.type(), start.workflowId(), start.input(), options).startedRun();
      resentStarts++;
      // A start that reused an ID finds the ID's previous run, which cannot end while it is held.
      boolean onlySignals = options.signal() != null && options.idReuse() == IdReuse.NEVER;
      if (isLost(sent.run())
          && run != sent.run()
          && !onlySignals
          && (!isLost(run)
              || replacedRuns.computeIfAbsent(run, first -> sent.run()) != sent.run())) {
        add(lostStarts, start.workflowId(), failure + "repeat it when run " + run + " has ended");
      }
    } catch (RefusedException refused) {
      // A full queue stays full during the hold, so repeating the reconciliation would not help.
      if (refused.retryable() && options.queue() == null) {
        throw refused;
      }
      add(lostStarts, start.workflowId(), failure + refused.getMessage());
    }
  }

  private static <K> void add(Map<K, List<String>> lists, K key, String item) {
    lists.computeIfAbsent(key, first -> new ArrayList<>()).add(item);
  }
}
