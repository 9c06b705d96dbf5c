package io.raftoral.transactions;

import io.raftoral.transactions.SentStartTable.Sent;
import io.raftoral.transactions.jdbc.ConnectionSource;
import io.raftoral.workflow.ClusterRecovery;
import io.raftoral.workflow.ClusterStatus;
import io.raftoral.workflow.IdReuse;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunSummary;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.internal.base.Texts;
import io.raftoral.workflow.internal.client.ProtocolRecovery;
import io.raftoral.workflow.internal.restart.RestartPoint;
import io.raftoral.workflow.internal.support.HistoryFacts;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Compares a restored, fully held cluster with the database, which remembers the lost interval. It
 * finds losses by run numbers and journals, not by the clocks of different machines. See decision
 * 0094.
 *
 * <p>This type is not for applications: it is public only for {@code raftoral recovery reconcile}.
 *
 * @hidden
 */
@SuppressWarnings("InvalidBlockTag") // @hidden is a standard tag
public final class RestoreReconciler {
  private static final int MAX_RESULT_CHARS = 2_000;

  /**
   * A step that has taken effect, but has no result in the restored journals.
   *
   * @param name empty if unknown
   * @param requestId of the last message that the calling code had received; empty if unknown
   * @param time null if unknown
   * @param result for display: it may be encrypted or truncated
   */
  public record LostStep(
      String workflowId,
      long run,
      String operationKey,
      String name,
      String requestId,
      @Nullable Instant time,
      String result) {}

  /** A row that is still in the outbox, without its values. */
  private record Waiting(String workflowId, List<String> requestIds, boolean needsNewRun) {}

  private final RaftoralClient client;
  private final ClusterIdentity cluster;
  private final ClusterRecovery.Status restored;
  private final Instant stateTime;
  private final Set<Long> runsOpenInBackup = new HashSet<>();
  private final Set<String> workflowIds = new HashSet<>();
  private final Map<Long, String> workflowIdsByRun = new HashMap<>();
  private final Set<String> reportedAmbiguities = new HashSet<>();

  /** By workflow ID, the backup's newest run, unless that had ended and cannot be retried. */
  private final Map<String, Long> continuableRuns = new HashMap<>();

  /** By workflow ID, the runs that would absorb a start. */
  private final Map<String, Long> openRuns = new HashMap<>();

  /** For each run that a resent start has returned, the lost run that it replaces. */
  private final Map<Long, Long> replacedRuns = new HashMap<>();

  private final Map<String, List<String>> lostSteps = new TreeMap<>();
  private final Map<String, List<String>> lostStarts = new TreeMap<>();
  private final List<String> warnings = new ArrayList<>();
  private long resentStarts;

  /** Reads the runs of a cluster that holds all workflows. */
  public RestoreReconciler(RaftoralClient client) {
    this.client = client;
    restored = requireHold(client);
    ClusterStatus status = client.clusterStatus(false);
    cluster = new ClusterIdentity(status.cluster(), status.clusterId());
    stateTime = Objects.requireNonNull(restored.stateTime());
    client.stream(RunFilter.ALL.withPageSize(RunFilter.MAX_PAGE_SIZE)).forEach(this::addRun);
  }

  private void addRun(RunSummary run) {
    workflowIds.add(run.workflowId());
    workflowIdsByRun.put(run.run(), run.workflowId());
    // Includes the runs that were terminated or restarted during the hold.
    boolean wasOpen = run.endedAt() == null || !run.endedAt().isBefore(stateTime);
    if (wasOpen) {
      runsOpenInBackup.add(run.run());
    }
    if (run.endedAt() == null) {
      openRuns.put(run.workflowId(), run.run());
    }
    boolean wasNewest = !isLost(run.run()) && (run.successor() == 0 || isLost(run.successor()));
    if (wasNewest && (wasOpen || StepPurge.RETRYABLE.contains(run.status()))) {
      continuableRuns.put(run.workflowId(), run.run());
    }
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
    try (Connection connection = database.getConnection()) {
      Tables.check(connection);
    }
    List<String> keys = findLostSteps(scope);
    resendLostStarts(scope);
    scope.inTransaction(connection -> StepTable.forgetRunEnds(connection, stateTime));
    return scope.inTransaction(connection -> describe(connection, keys));
  }

