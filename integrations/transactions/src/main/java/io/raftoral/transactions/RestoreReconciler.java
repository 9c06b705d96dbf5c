package io.raftoral.transactions;

import io.raftoral.transactions.SentStartTable.Sent;
import io.raftoral.workflow.ClusterRecovery;
import io.raftoral.workflow.ClusterStatus;
import io.raftoral.workflow.HistoryEntry;
import io.raftoral.workflow.IdReuse;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.StartOptions;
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

/**
 * Compares a restored, fully held cluster with the database, which remembers the lost interval. It
 * compares run numbers and journals, and no clocks of different machines. See decision 0094.
 */
final class RestoreReconciler {
  /** The start of a JSON or encrypted value. A history shows a failure as its stack trace. */
  private static final Pattern SUCCESS =
      Pattern.compile("[-{\\[\"\\d]|encrypted \\(|(null|true|false)?$");

  private final TransactionScope scope;
  private final RaftoralClient client;
  private final ClusterIdentity cluster;
  private final ClusterRecovery.Status restored;
  private final Set<Long> runsOpenInBackup = new HashSet<>();

  /** For each run that a resent start has returned, the lost run that it replaces. */
  private final Map<Long, Long> replacedRuns = new HashMap<>();

  private final Map<String, List<String>> lostSteps = new TreeMap<>();
  private final Map<String, List<String>> lostStarts = new TreeMap<>();
  private final List<String> warnings = new ArrayList<>();
  private long resentStarts;

  RestoreReconciler(TransactionScope scope, RaftoralClient client) {
    this.scope = scope;
    this.client = client;
    restored = requireHold(client);
    ClusterStatus status = client.clusterStatus(false);
    cluster = new ClusterIdentity(status.cluster(), status.clusterId());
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

  RecoveryReport run() throws SQLException {
    Instant stateTime = Objects.requireNonNull(restored.stateTime());
    // Includes the runs that were terminated or restarted during the hold.
    client.stream(RunFilter.ALL.withPageSize(RunFilter.MAX_PAGE_SIZE))
        .filter(run -> run.endedAt() == null || !run.endedAt().isBefore(stateTime))
        .forEach(run -> runsOpenInBackup.add(run.run()));
    findLostSteps();
    resendLostStarts();
    scope.inTransaction(connection -> StepTable.forgetRunEnds(connection, stateTime));
    requireHold(client);
    warnings.forEach(warning -> Transactions.LOG.warn("{}", warning));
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

  private void findLostSteps() throws SQLException {
    boolean hasOwnSteps = false;
    for (List<String> page = keysAfter(""); !page.isEmpty(); page = keysAfter(page.getLast())) {
      Map<StepKey.Run, List<String>> keysByRun = new HashMap<>();
      for (String key : page) {
        StepKey.Run run = StepKey.run(key);
        if (run != null && run.isOf(cluster)) {
          hasOwnSteps = true;
          add(keysByRun, run, key);
        }
      }
      keysByRun.forEach(this::checkSteps);
    }
    if (!hasOwnSteps) {
      warnings.add(
          "raftoral_steps has no step of cluster "
              + cluster.name()
              + ": if it ran any, check that this is its database and that it kept its name");
    }
  }

  private List<String> keysAfter(String key) throws SQLException {
    return scope.inTransaction(connection -> StepTable.keysAfter(connection, key));
  }

  private void checkSteps(StepKey.Run run, List<String> keys) {
    if (isLost(run.number())) {
      keys.forEach(key -> add(lostSteps, run.workflowId(), key));
    } else if (runsOpenInBackup.contains(run.number())) {
      keys.removeAll(succeededKeys(run));
      keys.forEach(key -> add(lostSteps, run.workflowId(), key));
    }
  }

  /** Returns the keys of all attempts of the effects that have succeeded, at once or on a retry. */
  private Set<String> succeededKeys(StepKey.Run run) {
    Set<String> succeeded = new HashSet<>();
    Map<String, List<String>> attemptsByEffect = new HashMap<>();
    for (var journal = client.history(run.workflowId(), run.number()).iterator();
        journal.hasNext(); ) {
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

  private void resendLostStarts() throws SQLException {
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
  }

  private void resendIfLost(Sent sent) {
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