  /** Returns the lost steps among another service's records, which are mapped by operation key. */
  public List<LostStep> compare(Map<String, String> records) {
    Map<String, String> byKey = new LinkedHashMap<>();
    records.forEach((key, line) ->
        readings(StepKey.encode(key))
            .forEach(each -> byKey.merge(each, line, (first, next) -> first + " | " + next)));
    return lostAmong(List.copyOf(byKey.keySet())).stream()
        .map(key -> step(key, "", "", null, byKey.get(key)))
        .toList();
  }

  /**
   * Decides where a key ends in a line of text. In {@code CLUSTER/a/1/2,b/7/4}, the comma either
   * separates columns or is part of the workflow ID. Known IDs decide that, or else a lost run.
   *
   * @param candidates shortest first
   */
  public List<String> selectKeys(List<String> candidates) {
    List<String> known =
        candidates.stream().filter(key -> isOfKnownWorkflow(StepKey.encode(key))).toList();
    if (!known.isEmpty()) {
      return known;
    }
    List<String> lost = candidates.stream().filter(key -> isLost(runOf(key).number())).toList();
    if (lost.size() > 1) {
      warnOfAmbiguity(lost.get(1), "all of it is one key", runOf(lost.get(1)));
    }
    return lost.isEmpty()
        ? candidates
        : candidates.subList(0, candidates.indexOf(lost.getFirst()) + 1);
  }

  private boolean isOfKnownWorkflow(String key) {
    StepKey.Run run = StepKey.run(key);
    return run != null
        && (workflowIds.contains(run.workflowId())
            || isOfKnownWorkflow(key.substring(0, key.lastIndexOf('/'))));
  }

  private static StepKey.Run runOf(String operationKey) {
    return Objects.requireNonNull(StepKey.run(StepKey.encode(operationKey)));
  }

  private void warnOfAmbiguity(String key, String condition, StepKey.Run run) {
    if (reportedAmbiguities.add(condition)) {
      warnings.add(
          "the key "
              + key
              + " is ambiguous: if "
              + condition
              + ", add \""
              + run.workflowId()
              + "\" and the other IDs of such keys to held.txt");
    }
  }

  /**
   * Returns the operation keys that another service's key may stand for. In {@code
   * CLUSTER/a/7/4/1}, the workflow is either {@code a/7}, or it is {@code a} and the application
   * has appended {@code /1}. The readings are the longest known ID that can have had the run, and a
   * longer one whose run is lost.
   */
  private List<String> readings(String externalKey) {
    List<String> readings = new ArrayList<>();
    String key = externalKey;
    for (StepKey.Run run = StepKey.run(key); run != null; run = StepKey.run(key)) {
      if (workflowIds.contains(run.workflowId())) {
        String owner = workflowIdsByRun.get(run.number());
        if (isLost(run.number()) || run.workflowId().equals(owner)) {
          readings.add(key);
          break;
        } else if (owner == null) {
          // The run may have expired after a retry inherited its keys.
          readings.add(key);
        }
      } else if (isLost(run.number()) && readings.isEmpty()) {
        readings.add(key);
      } else if (isLost(run.number())) {
        warnOfAmbiguity(
            StepKey.decoded(externalKey),
            "your application appends a slash and a number to operation keys",
            run);
      }
      key = key.substring(0, key.lastIndexOf('/'));
    }
    return readings;
  }

  private static List<LostStep> describe(Connection connection, List<String> keys)
      throws SQLException {
    List<LostStep> steps = new ArrayList<>();
    try (PreparedStatement select =
        connection.prepareStatement(
            "SELECT coalesce(step_name, ''), coalesce(request_id, ''), recorded_ms, outcome FROM raftoral_steps WHERE operation_key = ?")) {
      for (String key : keys) {
        select.setString(1, key);
        try (ResultSet row = select.executeQuery()) {
          if (row.next()) {
            steps.add(
                step(
                    key,
                    row.getString(1),
                    row.getString(2),
                    Instant.ofEpochMilli(row.getLong(3)),
                    row.getString(4)));
          }
        }
      }
    }
    return steps;
  }

  private static LostStep step(
      String key, String name, String requestId, @Nullable Instant time, @Nullable String result) {
    StepKey.Run run = Objects.requireNonNull(StepKey.run(key));
    // A truncated name can end in the middle of an escape.
    return new LostStep(
        run.workflowId(),
        run.number(),
        StepKey.decoded(key),
        StepKey.decoded(name.replaceFirst("%.?$", "")),
        StepKey.decoded(requestId),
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
    String id = run.workflowId();
    if (!isLost(run.number())) {
      Long newest = continuableRuns.get(id);
      if (runsOpenInBackup.contains(run.number())) {
        keys.removeAll(succeededKeys(id, run.number()));
      } else if (newest == null) {
        keys.clear();
      } else {
        retainLostRetries(run, newest, keys);
      }
    }
    keys.forEach(key -> add(lostSteps, id, key));
  }

  /** Keeps the keys of a finished run that {@code retryStep} can have used since the backup. */
  private void retainLostRetries(StepKey.Run run, long newest, List<String> keys) {
    String id = run.workflowId();
    if (newest != run.number()) {
      keys.retainAll(
          client.historyDetails(id, newest + ".", 1) instanceof HistoryFacts facts
              ? facts.inheritedKeys().stream().map(StepKey::encode).toList()
              : List.of());
    }
    if (!keys.isEmpty()) {
      keys.removeAll(succeededKeys(id, newest));
    }
    if (!keys.isEmpty() && !runsOpenInBackup.contains(newest)) {
      try {
        var ignored = RestartPoint.forRetry(client, client.describe(id, newest), "", _ -> {});
      } catch (RefusedException refused) {
        if (refused.code() != RefusedException.Code.BAD_REQUEST) {
          throw refused;
        }
        keys.clear();
      }
    }
  }

  /** Returns the keys of all attempts of the effects that have succeeded, at once or on a retry. */
  private Set<String> succeededKeys(String workflowId, long run) {
    Set<String> succeeded = new HashSet<>();
    Map<String, List<String>> attemptsByEffect = new HashMap<>();
    RecordedAttempts.forEach(
        client,
        workflowId,
        run,
        (entry, isSuccess) -> {
          String effect = entry.branch() + "/" + entry.name();
          add(attemptsByEffect, effect, StepKey.of(entry.key()));
          if (isSuccess) {
            succeeded.addAll(attemptsByEffect.remove(effect));
          }
        });
    return succeeded;
  }

  private void resendLostStarts(TransactionScope scope) throws SQLException {
    if (!scope.inTransaction(SentStartTable::exists)) {
      warnings.add(
          "raftoral_sent_starts (migration 3) is missing, so the workflows that the outbox started"
              + " after the backup are lost: start them again from your own tables");
      return;
    }
    // Read first: a dispatcher may move a row to the sent starts at any time.
    Map<String, Waiting> waiting = scope.inTransaction(this::waitingStarts);
    Map<String, OutboxSignalOrder> orders = new TreeMap<>();
    List<Sent> page = List.of();
    do {
      Sent last = page.isEmpty() ? null : page.getLast();
      page =
          scope.inTransaction(connection ->
              SentStartTable.page(connection, cluster.id(), restored.firstLostRun(), last));
      for (Sent sent : page) {
        StartTable.Row start = sent.start();
        waiting.remove(start.id());
        if (resendIfLost(sent) && start.options().signal() != null) {
          orders
              .computeIfAbsent(start.workflowId(), first -> new OutboxSignalOrder())
              .add(start.requestIds(), sent.sentMs() > stateTime.toEpochMilli());
        }
      }
    } while (!page.isEmpty());
    waiting.forEach((id, start) -> {
      Long open = openRuns.get(start.workflowId());
      if (start.needsNewRun() && open != null) {
        add(
            lostStarts,
            start.workflowId(),
            "start " + id + " in raftoral_starts will have no effect: " + repeatAfter(open));
      } else if (orders.containsKey(start.workflowId())) {
        orders.get(start.workflowId()).add(start.requestIds(), true);
      }
    });
    orders.forEach(this::restoreOrder);
  }

  private Map<String, Waiting> waitingStarts(Connection connection) throws SQLException {
    Map<String, Waiting> waiting = new LinkedHashMap<>();
    StartOutbox.Filter rows =
        StartOutbox.dispatchable(cluster).and("options IS NOT NULL", List.of());
    for (StartTable.Pending each : StartTable.pending(connection, rows, Integer.MAX_VALUE)) {
      StartTable.Row row = StartTable.find(connection, each);
      if (row != null) {
        waiting.put(row.id(), new Waiting(row.workflowId(), row.requestIds(), row.needsNewRun()));
      }
    }
    return waiting;
  }

  private void restoreOrder(String workflowId, OutboxSignalOrder order) {
    List<String> misplaced = List.of();
    try {
      if (client.recovery() instanceof ProtocolRecovery recovery) {
        misplaced = order.findMisplaced(recovery, workflowId);
        recovery.requeueMessages(workflowId, misplaced);
      }
    } catch (RefusedException refused) {
      if (refused.retryable()) {
        throw refused;
      }
      // The caller is no operator.
      if (misplaced.isEmpty()) {
        Transactions.LOG.warn(
            "the order of the signals of workflow \"{}\" was not checked: {}",
            workflowId,
            refused.getMessage());
      } else {
        warnings.add(
            "signal "
                + misplaced.getFirst()
                + " of workflow \""
                + workflowId
                + "\" has overtaken a lost one. Fix this and reconcile again: "
                + refused.getMessage());
      }
    }
  }

  private static String repeatAfter(long run) {
    return "repeat it when run " + run + " has ended, unless it has started that run";
  }

  /** Returns whether the start was sent again. */
  private boolean resendIfLost(Sent sent) {
    StartTable.Row start = sent.start();
    if (start.isSignal()) {
      return resendSignal(sent);
    }
    StartOptions options = start.options();
    boolean mayLackSignal = options.signal() != null && runsOpenInBackup.contains(sent.run());
    if (!isLost(sent.run()) && !mayLackSignal && sent.run() != 0) {
      return false;
    }
    String failure = "start " + start.id() + " in raftoral_sent_starts had no effect: ";
    if (sent.clusterId().isEmpty() || sent.run() == 0) {
      add(
          lostStarts,
          start.workflowId(),
          failure + "its dispatcher did not know its cluster or run");
      return false;
    }
    try {
      long run = start.send(client);
      resentStarts++;
      if (isLost(run)) {
        openRuns.put(start.workflowId(), run);
      }
      // A start that reused an ID finds the ID's previous run, which cannot end while it is held.
      boolean onlySignals = options.signal() != null && options.idReuse() == IdReuse.NEVER;
      if (isLost(sent.run())
          && (run != sent.run() || start.needsNewRun())
          && !onlySignals
          && (!isLost(run)
              || replacedRuns.computeIfAbsent(run, first -> sent.run()) != sent.run())) {
        add(lostStarts, start.workflowId(), failure + repeatAfter(run));
      }
      return true;
    } catch (RefusedException refused) {
      // A full queue stays full during the hold, so repeating the reconciliation would not help.
      if (refused.retryable() && options.queue() == null) {
        throw refused;
      }
      add(lostStarts, start.workflowId(), failure + refused.getMessage());
      return false;
    }
  }

  /** A signal's run is unknown. Its request ID deduplicates it if the backup has it. */
  private boolean resendSignal(Sent sent) {
    StartTable.Row signal = sent.start();
    if (sent.sentMs() < stateTime.minus(StepPurge.MAX_CLOCK_SKEW).toEpochMilli()) {
      return false;
    }
    String problem = "its dispatcher did not know its cluster";
    try {
      if (!sent.clusterId().isEmpty()) {
        signal.send(client);
        return true;
      }
    } catch (RefusedException refused) {
      if (refused.retryable()) {
        throw refused;
      }
      problem = refused.getMessage();
    }
    // An earlier signal may be in the backup, with a run that has ended or expired since.
    if (sent.sentMs() > stateTime.toEpochMilli()) {
      add(
          lostStarts,
          signal.workflowId(),
          "signal " + signal.id() + " in raftoral_sent_starts had no effect: " + problem);
    }
    return false;
  }

  private static <K> void add(Map<K, List<String>> lists, K key, String item) {
    lists.computeIfAbsent(key, first -> new ArrayList<>()).add(item);
  }
}
